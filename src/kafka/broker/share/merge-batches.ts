/** Merges adjacent offsets of a share group's state, so that the coordinator stores few batches. */
import type { StateBatch } from '../../coordinator/share/state-batches.ts'

/** Merges adjacent offsets with the same state and delivery count. The input is in any order. */
export function mergeBatches(batches: readonly StateBatch[]): StateBatch[] {
  const sorted = [...batches].sort((a, b) => a.firstOffset - b.firstOffset)
  const result: StateBatch[] = []
  for (const batch of sorted) {
    const last = result.at(-1)
    if (
      last !== undefined &&
      last.lastOffset + 1 === batch.firstOffset &&
      last.deliveryState === batch.deliveryState &&
      last.deliveryCount === batch.deliveryCount
    )
      result[result.length - 1] = { ...last, lastOffset: batch.lastOffset }
    else result.push(batch)
  }
  return result
}
