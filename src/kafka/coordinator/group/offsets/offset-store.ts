/**
 * Committed offsets of all groups of a state partition, and pending offsets of open transactions. Pending offsets take
 * effect with the commit marker (Kafka: OffsetMetadataManager#Offsets, KIP-98, KIP-447).
 *
 * Plain and transactional commits of a partition are ordered by the offsets of their records, not by the end of the
 * transaction. A marker therefore does not restore an offset that a later record has replaced. Deleting an offset also
 * drops its pending offsets.
 */
import type { OffsetCommitValue } from '../../../protocol/generated/types.ts'
import { ZERO_UUID } from '../../../protocol/uuid.ts'

export interface StoredOffset {
  readonly offset: number
  readonly leaderEpoch: number
  readonly metadata: string
  readonly commitTimestampMs: number
  /** -1: the coordinator's retention applies. */
  readonly expireTimestampMs: number
  /** ZERO_UUID: unknown, as for all offsets of transactions. */
  readonly topicId: string
  /** Offset of the commit's record in the log; -1: no record. */
  readonly recordOffset: number
}

/** Whether the offset belongs to another topic of the same name. Without both ids, the name decides. */
export function isOfOtherTopic(offset: StoredOffset, topicId: string): boolean {
  return offset.topicId !== ZERO_UUID && topicId !== ZERO_UUID && offset.topicId !== topicId
}

export type TopicOffsets = Map<string, Map<number, StoredOffset>>

export class OffsetStore {
  /** By group, topic and partition. */
  private readonly committed = new Map<string, TopicOffsets>()
  /** By producer id, then as `committed`. */
  private readonly pending = new Map<number, Map<string, TopicOffsets>>()

  ofGroup(groupId: string): ReadonlyMap<string, ReadonlyMap<number, StoredOffset>> | undefined {
    return this.committed.get(groupId)
  }

  find(groupId: string, topic: string, partition: number): StoredOffset | undefined {
    return this.committed.get(groupId)?.get(topic)?.get(partition)
  }

  hasPending(groupId: string, topic: string, partition: number): boolean {
    for (const groups of this.pending.values())
      if (groups.get(groupId)?.get(topic)?.has(partition) === true) return true
    return false
  }

  hasOpenTransactions(groupId: string): boolean {
    for (const groups of this.pending.values()) if (groups.has(groupId)) return true
    return false
  }

  /** The group's partitions with a committed or pending offset, without duplicates. */
  partitionsOf(groupId: string): [topic: string, partition: number][] {
    const seen = new Map<string, [string, number]>()
    const add = (topics: TopicOffsets | undefined): void => {
      if (topics === undefined) return
      for (const [topic, partitions] of topics)
        for (const partition of partitions.keys()) seen.set(`${topic}-${partition}`, [topic, partition])
    }
    add(this.committed.get(groupId))
    for (const groups of this.pending.values()) add(groups.get(groupId))
    return [...seen.values()]
  }

  /** All partitions of this topic for which a group has a committed or pending offset, without duplicates. */
  holdersOf(topic: string, topicId: string): [groupId: string, partition: number][] {
    const seen = new Map<string, [string, number]>()
    for (const groups of [this.committed, ...this.pending.values()])
      for (const [groupId, topics] of groups)
        for (const [partition, offset] of topics.get(topic) ?? [])
          if (!isOfOtherTopic(offset, topicId)) seen.set(`${groupId}-${partition}`, [groupId, partition])
    return [...seen.values()]
  }

  // ---- replay of records ----

  put(
    groupId: string,
    topic: string,
    partition: number,
    value: OffsetCommitValue,
    at: { readonly offset: number; readonly producerId: number },
  ): void {
    const stored: StoredOffset = {
      offset: value.offset,
      leaderEpoch: value.leaderEpoch,
      metadata: value.metadata,
      commitTimestampMs: value.commitTimestamp,
      expireTimestampMs: value.expireTimestamp,
      topicId: value.topicId,
      recordOffset: at.offset,
    }
    if (at.producerId === -1) {
      put(this.committed, groupId, topic, partition, stored)
      return
    }
    let groups = this.pending.get(at.producerId)
    if (groups === undefined) this.pending.set(at.producerId, (groups = new Map()))
    put(groups, groupId, topic, partition, stored)
  }

  remove(groupId: string, topic: string, partition: number): void {
    remove(this.committed, groupId, topic, partition)
    // As in Kafka, the group still counts as having an open transaction until the marker is replayed.
    for (const groups of this.pending.values()) groups.get(groupId)?.get(topic)?.delete(partition)
  }

  endTransaction(producerId: number, commit: boolean): void {
    const groups = this.pending.get(producerId)
    if (groups === undefined) return
    this.pending.delete(producerId)
    if (!commit) return
    for (const [groupId, topics] of groups) {
      for (const [topic, partitions] of topics) {
        for (const [partition, offset] of partitions) {
          const present = this.find(groupId, topic, partition)
          if (present === undefined || offset.recordOffset > present.recordOffset)
            put(this.committed, groupId, topic, partition, offset)
        }
      }
    }
  }

  /** Partitions with pending offsets of this producer's open transaction. */
  pendingOf(producerId: number): [groupId: string, topic: string, partition: number][] {
    const found: [string, string, number][] = []
    for (const [groupId, topics] of this.pending.get(producerId) ?? [])
      for (const [topic, partitions] of topics)
        for (const partition of partitions.keys()) found.push([groupId, topic, partition])
    return found
  }

  groupsWithOffsets(): Set<string> {
    const groups = new Set(this.committed.keys())
    for (const pending of this.pending.values()) for (const groupId of pending.keys()) groups.add(groupId)
    return groups
  }

  /** The state of one partition as text, for comparing two states. */
  describe(groupId: string, topic: string, partition: number): string[] {
    const lines: string[] = []
    const add = (kind: string, o: StoredOffset | undefined): void => {
      if (o !== undefined)
        lines.push(
          `${kind} ${groupId} ${topic}-${partition} ${o.offset} ${o.leaderEpoch} ${o.commitTimestampMs} ` +
            `${o.expireTimestampMs} @${o.recordOffset} ${o.metadata}`,
        )
    }
    add('offset', this.find(groupId, topic, partition))
    for (const [producerId, groups] of this.pending)
      add(`pending ${producerId}`, groups.get(groupId)?.get(topic)?.get(partition))
    return lines
  }
}

function put(
  groups: Map<string, TopicOffsets>,
  groupId: string,
  topic: string,
  partition: number,
  offset: StoredOffset,
): void {
  let topics = groups.get(groupId)
  if (topics === undefined) groups.set(groupId, (topics = new Map()))
  let partitions = topics.get(topic)
  if (partitions === undefined) topics.set(topic, (partitions = new Map()))
  partitions.set(partition, offset)
}

function remove(groups: Map<string, TopicOffsets>, groupId: string, topic: string, partition: number): void {
  const topics = groups.get(groupId)
  const partitions = topics?.get(topic)
  if (topics === undefined || partitions === undefined) return
  partitions.delete(partition)
  if (partitions.size === 0) topics.delete(topic)
  if (topics.size === 0) groups.delete(groupId)
}
