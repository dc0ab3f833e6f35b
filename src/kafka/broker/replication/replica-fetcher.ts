/**
 * Fetches all partitions that this broker follows from one leader broker (Kafka: AbstractFetcherThread and
 * ReplicaFetcherThread). Truncates the log where it diverges from the leader's, appends records, and adopts the
 * leader's high watermark and log start offset.
 *
 * A response is applied to a partition only if its fetch offset and leader epoch have not changed since the request.
 * Fetch states are changed under `lock` (partitionMapLock), except by `keepFetching`. The lock is held even during the
 * requests after OFFSET_OUT_OF_RANGE, so adding or removing partitions then waits for the network, as in Kafka.
 */
import { Future, Lock } from '../../../base/task.ts'
import type { Task } from '../../../base/task.ts'
import { msToUs } from '../../../base/time.ts'
import type { Millis } from '../../../base/time.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { FetchResponse, FetchResponsePartitionData } from '../../protocol/generated/types.ts'
import { isStorageError } from '../../storage/directories/guarded-disk.ts'
import { epochAfterAppend, epochForTruncation, initialFetchState, isReadyForFetch, movedTo } from './fetch-state.ts'
import type { ReplicaFetchState } from './fetch-state.ts'
import { appendFetched } from './append-fetched.ts'
import type { LeaderEndpoint } from './leader-endpoint.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import type { Partition } from './partition.ts'
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP, NO_OFFSET } from './partition-reads.ts'
import { reachesRung } from './truncation-ladder.ts'
import { truncationPoint } from './truncation-point.ts'
import type { EpochEndOffset } from './truncation-point.ts'
import { asReceived } from '../../rpc/corrupt-fetch.ts'

export interface ReplicaFetcherOptions {
  readonly leader: LeaderEndpoint
  readonly backoffMs: Millis
  /**
   * Called after a fetch that has changed high watermarks, with the partition keys: parked fetches of consumers may now
   * be complete.
   */
  readonly onHighWatermarks: (keys: readonly string[]) => void
}

export class ReplicaFetcher {
  private readonly env: Env
  private readonly leader: LeaderEndpoint
  private readonly backoffMs: Millis
  private readonly onHighWatermarks: (keys: readonly string[]) => void
  private readonly lock = new Lock()
  /** By partition key, the least recently served partition first. */
  private readonly states = new Map<string, ReplicaFetchState>()
  private readonly newHighWatermarks: string[] = []
  private wake: Future<void> | undefined = undefined
  private isStopped = false

  constructor(env: Env, o: ReplicaFetcherOptions) {
    this.env = env
    this.leader = o.leader
    this.backoffMs = o.backoffMs
    this.onHighWatermarks = o.onHighWatermarks
    env.spawn(`replica-fetcher-${o.leader.leaderId}`, this.run())
  }

  get partitionCount(): number {
    return this.states.size
  }

  /**
   * Starts fetching in the partitions' current leader epochs. Partitions that are already fetched in that epoch are not
   * changed.
   */
  *add(partitions: readonly Partition[]): Task<void> {
    yield* this.lock.acquire()
    for (const partition of partitions) {
      if (this.states.get(partition.key)?.leaderEpoch !== partition.leaderEpoch) {
        this.states.set(partition.key, initialFetchState(this.env.defects, partition))
      }
    }
    this.lock.release()
    this.wake?.complete()
  }

  *remove(keys: readonly string[]): Task<void> {
    yield* this.lock.acquire()
    for (const key of keys) this.states.delete(key)
    this.lock.release()
  }

  /**
   * Continues in a new leader epoch without a restart, and without the epoch of the last record. Has an effect only
   * with `--defect KAFKA-7164`; otherwise a new leader epoch always restarts fetching.
   */
  keepFetching(partition: Partition): void {
    const state = this.states.get(partition.key)
    if (state !== undefined && state.leaderEpoch !== partition.leaderEpoch) {
      this.states.set(partition.key, { ...state, leaderEpoch: partition.leaderEpoch, lastFetchedEpoch: undefined })
    }
  }

  shutdown(): void {
    this.isStopped = true
    this.leader.close()
    this.wake?.complete()
  }

  private *run(): Task<void> {
    while (!this.isStopped) {
      yield* this.truncateWithoutEpochs()
      const now = this.env.now()
      const ready: ReplicaFetchState[] = []
      for (const state of this.states.values()) if (isReadyForFetch(state, now)) ready.push(state)
      if (ready.length === 0) yield* this.idle()
      else yield* this.fetch(ready)
    }
  }

  /** Waits for the backoff, or until a partition is added or the fetcher is shut down. */
  private *idle(): Task<void> {
    const wake = (this.wake = new Future<void>())
    const timer = this.env.timer(msToUs(this.backoffMs), () => wake.complete())
    yield* wake.wait()
    timer.cancel()
    this.wake = undefined
  }

  /**
   * Before the first fetch, truncates logs to their high watermark if they have no epoch with which the leader could
   * find a divergence (FetchState#isTruncating).
   */
  private *truncateWithoutEpochs(): Task<void> {
    let needed = false
    for (const state of this.states.values()) if (state.isTruncating) needed = true
    if (!needed) return
    yield* this.lock.acquire()
    for (const [key, state] of this.states) {
      if (!state.isTruncating) continue
      try {
        this.truncateToFetchOffset(key, state)
      } catch (error) {
        if (!isStorageError(error)) throw error
        this.fail(key)
      }
    }
    this.lock.release()
  }

  private truncateToFetchOffset(key: string, state: ReplicaFetchState): void {
    const { log } = state.partition
    if (log.logEndOffset > state.fetchOffset) this.mark('follower-truncated-to-high-watermark')
    log.truncateTo(state.fetchOffset, 'high-watermark')
    this.states.set(key, { ...state, isTruncating: false, lastFetchedEpoch: epochForTruncation(this.env.defects, log) })
  }

  private *fetch(requested: readonly ReplicaFetchState[]): Task<void> {
    const response = yield* this.leader.fetch(requested)
    if (this.isStopped) return
    yield* this.env.pause('fetch-response')
    yield* this.lock.acquire()
    try {
      // `delay` moves a partition to the end of the map. The loop visits it there again, without effect.
      if (response === undefined) for (const key of this.states.keys()) this.delay(key)
      else yield* this.process(requested, response)
    } finally {
      this.lock.release()
    }
    if (this.newHighWatermarks.length > 0) this.onHighWatermarks(this.newHighWatermarks.splice(0))
  }

  private *process(requested: readonly ReplicaFetchState[], response: Pick<FetchResponse, 'responses'>): Task<void> {
    const requests = new Map<string, ReplicaFetchState>()
    for (const state of requested) requests.set(state.partition.key, state)
    for (const topic of response.responses) {
      for (const data of topic.partitions) {
        const key = partitionName(topic.topicId, data.partitionIndex)
        const request = requests.get(key)
        const state = this.states.get(key)
        if (request === undefined || state === undefined) continue
        const isCurrent =
          state.fetchOffset === request.fetchOffset &&
          state.leaderEpoch === request.leaderEpoch &&
          isReadyForFetch(state, this.env.now())
        if (isCurrent) yield* this.processOrFail(state, data)
        else this.mark('fetch-response-outdated')
      }
    }
  }

  /** A storage error stops only this partition, because the other log directories may still be online. */
  private *processOrFail(state: ReplicaFetchState, data: FetchResponsePartitionData): Task<void> {
    try {
      yield* this.processPartition(state, data)
    } catch (error) {
      if (!isStorageError(error)) throw error
      this.fail(state.partition.key)
    }
  }

  private *processPartition(state: ReplicaFetchState, data: FetchResponsePartitionData): Task<void> {
    const { key } = state.partition
    switch (data.errorCode) {
      case ErrorCode.NONE:
        if (data.divergingEpoch.epoch >= 0) this.truncate(state, data.divergingEpoch, data.logStartOffset)
        else this.append(state, data)
        return
      case ErrorCode.OFFSET_OUT_OF_RANGE:
        yield* this.handleOutOfRange(state)
        return
      case ErrorCode.FENCED_LEADER_EPOCH:
        this.onFenced(state)
        return
      default:
        this.delay(key)
    }
  }

  private append(state: ReplicaFetchState, data: FetchResponsePartitionData): void {
    const { partition } = state
    // If the log end has changed since the fetch, appending would leave a gap or repeat records (in Kafka an
    // IllegalStateException).
    if (partition.isClosed || state.fetchOffset !== partition.log.logEndOffset) {
      this.fail(partition.key)
      return
    }
    try {
      const appended = appendFetched(this.env, state, asReceived(this.env, partition.topic, data))
      if (appended.highWatermarkChanged) this.newHighWatermarks.push(partition.key)
      if (appended.nextOffset > state.fetchOffset) {
        this.moveToEnd(movedTo(state, appended.nextOffset, epochAfterAppend(this.env.defects, partition.log)))
      }
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      // A corrupt batch may have been damaged on the network: fetch it again. Any other error stops this partition.
      if (error.code === ErrorCode.CORRUPT_MESSAGE || error.code === ErrorCode.INVALID_RECORD) {
        this.mark('corrupt-batch-refused-by-follower')
        this.delay(partition.key)
      } else this.fail(partition.key)
    }
  }

  /** Truncates the log. Does not adopt the leader's high watermark: that must wait until the logs agree. */
  private truncate(state: ReplicaFetchState, diverging: EpochEndOffset, leaderStart: number): void {
    const { log, topicId, topic, partition } = state.partition
    // A response without an offset comes from a leader with `--defect KAFKA-7415`. The follower can then only use its
    // own high watermark.
    if (diverging.endOffset === NO_OFFSET) return this.truncateToHighWatermark(state)
    // Before KIP-279 (`--defect KIP-279`, see truncation-ladder.ts) a follower used the leader's end offset without
    // comparing the epochs.
    const own = reachesRung(this.env.defects, 'epoch-once') ? log.endOffsetForEpoch(diverging.epoch) : undefined
    const point = truncationPoint(diverging, own, log.logEndOffset)
    this.mark(point.isFinal ? 'follower-truncated' : 'follower-truncated-one-step')
    if (point.offset < log.highWatermark) this.mark('truncation-below-high-watermark')
    // Known issue diverged-below-log-start: the follower keeps only records that the leader has already deleted.
    if (point.offset === leaderStart && log.logStartOffset < leaderStart)
      this.env.observe({ kind: 'kept-below-leader-start', topicId, topic, partition, offset: leaderStart })
    log.truncateTo(point.offset, 'diverging-epoch')
    this.moveToEnd(movedTo(state, point.offset, epochForTruncation(this.env.defects, log)))
  }

  /**
   * Truncates to the high watermark and continues without an epoch, because the leader does not know the follower's
   * epoch.
   */
  private truncateToHighWatermark(state: ReplicaFetchState): void {
    const { log } = state.partition
    if (log.logEndOffset > log.highWatermark) this.mark('follower-truncated-to-high-watermark')
    log.truncateTo(log.highWatermark, 'high-watermark')
    this.moveToEnd({ ...state, fetchOffset: log.logEndOffset, lastFetchedEpoch: undefined })
  }

  /**
   * Handles OFFSET_OUT_OF_RANGE (AbstractFetcherThread#fetchOffsetAndTruncate). If the leader's log ends before this
   * log, truncate this log. If the leader's log starts beyond this log, delete this log and start at the leader's log
   * start offset. Otherwise keep the log and fetch from its end.
   */
  private *handleOutOfRange(state: ReplicaFetchState): Task<void> {
    const { partition } = state
    this.mark('fetch-out-of-range')
    const latest = yield* this.leader.listOffset(state, LATEST_TIMESTAMP)
    if (!latest.ok) return this.onListOffsetError(state, latest.errorCode)
    if (latest.offset < partition.log.logEndOffset) {
      partition.log.truncateTo(latest.offset, 'out-of-range')
    } else {
      const earliest = yield* this.leader.listOffset(state, EARLIEST_TIMESTAMP)
      if (!earliest.ok) return this.onListOffsetError(state, earliest.errorCode)
      if (earliest.offset > partition.log.logEndOffset) {
        // Kafka deletes the producer state together with the log. The `--fix` switch corrects this: the follower then
        // takes over the leader's state.
        const producers = this.env.fixes.has('producer-state-behind-log-start')
          ? yield* this.leader.producers(state)
          : undefined
        if (producers?.ok === false) return this.onListOffsetError(state, producers.errorCode)
        this.mark('follower-restarted-at-leader-start')
        partition.log.truncateFullyAndStartAt(earliest.offset, producers?.snapshot)
        partition.log.updateHighWatermark(earliest.offset)
      }
    }
    // Read `partition.log` again: during the requests the replica may have moved to another log directory.
    const { log } = partition
    if (this.states.has(partition.key)) {
      this.moveToEnd(movedTo(state, log.logEndOffset, epochForTruncation(this.env.defects, log)))
    }
  }

  private onListOffsetError(state: ReplicaFetchState, errorCode: number): void {
    if (errorCode === ErrorCode.FENCED_LEADER_EPOCH) this.onFenced(state)
    else this.delay(state.partition.key)
  }

  /**
   * Handles FENCED_LEADER_EPOCH. If the request had the latest epoch known here, stop until new metadata restarts the
   * partition. Otherwise only the request was outdated: retry.
   *
   * With `--defect KAFKA-7164` a new epoch of the same leader does not restart fetching, so the fetch must be retried
   * here.
   */
  private onFenced(request: ReplicaFetchState): void {
    const state = this.states.get(request.partition.key)
    if (state === undefined) return
    if (state.leaderEpoch === request.leaderEpoch && !this.env.defects.has('KAFKA-7164'))
      this.fail(request.partition.key)
    else this.delay(request.partition.key)
  }

  /** Stops fetching the partition until metadata starts it again. */
  private fail(key: string): void {
    this.mark('fetcher-partition-failed')
    this.states.delete(key)
  }

  private delay(key: string): void {
    const state = this.states.get(key)
    if (state === undefined || state.delayedUntil > this.env.now()) return
    this.moveToEnd({ ...state, delayedUntil: this.env.now() + msToUs(this.backoffMs) })
  }

  private moveToEnd(state: ReplicaFetchState): void {
    this.states.delete(state.partition.key)
    this.states.set(state.partition.key, state)
  }

  private mark(name: string): void {
    this.env.observe({ kind: 'mark', name })
  }
}
