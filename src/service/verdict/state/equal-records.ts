/**
 * Finds a loss that a repeat hides. Output records, rows and calls that hold no id of an input, and are equal in the
 * compared columns, can only be compared by their number. A repeat of one then makes up for the loss of another.
 *
 * For example, three orders each cause an equal record, and a trial loses one and repeats another. Each of these shows
 * it.
 * 1. Two records have the same generated event id, and an outbox holds a third id that was never sent.
 * 2. The records are rows, and one order's transaction has written two of them.
 * 3. No record was sent after the service got the last order (missing-sends.ts).
 */
import { groupBy } from '../../../base/group-by.ts'
import { isSameSink } from '../../../base/names/sink-name.ts'
import { idsOf } from '../baseline/commit-order.ts'
import { columnsOf } from '../baseline/sink-model.ts'
import type { RunObservation } from '../observation/observation.ts'
import { contentOf, type StateRow } from '../observation/rows.ts'
import { type RowDifference, signatureOf } from './row-differences.ts'
import { rowWritersOf } from '../../record/row-history.ts'

type Rows = readonly StateRow[]

/** Returns the row, and one more for each copy that was merged into it. */
export const withCopies = (row: StateRow): Rows => [
  row,
  ...(row.copies ?? []).map(({ source }) => ({ ...row, source })),
]

/** Returns the compared records without the id of an input that equal another one. */
export function equalRecords(rows: Rows): Rows {
  const groups = groupBy(rows.filter(({ ids }) => ids.length === 0).flatMap(withCopies), signatureOf)
  return [...groups.values()].filter(({ length }) => length > 1).flat()
}

/** Describes a group of equal rows of which the trial has enough, but too few that differ in their generated values. */
interface EqualGroup {
  readonly expected: Rows
  /** The rows of the trial, grouped by what identifies them. */
  readonly actual: readonly Rows[]
}

/**
 * Returns the groups of equal rows that are all distinct without faults, as by an event id, but not in the trial.
 * @param skipped the columns that do not identify a record
 */
export function groupsLackingDistinctRows(
  expected: Rows,
  actual: Rows,
  skipped: readonly string[],
): readonly EqualGroup[] {
  const distinct = (rows: Rows) => [...groupBy(rows, ({ source }) => contentOf(source, skipped)).values()]
  const found = groupBy(actual, signatureOf)
  return [...groupBy(expected, signatureOf)].flatMap(([signature, equalRows]) => {
    const rows = found.get(signature) ?? []
    if (equalRows.length === 1 || rows.length < equalRows.length || distinct(equalRows).length < equalRows.length)
      return []
    return distinct(rows).length < equalRows.length ? { expected: equalRows, actual: distinct(rows) } : []
  })
}

/** The rows of all tables and other stores in a run, and the records or calls of one sink. */
interface StoredAndSent {
  readonly stored: readonly (readonly [sink: string, rows: Rows])[]
  readonly sent: Rows
}

/**
 * Whether the service has stored a value for an event, such as its id in an outbox, and has not sent it. That counts
 * only for a column that has one value for each record without faults.
 */
export function lacksStoredValue(expected: StoredAndSent, actual: StoredAndSent): boolean {
  const valuesOf = (rows: Rows, column: string) => new Set(rows.flatMap(({ cells }) => cells.get(column) ?? []))
  const storedIn = (run: StoredAndSent, sink: string) => run.stored.find(([name]) => name === sink)?.[1] ?? []
  return columnsOf(expected.sent).some(column => {
    const withoutFaults = valuesOf(expected.sent, column)
    const sent = valuesOf(actual.sent, column)
    const isSource = (values: ReadonlySet<string>) =>
      values.size === withoutFaults.size && [...values].every(one => withoutFaults.has(one))
    if (withoutFaults.size < expected.sent.length) return false
    return expected.stored.some(([sink, rows]) =>
      columnsOf(rows).some(name => {
        const stored = valuesOf(storedIn(actual, sink), name)
        return isSource(valuesOf(rows, name)) && stored.size > sent.size && [...sent].every(one => stored.has(one))
      }),
    )
  })
}

/** Returns the difference that says that one of these equal rows is missing. */
export const missingRowAmong = (equalRows: Rows): RowDifference => ({
  kind: 'missing',
  expected: equalRows[0],
  actual: undefined,
  equalRows,
  key: [],
})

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
  const withoutFaults = writersIn(expected)
  const found = writersIn(actual)
  const required = new Set(withoutFaults)
  const written = new Set(found)
  if (
    required.size < withoutFaults.length ||
    found.length < withoutFaults.length ||
    found.some(id => !required.has(id))
  )
    return []
  return withoutFaults.filter(id => !written.has(id))
}

/**
 * Returns a missing row for each step that `stepsReplacedByRepeats` has found.
 * @param rows the compared rows of a table that only gets inserts
 */
export function rowsOfReplacedSteps(steps: readonly number[], rows: Rows, { rowHistory }: RunObservation) {
  const groups = [...groupBy(steps.length === 0 ? [] : rows, signatureOf).values()].filter(({ length }) => length > 1)
  return steps.flatMap((id): RowDifference | [] => {
    const rowOfStep = groups.flat().find(({ source }) => rowWritersOf(rowHistory, source).includes(id))
    const equalRows = rowOfStep === undefined ? groups[0] : [rowOfStep]
    return equalRows ? missingRowAmong(equalRows) : []
  })
}
