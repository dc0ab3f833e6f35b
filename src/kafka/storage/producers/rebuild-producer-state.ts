/**
 * Updates the producer state to an offset of the log: loads the newest usable snapshot at or below it, then reads the
 * log from there (UnifiedLog#rebuildProducerState). Used when a log is loaded and after every truncation.
 */
import type { Env } from '../../../simulator/api/env.ts'
import { batchSizeOf, isTransactionalOf, isWholeBatchAt } from '../../protocol/records/record-batch.ts'
import { readBatchHeader } from '../batch-header.ts'
import { encodeSnapshot, producersBelow, producersToBeFetched } from './producer-snapshot.ts'
import type { ProducerState } from './producer-state.ts'
import type { Segment } from '../segment.ts'
import type { SegmentList } from '../segment-list.ts'

export interface RebuildRange {
  readonly logStartOffset: number
  /** The rebuilt state covers all records below this offset. */
  readonly endOffset: number
  /** True if the log was closed in a clean shutdown and has not changed since then. */
  readonly cleanShutdown: boolean
}

/** Returns the offset from which the log was not read because the state was empty; otherwise undefined. */
export function rebuildProducerState(
  env: Env,
  producers: ProducerState,
  segments: SegmentList,
  range: RebuildRange,
): number | undefined {
  const { endOffset, cleanShutdown } = range
  const logStartOffset = firstOffsetToRead(env, segments, range)
  // As in Kafka, the last two segments get snapshots, so that later truncations need not read more of the log.
  const snapshotAt = [...segments.all.slice(-2).map(segment => segment.baseOffset), endOffset]
  const snapshot = (): void => takeSnapshot(env, producers)
  if (cleanShutdown && producers.snapshots.latest === undefined) {
    // A clean shutdown writes a snapshot unless the log has no records, so nothing need be read here.
    // Known issue failed-index-loses-abort: there is no snapshot either if the only append has failed at the index.
    for (const offset of snapshotAt) {
      producers.mapEndOffset = offset
      snapshot()
    }
    return undefined
  }
  // If a state that covers `endOffset` has no producers, Kafka does not read the log below. Known issue
  // empty-state-skips-replay: an expired producer may have a transaction there that is open at `endOffset`.
  const wasEmpty =
    producers.isEmpty && producers.mapEndOffset >= endOffset && !env.fixes.has('empty-state-skips-replay')
  producers.truncateAndReload(logStartOffset, endOffset)
  const skippedFrom = wasEmpty ? producers.mapEndOffset : undefined
  if (!wasEmpty && endOffset > producers.mapEndOffset) {
    for (const segment of segments.between(producers.mapEndOffset, endOffset)) {
      const from = Math.max(segment.baseOffset, producers.mapEndOffset, logStartOffset)
      producers.mapEndOffset = from
      if (snapshotAt.includes(segment.baseOffset)) snapshot()
      replaySegment(producers, segment, from, endOffset)
    }
  }
  producers.mapEndOffset = endOffset
  snapshot()
  return skippedFrom
}

/** Does the segment have a batch of a transaction at or beyond `from`? */
export function hasTransactionalBatch(segment: Segment, from: number): boolean {
  const bytes = segment.log.view()
  for (let at = segment.positionOf(from) ?? bytes.length; isWholeBatchAt(bytes, at); at += batchSizeOf(bytes, at))
    if (isTransactionalOf(bytes, at)) return true
  return false
}

/**
 * Known issue producer-state-behind-log-start: Kafka skips the batches below the log start, even if a segment still
 * contains them and no snapshot does. The fix reads them too.
 */
function firstOffsetToRead(env: Env, segments: SegmentList, { logStartOffset, endOffset }: RebuildRange): number {
  if (!env.fixes.has('producer-state-behind-log-start')) return logStartOffset
  return Math.min(logStartOffset, segments.all[0]?.baseOffset ?? endOffset)
}

/**
 * Resets the producer state of a log that restarts, empty, at `offset`. `snapshot`: the producer state that the log had
 * before, or that of the replica from which it is copied. Known issue producer-state-behind-log-start: Kafka
 * forgets all producers, and this function notes the producers with batches below `offset`, so that the log can report
 * them. The fix of this name corrects it: the new state keeps these producers.
 */
export function beginProducerState(env: Env, producers: ProducerState, offset: number, snapshot: Uint8Array): void {
  const earlier = producersBelow(offset, snapshot)
  if (!env.fixes.has('producer-state-behind-log-start')) {
    producers.truncateFullyAndStartAt(offset)
    for (const { producerId, batches } of earlier) if (batches.length > 0) producers.lost.below(producerId)
    return
  }
  const kept = [...earlier, ...producersToBeFetched(offset, snapshot, encodeSnapshot(producers.producers, true))]
  producers.truncateFullyAndStartAt(offset, kept)
  if (kept.length > 0) takeSnapshot(env, producers)
}

function takeSnapshot(env: Env, producers: ProducerState): void {
  const file = producers.takeSnapshot()
  if (file !== undefined) env.spawn('snapshot-flush', file.fsync())
}

function replaySegment(producers: ProducerState, segment: Segment, from: number, endOffset: number): void {
  const bytes = segment.log.view()
  const end = segment.positionOf(endOffset) ?? bytes.length
  for (let at = segment.positionOf(from) ?? end; at < end && isWholeBatchAt(bytes, at); at += batchSizeOf(bytes, at)) {
    const completed = producers.replay(bytes, readBatchHeader(bytes, at))
    if (completed !== undefined) producers.complete(completed)
  }
}
