/**
 * A scenario adds a specific situation to a plan, on top of its workload and its general fault schedule: faults, the
 * server settings and clients that they need, and labels that describe them. Each scenario has its own random stream,
 * so adding one does not change the random values of the rest of a plan. `index.ts` lists all scenarios.
 *
 * Scenarios exist because random faults rarely hit the few milliseconds in which a protocol is vulnerable. Many plans
 * still keep their random faults, which find some defects sooner.
 */
import type { Random } from 'fast-check'
import type { Micros, Millis } from '../../base/time.ts'
import type { BuggifySite } from '../../config/buggify.ts'
import type { ClusterConfig, ServerConfig, ServerSpec } from '../../config/cluster.ts'
import type { InModes } from '../../config/metadata-modes.ts'
import type { UnusualSetting } from '../../config/settings/unusual-settings.ts'
import type { ClientSpec, OperationDraft, PlanOperation, TopicSpec } from '../../config/workload.ts'
import type { GivenSettings } from '../../config/given-settings.ts'
import type { Coordinators, Focus } from '../../nemesis/draw-action.ts'
import type { Fault, FaultFamily } from '../../nemesis/fault.ts'
import type { PlanBasis } from '../plan-basis.ts'
import type { Prelude } from './prelude.ts'
import type { Schedule } from './schedule.ts'

export interface Scenario extends InModes {
  /** The name that seeds the scenario's random stream. It must never change, or seeds would generate other plans. */
  readonly stream: string
  readonly draw: (bounds: ScenarioBounds, random: Random) => ScenarioParts
  /** Whether a plan is eligible for the scenario. By default, every plan is. */
  readonly when?: (bounds: ScenarioBounds) => boolean
  /**
   * By default, the scenario's faults count against the plan's limit. `unlimited` exempts faults that are rare or
   * depend on each other. `alone` replaces all faults generated so far, which would disturb the sequence.
   */
  readonly faults?: 'unlimited' | 'alone'
  /** Overrides the clients or operations that are passed to `draw`. */
  readonly sees?: (bounds: ScenarioBounds) => Partial<Pick<PlanContext, 'clients' | 'operations'>>
}

export interface ScenarioParts {
  readonly server?: Partial<ServerConfig>
  readonly faults?: readonly Fault[]
  /** The earlier faults that stay in the plan. By default, all of them do. */
  readonly others?: readonly Fault[]
  readonly unusual?: readonly UnusualSetting[]
  readonly buggify?: readonly BuggifySite[]
  /** If set, these replace the workload's clients and all operations of the plan. */
  readonly clients?: readonly ClientSpec[]
  readonly operations?: readonly PlanOperation[]
  /** Operations that a later scenario merges into the plan. */
  readonly drafts?: readonly OperationDraft[]
  readonly addedTopics?: readonly TopicSpec[]
  readonly addedClients?: readonly ClientSpec[]
  readonly prelude?: Prelude
  /** Additional length of the phase with faults. */
  readonly longerUs?: Micros
  /** Additional time that the cluster needs to settle. */
  readonly settleMs?: Millis
  /** If true, every power failure that loses part of a file leaves a torn write. */
  readonly tearsWrites?: boolean
  readonly words?: readonly string[]
  /** Labels that are shown only if one of `faults` remains in the plan. */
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
  /** Whether the user has set the length of the fault phase, so that it must not be extended. */
  readonly isChaosFixed: boolean
  /** The base duration of faults, which is twice the broker session timeout. */
  readonly maxOutageUs: Micros
  /** Whether a crash may take down the whole machine, which then loses unsynced writes. */
  readonly machineCrashes: boolean
  readonly clocksFail: boolean
  readonly cluster: ClusterConfig
  readonly servers: readonly ServerSpec[]
  readonly server: ServerConfig
  /** The number of replicas that a partition can lose and still meet min.insync.replicas. */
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
  /** The host of the services' database, if they have one. */
  readonly database: string | undefined
  /** Whether the services keep data in SQLite. */
  readonly hasSqlite?: boolean
  /** Partitions of the topics and of the coordinators. */
  readonly partitions: readonly Focus[]
  readonly requestTimeoutMs: Millis
  readonly deliveryTimeoutUs: Micros
}

export interface ScenarioBounds extends PlanContext, ScenarioSlot {
  readonly basis: PlanBasis
  readonly schedule: Schedule
  /** The faults generated so far. */
  readonly others: readonly Fault[]
  /** Number of log directories of a broker. */
  readonly logDirs: number
  /** The results of the earlier scenarios, keyed by stream name. */
  readonly earlier: ReadonlyMap<string, ScenarioParts>
}

/** The clients that earlier scenarios have added. */
export const addedClientsOf = ({ earlier }: ScenarioBounds): ClientSpec[] =>
  [...earlier.values()].flatMap(parts => parts.addedClients ?? [])
