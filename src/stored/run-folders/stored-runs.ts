/** Finds stored runs by the names that commands print (`latest`, or the name of a folder), and reads their tokens. */
import { existsSync, readFileSync, statSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { TrialError } from '../../base/trial-error.ts'

export const LATEST = 'latest'
/** Longer than any name of a run folder: a larger file that is called `latest` belongs to the user. */
const LONGEST_NAME = 1_000
/** Every run folder has this file. */
const VERDICT = 'verdict.json'

/**
 * The folder of a stored run. `name` may be `latest`, `FOLDER/latest`, or what `trial list runs` prints. Undefined for
 * any other name, and for the path of any other file or folder that exists, because callers open such a path
 * themselves.
 * @param outs the folders in which to look for the run, in order of preference
 * @throws TrialError('input') for `latest` when there is no run
 */
export function storedRun(name: string, outs: readonly string[]): string | undefined {
  if (existsSync(name)) return basename(name) === LATEST ? folderNamedIn(name) : undefined
  if (basename(name) !== name) return undefined
  for (const out of outs) {
    const folder = name === LATEST ? folderNamedIn(join(out, LATEST)) : join(out, name)
    if (folder !== undefined && existsSync(join(folder, VERDICT))) return folder
  }
  if (name !== LATEST) return undefined
  throw new TrialError(
    'input',
    `there is no latest run: no report is kept in '${outs.join("' or '")}'`,
    'a run is kept when it fails or is replayed; for runs in another folder give its path with --out',
  )
}

/** The token of a stored run; undefined when it has none. */
export function tokenIn(folder: string): string | undefined {
  try {
    const { token } = JSON.parse(readFileSync(join(folder, VERDICT), 'utf8')) as { readonly token?: unknown }
    return typeof token === 'string' ? token : undefined
  } catch {
    return undefined
  }
}

/** The folder that a file `latest` names. */
function folderNamedIn(file: string): string | undefined {
  const stats = statSync(file, { throwIfNoEntry: false })
  if (stats === undefined || !stats.isFile() || stats.size > LONGEST_NAME) return undefined
  const name = readFileSync(file, 'utf8').trim()
  return name !== '' && basename(name) === name ? join(dirname(file), name) : undefined
}
