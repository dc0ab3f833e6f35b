/** Finds the database server program that the user has installed, and asks it for its version. */
import { spawnSync } from 'node:child_process'
import { resolve } from 'node:path'
import { TrialError } from '../../../base/trial-error.ts'
import { isProgram, onPath } from '../../../backend/processes/on-path.ts'
import { type StoreName, STORES } from '../../definition/stores.ts'

export interface ServerProgram {
  /** The program's possible names, in order of preference. */
  readonly names: readonly string[]
  /** Commands that install it. */
  readonly install: string
  /** Extracts a text such as `Redis 7.0.15` from the output of `--version`, or undefined for another program. */
  versionIn(output: string): string | undefined
}

export interface FoundProgram {
  readonly path: string
  readonly version: string
}

const VERSION_WITHIN_MS = 60_000

/**
 * `given` is the definition's `server`: a name on the PATH, or a path relative to `folder`. @throws
 * TrialError('config')
 */
export function findProgram(
  store: StoreName | 'postgres',
  { names, install, versionIn }: ServerProgram,
  given: string | undefined,
  folder: string,
): FoundProgram {
  const title = store === 'postgres' ? 'PostgreSQL' : STORES[store].title
  if (process.platform === 'win32')
    throw new TrialError('config', `a trial with ${title} needs Linux or macOS`, 'run it in WSL or in a container')
  const hint = `install it (${install}), or name its file: ${store}: { server: '/path/to/${names[0]}' }`
  const wanted = given === undefined ? names : [given]
  const path = given?.includes('/') === true ? [resolve(folder, given)].find(isProgram) : onPath(wanted)
  if (path === undefined)
    throw new TrialError('config', `a trial with ${title} needs the program ${wanted.join(' or ')}`, hint)
  const { stdout, stderr, error } = spawnSync(path, ['--version'], { encoding: 'utf8', timeout: VERSION_WITHIN_MS })
  const version = versionIn(stdout ?? '')
  if (version !== undefined) return { path, version }
  const said = error?.message ?? (`${stdout}${stderr}`.trim().split('\n')[0] || 'nothing')
  throw new TrialError('config', `${path} is no server of ${title} that runs here: --version gave ${said}`, hint)
}
