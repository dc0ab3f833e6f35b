/**
 * Classifies a service's database statements (SQL, Redis and MongoDB), and determines what the responses say
 * about their effect.
 */
import { isSameSink, parseSink, sinkName } from '../../../src/base/names/sink-name.ts'
import { accessOf, classifyStatement, dialectOf, type SqlAccess } from '../../../src/base/sql/classify.ts'
import { normalizeSql } from '../../../src/base/sql/tokens.ts'
import type { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import type { Timeline } from '../../trace/timeline/timeline.ts'
import { type TracedEvent, observedEvents, processOf } from '../observed-events.ts'

/** A statement or command that a service sent to its database. */
export interface Query extends TracedEvent<'service-queried'> {
  /** The response, if there was one. */
  readonly end: TracedEvent<'service-query-ended'> | undefined
}

/** Says how many writes to a file a power failure has dropped. */
type PowerLoss = TracedEvent<'machine-crash-loss'>

/** These capture string and number literals, in SQL and in the documents of a MongoDB command. */
const SQL_VALUES = /'((?:[^']|'')*)'|\b(\d[\w.]*)/g
const DOCUMENT_VALUES = /(?<=[:[]\s*)(?:"((?:[^"\\]|\\.)*)"|(-?\d[\w.]*))/g
/** The outcome of a write whose transaction may or may not have been committed. */
export const UNCONFIRMED_COMMIT = 'gets no response to its COMMIT'
/** These match the responses of the supported databases, such as `UPDATE 0` and `2 rows changed`. */
const CHANGED_NONE = /^(?:INSERT 0|UPDATE|DELETE|MERGE) 0\b|^0 rows changed/
const CHANGED_COUNT = /^(?:UPDATE|DELETE|MERGE|n:|matched \d+, modified) (\d+)|^(\d+) rows? changed/

type Statement = Query['data']

/**
 * The trace names the sink that a Redis or MongoDB command writes, or has null if it writes none. It has nothing for
 * SQL, whose tables are found by parsing.
 */
const commandSinkOf = (data: Statement): string | null | undefined => data.place

const isSql = (data: Statement): boolean => commandSinkOf(data) === undefined

/** Returns what an SQL statement reads, writes and locks, or undefined for a Redis or MongoDB command. */
const sqlAccessOf = (data: Statement): SqlAccess | undefined =>
  isSql(data) ? (data.access ?? accessOf(data.sql)) : undefined

export const isWriteStatement = (data: Statement): boolean =>
  typeof (commandSinkOf(data) ?? sqlAccessOf(data)?.writes[0]) === 'string'

const isRead = (data: Statement): boolean =>
  !isWriteStatement(data) && (commandSinkOf(data) === null || verbOf(data) === 'SELECT')

export const verbOf = (data: Statement): string => sqlAccessOf(data)?.verb ?? data.sql.split(' ', 1)[0]!.toUpperCase()

export const isInsert = (data: Statement): boolean => verbOf(data) === 'INSERT'

export const isDelete = (data: Statement): boolean => ['DELETE', 'TRUNCATE', 'DEL', 'UNLINK'].includes(verbOf(data))

/**
 * Returns whether the server computes the new value from the stored one, as for `SET n = n + 1`, `INCRBY` or `$inc`.
 */
export const isRelativeChange = (data: Statement): boolean =>
  isSql(data)
    ? /\bSET\b.*?\b(\w+)["`]?\s*=[^,]*?\b\1\b/is.test((data.uncut ?? data.sql).replace(/\bWHERE\b.*/is, ''))
    : !/^[HM]?SET\b|\$set\b/i.test(data.sql)

/** A control statement, such as SQL's BEGIN, COMMIT or SET, neither reads nor writes data. */
export const isControl = (data: Statement): boolean => !isWriteStatement(data) && !isRead(data)

/** Returns whether the statement keeps a lock. Outside a transaction, a lock ends with its statement. */
export const holdsLock = ({ data, end }: Query): boolean =>
  sqlAccessOf(data)?.locks === true && end?.data.isOpen === true

/** Returns the sink that the statement writes, such as `table bills`. */
export const sinkOf = (data: Statement): string =>
  commandSinkOf(data) ?? sinkName('table', sqlAccessOf(data)?.writes[0] ?? '')

/** Returns all sinks that the statement writes, because a statement with WITH may write several tables. */
export const sinksOf = (data: Statement): string[] =>
  sqlAccessOf(data)?.writes.map(table => sinkName('table', table)) ?? [sinkOf(data)]

/** Returns the tables that an SQL statement reads. */
export const sinksReadBy = (data: Statement): string[] =>
  sqlAccessOf(data)?.reads.map(table => sinkName('table', table)) ?? []

export function readsFrom(data: Statement, sink: string): boolean {
  const tables = sqlAccessOf(data)?.reads
  if (tables !== undefined) return tables.some(table => isSameSink(sinkName('table', table), sink))
  const { kind, name } = parseSink(sink)
  // The second word of a Redis or MongoDB command is its key or its collection.
  const [, target = ''] = data.sql.split(' ', 2)
  return kind === 'key' ? target.startsWith(name.split('*')[0]!) : isSameSink(sinkName('collection', target), sink)
}

/** Returns the statement without its values, so that all its executions have the same text. */
export function templateOf(data: Statement): string {
  const { sql } = data
  if (isSql(data)) return normalizeSql(sql, dialectOf(sql))
  return databaseName(data) === 'Redis'
    ? `${verbOf(data)} ${commandSinkOf(data)}`
    : sql.replace(DOCUMENT_VALUES, '?').replace(SQL_VALUES, '?')
}

/** Returns the string and number literals of the statement. */
export const valuesIn = (data: Statement): string[] =>
  [...data.sql.matchAll(isSql(data) ? SQL_VALUES : DOCUMENT_VALUES)].map(([, text, number]) => text ?? number!)

/**
 * Names the database for a sentence. A Redis command writes a key or, if it only reads, begins with an uppercase verb.
 */
function databaseName(data: Statement): string {
  const sink = commandSinkOf(data)
  const isRedis = sink === null ? /^[A-Z]+ /.test(data.sql) : parseSink(sink ?? '').kind === 'key'
  return isRedis ? 'Redis' : 'its database'
}

/** Returns all statements of a run, each with its response. */
export function queriesIn(timeline: Timeline, trace: ColumnarTrace): Query[] {
  const keyOf = (traced: TracedEvent<'service-queried'> | TracedEvent<'service-query-ended'>): string =>
    `${processOf(traced)} ${traced.data.id}`
  const ends = new Map(
    [
      ...observedEvents('service-query-ended', 'database', timeline, trace),
      ...observedEvents('service-query-ended', 'failed', timeline, trace),
    ].map(end => [keyOf(end), end]),
  )
  return observedEvents('service-queried', 'database', timeline, trace).map((query): Query => ({
    ...query,
    end: ends.get(keyOf(query)),
  }))
}

export interface StatementEffect {
  /** A phrase that says why the statement had no confirmed effect, or undefined if it had one. */
  readonly outcome: string | undefined
  /** The power failure that lost the write after its commit. */
  readonly loss: PowerLoss | undefined
  /** Whether the statement that would commit the write got no response. */
  readonly isUnknown: boolean
  /** The last statement of its transaction. */
  readonly last: Query
}

export function effectOf(query: Query, all: readonly Query[], losses: readonly PowerLoss[]): StatementEffect {
  const transaction = restOfTransaction(query, all)
  const outcome = outcomeOf(query, transaction)
  const last = transaction.at(-1)!
  const { end } = last
  const loss = outcome === undefined ? lossOf(end!, all, losses) : undefined
  // A statement without a response commits by itself only if it is outside a transaction.
  const isUnknown =
    end === undefined && (last === query ? transactionOf(query, all).length === 1 : outcome === UNCONFIRMED_COMMIT)
  return { outcome, loss, isUnknown, last }
}

/** Returns the statement, and those that follow on its connection up to the end of its transaction. */
export function restOfTransaction(query: Query, all: readonly Query[]): readonly Query[] {
  const rest = all.filter(other => other.index >= query.index && isSameConnection(other, query))
  const last = rest.findIndex(({ end }) => end === undefined || !end.data.isOpen)
  return last < 0 ? rest : rest.slice(0, last + 1)
}

/** Returns all statements of its transaction, or only the statement itself if it is in none. */
function transactionOf(query: Query, all: readonly Query[]): readonly Query[] {
  const earlier = all.filter(other => other.index < query.index && isSameConnection(other, query))
  const from = earlier.findLastIndex(({ end }) => end?.data.isOpen !== true) + 1
  return [...earlier.slice(from), ...restOfTransaction(query, all)]
}

const isSameConnection = (query: Query, other: Query): boolean =>
  query.data.connection === other.data.connection && processOf(query) === processOf(other)

/** RELEASE commits if it ends SQLite's outermost savepoint. EXEC is Redis's commit, and the last is MongoDB's. */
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
  // A statement in a transaction takes effect only if that transaction is committed.
  const last = transaction.at(-1)!
  if (last.end === undefined) return isCommit(last) ? UNCONFIRMED_COMMIT : 'never commits it'
  if (last.end.data.isOpen) return 'never commits it'
  return isCommit(last) && last.end.data.result.startsWith('COMMIT') ? undefined : 'rolls it back'
}

/** Returns whether one of the statements rolls back to a savepoint that was set before the first of them. */
function returnsToEarlierSavepoint(queries: readonly Query[]): boolean {
  // These are the savepoints set since the first statement, oldest first. better-sqlite3 gives them all the same name.
  const later: string[] = []
  for (const { data, end } of queries) {
    const { verb, savepoint: name } = classifyStatement(data.sql, dialectOf(data.sql))
    if (name === undefined || end?.data.error !== null) continue
    const position = later.lastIndexOf(name)
    if (verb === 'SAVEPOINT') later.push(name)
    else if (verb === 'RELEASE') later.length = Math.max(0, position)
    else if (position < 0) return true
    else later.length = position + 1
  }
  return false
}

/**
 * Finds the power failure that lost a commit of SQLite. A power failure drops the last writes to a file, so a commit is
 * lost if more are dropped than followed it. If 4 writes follow the commit, it survives the loss of 4, but not of 5.
 */
function lossOf(
  commit: TracedEvent<'service-query-ended'>,
  all: readonly Query[],
  losses: readonly PowerLoss[],
): PowerLoss | undefined {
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
