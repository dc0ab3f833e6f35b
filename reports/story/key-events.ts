/** Selects the important events around the steps of the story, for the table in the HTML report. */
import type { Timeline } from '../trace/timeline/timeline.ts'
import type { KeyEvent } from '../report-model.ts'
import type { StoryStep } from './story.ts'
import { isHarness } from './host-names.ts'

/** If a run has more key events than this, those closest in time to a step are kept. */
const MAX_EVENTS = 100

/** Returns the story's own events and the key events (those with a `weight` of 2 or more), in chronological order. */
export function keyEvents(
  { events, end }: Timeline,
  story: readonly StoryStep[],
): { readonly keyEvents: readonly KeyEvent[]; readonly keyEventsOmitted: number } {
  const storyEvents = new Set(story.map(({ event }) => event))
  const all = events.flatMap((event, index): KeyEvent[] => {
    const isInStory = storyEvents.has(index)
    if (!isInStory && (event.weight < 2 || isHarness(event.host))) return []
    return [{ time: event.time, host: event.host, text: event.text, isInStory }]
  })
  const times = story.flatMap(({ time }) => (time === null ? [] : [time]))
  // Without a story, the events at the end of the run are closest to the failure.
  const distance = ({ time }: KeyEvent): number =>
    Math.min(...(times.length === 0 ? [end] : times).map(stepTime => Math.abs(stepTime - time)))
  const nearest = new Set(all.toSorted((a, b) => distance(a) - distance(b)).slice(0, MAX_EVENTS))
  const kept = all.filter(event => nearest.has(event))
  return { keyEvents: kept, keyEventsOmitted: all.length - kept.length }
}
