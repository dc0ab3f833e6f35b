/**
 * Records that hold no id of an input, and are equal in the compared columns, are compared by their number. In a topic
 * with at-least-once delivery, a copy of one could then make up for the loss of another. An id that the service
 * generates for each event tells them apart. Without one, no run can.
 */
import { groupBy } from '../../../base/group-by.ts'
import { columnsOf, type SinkModel, whyUncompared } from '../../baseline/sink-model.ts'
import { contentOf, type StateRow } from '../../observation/rows.ts'
import { keyColumns, type RowDifference, signatureOf } from './row-differences.ts'

type Rows = readonly StateRow[]

/** Shorter random values, such as durations, are too likely to be equal for two events. */
const MIN_ID_LENGTH = 8

/**
 * Whether a column that varies between runs has another value in each record. Two events may have the same time.
 * @param runs the records of the topic in runs without faults
 * @param knowsTimes false for real processes, where any number or date may come from the clock
 */
export function hasGeneratedIds(model: SinkModel, runs: readonly Rows[], knowsTimes: boolean): boolean {
  const mayBeTime = (value: string): boolean => !Number.isNaN(Number(value)) || !Number.isNaN(Date.parse(value))
  const isId = (value = ''): boolean => value.length >= MIN_ID_LENGTH && (knowsTimes || !mayBeTime(value))
  const unnamed = runs.map(rows => rows.filter(({ ids }) => ids.length === 0).flatMap(withCopies))
  return columnsOf(unnamed.flat())
    .filter(column => whyUncompared(model, column) === 'varies' && !model.times?.includes(column))
    .some(column =>
      unnamed.every(rows => new Set(rows.map(one => one.cells.get(column)).filter(isId)).size === rows.length),
    )
}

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
