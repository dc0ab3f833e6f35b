/**
 * Groups the URLs that a service calls into endpoints, such as `POST http://host/orders/*`. A path segment that is
 * data, such as a key or a UUID, becomes `*`, so that the verdict treats these calls as one sink.
 */
import { groupBy } from '../../../base/group-by.ts'
import { parseSink } from '../../../base/names/sink-name.ts'
import type { RunObservation } from '../observation/observation.ts'

/** A segment with more values than this is data, even if they repeat. */
const MAX_FIXED_VALUES = 8
/** Split at slashes, a call begins with three segments: `POST http:`, an empty one, and the host. */
const HOST_SEGMENTS = 3

/** A random path comes again when its call is retried, but not this often. */
const MAX_RETRIES = 3

interface CalledPath {
  readonly segments: readonly string[]
  readonly run: number
}

/** The last segment of a `PUT` names an object if it has a digit, however few objects the runs have written. */
const OBJECT_NAME = /(?<=^PUT \w+:\/\/.+\/)[^/]*\d[^/]*$/

/** @param runs if they include a trial and its reference run, every path that is not random occurs in two runs */
export const learnEndpoints = (runs: readonly Pick<RunObservation, 'state'>[]): readonly string[] =>
  groupCalls([...new Set(runs)].map(({ state }) => state.map(({ sink }) => sink.replace(OBJECT_NAME, '*'))))

/** @param sinksByRun the sink of each side effect of each run */
export function groupCalls(sinksByRun: readonly (readonly string[])[]): readonly string[] {
  const paths = sinksByRun.flatMap((sinks, run) =>
    sinks.flatMap(sink => (parseSink(sink).kind === 'call' ? { segments: sink.split('/'), run } : [])),
  )
  const byHost = groupBy(paths, ({ segments }) => `${segments.length} ${segments.slice(0, HOST_SEGMENTS)}`)
  return [...byHost.values()].flatMap(same => endpointsOf(same, same[0]!.segments.slice(0, HOST_SEGMENTS)))
}

/** Fixed segments come before `*`, because the first endpoint that matches a call counts. */
function endpointsOf(paths: readonly CalledPath[], prefix: readonly string[]): readonly string[] {
  if (prefix.length >= paths[0]!.segments.length) return [prefix.join('/')]
  const groups = [...groupBy(paths, ({ segments }) => segments[prefix.length]!)]
  const repeated = groups.filter(
    ([, same]) => same.length > MAX_RETRIES || same.some(({ run }) => run !== same[0]!.run),
  )
  const fixed = repeated.length > MAX_FIXED_VALUES ? [] : groups.length - repeated.length > 1 ? repeated : groups
  const others = groups.flatMap(group => (fixed.includes(group) ? [] : group[1]))
  return [
    ...fixed.flatMap(([segment, same]) => endpointsOf(same, [...prefix, segment])),
    ...(others.length === 0 ? [] : endpointsOf(others, [...prefix, '*'])),
  ]
}
