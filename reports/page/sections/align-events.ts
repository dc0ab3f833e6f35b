/**
 * Aligns the events of two runs by their longest common subsequence. Two events match if they have the same host and
 * text, regardless of their times.
 */
import { diffArrays } from 'diff/lib/diff/array.js'
import type { TimelineEvent } from '../../trace/timeline/timeline.ts'
import type { AlignedEvent } from '../page-data.ts'

type Event = Pick<TimelineEvent, 'time' | 'host' | 'text' | 'weight'>

const isEqual = (a: Event, b: Event): boolean => a.host === b.host && a.text === b.text

export function alignEvents(failing: readonly Event[], other: readonly Event[]): AlignedEvent[] {
  const aligned: AlignedEvent[] = []
  const unpaired: AlignedEvent[] = []
  let left = 0
  let right = 0
  for (const { added, removed, count } of diffArrays([...failing], [...other], { comparator: isEqual })) {
    const rows = Array.from({ length: count }, () =>
      rowOf(added ? undefined : failing[left++], removed ? undefined : other[right++]),
    )
    if (added || removed) unpaired.push(...rows)
    else aligned.push(...unpaired.splice(0).sort(byTime), ...rows)
  }
  return [...aligned, ...unpaired.sort(byTime)]
}

/** What lies between two equal events is listed in order of time. */
const byTime = (a: AlignedEvent, b: AlignedEvent): number => (a.failing ?? a.other!) - (b.failing ?? b.other!)

function rowOf(failing: Event | undefined, other: Event | undefined): AlignedEvent {
  const { host, text, weight } = (failing ?? other)!
  return { failing: failing?.time ?? null, other: other?.time ?? null, host, text, weight }
}
