/**
 * The log of one partition replica (Kafka's UnifiedLog): segments, leader epochs, producer state, and the offsets
 * logStartOffset <= lastStableOffset <= highWatermark <= logEndOffset.
 *
 * All methods are synchronous except those that wait for the disk, so no lock is needed: a method runs between two
 * pauses of its caller. Appends only reach the page cache. An fsync happens in `flush()`, in `close()`, and in the
 * background after a new segment is rolled or the log is truncated. Everything below `recoveryPoint` is durable.
 *
 * The metadata log of raft, and copies in other log directories, use the same class with `observe: false`: without
 * observations and producers.
 */
import { invariant } from '../../base/assert.ts'
import type { Task } from '../../base/task.ts'
import { behaviourOf } from '../../config/revision.ts'
import type { TopicConfig } from '../../config/topic.ts'
import type { Env } from '../../simulator/api/env.ts'
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type { AbortedTransaction } from './producers/abort-index.ts'
import type { AppendInfo } from './append-info.ts'
import { unlessIndexFails } from './index-failure.ts'
import { LeaderEpochCache, type EpochAndOffset } from './leader-epoch-cache.ts'
import { LocalLog } from './local-log.ts'
import { LogAppender } from './log-appender.ts'
import { loadLog, type LoadedLog } from './log-loader.ts'
import { describeSegments, LogObserver } from './log-observer.ts'
import type { LoadOptions, LogOptions, LogStartReason, TruncationReason } from './log-options.ts'
import { LogProducers } from './producers/log-producers.ts'
import { PartitionMetadata } from './partition-metadata.ts'
import type { AppendOrigin } from './producers/producer-append.ts'
import { segmentsPastRetention, type RetentionReason } from './retention.ts'
import type { Segment } from './segment.ts'
import { findMaxTimestamp, findTimestamp, type TimestampAndOffset } from './timestamp-search.ts'
import type { AppendProof } from './producers/verification.ts'

const NO_BYTES = new Uint8Array(0)
const RETENTION_RULES: readonly RetentionReason[] = ['log-start', 'retention-size', 'retention-time']

export class Log {
  readonly topic: string
  readonly topicId: string
  readonly partition: number
  readonly directory: string
  readonly producers: LogProducers
  /** The Env of the log directory that contains this log. */
  readonly env: Env
  private readonly options: LogOptions
  private readonly observer: LogObserver | undefined
  private readonly local: LocalLog
  readonly epochs: LeaderEpochCache
  private readonly metadata: PartitionMetadata
  readonly appender: LogAppender
  /** The log start offset. */
  private start: number
  /** The high watermark. */
  private committed: number

  /**
   * Opens or creates the log in a directory. Recovers it after an unclean shutdown, see LogLoader.
   * @throws ApiError INCONSISTENT_TOPIC_ID
   */
  static load(env: Env, options: LogOptions, how: LoadOptions): Log {
    const epochs = new LeaderEpochCache(env, options.directory)
    const loaded = loadLog(
      env,
      {
        directory: options.directory,
        config: options.config,
        server: options.server,
        trackProducers: options.observe !== false,
        ...how,
      },
      epochs,
    )
    const log = new Log(env, options, epochs, loaded)
    log.updateHighWatermark(how.highWatermark)
    log.metadata.keep(log.topicId)
    log.observer?.loaded(log, {
      cleanShutdown: how.clean,
      bytesDropped: loaded.bytesDropped,
      logStartOffset: log.logStartOffset,
      endOffset: log.logEndOffset,
      highWatermark: log.highWatermark,
    })
    log.producers.observeReload()
    log.producers.observe()
    return log
  }

  private constructor(env: Env, options: LogOptions, epochs: LeaderEpochCache, loaded: LoadedLog) {
    this.env = env
    this.options = options
    this.topic = options.topic
    this.topicId = options.topicId
    this.partition = options.partition
    this.directory = options.directory
    this.observer = options.observe === false ? undefined : new LogObserver(env, options)
    this.epochs = epochs
    this.metadata = new PartitionMetadata(env, options.directory)
    this.start = loaded.logStartOffset
    this.committed = loaded.logStartOffset
    this.local = new LocalLog(env, {
      directory: options.directory,
      config: options.config,
      segments: loaded.segments,
      endOffset: loaded.logEndOffset,
      recoveryPoint: Math.max(loaded.recoveryPoint, loaded.logStartOffset),
      hidesFailedAppends: behaviourOf(options.server).hidesFailedAppends,
    })
    this.producers = new LogProducers(env, options.config, this.local, loaded.producers, this.observer)
    this.appender = new LogAppender(this, { local: this.local, config: options.config, observer: this.observer })
  }

  get logStartOffset(): number {
    return this.start
  }

  /** The offset of the next record. */
  get logEndOffset(): number {
    return this.local.endOffset
  }

  get highWatermark(): number {
    return this.committed
  }

  /** Upper bound of reads by read_committed consumers. */
  get lastStableOffset(): number {
    return this.lastStableOffsetFor(this.committed)
  }

  /**
   * The last stable offset according to the high watermark `seen`, which must be the current high watermark; `--defect
   * KAFKA-9807` passes an older value.
   */
  lastStableOffsetFor(seen: number): number {
    const unstable = this.producers.firstUnstableOffset
    return unstable !== undefined && unstable < seen ? Math.max(unstable, this.start) : this.committed
  }

  get recoveryPoint(): number {
    return this.local.recoveryPoint
  }

  get latestEpoch(): number | undefined {
    return this.epochs.latest?.epoch
  }

  get sizeInBytes(): number {
    return this.local.segments.sizeInBytes
  }

  get config(): TopicConfig {
    return this.options.config()
  }

  /** Read-only. */
  get segments(): readonly Segment[] {
    return this.local.segments.all
  }

  /** Sets the high watermark, which may also decrease, limited to the range of the log. Returns the new value. */
  updateHighWatermark(offset: number): number {
    this.committed = Math.min(Math.max(offset, this.start), this.logEndOffset)
    this.producers.onHighWatermark(this.committed)
    this.observer?.stableOffset(this)
    return this.committed
  }

  // ---- append ----

  /**
   * Appends records of a producer, a coordinator or the raft leader: assigns offsets and sets the epoch (and the
   * timestamp, depending on the topic configuration) in a copy. The caller's bytes are not changed.
   * @throws ApiError MESSAGE_TOO_LARGE, CORRUPT_MESSAGE, INVALID_RECORD, INVALID_TIMESTAMP, RECORD_LIST_TOO_LARGE,
   * INVALID_PRODUCER_EPOCH, OUT_OF_ORDER_SEQUENCE_NUMBER, INVALID_TXN_STATE, TRANSACTION_COORDINATOR_FENCED; nothing
   * was appended, and no producer state has changed. After an IndexFailure the batch may be in the log.
   */
  appendAsLeader(records: Uint8Array, leaderEpoch: number, origin: AppendOrigin, proof?: AppendProof): AppendInfo {
    return this.appender.appendAsLeader(records, leaderEpoch, origin, proof)
  }

  /**
   * Appends batches as fetched from the leader, up to the first batch with an epoch above `maxEpoch`.
   * @throws UnexpectedAppendOffset, ApiError CORRUPT_MESSAGE, INVALID_RECORD
   */
  appendAsFollower(records: Uint8Array, maxEpoch: number): AppendInfo {
    return this.appender.appendAsFollower(records, maxEpoch)
  }

  // ---- read ----

  /**
   * Returns a copy of whole batches from one segment, below `endOffset`. Starts with the batch that contains
   * `startOffset`, or the next batch if compaction has removed it. With `minOneMessage` the first batch is returned
   * even if it is larger than `maxBytes`.
   * @throws ApiError OFFSET_OUT_OF_RANGE, CORRUPT_MESSAGE
   */
  read(startOffset: number, maxBytes: number, endOffset: number, minOneMessage: boolean): Uint8Array {
    if (startOffset < this.start || startOffset > this.logEndOffset)
      throw new ApiError(
        ErrorCode.OFFSET_OUT_OF_RANGE,
        `${startOffset} is not in [${this.start}, ${this.logEndOffset}]`,
      )
    return startOffset >= endOffset ? NO_BYTES : this.local.read(startOffset, maxBytes, endOffset, minOneMessage)
  }

  /** Aborted transactions that overlap [from, to), for a read_committed fetch. */
  abortedTransactions(from: number, to: number): AbortedTransaction[] {
    return this.local.abortedTransactions(from, to)
  }

  /**
   * The first record with at least this timestamp. Known issue timestamp-below-log-start: the result may be
   * undefined although a later segment has such a record.
   */
  offsetForTimestamp(timestamp: number): TimestampAndOffset | undefined {
    const found = findTimestamp(this.local.segments, timestamp, this.start)
    // Search every segment: after DeleteRecords, whole segments remain below the log start until retention runs.
    const later = found ?? findTimestamp(this.local.segments, timestamp, this.start, true)
    if (found !== undefined || later === undefined || this.env.fixes.has('timestamp-below-log-start')) return later
    const searched = this.local.segments.all.find(segment => segment.largestTimestamp >= timestamp)!
    this.observer?.timestampHidden(timestamp, searched.baseOffset)
    return undefined
  }

  offsetOfMaxTimestamp(): TimestampAndOffset | undefined {
    return findMaxTimestamp(this.local.segments)
  }

  // ---- leader epochs ----

  /** The end offset of `epoch` in this log, see LeaderEpochCache; undefined when the epoch is unknown. */
  endOffsetForEpoch(epoch: number): EpochAndOffset | undefined {
    return this.epochs.endOffsetFor(epoch, this.logEndOffset)
  }

  epochAt(offset: number): number | undefined {
    return this.epochs.epochAt(offset)
  }

  /** Records the start of a leader's epoch, even if no record is ever appended in it (KIP-101). */
  assignEpochStart(epoch: number, offset: number): void {
    this.epochs.assign(epoch, offset)
  }

  // ---- truncation, log start and cleaning ----

  /** Removes all records from `offset` on, and trims the epoch cache. Returns false if the log ends at or below it. */
  truncateTo(offset: number, reason: TruncationReason): boolean {
    invariant(offset >= 0, `truncation to ${offset}`)
    const previousEnd = this.logEndOffset
    if (offset >= previousEnd) {
      if (!this.env.defects.has('KAFKA-10706')) this.epochs.truncateFromEnd(previousEnd)
      return false
    }
    if (offset < this.local.segments.first.baseOffset) {
      this.truncateFullyAndStartAt(offset)
      return true
    }
    const { highWatermark } = this
    const removed = this.local.truncateTo(offset)
    this.producers.deleteSnapshots(removed)
    this.epochs.truncateFromEnd(offset)
    this.start = Math.min(offset, this.start)
    this.producers.onTruncated(this.start)
    this.updateHighWatermark(highWatermark)
    this.options.onTruncated?.(removed.length > 0)
    this.observer?.truncated({ endOffset: offset, previousEnd, highWatermark, reason })
    return true
  }

  /**
   * Deletes all records; the log continues, empty, at `offset`. Known issue producer-state-behind-log-start: the
   * state of producers with records below `offset` is lost. The `--fix` switch of that name corrects this: the state
   * becomes `producers` (LogProducers#encode of the source replica; default: the state of this log).
   */
  truncateFullyAndStartAt(offset: number, producers?: Uint8Array): void {
    const { highWatermark, logEndOffset: previousEnd, logStartOffset: previous, sizeInBytes: sizeBefore } = this
    const removed = describeSegments(this.segments, this.segments.length, previousEnd)
    this.producers.deleteSnapshots(this.local.truncateFullyAndStartAt(offset))
    this.epochs.clear()
    this.start = offset
    this.producers.onEmptied(offset, producers)
    this.updateHighWatermark(offset)
    this.options.onTruncated?.(true)
    this.observer?.truncated({ endOffset: offset, previousEnd, highWatermark, reason: 'full' })
    this.observer?.startMoved(this, previous, 'full', removed, sizeBefore)
  }

  /**
   * Advances the log start offset (DeleteRecords, or the leader's log start). The next retention round removes the
   * segments below it.
   * @throws ApiError OFFSET_OUT_OF_RANGE when above the high watermark
   */
  maybeIncrementLogStartOffset(offset: number, reason: LogStartReason): boolean {
    if (offset > this.committed)
      throw new ApiError(
        ErrorCode.OFFSET_OUT_OF_RANGE,
        `log start ${offset} above the high watermark ${this.committed}`,
      )
    const previous = this.start
    if (!this.incrementLogStart(offset)) return false
    this.observer?.startMoved(this, previous, reason, [], this.sizeInBytes)
    return true
  }

  /** Runs one retention round; returns the number of segments removed. */
  deleteOldSegments(): number {
    let count = 0
    for (const reason of RETENTION_RULES) {
      const past = segmentsPastRetention(
        {
          segments: this.local.segments,
          logStartOffset: this.start,
          logEndOffset: this.logEndOffset,
          deletableEnd: this.deletableEnd(),
          now: this.env.wallClock(),
          config: this.options.config(),
        },
        reason,
      )
      if (past.length > 0) this.deleteSegments(past, reason)
      count += past.length
    }
    return count
  }

  /** Segments that may contain offsets in [from, to). Read-only. */
  segmentsBetween(from: number, to: number): readonly Segment[] {
    return this.local.segments.between(from, to)
  }

  /** Replaces the original segments by a cleaned segment (UnifiedLog#replaceSegments). */
  replaceSegments(cleaned: Segment, old: readonly Segment[]): void {
    this.producers.deleteSnapshots(this.local.replace(cleaned, old))
  }

  /** Makes the records below `upTo` durable (default: all records) and advances the recovery point. */
  flush(upTo?: number): Task<void> {
    return this.local.flush(upTo, () => this.flushCheckpoints())
  }

  /** Flushes everything for a clean shutdown. */
  *close(): Task<void> {
    unlessIndexFails(() => this.local.segments.active.finish())
    const snapshot = this.producers.takeSnapshot()
    if (snapshot !== undefined) yield* snapshot.fsync()
    yield* this.flush()
    yield* this.flushCheckpoints()
    yield* this.env.disk.syncDirectory(this.directory)
  }

  /** Closes a log that is deleted or replaced by a copy in another directory. LogManager removes the directory. */
  delete(isReplaced = false): void {
    this.epochs.abandon()
    this.metadata.abandon()
    this.local.abandon()
    if (!isReplaced) this.observer?.deleted()
  }

  /** Retention deletes only committed records. */
  private deletableEnd(): number {
    if (this.env.defects.has('KAFKA-5634')) return this.logEndOffset
    return this.committed
  }

  private *flushCheckpoints(): Task<void> {
    yield* this.epochs.flush()
    yield* this.metadata.flush()
  }

  private deleteSegments(past: readonly Segment[], reason: RetentionReason): void {
    const { logStartOffset: previous, sizeInBytes: sizeBefore } = this
    // A log always keeps an active segment, if only an empty one.
    if (past.length === this.segments.length && !unlessIndexFails(() => this.appender.roll())) return
    const removed = describeSegments(this.segments, past.length, this.logEndOffset)
    this.incrementLogStart(this.segments[past.length]!.baseOffset)
    this.local.remove(past)
    this.producers.deleteSnapshots(past)
    // For `log-start`, the advance of the log start has been reported before.
    if (reason !== 'log-start') this.observer?.startMoved(this, previous, reason, removed, sizeBefore)
  }

  private incrementLogStart(offset: number): boolean {
    if (offset <= this.start) return false
    invariant(
      offset <= this.committed || this.env.defects.has('KAFKA-5634'),
      `log start ${offset} above the high watermark ${this.committed}`,
    )
    this.start = offset
    this.local.moveStart(offset)
    if (!this.env.fixes.has('diverged-below-log-start')) this.epochs.truncateFromStart(offset)
    this.producers.onLogStart(offset)
    return true
  }
}
