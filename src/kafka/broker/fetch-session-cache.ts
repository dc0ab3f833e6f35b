/**
 * The fetch sessions of this broker (KIP-227; Kafka: FetchSessionCache, FetchSession). A session stores the partitions
 * that a client or follower fetches, so that requests contain only changes, and responses only news.
 *
 * When the cache is full, a new session first replaces the least recently used session, if that was unused for more
 * than `min.incremental.fetch.session.eviction.ms`. Otherwise it replaces the least valuable session, unless even this
 * session is worth more than the new session. Sessions of followers are worth more than sessions of consumers, then
 * sessions with more partitions are worth more. A session younger than the eviction time is evicted only if it belongs
 * to a consumer and the new session to a follower.
 *
 * Unlike Kafka, the cache has no shards; Kafka uses them only to reduce lock contention.
 */
import type { Millis } from '../../base/time.ts'
import { partitionName } from '../../base/names/partition-name.ts'
import type { FetchRequestFetchPartition } from '../protocol/generated/types.ts'
import { ZERO_UUID } from '../protocol/uuid.ts'

/** One partition of a session: its last request, and the offsets in the last response. */
export interface CachedPartition {
  readonly topicId: string
  readonly topic: string
  /** See RequestedPartition#resolvedName. */
  resolvedName?: string | undefined
  fetch: FetchRequestFetchPartition
  highWatermark: number
  logStartOffset: number
}

export interface FetchSession {
  readonly id: number
  /** True for followers. */
  readonly isPrivileged: boolean
  /** Since version 13 requests contain topic ids instead of names. A session cannot switch between them. */
  readonly usesTopicIds: boolean
  readonly createdAt: Millis
  lastUsedAt: Millis
  /** The epoch expected in the next request. */
  epoch: number
  /** By `cachedPartitionKey`, ordered by the last response with records, the oldest first. */
  readonly partitions: Map<string, CachedPartition>
}

/** The largest int32. Session ids are also limited to it, because they must be positive. */
const LAST_EPOCH = 0x7fffffff

/** Epoch 0 starts a new session, so the epoch wraps around to 1. */
export function nextSessionEpoch(epoch: number): number {
  return epoch === LAST_EPOCH ? 1 : epoch + 1
}

export function cachedPartitionKey(topicId: string, topic: string, partition: number): string {
  return partitionName(topicId === ZERO_UUID ? topic : topicId, partition)
}

export class FetchSessionCache {
  private readonly maxSessions: number
  private readonly evictionMs: Millis
  private readonly drawId: (attempt: number) => number
  private readonly sessions = new Map<number, FetchSession>()
  /** Draws of one instant are equal. Kafka's are independent, so the id of an evicted session does not come again. */
  private readonly usedIds = new Set<number>()

  /** `drawId` returns a uniform 32-bit number. */
  constructor(o: { maxSessions: number; evictionMs: Millis; drawId: (attempt: number) => number }) {
    this.maxSessions = o.maxSessions
    this.evictionMs = o.evictionMs
    this.drawId = o.drawId
  }

  get size(): number {
    return this.sessions.size
  }

  get(id: number): FetchSession | undefined {
    return this.sessions.get(id)
  }

  remove(id: number): boolean {
    return this.sessions.delete(id)
  }

  /** Returns the new session, or undefined when the cache has no room for it. */
  create(
    now: Millis,
    o: { isPrivileged: boolean; usesTopicIds: boolean; partitions: Map<string, CachedPartition> },
  ): FetchSession | undefined {
    if (this.sessions.size >= this.maxSessions && !this.evictFor(now, o.isPrivileged, o.partitions.size))
      return undefined
    const session: FetchSession = { ...o, id: this.newId(), createdAt: now, lastUsedAt: now, epoch: 1 }
    this.sessions.set(session.id, session)
    return session
  }

  private evictFor(now: Millis, isPrivileged: boolean, size: number): boolean {
    let stalest: FetchSession | undefined
    let cheapest: FetchSession | undefined
    for (const session of this.sessions.values()) {
      if (stalest === undefined || session.lastUsedAt < stalest.lastUsedAt) stalest = session
      const isYoung = now - session.createdAt <= this.evictionMs
      const isEvictable = !isYoung || (isPrivileged && !session.isPrivileged)
      if (isEvictable && (cheapest === undefined || isCheaper(session, cheapest))) cheapest = session
    }
    if (stalest !== undefined && now - stalest.lastUsedAt > this.evictionMs) return this.sessions.delete(stalest.id)
    if (cheapest === undefined || worth(isPrivileged, size) < worth(cheapest.isPrivileged, cheapest.partitions.size))
      return false
    return this.sessions.delete(cheapest.id)
  }

  private newId(): number {
    for (let attempt = 0; ; attempt++) {
      const id = this.drawId(attempt) & LAST_EPOCH
      if (id === 0 || this.usedIds.has(id)) continue
      this.usedIds.add(id)
      return id
    }
  }
}

function isCheaper(a: FetchSession, b: FetchSession): boolean {
  const difference = worth(a.isPrivileged, a.partitions.size) - worth(b.isPrivileged, b.partitions.size)
  return difference < 0 || (difference === 0 && a.id < b.id)
}

/** Makes any session of a follower worth more than any session of a consumer, whatever their partitions. */
function worth(isPrivileged: boolean, size: number): number {
  return (isPrivileged ? 0x100000000 : 0) + size
}
