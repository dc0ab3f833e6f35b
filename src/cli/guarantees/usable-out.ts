/** The folder for the pages of `trial guarantees`. */
import { DEFAULT_OUT, prepareOut } from '../../replay/run-store/write-artifacts.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { CliOutput } from '../output.ts'

/** The table needs no folder, so only one that the user has named must be writable. @throws TrialError('usage') */
export function usableOut(out: string, output: CliOutput): string | undefined {
  try {
    prepareOut(out)
    return out
  } catch (error) {
    if (out !== DEFAULT_OUT || !(error instanceof TrialError)) throw error
    output.warn(`${error.message}; no HTML report is written without --out`)
    return undefined
  }
}
