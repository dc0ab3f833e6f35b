/**
 * The generator and the checkers of a definition, as a worker thread has them if they are closures of another thread.
 * Their methods block until that thread has responded.
 */
import type { CheckResult } from '../../checkers/contract.ts'
import type { WrongResult } from '../../checkers/wrong-results.ts'
import type { WorkloadInput } from '../../src/config/input.ts'
import type { History } from '../../src/history/operation.ts'
import type { UserFinding } from './scripts/finished-trial.ts'

/** Everything that a trial asks of a generator. */
export interface GeneratedOperations extends Pick<WorkloadInput, 'generate' | 'regenerate'> {
  /** Generates an operation while the trial runs, in the form in which a plan stores it. */
  added(client: string, id: number, seed: number): string
}

/** Everything that a trial asks of a checker with its own `check`. */
export interface RemoteChecker {
  readonly needsEvents: boolean
  wrongResults(operations: History): WrongResult[]
  check(operations: History, subject: string): CheckResult | readonly UserFinding[]
  recheck(operations: History): CheckResult['findings'] | undefined
}

export const REMOTE_GENERATORS = new WeakMap<object, GeneratedOperations>()
/** The checkers of which any function is remote, be it only `concerns`. */
export const CALLS_OTHER_THREAD = new WeakSet<object>()
export const REMOTE_CHECKERS = new WeakMap<object, RemoteChecker>()
