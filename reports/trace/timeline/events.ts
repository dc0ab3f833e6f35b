/** The events of a run, each with its code, its fields and its words. */
import type { Observation } from '../../../src/simulator/api/observation.ts'
import type { TraceEvent } from '../../../src/simulator/trace/columnar-trace.ts'
import type { KnownNames } from '../words/known-names.ts'
import type { TimelineEvent } from './timeline.ts'
import type { CodedEvent } from './event-codes.ts'
import { involvedHosts } from './involved-hosts.ts'
import { describeEvent, hostsOf } from '../words/describe-event.ts'

/** In a run with more rows than this, routine events have no words: there may be millions of them. */
const LONG_RUN = 300_000
/** Frequent kinds that are always routine. */
const ROUTINE: ReadonlySet<string> = new Set([
  'last-stable-offset',
  'raft-append',
  'raft-high-watermark',
  'broker-metadata-applied',
  'zk-logged',
])

/**
 * The words for an event; undefined: it is not worth any.
 *
 * @param rows number of rows of the whole trace
 */
export function timelineEvent(
  event: TraceEvent,
  { row, host, message, source, callers }: Pick<TimelineEvent, 'row' | 'host' | 'message' | 'source' | 'callers'>,
  names: KnownNames,
  rows: number,
): TimelineEvent | undefined {
  // There are too many of these, and they say little. Messages have columns of their own.
  if (event.type === 'connection' || event.type === 'fsync' || event.type === 'frame') return undefined
  const isLong = rows > LONG_RUN
  if (isLong && event.type === 'observation' && isRoutine(event.event)) return undefined
  const words = describeEvent(event, names)
  if (words === undefined || (isLong && words.weight === 0 && !isOfUser(host, words.kind))) return undefined
  const { kind, weight, text, label, about } = words
  // `source` is the line of the user's code that made the call which led here. Only what its own client did is shown
  // with that line: not what brokers did for the call, and no fault that hit the client meanwhile.
  const isOfCode = host.startsWith('client') && !NOT_OF_CODE.has(kind)
  return {
    time: event.time,
    host,
    kind,
    weight,
    text,
    label,
    about,
    row,
    message,
    source: isOfCode ? source : null,
    ...(isOfCode && callers && { callers }),
    ...coded(event, names),
  }
}

function coded(
  event: Extract<TraceEvent, { type: 'observation' | 'process' | 'choice' }>,
  names: KnownNames,
): CodedEvent {
  if (event.type === 'observation') {
    const { event: fields, incarnation } = event
    return { code: fields.kind, fields, incarnation, involved: involvedHosts(fields, names) } as CodedEvent
  }
  const code =
    event.type === 'choice' ? 'random-choice' : event.kind === 'paused' ? 'process-paused' : 'process-resumed'
  return { code, fields: null, incarnation: 0, involved: hostsOf(event, names) }
}

const NOT_OF_CODE: ReadonlySet<TimelineEvent['kind']> = new Set(['fault', 'fault-ended', 'started', 'stopped'])

/** The story of a failure needs every request of the user's code, with its response. */
const isOfUser = (host: string, kind: TimelineEvent['kind']): boolean =>
  host.startsWith('client') && (kind === 'call' || kind === 'database')

const isRoutine = (event: Observation): boolean =>
  ROUTINE.has(event.kind) || (event.kind === 'log-append' && !event.asLeader)
