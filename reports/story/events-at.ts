/** Looks up events by time in the timeline, which is sorted chronologically. */
import type { Timeline, TimelineEvent } from '../trace/timeline/timeline.ts'

/** Returns the index of the first event at this time or later. */
export function firstEventFrom(events: readonly TimelineEvent[], time: number): number {
  let low = 0
  let high = events.length
  while (low < high) {
    const middle = (low + high) >> 1
    if (events[middle]!.time < time) low = middle + 1
    else high = middle
  }
  return low
}

/** Returns the indices of the events at exactly this time. */
export function eventsAt(events: readonly TimelineEvent[], time: number): number[] {
  const indices: number[] = []
  for (let index = firstEventFrom(events, time); events[index]?.time === time; index++) indices.push(index)
  return indices
}

/** Returns the next end of a process on the host of this event. */
export const stopAfter = ({ host, row }: TimelineEvent, events: readonly TimelineEvent[]): TimelineEvent | undefined =>
  events.find(one => one.row > row && one.host === host && one.code === 'process-stopped')

interface WantedEvent {
  readonly kind: TimelineEvent['kind']
  readonly partition: string
  /** If this is absent, any host matches. */
  readonly host?: string
}

/** Returns the index of the first matching event at exactly this time, or null. */
export function eventAt({ events }: Timeline, time: number, { kind, partition, host }: WantedEvent): number | null {
  const isWanted = (event: TimelineEvent): boolean =>
    event.kind === kind && event.about.includes(partition) && event.host === (host ?? event.host)
  return eventsAt(events, time).find(index => isWanted(events[index]!)) ?? null
}
