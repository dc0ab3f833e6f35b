/** Lists the paths by which a definition says where its project is, so that its real processes cannot change it. */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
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
