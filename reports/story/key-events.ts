/** The key events of a run that are near its story, for the table of the page. */
import type { Timeline } from '../../src/trace/timeline/timeline.ts'
import type { KeyEvent } from '../report-model.ts'
import type { StoryStep } from './story.ts'
import { isHarness } from './telling-events.ts'

const MAX_EVENTS = 100
/** Of a run with more key events, only those from this long before a step to this long after it are kept. */
const BEFORE_US = 2_000_000
const AFTER_US = 300_000

export function keyEvents(
  { events }: Timeline,
  story: readonly StoryStep[],
): { readonly keyEvents: readonly KeyEvent[]; readonly keyEventsOmitted: number } {
  const told = new Set(story.map(({ event }) => event))
  const all = events.flatMap((event, index): KeyEvent[] => {
    const isInStory = told.has(index)
    if (!isInStory && (event.weight < 2 || isHarness(event.host))) return []
    return [{ time: event.time, host: event.host, text: event.text, isInStory }]
  })
  const times = story.flatMap(({ time }) => (time === null ? [] : [time]))
  const isNear = ({ time }: KeyEvent): boolean => times.some(at => time >= at - BEFORE_US && time <= at + AFTER_US)
  const near = all.length <= MAX_EVENTS || times.length === 0 ? all : all.filter(isNear)
  // The last ones are closest to the failure.
  const kept = near.slice(-MAX_EVENTS)
  return { keyEvents: kept, keyEventsOmitted: all.length - kept.length }
}
