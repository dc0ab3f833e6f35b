/**
 * Records that hold no id of an input, and are equal in the compared columns, are compared by their number. So are
 * rows and calls. A repeat of one could then make up for the loss of another. The transaction that has written a row
 * may show that, and so may a stored id of the event, or the time of a send (missing-sends.ts).
 */
import { groupBy } from '../../../base/group-by.ts'
import { isSameSink } from '../../../base/sink-name.ts'
import { idsOf } from '../../baseline/commit-order.ts'
import { columnsOf } from '../../baseline/sink-model.ts'
import type { RunObservation } from '../../observation/observation.ts'
import { contentOf, type StateRow } from '../../observation/rows.ts'
import { type RowDifference, signatureOf } from './row-differences.ts'

type Rows = readonly StateRow[]

export const withCopies = (row: StateRow): Rows => [
  row,
  ...(row.copies ?? []).map(({ source }) => ({ ...row, source })),
]

/** Returns the compared records without the id of an input that equal another one. */
export function equalRecords(rows: Rows, content: (row: StateRow) => string = signatureOf): Rows {
  const groups = groupBy(rows.filter(({ ids }) => ids.length === 0).flatMap(withCopies), content)
  return [...groups.values()].filter(({ length }) => length > 1).flat()
}

/** Equal compared rows of which the trial has enough, but too few distinct ones. */
interface ShortGroup {
  readonly expected: Rows
  /** The rows of the trial, grouped by what identifies them. */
  readonly actual: readonly Rows[]
}

/** @param skipped the columns that do not identify a record */
export function groupsLackingDistinctRows(
  expected: Rows,
  actual: Rows,
  skipped: readonly string[],
): readonly ShortGroup[] {
  const distinct = (rows: Rows) => [...groupBy(rows, ({ source }) => contentOf(source, skipped)).values()]
  const found = groupBy(actual, signatureOf)
  return [...groupBy(expected, signatureOf)].flatMap(([signature, equals]) => {
    const rows = found.get(signature) ?? []
    if (equals.length === 1 || rows.length < equals.length || distinct(equals).length < equals.length) return []
    return distinct(rows).length < equals.length ? { expected: equals, actual: distinct(rows) } : []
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
    const [usual, sent] = [valuesOf(expected.sent, column), valuesOf(actual.sent, column)]
    const isSource = (values: ReadonlySet<string>) =>
      values.size === usual.size && [...values].every(one => usual.has(one))
    if (usual.size < expected.sent.length) return false
    return expected.stored.some(([sink, rows]) =>
      columnsOf(rows).some(name => {
        const stored = valuesOf(storedIn(actual, sink), name)
        return isSource(valuesOf(rows, name)) && stored.size > sent.size && [...sent].every(one => stored.has(one))
      }),
    )
  })
}

export const missingRowAmong = (equals: Rows): RowDifference => ({
  kind: 'missing',
  expected: equals[0],
  actual: undefined,
  equals,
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
  const [usual, found] = [writersIn(expected), writersIn(actual)]
  const [required, written] = [new Set(usual), new Set(found)]
  if (required.size < usual.length || found.length < usual.length || found.some(id => !required.has(id))) return []
  return usual.filter(id => !written.has(id))
}

/** Returns the rows of such steps as missing. @param rows the compared rows of a table that only gets inserts */
export function rowsOfReplacedSteps(steps: readonly number[], rows: Rows, { rowHistory }: RunObservation) {
  const groups = [...groupBy(steps.length === 0 ? [] : rows, signatureOf).values()].filter(({ length }) => length > 1)
  return steps.flatMap((id): RowDifference | [] => {
    const own = groups.flat().find(({ source }) => rowHistory?.writersOf(source).includes(id))
    const equals = own === undefined ? groups[0] : [own]
    return equals ? missingRowAmong(equals) : []
  })
}
