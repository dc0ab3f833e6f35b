/**
 * Known issue offsets-by-name: the classic consumer knows the topic of an offset only by its name, so an offset of
 * a deleted topic counts for a new topic of that name. This class notes the topic id that each position belongs to, for
 * the trace. With `--fix offsets-by-name` the consumer uses these ids, and begins a new topic at its first record.
 * Kafka 3.9 has no topic ids in OffsetCommit and OffsetFetch, so there the id goes into the metadata of the offset.
 */
import { partitionName, type TopicPartition } from '../../../base/names/partition-name.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { ZERO_UUID } from '../../protocol/uuid.ts'
import type { ClusterMetadata } from '../cluster-metadata.ts'
import type { ConsumerRecord } from '../completed-fetch.ts'
import type { ConsumerContext } from '../consumer-context.ts'
import type { PollingClient } from '../polling-client.ts'

/** Newest version of OffsetCommit and OffsetFetch with topic names; later versions have topic ids only. */
const NAMES_VERSION = 9
const ID_PREFIX = 'topic-id='

type Offset = TopicPartition & { readonly offset: number }

export class OffsetOrigins {
  private readonly env: Env
  private readonly metadata: ClusterMetadata
  private readonly client: PollingClient
  private readonly groupId: string
  private readonly isClassic: boolean
  /** By topic: the id of the last record that was returned. */
  private readonly readIds = new Map<string, string>()
  /** By partition: the committed offset that it began at, until its first record is returned. */
  private readonly starts = new Map<string, { readonly offset: number; readonly topicId: string }>()

  constructor({ env, config, metadata, client }: ConsumerContext, groupId: string) {
    this.env = env
    this.metadata = metadata
    this.client = client
    this.groupId = groupId
    this.isClassic = config.groupProtocol === 'classic'
  }

  private get isFixed(): boolean {
    return this.isClassic && this.env.fixes.has('offsets-by-name')
  }

  /** Chooses between topic names and ids for OffsetCommit and OffsetFetch. */
  versionFor(topics: readonly { readonly topicId: string }[]): { readonly version: number } | undefined {
    const usesNames = (this.isClassic && !this.isFixed) || topics.some(({ topicId }) => topicId === ZERO_UUID)
    return usesNames ? { version: NAMES_VERSION } : undefined
  }

  /** With the fix, a partition waits for the id of its topic before its committed offset is fetched. */
  mayFetchOffset(topic: string): boolean {
    return !this.isFixed || this.metadata.topicId(topic) !== ZERO_UUID
  }

  /** The topic id for a commit. */
  committedId(topic: string): string {
    return (this.isFixed ? this.readIds.get(topic) : undefined) ?? this.metadata.topicId(topic)
  }

  /** The metadata for a commit; `own` is that of the application. */
  committedMetadata(topic: string, own: string): string {
    if (own !== '' || !this.isFixed) return own
    const { epoch, levels } = this.client.features
    // Only KRaft has this feature.
    return epoch < 0 || levels.has('metadata.version') ? own : ID_PREFIX + this.committedId(topic)
  }

  /** True if the metadata of a committed offset names another incarnation of its topic. */
  isOfOtherTopic(metadata: string, topicId: string): boolean {
    return metadata.startsWith(ID_PREFIX) && ![topicId, ZERO_UUID].includes(metadata.slice(ID_PREFIX.length))
  }

  commits(offsets: readonly Offset[]): void {
    for (const one of offsets) {
      const topicId = this.readIds.get(one.topic)
      if (topicId !== undefined) this.observe('commit', one, topicId)
    }
  }

  /** `topicId`: as the metadata had it when the offset was requested. */
  startsAt(start: Offset, topicId: string): void {
    if (!this.isClassic) return
    this.starts.set(partitionName(start.topic, start.partition), { offset: start.offset, topicId })
    this.observe('start', start, topicId)
  }

  /**
   * Notes the records of a poll. Returns the partitions that must begin again (none without the fix). The poll must
   * not return their records.
   */
  reads(records: readonly ConsumerRecord[]): readonly TopicPartition[] {
    const replaced: TopicPartition[] = []
    for (const { topic, topicId, partition } of this.isClassic ? records : []) {
      this.readIds.set(topic, topicId)
      const key = partitionName(topic, partition)
      const start = this.starts.get(key)
      if (start === undefined) continue
      this.starts.delete(key)
      if (start.topicId === topicId) continue
      this.observe('read', { topic, partition, offset: start.offset }, topicId)
      if (this.isFixed) replaced.push({ topic, partition })
    }
    return replaced
  }

  private observe(use: 'commit' | 'start' | 'read', { topic, partition, offset }: Offset, topicId: string): void {
    if (this.isFixed) return
    this.env.observe({ kind: 'client-offset-by-name', use, groupId: this.groupId, topic, topicId, partition, offset })
  }
}
