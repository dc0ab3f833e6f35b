/**
 * The settings of topics and brokers in Kafka 3.9, as differences from the newest version. The simulation only stores
 * and shows those that 4.0 removed, such as those of old message formats.
 */
import { BROKER_CONFIGS, type BrokerConfigKey } from './broker-configs.ts'
import { configNumber } from './config-key.ts'
import { TOPIC_CONFIGS, type TopicConfigKey, topicConfigProblem } from '../topic.ts'

const UNLIMITED = '9223372036854775807'

const TOPIC_DIFFERENCES: Readonly<Record<string, TopicConfigKey>> = {
  'cleanup.policy': { ...TOPIC_CONFIGS['cleanup.policy']!, showsRepeats: true },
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

const ASSIGNORS = ['Uniform', 'Range'].map(name => `org.apache.kafka.coordinator.group.assignor.${name}Assignor`).join()

const BROKER_DIFFERENCES: Readonly<Record<string, BrokerConfigKey>> = {
  'advertised.listeners': { type: 'string', standard: null, scope: 'broker' },
  'auto.include.jmx.reporter': { type: 'boolean', standard: 'true' },
  'broker.id.generation.enable': { type: 'boolean', standard: 'true' },
  'control.plane.listener.name': { type: 'string', standard: null },
  'controlled.shutdown.max.retries': { type: 'int', standard: '3' },
  'controlled.shutdown.retry.backoff.ms': { type: 'long', standard: '5000' },
  'controller.listener.names': { type: 'string', standard: null },
  'delegation.token.master.key': { type: 'password', standard: null },
  'early.start.listeners': { type: 'string', standard: null },
  'eligible.leader.replicas.enable': { type: 'boolean', standard: 'false' },
  'group.consumer.assignors': { type: 'list', standard: ASSIGNORS },
  'group.coordinator.append.linger.ms': { type: 'int', standard: '10' },
  'group.coordinator.rebalance.protocols': { type: 'list', standard: 'classic' },
  'group.coordinator.threads': { type: 'int', standard: '1' },
  'group.share.max.groups': { type: 'short', standard: '10' },
  'group.share.max.size': { type: 'short', standard: '200' },
  'group.share.partition.max.record.locks': { type: 'int', standard: '200' },
  'inter.broker.protocol.version': { type: 'string', standard: '3.9-IV0' },
  'leader.imbalance.per.broker.percentage': { type: 'int', standard: '10' },
  listeners: { type: 'string', standard: 'PLAINTEXT://:9092', scope: 'broker' },
  'log.dir': { type: 'string', standard: '/tmp/kafka-logs' },
  'log.dirs': { type: 'string', standard: null },
  'log.message.downconversion.enable': { type: 'boolean', standard: 'true', scope: 'cluster' },
  'log.message.format.version': { type: 'string', standard: '3.0-IV1' },
  'log.message.timestamp.after.max.ms': { type: 'long', standard: UNLIMITED, least: 0, scope: 'cluster' },
  'log.message.timestamp.difference.max.ms': { type: 'long', standard: UNLIMITED, least: 0, scope: 'cluster' },
  'metric.reporters': { type: 'list', standard: '', scope: 'cluster' },
  'node.id': { type: 'int', standard: '-1' },
  'num.recovery.threads.per.data.dir': { type: 'int', standard: '1', scope: 'cluster', least: 1 },
  'offsets.commit.required.acks': { type: 'short', standard: '-1' },
  'password.encoder.cipher.algorithm': { type: 'string', standard: 'AES/CBC/PKCS5Padding' },
  'password.encoder.iterations': { type: 'int', standard: '4096' },
  'password.encoder.key.length': { type: 'int', standard: '128' },
  'password.encoder.keyfactory.algorithm': { type: 'string', standard: null },
  'password.encoder.old.secret': { type: 'password', standard: null },
  'password.encoder.secret': { type: 'password', standard: null },
  'process.roles': { type: 'list', standard: '' },
  'remote.log.manager.copier.thread.pool.size': { type: 'int', standard: '-1' },
  'remote.log.manager.expiration.thread.pool.size': { type: 'int', standard: '-1' },
  'remote.log.manager.thread.pool.size': { type: 'int', standard: '10' },
  'remote.log.reader.threads': { type: 'int', standard: '10' },
  'reserved.broker.max.id': { type: 'int', standard: '1000' },
  'sasl.oauthbearer.expected.audience': { type: 'list', standard: null },
  'zookeeper.clientCnxnSocket': { type: 'string', standard: null },
  'zookeeper.connect': { type: 'string', standard: null },
  'zookeeper.connection.timeout.ms': { type: 'int', standard: null },
  'zookeeper.max.in.flight.requests': { type: 'int', standard: '10' },
  'zookeeper.metadata.migration.enable': { type: 'boolean', standard: 'false' },
  'zookeeper.session.timeout.ms': { type: 'int', standard: '18000' },
  'zookeeper.set.acl': { type: 'boolean', standard: 'false' },
  'zookeeper.ssl.cipher.suites': { type: 'list', standard: null },
  'zookeeper.ssl.client.enable': { type: 'boolean', standard: 'false' },
  'zookeeper.ssl.crl.enable': { type: 'boolean', standard: 'false' },
  'zookeeper.ssl.enabled.protocols': { type: 'list', standard: null },
  'zookeeper.ssl.endpoint.identification.algorithm': { type: 'string', standard: 'HTTPS' },
  'zookeeper.ssl.keystore.location': { type: 'string', standard: null },
  'zookeeper.ssl.keystore.password': { type: 'password', standard: null },
  'zookeeper.ssl.keystore.type': { type: 'string', standard: null },
  'zookeeper.ssl.ocsp.enable': { type: 'boolean', standard: 'false' },
  'zookeeper.ssl.protocol': { type: 'string', standard: 'TLSv1.2' },
  'zookeeper.ssl.truststore.location': { type: 'string', standard: null },
  'zookeeper.ssl.truststore.password': { type: 'password', standard: null },
  'zookeeper.ssl.truststore.type': { type: 'string', standard: null },
}

/** Names, or beginnings up to a dot, of the settings of brokers that 3.9 lacks or hides. */
const NEWER: readonly string[] = [
  'add.partitions.to.txn.',
  'config.providers',
  'controller.quorum.auto.join.enable',
  'controller.quorum.fetch.max.bytes',
  'controller.quorum.fetch.snapshot.max.bytes',
  'cordoned.log.dirs',
  'follower.fetch.last.tiered.offset.enable',
  'group.consumer.assignment.interval.ms',
  'group.consumer.max.assignment.interval.ms',
  'group.consumer.migration.policy',
  'group.consumer.min.assignment.interval.ms',
  'group.coordinator.background.threads',
  'group.coordinator.cached.buffer.max.bytes',
  'group.share.assignment.interval.ms',
  'group.share.assignors',
  'group.share.max.assignment.interval.ms',
  'group.share.max.delivery.count.limit',
  'group.share.max.partition.max.record.locks',
  'group.share.max.share.sessions',
  'group.share.min.assignment.interval.ms',
  'group.share.min.delivery.count.limit',
  'group.share.min.partition.max.record.locks',
  'group.streams.',
  'remote.list.offsets.request.timeout.ms',
  'remote.log.manager.follower.thread.pool.size',
  'sasl.oauthbearer.assertion.',
  'sasl.oauthbearer.client.credentials.',
  'sasl.oauthbearer.jwt.',
  'sasl.oauthbearer.scope',
  'share.',
  'transaction.two.phase.commit.enable',
]
const UNCHANGED = [...BROKER_CONFIGS].filter(
  ([name]) => !NEWER.some(newer => (newer.endsWith('.') ? name.startsWith(newer) : name === newer)),
)

export const ZOOKEEPER_MODE_CONFIGS = {
  topics: { ...TOPIC_CONFIGS, ...TOPIC_DIFFERENCES },
  brokers: new Map([...UNCHANGED, ...Object.entries(BROKER_DIFFERENCES)]),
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
