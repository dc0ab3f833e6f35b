/**
 * Builds the HTML report's lists of a run's input, and of the log lines, statements and HTTP calls of the user's code.
 */
import { showInvisible } from '../../src/base/text/plain-text.ts'
import { accessOf } from '../../src/base/sql/classify.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import { hasName } from '../trace/timeline/causes.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'
import { messageOf } from '../../src/base/text/log-message.ts'
import { callsIn } from '../story/service/attempts.ts'
import { attemptLog, type ObservedRun } from '../story/service/attempt-log.ts'
import type { SentInput } from '../story/input-steps.ts'
import { observedEvents, idsIn } from '../story/observed-events.ts'
import type { OutputLine, PageOperation, PageOutput, UserPart } from './page-data.ts'
import { shortened } from '../../src/base/text/shortened.ts'

/** If a list is longer than this, the lines closest in time to the failure are kept. */
const MAX_LINES = 500
const MAX_LENGTH = 600

interface Focus {
  readonly time: number
  /** The id of the record that the finding is about, or an empty string. */
  readonly id: string
}

interface HttpDetails {
  readonly headers?: readonly string[]
  readonly body: string
}

type Lists = Required<Pick<UserPart, 'log' | 'rows' | 'calls'>>

export const userOutput = (run: ObservedRun, focus: Focus): Lists => ({
  log: nearest(
    observedEvents('service-wrote', 'note', run.timeline, run.trace).map(({ event, data }) =>
      lineOf(event, messageOf(data.line), focus),
    ),
    focus,
  ),
  rows: databaseLines(run, focus),
  calls: nearest(httpLines(run.timeline, run.trace, focus), focus),
})

/** @param inputs what was sent to a user's code; if there is none, the list has the sends among the operations */
export function inputLines(
  inputs: readonly SentInput[],
  operations: readonly PageOperation[],
  focus: Focus,
): PageOutput {
  const ofUser = inputs.map(input => ({
    ...lineOf(input, `${input.isRequest ? 'request' : 'record'} ${input.id} to ${input.text}`, focus),
    isOfRecord: String(input.id) === focus.id,
  }))
  const sends = operations
    .filter(({ f, value }) => f === 'send' || (f === 'txn' && value.includes('←')))
    .map(({ from: time, to, host, value, result, outcome, part }) => ({
      ...lineOf({ time, host }, value, focus),
      isOfRecord: part !== 'none',
      failure: outcome === 'ok' ? '' : `${outcome === 'fail' ? 'fails' : 'outcome unknown'} ${result}`.trim(),
      endedAt: to ?? time,
    }))
  return nearest(ofUser.length > 0 ? ofUser : sends, focus)
}

const shownText = (text: string): string => showInvisible(shortened(text, MAX_LENGTH))

function lineOf({ time, host }: Pick<OutputLine, 'time' | 'host'>, text: string, { id }: Focus): OutputLine {
  return { time, host, contents: shownText(text), isOfRecord: hasName(text, id), failure: '', endedAt: time }
}

/**
 * Lists all writes, but only the reads that contain a record id. Those reveal races, whereas most others are polling.
 */
function databaseLines(run: ObservedRun, focus: Focus): PageOutput {
  const { timeline, trace } = run
  const wanted = attemptLog(run).attempts.filter(
    ({ query, isWrite }) => query !== undefined && (isWrite || idsIn(query.data.sql).length > 0),
  )
  const { lines, omitted } = nearest(
    wanted.map(attempt => ({ time: attempt.event.time, attempt })),
    focus,
  )
  const ofServices = lines.map(({ attempt: { query, isWrite, outcome = '', settledIndex } }): OutputLine => {
    const { event, data, end } = query!
    if (!isWrite) {
      const { result = '', error = null } = end?.data ?? {}
      return { ...lineOf(event, result === '' ? data.sql : `${data.sql} → ${result}`, focus), failure: error ?? '' }
    }
    const line = lineOf(event, rowText(data.sql), focus)
    return { ...line, failure: showInvisible(outcome), endedAt: timeline.events[settledIndex]!.time }
  })
  const ofScripts = observedEvents('database-written', 'database', timeline, trace).flatMap(({ event, data }) =>
    data.rows.map(({ key, previous, value }) =>
      lineOf(event, `${key}: ${previous === null ? '' : `${previous} → `}${value ?? 'deleted'}`, focus),
    ),
  )
  const all = nearest([...ofServices, ...ofScripts], focus)
  return { lines: all.lines, omitted: omitted + all.omitted }
}

function httpLines(timeline: Timeline, trace: ColumnarTrace, focus: Focus): OutputLine[] {
  const withDetails = (line: OutputLine, { headers = [], body }: HttpDetails, response = ''): OutputLine => ({
    ...line,
    fields: [
      shownText(body),
      // With the headers in one line, two calls can be compared without scrolling.
      headers.map(shownText).join('   '),
      response && `response: ${shownText(response)}`,
    ].filter(text => text !== ''),
    isOfRecord: line.isOfRecord || hasName(body, focus.id),
  })
  const errors = new Map(callsIn(timeline, trace).map(({ index, error }) => [index, error]))
  const made = observedEvents('service-called', 'call', timeline, trace).map(({ index, event, data }) => {
    const { method, url, status = 200, response } = data
    const line = lineOf(event, `${method} ${url} → ${status ?? 'no response'}`, focus)
    // This is the status that the server sent. A fault may have kept it from reaching the service.
    const failure = (status ?? 0) >= 300 ? '' : (errors.get(index) ?? '')
    return withDetails({ ...line, failure }, data, response)
  })
  const responses = new Map(
    observedEvents('service-responded', 'call', timeline, trace).map(({ data }) => [data.id, data]),
  )
  const got = observedEvents('service-requested', 'call', timeline, trace).map(({ event, data }) => {
    const { status = 'no response', response } = responses.get(data.id) ?? {}
    const text = `gets request ${data.id}: ${data.method} ${data.path} → ${status}`
    return withDetails(lineOf(event, text, focus), data, response)
  })
  return [...made, ...got]
}

function nearest<T extends { readonly time: number }>(given: readonly T[], focus: Focus) {
  const all = given.toSorted((a, b) => a.time - b.time)
  const before = all.findLastIndex(({ time }) => time <= focus.time)
  const from = Math.max(0, Math.min(before - MAX_LINES / 2, all.length - MAX_LINES))
  return { lines: all.slice(from, from + MAX_LINES), omitted: Math.max(0, all.length - MAX_LINES) }
}

/** Captures the columns, the values and the remaining clauses of an INSERT with one row of literals. */
const ONE_ROW = /^insert (?:or ignore )?into [^(]+\(([^()]+)\) ?values ?\(((?:'(?:[^']|'')*'|[^'()])+)\)(.*)$/is
/** Clauses that do not change what the row is. */
const PLAIN_END = /^\s*(?:on conflict\s*(?:\([^()]*\))?\s*do nothing)?\s*(?:returning [^;]*)?;?$/i

/** Formats a plain INSERT as `bills: order_id=17, cents=12`, and returns any other statement unchanged. */
export function rowText(sql: string): string {
  const [, names, list, rest] = ONE_ROW.exec(sql) ?? []
  if (names === undefined || !PLAIN_END.test(rest!)) return sql
  const columns = names.split(',').map(name => name.trim().replaceAll(/["`]/g, ''))
  const values = list!.match(/(?:'(?:[^']|'')*'|[^',])+/g)!
  if (values.length !== columns.length) return sql
  return `${accessOf(sql).writes[0]}: ${columns.map((column, at) => `${column}=${values[at]!.trim()}`).join(', ')}`
}
