/**
 * A backend is the cluster that a trial runs on, simulated or real. Every backend uses the simulator for its clients,
 * network and nemesis. Backends differ in the processes that act as servers, in the faults that they can inject, and in
 * their driver, which supplies the topics and guarantees of a trial.
 */
import type { GuaranteeSet } from '../../checkers/guarantees.ts'
import type { DrainResult } from '../../workloads/contract.ts'
import type { Task } from '../base/task.ts'
import type { Micros } from '../base/time.ts'
import type { ServerHandle } from '../kafka/broker/start-server.ts'
import type { ClusterConfig, ServerSpec } from '../config/cluster.ts'
import type { TopicSpec } from '../config/workload.ts'
import type { Env } from '../simulator/api/env.ts'
import type { Observation, ObservationKind } from '../simulator/api/observation.ts'
import type { HistoryRecorder } from '../history/history-recorder.ts'
import type { Nemesis, SurvivalBudget } from '../nemesis/nemesis.ts'
import type { Capability, ClusterView } from '../nemesis/ports.ts'
import type { Plan } from '../plan/plan.ts'
import { SERVED } from './served/served-backend.ts'
import { REAL_SERVICE } from './served/service-backend.ts'
import { SIMULATED } from './simulated/simulated-backend.ts'
import type { World, WorldOptions } from './simulated/world.ts'

export interface Backend {
  /** The parts of the system that faults may act on, such as processes or the network. */
  readonly capabilities: readonly Capability[]
  /** Whether the same plan always gives the same run. If so, one rerun with a fix can confirm a known issue. */
  readonly isDeterministic: boolean
  /** Whether client requests and faults come from outside the simulator. The plan then only has their recording. */
  readonly hasRealClients: boolean
  /** The kinds of server event that can trigger a fault. By default, all can. */
  readonly visibleKinds?: ReadonlySet<ObservationKind>
  /** Starts a server as the process of a simulated machine. */
  startServer(env: Env, cluster: ClusterConfig, spec: ServerSpec): ServerHandle
  driverFor(trial: DrivenTrial): Driver
}

export function backendOf(plan: Plan, options: { readonly backend?: Backend | undefined } = {}): Backend {
  return options.backend ?? (plan.served === undefined ? SIMULATED : plan.clients.length > 0 ? REAL_SERVICE : SERVED)
}

/** Whether one run shows the effect of a change to the plan. Recorded clients cannot react to such a change. */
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
  /** Returns the guarantees of one topic. If it is absent or returns undefined, `guarantees` applies. */
  readonly guaranteesOf?: (topic: string) => GuaranteeSet | undefined
  /** If set, the run has checked nothing, for this reason. */
  readonly whyUnchecked?: string | undefined
  /** By default, brokers get a few heartbeat intervals to register, and the cluster is up once its topics are. */
  readonly setup?: Setup
  createWorld(options: WorldOptions): World
  /** Advances virtual time at the pace of real time. Without this method, the trial runs as fast as it can. */
  advance?(until: Micros): Promise<void>
  /** Yields the time of each recorded input, from the start of the fault phase, and applies it when resumed. */
  replayInputs?(): Iterable<Micros>
  /** Called just before the history is checked. `drain` is undefined if the final read did not finish in time. */
  completeHistory?(drain: DrainResult | undefined): void
}

/** The steps that the setup client takes before and after it creates the topics. */
export interface Setup {
  /** The time that the cluster may take to come up. */
  readonly limitUs: Micros
  /** The topics already exist, so the client only waits for the brokers, and does not connect. */
  readonly hasTopics?: boolean
  awaitBrokers(env: Env): Task<void>
  warmUp(env: Env): Task<void>
}
