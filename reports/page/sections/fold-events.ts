/** Folds long stretches of events that are the same in two runs, so that the differences stand out. */
import type { AlignedEvent } from '../page-data.ts'
import { isInBoth } from '../variants.ts'

/** @returns groups that each hold either a single event, or consecutive events that occur in both runs */
export function foldEvents(events: readonly AlignedEvent[]): AlignedEvent[][] {
  const stretches: AlignedEvent[][] = []
  let wasInside = false
  events.forEach((event, index) => {
    // The events just before and after a difference stay visible.
    const isInside = [events[index - 1], event, events[index + 1]].every(one => one === undefined || isInBoth(one))
    if (isInside && wasInside) stretches.at(-1)!.push(event)
    else stretches.push([event])
    wasInside = isInside
  })
  return stretches
}
