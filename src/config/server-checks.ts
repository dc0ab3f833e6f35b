/**
 * The ranges of server settings, for plans from files: what Kafka accepts (KafkaConfig), but with the shorter times and
 * smaller segments of plans.
 */
import {
  type ValueCheck,
  isCount,
  isFlag,
  isListOf,
  isNumberWithin,
  isOneOf,
  isOptional,
  isShaped,
  isWholeWithin,
} from '../base/value-checks.ts'
import { DEFAULT_SERVER_CONFIG, type ServerConfig } from './cluster.ts'
import { DEFAULT_SHARE_SETTINGS, type ShareSettings } from './share.ts'
import { DEFAULT_ZOOKEEPER_SETTINGS } from './zookeeper.ts'

type Ranges<C> = { readonly [N in keyof C]?: ValueCheck<unknown> }

const isPositive = isWholeWithin(1)
/** -1: unlimited. */
const isLimit = isWholeWithin(-1)
/** Limited, because each partition of an internal topic is a log that several simulated brokers keep. */
const isPartitionCount = isWholeWithin(1, 1_000)
/** 7 (3.3-IV3) is the oldest metadata.version that Kafka 4 supports. */
const isMetadataVersion = isWholeWithin(7, DEFAULT_SERVER_CONFIG.metadataVersionSupported)

/** Settings without a row are flags or whole numbers from 0 on, as their defaults are. */
const SERVER_RANGES: Ranges<ServerConfig> = {
  // With 0 for one of the times up to `logCleanerBackoffMs`, Kafka starts but never gets anywhere: every wait is over
  // before it has begun.
  quorumElectionTimeoutMs: isPositive,
  quorumFetchTimeoutMs: isPositive,
  quorumRequestTimeoutMs: isPositive,
  brokerHeartbeatIntervalMs: isPositive,
  brokerSessionTimeoutMs: isPositive,
  initialBrokerRegistrationTimeoutMs: isPositive,
  replicaLagTimeMaxMs: isPositive,
  replicaSocketTimeoutMs: isPositive,
  socketConnectionSetupTimeoutMs: isPositive,
  metadataLogCleanIntervalMs: isPositive,
  logCleanerBackoffMs: isPositive,

  quorumKraftVersion: isOneOf(0, 1),
  quorumFetchSnapshotMaxBytes: isPositive,
  metadataLogMaxRecordBytesBetweenSnapshots: isPositive,
  metadataMaxRetentionBytes: isLimit,
  metadataMaxRetentionMs: isLimit,
  leaderImbalanceCheckIntervalMs: isPositive,
  uncleanLeaderElectionIntervalMs: isPositive,
  logIndexSizeMaxBytes: isWholeWithin(4),
  logRetentionMs: isLimit,
  logRetentionBytes: isLimit,
  logRetentionCheckIntervalMs: isPositive,
  minInsyncReplicas: isPositive,
  defaultReplicationFactor: isPositive,
  numPartitions: isPositive,
  producerIdExpirationMs: isPositive,
  producerIdExpirationCheckIntervalMs: isPositive,
  producerIdBlockSize: isPositive,
  logCleanerMinCleanablePercent: isNumberWithin(0, 100),
  logCleanerMaxCompactionLagMs: isPositive,
  logCleanerOffsetMapKeys: isPositive,
  offsetsTopicNumPartitions: isPartitionCount,
  offsetsTopicReplicationFactor: isPositive,
  offsetsTopicSegmentBytes: isPositive,
  offsetsRetentionMs: isPositive,
  offsetsRetentionCheckIntervalMs: isPositive,
  offsetCommitTimeoutMs: isPositive,
  groupMaxSize: isPositive,
  groupConsumerSessionTimeoutMs: isPositive,
  groupConsumerHeartbeatIntervalMs: isPositive,
  transactionStateLogNumPartitions: isPartitionCount,
  transactionStateLogReplicationFactor: isPositive,
  transactionStateLogMinIsr: isPositive,
  transactionStateLogSegmentBytes: isPositive,
  transactionMaxTimeoutMs: isPositive,
  transactionAbortTimedOutTransactionCleanupIntervalMs: isPositive,
  transactionalIdExpirationMs: isPositive,
  transactionRemoveExpiredTransactionCleanupIntervalMs: isPositive,
  transactionVersion: isOneOf(0, 1, 2),
  metadataVersion: isMetadataVersion,
  metadataVersionSupported: isMetadataVersion,
}

const SHARE_RANGES: Ranges<ShareSettings> = {
  groupShareDeliveryCountLimit: isPositive,
  groupSharePartitionMaxRecordLocks: isPositive,
  groupShareMaxSize: isPositive,
  groupShareSessionTimeoutMs: isPositive,
  groupShareHeartbeatIntervalMs: isPositive,
  groupShareMaxShareSessions: isPositive,
  shareAutoOffsetReset: isOneOf('earliest', 'latest'),
  shareIsolationLevel: isOneOf('read_uncommitted', 'read_committed'),
  shareCoordinatorStateTopicNumPartitions: isPartitionCount,
  shareCoordinatorStateTopicReplicationFactor: isPositive,
  shareCoordinatorStateTopicMinIsr: isPositive,
  shareCoordinatorStateTopicSegmentBytes: isPositive,
  shareCoordinatorWriteTimeoutMs: isPositive,
}

function checksOf<C extends object>(defaults: C, ranges: Ranges<C>): Record<string, ValueCheck<unknown>> {
  return Object.fromEntries(
    Object.entries(defaults).map(([name, standard]) => [
      name,
      ranges[name as keyof C] ?? (typeof standard === 'boolean' ? isFlag : isCount),
    ]),
  )
}

const optional = (checks: Readonly<Record<string, ValueCheck<unknown>>>): Record<string, ValueCheck<unknown>> =>
  Object.fromEntries(Object.entries(checks).map(([name, expected]) => [name, isOptional(expected)]))

/** By field. */
export const SHARE_CHECKS = checksOf(DEFAULT_SHARE_SETTINGS, SHARE_RANGES)

/** By field. With 0 for any other, a wait is over before it has begun, or nothing may be sent. */
export const ZOOKEEPER_CHECKS: Readonly<Record<string, ValueCheck<unknown>>> = {
  ...Object.fromEntries(Object.keys(DEFAULT_ZOOKEEPER_SETTINGS).map(name => [name, isPositive])),
  snapCount: isWholeWithin(2),
  controlledShutdownMaxRetries: isCount,
  leaderImbalancePerBrokerPercentage: isWholeWithin(0, 100),
}

/** Settings without an entry in DEFAULT_SERVER_CONFIG; ServerConfig describes what applies when they are absent. */
const OPTIONAL = optional({
  quotaWindowNum: isPositive,
  quotaWindowSizeSeconds: isPositive,
  maxConnectionCreationRate: isPositive,
  controllerQuotaWindowNum: isPositive,
  controllerQuotaWindowSizeSeconds: isPositive,
  maxIncrementalFetchSessionCacheSlots: isCount,
  minIncrementalFetchSessionEvictionMs: isCount,
  logDirs: isWholeWithin(1, 100),
  logDirFailureTimeoutMs: isPositive,
  logFlushIntervalMessages: isPositive,
  logFlushIntervalMs: isCount,
  logFlushSchedulerIntervalMs: isPositive,
  groupConsumerMaxSize: isPositive,
  groupConsumerAssignmentIntervalMs: isCount,
  offsetMetadataMaxBytes: isCount,
  share: isShaped(optional(SHARE_CHECKS)),
  zookeeper: isShaped(optional(ZOOKEEPER_CHECKS)),
  autoCreateTopicsEnable: isFlag,
  connectionsMaxIdleMs: isPositive,
  consumerFetchMaxWaitMs: isPositive,
  pausedCleanup: isListOf(isOneOf('delete', 'compact')),
})

const CHECKS = checksOf(DEFAULT_SERVER_CONFIG, SERVER_RANGES)

/** By field. */
export const SERVER_CHECKS = { ...CHECKS, ...OPTIONAL }

export const isServerConfig = isShaped(SERVER_CHECKS) as ValueCheck<unknown> as ValueCheck<ServerConfig>

/** For servers that restart with other settings. */
export const isPartOfServerConfig = isShaped({ ...optional(CHECKS), ...OPTIONAL }) as ValueCheck<unknown> as ValueCheck<
  Partial<ServerConfig>
>
