/**
 * The values that plans try for each timeout and limit of servers and clients. The tables are complete by their types:
 * a new setting needs a range, or the reason why it has none.
 */
import type { AdminConfig, ConsumerConfig, ProducerConfig, ShareConsumerConfig } from '../client.ts'
import { leastDeliveryTimeoutMs } from '../client-problems.ts'
import type { ServerConfig } from '../cluster.ts'
import type { ShareSettings } from '../share.ts'
import type { ZooKeeperSettings } from '../zookeeper.ts'

/** `percent`: least and most, of the value that the plan has otherwise. A text: why the setting has no range here. */
export type SettingRange = { readonly percent: readonly [number, number] } | readonly number[] | string

type Numbers<C> = { [N in keyof C]-?: NonNullable<C[N]> extends number ? N : never }[keyof C]
type Ranges<C> = Readonly<Record<Numbers<C>, SettingRange>>

const percent = (least: number, most: number): SettingRange => ({ percent: [least, most] })
const all = <const N extends string>(names: readonly N[], range: SettingRange) =>
  Object.fromEntries(names.map(name => [name, range])) as Record<N, SettingRange>

const ELSEWHERE = 'a workload or a scenario generates it, together with what depends on it'
const MEASURE = 'the scale of the plan generates it, and the lengths of faults follow it'
const REFUSES = 'a lower value refuses clients whose progress the checkers demand'

export const SERVER_RANGES: Ranges<Omit<ServerConfig, 'revision'>> = {
  ...all(['connectionsMaxIdleMs', 'consumerFetchMaxWaitMs'], 'a condition of a service sets it'),
  quorumElectionTimeoutMs: percent(40, 250),
  quorumFetchTimeoutMs: percent(70, 300),
  quorumElectionBackoffMaxMs: percent(20, 300),
  quorumRequestTimeoutMs: percent(70, 400),
  quorumRetryBackoffMs: [5, 60],
  quorumFetchMaxWaitMs: percent(50, 130),
  brokerHeartbeatIntervalMs: percent(40, 220),
  replicaLagTimeMaxMs: percent(45, 250),
  replicaFetchWaitMaxMs: percent(40, 170),
  replicaFetchMinBytes: [200, 100_000],
  replicaFetchMaxBytes: [1, 300],
  replicaFetchBackoffMs: percent(15, 500),
  replicaSocketTimeoutMs: percent(40, 200),
  socketConnectionSetupTimeoutMs: percent(15, 200),
  replicaHighWatermarkCheckpointIntervalMs: percent(20, 1_000),
  leaderImbalanceCheckIntervalMs: percent(10, 100),
  uncleanLeaderElectionIntervalMs: [200, 1_000],
  minIncrementalFetchSessionEvictionMs: [0, 100],
  maxIncrementalFetchSessionCacheSlots: [0, 3],
  logRollMs: [150, 700],
  logIndexIntervalBytes: [0, 150],
  logIndexSizeMaxBytes: [36, 100],
  logRetentionCheckIntervalMs: percent(20, 300),
  logFlushOffsetCheckpointIntervalMs: percent(10, 100),
  logFlushStartOffsetCheckpointIntervalMs: percent(10, 100),
  logSegmentDeleteDelayMs: [0, 30, 5_000],
  offsetsTopicSegmentBytes: [2_500, 100_000],
  offsetCommitTimeoutMs: percent(15, 300),
  groupInitialRebalanceDelayMs: percent(0, 400),
  groupConsumerSessionTimeoutMs: percent(50, 150),
  groupConsumerHeartbeatIntervalMs: percent(40, 250),
  groupConsumerAssignmentIntervalMs: [0, 100, 400],
  transactionStateLogSegmentBytes: [800, 100_000],
  transactionAbortTimedOutTransactionCleanupIntervalMs: percent(10, 300),
  coordinatorLoadMs: percent(0, 400),
  brokerSessionTimeoutMs: MEASURE,
  initialBrokerRegistrationTimeoutMs: 'a broker that gives up stays down, which no fault has asked for',
  ...all(['defaultReplicationFactor', 'numPartitions'], 'plans give each topic its own'),
  ...all(
    ['offsetsTopicNumPartitions', 'transactionStateLogNumPartitions'],
    'with two, coordinators both share a partition and differ',
  ),
  ...all(
    ['offsetsTopicReplicationFactor', 'transactionStateLogReplicationFactor', 'transactionStateLogMinIsr'],
    'the guarantees assume it',
  ),
  messageMaxBytes: 'coordinators cannot split their records: see RANGES_WITHOUT_COORDINATORS',
  ...all(['offsetMetadataMaxBytes', 'transactionMaxTimeoutMs'], REFUSES),
  ...all(['groupMinSessionTimeoutMs', 'groupMaxSessionTimeoutMs', 'groupMaxSize', 'groupConsumerMaxSize'], REFUSES),
  ...all(['quorumKraftVersion', 'quorumFetchSnapshotMaxBytes', 'metadataMaxIdleIntervalMs'], ELSEWHERE),
  ...all(['metadataLogMaxRecordBytesBetweenSnapshots', 'metadataLogMaxSnapshotIntervalMs'], ELSEWHERE),
  ...all(['metadataLogSegmentBytes', 'metadataLogSegmentMs', 'metadataLogCleanIntervalMs'], ELSEWHERE),
  ...all(['metadataMaxRetentionBytes', 'metadataMaxRetentionMs'], ELSEWHERE),
  ...all(['metadataVersion', 'metadataVersionSupported', 'transactionVersion'], ELSEWHERE),
  ...all(['quotaWindowNum', 'quotaWindowSizeSeconds', 'maxConnectionCreationRate'], ELSEWHERE),
  ...all(['controllerQuotaWindowNum', 'controllerQuotaWindowSizeSeconds'], ELSEWHERE),
  ...all(['logDirs', 'logDirFailureTimeoutMs', 'logRecoveryMs', 'minInsyncReplicas'], ELSEWHERE),
  ...all(
    ['logFlushIntervalMessages', 'logFlushIntervalMs', 'logFlushSchedulerIntervalMs'],
    'a flush only spares records that a power failure would destroy',
  ),
  ...all(['logSegmentBytes', 'logRetentionMs', 'logRetentionBytes'], ELSEWHERE),
  ...all(['producerIdExpirationMs', 'producerIdExpirationCheckIntervalMs', 'producerIdBlockSize'], ELSEWHERE),
  ...all(['logCleanerBackoffMs', 'logCleanerMinCleanablePercent', 'logCleanerDeleteRetentionMs'], ELSEWHERE),
  ...all(['logCleanerMinCompactionLagMs', 'logCleanerOffsetMapKeys', 'logCleanerReadMs'], ELSEWHERE),
  logCleanerMaxCompactionLagMs: [500, 2_000],
  ...all(['offsetsRetentionMs', 'offsetsRetentionCheckIntervalMs'], ELSEWHERE),
  ...all(['transactionalIdExpirationMs', 'transactionRemoveExpiredTransactionCleanupIntervalMs'], ELSEWHERE),
}

/** Producers split their batches, and records that are too large fail. */
export const RANGES_WITHOUT_COORDINATORS = { messageMaxBytes: [200, 450] }

export const SHARE_RANGES: Ranges<ShareSettings> = {
  groupShareSessionTimeoutMs: percent(50, 100),
  groupShareHeartbeatIntervalMs: percent(40, 250),
  shareCoordinatorStateTopicSegmentBytes: [1_000, 100_000],
  shareCoordinatorWriteTimeoutMs: percent(15, 300),
  ...all(['groupShareMaxSize', 'groupShareMaxShareSessions'], REFUSES),
  ...all(['groupShareRecordLockDurationMs', 'groupShareDeliveryCountLimit'], ELSEWHERE),
  ...all(['groupSharePartitionMaxRecordLocks', 'shareCoordinatorSnapshotUpdateRecordsPerSnapshot'], ELSEWHERE),
  shareCoordinatorStateTopicNumPartitions: 'with two, share-partitions both share a coordinator and differ',
  ...all(
    ['shareCoordinatorStateTopicReplicationFactor', 'shareCoordinatorStateTopicMinIsr'],
    'the guarantees assume it',
  ),
}

export const ZOOKEEPER_RANGES: Ranges<ZooKeeperSettings> = {
  tickTimeMs: percent(60, 120),
  initLimit: [4, 20],
  syncLimit: [2, 3],
  electionFinalizeWaitMs: [5, 60],
  minNotificationIntervalMs: [10, 60],
  maxNotificationIntervalMs: percent(40, 200),
  maxReconnectDelayMs: percent(20, 300),
  maxInFlightRequests: [1, 2],
  controllerSocketTimeoutMs: percent(30, 200),
  controlRequestBackoffMs: [50, 200],
  controlledShutdownMaxRetries: [0, 1],
  controlledShutdownRetryBackoffMs: percent(10, 200),
  firstLeaderImbalanceCheckMs: percent(10, 300),
  leaderImbalancePerBrokerPercentage: [0, 50],
  configNotificationExpiryMs: 'a broker that misses a notification keeps an old configuration, as in Kafka',
  sessionTimeoutMs: MEASURE,
  ...all(['commitLogCount', 'snapCount'], ELSEWHERE),
}

/** Timeouts only fall where another setting or a checker takes them as an upper bound. */
const COMMON = {
  metadataMaxAgeMs: [150, 5_000],
  requestTimeoutMs: percent(45, 100),
  retryBackoffMs: [5, 100],
  retryBackoffMaxMs: [100, 600],
  reconnectBackoffMs: [5, 100],
  reconnectBackoffMaxMs: [100, 600],
  socketConnectionSetupTimeoutMs: percent(20, 200),
} as const

export const PRODUCER_RANGES: Ranges<ProducerConfig> = {
  ...COMMON,
  lingerMs: [0, 30],
  bufferMemory: [20_000],
  maxBlockMs: percent(30, 100),
  maxRequestSize: [1_000],
  transactionTimeoutMs: percent(50, 100),
  ...all(['acks', 'retries', 'maxInFlightRequestsPerConnection', 'deliveryTimeoutMs', 'batchSize'], ELSEWHERE),
}

/** Kafka's producer refuses a delivery timeout below the sum of these two. */
export function withRoomToLinger<C extends Partial<ProducerConfig>>(config: C): C {
  const { lingerMs = 0, requestTimeoutMs = 0, deliveryTimeoutMs = Infinity } = config
  const least = leastDeliveryTimeoutMs({ lingerMs, requestTimeoutMs })
  return deliveryTimeoutMs < least ? { ...config, deliveryTimeoutMs: least } : config
}

const FETCHING = {
  ...COMMON,
  fetchMinBytes: [200, 100_000],
  fetchMaxBytes: [1, 400],
  fetchMaxWaitMs: [40, 80],
  maxPollRecords: [1, 2, 7],
  defaultApiTimeoutMs: percent(40, 100),
} as const

export const CONSUMER_RANGES: Ranges<ConsumerConfig> = {
  ...FETCHING,
  sessionTimeoutMs: percent(50, 130),
  heartbeatIntervalMs: percent(40, 250),
  maxPollIntervalMs: percent(60, 130),
  autoCommitIntervalMs: percent(10, 300),
  maxPartitionFetchBytes: [1, 400],
  readReplica: ELSEWHERE,
}

export const SHARE_CONSUMER_RANGES: Ranges<ShareConsumerConfig> = FETCHING

export const ADMIN_RANGES: Ranges<AdminConfig> = {
  ...COMMON,
  defaultApiTimeoutMs: percent(50, 200),
  retries: ELSEWHERE,
}
