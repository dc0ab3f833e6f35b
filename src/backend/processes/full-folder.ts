/**
 * Detects a full temporary folder. Programs report that in different ways, or just fail a write, which would be blamed
 * on the service. The owner of a folder therefore checks the free space before it removes its files.
 */
import { statfsSync } from 'node:fs'
import { TrialError } from '../../base/trial-error.ts'

const MIB = 2 ** 20
/** A database extends a file by up to 1 MiB at once, so it can fail while that much is still free. */
const MIN_FREE_BYTES = MIB
/** A server that cannot create all its files deletes the others before it exits, which frees space again. */
const MIN_FREE_BYTES_AFTER_FAILURE = 64 * MIB

/** @returns the error that replaces the run's verdict or failure, or undefined if the folder has enough space */
export function fullFolderError(folder: string, hasServerFailed = false): TrialError | undefined {
  const free = freeBytes(folder)
  if (free >= (hasServerFailed ? MIN_FREE_BYTES_AFTER_FAILURE : MIN_FREE_BYTES)) return undefined
  return new TrialError(
    'output',
    `the temporary folder ${folder} is too full for the trial: ${(free / MIB).toFixed(1)} MiB are left`,
    'free some space there, or set TMPDIR to another folder with a short path',
  )
}

/** Returns Infinity if the file system does not report its free space. */
function freeBytes(folder: string): number {
  try {
    const { bsize, blocks, bfree, bavail, files, ffree } = statfsSync(folder)
    if (files > 0 && ffree === 0) return 0
    return blocks === 0 ? Infinity : bsize * (process.getuid?.() === 0 ? bfree : bavail)
  } catch {
    return Infinity
  }
}
