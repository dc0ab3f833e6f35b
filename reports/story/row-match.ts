/** Finds the statements, sends and calls that concern one row of a sink, by the values that identify the row. */
import type { StateEvidence } from '../../checkers/sinks.ts'
import { groupBy } from '../../src/base/group-by.ts'
import { isSameSink, parseSink } from '../../src/base/sink-name.ts'
import { hasName } from '../../src/trace/timeline/causes.ts'
import type { Attempt } from './attempts.ts'
import { placesOf, readsFrom } from './service-queries.ts'
import { idsIn } from './user-facts.ts'

type Cell = readonly [column: string, value: string]

/** Groups: the column and the value of `account = 7` or `"account":"7"`. */
const EQUALITY = /(\w+)["`]?\s*[=:]\s*['"]?(-?\d+)(?![\w.-])/g

/** The name of an endpoint has `*` for each segment of its path that is data. */
export function isInSink(place: string, sink: string): boolean {
  if (parseSink(sink).kind !== 'call') return isSameSink(place, sink)
  const [segments, wanted] = [place.split('/'), sink.split('/')]
  return segments.length === wanted.length && wanted.every((one, at) => one === '*' || one === segments[at])
}

export const placesWritten = ({ place, query }: Attempt): readonly string[] => (query ? placesOf(query.data) : [place])

export const touchesSink = (attempt: Attempt, sink: string): boolean =>
  attempt.isWrite
    ? placesWritten(attempt).some(place => isInSink(place, sink))
    : attempt.query !== undefined && readsFrom(attempt.query.data, sink)

/** A database prints 12.5 as `12.50`, and the state has the items of a list in one value. */
const hasValue = (text: string, value: string): boolean =>
  value.split(', ').every(item => hasName(text, item) || (/^-?[\d.]+$/.test(item) && hasName(text, `${Number(item)}`)))

/** The write has the wrong value itself, so the service has computed it. An increment has only its amount. */
export const setsActualValue = ({ contents }: Attempt, { values }: StateEvidence): boolean =>
  values.some(({ actual }) => actual !== null && contents.some(text => hasValue(text, actual)))

/** A number may also be the amount of another row, so a comparison with its column decides where there is one. */
function hasCell(text: string, [column, value]: Cell): boolean {
  const compared = /^-?\d+$/.test(value) ? [...text.matchAll(EQUALITY)].filter(([, name]) => name === column) : []
  return compared.length > 0 ? compared.some(([, , given]) => given === value) : hasValue(text, value)
}

const withCells = <T extends Attempt>(attempts: readonly T[], cells: readonly Cell[]): T[] =>
  attempts.filter(({ contents }) => contents.some(text => cells.every(cell => hasCell(text, cell))))

/**
 * An INSERT has all values of a row but its defaults, and an UPDATE only its key. So each kind of statement is matched
 * by the values that it has, provided that these select no more than all values do in the most complete kind.
 *
 * @param attempts all that touch the sink
 */
export function attemptsOnRow<T extends Attempt>(
  attempts: readonly T[],
  { row, difference }: Pick<StateEvidence, 'row' | 'difference'>,
): T[] {
  const cells = Object.entries(row).filter((cell): cell is [string, string] => cell[1] !== null && cell[1] !== '')
  if (cells.length === 0) return [...attempts]
  const kinds = [...groupBy(attempts, ({ work }) => work).values()]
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
