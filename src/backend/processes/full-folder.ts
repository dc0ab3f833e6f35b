/**
 * Finds out that the temporary folder is full. Each program reports that in its own way, or only fails a write, which
 * would be blamed on the service. So the owner of a folder asks the file system, before it removes its files.
 */
import { statfsSync } from 'node:fs'
import { TrialError } from '../../base/trial-error.ts'

const MIB = 2 ** 20
/** A database extends its files by up to 1 MiB, and takes none of it if that does not fit. */
const MIN_FREE_BYTES = MIB
/** A server that cannot create all of its files removes the others before it ends. */
const MIN_FREE_BYTES_AFTER_FAILURE = 64 * MIB

/** @returns the error that takes the place of a run's verdict or failure; undefined: the folder has room */
export function fullFolderError(folder: string, hasServerFailed = false): TrialError | undefined {
  const free = freeBytes(folder)
  if (free >= (hasServerFailed ? MIN_FREE_BYTES_AFTER_FAILURE : MIN_FREE_BYTES)) return undefined
  return new TrialError(
    'output',
    `the temporary folder ${folder} is too full for the trial: ${(free / MIB).toFixed(1)} MiB are left`,
    'free some space there, or set TMPDIR to another folder with a short path',
  )
}

/** Infinite if the file system does not tell. */
function freeBytes(folder: string): number {
  try {
    const { bsize, blocks, bfree, bavail, files, ffree } = statfsSync(folder)
    if (files > 0 && ffree === 0) return 0
    return blocks === 0 ? Infinity : bsize * (process.getuid?.() === 0 ? bfree : bavail)
  } catch {
    return Infinity
  }
}
