/** Finds the lines of the user's code to show for the selected time. */
import { firstAtLeast } from '../search-sorted.ts'
import type { Run } from './run.ts'

export interface Sources {
  readonly host: string
  /** When these lines ran. */
  readonly time: number
  /** The source locations. The list is empty if none is known up to this time. */
  readonly sources: readonly string[]
}

/**
 * Returns the source lines of the story's steps at this time. If they have none, it returns the last line that the
 * step's host ran, which shows how far a killed process got. Failing that, it returns the last line of any host.
 */
export function sourcesAt({ data, timeline: { events }, eventTimes }: Run, time: number): Sources {
  const steps = data.story.filter(step => step.time === time)
  const host = events[steps.at(-1)?.event ?? -1]?.host
  const sources = steps.flatMap(({ source }) => source ?? [])
  if (sources.length > 0) return { host: host ?? '', time, sources }
  const before = events.slice(0, firstAtLeast(eventTimes, time + 1))
  const last =
    before.findLast(event => event.source !== null && event.host === host) ??
    before.findLast(event => event.source !== null)
  return last === undefined
    ? { host: '', time, sources }
    : { host: last.host, time: last.time, sources: [last.source!] }
}
