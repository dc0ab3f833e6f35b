/**
 * The client side of a fetch session with one broker, for consumers and followers (KIP-227, FetchSessionHandler). The
 * broker remembers the requested partitions; later requests contain only changes, and responses only partitions with
 * news. If the broker keeps no session (id 0), every request is a full request.
 */
import type { Draft } from '../protocol/codec.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type { FetchRequest, FetchResponse } from '../protocol/generated/types.ts'
import { ZERO_UUID } from '../protocol/uuid.ts'

export interface FetchSessionTarget {
  /** Identifies the partition in this session; `accept` gets the same keys. */
  readonly key: string
  readonly topic: string
  readonly topicId: string
  readonly partition: number
  readonly fetchOffset: number
  readonly currentLeaderEpoch: number
  /** Epoch of the last fetched record; -1 for consumers. */
  readonly lastFetchedEpoch: number
  /** Log start offset of the follower; -1 for consumers. */
  readonly logStartOffset: number
}

function sameTarget(a: FetchSessionTarget, b: FetchSessionTarget): boolean {
  return (
    a.fetchOffset === b.fetchOffset &&
    a.currentLeaderEpoch === b.currentLeaderEpoch &&
    a.lastFetchedEpoch === b.lastFetchedEpoch &&
    a.logStartOffset === b.logStartOffset &&
    a.topicId === b.topicId
  )
}

type FetchTopics = NonNullable<Draft<FetchRequest>['topics']>

export class FetchSessionHandler {
  /** 0: the broker keeps no session yet. */
  private sessionId = 0
  /** 0: the next request is a full request. */
  private epoch = 0
  private readonly partitions = new Map<string, FetchSessionTarget>()

  /** The last fetch position requested for a partition in this session. */
  target(key: string): FetchSessionTarget | undefined {
    return this.partitions.get(key)
  }

  targets(): Iterable<FetchSessionTarget> {
    return this.partitions.values()
  }

  /** Returns the session fields of the next request, which fetches exactly `wanted`. */
  request(
    wanted: readonly FetchSessionTarget[],
    partitionMaxBytes: number,
  ): Required<Pick<Draft<FetchRequest>, 'sessionId' | 'sessionEpoch' | 'topics' | 'forgottenTopicsData'>> {
    const isFull = this.epoch === 0
    const send: FetchSessionTarget[] = []
    const forget: FetchSessionTarget[] = []
    for (const target of wanted) {
      const before = this.partitions.get(target.key)
      if (isFull || before === undefined || !sameTarget(before, target)) send.push(target)
      // The session treats a deleted and recreated topic as a different topic.
      if (before !== undefined && before.topicId !== target.topicId) forget.push(before)
      this.partitions.set(target.key, target)
    }
    // Skip this in the usual case that the partitions have not changed.
    if (this.partitions.size > wanted.length) this.dropOthers(wanted, forget)
    return {
      sessionId: this.sessionId,
      sessionEpoch: this.epoch,
      topics: groupByTopic(send, target => ({
        partition: target.partition,
        currentLeaderEpoch: target.currentLeaderEpoch,
        fetchOffset: target.fetchOffset,
        lastFetchedEpoch: target.lastFetchedEpoch,
        logStartOffset: target.logStartOffset,
        partitionMaxBytes,
      })) as FetchTopics,
      forgottenTopicsData: isFull ? [] : groupByTopic(forget, target => target.partition),
    }
  }

  private dropOthers(wanted: readonly FetchSessionTarget[], forget: FetchSessionTarget[]): void {
    const keys = new Set<string>()
    for (const { key } of wanted) keys.add(key)
    for (const [key, target] of this.partitions) {
      if (keys.has(key)) continue
      forget.push(target)
      this.partitions.delete(key)
    }
  }

  /**
   * `receivedKeys`: the partitions in the response. Returns false when the response must be ignored; the next request
   * then starts a new session.
   */
  accept(response: FetchResponse, receivedKeys: readonly string[]): boolean {
    if (response.errorCode === ErrorCode.FETCH_SESSION_ID_NOT_FOUND) {
      this.forget()
      return false
    }
    if (response.errorCode !== ErrorCode.NONE) {
      this.epoch = 0
      return false
    }
    const isFull = this.epoch === 0
    let matches = true
    for (const key of receivedKeys) matches &&= this.partitions.has(key)
    if (isFull) matches &&= receivedKeys.length === this.partitions.size
    if (!matches) {
      if (isFull) this.forget()
      else this.epoch = 0
      return false
    }
    if (response.sessionId === 0) this.forget()
    else {
      this.sessionId = response.sessionId
      this.epoch = this.epoch === 0x7fffffff ? 1 : this.epoch + 1
    }
    return true
  }

  /** The request failed: the next request closes the session, if there is one, and starts another. */
  fail(): void {
    this.epoch = 0
  }

  /** Forgets the session id: the next request starts a new session and closes none. */
  private forget(): void {
    this.sessionId = 0
    this.epoch = 0
  }
}

function groupByTopic<T>(
  targets: readonly FetchSessionTarget[],
  each: (target: FetchSessionTarget) => T,
): { topic: string; topicId: string; partitions: T[] }[] {
  if (targets.length === 0) return []
  const groups = new Map<string, { topic: string; topicId: string; partitions: T[] }>()
  for (const target of targets) {
    const { topic, topicId } = target
    // A consumer knows no id of a topic that the latest metadata lacks, and then fetches by name.
    const key = topicId === ZERO_UUID ? topic : topicId
    let group = groups.get(key)
    if (group === undefined) groups.set(key, (group = { topic, topicId, partitions: [] }))
    group.partitions.push(each(target))
  }
  return [...groups.values()]
}
