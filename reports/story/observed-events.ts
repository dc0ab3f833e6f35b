/** Reads from the trace what a user's code did: the records that it received, and the rows that it read and changed. */
import type { ObservationKind, ObservationOf } from '../../src/simulator/api/observation.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import type { Timeline, TimelineEvent } from '../trace/timeline/timeline.ts'
import { RECORD_IDS } from '../../src/base/record-ids.ts'

/** A timeline event, together with the full data that the trace has for it. */
export interface TracedEvent<K extends ObservationKind> {
  /** Index in the timeline's events. */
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

/** Something that a process did. */
export type EventOfProcess = Pick<TracedEvent<ObservationKind>, 'index' | 'event' | 'incarnation'>

export const isSameProcess = (one: EventOfProcess, other: EventOfProcess): boolean =>
  processOf(one) === processOf(other)

export const idsIn = (text: string): readonly string[] => [...new Set(text.match(RECORD_IDS))]

export interface RowWrite {
  readonly index: number
  readonly event: TimelineEvent
  readonly key: string
  readonly previous: string | null
  readonly value: string | null
  readonly source: string | null
}

export type RowRead = Omit<RowWrite, 'previous'>

/** A statement of SQL that found or changed no row (`result` is null), or read rows without a known key. */
export interface ExecutedStatement {
  readonly index: number
  readonly event: TimelineEvent
  readonly sql: string
  readonly result: string | null
  readonly source: string | null
}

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
    statements: reads.flatMap(({ index, event, data }) => data.statements.map(one => ({ index, event, ...one }))),
  }
}

/** Returns all traced observations of one kind. `described` is the kind of their events in the timeline. */
export function observedEvents<K extends ObservationKind>(
  kind: K,
  described: TimelineEvent['kind'],
  { events }: Timeline,
  trace: ColumnarTrace,
): TracedEvent<K>[] {
  const facts: TracedEvent<K>[] = []
  events.forEach((event, index) => {
    const traced = event.kind === described ? trace.at(event.row) : undefined
    if (traced?.type === 'observation' && traced.event.kind === kind)
      facts.push({ index, event, data: traced.event as ObservationOf<K>, incarnation: traced.incarnation })
  })
  return facts
}

/** When a host sent requests of these APIs to brokers. */
export function requestTimes(host: string, apis: RegExp, { messages, hosts }: Timeline): number[] {
  const sender = hosts.findIndex(({ name }) => name === host)
  const times: number[] = []
  for (let at = 0; at < messages.length; at++)
    if (messages.from[at] === sender && apis.test(messages.apis[messages.api[at]! >> 1]!))
      times.push(messages.sentAt[at]!)
  return times
}
