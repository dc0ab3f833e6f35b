/**
 * The topics of the last Metadata response, and the newest leader epoch ever seen of each partition (Kafka:
 * MetadataSnapshot and Metadata#lastSeenLeaderEpochs).
 *
 * Invariant: the leader epoch of a partition never decreases while its topic id is the same (KAFKA-12257). Older data
 * about a partition, from a broker that is behind, is ignored.
 *
 * Partitions are shared with the response object: with a thousand clients and thousands of partitions, copies would
 * take too much memory. `epochs` holds only the epochs that are missing there.
 */
import { partitionName } from '../../base/names/partition-name.ts'
import { ErrorCode, refreshesMetadata } from '../protocol/errors.ts'
import type {
  MetadataResponseMetadataResponsePartition,
  MetadataResponseMetadataResponseTopic,
} from '../protocol/generated/types.ts'

export type KnownPartition = MetadataResponseMetadataResponsePartition

export interface KnownTopic {
  readonly name: string
  readonly id: string
  /** Indexed by partition; a hole where the response has no entry. */
  readonly partitions: readonly (KnownPartition | undefined)[]
}

/** What changed with a response. */
export interface TopicNews {
  /** The response has a new partition, topic or leader epoch. */
  isNew: boolean
  /** A topic or a leader is not available yet: request again. */
  isUnsettled: boolean
}

export class KnownTopics {
  private topics = new Map<string, KnownTopic>()
  private names = new Map<string, string>()
  private errors = new Map<string, number>()
  /** By partition name: newer epochs from other sources, and epochs of partitions that the last response left out. */
  private readonly epochs = new Map<string, number>()

  /** Names of the topics in the last response. */
  get all(): Iterable<string> {
    return this.topics.keys()
  }

  topic(name: string): KnownTopic | undefined {
    return this.topics.get(name)
  }

  nameOf(id: string): string | undefined {
    return this.names.get(id)
  }

  errorOf(name: string): number {
    return this.errors.get(name) ?? ErrorCode.NONE
  }

  /** Returns undefined if no response has contained the partition yet. */
  lastSeenEpoch(topic: string, partition: number): number | undefined {
    const noted = this.epochs.size === 0 ? undefined : this.epochs.get(partitionName(topic, partition))
    return noted ?? this.topics.get(topic)?.partitions[partition]?.leaderEpoch
  }

  /**
   * Notes a newer epoch. Returns false when it is not newer or the partition is unknown
   * (Metadata#updateLastSeenEpochIfNewer).
   */
  observeEpoch(topic: string, partition: number, epoch: number): boolean {
    const lastSeen = this.lastSeenEpoch(topic, partition)
    if (lastSeen === undefined || epoch <= lastSeen) return false
    this.epochs.set(partitionName(topic, partition), epoch)
    return true
  }

  /** Sets a new leader of a known partition. */
  setLeader(topic: KnownTopic, partition: KnownPartition, leaderId: number, leaderEpoch: number): void {
    const partitions = topic.partitions.slice()
    partitions[partition.partitionIndex] = { ...partition, leaderId, leaderEpoch }
    this.topics.set(topic.name, { ...topic, partitions })
    this.epochs.delete(partitionName(topic.name, partition.partitionIndex))
  }

  replaceBy(received: readonly MetadataResponseMetadataResponseTopic[]): TopicNews {
    const news: TopicNews = { isNew: false, isUnsettled: false }
    const known = this.topics
    const topics = new Map<string, KnownTopic>()
    this.names = new Map()
    this.errors = new Map()
    for (const topic of received) {
      const { name, topicId: id, errorCode } = topic
      if (name === null) continue
      if (errorCode !== ErrorCode.NONE) {
        this.errors.set(name, errorCode)
        if (refreshesMetadata(errorCode)) news.isUnsettled = true
        continue
      }
      const before = known.get(name)
      topics.set(name, {
        name,
        id,
        partitions: this.newest(name, before?.id === id ? before : undefined, byIndex(topic.partitions), news),
      })
      this.names.set(id, name)
    }
    for (const topic of known.values()) this.noteLeftOut(topic, topics.get(topic.name))
    this.topics = topics
    return news
  }

  /**
   * Returns the partitions of the response. If this client has already seen a newer leader epoch of a partition, the
   * response is outdated for that partition. The entry from before the response then stays, or the partition gets none
   * if there was no entry (Metadata#updateLatestMetadata). `known`: the same topic before the response.
   */
  private newest(
    name: string,
    known: KnownTopic | undefined,
    received: KnownTopic['partitions'],
    news: TopicNews,
  ): KnownTopic['partitions'] {
    let kept: (KnownPartition | undefined)[] | undefined
    for (let index = 0; index < received.length; index++) {
      const partition = received[index]
      if (partition === undefined) continue
      if (partition.errorCode !== ErrorCode.NONE && refreshesMetadata(partition.errorCode)) news.isUnsettled = true
      const before = known?.partitions[index]
      // The same object as before: the partition has not changed.
      if (before === partition && this.epochs.size === 0) continue
      const lastSeen = known === undefined ? undefined : this.lastSeenEpoch(name, index)
      if (lastSeen !== undefined && partition.leaderEpoch < lastSeen) {
        kept ??= received.slice()
        kept[index] = before
        continue
      }
      if (lastSeen === undefined || partition.leaderEpoch > lastSeen) news.isNew = true
      if (this.epochs.size > 0) this.epochs.delete(partitionName(name, index))
    }
    return kept ?? received
  }

  /** Keeps the last epochs of partitions that the response left out, so that they cannot decrease later. */
  private noteLeftOut(before: KnownTopic, now: KnownTopic | undefined): void {
    if (before.partitions === now?.partitions) return
    for (let index = 0; index < before.partitions.length; index++) {
      const partition = before.partitions[index]
      if (partition === undefined || now?.partitions[index] !== undefined) continue
      const key = partitionName(before.name, index)
      if (!this.epochs.has(key)) this.epochs.set(key, partition.leaderEpoch)
    }
  }
}

function byIndex(partitions: readonly KnownPartition[]): KnownTopic['partitions'] {
  if (partitions.every(({ partitionIndex }, index) => partitionIndex === index)) return partitions
  const sorted: KnownPartition[] = []
  for (const partition of partitions) sorted[partition.partitionIndex] = partition
  return sorted
}
