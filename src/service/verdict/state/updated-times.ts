/**
 * Finds the rows in which a repeated statement has only set a time that is null without faults.
 *
 * For example, a service runs `INSERT ... ON CONFLICT (id) DO UPDATE SET updated_at = now()` for each order.
 * 1. Order 7 is delivered twice, so its row has an `updated_at`. That is no wrong state.
 * 2. After an error, another statement sets `cancelled_at` of order 8. That is one, because it repeats nothing.
 * 3. After an error, a `save` of all columns runs again for order 9, now with a `cancelled_at`. That is one too: the
 *    order came once, and the time is a value that the service has passed.
 */
import { groupBy } from '../../../base/group-by.ts'
import { isSameSink } from '../../../base/names/sink-name.ts'
import type { SinkWrite } from '../../record/writes.ts'
import { ClockTimes } from '../baseline/clock-times.ts'
import { comparedRows, type RowsPair, type SinkModel } from '../baseline/sink-model.ts'
import type { RunObservation } from '../observation/observation.ts'
import type { StateRow } from '../observation/rows.ts'
import { changedValues, rowDifferences } from './row-differences.ts'

export interface UpdatedRow {
  readonly row: StateRow
  /** The columns that have a time of the trial, and are null in the reference run. */
  readonly columns: readonly string[]
}

type Runs = readonly [reference: RunObservation, trial: RunObservation]

/** @param rows the rows of both runs, with all their columns */
export function updatedRows(sink: string, model: SinkModel, runs: Runs, rows: RowsPair): readonly UpdatedRow[] {
  const [usual = [], actual = []] = runs.map(({ writes }) =>
    writes.filter(write => write.statement !== undefined && write.hasChanged && isSameSink(write.sink, sink)),
  )
  const { clocks } = runs[1]
  if (clocks === undefined || !actual.some(({ overwrites }) => overwrites)) return []
  const clock = new ClockTimes(...clocks)
  const redelivered = runs[1].steps.flatMap(({ id, deliveries }) => (deliveries.length > 1 ? id : []))
  const isSetByRepeat = (row: StateRow, column: string): boolean => {
    const name = column.split(/[.[]/)[0]!.toLowerCase()
    // A statement without an id may have written any row.
    const statementsIn = (writes: readonly SinkWrite[]) =>
      writes.flatMap(write => (write.ids.size === 0 || mayBeOf(row, write) ? write.statement! : []))
    const known = statementsIn(usual)
    const naming = statementsIn(actual).filter(words => words.split(' ').includes(name))
    const isRedelivered = redelivered.some(id => row.ids.length === 0 || row.ids.includes(id))
    return naming.every(words => known.includes(words) && (isRedelivered || words.split(' ').includes(`${name}=`)))
  }
  const bySource = new Map(rows[1].map(row => [row.source, row]))
  const found = rowDifferences(comparedRows(model, rows[0]), comparedRows(model, rows[1])).flatMap(difference => {
    const row = difference.actual && bySource.get(difference.actual.source)
    const values = changedValues(difference)
    const isUpdatedTime = ({ column, expected }: (typeof values)[number]): boolean =>
      expected === null && clock.isNow(clock.read(row!.cells.get(column) ?? '')) && isSetByRepeat(row!, column)
    return row && values.length > 0 && values.every(isUpdatedTime)
      ? { row, columns: values.map(({ column }) => column) }
      : []
  })
  // A write without an id does not show its row, so each repeat there explains any one row.
  return [...groupBy(found, ({ row }) => row.ids.join()).values()].flatMap(all =>
    all.slice(0, countRepeats(all[0]!.row, usual, actual)),
  )
}

const mayBeOf = (row: StateRow, { ids }: SinkWrite): boolean => row.ids.length === 0 || row.ids.some(id => ids.has(id))

/** How many more times the trial has run the statements with which the reference run writes the row. */
function countRepeats(row: StateRow, usual: readonly SinkWrite[], actual: readonly SinkWrite[]): number {
  const mayWriteRow = (write: SinkWrite) => write.overwrites && mayBeOf(row, write)
  const [before, after] = [usual, actual].map(all => groupBy(all.filter(mayWriteRow), ({ statement }) => statement))
  return [...before!].reduce(
    (sum, [text, { length }]) => sum + Math.max(0, (after!.get(text)?.length ?? 0) - length),
    0,
  )
}

/** Returns the rows as they were before those times were set, so that their other columns can be compared. */
export function withoutUpdatedTimes(rows: readonly StateRow[], updated: readonly UpdatedRow[]): readonly StateRow[] {
  const columnsOf = new Map(updated.map(({ row, columns }) => [row, columns]))
  return rows.map(row => {
    const columns = columnsOf.get(row)
    return columns ? { ...row, cells: new Map([...row.cells].filter(([column]) => !columns.includes(column))) } : row
  })
}
