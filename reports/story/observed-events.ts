/**
 * Reads observations from the trace, each joined with its timeline event. It also collects what the clients of a
 * workload did: the records that they received, and the rows that they read and changed.
 */
import type { ObservationKind, ObservationOf } from '../../src/simulator/api/observation.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import type { Timeline, TimelineEvent } from '../trace/timeline/timeline.ts'
import { RECORD_IDS } from '../../src/base/names/record-ids.ts'

/** A timeline event, together with the full data that the trace has for it. */
export interface TracedEvent<K extends ObservationKind> {
  /** The index of the event in the timeline. */
  readonly index: number
  readonly event: TimelineEvent
  readonly data: ObservationOf<K>
  /** How often the process had been started before. Request and connection numbers restart with each incarnation. */
  readonly incarnation: number
}

/** Returns a key that identifies one incarnation of a process. */
export const processOf = ({
  event,
  incarnation,
}: Pick<TracedEvent<ObservationKind>, 'event' | 'incarnation'>): string => `${event.host} ${incarnation}`

/** An event of one incarnation of a process, without its data. */
export type EventOfProcess = Pick<TracedEvent<ObservationKind>, 'index' | 'event' | 'incarnation'>

export const isSameProcess = (a: EventOfProcess, b: EventOfProcess): boolean => processOf(a) === processOf(b)

/** Returns the distinct ids of inputs that occur in a text. */
export const idsIn = (text: string): readonly string[] => [...new Set(text.match(RECORD_IDS))]

export interface RowWrite {
  readonly index: number
  readonly event: TimelineEvent
  readonly key: string
  readonly previous: string | null
  readonly value: string | null
  readonly source: string | null
}

type RowRead = Omit<RowWrite, 'previous'>

/** An SQL statement that found or changed no row (`result` is null), or read rows without a known key. */
interface ExecutedStatement {
  readonly index: number
  readonly event: TimelineEvent
  readonly sql: string
  readonly result: string | null
  readonly source: string | null
}

/** The rows and statements are those of a workload's own database. A service's are in `service-queries.ts`. */
export interface ClientActivity {
  readonly polls: readonly TracedEvent<'client-polled'>[]
  readonly resets: readonly TracedEvent<'client-position-reset'>[]
  readonly writes: readonly RowWrite[]
  readonly reads: readonly RowRead[]
  readonly statements: readonly ExecutedStatement[]
}

export function clientActivity(timeline: Timeline, trace: ColumnarTrace): ClientActivity {
  const writes = observedEvents('database-written', 'database', timeline, trace).flatMap(({ index, event, data }) =>
    data.rows.map(row => ({ index, event, ...row })),
  )
  const reads = observedEvents('database-read', 'database', timeline, trace)
  return {
    polls: observedEvents('client-polled', 'polled', timeline, trace),
    resets: observedEvents('client-position-reset', 'polled', timeline, trace),
    writes,
    reads: reads.flatMap(({ index, event, data }) => data.rows.map(row => ({ index, event, ...row }))),
    statements: reads.flatMap(({ index, event, data }) =>
      data.statements.map(statement => ({ index, event, ...statement })),
    ),
  }
}

const cache = new WeakMap<readonly TimelineEvent[], Map<string, unknown>>()

/**
 * Returns all traced observations of one kind. `eventKind` is the coarser kind of their events in the timeline, which
 * spares reading the other rows of the trace.
 */
export function observedEvents<K extends ObservationKind>(
  kind: K,
  eventKind: TimelineEvent['kind'],
  { events }: Timeline,
  trace: ColumnarTrace,
): readonly TracedEvent<K>[] {
  const known = cache.get(events) ?? cache.set(events, new Map()).get(events)!
  const key = `${kind} ${eventKind}`
  if (known.has(key)) return known.get(key) as readonly TracedEvent<K>[]
  const found: TracedEvent<K>[] = []
  known.set(key, found)
  events.forEach((event, index) => {
    const traced = event.kind === eventKind ? trace.at(event.row) : undefined
    if (traced?.type === 'observation' && traced.event.kind === kind)
      found.push({ index, event, data: traced.event as ObservationOf<K>, incarnation: traced.incarnation })
  })
  return found
}

/** Returns the times at which a host sent requests of these Kafka APIs. */
export function requestTimes(host: string, apis: RegExp, { messages, hosts }: Timeline): number[] {
  const sender = hosts.findIndex(({ name }) => name === host)
  const times: number[] = []
  for (let message = 0; message < messages.length; message++)
    // `api` is twice the index in `apis`, plus 1 for a response.
    if (messages.from[message] === sender && apis.test(messages.apis[messages.api[message]! >> 1]!))
      times.push(messages.sentAt[message]!)
  return times
}
