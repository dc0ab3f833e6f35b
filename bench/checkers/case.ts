/**
 * The cases that `npm run bench:checkers` measures. Each has a history, which a separate process writes as JSON Lines,
 * and a checker that reads it operation by operation. Reading the file and checking are timed separately.
 */
import type { Operation } from '../../src/history/operation.ts'
import type { Verdict } from '../../checkers/contract.ts'

/** Receives a history while it is read. A checker that needs the whole history must store it. */
export interface CaseChecker {
  add(operation: Operation): void
  /** Returns the verdict. Any witness or counterexample must be complete by then. */
  finish(): CaseAnswer
}

export interface CaseAnswer {
  readonly verdict: Verdict
  /** Shown in the row, such as the anomalies found or the number of steps. */
  readonly detail?: { readonly [key: string]: string | number }
}

export interface Case {
  /** Unique; `family/what/size`. */
  readonly name: string
  /** The number of operations (or transactions) in the history; invocation and completion count as one. */
  readonly operations: number
  /** Must return the same history in every process. */
  readonly history: () => Iterable<Operation>
  /** A checker that supports `deadline` ends with `unknown` when it returns true. */
  readonly checker: (deadline?: () => boolean) => CaseChecker
  /** Any other verdict makes the bench fail. */
  readonly expect: Verdict
  /**
   * The required performance; the row lists the values that it misses. Milliseconds exclude parsing, except
   * `endToEndMs`.
   */
  readonly aim?: { readonly medianMs?: number; readonly endToEndMs?: number; readonly peakMemoryMB?: number }
  /** Rows of one series differ only in this size; the bench prints how the time grows with it. */
  readonly series?: {
    readonly name: string
    readonly by: 'operations' | 'clients' | 'indeterminate'
    readonly at: number
  }
}
