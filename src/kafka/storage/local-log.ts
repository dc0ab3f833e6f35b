/**
 * The segments of a log as one sequence of batches (Kafka's LocalLog), with its end offset and its recovery point.
 * Leader epochs, producers and the high watermark are added by `Log`.
 */
import type { Task } from '../../base/task.ts'
import type { TopicConfig } from '../../config/topic.ts'
import type { Env } from '../../simulator/api/env.ts'
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type { AbortedTransaction } from './producers/abort-index.ts'
import type { BatchHeader } from './batch-header.ts'
import { SWAP_SUFFIX } from './file-names.ts'
import { IndexFailure, type IndexWrites } from './index-failure.ts'
import { MAX_RELATIVE_OFFSET, Segment } from './segment.ts'
import type { SegmentList } from './segment-list.ts'

const NO_BYTES = new Uint8Array(0)

export interface LocalLogOptions {
  readonly directory: string
  readonly config: () => TopicConfig
  readonly segments: SegmentList
  readonly endOffset: number
  readonly recoveryPoint: number
  /** False in older revisions of the cluster. */
  readonly hidesFailedAppends: boolean
}

export class LocalLog {
  readonly segments: SegmentList
  /** The offset of the next record. */
  private end: number
  /**
   * Where the log ends in the active segment, if a failed append has left batches after that. Readers get them only once
   * the log end has been set again (LocalLog#nextOffsetMetadata).
   */
  private endPosition: number | undefined = undefined
  /** All records below this offset are durable. */
  private durableEnd: number
  private readonly hidesFailedAppends: boolean
  private readonly env: Env
  private readonly directory: string
  private readonly config: () => TopicConfig
  /**
   * Number of truncations; `abandon` counts as one, too. A flush compares it before and after, so that it does not
   * advance the recovery point across a truncation.
   */
  private truncations = 0

  constructor(env: Env, o: LocalLogOptions) {
    this.env = env
    this.directory = o.directory
    this.config = o.config
    this.segments = o.segments
    this.hidesFailedAppends = o.hidesFailedAppends
    this.end = o.endOffset
    this.durableEnd = o.recoveryPoint
  }

  get endOffset(): number {
    return this.end
  }

  /** Aborted transactions that overlap [from, to). */
  abortedTransactions(from: number, to: number): AbortedTransaction[] {
    const found: AbortedTransaction[] = []
    for (const segment of this.segments.between(from, Number.MAX_SAFE_INTEGER)) {
      if (segment.abortIndex.collect(from, to, found)) break
    }
    return found
  }

  get recoveryPoint(): number {
    return this.durableEnd
  }

  /** See Log#read; the caller has validated the range. */
  read(startOffset: number, maxBytes: number, endOffset: number, minOneMessage: boolean): Uint8Array {
    let segment = this.segments.floor(startOffset)
    while (segment !== undefined && segment.baseOffset < endOffset) {
      const next = this.segments.after(segment)
      const isWhole = endOffset >= (next === undefined ? this.end : next.baseOffset)
      const size = next === undefined ? (this.endPosition ?? segment.size) : segment.size
      const endPosition = isWhole ? size : (segment.positionOf(endOffset) ?? size)
      const bytes = segment.read(startOffset, maxBytes, endPosition, minOneMessage)
      if (bytes !== undefined) return bytes
      if (segment.hasDamagedLengthFrom(startOffset))
        throw new ApiError(ErrorCode.CORRUPT_MESSAGE, `a batch length in ${segment.log.path} is too small`)
      segment = next
    }
    return NO_BYTES
  }

  /** True if these batches must go into a new segment. */
  shouldRoll(size: number, headers: readonly BatchHeader[]): boolean {
    return this.segments.active.shouldRoll(size, headers.at(-1)!.lastOffset, youngest(headers).maxTimestamp)
  }

  /** @throws IndexFailure; the batches are then in the segment, beyond the log end (LocalLog#append) */
  append(bytes: Uint8Array, headers: readonly BatchHeader[], writes: IndexWrites | undefined): void {
    const { lastOffset } = headers.at(-1)!
    const { active } = this.segments
    if (this.hidesFailedAppends) this.endPosition ??= active.size
    active.append(bytes, lastOffset, writes)
    this.endPosition = undefined
    this.end = lastOffset + 1
  }

  /**
   * Finishes the active segment and starts a new one. Returns false if the active segment is empty and starts where the
   * new one would. `first`: offset of the next batch; absent: the segment starts at the log end, because retention
   * removes all others.
   *
   * Unlike Kafka, a segment for a batch starts right after the last batch of the previous segment: recovery treats a
   * gap between segments as lost records (see LogLoader). Compaction can leave a gap before the next batch of a
   * follower, and also before the log end, if the log was truncated to a removed offset.
   *
   * If `first` is too far from there for one segment, the new segment starts at `first`. This happens only if the disk
   * of the leader is corrupt.
   * @throws IndexFailure when a failed append has left batches that are in the way
   */
  roll(first?: number): boolean {
    const { active } = this.segments
    const isDamaged = active.hasDamagedLengthFrom(this.end)
    const adjacent = first === undefined || isDamaged ? this.end : Math.min(this.end, active.nextOffset())
    const offset = first !== undefined && first - adjacent > MAX_RELATIVE_OFFSET ? first : adjacent
    if (active.baseOffset === offset) {
      if (active.size > 0) throw new IndexFailure(`a segment at ${offset} exists and is not empty`)
      return false
    }
    active.finish()
    this.openSegment(offset)
    return true
  }

  /**
   * Removes all records from `offset` on, which must be in the log. Returns the segments that were removed completely.
   */
  truncateTo(offset: number): readonly Segment[] {
    const removed = this.segments.all.filter(segment => segment.baseOffset > offset)
    this.remove(removed)
    this.segments.active.truncateTo(offset)
    this.moveEnd(offset)
    return removed
  }

  /** Removes all records; the log continues at `offset`. Returns the removed segments. */
  truncateFullyAndStartAt(offset: number): readonly Segment[] {
    const removed = [...this.segments.all]
    this.remove(removed)
    this.openSegment(offset)
    this.moveEnd(offset)
    return removed
  }

  remove(segments: readonly Segment[]): void {
    for (const segment of segments) {
      this.segments.remove(segment)
      segment.deleteLater()
    }
  }

  /**
   * Replaces segments by the cleaned segment, which must be durable. The order of the renames makes this safe in a
   * crash (LocalLog#replaceSegments); finish-swaps.ts completes the replacement after a restart. Returns the removed
   * segments, except the segment with the same base offset.
   */
  replace(cleaned: Segment, old: readonly Segment[]): readonly Segment[] {
    const present = old.filter(segment => this.segments.all.includes(segment))
    cleaned.changeEnding(SWAP_SUFFIX)
    this.remove(present)
    this.segments.add(cleaned)
    cleaned.changeEnding('')
    return present.filter(({ baseOffset }) => baseOffset !== cleaned.baseOffset)
  }

  /** Records below the log start need not be durable, so the recovery point is at least the log start. */
  moveStart(offset: number): void {
    this.durableEnd = Math.max(this.durableEnd, offset)
  }

  /** Prevents flushes in progress from advancing the recovery point. */
  abandon(): void {
    this.truncations++
  }

  /**
   * Makes records below `upTo` durable and advances the recovery point. By default, flushes the whole log, including
   * the directory entries of empty files. `before` runs when the segments are durable, just before the recovery point
   * advances.
   */
  *flush(upTo: number | undefined, before: () => Task<void>): Task<void> {
    const end = Math.min(upTo ?? this.end, this.end)
    const bound = upTo === undefined ? end + 1 : end
    if (bound <= this.durableEnd) return
    const { truncations } = this
    const from = this.durableEnd
    const segments = this.segments.between(from, bound)
    for (const segment of segments) yield* segment.flush()
    if (segments.some(segment => segment.baseOffset >= from)) yield* this.env.disk.syncDirectory(this.directory)
    yield* before()
    // After a truncation during the flush, the recovery point stays as it is. In Kafka it may then lie beyond the
    // flushed records.
    if (truncations === this.truncations && end > this.durableEnd) this.durableEnd = end
  }

  private openSegment(baseOffset: number): void {
    Segment.removeFiles(this.env, this.directory, baseOffset)
    this.segments.add(new Segment(this.env, this.directory, baseOffset, this.config))
    this.endPosition = undefined
  }

  private moveEnd(offset: number): void {
    this.end = offset
    this.endPosition = undefined
    this.durableEnd = Math.min(this.durableEnd, offset)
    this.truncations++
    this.env.spawn('truncate-flush', this.flushTruncation(this.segments.active))
  }

  /**
   * Makes a truncation durable. A journaling file system commits a file's new size within seconds, but the simulated
   * disk never does so without fsync.
   */
  private *flushTruncation(truncated: Segment): Task<void> {
    yield* truncated.log.fsync()
    yield* this.env.disk.syncDirectory(this.directory)
  }
}

/** The batch with the largest timestamp. */
function youngest(headers: readonly BatchHeader[]): BatchHeader {
  let found = headers[0]!
  for (const header of headers) if (header.maxTimestamp > found.maxTimestamp) found = header
  return found
}
