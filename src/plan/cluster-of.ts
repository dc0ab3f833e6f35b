/**
 * Builds the servers of a plan and their configuration. Kafka's timeouts are scaled down, so that a few seconds of a
 * trial cover what would otherwise take minutes.
 */
import {
  brokersOf,
  type ClusterConfig,
  DEFAULT_SERVER_CONFIG,
  type ServerConfig,
  type ServerSpec,
} from '../config/cluster.ts'
import { NEWEST_REVISION } from '../config/revision.ts'
import type { ShareSettings } from '../config/share.ts'
import type { ZooKeeperSettings } from '../config/zookeeper.ts'
import type { Swarm } from './swarm.ts'

const RACKS = ['a', 'b', 'c']

export interface Replication {
  readonly factor: number
  readonly minIsr: number
  readonly uncleanElections: boolean
  readonly followerReads: boolean
}

/** Scales a timeout by the plan's `scale`, which is a percentage. */
export function scaledMs({ scale }: Swarm, ms: number): number {
  return Math.round((ms * scale) / 100)
}

export function clusterOf(features: Swarm, replication: Replication, share: Partial<ShareSettings>): ClusterConfig {
  const clusterId = 'kafkaTrialClusterAAAAA'
  const revision = NEWEST_REVISION
  const servers = serversOf(features)
  const server = serverConfigOf(features, replication)
  if (features.hasZooKeeper !== true) return { clusterId, revision, servers, server: { ...server, share } }
  const zookeeper = scaledZooKeeper(ms => scaledMs(features, ms))
  return inZooKeeperMode(
    { clusterId, revision, servers, server: { ...server, share: {} } },
    features.controllers,
    zookeeper,
  )
}

/** Converts a cluster to Kafka 3.9's ZooKeeper mode. An ensemble of `size` servers replaces the controllers. */
export function inZooKeeperMode(
  cluster: ClusterConfig,
  size: number,
  zookeeper: Partial<ZooKeeperSettings>,
): ClusterConfig {
  const brokers = brokersOf(cluster).map((broker): ServerSpec => ({ ...broker, roles: ['broker'] }))
  const ensemble = Array.from({ length: size }, (_, index) => 201 + index).map((nodeId): ServerSpec => ({
    nodeId,
    host: `zookeeper-${nodeId}`,
    roles: ['zookeeper'],
    rack: null,
  }))
  return {
    clusterId: cluster.clusterId,
    revision: cluster.revision,
    metadata: 'zookeeper',
    servers: [...brokers, ...ensemble],
    server: { ...cluster.server, transactionVersion: 1, eligibleLeaderReplicasEnable: false, zookeeper },
  }
}

/**
 * The session timeout equals the broker session timeout under KRaft. It is well above `syncLimit` ticks, so that the
 * clients of an isolated ZooKeeper server can reconnect to another in time. The controller's socket timeout is longer
 * than the session timeout.
 */
export function scaledZooKeeper(scaled: (ms: number) => number): Partial<ZooKeeperSettings> {
  return {
    tickTimeMs: scaled(120),
    electionFinalizeWaitMs: 20,
    minNotificationIntervalMs: 20,
    maxNotificationIntervalMs: scaled(400),
    sessionTimeoutMs: scaled(1_100),
    maxReconnectDelayMs: scaled(60),
    controllerSocketTimeoutMs: scaled(1_200),
    controlRequestBackoffMs: 10,
    controlledShutdownRetryBackoffMs: scaled(200),
    firstLeaderImbalanceCheckMs: scaled(300),
  }
}

function serversOf({ brokers, controllers, combined, racks }: Swarm): ServerSpec[] {
  const servers: ServerSpec[] = []
  for (let id = 1; id <= brokers; id++)
    servers.push({
      nodeId: id,
      host: `broker-${id}`,
      roles: combined && id <= controllers ? ['broker', 'controller'] : ['broker'],
      rack: racks ? RACKS[(id - 1) % 3]! : null,
    })
  if (!combined)
    for (let id = 101; id < 101 + controllers; id++)
      servers.push({ nodeId: id, host: `controller-${id}`, roles: ['controller'], rack: null })
  return servers
}

function serverConfigOf(features: Swarm, replication: Replication): ServerConfig {
  const scaled = (ms: number): number => scaledMs(features, ms)
  return {
    ...DEFAULT_SERVER_CONFIG,
    quorumElectionTimeoutMs: scaled(200),
    quorumFetchTimeoutMs: scaled(400),
    quorumElectionBackoffMaxMs: scaled(200),
    quorumRequestTimeoutMs: scaled(400),
    quorumFetchMaxWaitMs: scaled(150),
    brokerHeartbeatIntervalMs: scaled(250),
    brokerSessionTimeoutMs: scaled(1_100),
    replicaLagTimeMaxMs: scaled(900),
    replicaFetchWaitMaxMs: scaled(200),
    replicaFetchBackoffMs: scaled(80),
    replicaSocketTimeoutMs: scaled(1_200),
    socketConnectionSetupTimeoutMs: scaled(1_000),
    replicaHighWatermarkCheckpointIntervalMs: scaled(500),
    rackAwareReplicaSelector: replication.followerReads,
    leaderImbalanceCheckIntervalMs: scaled(features.imbalanceCheckMs),
    logFlushOffsetCheckpointIntervalMs: scaled(1_500),
    logFlushStartOffsetCheckpointIntervalMs: scaled(1_500),
    logRetentionCheckIntervalMs: scaled(500),
    ...(features.shortRetention ? { logRetentionMs: scaled(2_500), logRollMs: scaled(800) } : {}),
    logSegmentDeleteDelayMs: scaled(1_000),
    logSegmentBytes: features.tinySegments ? 600 : 65_536,
    producerIdBlockSize: 3,
    ...coordinatorSettings(scaled, features.brokers),
    minInsyncReplicas: replication.minIsr,
    uncleanLeaderElectionEnable: replication.uncleanElections,
    defaultReplicationFactor: replication.factor,
    eligibleLeaderReplicasEnable: features.elr,
  }
}

/** The internal topics have few partitions, so that groups and transactional ids share their coordinators. */
function coordinatorSettings(scaled: (ms: number) => number, brokers: number): Partial<ServerConfig> {
  return {
    offsetsTopicNumPartitions: 2,
    offsetsTopicReplicationFactor: Math.min(3, brokers),
    offsetsTopicSegmentBytes: 6_000,
    offsetCommitTimeoutMs: scaled(700),
    groupInitialRebalanceDelayMs: scaled(150),
    groupMinSessionTimeoutMs: 1,
    groupConsumerSessionTimeoutMs: scaled(1_100),
    groupConsumerHeartbeatIntervalMs: scaled(150),
    transactionStateLogNumPartitions: 2,
    transactionStateLogReplicationFactor: Math.min(3, brokers),
    transactionStateLogMinIsr: Math.min(2, brokers),
    transactionStateLogSegmentBytes: 2_000,
    transactionAbortTimedOutTransactionCleanupIntervalMs: scaled(300),
    coordinatorLoadMs: scaled(10),
  }
}
