/**
 * One segment of a log: a file of whole batches, and its indexes (Kafka's LogSegment). Offsets increase and are at or
 * above the base offset. The position of a batch is found with the offset index and a short scan.
 */
import { invariant } from '../../base/assert.ts'
import type { Task } from '../../base/task.ts'
import type { TopicConfig } from '../../config/topic.ts'
import type { File } from '../../simulator/api/disk.ts'
import type { Env } from '../../simulator/api/env.ts'
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'
import {
  batchSizeOf,
  isWholeBatchAt,
  lastOffsetOf,
  leaderEpochOf,
  maxTimestampOf,
  SMALLEST_BATCH,
} from '../protocol/records/record-batch.ts'
import { type AbortedTransaction, AbortIndex } from './producers/abort-index.ts'
import {
  ABORT_INDEX_SUFFIX,
  CLEANED_SUFFIX,
  DELETED_SUFFIX,
  LOG_SUFFIX,
  OFFSET_INDEX_SUFFIX,
  offsetFileName,
  TIME_INDEX_SUFFIX,
} from './file-names.ts'
import type { IndexWrites } from './index-failure.ts'
import { OffsetIndex } from './offset-index.ts'
import { TimeIndex } from './time-index.ts'
import type { TimestampOffset } from './time-index.ts'

const SUFFIXES = [LOG_SUFFIX, OFFSET_INDEX_SUFFIX, TIME_INDEX_SUFFIX, ABORT_INDEX_SUFFIX]
/** Indexes store offsets relative to the base offset, in 4 bytes. */
export const MAX_RELATIVE_OFFSET = 0x7fffffff

/** The cleaner leaves the active segment alone, so `max.compaction.lag.ms` also limits its age (LogConfig). */
function maxSegmentMs({ cleanupPolicy, segmentMs, maxCompactionLagMs }: TopicConfig): number {
  return cleanupPolicy.includes('compact') ? Math.min(segmentMs, maxCompactionLagMs) : segmentMs
}

export class Segment {
  readonly baseOffset: number
  readonly log: File
  readonly offsetIndex: OffsetIndex
  readonly timeIndex: TimeIndex
  readonly abortIndex: AbortIndex
  /** True if an index was missing, torn or inconsistent when the segment was opened. */
  readonly needsRecovery: boolean
  private readonly env: Env
  private readonly directory: string
  private readonly config: () => TopicConfig
  /** Additional suffix of the file names: `.cleaned` or `.swap` during cleaning, otherwise empty. */
  private ending: string
  private created: number
  private largest: TimestampOffset
  private firstTimestamp: number | undefined = undefined
  private bytesSinceIndexEntry = 0

  constructor(env: Env, directory: string, baseOffset: number, config: () => TopicConfig, ending = '') {
    this.env = env
    this.directory = directory
    this.ending = ending
    this.baseOffset = baseOffset
    this.config = config
    this.created = env.wallClock()
    const maxIndexSize = config().segmentIndexBytes
    const existed = env.disk.exists(this.path(LOG_SUFFIX))
    const wasIndexed = env.disk.exists(this.path(OFFSET_INDEX_SUFFIX)) && env.disk.exists(this.path(TIME_INDEX_SUFFIX))
    this.log = env.disk.open(this.path(LOG_SUFFIX))
    this.offsetIndex = new OffsetIndex(env, this.path(OFFSET_INDEX_SUFFIX), baseOffset, maxIndexSize)
    this.timeIndex = new TimeIndex(env, this.path(TIME_INDEX_SUFFIX), baseOffset, maxIndexSize)
    this.abortIndex = new AbortIndex(env, this.path(ABORT_INDEX_SUFFIX))
    this.needsRecovery =
      (existed && !wasIndexed) ||
      this.offsetIndex.lastPosition > this.log.size ||
      this.offsetIndex.isCorrupt ||
      this.timeIndex.isCorrupt ||
      this.abortIndex.isCorrupt
    this.largest = this.timeIndex.last
  }

  /** Creates an empty segment that the cleaner fills (UnifiedLog#createNewCleanedSegment). */
  static forCleaning(env: Env, directory: string, baseOffset: number, config: () => TopicConfig): Segment {
    Segment.removeFiles(env, directory, baseOffset, CLEANED_SUFFIX)
    return new Segment(env, directory, baseOffset, config, CLEANED_SUFFIX)
  }

  get size(): number {
    return this.log.size
  }

  /** Largest timestamp in the segment; -1 when there is none. */
  get maxTimestamp(): number {
    return this.largest.timestamp
  }

  /** Last offset of the batch with the largest timestamp. */
  get offsetOfMaxTimestamp(): number {
    return this.largest.offset
  }

  /** Largest timestamp of the first batch; undefined when there is none. */
  get firstBatchTimestamp(): number | undefined {
    if (this.firstTimestamp === undefined && this.size > 0) this.firstTimestamp = maxTimestampOf(this.log.view(), 0)
    return this.firstTimestamp
  }

  /** For retention and searches. Without timestamps in the records, it is the modification time of the file. */
  get largestTimestamp(): number {
    return this.largest.timestamp >= 0 ? this.largest.timestamp : this.log.modifiedAt
  }

  /** True if a batch with this timestamp must go into a new segment because of segment.ms. */
  isTooOld(maxTimestamp: number): boolean {
    return this.size > 0 && this.timeWaitedForRoll(maxTimestamp) > maxSegmentMs(this.config())
  }

  /** True if `size` bytes up to `lastOffset` must go into a new segment. */
  shouldRoll(size: number, lastOffset: number, maxTimestamp: number): boolean {
    const config = this.config()
    return (
      this.size > config.segmentBytes - size ||
      this.isTooOld(maxTimestamp) ||
      this.offsetIndex.isFull ||
      this.timeIndex.isFull ||
      lastOffset - this.baseOffset > MAX_RELATIVE_OFFSET
    )
  }

  /**
   * Appends whole batches, which end at `lastOffset`. Each of them may get an index entry.
   * @throws ApiError UNKNOWN_SERVER_ERROR when the offsets are too far apart for one segment
   * (LogSegmentOffsetOverflowException). Only a follower can get such batches, from a leader with a corrupt disk.
   * @throws IndexFailure; all batches are then in the file
   */
  append(bytes: Uint8Array, lastOffset: number, writes?: IndexWrites): void {
    invariant(lastOffset >= this.baseOffset, `offset ${lastOffset} does not fit the segment at ${this.baseOffset}`)
    if (lastOffset - this.baseOffset > MAX_RELATIVE_OFFSET)
      throw new ApiError(
        ErrorCode.UNKNOWN_SERVER_ERROR,
        `offset ${lastOffset} is too far from the base offset ${this.baseOffset} of the segment`,
      )
    const position = this.size
    this.log.append(bytes)
    const interval = this.env.buggify.has('index-every-batch') ? 0 : this.config().indexIntervalBytes
    for (let at = 0; isWholeBatchAt(bytes, at); at += batchSizeOf(bytes, at)) {
      const last = lastOffsetOf(bytes, at)
      this.noteTimestamp(maxTimestampOf(bytes, at), last)
      if (this.bytesSinceIndexEntry > interval) {
        this.addIndexEntries(last, position + at, writes)
        this.bytesSinceIndexEntry = 0
      }
      this.bytesSinceIndexEntry += batchSizeOf(bytes, at)
    }
  }

  /** Updates the largest timestamp. Also used when the indexes are rebuilt. */
  noteTimestamp(timestamp: number, offset: number): void {
    if (timestamp > this.largest.timestamp) this.largest = { timestamp, offset }
  }

  addIndexEntries(lastOffset: number, position: number, writes?: IndexWrites): void {
    if (writes && this.offsetIndex.isFull) return writes.overflow('offset', this.path(OFFSET_INDEX_SUFFIX), lastOffset)
    writes?.attempt('offset', this.path(OFFSET_INDEX_SUFFIX), lastOffset)
    this.offsetIndex.append(lastOffset, position)
    // TimeIndex#maybeAppend checks for room before it compares the timestamps.
    if (writes && this.timeIndex.isFull) return writes.overflow('time', this.path(TIME_INDEX_SUFFIX), lastOffset)
    if (this.largest.timestamp <= this.timeIndex.last.timestamp) return
    writes?.attempt('time', this.path(TIME_INDEX_SUFFIX), lastOffset)
    this.timeIndex.maybeAppend(this.largest.timestamp, this.largest.offset)
  }

  /** @throws IndexFailure */
  addAborted(aborted: AbortedTransaction, writes: IndexWrites | undefined): void {
    writes?.attempt('transaction', this.path(ABORT_INDEX_SUFFIX), aborted.lastOffset)
    this.abortIndex.append(aborted)
  }

  /** Position of the first batch that ends at or beyond `offset`; undefined when there is none. */
  positionOf(offset: number): number | undefined {
    const bytes = this.log.view()
    let at = this.offsetIndex.positionBefore(offset)
    for (; isWholeBatchAt(bytes, at); at += batchSizeOf(bytes, at)) {
      if (lastOffsetOf(bytes, at) >= offset) return at
    }
    return undefined
  }

  /** True if a scan from the index entry of `offset` ends at a batch with too small a length (FileLogInputStream). */
  hasDamagedLengthFrom(offset: number): boolean {
    const bytes = this.log.view()
    let at = this.offsetIndex.positionBefore(offset)
    while (isWholeBatchAt(bytes, at)) at += batchSizeOf(bytes, at)
    return at + SMALLEST_BATCH <= bytes.length && batchSizeOf(bytes, at) < SMALLEST_BATCH
  }

  /**
   * Returns a copy of whole batches, starting with the batch that contains `startOffset`: as many as fit into
   * `maxBytes` and end before `endPosition`, with `minOneMessage` at least one batch. Returns undefined when the
   * segment ends before `startOffset`.
   */
  read(startOffset: number, maxBytes: number, endPosition: number, minOneMessage: boolean): Uint8Array | undefined {
    const start = this.positionOf(startOffset)
    if (start === undefined) return undefined
    const limit = start + maxBytes
    let end = endPosition
    if (end > limit) {
      // Return only whole batches. A real broker may also return an incomplete last batch, which the client drops.
      const bytes = this.log.view()
      end = Math.max(start, this.offsetIndex.floorPosition(limit))
      while (isWholeBatchAt(bytes, end, endPosition)) {
        const next = end + batchSizeOf(bytes, end)
        if (next > limit && !(minOneMessage && end === start)) break
        end = next
      }
    }
    return this.log.read(start, Math.max(0, end - start))
  }

  /** The offset after the last batch; the base offset when the segment is empty. */
  nextOffset(): number {
    const bytes = this.log.view()
    let next = this.baseOffset
    let at = this.offsetIndex.floorPosition(bytes.length)
    for (; isWholeBatchAt(bytes, at); at += batchSizeOf(bytes, at)) next = lastOffsetOf(bytes, at) + 1
    return next
  }

  /** The leader epoch of the last batch; undefined when the segment is empty. */
  lastEpoch(): number | undefined {
    const bytes = this.log.view()
    let epoch: number | undefined
    let at = this.offsetIndex.floorPosition(bytes.length)
    for (; isWholeBatchAt(bytes, at); at += batchSizeOf(bytes, at)) epoch = leaderEpochOf(bytes, at)
    return epoch
  }

  /**
   * Truncates the segment, starting with the batch that contains `offset`. Returns the number of bytes removed.
   */
  truncateTo(offset: number): number {
    const position = this.positionOf(offset)
    this.offsetIndex.truncateTo(offset)
    this.timeIndex.truncateTo(offset)
    this.abortIndex.truncateTo(offset)
    const removed = position === undefined ? 0 : this.size - position
    if (position !== undefined) this.log.truncate(position)
    if (this.size === 0) {
      this.created = this.env.wallClock()
      this.firstTimestamp = undefined
    }
    this.bytesSinceIndexEntry = 0
    if (this.largest.timestamp >= 0) this.largest = this.findLargestTimestamp()
    return removed
  }

  /** Truncates the segment at a byte position, the end of the intact batches found by recovery. */
  truncateToPosition(position: number): void {
    if (position < this.size) this.log.truncate(position)
  }

  /** Clears the indexes before they are rebuilt. */
  resetIndexes(): void {
    this.offsetIndex.reset()
    this.timeIndex.reset()
    this.abortIndex.reset()
    this.largest = { timestamp: -1, offset: this.baseOffset }
    this.firstTimestamp = undefined
  }

  /** Adds the last time index entry when the segment stops growing (LogSegment#onBecomeInactiveSegment). */
  finish(): void {
    this.timeIndex.maybeAppend(this.largest.timestamp, this.largest.offset)
  }

  *flush(): Task<void> {
    yield* this.log.fsync()
    yield* this.offsetIndex.flush()
    yield* this.timeIndex.flush()
    yield* this.abortIndex.flush()
  }

  /** Renames the files to `.deleted` now and removes them after `file.delete.delay.ms`. */
  deleteLater(): void {
    const { disk } = this.env
    const names = SUFFIXES.map(suffix => this.path(suffix)).filter(path => disk.exists(path))
    for (const path of names) disk.rename(path, path + DELETED_SUFFIX)
    this.env.timer(this.config().fileDeleteDelayMs * 1000, () => {
      for (const path of names) disk.remove(path + DELETED_SUFFIX)
    })
  }

  /**
   * Renames the files one by one, in Kafka's order (LogSegment#changeFileSuffixes). The cleaner changes `.cleaned` to
   * `.swap`, and then removes the suffix.
   */
  changeEnding(ending: string): void {
    const { disk } = this.env
    for (const suffix of SUFFIXES) {
      const from = this.path(suffix)
      if (disk.exists(from)) disk.rename(from, `${this.directory}/${offsetFileName(this.baseOffset, suffix)}${ending}`)
    }
    this.ending = ending
    this.abortIndex.moved(this.path(ABORT_INDEX_SUFFIX))
  }

  /** Removes files with this name that remain from before a restart or a truncation. */
  static removeFiles(env: Env, directory: string, baseOffset: number, ending = ''): void {
    for (const suffix of SUFFIXES) env.disk.remove(`${directory}/${offsetFileName(baseOffset, suffix)}${ending}`)
  }

  private path(suffix: string): string {
    return `${this.directory}/${offsetFileName(this.baseOffset, suffix)}${this.ending}`
  }

  /**
   * Uses the record timestamps if the first batch has one, otherwise the time since the segment was created.
   */
  private timeWaitedForRoll(maxTimestamp: number): number {
    const first = this.firstBatchTimestamp ?? -1
    return first >= 0 ? maxTimestamp - first : this.env.wallClock() - this.created
  }

  private findLargestTimestamp(): TimestampOffset {
    let largest = this.timeIndex.last
    const bytes = this.log.view()
    let at = this.offsetIndex.positionBefore(largest.offset)
    for (; isWholeBatchAt(bytes, at); at += batchSizeOf(bytes, at)) {
      const timestamp = maxTimestampOf(bytes, at)
      if (timestamp > largest.timestamp) largest = { timestamp, offset: lastOffsetOf(bytes, at) }
    }
    return largest
  }
}
