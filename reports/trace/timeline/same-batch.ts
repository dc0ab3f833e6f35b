/** Recognises batches that compaction has rewritten: they have new checksums, but are the same batches. */
import type { BatchCell } from './timeline.ts'

type Written = Pick<BatchCell, 'firstOffset' | 'crc' | 'writtenCrc'>

/** Whether a leader wrote both as one batch. Compaction may since have removed other records from each. */
export function isSameBatch(a: Written, b: Written): boolean {
  return a.firstOffset === b.firstOffset && (a.writtenCrc ?? a.crc) === (b.writtenCrc ?? b.crc)
}

/**
 * The batches that a replica appended, one after the other. Leaves out those that its own compaction has rewritten:
 * they took the place of a batch in the middle of the log, and did not move its end.
 */
export function appendedBatches(batches: readonly BatchCell[]): BatchCell[] {
  const placeOf = (offset: number, time: number): string => `${offset} ${time}`
  const rewritten = new Set(
    batches.flatMap(({ firstOffset, gone }) => (gone?.how === 'compacted' ? [placeOf(firstOffset, gone.time)] : [])),
  )
  return rewritten.size === 0
    ? [...batches]
    : batches.filter(({ firstOffset, from }) => !rewritten.has(placeOf(firstOffset, from)))
}
