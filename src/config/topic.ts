/** Topic configuration as in Kafka: string entries of ConfigRecords override the servers' defaults (LogConfig). */
import type { ServerConfig } from './cluster.ts'
import type { BrokerCompressionType } from '../base/compression-type.ts'
import { type ConfigKey, configNumber, configValueProblem, listItems } from './settings/config-key.ts'

/** The effective configuration of one topic. */
export interface TopicConfig {
  readonly minInsyncReplicas: number
  readonly uncleanLeaderElectionEnable: boolean
  readonly retentionMs: number
  readonly retentionBytes: number
  readonly segmentBytes: number
  readonly segmentMs: number
  /** Empty: records are kept forever. */
  readonly cleanupPolicy: '' | 'delete' | 'compact' | 'compact,delete'
  readonly messageTimestampType: 'CreateTime' | 'LogAppendTime'
  /** Maximum by which the timestamp of a record may be before or after the broker's clock (KIP-1030). */
  readonly messageTimestampBeforeMaxMs: number
  readonly messageTimestampAfterMaxMs: number
  readonly compressionType: BrokerCompressionType
  readonly maxMessageBytes: number
  readonly indexIntervalBytes: number
  readonly segmentIndexBytes: number
  readonly fileDeleteDelayMs: number
  /** Minimum share of dirty bytes for cleaning a compacted log, 0 to 1. */
  readonly minCleanableDirtyRatio: number
  /** How long a tombstone or transaction marker is kept after the first cleaning that could have removed it. */
  readonly deleteRetentionMs: number
  readonly minCompactionLagMs: number
  readonly maxCompactionLagMs: number
  readonly flushMessages: number
  readonly flushMs: number
}

export const isCompacted = ({ cleanupPolicy }: TopicConfig): boolean => cleanupPolicy.includes('compact')

export interface TopicConfigKey extends ConfigKey {
  /** Absent for a setting that the simulation only stores and shows. */
  readonly field?: keyof TopicConfig
  /** The setting of brokers that provides the default (ServerTopicConfigSynonyms). */
  readonly broker?: string
}

const UNLIMITED = '9223372036854775807'
const COMPRESSION_TYPES = ['uncompressed', 'zstd', 'lz4', 'snappy', 'gzip', 'producer']

const count = (type: 'int' | 'long', standard: string, least: number): ConfigKey => ({ type, standard, least })
const flag: ConfigKey = { type: 'boolean', standard: 'false' }
const list: ConfigKey = { type: 'list', standard: '' }

/** Kafka's config names, in the order in which DescribeConfigs lists them. */
export const TOPIC_CONFIGS: Readonly<Record<string, TopicConfigKey>> = Object.freeze({
  'cleanup.policy': {
    type: 'list',
    standard: 'delete',
    oneOf: ['compact', 'delete'],
    field: 'cleanupPolicy',
    broker: 'log.cleanup.policy',
  },
  'compression.gzip.level': { ...count('int', '-1', -1), most: 9, broker: 'compression.gzip.level' },
  'compression.lz4.level': { ...count('int', '9', 1), most: 17, broker: 'compression.lz4.level' },
  'compression.type': {
    type: 'string',
    standard: 'producer',
    oneOf: COMPRESSION_TYPES,
    field: 'compressionType',
    broker: 'compression.type',
  },
  'compression.zstd.level': { ...count('int', '3', -131_072), most: 22, broker: 'compression.zstd.level' },
  'delete.retention.ms': {
    ...count('long', '86400000', 0),
    field: 'deleteRetentionMs',
    broker: 'log.cleaner.delete.retention.ms',
  },
  'file.delete.delay.ms': {
    ...count('long', '60000', 0),
    field: 'fileDeleteDelayMs',
    broker: 'log.segment.delete.delay.ms',
  },
  'flush.messages': { ...count('long', UNLIMITED, 1), field: 'flushMessages', broker: 'log.flush.interval.messages' },
  'flush.ms': { ...count('long', UNLIMITED, 0), field: 'flushMs', broker: 'log.flush.interval.ms' },
  'follower.replication.throttled.replicas': list,
  'index.interval.bytes': {
    ...count('int', '4096', 0),
    field: 'indexIntervalBytes',
    broker: 'log.index.interval.bytes',
  },
  'leader.replication.throttled.replicas': list,
  'local.retention.bytes': { ...count('long', '-2', -2), broker: 'log.local.retention.bytes' },
  'local.retention.ms': { ...count('long', '-2', -2), broker: 'log.local.retention.ms' },
  'max.compaction.lag.ms': {
    ...count('long', UNLIMITED, 1),
    field: 'maxCompactionLagMs',
    broker: 'log.cleaner.max.compaction.lag.ms',
  },
  'max.message.bytes': { ...count('int', '1048588', 0), field: 'maxMessageBytes', broker: 'message.max.bytes' },
  'message.timestamp.after.max.ms': {
    ...count('long', '3600000', 0),
    field: 'messageTimestampAfterMaxMs',
    broker: 'log.message.timestamp.after.max.ms',
  },
  'message.timestamp.before.max.ms': {
    ...count('long', UNLIMITED, 0),
    field: 'messageTimestampBeforeMaxMs',
    broker: 'log.message.timestamp.before.max.ms',
  },
  'message.timestamp.type': {
    type: 'string',
    standard: 'CreateTime',
    oneOf: ['CreateTime', 'LogAppendTime'],
    field: 'messageTimestampType',
    broker: 'log.message.timestamp.type',
  },
  'min.cleanable.dirty.ratio': {
    type: 'double',
    standard: '0.5',
    least: 0,
    most: 1,
    field: 'minCleanableDirtyRatio',
    broker: 'log.cleaner.min.cleanable.ratio',
  },
  'min.compaction.lag.ms': {
    ...count('long', '0', 0),
    field: 'minCompactionLagMs',
    broker: 'log.cleaner.min.compaction.lag.ms',
  },
  'min.insync.replicas': { ...count('int', '1', 1), field: 'minInsyncReplicas', broker: 'min.insync.replicas' },
  preallocate: { ...flag, broker: 'log.preallocate' },
  'remote.log.copy.disable': flag,
  'remote.log.delete.on.disable': flag,
  'remote.storage.enable': flag,
  'retention.bytes': { ...count('long', '-1', -1), field: 'retentionBytes', broker: 'log.retention.bytes' },
  'retention.ms': { ...count('long', '604800000', -1), field: 'retentionMs', broker: 'log.retention.ms' },
  // Kafka 4 accepts no less than 1 MiB, but trials need small segments. So the limit is that of earlier versions: 14
  // bytes, the overhead of a record in the oldest format.
  'segment.bytes': { ...count('int', '1073741824', 14), field: 'segmentBytes', broker: 'log.segment.bytes' },
  'segment.index.bytes': {
    ...count('int', '10485760', 4),
    field: 'segmentIndexBytes',
    broker: 'log.index.size.max.bytes',
  },
  'segment.jitter.ms': { ...count('long', '0', 0), broker: 'log.roll.jitter.ms' },
  'segment.ms': { ...count('long', '604800000', 1), field: 'segmentMs', broker: 'log.roll.ms' },
  'unclean.leader.election.enable': {
    ...flag,
    field: 'uncleanLeaderElectionEnable',
    broker: 'unclean.leader.election.enable',
  },
})

const MAX_NAME_LENGTH = 249

/** Describes why a topic name is invalid; undefined when it is valid (Topic#validate). */
export function topicNameProblem(name: string): string | undefined {
  if (name === '') return 'is empty'
  if (name === '.' || name === '..') return 'is a folder, not a name'
  if (name.length > MAX_NAME_LENGTH) return `has ${name.length} characters, more than ${MAX_NAME_LENGTH}`
  return /^[a-zA-Z0-9._-]+$/.test(name)
    ? undefined
    : 'has other characters than letters, digits, dots, dashes and underscores'
}

/** Whether two names differ only in `.` and `_`, which metrics cannot distinguish (Topic#hasCollision). */
export function topicNamesCollide(one: string, other: string): boolean {
  return one !== other && one.replaceAll('.', '_') === other.replaceAll('.', '_')
}

/** Describes why a config entry is invalid; undefined when it is valid. */
export function topicConfigProblem(name: string, value: string | null, keys = TOPIC_CONFIGS): string | undefined {
  const known = keys[name]
  if (known === undefined) return `Unknown topic config name: ${name}`
  const problem = value === null ? undefined : configValueProblem(known, value)
  return problem === undefined ? undefined : `Invalid value ${value} for configuration ${name}: ${problem}`
}

/** The value of a valid text in a TopicConfig. */
function topicConfigValue({ type, field }: TopicConfigKey, text: string): unknown {
  if (type === 'boolean') return text.trim().toLowerCase() === 'true'
  if (field === 'cleanupPolicy') return listItems(text).sort().join(',')
  return type === 'string' ? text.trim() : configNumber(text)
}

/**
 * Merges entries with the server defaults. Entries should have passed `topicConfigProblem`; invalid entries are
 * ignored.
 */
export function resolveTopicConfig(server: ServerConfig, entries: ReadonlyMap<string, string>): TopicConfig {
  const config: Record<string, unknown> = {
    minInsyncReplicas: server.minInsyncReplicas,
    uncleanLeaderElectionEnable: server.uncleanLeaderElectionEnable,
    retentionMs: server.logRetentionMs,
    retentionBytes: server.logRetentionBytes,
    segmentBytes: server.logSegmentBytes,
    segmentMs: server.logRollMs,
    cleanupPolicy: 'delete',
    messageTimestampType: 'CreateTime',
    messageTimestampBeforeMaxMs: Number.MAX_SAFE_INTEGER,
    // Kafka 3.9 has no limit.
    messageTimestampAfterMaxMs: server.zookeeper === undefined ? 3_600_000 : Number.MAX_SAFE_INTEGER,
    compressionType: 'producer',
    maxMessageBytes: server.messageMaxBytes,
    indexIntervalBytes: server.logIndexIntervalBytes,
    segmentIndexBytes: server.logIndexSizeMaxBytes,
    fileDeleteDelayMs: server.logSegmentDeleteDelayMs,
    minCleanableDirtyRatio: server.logCleanerMinCleanablePercent / 100,
    deleteRetentionMs: server.logCleanerDeleteRetentionMs,
    minCompactionLagMs: server.logCleanerMinCompactionLagMs,
    maxCompactionLagMs: server.logCleanerMaxCompactionLagMs,
    flushMessages: server.logFlushIntervalMessages ?? Number.MAX_SAFE_INTEGER,
    flushMs: server.logFlushIntervalMs ?? server.logFlushSchedulerIntervalMs ?? Number.MAX_SAFE_INTEGER,
  } satisfies TopicConfig
  for (const [name, text] of entries) {
    const known = TOPIC_CONFIGS[name]
    if (known?.field !== undefined && configValueProblem(known, text) === undefined)
      config[known.field] = topicConfigValue(known, text)
  }
  return config as unknown as TopicConfig
}
