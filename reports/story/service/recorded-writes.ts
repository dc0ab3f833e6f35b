/**
 * Joins the writes in the record of a run with the attempts in its trace. No clock is involved: a send is found by its
 * offset, a call by its row in the trace, and a statement by its connection and the row at which the database ran it.
 */
import { groupBy } from '../../../src/base/group-by.ts'
import type { WriteOrigin } from '../../../src/history/write-origin.ts'
import type { Timeline } from '../../trace/timeline/timeline.ts'
import type { PartitionOffset } from '../find-subject.ts'
import type { ServiceAttempt } from './attempt-log.ts'
import { isStoredAt } from './attempts.ts'
import { touchesSink } from './row-match.ts'
import { UNCONFIRMED_COMMIT, verbOf } from './service-queries.ts'

/** A committed statement, a record that the drain has read, or a call that its host has accepted. */
export type RecordedWrite = {
  readonly ids: ReadonlySet<number>
  /** The ids of the inputs to which the verdict attributes it, if it does. */
  readonly origin?: WriteOrigin<number> | undefined
} & (
  | RecordedStatement
  | ({ readonly kind: 'send' } & PartitionOffset)
  | { readonly kind: 'call'; readonly row: number }
)

interface RecordedStatement {
  readonly kind: 'statement'
  readonly sink: string
  /** `lost` means that a power failure has undone it. */
  readonly fate: 'kept' | 'unchanged' | 'lost'
  readonly row: number
  /** The network connection. SQLite has none. */
  readonly link?: number | undefined
}

/** An attempt with the effect that the responses to its process suggest. */
type SeenAttempt = Omit<ServiceAttempt, 'deliveries' | 'attributedBy' | 'recorded'>
type Joined = SeenAttempt & Pick<ServiceAttempt, 'recorded'>

const CHANGES_ROWS = new Set(['INSERT', 'UPDATE', 'DELETE', 'MERGE'])
const fateOf = (write: RecordedWrite) => (write.kind === 'statement' ? write.fate : 'kept')

/** Gives each attempt its writes in the record, and the effect that follows from them. */
export function withRecord(
  attempts: readonly SeenAttempt[],
  writes: readonly RecordedWrite[],
  timeline: Timeline,
): Joined[] {
  const made = joinWrites(attempts, writes, timeline)
  // The record of a suite has no writes, and the drain does not read all that was sent.
  const kinds = new Set([...made.keys()].map(({ kind }) => kind))
  const links = new Set([...made.keys()].flatMap(({ query }) => query?.data.link ?? []))
  return attempts.map((attempt): Joined => {
    const { kind, effect, isWrite, query, error, isInterrupted } = attempt
    const own = made.get(attempt) ?? []
    const recorded = own.filter(write => fateOf(write) === 'kept')
    const joined = { ...attempt, recorded }
    if (recorded.length > 0) {
      if (effect !== 'none') return joined
      // The response to a commit may be missing, and a command may fail after some of its writes.
      if (kind === 'send' || error !== undefined) return { ...joined, effect: 'unknown' }
      // A client may send its commit without waiting for the earlier responses.
      return isInterrupted ? { ...joined, effect: 'unknown', outcome: UNCONFIRMED_COMMIT } : joined
    }
    if (!isWrite || kind === 'send' || !kinds.has(kind) || effect === 'none') return joined
    if (effect === 'unknown') return { ...joined, effect: 'none' }
    if (own.some(write => fateOf(write) === 'lost'))
      return { ...joined, effect: 'none', outcome: 'loses it in a power failure, because Redis has not synced it' }
    // PostgreSQL confirms each statement of a pipeline, and undoes all of them if a later one fails.
    const isUndone =
      own.length === 0 &&
      links.has(query?.data.link ?? -1) &&
      query!.data.place === undefined &&
      CHANGES_ROWS.has(verbOf(query!.data))
    return isUndone ? { ...joined, effect: 'none', outcome: 'the database does not commit it' } : joined
  })
}

function joinWrites(attempts: readonly SeenAttempt[], writes: readonly RecordedWrite[], timeline: Timeline) {
  const made = new Map<SeenAttempt, RecordedWrite[]>()
  const writing = attempts.filter(({ isWrite }) => isWrite)
  const sends = groupBy(writing, ({ batch }) => batch?.partition)
  const calls = new Map(attempts.flatMap(one => (one.kind === 'call' ? [[one.event.row, one] as const] : [])))
  const statements = groupBy(
    attempts.filter(({ kind }) => kind === 'statement'),
    ({ query }) => query!.data.link,
  )
  const makerOf = (write: RecordedWrite): SeenAttempt | undefined => {
    if (write.kind === 'send') return sends.get(write.partition)?.findLast(send => isStoredAt(send, write))
    if (write.kind === 'call') return calls.get(write.row)
    const begun = (statements.get(write.link) ?? []).filter(({ event }) => event.row <= write.row)
    // SQLite runs a statement at once.
    return write.link === undefined ? begun.at(-1) : runningAt(write, begun, made, timeline)
  }
  const rowOf = (write: RecordedWrite): number => (write.kind === 'send' ? -1 : write.row)
  for (const write of writes.toSorted((a, b) => rowOf(a) - rowOf(b))) {
    const maker = makerOf(write)
    if (maker !== undefined) made.set(maker, [...(made.get(maker) ?? []), write])
  }
  return made
}

/** Whether a Redis command follows a MULTI. Its `transaction` does not show that if the responses are missing. */
const isQueued = ({ index }: SeenAttempt, ofConnection: readonly SeenAttempt[]): boolean =>
  ofConnection.findLast(one => one.index < index && /^(?:MULTI|EXEC|DISCARD)$/.test(one.detail))?.detail === 'MULTI'

/**
 * Finds the statement that a server was running. It runs those of a connection in order, so if a client has sent
 * several at once, that is the first which has not yet made its write.
 */
function runningAt(
  { row, sink, fate }: RecordedStatement,
  begun: readonly SeenAttempt[],
  made: ReadonlyMap<SeenAttempt, readonly RecordedWrite[]>,
  { events }: Timeline,
): SeenAttempt | undefined {
  const ranBefore = (one: SeenAttempt): boolean =>
    made.get(one)?.some(write => write.kind === 'statement' && write.row < row) ?? false
  // Redis responds to the commands of a transaction before it runs them.
  const isPending = ({ end, transaction }: SeenAttempt): boolean => {
    const last = transaction === undefined ? end : transaction.queries.at(-1)!.end
    return last === undefined || events[last.index]!.row > row
  }
  const open = begun.filter(one => one.isWrite && isPending(one) && !ranBefore(one))
  const running = open.find(one => made.has(one))
  // A script of Redis may write several keys, and the trace names only the first.
  if (running !== undefined && sink.startsWith('key ') && !isQueued(running, begun)) return running
  const waiting = open.filter(one => !made.has(one))
  const onSink = waiting.filter(one => touchesSink(one, sink))
  const fits = ({ effect }: SeenAttempt): boolean =>
    effect === 'unknown' || (effect === 'none') === (fate === 'unchanged')
  return onSink.find(fits) ?? onSink[0] ?? open.findLast(one => made.has(one)) ?? waiting.find(fits)
}
