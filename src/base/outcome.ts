/** The result of any command that has a verdict. Its exit code and the text of every reporter are derived from it. */
import { ExitCode, strongest } from './exit-code.ts'

export interface Outcome {
  /** The result in one line, such as "3 plans, 1 failed". */
  readonly summary: string
  readonly cases: readonly OutcomeCase[]
  /** Sentences that limit what the result proves, but fail nothing. */
  readonly warnings?: readonly string[]
  /** Overrides the exit code of the cases, as a replay that diverged or the command under `trial serve` does. */
  readonly exitCode?: number | undefined
  /** Serializes the result for a command whose JSON has a shape of its own. Its secrets must be masked. */
  readonly json?: () => object
  /** Masked and escaped Markdown, for a result that a list of cases shows badly. It mentions each failing case. */
  readonly markdown?: () => string
}

/** One thing that was checked, such as a trial, a checker or a requirement. It is a test case in JUnit. */
export interface OutcomeCase {
  readonly name: string
  /** `invalid` and `unknown` fail the command. `warning` and `skipped` do not, and only a warning is annotated. */
  readonly status: 'valid' | 'invalid' | 'unknown' | 'warning' | 'skipped'
  readonly anomaly?: string | undefined
  /** What went wrong, in one sentence. */
  readonly message?: string | undefined
  /** The code of the reason, if the case is unknown. */
  readonly reasonCode?: string | undefined
  /** The whole explanation, which may have several lines. */
  readonly details?: string | undefined
  /** The shell command that reproduces the case. */
  readonly command?: string | undefined
  /** The path of the HTML report. */
  readonly report?: string | null | undefined
  /** The exit code of a failing case if it is neither 1 nor 2, as for an error of the harness. */
  readonly exitCode?: ExitCode | undefined
}

export const isFailing = ({ status }: OutcomeCase): boolean => status === 'invalid' || status === 'unknown'

/** An outcome without cases has checked nothing, so it does not pass. */
export function exitCodeOfOutcome({ cases, exitCode }: Pick<Outcome, 'cases' | 'exitCode'>): ExitCode {
  if (exitCode !== undefined) return exitCode as ExitCode
  if (cases.length === 0) return ExitCode.NothingRun
  const codes = cases
    .filter(isFailing)
    .map(one => one.exitCode ?? (one.status === 'invalid' ? ExitCode.Invalid : ExitCode.Unknown))
  return strongest(...new Set(codes))
}
