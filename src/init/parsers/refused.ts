/**
 * Lets `trial init` skip a file that a parser refuses. A file that the program may never load, such as a template among
 * the compose files, must not stop the command.
 */
import { LimitError, warnOfSkipped } from '../../base/files/input-limits.ts'
import { TrialError } from '../../base/trial-error.ts'

/** @returns undefined if a parser refuses the file */
export function unlessRefused<T>(read: () => T, onRefusal?: (error: TrialError) => void): T | undefined {
  try {
    return read()
  } catch (error) {
    if (!(error instanceof TrialError)) throw error
    if (onRefusal === undefined && error instanceof LimitError) warnOfSkipped(error)
    onRefusal?.(error)
    return undefined
  }
}
