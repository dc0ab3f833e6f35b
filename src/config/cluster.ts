/**
 * Servers and configuration of a simulated cluster. Names are Kafka's in camel case; defaults are those of Kafka 4.3.1.
 * Plans use shorter timeouts, so that a trial of seconds covers what takes a real cluster minutes.
 */
import type { Millis } from '../base/time.ts'
import type { ShareSettings } from './share.ts'
import type { ZooKeeperSettings } from './zookeeper.ts'

/** A server process: its id, host and roles. Node ids are unique across brokers and controllers (`node.id`). */
export interface ServerSpec {
  readonly nodeId: number
  /** Host name: `broker-1`, `controller-101`, `zookeeper-201`. A combined server is named after its broker role. */
  readonly host: string
  readonly roles: readonly ('broker' | 'controller' | 'zookeeper')[]
  readonly rack: string | null
}

export const BROKER_PORT = 9092
export const CONTROLLER_PORT = 9093

/** Settings of all servers (server.properties); a plan can override them for a server. */
export interface ServerConfig {
  // raft
  readonly quorumElectionTimeoutMs: Millis
  readonly quorumFetchTimeoutMs: Millis
  readonly quorumElectionBackoffMaxMs: Millis
  readonly quorumRequestTimeoutMs: Millis
  readonly quorumRetryBackoffMs: Millis
  /** Maximum wait of a raft fetch at the leader (fixed at 500 ms in Kafka). */
  readonly quorumFetchMaxWaitMs: Millis
  /**
   * 0: the voters are configured. 1: the metadata log stores them with their directory ids, and they can change
   * (KIP-853).
   */
  readonly quorumKraftVersion: 0 | 1
  /** Maximum size of a FetchSnapshot response. */
  readonly quorumFetchSnapshotMaxBytes: number
  // metadata log
  /** Write a snapshot after this many bytes of records (metadata.log.max.record.bytes.between.snapshots). */
  readonly metadataLogMaxRecordBytesBetweenSnapshots: number
  /** Write a snapshot after this time (metadata.log.max.snapshot.interval.ms); 0: no time limit. */
  readonly metadataLogMaxSnapshotIntervalMs: Millis
  readonly metadataLogSegmentBytes: number
  readonly metadataLogSegmentMs: Millis
  /**
   * Maximum total size of log and snapshots before the oldest are removed (metadata.max.retention.bytes); -1:
   * unlimited.
   */
  readonly metadataMaxRetentionBytes: number
  readonly metadataMaxRetentionMs: Millis
  /** Interval of the retention check for the metadata log (fixed at 60 s in Kafka). */
  readonly metadataLogCleanIntervalMs: Millis
  /** Settings of ZooKeeper mode that differ from the defaults. */
  readonly zookeeper?: Partial<ZooKeeperSettings>
  // broker lifecycle
  readonly brokerHeartbeatIntervalMs: Millis
  readonly brokerSessionTimeoutMs: Millis
  readonly initialBrokerRegistrationTimeoutMs: Millis
  readonly controlledShutdownEnable: boolean
  // replication
  readonly replicaLagTimeMaxMs: Millis
  readonly replicaFetchWaitMaxMs: Millis
  readonly replicaFetchMinBytes: number
  readonly replicaFetchMaxBytes: number
  readonly replicaFetchBackoffMs: Millis
  readonly replicaSocketTimeoutMs: Millis
  /** Maximum time to connect to another server. */
  readonly socketConnectionSetupTimeoutMs: Millis
  readonly replicaHighWatermarkCheckpointIntervalMs: Millis
  /** KIP-392: whether to use `org.apache.kafka.common.replica.RackAwareReplicaSelector`. */
  readonly rackAwareReplicaSelector: boolean
  readonly leaderImbalanceCheckIntervalMs: Millis
  /** Interval of unclean elections for partitions without a leader (unclean.leader.election.interval.ms). */
  readonly uncleanLeaderElectionIntervalMs: Millis
  /** Interval of NoOpRecords from the active controller (metadata.max.idle.interval.ms); 0: never. */
  readonly metadataMaxIdleIntervalMs: Millis
  readonly autoLeaderRebalanceEnable: boolean
  /** quota.window.num and quota.window.size.seconds; absent: Kafka's defaults, 11 and 1. */
  readonly quotaWindowNum?: number
  readonly quotaWindowSizeSeconds?: number
  /** Maximum accepted connections per second (max.connection.creation.rate); absent: unlimited. */
  readonly maxConnectionCreationRate?: number
  /** controller.quota.window.num and controller.quota.window.size.seconds; absent: Kafka's defaults, 11 and 1. */
  readonly controllerQuotaWindowNum?: number
  readonly controllerQuotaWindowSizeSeconds?: number
  /** KIP-227. Absent: Kafka's defaults, 1000 and two minutes. */
  readonly maxIncrementalFetchSessionCacheSlots?: number
  readonly minIncrementalFetchSessionEvictionMs?: Millis
  // log
  /** Number of log directories (log.dirs) of a broker, each on its own disk; absent: one. */
  readonly logDirs?: number
  /** A broker stops when it cannot report a failed directory to the controller for this long; absent: 30 s. */
  readonly logDirFailureTimeoutMs?: Millis
  readonly logSegmentBytes: number
  readonly logRollMs: Millis
  readonly logIndexIntervalBytes: number
  readonly logIndexSizeMaxBytes: number
  readonly logRetentionMs: Millis
  readonly logRetentionBytes: number
  readonly logRetentionCheckIntervalMs: Millis
  /** The defaults of `flush.messages` and `flush.ms`, and how often a broker checks the latter; absent: never. */
  readonly logFlushIntervalMessages?: number
  readonly logFlushIntervalMs?: Millis
  readonly logFlushSchedulerIntervalMs?: Millis
  readonly logFlushOffsetCheckpointIntervalMs: Millis
  readonly logFlushStartOffsetCheckpointIntervalMs: Millis
  readonly logSegmentDeleteDelayMs: Millis
  /** Time to recover one log after an unclean shutdown. Models the disk; not a Kafka setting. */
  readonly logRecoveryMs: Millis
  readonly messageMaxBytes: number
  // replication defaults for topics
  readonly minInsyncReplicas: number
  readonly uncleanLeaderElectionEnable: boolean
  readonly defaultReplicationFactor: number
  readonly numPartitions: number
  // producer state
  readonly producerIdExpirationMs: Millis
  readonly producerIdExpirationCheckIntervalMs: Millis
  readonly producerIdBlockSize: number
  // log cleaner
  readonly logCleanerBackoffMs: Millis
  /** Minimum share of dirty bytes for cleaning a log, in percent (log.cleaner.min.cleanable.ratio is 0.5). */
  readonly logCleanerMinCleanablePercent: number
  readonly logCleanerDeleteRetentionMs: Millis
  readonly logCleanerMinCompactionLagMs: Millis
  readonly logCleanerMaxCompactionLagMs: Millis
  /**
   * Maximum number of keys in one cleaning pass (Kafka derives it from log.cleaner.dedupe.buffer.size, with 24 bytes
   * per key).
   */
  readonly logCleanerOffsetMapKeys: number
  /** Time that the cleaner needs to read one segment. Models the disk; not a Kafka setting. */
  readonly logCleanerReadMs: Millis
  // groups
  readonly offsetsTopicNumPartitions: number
  readonly offsetsTopicReplicationFactor: number
  readonly offsetsTopicSegmentBytes: number
  readonly offsetsRetentionMs: Millis
  readonly offsetsRetentionCheckIntervalMs: Millis
  readonly offsetCommitTimeoutMs: Millis
  readonly groupInitialRebalanceDelayMs: Millis
  readonly groupMinSessionTimeoutMs: Millis
  readonly groupMaxSessionTimeoutMs: Millis
  readonly groupMaxSize: number
  readonly groupConsumerSessionTimeoutMs: Millis
  readonly groupConsumerHeartbeatIntervalMs: Millis
  /** Absent: unlimited. */
  readonly groupConsumerMaxSize?: number
  /** Minimum time between two target assignments of a group (KIP-1263); absent: 1000. */
  readonly groupConsumerAssignmentIntervalMs?: Millis
  /** Absent: 4096. */
  readonly offsetMetadataMaxBytes?: number
  /** Settings of share groups that differ from Kafka's defaults. */
  readonly share?: Partial<ShareSettings>
  // transactions
  readonly transactionStateLogNumPartitions: number
  readonly transactionStateLogReplicationFactor: number
  readonly transactionStateLogMinIsr: number
  readonly transactionStateLogSegmentBytes: number
  readonly transactionMaxTimeoutMs: Millis
  readonly transactionAbortTimedOutTransactionCleanupIntervalMs: Millis
  readonly transactionalIdExpirationMs: Millis
  readonly transactionRemoveExpiredTransactionCleanupIntervalMs: Millis
  readonly transactionPartitionVerificationEnable: boolean
  /**
   * Time that a loading coordinator needs to read one batch of a state partition. Models the disk; not a Kafka setting.
   */
  readonly coordinatorLoadMs: Millis
  // features
  /** Initial transaction.version of a new cluster: 0 or 1 (TV1), 2 (TV2, KIP-890). */
  readonly transactionVersion: 0 | 1 | 2
  /** Initial metadata.version of a new cluster. */
  readonly metadataVersion: number
  /** The newest metadata.version that this server release supports. */
  readonly metadataVersionSupported: number
  readonly eligibleLeaderReplicasEnable: boolean
  // clients outside the simulation
  /** auto.create.topics.enable; absent: false, unlike in Kafka. */
  readonly autoCreateTopicsEnable?: boolean
  /** connections.max.idle.ms. Only the condition `idleTime` sets it; absent: brokers keep idle connections. */
  readonly connectionsMaxIdleMs?: Millis
  /** A consumer's fetch returns within this time, as on busy partitions. Only the condition `clockSkew` sets it. */
  readonly consumerFetchMaxWaitMs?: Millis
  /** The cleanup policies that brokers do not apply, so that a run in which days pass keeps its records. */
  readonly pausedCleanup?: readonly ('delete' | 'compact')[]
  /** Not in plans: a server gets the revision of its cluster when it starts. */
  readonly revision?: number
}

/** Settings for clients that are not part of the simulation. */
export const OUTSIDE_CLIENT_SETTINGS = { autoCreateTopicsEnable: true } as const

export const DEFAULT_SERVER_CONFIG: ServerConfig = Object.freeze({
  quorumElectionTimeoutMs: 1_000,
  quorumFetchTimeoutMs: 2_000,
  quorumElectionBackoffMaxMs: 1_000,
  quorumRequestTimeoutMs: 2_000,
  quorumRetryBackoffMs: 20,
  quorumFetchMaxWaitMs: 500,
  quorumKraftVersion: 0,
  quorumFetchSnapshotMaxBytes: 8_388_608,
  metadataLogMaxRecordBytesBetweenSnapshots: 20_971_520,
  metadataLogMaxSnapshotIntervalMs: 3_600_000,
  metadataLogSegmentBytes: 1_073_741_824,
  metadataLogSegmentMs: 604_800_000,
  metadataMaxRetentionBytes: 104_857_600,
  metadataMaxRetentionMs: 604_800_000,
  metadataLogCleanIntervalMs: 60_000,
  brokerHeartbeatIntervalMs: 2_000,
  brokerSessionTimeoutMs: 9_000,
  initialBrokerRegistrationTimeoutMs: 60_000,
  controlledShutdownEnable: true,
  replicaLagTimeMaxMs: 30_000,
  replicaFetchWaitMaxMs: 500,
  replicaFetchMinBytes: 1,
  replicaFetchMaxBytes: 1_048_576,
  replicaFetchBackoffMs: 1_000,
  replicaSocketTimeoutMs: 30_000,
  socketConnectionSetupTimeoutMs: 10_000,
  replicaHighWatermarkCheckpointIntervalMs: 5_000,
  rackAwareReplicaSelector: false,
  leaderImbalanceCheckIntervalMs: 300_000,
  uncleanLeaderElectionIntervalMs: 300_000,
  metadataMaxIdleIntervalMs: 500,
  autoLeaderRebalanceEnable: true,
  logSegmentBytes: 1_073_741_824,
  logRollMs: 604_800_000,
  logIndexIntervalBytes: 4_096,
  logIndexSizeMaxBytes: 10_485_760,
  logRetentionMs: 604_800_000,
  logRetentionBytes: -1,
  logRetentionCheckIntervalMs: 300_000,
  logFlushOffsetCheckpointIntervalMs: 60_000,
  logFlushStartOffsetCheckpointIntervalMs: 60_000,
  logSegmentDeleteDelayMs: 60_000,
  logRecoveryMs: 0,
  messageMaxBytes: 1_048_588,
  minInsyncReplicas: 1,
  uncleanLeaderElectionEnable: false,
  defaultReplicationFactor: 1,
  numPartitions: 1,
  producerIdExpirationMs: 86_400_000,
  producerIdExpirationCheckIntervalMs: 600_000,
  producerIdBlockSize: 1_000,
  logCleanerBackoffMs: 15_000,
  logCleanerMinCleanablePercent: 50,
  logCleanerDeleteRetentionMs: 86_400_000,
  logCleanerMinCompactionLagMs: 0,
  logCleanerMaxCompactionLagMs: Number.MAX_SAFE_INTEGER,
  logCleanerOffsetMapKeys: 5_033_164,
  logCleanerReadMs: 0,
  offsetsTopicNumPartitions: 50,
  offsetsTopicReplicationFactor: 3,
  offsetsTopicSegmentBytes: 104_857_600,
  offsetsRetentionMs: 604_800_000,
  offsetsRetentionCheckIntervalMs: 600_000,
  offsetCommitTimeoutMs: 5_000,
  groupInitialRebalanceDelayMs: 3_000,
  groupMinSessionTimeoutMs: 6_000,
  groupMaxSessionTimeoutMs: 1_800_000,
  groupMaxSize: 2_147_483_647,
  groupConsumerSessionTimeoutMs: 45_000,
  groupConsumerHeartbeatIntervalMs: 5_000,
  transactionStateLogNumPartitions: 50,
  transactionStateLogReplicationFactor: 3,
  transactionStateLogMinIsr: 2,
  transactionStateLogSegmentBytes: 104_857_600,
  transactionMaxTimeoutMs: 900_000,
  transactionAbortTimedOutTransactionCleanupIntervalMs: 10_000,
  transactionalIdExpirationMs: 604_800_000,
  transactionRemoveExpiredTransactionCleanupIntervalMs: 3_600_000,
  transactionPartitionVerificationEnable: true,
  coordinatorLoadMs: 0,
  transactionVersion: 2,
  metadataVersion: 30,
  metadataVersionSupported: 30,
  eligibleLeaderReplicasEnable: true,
})

/** An initial voter of a dynamic quorum. */
export interface InitialVoter {
  readonly id: number
  readonly directoryId: string
  readonly host: string
}

/** Where a cluster keeps its metadata: in KRaft, as Kafka 4.3 does, or in ZooKeeper, as Kafka 3.9 can. */
export const METADATA_MODES = ['kraft', 'zookeeper'] as const
export type MetadataMode = (typeof METADATA_MODES)[number]

export interface ClusterConfig {
  readonly clusterId: string
  /** Selects the behaviour of the simulated servers; see `revision.ts`. */
  readonly revision: number
  /** Absent: `kraft`. In ZooKeeper mode no server has the role `controller`, since any broker may be elected. */
  readonly metadata?: MetadataMode
  readonly servers: readonly ServerSpec[]
  readonly server: ServerConfig
  /** For a dynamic quorum (quorumKraftVersion 1). Set once the disks exist, because they have the directory ids. */
  readonly initialVoters?: readonly InitialVoter[]
}

export function controllersOf(cluster: ClusterConfig): readonly ServerSpec[] {
  return cluster.servers.filter(server => server.roles.includes('controller'))
}

export function brokersOf(cluster: ClusterConfig): readonly ServerSpec[] {
  return cluster.servers.filter(server => server.roles.includes('broker'))
}

export function ensembleOf(cluster: ClusterConfig): readonly ServerSpec[] {
  return cluster.servers.filter(server => server.roles.includes('zookeeper'))
}
