/**
 * Records that hold no id of an input, and are equal in the compared columns, are compared by their number. So are
 * rows and calls. A repeat of one could then make up for the loss of another. An id that the service generates for each
 * event tells them apart, and so does the transaction that has written a row. Without either, no run can.
 */
import { groupBy } from '../../../base/group-by.ts'
import { isSameSink } from '../../../base/sink-name.ts'
import { idsOf } from '../../baseline/commit-order.ts'
import type { RunObservation } from '../../observation/observation.ts'
import { columnsOf, type SinkModel, whyUncompared } from '../../baseline/sink-model.ts'
import { contentOf, type StateRow } from '../../observation/rows.ts'
import { keyColumns, type RowDifference, signatureOf } from './row-differences.ts'

type Rows = readonly StateRow[]

/** Shorter random values, such as durations, are too likely to be equal for two events. */
const MIN_ID_LENGTH = 8

/**
 * Returns the columns that vary between runs, and have another value in each record.
 * Times are left out, because two events may have the same one.
 * @param runs the records of the topic in runs without faults
 * @param knowsTimes false for real processes, where any number or date may come from the clock
 */
export function generatedIds(model: SinkModel, runs: readonly Rows[], knowsTimes: boolean): readonly string[] {
  const mayBeTime = (value: string): boolean => !Number.isNaN(Number(value)) || !Number.isNaN(Date.parse(value))
  const isId = (value = ''): boolean => value.length >= MIN_ID_LENGTH && (knowsTimes || !mayBeTime(value))
  const unnamed = runs.map(rows => rows.filter(({ ids }) => ids.length === 0).flatMap(withCopies))
  return columnsOf(unnamed.flat())
    .filter(column => whyUncompared(model, column) === 'varies' && !model.times?.includes(column))
    .filter(column =>
      unnamed.every(rows => new Set(rows.map(one => one.cells.get(column)).filter(isId)).size === rows.length),
    )
}

/** A text that grows from row to row may hold a time, as `seen at 12:00:01.250` does. */
export const isAscending = (rows: Rows, column: string): boolean =>
  rows.flatMap(({ cells }) => cells.get(column) ?? []).every((value, at, all) => (all[at - 1] ?? '') <= value)

const withCopies = (row: StateRow): Rows => [row, ...(row.copies ?? []).map(() => row)]

/** Counts the compared records without the id of an input that equal another one. */
export function countEqualRecords(rows: Rows): number {
  const groups = groupBy(rows.filter(({ ids }) => ids.length === 0).flatMap(withCopies), signatureOf)
  return [...groups.values()].filter(({ length }) => length > 1).flat().length
}

/**
 * Finds the groups of equal compared rows that have enough records, but too few distinct ones.
 * @param skipped the columns that do not identify a record
 * @param hasIds if false, only a surplus shows that some records are copies
 */
export function lossesBehindCopies(expected: Rows, actual: Rows, skipped: readonly string[], hasIds: boolean) {
  const countDistinct = (rows: Rows): number => new Set(rows.map(({ source }) => contentOf(source, skipped))).size
  const found = groupBy(actual, signatureOf)
  return [...groupBy(expected, signatureOf)].flatMap(([signature, equals]): RowDifference | [] => {
    const rows = found.get(signature) ?? []
    if (equals.length === 1 || rows.length < equals.length + (hasIds ? 0 : 1)) return []
    if (countDistinct(equals) < equals.length || countDistinct(rows) >= equals.length) return []
    return { kind: 'missing', expected: equals[0], actual: undefined, equals, key: keyColumns(expected, actual) }
  })
}

/**
 * Finds the steps that have not written to a sink, while others have made up for that by writing again. Each write must
 * belong to one step, and each step that writes without faults must do so once.
 */
export function stepsReplacedByRepeats(sink: string, expected: RunObservation, actual: RunObservation) {
  const writersIn = ({ steps, writes }: RunObservation) => {
    const sent = new Set(steps.map(({ id }) => id))
    const changes = writes.filter(write => write.hasChanged && isSameSink(write.sink, sink))
    const writers = changes.map(write => idsOf(write).filter(id => sent.has(id)))
    return writers.every(({ length }) => length === 1) ? writers.flat() : []
  }
  const [usual, found] = [writersIn(expected), writersIn(actual)]
  const [required, written] = [new Set(usual), new Set(found)]
  if (required.size < usual.length || found.length !== usual.length || found.some(id => !required.has(id))) return []
  return usual.filter(id => !written.has(id))
}

/** Returns the rows of such steps as missing. @param rows the compared rows of a table that only gets inserts */
export function rowsOfReplacedSteps(steps: readonly number[], rows: Rows, { rowHistory }: RunObservation) {
  const groups = [...groupBy(steps.length === 0 ? [] : rows, signatureOf).values()].filter(({ length }) => length > 1)
  return steps.flatMap((id): RowDifference | [] => {
    const own = groups.flat().find(({ source }) => rowHistory?.writersOf(source).includes(id))
    const equals = own === undefined ? groups[0] : [own]
    return equals ? { kind: 'missing', expected: equals[0], actual: undefined, equals, key: [] } : []
  })
}
