/** Groups the topics of a cluster by what decides their answers. One topic of each class is tried. */
import { groupBy } from '../../../base/group-by.ts'
import { DEFAULT_SERVER_CONFIG, type ServerConfig } from '../../../config/cluster.ts'
import {
  type ClusterDoubt,
  type DescribedCluster,
  type DescribedServer,
  type DescribedTopic,
  isInternalTopic,
  OFFSETS_TOPIC,
  TRANSACTIONS_TOPIC,
} from '../../../config/described-cluster.ts'
import { resolveTopicConfig } from '../../../config/topic.ts'

/** Stands for a topic with the brokers' defaults, if the files declare none. */
export const NEW_TOPIC = 'new-topic'

export interface PlacedPartition {
  /** `topic-partition` of the user's cluster. Undefined: Kafka may place a partition like this. */
  readonly name: string | undefined
  readonly replicas: readonly number[]
}

export interface TopicClass {
  /** That of its first topic. */
  readonly name: string
  readonly topics: readonly string[]
  readonly partitions: number
  readonly replicationFactor: number
  readonly minIsr: number
  readonly isUnclean: boolean
  /** Undefined: no number of records causes a flush. */
  readonly flushMessages: number | undefined
  readonly configs: DescribedTopic['configs']
  /** One partition for each set of brokers in the replica lists that the files give. */
  readonly placed: readonly PlacedPartition[]
  /** Kafka places the replicas of some of its topics. */
  readonly hasUnplaced: boolean
  /** The most replicas that a placed partition has in one rack; 0: there are no racks, or no replica lists. */
  readonly mostInRack: number
}

export const serverConfigOf = ({ server }: DescribedCluster): ServerConfig => ({ ...DEFAULT_SERVER_CONFIG, ...server })

export const brokersIn = ({ servers }: Pick<DescribedCluster, 'servers'>): readonly DescribedServer[] =>
  servers.filter(({ roles }) => roles.includes('broker'))

/** Controllers and ZooKeeper servers decide by majority. */
export const isVoter = ({ roles }: DescribedServer): boolean => roles.some(role => role !== 'broker')

export const affectsTopic = ({ topics, exceptTopics = [] }: ClusterDoubt, name: string): boolean =>
  topics?.includes(name) ?? !exceptTopics.includes(name)

/** The declared topics, and those that the settings of the brokers imply. The internal ones come last. */
export function topicsOf(cluster: DescribedCluster): readonly DescribedTopic[] {
  const server = serverConfigOf(cluster)
  const implied = (name: string, partitions: number, replicationFactor: number, configs = {}): DescribedTopic => {
    const declared = cluster.topics.find(topic => topic.name === name)
    return declared ?? { name, partitions, replicationFactor, configs }
  }
  const own = cluster.topics.filter(({ name }) => !isInternalTopic(name))
  return [
    ...(own.length > 0 ? own : [implied(NEW_TOPIC, server.numPartitions, server.defaultReplicationFactor)]),
    implied(OFFSETS_TOPIC, server.offsetsTopicNumPartitions, server.offsetsTopicReplicationFactor),
    implied(TRANSACTIONS_TOPIC, server.transactionStateLogNumPartitions, server.transactionStateLogReplicationFactor, {
      'min.insync.replicas': String(server.transactionStateLogMinIsr),
      'unclean.leader.election.enable': 'false',
    }),
  ]
}

export function classesOf(cluster: DescribedCluster): readonly TopicClass[] {
  const server = serverConfigOf(cluster)
  const racks = new Map(cluster.servers.map(({ nodeId, rack }) => [nodeId, rack]))
  const described = topicsOf(cluster).map(topic => {
    const { name, replicationFactor, configs, replicas = [] } = topic
    const config = resolveTopicConfig(server, new Map(Object.entries(configs)))
    const traits = {
      replicationFactor,
      minIsr: config.minInsyncReplicas,
      isUnclean: config.uncleanLeaderElectionEnable,
      flushMessages: config.flushMessages < Number.MAX_SAFE_INTEGER ? config.flushMessages : undefined,
      mostInRack: replicas.reduce((most, list) => Math.max(most, mostInRack(list, racks)), 0),
    }
    const doubts = cluster.doubts.map(doubt => affectsTopic(doubt, name))
    return { topic, traits, key: JSON.stringify([isInternalTopic(name) && name, traits, doubts]) }
  })
  return [...groupBy(described, ({ key }) => key).values()].map(members => {
    const topics = members.map(({ topic }) => topic)
    return {
      ...members[0]!.traits,
      name: topics[0]!.name,
      configs: topics[0]!.configs,
      topics: topics.map(({ name }) => name),
      partitions: topics.reduce((sum, { partitions }) => sum + partitions, 0),
      placed: placedPartitions(topics),
      hasUnplaced: topics.some(({ replicas }) => replicas === undefined),
    }
  })
}

function mostInRack(replicas: readonly number[], racks: ReadonlyMap<number, string | null>): number {
  const own = replicas.map(id => racks.get(id) ?? null)
  return Math.max(...own.map(rack => (rack === null ? 0 : own.filter(other => other === rack).length)))
}

function placedPartitions(topics: readonly DescribedTopic[]): PlacedPartition[] {
  const bySet = new Map<string, PlacedPartition>()
  for (const { name, replicas: lists = [] } of topics) {
    for (const [partition, replicas] of lists.entries()) {
      const set = replicas.toSorted((a, b) => a - b).join()
      if (!bySet.has(set)) bySet.set(set, { name: `${name}-${partition}`, replicas })
    }
  }
  return [...bySet.values()]
}
