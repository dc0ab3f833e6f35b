/**
 * The error class for problems that the user can act on, with a code (which determines the exit code), one sentence and
 * a hint. The command line prints `message` and `hint`, but no stack.
 */
export type TrialErrorCode =
  | 'usage'
  | 'config'
  | 'token'
  | 'input'
  | 'output'
  | 'determinism'
  | 'nothing-run'
  | 'internal'

/**
 * A problem that the user can act on: one sentence, a hint, and a code that decides the exit code.
 * @example
 * ```ts
 * import { TrialError } from 'kafka-trial'
 *
 * export const hintOf = (error: unknown) => (error instanceof TrialError ? error.hint : undefined)
 * ```
 */
export class TrialError extends Error {
  override readonly name = 'TrialError'
  readonly code: TrialErrorCode
  readonly hint: string | undefined

  constructor(code: TrialErrorCode, sentence: string, hint?: string) {
    super(sentence)
    this.code = code
    this.hint = hint
  }
}
