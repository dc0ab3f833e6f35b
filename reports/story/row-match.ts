/** Finds the statements, sends and calls that concern one row of a sink, by the values that identify the row. */
import type { StateEvidence } from '../../checkers/sinks.ts'
import { groupBy } from '../../src/base/group-by.ts'
import { isSameSink, parseSink } from '../../src/base/sink-name.ts'
import { hasName } from '../trace/timeline/causes.ts'
import type { Attempt } from './attempts.ts'
import { sinksOf, readsFrom } from './service-queries.ts'
import { idsIn } from './observed-events.ts'

type Cell = readonly [column: string, value: string]

/** Captures the column and the value in `account = 7` or `"account":"7"`. */
const EQUALITY = /\b(\w+)["`]?\s*[=:]\s*['"]?(-?\d+)(?![\w.-])/g

/** In the name of an HTTP endpoint, `*` matches any one segment of the path. */
export function isInSink(place: string, sink: string): boolean {
  if (parseSink(sink).kind !== 'call') return isSameSink(place, sink)
  const [segments, wanted] = [place.split('/'), sink.split('/')]
  return segments.length === wanted.length && wanted.every((one, at) => one === '*' || one === segments[at])
}

export const sinksWritten = ({ sink, query }: Attempt): readonly string[] => (query ? sinksOf(query.data) : [sink])

export const touchesSink = (attempt: Attempt, sink: string): boolean =>
  attempt.isWrite
    ? sinksWritten(attempt).some(place => isInSink(place, sink))
    : attempt.query !== undefined && readsFrom(attempt.query.data, sink)

/** A database may print 12.5 as `12.50`, and the compared state joins the items of a list into one value. */
export const hasValue = (text: string, value: string): boolean =>
  value.split(', ').every(item => hasName(text, item) || (/^-?[\d.]+$/.test(item) && hasName(text, `${Number(item)}`)))

export const textsOf = ({ contents, uncut }: Attempt): readonly string[] => (uncut === undefined ? contents : [uncut])

/** Returns whether the write contains the wrong value, as an assignment does. An increment contains only its amount. */
export const setsActualValue = ({ contents }: Attempt, { values }: StateEvidence): boolean =>
  values.some(({ actual }) => actual !== null && contents.some(text => hasValue(text, actual)))

/** A bare number could belong to any column, so if the text pairs this column with a value, only that value counts. */
export function hasCell(text: string, [column, value]: Cell): boolean {
  const compared = /^-?\d+$/.test(value) ? [...text.matchAll(EQUALITY)].filter(([, name]) => name === column) : []
  return compared.length > 0 ? compared.some(([, , given]) => given === value) : hasValue(text, value)
}

const withCells = <T extends Attempt>(attempts: readonly T[], cells: readonly Cell[]): T[] =>
  attempts.filter(one => textsOf(one).some(text => cells.every(cell => hasCell(text, cell))))

/**
 * Selects the attempts on one row from all attempts on its sink. An INSERT contains all of the row's values except
 * defaults, whereas an UPDATE may contain only the key. Each kind of statement is therefore matched by the values that
 * it contains, provided that they are as selective as those of the most complete kind.
 */
export function attemptsOnRow<T extends Attempt>(
  attempts: readonly T[],
  { row, difference }: Pick<StateEvidence, 'row' | 'difference'>,
): T[] {
  const cells = Object.entries(row).filter((cell): cell is [string, string] => cell[1] !== null && cell[1] !== '')
  if (cells.length === 0) return [...attempts]
  const kinds = [...groupBy(attempts, ({ template }) => template).values()]
    .map(same => ({ same, known: cells.filter(cell => withCells(same, [cell]).length > 0) }))
    .filter(({ known }) => known.length > 0)
    .sort((a, b) => b.known.length - a.known.length)
  const [complete] = kinds
  if (complete === undefined) return []
  const hasId = ([, value]: Cell): boolean => idsIn(value).length > 0
  // Other rows may share some values with a row that was never written.
  const needed = difference === 'missing' ? cells : cells.filter(hasId)
  if (!needed.every(cell => complete.known.includes(cell)) && !complete.known.some(hasId)) return []
  const own = withCells(complete.same, complete.known).length
  return kinds
    .flatMap(({ same, known }) => (withCells(complete.same, known).length > own ? [] : withCells(same, known)))
    .sort((a, b) => a.index - b.index)
}
