/** The documented exit codes of `trial`. When several apply, the first in `PRECEDENCE` wins. */
import { TrialError } from './trial-error.ts'

export const ExitCode = {
  Valid: 0,
  Invalid: 1,
  Unknown: 2,
  Determinism: 3,
  NothingRun: 4,
  Usage: 64,
  Internal: 70,
  Unwritten: 74,
  HungUp: 129,
  Interrupted: 130,
  Terminated: 143,
} as const
export type ExitCode = (typeof ExitCode)[keyof typeof ExitCode]

export const EXIT_CODE_MEANINGS: Readonly<Record<number, string>> = {
  0: 'every run was valid',
  1: 'a property was violated: safety, liveness, or an assertion or crash of a simulated server',
  2:
    'unknown: a checker reached its limit, the history has too little evidence, an expected witness was not ' +
    'found, or `init` has no config that works',
  3: 'not deterministic: a replay differed, or a token did not reproduce its run',
  4: 'no trial was selected or run, a campaign did not reach its required runs or marks, or merged reports lack trials',
  64: 'bad arguments, configuration or input',
  70: 'internal error of the harness',
  74: 'a file or standard output could not be written, for example on a full disk; the findings are still printed',
  129: 'the terminal was closed (SIGHUP); results so far are written',
  130: 'interrupted; results so far are written',
  143: 'terminated; results so far are written',
}

const PRECEDENCE: readonly ExitCode[] = [
  ExitCode.Terminated,
  ExitCode.Interrupted,
  ExitCode.HungUp,
  ExitCode.Usage,
  ExitCode.Internal,
  ExitCode.Invalid,
  ExitCode.Determinism,
  ExitCode.Unknown,
  ExitCode.Unwritten,
  ExitCode.NothingRun,
  ExitCode.Valid,
]

/** The exit code with the highest precedence. */
export function strongest(...codes: readonly ExitCode[]): ExitCode {
  return PRECEDENCE.find(code => codes.includes(code)) ?? ExitCode.Valid
}

export function exitCodeOf(error: unknown): ExitCode {
  if (!(error instanceof TrialError)) return ExitCode.Internal
  switch (error.code) {
    case 'determinism':
      return ExitCode.Determinism
    case 'output':
      return ExitCode.Unwritten
    case 'nothing-run':
      return ExitCode.NothingRun
    case 'internal':
      return ExitCode.Internal
    default:
      return ExitCode.Usage
  }
}
