/**
 * Finds the statements, sends and calls that concern one row of a sink (a table, topic, Redis key or HTTP endpoint), by
 * the values that identify the row.
 */
import type { ServiceRun } from './service-run.ts'
import type { StateEvidence } from '../../../checkers/sinks.ts'
import { groupBy } from '../../../src/base/group-by.ts'
import { hasName } from '../../trace/timeline/causes.ts'
import type { Attempt } from './attempts.ts'
import { sinksOf, readsFrom } from './service-queries.ts'
import { idsIn, observedEvents } from '../observed-events.ts'
import { reportedIds, isInSink } from '../finding-fields.ts'
import { stateEvidenceOf } from '../../../checkers/evidence/evidence.ts'

type Cell = readonly [column: string, value: string]

/** Captures the column and the value in `account = 7` or `"account":"7"`. */
const EQUALITY = /\b(\w+)["`]?\s*[=:]\s*['"]?(-?\d+)(?![\w.-])/g

export const sinksWritten = ({ sink, query }: Attempt): readonly string[] => (query ? sinksOf(query.data) : [sink])

/** Returns whether the attempt writes to the sink, or is a statement that reads from it. */
export const touchesSink = (attempt: Attempt, sink: string): boolean =>
  attempt.isWrite
    ? sinksWritten(attempt).some(written => isInSink(written, sink))
    : attempt.query !== undefined && readsFrom(attempt.query.data, sink)

/**
 * Returns whether the text contains the value. A database may print 12.5 as `12.50`, and a finding joins the items of a
 * list into one value.
 */
export const hasValue = (text: string, value: string): boolean =>
  value.split(', ').every(item => hasName(text, item) || (/^-?[\d.]+$/.test(item) && hasName(text, `${Number(item)}`)))

export const textsOf = ({ contents, uncut }: Attempt): readonly string[] => (uncut === undefined ? contents : [uncut])

/** Returns whether the write contains the wrong value, as an assignment does. An increment contains only its amount. */
export const setsActualValue = ({ contents }: Attempt, { values }: StateEvidence): boolean =>
  values.some(({ actual }) => actual !== null && contents.some(text => hasValue(text, actual)))

/**
 * Returns whether the text has this value for this column. A bare number could belong to any column, so if the text
 * pairs the column with a value, only that value counts.
 */
export function hasCell(text: string, [column, value]: Cell): boolean {
  const comparisons = /^-?\d+$/.test(value) ? [...text.matchAll(EQUALITY)].filter(([, name]) => name === column) : []
  return comparisons.length > 0 ? comparisons.some(([, , compared]) => compared === value) : hasValue(text, value)
}

const withCells = <T extends Attempt>(attempts: readonly T[], cells: readonly Cell[]): T[] =>
  attempts.filter(attempt => textsOf(attempt).some(text => cells.every(cell => hasCell(text, cell))))

/**
 * Selects the attempts on one row from all attempts on its sink. An INSERT contains all of the row's values except
 * defaults, whereas an UPDATE may contain only the key. Each kind of statement is therefore matched by the values that
 * it contains, provided that they are as selective as those of the most complete kind.
 *
 * For the row `{ id: 7, state: 'paid' }`:
 * 1. The INSERTs contain both values, so they are the most complete kind. One of them has both.
 * 2. An UPDATE with `id = 7` counts, because that value alone also selects only one INSERT.
 * 3. A SELECT with only `state = 'paid'` does not count if several INSERTs have that value.
 */
export function attemptsOnRow<T extends Attempt>(
  attempts: readonly T[],
  { row, difference }: Pick<StateEvidence, 'row' | 'difference'>,
): T[] {
  const cells = Object.entries(row).filter((cell): cell is [string, string] => cell[1] !== null && cell[1] !== '')
  if (cells.length === 0) return [...attempts]
  // For each kind of statement, `known` has the row's values that occur in at least one of its executions.
  const kinds = [...groupBy(attempts, ({ template }) => template).values()]
    .map(sameKind => ({ sameKind, known: cells.filter(cell => withCells(sameKind, [cell]).length > 0) }))
    .filter(({ known }) => known.length > 0)
    .sort((a, b) => b.known.length - a.known.length)
  const [mostComplete] = kinds
  if (mostComplete === undefined) return []
  const hasId = ([, value]: Cell): boolean => idsIn(value).length > 0
  // Other rows may share some values with a row that was never written.
  const needed = difference === 'missing' ? cells : cells.filter(hasId)
  if (!needed.every(cell => mostComplete.known.includes(cell)) && !mostComplete.known.some(hasId)) return []
  const matchCount = withCells(mostComplete.sameKind, mostComplete.known).length
  return kinds
    .flatMap(({ sameKind, known }) =>
      withCells(mostComplete.sameKind, known).length > matchCount ? [] : withCells(sameKind, known),
    )
    .sort((a, b) => a.index - b.index)
}

/** Shorter values, such as amounts, are in unrelated rows too. */
const SHORTEST_NAME = 5

/**
 * Returns the values that identify what a finding is about, such as `parcel-31`: those of its wrong row, or those that
 * only its request has. A service need not store the id that the trial has given to a request.
 */
export function namingValues({ finding, timeline, trace }: ServiceRun): string[] {
  const [id] = reportedIds(finding)
  const row = stateEvidenceOf(finding)?.row
  const requests = observedEvents('service-requested', 'call', timeline, trace).map(({ data }) => data)
  const valuesOf = (isOwn: boolean): string[] =>
    requests.flatMap(one => ((String(one.id) === id) === isOwn && `${one.path} ${one.body}`.match(/[\w-]+/g)) || [])
  const others = new Set(valuesOf(false))
  const values = row === undefined ? valuesOf(true).filter(value => !others.has(value)) : Object.values(row)
  return values.filter((value): value is string => value !== null && value.length >= SHORTEST_NAME && /\d/.test(value))
}
