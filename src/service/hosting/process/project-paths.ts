/** Lists the paths by which a definition says where its project is, and which real files its processes may change. */
import { existsSync } from 'node:fs'
import { delimiter, resolve } from 'node:path'
import { realPathOf } from '../../../backend/processes/files/paths.ts'
import { TrialError } from '../../../base/trial-error.ts'
import type { ServiceDefinition } from '../../definition/definition.ts'
import { writableOf } from '../../definition/isolation.ts'
import type { Program } from '../../definition/programs.ts'

/** A path that leads up from `cwd`, as in `java -jar ../build/app.jar` or `PYTHONPATH=src:../shared`. */
const PATH_ABOVE = /(?<![^\s=:,'"])(?:\.\/)?\.\.(?:\/[^\s=:,;'"*]*|(?![\w.]))/g

/** @param folder the folder of the file with the definition */
export function projectPaths(programs: readonly Program[], folder: string): readonly string[] {
  const paths = programs.flatMap(({ definition: { cwd = '.', command = [], setup = [], env = {} } }) => {
    const words = [command, setup, Object.values(env)].flat(2)
    const above = words.flatMap(word => word.match(PATH_ABOVE) ?? []).map(path => resolve(folder, cwd, path))
    return [resolve(folder, cwd), ...above.filter(path => path !== '/')].filter(path => existsSync(path))
  })
  return [...new Set([resolve(folder), ...paths])]
}

/**
 * Commands such as `trial client` have no definition, so a variable can name paths too.
 * @throws TrialError('config')
 */
export function writablePaths(definition: Pick<ServiceDefinition, 'isolate'>, folder: string): readonly string[] {
  const checked = (given: string, setting: string): string => {
    const path = realPathOf(given)
    if (path === '/')
      throw new TrialError('config', `${setting} names the root folder`, 'name only the folders that may change')
    if (!existsSync(path))
      throw new TrialError(
        'config',
        `${setting} names ${given}, which does not exist`,
        'create it, or correct the path',
      )
    return path
  }
  const ofVariable = (process.env['TRIAL_WRITABLE'] ?? '').split(delimiter).filter(path => path !== '')
  return [
    ...writableOf(definition).map(path => checked(resolve(folder, path), '`isolate.writable`')),
    ...ofVariable.map(path => checked(resolve(path), 'TRIAL_WRITABLE')),
  ]
}
