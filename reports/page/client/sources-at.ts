/** Which lines of the user's code belong to a moment. */
import { firstAtLeast } from '../search-sorted.ts'
import type { Run } from './run.ts'

export interface Sources {
  readonly host: string
  /** When these lines ran. */
  readonly time: number
  /** Empty: no line is known until then. */
  readonly sources: readonly string[]
}

/**
 * The lines of the steps of the story at this time. Without one, the last line before it: of the host of such a step
 * if it has run one, which shows how far a process had come when it was killed; or else of any host.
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
