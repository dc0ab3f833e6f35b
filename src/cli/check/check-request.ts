/** The request and the result of a check as plain data, so that both can be sent between threads. */
import type { DeliverySemantics } from '../../../checkers/collections/exactly-once-checker.ts'
import type { CheckResult, Verdict } from '../../../checkers/contract.ts'
import type { Engine } from '../../../checkers/linearizability/decide-partition.ts'
import type { GuaranteeConfig } from '../../../checkers/guarantees.ts'
import type { VersionOrder } from '../../../checkers/isolation/register-versions.ts'
import type { TrialErrorCode } from '../../base/trial-error.ts'
import type { ReadFormat } from '../../history/history-format.ts'
import type { Json } from '../../history/operation.ts'

export interface CheckRequest {
  readonly path: string
  readonly format: ReadFormat | undefined
  /**
   * `rising`: a history with times that go back is rejected. `any`: such times are accepted, and the order of the lines
   * counts.
   */
  readonly times: 'rising' | 'any'
  readonly checkers: readonly string[]
  /** Model of the checker `linearizable`. */
  readonly model: string | undefined
  /** Initial value of the model's object; null: it has no value yet; undefined: the default of the model. */
  readonly initial?: Json | undefined
  /** Also return an order that explains a valid history. */
  readonly isExplained?: boolean
  /** See `CheckContext.explainedUpTo`. */
  readonly explainedUpTo?: number
  readonly engine: Engine | undefined
  /** Limit of search steps; undefined: the default of the checker. */
  readonly steps: number | undefined
  /** Values are `[key, value]` tuples; undefined: detected from the values. */
  readonly independent: boolean | undefined
  readonly guarantees: GuaranteeConfig
  readonly consistencyModel: string | undefined
  readonly versionOrders: readonly VersionOrder[] | undefined
  /**
   * The history ends with a read of every partition to its end, or with an emptied queue. Undefined: the Kafka checker
   * looks for polls with the mark `drain`, and the other checkers assume that the history ends in this way.
   */
  readonly drained: boolean | undefined
  readonly hasEqualValues?: boolean
  /** By partition: its first offset that retention has kept. */
  readonly logStart: { readonly [key: string]: number }
  /** The checker `set-full` treats stale reads as violations. */
  readonly linearizableSets: boolean
  readonly duplicates: 'allowed' | 'forbidden'
  readonly semantics: DeliverySemantics
  /** Total of the bank checker: a whole number of any size. */
  readonly total: string | undefined
  /** For the bank checker, like the next field. Undefined: the accounts that most reads show. */
  readonly accounts: readonly string[] | undefined
  readonly negativeBalances: boolean
  /** Also make an HTML report of the findings. */
  readonly page: boolean
}

export interface CheckOutcome {
  readonly verdict: Verdict
  /** Number of operations of clients, each with its invocation and its completion. */
  readonly operations: number
  /** What is unusual about the file, in sentences. */
  readonly notes?: readonly string[]
  /** The values were `[key, value]` tuples, and each key was judged separately. */
  readonly independent: boolean
  readonly results: readonly CheckResult[]
  /** Why the check ended early, and its progress by then. */
  readonly cut?: { readonly why: 'time' | 'interrupt' | 'memory'; readonly doing: string }
  readonly page?: string
}

/** Progress of a check, sent from time to time. */
export interface CheckProgress {
  readonly operations: number
  readonly doing: string
  /** Results of the checkers that have finished. */
  readonly results: readonly CheckResult[]
}

export type FromCheckWorker =
  | { readonly progress: CheckProgress }
  | { readonly outcome: CheckOutcome }
  | { readonly refusal: { readonly code: TrialErrorCode; readonly message: string; readonly hint: string | undefined } }
  | { readonly crash: { readonly message: string; readonly stack: string } }
