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
import { cellsOf, contentOf, type StateRow } from '../../observation/rows.ts'
import { sentAt } from '../../observation/step-writes.ts'
import { type RowDifference, signatureOf } from './row-differences.ts'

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

const withCopies = (row: StateRow): Rows => [row, ...(row.copies ?? []).map(() => row)]

/** Counts the compared records without the id of an input that equal another one. */
export function countEqualRecords(rows: Rows): number {
  const groups = groupBy(rows.filter(({ ids }) => ids.length === 0).flatMap(withCopies), signatureOf)
  return [...groups.values()].filter(({ length }) => length > 1).flat().length
}

/** Equal compared rows of which the trial has enough, but too few distinct ones. */
export interface ShortGroup {
  readonly expected: Rows
  /** The rows of the trial, grouped by what identifies them. */
  readonly actual: readonly Rows[]
}

/** @param skipped the columns that do not identify a record */
export function shortGroups(expected: Rows, actual: Rows, skipped: readonly string[]): readonly ShortGroup[] {
  const distinct = (rows: Rows) => [...groupBy(rows, ({ source }) => contentOf(source, skipped)).values()]
  const found = groupBy(actual, signatureOf)
  return [...groupBy(expected, signatureOf)].flatMap(([signature, equals]) => {
    const rows = found.get(signature) ?? []
    if (equals.length === 1 || rows.length < equals.length || distinct(equals).length < equals.length) return []
    return distinct(rows).length < equals.length ? { expected: equals, actual: distinct(rows) } : []
  })
}

/**
 * Whether records with one id were sent before and after a redelivery. Two events may also share the id of a flush,
 * but are then sent together. Or they share a fallback such as `unavailable`, which has another length than an id.
 */
export function hasRepeat({ expected, actual }: ShortGroup, ids: readonly string[], trial: RunObservation): boolean {
  const redeliveries = trial.steps.flatMap(({ deliveries }) => deliveries.slice(1))
  const lengthsOf = ({ source }: StateRow): string => ids.map(column => cellsOf(source).get(column)?.length).join()
  return actual.some(same => {
    const times = same.flatMap(({ source }) => sentAt(source, trial.writes) ?? [])
    const isResent = redeliveries.some(time => Math.min(...times) < time && time <= Math.max(...times))
    return isResent && expected.some(row => lengthsOf(row) === lengthsOf(same[0]!))
  })
}

export const oneMissing = (equals: Rows): RowDifference => ({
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
    return equals ? oneMissing(equals) : []
  })
}
