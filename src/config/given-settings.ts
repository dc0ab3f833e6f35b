/** The settings that a user's definition gives. No generated value, fault or shrinking step may replace them. */
import type { ProducerConfig } from './client.ts'
import type { MetadataMode, ServerConfig, ServerSpec } from './cluster.ts'
import type { DescribedTopic } from './described-cluster.ts'
import { fieldOfSetting } from './settings/server-settings.ts'
import { TOPIC_CONFIGS } from './topic.ts'
import type { TopicSpec } from './workload.ts'

export const MAX_BROKERS = 9
const FACTORS = [
  'defaultReplicationFactor',
  'offsetsTopicReplicationFactor',
  'transactionStateLogReplicationFactor',
] as const

/** What every trial keeps of the `cluster` of a definition. */
export interface GivenCluster {
  readonly metadata: MetadataMode
  readonly servers: readonly ServerSpec[]
  /** The settings that decide durability, also those that have their default. No timeouts. */
  readonly server: Partial<ServerConfig>
  readonly topics: readonly DescribedTopic[]
  /** Of the reference producers. Empty: no file describes a producer. */
  readonly producer: Partial<ProducerConfig>
}

export interface GivenSettings {
  /** Its settings are also in the fields below. */
  readonly cluster?: GivenCluster | undefined
  readonly server?: Partial<ServerConfig>
  readonly topics?: readonly (Pick<TopicSpec, 'name'> & Partial<Pick<TopicSpec, 'replicationFactor' | 'configs'>>)[]
  /** The settings of clients, by host. */
  readonly clients?: Readonly<Record<string, object>>
  /** One sentence for each value of the definition that is not used. */
  readonly warnings?: readonly string[]
}

/** Whether a setting of a topic is given, for this topic or as the brokers' default. */
export function isGivenFor({ server = {}, topics = [] }: GivenSettings, topic: string, name: string): boolean {
  const field = fieldOfSetting(TOPIC_CONFIGS[name]?.broker ?? '')
  return (
    (field !== undefined && field in server) || topics.some(one => one.name === topic && name in (one.configs ?? {}))
  )
}

/** The smallest number of brokers that can hold the given replicas. It is 0 if none are given. */
function mostReplicas({ server = {}, topics = [] }: GivenSettings = {}): number {
  const counts = [
    ...FACTORS.map(field => server[field]),
    server.minInsyncReplicas,
    server.transactionStateLogMinIsr,
    server.share?.shareCoordinatorStateTopicReplicationFactor,
    server.share?.shareCoordinatorStateTopicMinIsr,
    ...topics.flatMap(({ replicationFactor, configs }) => [replicationFactor, configs?.['min.insync.replicas']]),
  ]
  return Math.max(...counts.map(count => Number(count ?? 0)))
}

/**
 * The brokers that the given replicas need, as far as the cluster can have them.
 * @param requested the number of brokers that the user has asked for, or 0
 */
export const brokersNeeded = (given: GivenSettings | undefined, requested = 0): number =>
  Math.min(mostReplicas(given), requested || MAX_BROKERS)

/** Says which given values cannot be used. */
export function settingWarnings(given: GivenSettings | undefined, requested: number): readonly string[] {
  if (given?.cluster !== undefined) return given.warnings ?? []
  const wanted = mostReplicas(given)
  const brokers = brokersNeeded(given, requested)
  const tooFew =
    `a replication factor or min.insync.replicas asks for ${wanted} brokers, but the cluster has ${brokers}, ` +
    'so topics have fewer replicas, and Kafka requires no more in-sync replicas than a topic has'
  return [...(given?.warnings ?? []), ...(wanted > brokers ? [tooFew] : [])]
}

/** Kafka creates no topic with more replicas than there are brokers. */
export function limitReplicas(server: Partial<ServerConfig>, brokers: number): Partial<ServerConfig> {
  const limited = { ...server }
  for (const field of FACTORS) if ((server[field] ?? 0) > brokers) limited[field] = brokers
  if ((server.share?.shareCoordinatorStateTopicReplicationFactor ?? 0) > brokers)
    limited.share = { ...server.share, shareCoordinatorStateTopicReplicationFactor: brokers }
  return limited
}
