/**
 * The ranges of server settings, for plans from files: what Kafka accepts (KafkaConfig), but with the shorter times and
 * smaller segments of plans.
 */
import * as z from 'zod/mini'
import { count, numberWithin, type Schema, wholeWithin } from '../base/schema.ts'
import { DEFAULT_SERVER_CONFIG, type ServerConfig } from './cluster.ts'
import { DEFAULT_SHARE_SETTINGS, type ShareSettings } from './share.ts'
import { DEFAULT_ZOOKEEPER_SETTINGS } from './zookeeper.ts'

type Ranges<C> = { readonly [N in keyof C]?: Schema }

const positiveSchema = wholeWithin(1)
/** -1: unlimited. */
const limitSchema = wholeWithin(-1)
/** Limited, because each partition of an internal topic is a log that several simulated brokers keep. */
const partitionCountSchema = wholeWithin(1, 1_000)
/** 7 (3.3-IV3) is the oldest metadata.version that Kafka 4 supports. */
const metadataVersionSchema = wholeWithin(7, DEFAULT_SERVER_CONFIG.metadataVersionSupported)

/** Settings without a row are flags or whole numbers from 0 on, as their defaults are. */
const SERVER_RANGES: Ranges<ServerConfig> = {
  // With 0 for one of the times up to `logCleanerBackoffMs`, Kafka starts but never gets anywhere: every wait is over
  // before it has begun.
  quorumElectionTimeoutMs: positiveSchema,
  quorumFetchTimeoutMs: positiveSchema,
  quorumRequestTimeoutMs: positiveSchema,
  brokerHeartbeatIntervalMs: positiveSchema,
  brokerSessionTimeoutMs: positiveSchema,
  initialBrokerRegistrationTimeoutMs: positiveSchema,
  replicaLagTimeMaxMs: positiveSchema,
  replicaSocketTimeoutMs: positiveSchema,
  socketConnectionSetupTimeoutMs: positiveSchema,
  metadataLogCleanIntervalMs: positiveSchema,
  logCleanerBackoffMs: positiveSchema,

  quorumKraftVersion: z.literal([0, 1]),
  quorumFetchSnapshotMaxBytes: positiveSchema,
  metadataLogMaxRecordBytesBetweenSnapshots: positiveSchema,
  metadataMaxRetentionBytes: limitSchema,
  metadataMaxRetentionMs: limitSchema,
  leaderImbalanceCheckIntervalMs: positiveSchema,
  uncleanLeaderElectionIntervalMs: positiveSchema,
  logIndexSizeMaxBytes: wholeWithin(4),
  logRetentionMs: limitSchema,
  logRetentionBytes: limitSchema,
  logRetentionCheckIntervalMs: positiveSchema,
  minInsyncReplicas: positiveSchema,
  defaultReplicationFactor: positiveSchema,
  numPartitions: positiveSchema,
  producerIdExpirationMs: positiveSchema,
  producerIdExpirationCheckIntervalMs: positiveSchema,
  producerIdBlockSize: positiveSchema,
  logCleanerMinCleanablePercent: numberWithin(0, 100),
  logCleanerMaxCompactionLagMs: positiveSchema,
  logCleanerOffsetMapKeys: positiveSchema,
  offsetsTopicNumPartitions: partitionCountSchema,
  offsetsTopicReplicationFactor: positiveSchema,
  offsetsTopicSegmentBytes: positiveSchema,
  offsetsRetentionMs: positiveSchema,
  offsetsRetentionCheckIntervalMs: positiveSchema,
  offsetCommitTimeoutMs: positiveSchema,
  groupMaxSize: positiveSchema,
  groupConsumerSessionTimeoutMs: positiveSchema,
  groupConsumerHeartbeatIntervalMs: positiveSchema,
  transactionStateLogNumPartitions: partitionCountSchema,
  transactionStateLogReplicationFactor: positiveSchema,
  transactionStateLogMinIsr: positiveSchema,
  transactionStateLogSegmentBytes: positiveSchema,
  transactionMaxTimeoutMs: positiveSchema,
  transactionAbortTimedOutTransactionCleanupIntervalMs: positiveSchema,
  transactionalIdExpirationMs: positiveSchema,
  transactionRemoveExpiredTransactionCleanupIntervalMs: positiveSchema,
  transactionVersion: z.literal([0, 1, 2]),
  metadataVersion: metadataVersionSchema,
  metadataVersionSupported: metadataVersionSchema,
}

const SHARE_RANGES: Ranges<ShareSettings> = {
  groupShareDeliveryCountLimit: positiveSchema,
  groupSharePartitionMaxRecordLocks: positiveSchema,
  groupShareMaxSize: positiveSchema,
  groupShareSessionTimeoutMs: positiveSchema,
  groupShareHeartbeatIntervalMs: positiveSchema,
  groupShareMaxShareSessions: positiveSchema,
  shareAutoOffsetReset: z.enum(['earliest', 'latest']),
  shareIsolationLevel: z.enum(['read_uncommitted', 'read_committed']),
  shareCoordinatorStateTopicNumPartitions: partitionCountSchema,
  shareCoordinatorStateTopicReplicationFactor: positiveSchema,
  shareCoordinatorStateTopicMinIsr: positiveSchema,
  shareCoordinatorStateTopicSegmentBytes: positiveSchema,
  shareCoordinatorWriteTimeoutMs: positiveSchema,
}

function schemasOf<C extends object>(defaults: C, ranges: Ranges<C>): Record<string, Schema> {
  return Object.fromEntries(
    Object.entries(defaults).map(([name, standard]) => [
      name,
      ranges[name as keyof C] ?? (typeof standard === 'boolean' ? z.boolean() : count),
    ]),
  )
}

const optional = (schemas: Readonly<Record<string, Schema>>): Record<string, Schema> =>
  Object.fromEntries(Object.entries(schemas).map(([name, expected]) => [name, z.optional(expected)]))

/** By field. */
export const SHARE_SCHEMAS = schemasOf(DEFAULT_SHARE_SETTINGS, SHARE_RANGES)

/** By field. With 0 for any other, a wait is over before it has begun, or nothing may be sent. */
export const ZOOKEEPER_SCHEMAS: Readonly<Record<string, Schema>> = {
  ...Object.fromEntries(Object.keys(DEFAULT_ZOOKEEPER_SETTINGS).map(name => [name, positiveSchema])),
  snapCount: wholeWithin(2),
  controlledShutdownMaxRetries: count,
  leaderImbalancePerBrokerPercentage: wholeWithin(0, 100),
}

/** Settings without an entry in DEFAULT_SERVER_CONFIG; ServerConfig describes what applies when they are absent. */
const OPTIONAL = optional({
  quotaWindowNum: positiveSchema,
  quotaWindowSizeSeconds: positiveSchema,
  maxConnectionCreationRate: positiveSchema,
  controllerQuotaWindowNum: positiveSchema,
  controllerQuotaWindowSizeSeconds: positiveSchema,
  maxIncrementalFetchSessionCacheSlots: count,
  minIncrementalFetchSessionEvictionMs: count,
  logDirs: wholeWithin(1, 100),
  logDirFailureTimeoutMs: positiveSchema,
  logFlushIntervalMessages: positiveSchema,
  logFlushIntervalMs: count,
  logFlushSchedulerIntervalMs: positiveSchema,
  groupConsumerMaxSize: positiveSchema,
  groupConsumerAssignmentIntervalMs: count,
  offsetMetadataMaxBytes: count,
  share: z.object(optional(SHARE_SCHEMAS)),
  zookeeper: z.object(optional(ZOOKEEPER_SCHEMAS)),
  autoCreateTopicsEnable: z.boolean(),
  connectionsMaxIdleMs: positiveSchema,
  consumerFetchMaxWaitMs: positiveSchema,
  pausedCleanup: z.array(z.enum(['delete', 'compact'])),
})

const REQUIRED = schemasOf(DEFAULT_SERVER_CONFIG, SERVER_RANGES)

/** By field. */
export const SERVER_SCHEMAS = { ...REQUIRED, ...OPTIONAL }

export const serverConfigSchema = z.object(SERVER_SCHEMAS)

/** For servers that restart with other settings. */
export const partOfServerConfigSchema = z.object({ ...optional(REQUIRED), ...OPTIONAL }) as Schema as Schema<
  Partial<ServerConfig>
>
