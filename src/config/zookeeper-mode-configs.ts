/**
 * The settings of topics and brokers in Kafka 3.9, as differences from the newest version: those of old message formats
 * and of ZooKeeper, which the simulation only stores and shows. Settings of brokers that 3.9 lacks are not removed.
 */
import { BROKER_CONFIGS, type BrokerConfigKey } from './broker-configs.ts'
import { configNumber } from './config-key.ts'
import { TOPIC_CONFIGS, type TopicConfigKey, topicConfigProblem } from './topic.ts'

const UNLIMITED = '9223372036854775807'

const TOPIC_DIFFERENCES: Readonly<Record<string, TopicConfigKey>> = {
  'message.downconversion.enable': { type: 'boolean', standard: 'true', broker: 'log.message.downconversion.enable' },
  'message.format.version': { type: 'string', standard: '3.0-IV1', broker: 'log.message.format.version' },
  'message.timestamp.after.max.ms': { ...TOPIC_CONFIGS['message.timestamp.after.max.ms']!, standard: UNLIMITED },
  'message.timestamp.difference.max.ms': {
    type: 'long',
    standard: UNLIMITED,
    least: 0,
    broker: 'log.message.timestamp.difference.max.ms',
  },
}

const BROKER_DIFFERENCES: Readonly<Record<string, BrokerConfigKey>> = {
  'controlled.shutdown.max.retries': { type: 'int', standard: '3' },
  'controlled.shutdown.retry.backoff.ms': { type: 'long', standard: '5000' },
  'inter.broker.protocol.version': { type: 'string', standard: '3.9-IV0' },
  'leader.imbalance.per.broker.percentage': { type: 'int', standard: '10' },
  'log.message.downconversion.enable': { type: 'boolean', standard: 'true', scope: 'cluster' },
  'log.message.format.version': { type: 'string', standard: '3.0-IV1' },
  'log.message.timestamp.after.max.ms': { type: 'long', standard: UNLIMITED, least: 0, scope: 'cluster' },
  'log.message.timestamp.difference.max.ms': { type: 'long', standard: UNLIMITED, least: 0, scope: 'cluster' },
  'zookeeper.connect': { type: 'string', standard: null },
  'zookeeper.connection.timeout.ms': { type: 'int', standard: null },
  'zookeeper.max.in.flight.requests': { type: 'int', standard: '10' },
  'zookeeper.session.timeout.ms': { type: 'int', standard: '18000' },
}

export const ZOOKEEPER_MODE_CONFIGS = {
  topics: { ...TOPIC_CONFIGS, ...TOPIC_DIFFERENCES },
  brokers: new Map([...BROKER_CONFIGS, ...Object.entries(BROKER_DIFFERENCES)]),
} as const

/** Describes why these cannot be all own entries of a topic; undefined when they can (LogConfig#validate). */
export function topicConfigsProblem(configs: ReadonlyMap<string, string>): string | undefined {
  const { topics } = ZOOKEEPER_MODE_CONFIGS
  for (const [name, value] of configs) {
    const problem = topicConfigProblem(name, value, topics)
    if (problem !== undefined) return problem
  }
  const textOf = (name: string): string => configs.get(name) ?? topics[name]!.standard!
  if (configNumber(textOf('min.compaction.lag.ms')) > configNumber(textOf('max.compaction.lag.ms')))
    return 'conflict topic config setting min.compaction.lag.ms > max.compaction.lag.ms'
  return textOf('remote.storage.enable').trim().toLowerCase() === 'true'
    ? 'Tiered Storage functionality is disabled in the broker.'
    : undefined
}
