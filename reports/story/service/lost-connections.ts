/** Finds the end of the connection on which a statement was waiting for its response. */
import type { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import { eventsAt } from '../events-at.ts'
import type { Query } from './service-queries.ts'
import type { ServiceRun } from './service-run.ts'

interface ConnectionEnd {
  readonly how: 'reset' | 'timed-out' | 'closed'
  readonly time: number
}

type TracedEnd = ConnectionEnd & { readonly row: number }

const cache = new WeakMap<ColumnarTrace, ReadonlyMap<string, TracedEnd>>()

/** By host and connection. The end of a process closes its connections without such a row. */
function endsIn(trace: ColumnarTrace): ReadonlyMap<string, TracedEnd> {
  if (cache.has(trace)) return cache.get(trace)!
  const ends = new Map<string, TracedEnd>()
  for (let row = 0; row < trace.length; row++) {
    const traced = trace.at(row)
    if (traced.type !== 'connection') continue
    const { kind: how, node, connection, time } = traced
    if (how === 'reset' || how === 'timed-out' || how === 'closed')
      ends.set(`${node} ${connection}`, { how, time, row })
  }
  cache.set(trace, ends)
  return ends
}

/** Returns undefined if the statement got its response, or if its connection lasted as long as its process. */
export function lostConnectionOf(
  query: Query | undefined,
  { timeline: { events }, trace }: Pick<ServiceRun, 'timeline' | 'trace'>,
): ConnectionEnd | undefined {
  if (query?.data.link === undefined || query.end !== undefined) return undefined
  const end = endsIn(trace).get(`${query.event.host} ${query.data.link}`)
  if (end === undefined) return undefined
  // This fault closes the connection in the simulated network, and gives the process a reset.
  const isDropped = eventsAt(events, end.time).some(at => {
    const { code, fields, row } = events[at]!
    return code === 'fault' && fields.fault === 'drop-message' && row === end.row - 1
  })
  return { how: isDropped ? 'reset' : end.how, time: end.time }
}

/** Whether the process has got an error of its connection in place of the response. */
export const hasConnectionFailed = (query: Query | undefined, run: Pick<ServiceRun, 'timeline' | 'trace'>): boolean =>
  (lostConnectionOf(query, run)?.how ?? 'closed') !== 'closed'
