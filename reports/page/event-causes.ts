/**
 * Finds the nearest cause of each event that the page explains. This is done before the page is written, because the
 * script of the page must stay small and cannot contain the rules for causes.
 */
import { causeOf } from '../trace/timeline/causes.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'

export interface EventCauses {
  /** For each event, the index of its nearest cause, or -1. */
  readonly causes: Int32Array
  /** For each event, the index of the message that links it to its cause, or -1. */
  readonly carriers: Int32Array
}

/** If a run has more non-routine events than this, only key events (weight 2) and their causes are explained. */
const MAX_EVENTS = 3_000

export function eventCauses(timeline: Timeline): EventCauses {
  const { events } = timeline
  const causes = new Int32Array(events.length).fill(-1)
  const carriers = new Int32Array(events.length).fill(-1)
  const least = events.filter(({ weight }) => weight > 0).length > MAX_EVENTS ? 2 : 1
  const explained = new Set<number>()
  events.forEach(({ weight }, first) => {
    if (weight < least) return
    for (let event = first; event >= 0 && !explained.has(event); event = causes[event]!) {
      explained.add(event)
      const cause = events[event]!.kind === 'fault' ? null : causeOf(timeline, event)
      causes[event] = cause?.event ?? -1
      carriers[event] = cause?.message ?? -1
    }
  })
  return { causes, carriers }
}
