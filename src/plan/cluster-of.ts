/**
 * The servers of a plan and their configuration. All timeouts are Kafka's, scaled down, so that seconds are enough for
 * what otherwise takes minutes.
 */
import { type ClusterConfig, DEFAULT_SERVER_CONFIG, type ServerConfig, type ServerSpec } from '../config/cluster.ts'
import type { ShareSettings } from '../config/share.ts'
import type { Swarm } from './swarm.ts'

const RACKS = ['a', 'b', 'c']

export interface Replication {
  readonly factor: number
  readonly minIsr: number
  readonly uncleanElections: boolean
  readonly followerReads: boolean
}

/** A timeout in a plan with these features; `ms`: its value in a plan of scale 100. */
export function scaledMs({ scale }: Swarm, ms: number): number {
  return Math.round((ms * scale) / 100)
}

export function clusterOf(features: Swarm, replication: Replication, share: Partial<ShareSettings>): ClusterConfig {
  return {
    clusterId: 'kafkaTrialClusterAAAAA',
    servers: serversOf(features),
    server: { ...serverConfigOf(features, replication), share },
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

/** Few partitions, so that groups and transactions share them; timeouts in the proportions of Kafka's. */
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
