/**
 * Aligns the events of two runs by their longest common subsequence. Two events match if they have the same host and
 * text, regardless of their times.
 */
import type { TimelineEvent } from '../trace/timeline/timeline.ts'
import type { AlignedEvent } from './page-data.ts'

type Event = Pick<TimelineEvent, 'time' | 'host' | 'text' | 'weight'>

export function alignEvents(failing: readonly Event[], other: readonly Event[]): AlignedEvent[] {
  const aligned: AlignedEvent[] = []
  let left = 0
  let right = 0
  for (const [nextLeft, nextRight] of [...equalPairs(failing, other), [failing.length, other.length] as const]) {
    // What lies between two equal events is listed in order of time.
    while (left < nextLeft || right < nextRight) {
      const isLeft = right >= nextRight || (left < nextLeft && failing[left]!.time <= other[right]!.time)
      aligned.push(isLeft ? rowOf(failing[left++], undefined) : rowOf(undefined, other[right++]))
    }
    if (left < failing.length && right < other.length) aligned.push(rowOf(failing[left++], other[right++]))
  }
  return aligned
}

function rowOf(failing: Event | undefined, other: Event | undefined): AlignedEvent {
  const { host, text, weight } = (failing ?? other)!
  return { failing: failing?.time ?? null, other: other?.time ?? null, host, text, weight }
}

/** Positions of the events of a longest common subsequence. Equal events are paired as early as possible. */
function equalPairs(failing: readonly Event[], other: readonly Event[]): (readonly [number, number])[] {
  const isEqual = (a: Event, b: Event): boolean => a.host === b.host && a.text === b.text
  const width = other.length + 1
  /** Entry `left * width + right` is the length of the longest common subsequence from these positions on. */
  const lengths = new Uint16Array((failing.length + 1) * width)
  for (let left = failing.length - 1; left >= 0; left--)
    for (let right = other.length - 1; right >= 0; right--) {
      const at = left * width + right
      lengths[at] = isEqual(failing[left]!, other[right]!)
        ? lengths[at + width + 1]! + 1
        : Math.max(lengths[at + width]!, lengths[at + 1]!)
    }
  const pairs: [number, number][] = []
  for (let left = 0, right = 0; left < failing.length && right < other.length;) {
    const at = left * width + right
    if (isEqual(failing[left]!, other[right]!)) pairs.push([left++, right++])
    else if (lengths[at + width]! >= lengths[at + 1]!) left++
    else right++
  }
  return pairs
}
