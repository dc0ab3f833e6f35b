/**
 * What a trial runs on. Every backend has the simulation, with its clients, network and nemesis. Backends differ in the
 * processes that stand for servers, in the faults that they can inject, and in the driver that knows their topics.
 */
import type { GuaranteeSet } from '../../checkers/guarantees.ts'
import type { DrainResult } from '../../workloads/contract.ts'
import type { Task } from '../base/task.ts'
import type { Micros } from '../base/time.ts'
import type { ServerHandle } from '../kafka/broker/start-server.ts'
import type { ClusterConfig, ServerSpec } from '../config/cluster.ts'
import type { TopicSpec } from '../config/workload.ts'
import type { Env } from '../sim-api/env.ts'
import type { Observation, ObservationKind } from '../sim-api/observation.ts'
import type { HistoryRecorder } from '../history/history-recorder.ts'
import type { Nemesis, SurvivalBudget } from '../nemesis/nemesis.ts'
import type { Capability, ClusterView } from '../nemesis/ports.ts'
import type { Plan } from '../plan/plan.ts'
import { SERVED } from './served/served-backend.ts'
import { REAL_SERVICE } from './served/service-backend.ts'
import { SIMULATED } from './simulated/simulated-backend.ts'
import type { World, WorldOptions } from './simulated/world.ts'

export interface Backend {
  /** The ports that faults may use. */
  readonly capabilities: readonly Capability[]
  /** True: the same plan gives the same run, so one rerun with a fix decides whether a known issue is the cause. */
  readonly isDeterministic: boolean
  /** True: clients and faults come from outside while the trial runs. The plan has only a recording of them. */
  readonly hasRealClients: boolean
  /** The kinds of events on servers for which a fault can wait; absent: all. */
  readonly visibleKinds?: ReadonlySet<ObservationKind>
  /** Starts a server as the process of a simulated machine. */
  startServer(env: Env, cluster: ClusterConfig, spec: ServerSpec): ServerHandle
  driverFor(trial: DrivenTrial): Driver
}

export function backendOf(plan: Plan, options: { readonly backend?: Backend | undefined } = {}): Backend {
  return options.backend ?? (plan.served === undefined ? SIMULATED : plan.clients.length > 0 ? REAL_SERVICE : SERVED)
}

/** Does one run of a changed plan tell what the change does? Real clients would have sent other requests. */
export const canVaryPlans = (backend: Backend): boolean => backend.isDeterministic && !backend.hasRealClients

/** What a backend sees of a trial. `driver` and `world` exist only once the driver has created the world. */
export interface DrivenTrial {
  readonly plan: Plan
  readonly view: ClusterView & { observe(event: Observation, node: string): void }
  readonly recorder: HistoryRecorder
  readonly driver: Driver
  readonly world: World
  /** Undefined until the fault phase begins. */
  readonly nemesis: Nemesis | undefined
}

/** The part of one trial that depends on its backend. */
export interface Driver extends SurvivalBudget {
  /** The topics that the trial waits for and reads back. */
  readonly topics: readonly TopicSpec[]
  readonly guarantees: GuaranteeSet
  /** Absent, or undefined for a topic: `guarantees` apply. */
  readonly guaranteesOf?: (topic: string) => GuaranteeSet | undefined
  /** Why the run has checked nothing; absent: it has. */
  readonly whyUnchecked?: string | undefined
  /** Absent: the brokers get some heartbeats to register, and the cluster is up when the topics are. */
  readonly setup?: Setup
  createWorld(options: WorldOptions): World
  /** Brings virtual time to this point at the pace of real time; absent: the trial runs as fast as it can. */
  advance?(until: Micros): Promise<void>
  /** Yields the time of each recorded input, from the start of the fault phase, and applies it when resumed. */
  replayInputs?(): Iterable<Micros>
  /** Called when everything has ended, before the history is checked. `drain` undefined: it did not end in time. */
  completeHistory?(drain: DrainResult | undefined): void
}

/** What the client that creates the topics does before and after that. */
export interface Setup {
  /** The time that the cluster may take to come up. */
  readonly limitUs: Micros
  /** The topics already exist, so the client only waits for the brokers, and does not connect. */
  readonly hasTopics?: boolean
  awaitBrokers(env: Env): Task<void>
  warmUp(env: Env): Task<void>
}
