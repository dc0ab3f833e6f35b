/**
 * The observations that node code publishes. White-box invariants, coverage counts, fault triggers and the trace
 * subscribe to them; nodes never read them. Fields are plain values that do not change later.
 */
import type { Wiretap } from './exchange.ts'
import type { BrokerObservation } from './observations/broker.ts'
import type { ClientObservation } from './observations/client.ts'
import type { ControllerObservation } from './observations/controller.ts'
import type { CoordinatorObservation } from './observations/coordinator.ts'
import type { DependencyObservation } from './observations/dependency.ts'
import type { FaultEffect } from './observations/fault-effects.ts'
import type { LogObservation } from './observations/log.ts'
import type { PostgresObservation } from './observations/postgres.ts'
import type { ProducerStateObservation } from './observations/producer-state.ts'
import type { QuorumObservation } from './observations/quorum.ts'
import type { DeployObservation } from './observations/deploy.ts'
import type { ServiceObservation } from './observations/service.ts'
import type { SimulationObservation } from './observations/simulation.ts'
import type { UserCallObservation } from './observations/user-call.ts'
import type { ControlRequestObservation } from './observations/control-requests.ts'
import type { EnsembleObservation } from './observations/ensemble.ts'
import type { ZkControllerObservation } from './observations/zk-controller.ts'
import type { ZkSessionObservation } from './observations/zk-session.ts'
import type { ZnodeObservation } from './observations/znodes.ts'

export type { BatchSummary, RemovedRecord } from './log-contents.ts'
export type { RaftRole } from './observations/quorum.ts'

export type Observation =
  | QuorumObservation
  | ControllerObservation
  | EnsembleObservation
  | ZkSessionObservation
  | ZnodeObservation
  | ZkControllerObservation
  | ControlRequestObservation
  | CoordinatorObservation
  | BrokerObservation
  | LogObservation
  | ProducerStateObservation
  | ClientObservation
  | UserCallObservation
  | ServiceObservation
  | DeployObservation
  | PostgresObservation
  | DependencyObservation
  | SimulationObservation
  | FaultEffect
  /** A coverage mark: something rare has happened. Its occurrences are counted (`sometimes` assertion). */
  | {
      readonly kind: 'mark'
      readonly name: string
      /** The member of a group that it concerns, where a rule needs to know. */
      readonly memberId?: string
    }

export type ObservationKind = Observation['kind']
export type ObservationOf<K extends ObservationKind> = Extract<Observation, { readonly kind: K }>

/** A subscriber. It is called synchronously, in order of subscription, for the observations of all nodes. */
export interface Observer {
  /**
   * Called once for each kind; absent: the observer gets everything. Observations that no observer wants need not be
   * created.
   */
  wants?(kind: ObservationKind): boolean
  /** Gets requests and responses, which the trace has as frames. */
  readonly wiretap?: Wiretap | undefined
  observe(event: Observation, node: string, incarnation: number, time: number): void
}
