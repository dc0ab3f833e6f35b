/**
 * Tracks the topics of `trial serve` as the active controller creates, changes and deletes them. It keeps their ids and
 * the weakest settings that they ever had, because a record may have been lost while those were in force.
 */
import type { ServerConfig } from '../../config/cluster.ts'
import { isCompacted, resolveTopicConfig, type TopicConfig } from '../../config/topic.ts'
import { topicDefaults } from '../../kafka/metadata/effective-config.ts'
import type { Observation, ObservationKind, ObservationOf, Observer } from '../../simulator/api/observation.ts'

/** The weakest values that the durability settings of a topic have had. */
export interface TopicSettings {
  readonly replicationFactor: number
  readonly minInsyncReplicas: number
  readonly uncleanLeaderElection: boolean
  readonly isCompacted: boolean
}

interface ObservedTopic {
  readonly id: string
  readonly name: string
  /** Undefined until its partitions are known. */
  weakest: TopicSettings | undefined
}

const KINDS: readonly ObservationKind[] = ['topic-created', 'topic-deleted', 'configs-changed', 'partition-registered']

export class ObservedTopics implements Observer {
  private readonly server: ServerConfig
  private readonly topics = new Map<string, ObservedTopic>()
  private readonly names = new Map<string, string>()
  /** The config overrides of each topic. In ZooKeeper mode they are written before the topic is created. */
  private readonly own = new Map<string, ReadonlyMap<string, string>>()
  /** All topic names seen so far, and those that were created more than once. */
  private readonly known = new Set<string>()
  private readonly recreated = new Set<string>()
  /** The dynamic defaults of topics for the whole cluster, and those of single brokers by id. */
  private defaults: ReadonlyMap<string, string> = new Map()
  private readonly brokerDefaults = new Map<number, ReadonlyMap<string, string>>()

  constructor(server: ServerConfig) {
    this.server = server
  }

  wants(kind: ObservationKind): boolean {
    return KINDS.includes(kind)
  }

  observe(event: Observation): void {
    switch (event.kind) {
      case 'topic-created':
        if (this.known.has(event.topic)) this.recreated.add(event.topic)
        this.known.add(event.topic)
        this.topics.set(event.topic, { id: event.topicId, name: event.topic, weakest: undefined })
        this.names.set(event.topicId, event.topic)
        break
      case 'topic-deleted':
        if (this.idOf(event.topic) !== event.topicId) break
        this.topics.delete(event.topic)
        this.own.delete(event.topic)
        break
      case 'configs-changed':
        this.configure(event)
        break
      case 'partition-registered': {
        const topic = this.topics.get(event.topic)
        if (topic !== undefined) this.weaken(topic, event.replicas.length)
        break
      }
      default:
    }
  }

  /** This also works for a deleted topic. */
  nameOf(topicId: string): string | undefined {
    return this.names.get(topicId)
  }

  idOf(name: string): string | undefined {
    return this.topics.get(name)?.id
  }

  isRecreated(name: string): boolean {
    return this.recreated.has(name)
  }

  /** Undefined for a topic that does not exist. */
  settingsOf(name: string): TopicSettings | undefined {
    return this.topics.get(name)?.weakest
  }

  /** The fewest replicas that must have a record of any topic before it counts as committed. */
  get fewestCopies(): number {
    const copies = [...this.topics.values()].flatMap(({ weakest }) =>
      weakest === undefined ? [] : [Math.min(weakest.replicationFactor, weakest.minInsyncReplicas)],
    )
    return Math.min(this.server.minInsyncReplicas, ...copies)
  }

  private configure({ topic: name, brokerId, configs }: ObservationOf<'configs-changed'>): void {
    const entries = Object.entries(configs)
    const topic = name === null ? undefined : this.topics.get(name)
    if (name !== null) this.own.set(name, new Map(entries))
    else if (brokerId === undefined) this.defaults = topicDefaults(entries)
    else this.brokerDefaults.set(brokerId, topicDefaults(entries))
    if (name !== null && topic === undefined) return
    for (const changed of topic === undefined ? this.topics.values() : [topic])
      if (changed.weakest !== undefined) this.weaken(changed, changed.weakest.replicationFactor)
  }

  private weaken(topic: ObservedTopic, replicas: number): void {
    const configWith = (broker: Iterable<readonly [string, string]>): TopicConfig =>
      resolveTopicConfig(this.server, new Map([...this.defaults, ...broker, ...(this.own.get(topic.name) ?? [])]))
    const config = configWith([])
    // Any broker can become the leader.
    const configs = [config, ...[...this.brokerDefaults.values()].map(configWith)]
    const { weakest } = topic
    topic.weakest = {
      replicationFactor: Math.min(replicas, weakest?.replicationFactor ?? replicas),
      minInsyncReplicas: Math.min(
        ...configs.map(({ minInsyncReplicas }) => minInsyncReplicas),
        weakest?.minInsyncReplicas ?? Infinity,
      ),
      // Controllers elect leaders. They ignore the settings of single brokers.
      uncleanLeaderElection: config.uncleanLeaderElectionEnable || weakest?.uncleanLeaderElection === true,
      isCompacted: configs.some(isCompacted) || weakest?.isCompacted === true,
    }
  }
}
