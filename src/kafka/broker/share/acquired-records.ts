/** The records that a share fetch has acquired in one partition: ranges of offsets, and the batches that hold them. */
import { baseOffsetOf, batchPositions, lastOffsetOf } from '../../protocol/records/record-batch.ts'
import type { AcquiredRange, ShareOffsetRange } from './share-window.ts'

export interface Acquired {
  readonly records: Uint8Array
  readonly ranges: readonly AcquiredRange[]
}

export function offsetsOfBatches(records: Uint8Array): ShareOffsetRange[] {
  return batchPositions(records).map(at => ({
    firstOffset: baseOffsetOf(records, at),
    lastOffset: lastOffsetOf(records, at),
  }))
}

/** Leaves out the batches before the first and behind the last range (ShareFetchUtils#maybeSliceFetchRecords). */
export function sliceToRanges(records: Uint8Array, ranges: readonly AcquiredRange[]): Acquired {
  const positions = batchPositions(records)
  const start = positions.find(at => lastOffsetOf(records, at) >= ranges[0]!.firstOffset)
  const end = positions.find(at => baseOffsetOf(records, at) > ranges.at(-1)!.lastOffset)
  return { records: records.subarray(start, end), ranges }
}

/** What is left of `range` without the offsets of `removed`. */
export function cutRange(range: AcquiredRange, removed: ShareOffsetRange): AcquiredRange[] {
  if (removed.lastOffset < range.firstOffset || removed.firstOffset > range.lastOffset) return [range]
  return [
    { ...range, lastOffset: removed.firstOffset - 1 },
    { ...range, firstOffset: removed.lastOffset + 1 },
  ].filter(({ firstOffset, lastOffset }) => firstOffset <= lastOffset)
}
