/** Reads the files that lines of the user's code name. */
import { readFileSync } from 'node:fs'
import { pathNamed } from '../../../workloads/user/scripts/user-place.ts'
import { decodeLeniently } from '../../base/files/file-text.ts'

/** Reads a file that a line of the user's code names. */
export const filesIn =
  (folder: string) =>
  (file: string): string | undefined =>
    textOf(pathNamed(folder, file))

/** Stacks may name code that a program has generated, or a source that was not published. */
function textOf(path: string | undefined): string | undefined {
  try {
    return path === undefined ? undefined : decodeLeniently(readFileSync(path))
  } catch {
    return undefined
  }
}
