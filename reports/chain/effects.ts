/**
 * Lists what the user's processes did to the outside, and what they got from it, in one form: sends, statements and
 * HTTP calls with their outcomes, and fetches. A chain is a selection of these effects.
 */
import { groupBy } from '../../src/base/group-by.ts'
import { hostOf, isSameSink, sinkName } from '../../src/base/names/sink-name.ts'
import { accessOf } from '../../src/base/sql/classify.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'
import { isControl, isInsert, isRelativeChange, sinksOf, readsFrom } from '../story/service/service-queries.ts'
import type { AppendedRecord } from '../story/cluster/leader-appends.ts'
import { type EventOfProcess, observedEvents } from '../story/observed-events.ts'
import { type ObservedRun, type ServiceAttempt, attemptLog } from '../story/service/attempt-log.ts'
import { fetchesIn } from './fetches.ts'
import { type Send, sendsIn } from './sends.ts'

export interface UserRequest extends EventOfProcess {
  readonly kind: 'send' | 'statement' | 'call'
  /** It is the same whenever one line of code makes this request, whatever the values. */
  readonly shape: string
  /** The records, the statement, or the URL with the body. */
  readonly given: string
  /** The content of a successful response. */
  readonly got: string
  /** The sinks that it tries to change. */
  readonly writes: readonly string[]
  /** Whether its response may show the state of this sink. */
  reads(sink: string): boolean
  /** The index of the event with its response, if it got one. */
  readonly ended: number | undefined
  /** The index of the event in which a database ran it, if the trace shows that. */
  readonly ran?: number | undefined
  /** The index of the event by which others can see its write, if it took effect. */
  readonly settled: number
  readonly error: string | undefined
  /** Whether it changed a sink. `unknown` means that the trace does not show it. */
  readonly outcome: 'done' | 'none' | 'unknown'
  /** Absent for the clients of `defineWorkload`, which call the trial's own producer and database. */
  readonly attempt?: ServiceAttempt
  readonly send?: Send
}

/** The records of one partition that a response brought to a process. */
export interface Fetch extends EventOfProcess {
  readonly kind: 'fetch'
  readonly partition: string
  readonly firstOffset: number
  readonly lastOffset: number
  /** Whether it has brought this record, and not another one with the same offset. */
  hasBrought(record: AppendedRecord): boolean
}

export type Effect = UserRequest | Fetch

export const isRequest = (effect: Effect): effect is UserRequest => effect.kind !== 'fetch'
export const isWrite = (effect: Effect): effect is UserRequest => isRequest(effect) && effect.writes.length > 0
export const mayHaveWritten = (effect: Effect): effect is UserRequest => isWrite(effect) && effect.outcome !== 'none'
export const isAcknowledged = ({ ended, error }: UserRequest): boolean => ended !== undefined && error === undefined
/** Requests take effect in the order in which the server runs them, which may differ from the order of sending. */
export const executionIndexOf = ({ ran, index }: UserRequest): number => ran ?? index
/** A response usually takes milliseconds. After this time, the client may have given up. */
export const LATE_US = 1_000_000
export const isLate = ({ ended, event }: UserRequest, { events }: Timeline): boolean =>
  ended !== undefined && events[ended]!.time - event.time >= LATE_US
/** Whether the write replaces a stored value. Unlike an insert, an increment or a send, it does not add up. */
export function isAssignment({ kind, attempt }: UserRequest): boolean {
  const statement = attempt?.query?.data
  return kind === 'statement' && (statement === undefined || !(isInsert(statement) || isRelativeChange(statement)))
}
/** Whether it only begins or ends a transaction, or sets up a session. */
export const isOfSession = ({ attempt }: UserRequest): boolean =>
  attempt?.query !== undefined && isControl(attempt.query.data)

const cache = new WeakMap<Timeline, readonly Effect[]>()

/** Returns the effects in chronological order. */
export function effectsOf(run: ObservedRun): readonly Effect[] {
  if (!cache.has(run.timeline)) {
    const others = attemptLog(run).attempts.filter(({ kind }) => kind !== 'send')
    const executions = executionsOf(others, run)
    const requests = others.map(attempt => ({ ...requestOf(attempt), ran: executions.get(attempt) }))
    const all = [...sendsIn(run), ...requests, ...rowAccessesIn(run), ...fetchesIn(run)]
    cache.set(
      run.timeline,
      all.sort((a, b) => a.index - b.index),
    )
  }
  return cache.get(run.timeline)!
}

export const isSentAgain = ({ index, send }: UserRequest, run: ObservedRun): boolean =>
  effectsOf(run).some(
    one => one.index > index && one.kind === 'send' && one.send!.records.some(text => send!.records.includes(text)),
  )

/** The two sides quote values differently, and cut off long statements at different lengths. */
const COMPARED_CHARACTERS = 100
const keyOf = (host: string, sql: string): string => `${host} ${sql.replace(/\W/g, '').slice(0, COMPARED_CHARACTERS)}`

/** Pairs each statement that a server has run with the last equal one that its client was waiting for. */
function executionsOf(
  attempts: readonly ServiceAttempt[],
  { timeline, trace }: ObservedRun,
): ReadonlyMap<ServiceAttempt, number> {
  const sent = groupBy(attempts, ({ event, contents }) => keyOf(event.host, contents[0] ?? ''))
  const executions = new Map<ServiceAttempt, number>()
  for (const { index, data } of observedEvents('database-statement', 'database', timeline, trace)) {
    const isOpen = (attempt: ServiceAttempt) =>
      attempt.index < index && index < (attempt.end?.index ?? Infinity) && !executions.has(attempt)
    const attempt = sent.get(keyOf(data.client, data.sql))?.findLast(isOpen)
    if (attempt !== undefined) executions.set(attempt, index)
  }
  return executions
}

function requestOf(attempt: ServiceAttempt): UserRequest {
  const { index, event, incarnation, kind, query, sink, error, settledIndex } = attempt
  const writes = !attempt.isWrite ? [] : query === undefined ? [hostOf(sink)] : sinksOf(query.data)
  return {
    index,
    event,
    incarnation,
    kind,
    shape: `${event.source} ${attempt.signature}`,
    given: attempt.uncut ?? attempt.contents.join(' '),
    got: query?.end?.data.uncut ?? attempt.result ?? '',
    writes,
    reads: other =>
      query === undefined
        ? hostOf(sink) === other
        : readsFrom(query.data, other) || writes.some(own => isSameSink(own, other)),
    ended: attempt.end?.index,
    settled: settledIndex,
    error,
    outcome: attempt.isWrite ? attempt.effect : 'none',
    attempt,
  }
}

/** Lists the reads and writes of `context.transaction` and `context.sql`. Each of their transactions is atomic. */
function rowAccessesIn({ timeline, trace }: ObservedRun): UserRequest[] {
  const access = ({ index, event, incarnation }: EventOfProcess, source: string | null, given: string, got: string) =>
    ({
      index,
      event: { ...event, source },
      incarnation,
      kind: 'statement',
      shape: `${source}`,
      given,
      got,
      ended: index,
      settled: index,
      error: undefined,
    }) as const
  // The key of a row in `context.sql` begins with its table.
  const sinksOfKey = (key: string): string[] => [sinkName('key', key), sinkName('table', key.split('/')[0]!)]
  const reads = observedEvents('database-read', 'database', timeline, trace).flatMap(fact => [
    ...fact.data.rows.map(({ key, value, source }): UserRequest => {
      const isOfRow = (sink: string): boolean => sink === sinkName('key', key)
      return { ...access(fact, source, `get ${key}`, value ?? 'no row'), writes: [], reads: isOfRow, outcome: 'none' }
    }),
    ...fact.data.statements.map(({ sql, result, source }): UserRequest => {
      const tables = accessOf(sql)
      return {
        ...access(fact, source, sql, result ?? 'no row'),
        writes: tables.writes.map(table => sinkName('table', table)),
        reads: sink => tables.reads.some(table => isSameSink(sinkName('table', table), sink)),
        outcome: 'none',
      }
    }),
  ])
  const writes = observedEvents('database-written', 'database', timeline, trace).flatMap(fact =>
    fact.data.rows.map(({ key, value, previous, source }): UserRequest => ({
      ...access(
        fact,
        source,
        value === null ? `delete ${key}` : `put ${key} = ${value}`,
        `was ${previous ?? 'no row'}`,
      ),
      writes: sinksOfKey(key),
      reads: () => false,
      outcome: 'done',
    })),
  )
  return [...reads, ...writes]
}
