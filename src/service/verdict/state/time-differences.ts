/**
 * Compares, between a trial and its reference run, the columns that hold timestamps, such as an expiry date.
 * They differ in every run, so the ordinary comparison of rows only sees whether they are null.
 *
 * For example, each order extends a subscription by 30 days. The expiry in a trial may be a few seconds later than in
 * the reference run, as its clock is. If it is 30 days later, an order was handled twice.
 */
import { groupBy } from '../../../base/group-by.ts'
import type { ClockTimes } from '../baseline/clock-times.ts'
import { columnsOf, comparedRows, type RowsPair, type SinkModel, whyUncompared } from '../baseline/sink-model.ts'
import type { Cells, StateRow } from '../observation/rows.ts'
import { keyColumns, type RowDifference, signatureOf } from './row-differences.ts'

/** The rows of one sink in two runs. */
export interface TimedPair {
  readonly rows: RowsPair
  readonly clock: ClockTimes
}

interface TimedRow {
  /** The row with only its compared columns. */
  readonly row: StateRow
  readonly allCells: Cells
  readonly time: number
}

/** Pairs the rows that are equal in all compared columns. Several equal rows are paired in the order of their times. */
function pairedRows(model: SinkModel, { rows, clock }: TimedPair, column: string): (readonly [TimedRow, TimedRow])[] {
  const [first, second] = rows.map(ofRun => {
    const cells = new Map(ofRun.map(row => [row.source, row.cells]))
    const timed = comparedRows(model, ofRun).flatMap(row => {
      const allCells = cells.get(row.source)
      return allCells?.has(column) ? { row, allCells, time: clock.read(allCells.get(column)!) } : []
    })
    return groupBy(
      timed.sort((a, b) => a.time - b.time),
      ({ row }) => signatureOf(row),
    )
  })
  return [...first!].flatMap(([signature, ofRun]) => {
    const others = second!.get(signature) ?? []
    return others.length === ofRun.length ? ofRun.map((one, index) => [one, others[index]!] as const) : []
  })
}

/** Returns the varying columns in which runs without faults differ only as their clocks do, unlike a random expiry. */
export function clockColumns(model: SinkModel, pairs: readonly TimedPair[]): readonly string[] {
  return [...model.onlyNullness].filter(column => {
    const agree = pairs.flatMap(pair =>
      pairedRows(model, pair, column).map(([a, b]) => pair.clock.followClock(a.time, b.time)),
    )
    return agree.length > 0 && agree.every(Boolean)
  })
}

const valuesOf = (rows: readonly StateRow[], column: string) =>
  new Set(rows.flatMap(({ cells }) => cells.get(column) ?? []))

/** Returns the columns in which the second run has a new date because a day or a month has ended on its clocks. */
export function roundedColumns(model: SinkModel, { rows: [expected, actual], clock }: TimedPair): readonly string[] {
  return columnsOf(comparedRows(model, actual)).filter(column => {
    if (whyUncompared(model, column) !== undefined) return false
    const known = valuesOf(expected, column)
    const times = [...known].map(clock.read)
    const newTimes = [...valuesOf(actual, column)].filter(cell => !known.has(cell)).map(clock.read)
    return newTimes.length > 0 && newTimes.every(time => times.some(other => clock.areRounded(time, other)))
  })
}

/** Returns the rows that are equal in all compared columns, but have times that are too far apart. */
export function timeDifferences(
  model: SinkModel,
  pair: TimedPair,
  areClose = pair.clock.areClose,
): readonly RowDifference[] {
  return (model.times ?? []).flatMap(column => {
    // Most such columns only say when a row was written, and need no pairing.
    const times = [...valuesOf(pair.rows.flat(), column)].map(pair.clock.read)
    if (times.every(time => pair.clock.isNow(time))) return []
    const wrong = pairedRows(model, pair, column).filter(
      ([a, b]) => !Number.isNaN(a.time - b.time) && !areClose(a.time, b.time) && !differInAttempts(model, a, b),
    )
    if (wrong.length === 0) return []
    const key = keyColumns(comparedRows(model, pair.rows[0]), comparedRows(model, pair.rows[1]))
    const withTime = ({ row, allCells }: TimedRow) => ({
      ...row,
      cells: new Map(row.cells).set(column, allCells.get(column)!),
    })
    return wrong.map(([a, b]): RowDifference => {
      const expected = withTime(a)
      return { kind: 'changed', expected, actual: withTime(b), equalRows: [expected], key, laterMs: b.time - a.time }
    })
  })
}

/** Returns the rows whose times are close, but further apart than the clocks and the jitter of `faultFree` explain. */
export function shiftedTimes(model: SinkModel, pair: TimedPair, faultFree: readonly TimedPair[]): RowDifference[] {
  const { needNoBackoff, followClock, areClose } = pair.clock
  return (model.times ?? []).flatMap(column => {
    const hasJitter = faultFree.some(one =>
      pairedRows(model, one, column).some(([a, b]) => one.clock.showJitter(a.time, b.time)),
    )
    const isExplained = (a: number, b: number): boolean => needNoBackoff(a, b) || (hasJitter && followClock(a, b))
    return timeDifferences({ ...model, times: [column] }, pair, (a, b) => isExplained(a, b) || !areClose(a, b))
  })
}

/**
 * Whether the rows differ in a small ignored number. It may count attempts, from which the service computes the time.
 */
const differInAttempts = (model: SinkModel, a: TimedRow, b: TimedRow): boolean =>
  [...b.allCells].some(
    ([column, cell]) =>
      whyUncompared(model, column) === 'ignored' && /^\d{1,3}$/.test(cell) && cell !== a.allCells.get(column),
  )
