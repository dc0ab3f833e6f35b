/**
 * The part of a log that can be cleaned, and its priority (LogCleanerManager#cleanableOffsets, LogToClean).
 *
 * Everything below the checkpoint of the last cleaning is clean. Above it, whole segments are cleaned, up to the first
 * segment that is active, extends beyond the last stable offset (which is never above the high watermark), or contains
 * a record younger than `min.compaction.lag.ms`.
 */
import type { Millis } from '../../../base/time.ts'
import type { Log } from '../log.ts'
import type { Segment } from '../segment.ts'

export interface LogToClean {
  readonly log: Log
  /**
   * The high watermark when the range was determined. A follower's high watermark may decrease later, after its leader
   * restarted, but the records stay committed.
   */
  readonly highWatermark: number
  readonly lastStableOffset: number
  readonly firstDirtyOffset: number
  /** Base offset of the first segment that must not be cleaned. */
  readonly firstUncleanableOffset: number
  /** The checkpoint was beyond the log end or below the log start. */
  readonly isCheckpointInvalid: boolean
  readonly cleanableBytes: number
  readonly totalBytes: number
  /** Share of `cleanableBytes` in `totalBytes`. */
  readonly cleanableRatio: number
  /** A record has been dirty for longer than `max.compaction.lag.ms`. */
  readonly isOverdue: boolean
}

export function logToClean(log: Log, checkpoint: number | undefined, now: Millis): LogToClean {
  const { logStartOffset } = log
  const from = checkpoint ?? logStartOffset
  const isCheckpointInvalid = from < logStartOffset || from > log.logEndOffset
  const firstDirtyOffset = isCheckpointInvalid ? logStartOffset : from
  const firstUncleanableOffset = segmentStart(
    log,
    Math.max(firstDirtyOffset, firstUncleanable(log, firstDirtyOffset, now)),
  )
  // All segments before the first dirty offset; -1 is below the base offset of every segment.
  const cleanBytes = bytesOf(log.segmentsBetween(-1, firstDirtyOffset))
  const cleanableBytes = bytesOf(
    log.segmentsBetween(Math.min(firstDirtyOffset, firstUncleanableOffset), firstUncleanableOffset),
  )
  const totalBytes = cleanBytes + cleanableBytes
  return {
    log,
    highWatermark: log.highWatermark,
    lastStableOffset: log.lastStableOffset,
    firstDirtyOffset,
    firstUncleanableOffset,
    isCheckpointInvalid,
    cleanableBytes,
    totalBytes,
    cleanableRatio: totalBytes === 0 ? 0 : cleanableBytes / totalBytes,
    isOverdue: isOverdue(log, firstDirtyOffset, now),
  }
}

/** True if the dirty ratio is high enough, or the log is overdue and has segments that can be cleaned. */
export function isWorthCleaning({ log, isOverdue, cleanableBytes, cleanableRatio, totalBytes }: LogToClean): boolean {
  return totalBytes > 0 && ((isOverdue && cleanableBytes > 0) || cleanableRatio > log.config.minCleanableDirtyRatio)
}

function firstUncleanable(log: Log, firstDirtyOffset: number, now: Millis): number {
  const { minCompactionLagMs } = log.config
  const bound = Math.min(log.lastStableOffset, log.segments.at(-1)!.baseOffset)
  if (minCompactionLagMs <= 0) return bound
  const young = inactiveFrom(log, firstDirtyOffset).find(segment => segment.largestTimestamp > now - minCompactionLagMs)
  return young === undefined ? bound : Math.min(bound, young.baseOffset)
}

function isOverdue(log: Log, firstDirtyOffset: number, now: Millis): boolean {
  const cleanUntil = now - log.config.maxCompactionLagMs
  return inactiveFrom(log, firstDirtyOffset).some(
    ({ firstBatchTimestamp: first }) => first !== undefined && first > 0 && first < cleanUntil,
  )
}

/** Base offset of the segment that contains `offset`. */
function segmentStart(log: Log, offset: number): number {
  return inactiveFrom(log, offset)[0]?.baseOffset ?? log.segments.at(-1)!.baseOffset
}

/** Inactive segments, starting with the segment that contains `offset`. */
function inactiveFrom(log: Log, offset: number): readonly Segment[] {
  const active = log.segments.at(-1)!.baseOffset
  return offset > active ? [] : log.segmentsBetween(offset, active)
}

function bytesOf(segments: readonly Segment[]): number {
  let bytes = 0
  for (const { size } of segments) bytes += size
  return bytes
}
