/**
 * Lets the keys of a history take turns, so that a hard key does not hide a violation in another. Each round gives
 * twice the work of the last, and a search goes on where it has paused.
 */
import type { KeyCheck } from './key-check.ts'
import { firstShare } from './search/decider.ts'
import type { Work } from './search/work.ts'

/** Ends at the first invalid key, when no key is waiting, or when the steps or the time are used up. */
export function decideAll(keys: readonly KeyCheck[], work: Work): void {
  let waiting = keys
  for (let growth = 1; waiting.length > 0; growth *= 2) {
    for (const [rank, key] of waiting.entries()) {
      work.lookAtClock()
      if (work.exhausted === 'time' || (work.exhausted === 'budget' && growth > 1)) return
      const first = firstShare(key.partition.returned.length)
      // In the first round, no key may use up the steps that the others need.
      key.turn(
        growth === 1 ? Math.min(first, work.left / (waiting.length - rank)) : first * Math.max(1, growth / (rank + 1)),
      )
      if (key.verdict === 'invalid') return
      makeRoom(waiting, work)
    }
    // The key that is stuck earliest has the fewest orders to rule out, so it comes first and gets the most.
    waiting = waiting
      .filter(key => key.isWaiting)
      .sort((a, b) => (a.decider?.explained ?? 0) - (b.decider?.explained ?? 0))
  }
  // A key that had to share the memory gets another try alone.
  for (const key of keys.length > 1 ? keys : []) {
    if (!key.wasCrowdedOut || work.exhausted !== undefined) continue
    key.gaveUp = undefined
    decideAll([key], work)
    if (key.verdict === 'invalid') return
  }
}

/** Gives up the largest searches while the memory is full. */
export function makeRoom(keys: readonly KeyCheck[], work: Work): void {
  if (work.exhausted !== 'memory') return
  for (const key of keys.filter(one => one.isWaiting).sort((a, b) => b.bytes - a.bytes))
    if (work.exhausted === 'memory') key.giveUp()
}
