/**
 * A scenario adds to a plan beside its workload and its schedule of faults: special faults, the server settings and
 * clients that belong to them, and words that describe them. Each scenario draws from its own random stream, so that a
 * new one leaves the rest of every plan unchanged. `index.ts` lists them.
 */
import type { Random } from 'fast-check'
import type { Micros, Millis } from '../../base/time.ts'
import type { BuggifySite } from '../../config/buggify.ts'
import type { ClusterConfig, ServerConfig, ServerSpec } from '../../config/cluster.ts'
import type { InModes } from '../../config/metadata-modes.ts'
import type { UnusualSetting } from '../../config/unusual-settings.ts'
import type { ClientSpec, OperationDraft, PlanOperation, TopicSpec } from '../../config/workload.ts'
import type { GivenSettings } from '../../config/given-settings.ts'
import type { Coordinators, Focus } from '../../nemesis/draw-action.ts'
import type { Fault, FaultFamily } from '../../nemesis/fault.ts'
import type { PlanBasis } from '../plan-basis.ts'
import type { Prelude } from './prelude.ts'
import type { Schedule } from './schedule.ts'

export interface Scenario extends InModes {
  /** Name of its random stream. It must never change, because it decides what is drawn. */
  readonly stream: string
  readonly draw: (bounds: ScenarioBounds, random: Random) => ScenarioParts
  /** Absent: any plan may have it. */
  readonly when?: (bounds: ScenarioBounds) => boolean
  /**
   * Absent: its faults count against the plan's limit. `unlimited`: they do not, since they are rare or depend on each
   * other. `alone`: other faults would break their sequence, so they replace all that were drawn before.
   */
  readonly faults?: 'unlimited' | 'alone'
  /** For a scenario that is drawn from other clients or operations than those of `ScenarioBounds`. */
  readonly sees?: (bounds: ScenarioBounds) => Partial<Pick<PlanContext, 'clients' | 'operations'>>
}

export interface ScenarioParts {
  readonly server?: Partial<ServerConfig>
  readonly faults?: readonly Fault[]
  /** The faults drawn before that stay in the plan; absent: all. */
  readonly others?: readonly Fault[]
  readonly unusual?: readonly UnusualSetting[]
  readonly buggify?: readonly BuggifySite[]
  /** Replace the clients of the workload, and all operations of the plan. */
  readonly clients?: readonly ClientSpec[]
  readonly operations?: readonly PlanOperation[]
  /** Operations that a later scenario sorts in. */
  readonly drafts?: readonly OperationDraft[]
  readonly addedTopics?: readonly TopicSpec[]
  readonly addedClients?: readonly ClientSpec[]
  readonly prelude?: Prelude
  /** Additional length of the phase with faults. */
  readonly longerUs?: Micros
  /** Additional time that the cluster needs to settle. */
  readonly settleMs?: Millis
  /** Every power failure that loses part of a file cuts it inside a write. */
  readonly tearsWrites?: boolean
  readonly words?: readonly string[]
  /** Words that are true only while one of `faults` is in the plan. */
  readonly wordsOfFaults?: readonly string[]
}

export interface ScenarioSlot {
  /** Id of the scenario's first fault. */
  readonly firstId: number
  /** Number of faults that may be added within the requested fault rate. */
  readonly room: number
}

/** The rest of the plan, as far as scenarios depend on it. */
export interface PlanContext {
  readonly families: readonly FaultFamily[]
  /** Length of the phase with faults. */
  readonly chaosUs: Micros
  /** The user has asked for this length. */
  readonly isChaosFixed: boolean
  /** The measure for durations of faults: twice the session timeout (schedule.ts). */
  readonly maxOutageUs: Micros
  /** True: a crash may take down the whole machine, which then loses unsynced writes. */
  readonly machineCrashes: boolean
  readonly clocksFail: boolean
  readonly cluster: ClusterConfig
  readonly servers: readonly ServerSpec[]
  readonly server: ServerConfig
  /** Replicas that a partition can do without. */
  readonly spare: number
  /** Settings of the user's definition, which no fault may change. */
  readonly given?: GivenSettings
  readonly topics: readonly TopicSpec[]
  /** The workload's clients and all operations, as earlier scenarios have left them. */
  readonly clients: readonly ClientSpec[]
  readonly operations: readonly PlanOperation[]
  readonly coordinators: Coordinators
  /** Hosts that run users' services. */
  readonly services: readonly string[]
  /** Host of their database; undefined: they have none. */
  readonly database: string | undefined
  /** They keep data in SQLite. */
  readonly hasSqlite?: boolean
  /** Partitions of the topics and of the coordinators. */
  readonly partitions: readonly Focus[]
  readonly requestTimeoutMs: Millis
  readonly deliveryTimeoutUs: Micros
}

export interface ScenarioBounds extends PlanContext, ScenarioSlot {
  readonly basis: PlanBasis
  readonly schedule: Schedule
  /** Faults drawn so far. */
  readonly others: readonly Fault[]
  /** Number of log directories of a broker. */
  readonly logDirs: number
  /** What earlier scenarios have drawn, by stream. */
  readonly earlier: ReadonlyMap<string, ScenarioParts>
}

/** The clients that earlier scenarios have added. */
export const addedClientsOf = ({ earlier }: ScenarioBounds): ClientSpec[] =>
  [...earlier.values()].flatMap(parts => parts.addedClients ?? [])
