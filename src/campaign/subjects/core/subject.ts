/** What a campaign needs to know about the thing that it tests, and what it says about it in the end. */
import type { Verdict } from '../../../../checkers/contract.ts'
import type { Scheduler } from './scheduler.ts'
import type { ReasonCode } from '../../../../checkers/catalogue/reason-codes.ts'

/** `deterministic`: a case always has the same result, whatever else the machine is doing. */
type SubjectCapability = 'deterministic'

/** Simulated trials, the processes of a service, a client library, or a cluster configuration. */
export interface Subject<Case = unknown> {
  readonly name: string
  readonly capabilities: readonly SubjectCapability[]
  /** Its own limit of failures in a campaign that has none. */
  readonly defaultMaxFailures?: number
  /**
   * Makes one run, which takes any number of cases from the scheduler, and reports their results to it. The campaign
   * repeats this until the cases are planned and taken, or a limit is reached. It may throw `INTERRUPTED`.
   */
  run(scheduler: Scheduler<Case>): Promise<void>
  /** While this returns true, cases also begin after the time limit. */
  needsMoreTime?(): boolean
  /** Returns the time that one more case and its check would take. No case begins if less is left. */
  reservedMs?(): number
  /** Called after the last run, also after an interrupt. It may still report results. */
  finish?(scheduler: Scheduler<Case>, ended: SubjectEnding): void | Promise<void>
  /** Gets the verdict before the next subject begins. */
  report?(result: SubjectResult): void | Promise<void>
  /** Called last if the subject has begun, also after an error. */
  close?(): void | Promise<void>
  /** The progress line for a case that was just taken. */
  describe?(taken: Case, progress: CaseProgress): string
}

export interface CaseProgress {
  /** From 1. */
  readonly number: number
  readonly total: number
}

/** `unknown`: the campaign has given up, because further cases would have no verdict. */
export type SubjectEnding = 'complete' | 'interrupt' | 'failures' | 'time' | 'unknown'

export interface SubjectResult {
  readonly name: string
  /** False: a limit was reached before its first case. */
  readonly hasRun: boolean
  readonly ended: SubjectEnding
  readonly verdict: Verdict
  /** Why the verdict is unknown. */
  readonly reason: string | undefined
  readonly reasonCode?: ReasonCode | undefined
}
