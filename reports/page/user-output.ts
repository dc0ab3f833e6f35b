/** What the user's code logged and which rows it wrote, as lists that follow the cursor of the page. */
import { showInvisible } from '../../src/base/plain-text.ts'
import { accessOf } from '../../src/base/sql/classify.ts'
import type { ColumnarTrace } from '../../src/trace/columnar-trace.ts'
import { hasName } from '../../src/trace/timeline/causes.ts'
import type { Timeline, TimelineEvent } from '../../src/trace/timeline/timeline.ts'
import { messageOf } from '../../src/base/log-message.ts'
import { type Effect, effectOf, isChange, queriesIn } from '../story/service-queries.ts'
import { factsOf } from '../story/user-facts.ts'
import type { OutputLine, UserPart } from './page-data.ts'

/** Of a longer list, the lines nearest to the story are kept. */
const MAX_LINES = 2_000
const MAX_LENGTH = 600

interface Focus {
  readonly time: number
  /** Of the record that the finding is about; empty: there is none. */
  readonly id: string
}

export function userOutput(timeline: Timeline, trace: ColumnarTrace, focus: Focus): Pick<UserPart, 'log' | 'rows'> {
  const lineOf = ({ time, host }: TimelineEvent, text: string): OutputLine => ({
    time,
    host,
    contents: showInvisible(text.length > MAX_LENGTH ? `${text.slice(0, MAX_LENGTH)}…` : text),
    isOfRecord: hasName(text, focus.id),
    failure: '',
    endedAt: time,
  })
  const logged = nearest(factsOf('service-wrote', 'note', timeline, trace), focus)
  const queries = queriesIn(timeline, trace)
  const losses = factsOf('machine-crash-loss', 'stopped', timeline, trace)
  const changes = nearest(
    queries.filter(({ data }) => isChange(data)),
    focus,
  )
  const ofServices = changes.kept.map((query): OutputLine => {
    const effect = effectOf(query, queries, losses)
    const line = lineOf(query.event, rowText(query.data.sql))
    return { ...line, failure: failureOf(effect), endedAt: effect.last.end?.event.time ?? line.time }
  })
  const written = nearest(factsOf('database-written', 'database', timeline, trace), focus)
  const ofScripts = written.kept.flatMap(({ event, data }) =>
    data.rows.map(({ key, previous, value }) =>
      lineOf(event, `${key}: ${previous === null ? '' : `${previous} → `}${value ?? 'deleted'}`),
    ),
  )
  return {
    log: { lines: logged.kept.map(({ event, data }) => lineOf(event, messageOf(data.line))), omitted: logged.omitted },
    rows: { lines: [...ofServices, ...ofScripts], omitted: changes.omitted + written.omitted },
  }
}

function nearest<T extends { readonly event: TimelineEvent }>(all: readonly T[], { time }: Focus) {
  const before = all.findLastIndex(({ event }) => event.time <= time)
  const from = Math.max(0, Math.min(before - MAX_LINES / 2, all.length - MAX_LINES))
  return { kept: all.slice(from, from + MAX_LINES), omitted: Math.max(0, all.length - MAX_LINES) }
}

const failureOf = ({ outcome, loss }: Effect): string =>
  loss === undefined ? showInvisible(outcome ?? '') : 'is lost in a power failure'

/** Groups: the columns and the values of an INSERT of one row of plain values, and what follows them. */
const ONE_ROW = /^insert (?:or ignore )?into [^(]+\(([^()]+)\) ?values ?\(((?:'(?:[^']|'')*'|[^'()])+)\)(.*)$/is
/** Clauses that do not change what the row is. */
const PLAIN_END = /^\s*(?:on conflict\s*(?:\([^()]*\))?\s*do nothing)?\s*(?:returning [^;]*)?;?$/i

/** `bills: order_id=17, cents=12` for a plain INSERT; any other statement as it is. */
export function rowText(sql: string): string {
  const [, names, list, rest] = ONE_ROW.exec(sql) ?? []
  if (names === undefined || !PLAIN_END.test(rest!)) return sql
  const columns = names.split(',').map(name => name.trim().replaceAll(/["`]/g, ''))
  const values = list!.match(/(?:'(?:[^']|'')*'|[^',])+/g)!
  if (values.length !== columns.length) return sql
  return `${accessOf(sql).writes[0]}: ${columns.map((column, at) => `${column}=${values[at]!.trim()}`).join(', ')}`
}
