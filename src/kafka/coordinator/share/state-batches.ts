/**
 * Delivery states of offset ranges, as they are stored (PersisterStateBatchCombiner).
 *
 * Where batches overlap, the higher delivery count wins, and for equal counts the higher state. A delayed write
 * therefore cannot undo a later state of the same delivery. Offsets below the start offset are dropped, and adjacent
 * batches with equal state are merged. The result does not depend on the order of the batches.
 */

/** Values in records and requests; ACQUIRED is never stored. */
export const DeliveryState = { AVAILABLE: 0, ACQUIRED: 1, ACKNOWLEDGED: 2, ARCHIVED: 4 } as const
export type DeliveryState = (typeof DeliveryState)[keyof typeof DeliveryState]

/** Both offsets are inclusive. */
export interface StateBatch {
  readonly firstOffset: number
  readonly lastOffset: number
  readonly deliveryState: number
  readonly deliveryCount: number
}

export function isTerminal(deliveryState: number): boolean {
  return deliveryState === DeliveryState.ACKNOWLEDGED || deliveryState === DeliveryState.ARCHIVED
}

/** `startOffset` -1: drop no offsets. */
export function combineBatches(batches: readonly StateBatch[], startOffset: number): StateBatch[] {
  const kept = batches
    .filter(({ lastOffset }) => startOffset === -1 || lastOffset >= startOffset)
    .map(batch =>
      startOffset !== -1 && batch.firstOffset < startOffset ? { ...batch, firstOffset: startOffset } : batch,
    )
  // Between two adjacent bounds all offsets have the same state.
  const bounds = [...new Set(kept.flatMap(({ firstOffset, lastOffset }) => [firstOffset, lastOffset + 1]))].sort(
    (a, b) => a - b,
  )
  const combined: StateBatch[] = []
  for (let at = 0; at + 1 < bounds.length; at++) {
    const firstOffset = bounds[at]!
    let winner: StateBatch | undefined
    for (const batch of kept)
      if (
        batch.firstOffset <= firstOffset &&
        batch.lastOffset >= firstOffset &&
        (winner === undefined || outranks(batch, winner))
      )
        winner = batch
    if (winner === undefined) continue
    const { deliveryState, deliveryCount } = winner
    const lastOffset = bounds[at + 1]! - 1
    const before = combined.at(-1)
    if (
      before !== undefined &&
      before.lastOffset + 1 === firstOffset &&
      before.deliveryState === deliveryState &&
      before.deliveryCount === deliveryCount
    )
      combined[combined.length - 1] = { ...before, lastOffset }
    else combined.push({ firstOffset, lastOffset, deliveryState, deliveryCount })
  }
  return combined
}

function outranks(a: StateBatch, b: StateBatch): boolean {
  return a.deliveryCount === b.deliveryCount ? a.deliveryState > b.deliveryState : a.deliveryCount > b.deliveryCount
}
