/**
 * A plan holds all data that determines a trial, as plain JSON. It is generated from a seed (`generate-plan.ts`),
 * reduced by deleting elements (`shrink.ts`), and encoded as a token (`token.ts`) or saved as a `.trial.json` file.
 * Replaying it does not require its seed.
 */
import type { RootKey } from '../base/random.ts'
import type { Micros } from '../base/time.ts'
import type { BuggifySite } from '../config/buggify.ts'
import type { ClusterConfig } from '../config/cluster.ts'
import type { Conditions } from '../config/conditions.ts'
import type { DefectId } from '../catalogue/defects.ts'
import type { KnownIssueId } from '../catalogue/known-issues/known-issues.ts'
import type { UnusualSetting } from '../config/settings/unusual-settings.ts'
import type { ClientSpec, PlanOperation, TopicSpec } from '../config/workload.ts'
import type { Fault } from '../nemesis/fault.ts'
import type { NemesisPlan } from './nemesis-plan.ts'
import type { ServedSession } from './served-session.ts'

export const PLAN_FORMAT = 2

/** `per-path`: every directed path of the network has a distribution of its own. */
export interface LatencyModel {
  readonly kind: 'constant' | 'drawn' | 'per-path'
  readonly minUs: Micros
  readonly maxUs: Micros
}

/**
 * The probabilities of the simulator's random events, or an `explicit` list of them. See `ChoiceModel` in
 * src/simulator/kernel.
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
  /** Length of the phase with faults; at its end everything heals. */
  readonly chaosUs: Micros
  /**
   * The time allowed for recovery after the faults and for the drain (the final read of all partitions). The drain gets
   * at least half of it, even after a late recovery. It is derived from the configured timeouts.
   */
  readonly settleUs: Micros
  /**
   * If true, the fault phase ends before `chaosUs` once all operations are due, no fault is active or scheduled for a
   * later time, and the cluster is healthy.
   */
  readonly endsWhenIdle?: boolean
  /** Delays the early end of `endsWhenIdle`, for clients that keep working without planned operations. */
  readonly idleUs?: Micros
  /** If true, clients start only after the internal topics exist and all brokers know all topics. */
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
   * Reseeds the latencies and all other values that are generated while the plan runs. The default is 0, and shrinking
   * tries several others.
   */
  readonly redraw?: number
  readonly cluster: ClusterConfig
  readonly topics: readonly TopicSpec[]
  readonly clients: readonly ClientSpec[]
  readonly operations: readonly PlanOperation[]
  readonly faults: readonly Fault[]
  /** Present if the `nemesis` of the user's workload runs. */
  readonly nemesis?: NemesisPlan
  /** The conditions, such as a backlog, under which a service is tested. */
  readonly conditions?: Conditions
  /** The plan has the operations and faults that its conditions add; see `applyConditions`. */
  readonly isApplied?: true
  /** The name of a service's input variant. Without one, the input is as the service definition gives it. */
  readonly variant?: string
  /** If set, a service that refused its last input gets more, generated from `rootKey`, to check its recovery. */
  readonly checksRecovery?: true
  /** If set, the clients of a generator go on after their final operations while the trial has checked nothing. */
  readonly hasFurtherRounds?: true
  /** The first reference run sends the input in the order of the plan, so that other trials can share it. */
  readonly triesPlannedOrder?: true
  /** Hosts go on refusing a credential that the service has obtained: after a 401, or if it expires in `idleTime`. */
  readonly refusesOldCredentials?: true
  /** The condition `idleTime` pauses for up to this time, so that a token expires. By default, for 11 minutes. */
  readonly longestPauseMs?: number
  /** A quick reference run ends when the service has been idle for longer than any work took in the baseline. */
  readonly hasShortReferences?: true
  readonly latency: LatencyModel
  readonly fsync: LatencyModel
  /** How tasks are delayed or reordered; see `InterleavingModel` in src/simulator/kernel. */
  readonly interleaving: {
    readonly kind: 'off' | 'random' | 'pct'
    readonly probability: number
    readonly depth: number
  }
  readonly choices: PlanChoices
  readonly timing: PlanTiming
  readonly defects: readonly DefectId[]
  readonly fixes: readonly KnownIssueId[]
  /** Only in a plan that failed for another reason when it ran again with the fix of a known issue. */
  readonly lateFixes?: readonly LateFix[]
  /** The rare but legal behaviours that the trial forces. */
  readonly buggify?: readonly BuggifySite[]
  readonly unusual?: readonly UnusualSetting[]
  /** The settings that the failure needs, if shrinking has tested them. This has no effect on a run. */
  readonly needs?: {
    /** The anomaly for which the settings were tested. */
    readonly anomaly: string
    /** The Kafka names of the settings whose reset to the default makes the anomaly disappear. */
    readonly settings: readonly string[]
    /** No plan was found that also fails with Kafka's default timeouts. */
    readonly hasShortTimeouts?: true
    /** The list is uncertain: a setting may only affect the timing, or the run without it had no verdict. */
    readonly isFragile?: true
    /** Not all operations and faults were tested. */
    readonly mayBeSmaller?: true
  }
  /** The hosts to which shrinking has limited the condition `clockSkew`. By default, the condition chooses them. */
  readonly skewedHosts?: readonly string[]
  /**
   * Records that the run with this event digest showed this anomaly, and that the plan passed with correct clocks.
   * Shrinking sets it, and it has no effect on a run.
   */
  readonly needsWrongClock?: { readonly anomaly: string; readonly digest: string }
  /** Do connections carry messages as objects, or as bytes in Kafka's wire format? */
  readonly wire: 'objects' | 'bytes'
  /** Whether faults may take down more brokers than the configuration tolerates. */
  readonly beyondBudget: boolean
  /** What real clients sent to the cluster. Only in plans that `trial serve` has recorded. */
  readonly served?: ServedSession
  /** The enabled features of the plan, as labels for display. */
  readonly swarm: readonly string[]
}
