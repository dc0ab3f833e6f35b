/**
 * Classifies a service's database statements, finds those with a record's id, and determines whether they took effect.
 */
import { isSameSink, parseSink, sinkName } from '../../src/base/sink-name.ts'
import { accessOf, classifyStatement, dialectOf, type SqlAccess } from '../../src/base/sql/classify.ts'
import { normalizeSql } from '../../src/base/sql/tokens.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import { hasName } from '../trace/timeline/causes.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'
import type { ServiceWrite } from './service-writes.ts'
import { type TracedEvent, observedEvents, processOf } from './observed-events.ts'

export interface Query extends TracedEvent<'service-queried'> {
  /** The response, if there was one. */
  readonly end: TracedEvent<'service-query-ended'> | undefined
}

type Loss = TracedEvent<'machine-crash-loss'>

export interface Queries {
  /** All statements of the run, including those for other records. */
  readonly all: readonly Query[]
  readonly writes: readonly ServiceWrite[]
}

/** These capture string and number literals, in SQL and in the documents of a MongoDB command. */
const SQL_VALUES = /'((?:[^']|'')*)'|\b(\d[\w.]*)/g
const DOCUMENT_VALUES = /(?<=[:[]\s*)(?:"((?:[^"\\]|\\.)*)"|(-?\d[\w.]*))/g
const UNCONFIRMED = 'gets no response to its COMMIT'
const CHANGED_NONE = /^(?:INSERT 0|UPDATE|DELETE|MERGE) 0\b|^0 rows changed/
const CHANGED_COUNT = /^(?:UPDATE|DELETE|MERGE|n:|matched \d+, modified) (\d+)|^(\d+) rows? changed/

type Statement = Query['data']

/** Returns undefined for Redis and MongoDB commands, which already name their target in `place`. */
const sqlAccessOf = ({ sql, place, access }: Statement): SqlAccess | undefined =>
  place === undefined ? (access ?? accessOf(sql)) : undefined

export const isWriteStatement = (data: Statement): boolean =>
  typeof (data.place ?? sqlAccessOf(data)?.writes[0]) === 'string'

const isRead = (data: Statement): boolean =>
  !isWriteStatement(data) && (data.place === null || verbOf(data) === 'SELECT')

export const verbOf = (data: Statement): string => sqlAccessOf(data)?.verb ?? data.sql.split(' ', 1)[0]!.toUpperCase()

export const isInsert = (data: Statement): boolean => verbOf(data) === 'INSERT'

export const isDelete = (data: Statement): boolean => ['DELETE', 'TRUNCATE', 'DEL', 'UNLINK'].includes(verbOf(data))

/** Whether the server computes the new value from the stored one, as for `SET n = n + 1`, `INCRBY` or `$inc`. */
export const isRelativeChange = (data: Statement): boolean =>
  data.place === undefined
    ? /\bSET\b.*?\b(\w+)["`]?\s*=[^,]*?\b\1\b/is.test((data.uncut ?? data.sql).replace(/\bWHERE\b.*/is, ''))
    : !/^[HM]?SET\b|\$set\b/i.test(data.sql)
/** A control statement, such as SQL's BEGIN, COMMIT or SET, neither reads nor writes data. */
export const isControl = (data: Statement): boolean => !isWriteStatement(data) && !isRead(data)

/** Outside a transaction a lock ends with its statement. */
export const holdsLock = ({ data, end }: Query): boolean =>
  sqlAccessOf(data)?.locks === true && end?.data.isOpen === true

export const sinkOf = (data: Statement): string => data.place ?? sinkName('table', sqlAccessOf(data)?.writes[0] ?? '')

/** A statement with WITH may write several tables. */
export const sinksOf = (data: Statement): string[] =>
  sqlAccessOf(data)?.writes.map(table => sinkName('table', table)) ?? [sinkOf(data)]

export function readsFrom(data: Statement, sink: string): boolean {
  const tables = sqlAccessOf(data)?.reads
  if (tables !== undefined) return tables.some(table => isSameSink(sinkName('table', table), sink))
  const { kind, name } = parseSink(sink)
  const [, target = ''] = data.sql.split(' ', 2)
  return kind === 'key' ? target.startsWith(name.split('*')[0]!) : isSameSink(sinkName('collection', target), sink)
}

/** Returns the statement without its values, so that all its executions have the same text. */
export function templateOf(data: Statement): string {
  const { sql, place } = data
  if (place === undefined) return normalizeSql(sql, dialectOf(sql))
  return storeOf(data) === 'Redis'
    ? `${verbOf(data)} ${place}`
    : sql.replace(DOCUMENT_VALUES, '?').replace(SQL_VALUES, '?')
}

export const valuesIn = ({ sql, place }: Statement): string[] =>
  [...sql.matchAll(place === undefined ? SQL_VALUES : DOCUMENT_VALUES)].map(([, text, number]) => text ?? number!)

/** Only the commands of Redis have keys. */
const storeOf = ({ sql, place }: Statement): string =>
  (place === null ? /^[A-Z]+ /.test(sql) : parseSink(place ?? '').kind === 'key') ? 'Redis' : 'its database'

/** All statements of a run, each with its result. */
export function queriesIn(timeline: Timeline, trace: ColumnarTrace): Query[] {
  const nameOf = (one: TracedEvent<'service-queried'> | TracedEvent<'service-query-ended'>): string =>
    `${processOf(one)} ${one.data.id}`
  const ends = new Map(
    [
      ...observedEvents('service-query-ended', 'database', timeline, trace),
      ...observedEvents('service-query-ended', 'failed', timeline, trace),
    ].map(end => [nameOf(end), end]),
  )
  return observedEvents('service-queried', 'database', timeline, trace).map((query): Query => ({
    ...query,
    end: ends.get(nameOf(query)),
  }))
}

export function queriesFor(id: string, timeline: Timeline, trace: ColumnarTrace): Queries {
  const all = queriesIn(timeline, trace)
  const losses = observedEvents('machine-crash-loss', 'stopped', timeline, trace)
  const ofRecord = all.filter(
    ({ data, end }) => hasName(data.uncut ?? data.sql, id) || hasName(end?.data.result ?? '', id),
  )
  return {
    all,
    writes: ofRecord.filter(({ data }) => isWriteStatement(data)).map(query => writeOf(query, all, losses)),
  }
}

export interface StatementEffect {
  /** A phrase that says why the statement had no confirmed effect, or undefined if it had one. */
  readonly outcome: string | undefined
  /** The power failure that lost the write after its commit. */
  readonly loss: Loss | undefined
  /** The statement that would commit it got no response. */
  readonly isUnknown: boolean
  /** The last statement of its transaction. */
  readonly last: Query
}

export function effectOf(query: Query, all: readonly Query[], losses: readonly Loss[]): StatementEffect {
  const transaction = restOfTransaction(query, all)
  const outcome = outcomeOf(query, transaction)
  const last = transaction.at(-1)!
  const { end } = last
  const loss = outcome === undefined ? lossOf(end!, all, losses) : undefined
  const isUnknown =
    end === undefined && (last === query ? transactionOf(query, all).length === 1 : outcome === UNCONFIRMED)
  return { outcome, loss, isUnknown, last }
}

function writeOf(query: Query, all: readonly Query[], losses: readonly Loss[]): ServiceWrite {
  const { index, event, data, end } = query
  const { outcome, loss } = effectOf(query, all, losses)
  const but = outcome === undefined ? '' : `, but ${outcome}`
  return {
    index,
    event,
    template: templateOf(data),
    sink: sinkOf(data),
    text: (name, again) => `writes ${name}${again} to ${storeOf(data)}${but}: ${resultText(data.sql, end)}`,
    isDone: outcome === undefined && loss === undefined,
    isUnchanged: end?.data.isUnchanged === true,
    loss,
  }
}

const resultText = (sql: string, end: Query['end']): string =>
  end === undefined || end.data.error !== null ? sql : `${sql} → ${end.data.result}`

/** The statement, and those that follow on its connection up to the end of its transaction. */
export function restOfTransaction(query: Query, all: readonly Query[]): readonly Query[] {
  const rest = all.filter(one => one.index >= query.index && isSameConnection(one, query))
  const last = rest.findIndex(({ end }) => end === undefined || !end.data.isOpen)
  return last < 0 ? rest : rest.slice(0, last + 1)
}

/** All statements of its transaction, or else the statement alone. */
function transactionOf(query: Query, all: readonly Query[]): readonly Query[] {
  const earlier = all.filter(one => one.index < query.index && isSameConnection(one, query))
  const from = earlier.findLastIndex(({ end }) => end?.data.isOpen !== true) + 1
  return [...earlier.slice(from), ...restOfTransaction(query, all)]
}

const isSameConnection = (one: Query, other: Query): boolean =>
  one.data.connection === other.data.connection && processOf(one) === processOf(other)

export const isCommit = ({ data }: Query): boolean =>
  ['COMMIT', 'RELEASE', 'EXEC', 'COMMITTRANSACTION'].includes(verbOf(data))

export const changesNothing = ({ end }: Query): boolean =>
  end !== undefined && (end.data.isUnchanged ?? CHANGED_NONE.test(end.data.result))

/** Returns how many rows or documents an update or a delete changed, or undefined if no response says so. */
export function rowsChanged({ end }: Query): number | undefined {
  const count = CHANGED_COUNT.exec(end?.data.result ?? '')
  return count === null ? undefined : Number(count[1] ?? count[2])
}

/** Returns why the statement had no confirmed effect, or undefined if it had one. */
function outcomeOf({ end }: Query, transaction: readonly Query[]): string | undefined {
  if (end === undefined) return 'gets no response'
  if (end.data.error !== null) return `gets the error ${end.data.error}`
  if (CHANGED_NONE.test(end.data.result)) return 'changes no row'
  if (end.data.isUnchanged === true) return 'changes nothing'
  if (!end.data.isOpen) return undefined
  if (returnsToEarlierSavepoint(transaction)) return 'rolls it back to a savepoint'
  // The statement counts when its transaction is committed.
  const last = transaction.at(-1)!
  if (last.end === undefined) return isCommit(last) ? UNCONFIRMED : 'never commits it'
  if (last.end.data.isOpen) return 'never commits it'
  return isCommit(last) && last.end.data.result.startsWith('COMMIT') ? undefined : 'rolls it back'
}

/** True if one of the statements rolls back to a savepoint from before the first of them. */
function returnsToEarlierSavepoint(queries: readonly Query[]): boolean {
  // These are the savepoints set since the first statement, oldest first. better-sqlite3 gives them all the same name.
  const later: string[] = []
  for (const { data, end } of queries) {
    const { verb, savepoint: name } = classifyStatement(data.sql, dialectOf(data.sql))
    if (name === undefined || end?.data.error !== null) continue
    const at = later.lastIndexOf(name)
    if (verb === 'SAVEPOINT') later.push(name)
    else if (verb === 'RELEASE') later.length = Math.max(0, at)
    else if (at < 0) return true
    else later.length = at + 1
  }
  return false
}

/** A power failure drops the last operations on a file. A commit is lost if more are dropped than followed it. */
function lossOf(
  commit: TracedEvent<'service-query-ended'>,
  all: readonly Query[],
  losses: readonly Loss[],
): Loss | undefined {
  const { host } = commit.event
  const path = commit.data.writes?.path
  const loss = losses.find(
    ({ index, event, data }) => index > commit.index && event.host === host && data.path === path,
  )
  if (loss === undefined) return undefined
  let later = 0
  for (const { end } of all)
    if (end?.event.host === host && end.index > commit.index && end.index < loss.index)
      later += end.data.writes?.path === path ? end.data.writes!.count : 0
  return loss.data.operationsDropped > later ? loss : undefined
}
