/** What a conversation needs of a cluster, real or simulated, and the settings that both have. */
import type { MetadataMode, ServerConfig, ServerSpec } from '../../src/config/cluster.ts'
import { type ClusterRequest, servedPlan } from '../../src/backend/served/served-plan.ts'
import type { Address } from '../../src/kafka/wire/addresses.ts'

export const BROKERS = [1, 2, 3] as const
/** Leads the internal topics, so it coordinates all groups and transactions. It is the broker that restarts. */
export const COORDINATOR = 1
/** The controller, and a broker as well. With KRaft it is the only voter of the metadata quorum. */
export const CONTROLLER = 3

const REQUEST: ClusterRequest = {
  brokers: BROKERS.length,
  topics: [],
  seed: 'conform',
  beyondBudget: false,
  server: {
    defaultReplicationFactor: 1,
    minInsyncReplicas: 1,
    offsetsTopicNumPartitions: 1,
    transactionStateLogNumPartitions: 1,
    transactionStateLogMinIsr: 1,
    share: { shareCoordinatorStateTopicNumPartitions: 1, shareCoordinatorStateTopicMinIsr: 1 },
    // Thousands of partitions come and go.
    logIndexSizeMaxBytes: 4_096,
    logSegmentDeleteDelayMs: 1_000,
    // What follows would otherwise happen at moments that differ between the clusters.
    autoLeaderRebalanceEnable: false,
    groupConsumerAssignmentIntervalMs: 0,
    brokerHeartbeatIntervalMs: 500,
    logRetentionMs: -1,
  },
}

export const PLAN = servedPlan(REQUEST, Date.now())
export const SERVER: ServerConfig = PLAN.cluster.server

/** The servers of a cluster. Clients reach the broker of a server, or its controller if it has no broker. */
export interface Setup {
  readonly metadata: MetadataMode
  readonly servers: readonly ServerSpec[]
  readonly server: ServerConfig
  /** The server that `Cluster#restart` restarts. */
  readonly restarted: number
  /** Servers that start one after another, each when the last is ready, and before all others. */
  readonly startFirst?: readonly number[]
}

export const THREE_BROKERS: Setup = {
  metadata: 'kraft',
  servers: BROKERS.map(nodeId => ({
    nodeId,
    host: `broker-${nodeId}`,
    roles: nodeId === CONTROLLER ? ['broker', 'controller'] : ['broker'],
    rack: null,
  })),
  server: SERVER,
  restarted: COORDINATOR,
}

export interface Socket {
  write(bytes: Uint8Array): void
  close(): void
}

export interface SocketEvents {
  received(bytes: Uint8Array): void
  closed(): void
}

/** Something that a cluster will do. */
export interface Expected {
  readonly isDone: boolean
  readonly done: Promise<unknown>
}

export interface Cluster {
  readonly setup: Setup
  /** Whether `wait` lets real time pass. Conversations with such a cluster run side by side. */
  readonly isReal: boolean
  addressOf(server: number): Address
  connect(broker: number, events: SocketEvents): Socket
  /** Lets this time pass, or less if `expected` happens. */
  wait(ms: number, expected?: Expected): Promise<void>
  /** Waits until every broker has applied all metadata that the controller has written so far. */
  spreadMetadata(): Promise<void>
  /** Shuts a server down in a controlled way, and starts it again. */
  restart(): Promise<void>
}
