/** The options of a check with their defaults, as plain data that can be sent to another thread. */
import type { Json } from '../../src/history/operation.ts'
import type { DeliverySemantics } from '../collections/exactly-once-checker.ts'
import type { GuaranteeConfig } from '../guarantees.ts'
import { findModel } from '../isolation/consistency-models.ts'
import type { VersionOrder } from '../isolation/register-versions.ts'
import type { Engine } from '../linearizability/key-check.ts'
import { LINEARIZABLE } from '../linearizability/linearizability-checker.ts'
import type { Model } from '../linearizability/model.ts'
import type { CheckHistoryOptions } from './check-options.ts'

export const DEFAULT_CHECKER = 'kafka-log'

export const CHECK_DEFAULTS = {
  acks: 'all',
  replicationFactor: 3,
  minInsyncReplicas: 2,
  maxInFlight: 5,
  isolation: 'read_uncommitted',
  lossyCrashes: 0,
  semantics: 'exactly-once',
} as const satisfies CheckHistoryOptions

export interface CheckSettings {
  /**
   * `rising`: a history with times that go back is rejected. `any`: such times are accepted, and the order of the lines
   * counts.
   */
  readonly times: 'rising' | 'any'
  readonly checkers: readonly string[]
  /** No checker and no model was named. */
  readonly hasDefaultChecker?: boolean
  /** Model of the checker `linearizable`. */
  readonly model: string | undefined
  /** If `model` names a file: what it exports. The thread of the check loads it, since functions cannot be sent. */
  readonly usersModel?: Model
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
}

/** @throws TrialError('usage') */
export function settingsOf(options: CheckHistoryOptions): CheckSettings {
  const { checkers = [], model, consistencyModel } = options
  return {
    times: options.anyTimes === true ? 'any' : 'rising',
    checkers: checkers.length > 0 ? checkers : [model === undefined ? DEFAULT_CHECKER : LINEARIZABLE],
    hasDefaultChecker: checkers.length === 0 && model === undefined,
    model,
    initial: options.initial,
    isExplained: options.explain === true,
    engine: options.engine,
    steps: options.budget,
    independent: options.independent,
    guarantees: guaranteeConfig(options),
    consistencyModel: consistencyModel === undefined ? undefined : findModel(consistencyModel),
    versionOrders: options.versionOrders,
    drained: options.drained,
    hasEqualValues: options.equalValues === true,
    logStart: options.logStart ?? {},
    linearizableSets: options.linearizable === true,
    duplicates: options.duplicates === true ? 'allowed' : 'forbidden',
    semantics: options.semantics ?? CHECK_DEFAULTS.semantics,
    total: options.total?.toString(),
    accounts: options.accounts,
    negativeBalances: options.negativeBalances === true,
  }
}

function guaranteeConfig(options: CheckHistoryOptions): GuaranteeConfig {
  const acks = options.acks ?? CHECK_DEFAULTS.acks
  return {
    acks: acks === 'all' ? -1 : acks,
    replicationFactor: options.replicationFactor ?? CHECK_DEFAULTS.replicationFactor,
    minInsyncReplicas: options.minInsyncReplicas ?? CHECK_DEFAULTS.minInsyncReplicas,
    uncleanLeaderElection: options.unclean === true,
    idempotence: options.idempotence !== false,
    retries: options.retries !== false,
    maxInFlight: options.maxInFlight ?? CHECK_DEFAULTS.maxInFlight,
    isolation: options.isolation ?? CHECK_DEFAULTS.isolation,
    lossyCrashes: options.lossyCrashes ?? CHECK_DEFAULTS.lossyCrashes,
    // Reads from followers change no guarantee.
    followerReads: false,
    // No option describes compacted topics.
    cleanup: 'delete',
    // A history does not show whether the cluster recovers in time.
    heals: false,
  }
}
