/** Adds its callers to a line of the user's code. A line in a helper for HTTP or SQL says little by itself. */
import type { Timeline } from './trace/timeline/timeline.ts'
import type { ReportStep } from './report-model.ts'
import type { StoryStep } from './story/story.ts'

/**
 * A line is in a helper if the run also reaches it from other lines. Returns the callers of the step's line up to the
 * first one that tells these uses apart, and none for any other line.
 */
export function callersOfHelper(step: Pick<StoryStep, 'event' | 'source'>, { events }: Timeline): readonly string[] {
  const { source, callers } = events[step.event ?? -1] ?? {}
  if (source !== step.source || callers === undefined) return []
  const others = events.flatMap(one => (one.source === source && one.callers !== undefined ? [one.callers] : []))
  // A stack ends at the first function that does not await its call, so a shorter one shows no other use.
  const depth = callers.findIndex((caller, at) => others.some(other => (other[at] ?? caller) !== caller))
  return callers.slice(0, depth + 1)
}

/** Returns a text such as `db.js:4, called from main.js:12`. */
export const shownLine = ({ source, callers = [] }: Pick<ReportStep, 'source' | 'callers'>): string =>
  callers.length === 0 ? (source ?? '') : `${source}, called from ${callers.join(', from ')}`

/** Appends the line to the text of a step or a cause, if it has one. */
export const withLine = (told: Pick<ReportStep, 'text' | 'source' | 'callers'>): string =>
  told.source === undefined ? told.text : `${told.text} (${shownLine(told)})`
