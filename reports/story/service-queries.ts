/** What an unmodified service asked of its database for a record: the statements that carry the record's id. */
import type { ColumnarTrace } from '../../src/trace/columnar-trace.ts'
import { hasName } from '../../src/trace/timeline/causes.ts'
import type { Timeline } from '../../src/trace/timeline/timeline.ts'
import type { ServiceWrite } from './service-writes.ts'
import { type Fact, factsOf, processOf } from './user-facts.ts'

interface Query extends Fact<'service-queried'> {
  /** Undefined: there was no answer. */
  readonly end: Fact<'service-query-ended'> | undefined
}

export interface Queries {
  readonly writes: readonly ServiceWrite[]
  readonly reads: readonly ServiceWrite[]
}

const CHANGES = /\b(?:insert|update|delete|merge|replace\s+into)\b/i
const READS = /^\s*(?:select|with)\b/i
/** Parameters in the text of a statement. */
const VALUES = /'(?:[^']|'')*'|\b\d[\w.]*/g
const CHANGED_NONE = /^(?:INSERT 0|UPDATE|DELETE|MERGE) 0\b|^0 rows changed/

export function queriesFor(id: string, timeline: Timeline, trace: ColumnarTrace): Queries {
  const nameOf = (one: Fact<'service-queried'> | Fact<'service-query-ended'>): string =>
    `${processOf(one)} ${one.data.id}`
  const ends = new Map(
    [
      ...factsOf('service-query-ended', 'database', timeline, trace),
      ...factsOf('service-query-ended', 'failed', timeline, trace),
    ].map(end => [nameOf(end), end]),
  )
  const all = factsOf('service-queried', 'database', timeline, trace).map((query): Query => ({
    ...query,
    end: ends.get(nameOf(query)),
  }))
  const ofRecord = all.filter(({ data, end }) => hasName(data.sql, id) || hasName(end?.data.result ?? '', id))
  return {
    writes: ofRecord.filter(({ data }) => CHANGES.test(data.sql)).map(query => writeOf(query, all)),
    reads: ofRecord.filter(({ data }) => READS.test(data.sql) && !CHANGES.test(data.sql)).map(readOf),
  }
}

function writeOf(query: Query, all: readonly Query[]): ServiceWrite {
  const { index, event, data, end } = query
  const outcome = outcomeOf(query, all)
  return {
    index,
    event,
    work: data.sql.replace(VALUES, '?'),
    text: (name, again) => `writes ${name}${again} to its database${outcome ?? ''}: ${resultText(data.sql, end)}`,
    isDone: outcome === undefined,
  }
}

const readOf = ({ index, event, data, end }: Query): ServiceWrite => ({
  index,
  event,
  work: data.sql,
  text: name => `looks for ${name} in its database: ${resultText(data.sql, end)}`,
  isDone: true,
})

const resultText = (sql: string, end: Query['end']): string =>
  end === undefined || end.data.error !== null ? sql : `${sql} → ${end.data.result}`

/** Why the statement had no effect; undefined: it had one. */
function outcomeOf(query: Query, all: readonly Query[]): string | undefined {
  const { index, data, end } = query
  if (end === undefined) return ', but gets no answer'
  if (end.data.error !== null) return `, but gets the error ${end.data.error}`
  if (CHANGED_NONE.test(end.data.result)) return ', but changes no row'
  if (!end.data.isOpen) return undefined
  // The statement counts when its transaction is committed.
  const last = all.find(
    one =>
      one.index > index &&
      processOf(one) === processOf(query) &&
      one.data.connection === data.connection &&
      (one.end === undefined || !one.end.data.isOpen),
  )
  if (last === undefined) return ', but never commits it'
  if (last.end === undefined) return ', but gets no answer to its COMMIT'
  return /^commit|^end|^release/i.test(last.data.sql) && last.end.data.result.startsWith('COMMIT')
    ? undefined
    : ', but rolls it back'
}
