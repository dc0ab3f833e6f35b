/**
 * A plan: all data that decides a trial, as plain JSON. Drawn from a seed (`generate-plan.ts`), reduced by deleting
 * elements (`shrink.ts`), named by a token (`token.ts`) or saved as a `.trial.json` file. It replays without its
 * seed.
 */
import type { RootKey } from '../base/random.ts'
import type { Micros } from '../base/time.ts'
import type { BuggifySite } from '../config/buggify.ts'
import type { ClusterConfig } from '../config/cluster.ts'
import type { Conditions } from '../config/conditions.ts'
import type { DefectId } from '../config/defects.ts'
import type { KnownIssueId } from '../config/known-issues/known-issues.ts'
import type { UnusualSetting } from '../config/unusual-settings.ts'
import type { ClientSpec, PlanOperation, TopicSpec } from '../config/workload.ts'
import type { Fault } from '../nemesis/fault.ts'
import type { NemesisPlan } from './nemesis-plan.ts'
import type { ServedSession } from './served-session.ts'

export const PLAN_FORMAT = 1

/** `per-path`: every directed path of the network has a distribution of its own. */
export interface LatencyModel {
  readonly kind: 'constant' | 'drawn' | 'per-path'
  readonly minUs: Micros
  readonly maxUs: Micros
}

/**
 * Probabilities of the random choices of the kernel; `explicit` replays a list instead. See `ChoiceModel` in src/sim.
 */
type PlanChoices =
  | {
      readonly mode: 'drawn'
      readonly delay: number
      readonly delayMaxUs: Micros
      readonly break: number
      readonly tornWrite: number
      readonly losesUnsynced?: true
    }
  | { readonly mode: 'explicit'; readonly fired: readonly { readonly key: string; readonly value: number }[] }

export interface PlanTiming {
  /** Not used: the phase with faults begins as soon as the cluster is up. Plan files and tokens contain this field. */
  readonly startUs: Micros
  /** Length of the phase with faults; at its end everything heals. */
  readonly chaosUs: Micros
  /**
   * Time for the recovery after the faults and for the drain, which then reads everything. The drain has at least half
   * of it, even after a late recovery. Derived from the configured timeouts.
   */
  readonly settleUs: Micros
  /**
   * True: the phase with faults ends before `chaosUs` once all operations have come due, no fault lasts or waits for a
   * time, and the cluster is healthy.
   */
  readonly endsWhenIdle?: boolean
  /** With `endsWhenIdle`: the phase then goes on for this time, for clients whose work needs no operations. */
  readonly idleUs?: Micros
  /**
   * True: clients start as on a cluster in operation, where the internal topics exist and all brokers know all topics.
   */
  readonly warmsUp?: boolean
}

/** The fix of a known issue that is switched on at a virtual time in the middle of a run. */
export interface LateFix {
  readonly id: KnownIssueId
  readonly since: Micros
}

export interface Plan {
  readonly format: typeof PLAN_FORMAT
  readonly workload: string
  /** The seed of the plan, for display. */
  readonly seed: string
  readonly rootKey: RootKey
  /**
   * Another number gives other latencies, and other values of everything that is drawn while the plan runs; absent: 0.
   * Shrinking tries several numbers.
   */
  readonly redraw?: number
  readonly cluster: ClusterConfig
  readonly topics: readonly TopicSpec[]
  readonly clients: readonly ClientSpec[]
  readonly operations: readonly PlanOperation[]
  readonly faults: readonly Fault[]
  /** Present if the `nemesis` of the user's workload runs. */
  readonly nemesis?: NemesisPlan
  /** Only of a service. */
  readonly conditions?: Conditions
  /** The plan has the operations and faults that its conditions add; see `applyConditions`. */
  readonly isApplied?: true
  /** The name of a service's input variant; absent: its input as the definition gives it. */
  readonly variant?: string
  /** A service that has refused its last steps gets new ones, which are generated from `rootKey`. */
  readonly checksRecovery?: true
  /** The final reads of an API also cover the older items that its writes have created. */
  readonly readsItems?: true
  readonly latency: LatencyModel
  readonly fsync: LatencyModel
  /** How tasks are delayed or reordered; see `InterleavingModel` in src/sim. */
  readonly interleaving: {
    readonly kind: 'off' | 'random' | 'pct'
    readonly probability: number
    readonly depth: number
  }
  readonly choices: PlanChoices
  readonly timing: PlanTiming
  readonly defects: readonly DefectId[]
  readonly mends: readonly KnownIssueId[]
  /** Only in a plan that failed for another reason when it ran again with the fix of a known issue. */
  readonly lateFixes?: readonly LateFix[]
  /** Rare but legal choices that are forced; absent: none. */
  readonly buggify?: readonly BuggifySite[]
  readonly unusual?: readonly UnusualSetting[]
  /** What shrinking has found out about the settings. It has no effect on a run. Absent: they were not tested. */
  readonly needs?: {
    /** The needs hold only for this anomaly. */
    readonly anomaly: string
    /** Kafka's names of those with whose default the run does not show the anomaly. */
    readonly settings: readonly string[]
    /** No plan was found that also fails with Kafka's default timeouts. */
    readonly hasShortTimeouts?: true
    /** A setting may only have shifted the timing of the plan, or the run without it has decided nothing. */
    readonly isFragile?: true
    /** Not all operations and faults were tested. */
    readonly mayBeSmaller?: true
  }
  /** Shrinking has limited the condition `clockSkew` to these hosts. Absent: the condition chooses them. */
  readonly skewedHosts?: readonly string[]
  /**
   * Shrinking has seen this anomaly in the run with this event digest, and has seen the plan pass with right clocks.
   * It has no effect on a run.
   */
  readonly needsWrongClock?: { readonly anomaly: string; readonly digest: string }
  /** Do connections carry messages as objects, or as bytes in Kafka's wire format? */
  readonly wire: 'objects' | 'bytes'
  /** True: faults may take down more brokers than the configuration survives. */
  readonly beyondBudget: boolean
  /** What real clients sent to the cluster. Only in plans that `trial serve` has recorded. */
  readonly served?: ServedSession
  /** Enabled features of the plan in words; printed with it. */
  readonly swarm: readonly string[]
}
