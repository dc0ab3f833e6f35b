/** What an unmodified service asked of its database for a record: the statements that carry the record's id. */
import { parseSink, sinkName } from '../../src/base/sink-name.ts'
import type { ColumnarTrace } from '../../src/trace/columnar-trace.ts'
import { hasName } from '../../src/trace/timeline/causes.ts'
import type { Timeline } from '../../src/trace/timeline/timeline.ts'
import type { ServiceWrite } from './service-writes.ts'
import { type Fact, factsOf, processOf } from './user-facts.ts'

export interface Query extends Fact<'service-queried'> {
  /** Undefined: there was no response. */
  readonly end: Fact<'service-query-ended'> | undefined
}

type Loss = Fact<'machine-crash-loss'>

export interface Queries {
  /** Those of all records. */
  readonly all: readonly Query[]
  readonly writes: readonly ServiceWrite[]
  readonly reads: readonly ServiceWrite[]
}

/** `FOR UPDATE` only locks. */
const CHANGES = /\b(?:insert|(?<!\b(?:for|key)\s+)update|delete|merge|replace\s+into)\b/i
/** Group: the table, without its schema. */
const TABLE = /\b(?:into|update(?:\s+or\s+\w+)?|delete\s+from)\s+(?:only\s+)?(?:["`]?\w+["`]?\.)?["`]?(\w+)/i
const READS = /^\s*(?:select|with)\b/i
/** Parameters in the text of a statement. */
const VALUES = /'(?:[^']|'')*'|\b\d[\w.]*/g
const CHANGED_NONE = /^(?:INSERT 0|UPDATE|DELETE|MERGE) 0\b|^0 rows changed/
/** Groups: the verb, and the name of the savepoint. */
const OF_SAVEPOINT = /^(savepoint|release|rollback(?: transaction| work)? to)(?: savepoint)? ([^;]+);?$/

type Statement = Query['data']

export const isChange = ({ sql, place }: Statement): boolean =>
  place === undefined ? CHANGES.test(sql.replace(VALUES, '?')) : place !== null

const isRead = (data: Statement): boolean => !isChange(data) && (data.place === null || READS.test(data.sql))

export const placeOf = ({ sql, place }: Statement): string => place ?? sinkName('table', tableOf(sql))

/** Only the commands of Redis have keys. */
const storeOf = ({ sql, place }: Statement): string =>
  (place === null ? /^[A-Z]+ /.test(sql) : parseSink(place ?? '').kind === 'key') ? 'Redis' : 'its database'

/** The table that a statement changes; empty: it is not known. */
export const tableOf = (sql: string): string => TABLE.exec(sql)?.[1] ?? ''

/** All statements of a run, each with its result. */
export function queriesIn(timeline: Timeline, trace: ColumnarTrace): Query[] {
  const nameOf = (one: Fact<'service-queried'> | Fact<'service-query-ended'>): string =>
    `${processOf(one)} ${one.data.id}`
  const ends = new Map(
    [
      ...factsOf('service-query-ended', 'database', timeline, trace),
      ...factsOf('service-query-ended', 'failed', timeline, trace),
    ].map(end => [nameOf(end), end]),
  )
  return factsOf('service-queried', 'database', timeline, trace).map((query): Query => ({
    ...query,
    end: ends.get(nameOf(query)),
  }))
}

export function queriesFor(id: string, timeline: Timeline, trace: ColumnarTrace): Queries {
  const all = queriesIn(timeline, trace)
  const losses = factsOf('machine-crash-loss', 'stopped', timeline, trace)
  const ofRecord = all.filter(({ data, end }) => hasName(data.sql, id) || hasName(end?.data.result ?? '', id))
  return {
    all,
    writes: ofRecord.filter(({ data }) => isChange(data)).map(query => writeOf(query, all, losses)),
    reads: ofRecord.filter(({ data }) => isRead(data)).map(readOf),
  }
}

export interface Effect {
  /** Why the statement had no effect, as the end of a sentence; undefined: it had one. */
  readonly outcome: string | undefined
  /** The power failure that took it after its commit. */
  readonly loss: Loss | undefined
  /** When the service learned of the end of its transaction; undefined: never. */
  readonly endedAt: number | undefined
}

export function effectOf(query: Query, all: readonly Query[], losses: readonly Loss[]): Effect {
  const transaction = restOfTransaction(query, all)
  const outcome = outcomeOf(query, transaction)
  const { end } = transaction.at(-1)!
  const loss = outcome === undefined ? lossOf(end!, all, losses) : undefined
  return { outcome, loss, endedAt: end?.event.time }
}

function writeOf(query: Query, all: readonly Query[], losses: readonly Loss[]): ServiceWrite {
  const { index, event, data, end } = query
  const { outcome, loss } = effectOf(query, all, losses)
  const but = outcome === undefined ? '' : `, but ${outcome}`
  return {
    index,
    event,
    work: data.sql.replace(VALUES, '?'),
    place: placeOf(data),
    text: (name, again) => `writes ${name}${again} to ${storeOf(data)}${but}: ${resultText(data.sql, end)}`,
    isDone: outcome === undefined && loss === undefined,
    isUnchanged: end?.data.isUnchanged === true,
    loss,
  }
}

const readOf = ({ index, event, data, end }: Query): ServiceWrite => ({
  index,
  event,
  work: data.sql,
  place: '',
  text: name => `looks for ${name} in ${storeOf(data)}: ${resultText(data.sql, end)}`,
  isDone: true,
})

const resultText = (sql: string, end: Query['end']): string =>
  end === undefined || end.data.error !== null ? sql : `${sql} → ${end.data.result}`

/** The statement, and those that follow on its connection up to the end of its transaction. */
function restOfTransaction(query: Query, all: readonly Query[]): readonly Query[] {
  const rest = all.filter(
    one =>
      one.index >= query.index && processOf(one) === processOf(query) && one.data.connection === query.data.connection,
  )
  const last = rest.findIndex(({ end }) => end === undefined || !end.data.isOpen)
  return last < 0 ? rest : rest.slice(0, last + 1)
}

/** Why the statement had no effect; undefined: it had one. */
function outcomeOf({ end }: Query, transaction: readonly Query[]): string | undefined {
  if (end === undefined) return 'gets no response'
  if (end.data.error !== null) return `gets the error ${end.data.error}`
  if (CHANGED_NONE.test(end.data.result)) return 'changes no row'
  if (end.data.isUnchanged === true) return 'changes nothing'
  if (!end.data.isOpen) return undefined
  if (returnsToEarlierSavepoint(transaction)) return 'rolls it back to a savepoint'
  // The statement counts when its transaction is committed.
  const last = transaction.at(-1)!
  if (last.end === undefined) return 'gets no response to its COMMIT'
  if (last.end.data.isOpen) return 'never commits it'
  return /^commit|^end|^release|^exec$/i.test(last.data.sql) && last.end.data.result.startsWith('COMMIT')
    ? undefined
    : 'rolls it back'
}

/** True if one of the statements rolls back to a savepoint from before the first of them. */
function returnsToEarlierSavepoint(queries: readonly Query[]): boolean {
  // Those that were set since, oldest first. better-sqlite3 gives all the same name.
  const later: string[] = []
  for (const { data, end } of queries) {
    const [, verb, name] = OF_SAVEPOINT.exec(data.sql.trim().toLowerCase()) ?? []
    if (name === undefined || end?.data.error !== null) continue
    const at = later.lastIndexOf(name)
    if (verb === 'savepoint') later.push(name)
    else if (verb === 'release') later.length = Math.max(0, at)
    else if (at < 0) return true
    else later.length = at + 1
  }
  return false
}

/** A power failure drops the last operations on a file. It takes a commit if it drops more than came after it. */
function lossOf(commit: Fact<'service-query-ended'>, all: readonly Query[], losses: readonly Loss[]): Loss | undefined {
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
