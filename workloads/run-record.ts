/**
 * Declares the record in which a run ends. It is plain, read-only data, and all that a workload's verdict knows of a
 * trial or of a reference run. A workload adds its own fields: see user/user-record.ts and src/service/record.
 */
import type { ClockRange } from '../src/base/time.ts'
import type { ContinuedTrial } from './continued-trial.ts'
import type { History } from '../src/history/operation.ts'
import type { PlanFacts } from './contract.ts'
import type { PlanOperation, TopicSpec } from '../src/config/workload.ts'
import type { UnknownReason } from '../checkers/verdict.ts'
import type { UserCheckResult } from './user/scripts/user-check.ts'
import type { CheckContext } from '../checkers/contract.ts'

export interface RunRecord {
  /** The operations of all clients, and the faults. */
  readonly history: History
  readonly facts: PlanFacts
  /** True when the drain has read every partition to its end. */
  readonly isDrained: boolean
  /** What the cluster guarantees, when the faults began, and which guarantees it was seen to break. */
  readonly cluster: CheckContext
  /** What the wall clock of each machine has shown. */
  readonly clocks: readonly ClockRange[]
  /**
   * Says which limit of the harness has held up the clients. The delay may have hidden a race or caused a timeout, so
   * the run proves nothing about them.
   */
  readonly exceededLimit: UnknownReason | undefined
  /** The plan as it has run, if it has `checksRecovery` and a fault or a condition from which a service must recover. */
  readonly recoverablePlan: RecoverablePlan | undefined
  /** As in `RunSettings`. */
  readonly seeksEntries?: true | undefined
  /** What the user's checks have found while the databases lived. They run only on a drained trial. */
  readonly userCheck?: UserCheckResult
}

export interface RecoverablePlan {
  readonly operations: readonly PlanOperation[]
  readonly topics: readonly TopicSpec[]
  readonly rootKey: number
  /** Why new steps could prove nothing after this run. */
  readonly obstacle: string | undefined
}

/** What the reference runs of one trial have shown. A workload adds its own fields, and only its `check` reads them. */
export interface ReferenceResults {
  readonly continued?: ContinuedTrial | undefined
}

/** Ends a comparison before the workload can learn from a control run that has exceeded a limit of the harness. */
export class ExceededLimit extends Error {
  readonly why: UnknownReason

  constructor(why: UnknownReason) {
    super(why.reason)
    this.why = why
  }
}
