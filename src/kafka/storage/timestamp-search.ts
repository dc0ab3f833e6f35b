/**
 * Finds offsets by timestamp for ListOffsets (LogSegment#findOffsetByTimestamp, UnifiedLog#fetchOffsetByTimestamp).
 */
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'
import {
  batchSizeOf,
  isWholeBatchAt,
  lastOffsetOf,
  leaderEpochOf,
  maxTimestampOf,
  readRecords,
} from '../protocol/records/record-batch.ts'
import { DecodeError } from '../protocol/wire.ts'
import type { Segment } from './segment.ts'
import type { SegmentList } from './segment-list.ts'

export interface TimestampAndOffset {
  readonly offset: number
  readonly timestamp: number
  readonly leaderEpoch: number
}

/**
 * Returns the first record at or beyond `startOffset` with at least `timestamp`.
 *
 * Known issue timestamp-below-log-start: Kafka searches only the first segment with such a timestamp. If that
 * record is below `startOffset` or was compacted, later segments are not searched (UnifiedLog#searchOffsetInLocalLog).
 * With `inEverySegment` they are searched, too.
 */
export function findTimestamp(
  segments: SegmentList,
  timestamp: number,
  startOffset: number,
  inEverySegment = false,
): TimestampAndOffset | undefined {
  for (const segment of segments.all) {
    if (segment.largestTimestamp < timestamp) continue
    const from = Math.max(segment.timeIndex.lookup(timestamp).offset, startOffset)
    const found = firstRecord(segment, segment.offsetIndex.positionBefore(from), timestamp, startOffset)
    if (found !== undefined || !inEverySegment) return found
  }
  return undefined
}

/** The first record with the largest timestamp in the log; undefined when no record has a timestamp. */
export function findMaxTimestamp(segments: SegmentList): TimestampAndOffset | undefined {
  let found = segments.first
  for (const segment of segments.all) if (segment.maxTimestamp > found.maxTimestamp) found = segment
  if (found.maxTimestamp < 0) return undefined
  return firstRecord(found, found.offsetIndex.positionBefore(found.offsetOfMaxTimestamp), found.maxTimestamp, 0)
}

/**
 * Reads do not check CRCs, so a corrupt disk may cause a decoding error here. The client gets INVALID_RECORD
 * (InvalidRecordException).
 */
function recordsOf(bytes: Uint8Array, at: number): ReturnType<typeof readRecords> {
  try {
    return readRecords(bytes, at)
  } catch (error) {
    throw error instanceof DecodeError ? new ApiError(ErrorCode.INVALID_RECORD, error.message) : error
  }
}

function firstRecord(
  segment: Segment,
  position: number,
  timestamp: number,
  startOffset: number,
): TimestampAndOffset | undefined {
  const bytes = segment.log.view()
  for (let at = position; isWholeBatchAt(bytes, at); at += batchSizeOf(bytes, at)) {
    if (maxTimestampOf(bytes, at) < timestamp || lastOffsetOf(bytes, at) < startOffset) continue
    for (const record of recordsOf(bytes, at)) {
      if (record.timestamp >= timestamp && record.offset >= startOffset) {
        return { offset: record.offset, timestamp: record.timestamp, leaderEpoch: leaderEpochOf(bytes, at) }
      }
    }
  }
  return undefined
}
