/**
 * Builds the evidence for a row that differs between a trial and its reference run: the row, its values, and the steps
 * (input records or requests) that wrote it in the reference run.
 */
import type { ChangedValue, RowWriter, StateEvidence } from '../../../../checkers/sinks.ts'
import { isSameSink } from '../../../base/names/sink-name.ts'
import { ANY_VALUE, columnsOf } from '../baseline/sink-model.ts'
import type { Sink } from '../../definition/sinks.ts'
import type { RunObservation } from '../observation/observation.ts'
import { cellsOf, inputFields } from '../observation/rows.ts'
import { sendersOf } from '../observation/step-writes.ts'
import { isStored } from '../../side-effects.ts'
import {
  differingTimes,
  fieldsOfDifferingCopies,
  type RepeatedRecords,
  whyNotCopies,
} from '../acceptance/record-copies.ts'
import { driftOf, type SinkBehaviour } from '../acceptance/allowed-differences.ts'
import { changedValues, type RowDifference } from './row-differences.ts'
import type { SinkComparer } from './sink-comparer.ts'
import type { ComparedRuns } from './state-uncertainty.ts'
import type { Mutable } from '../../../base/mutable.ts'
import { rowWritersOf } from '../../record/row-history.ts'

const MAX_DIFF_COLUMNS = 12
/** A row without a key is identified by at most this many of its columns. */
const MAX_NAMING_COLUMNS = 3

/** Returns the ids of the steps that wrote the row in the reference run. If there are none, any step may have. */
export function writersOf(
  { expected, actual, equalRows }: RowDifference,
  reference: RunObservation,
): readonly number[] {
  const { ids } = (expected ?? actual)!
  if (expected === undefined) return ids
  const byTime = (ids.length === 0 ? equalRows : [expected]).flatMap(({ source }) =>
    source.row === undefined ? sendersOf(source, reference) : rowWritersOf(reference.rowHistory, source),
  )
  return byTime.length > 1 || ids.length === 0 ? [...new Set(byTime)] : ids
}

/** Counts the writes to the sink that may belong to these steps. */
const countWrites = ({ writes }: RunObservation, sink: string, steps: ReadonlySet<number>): number =>
  writes
    .filter(({ sink: written, hasChanged }) => hasChanged && isSameSink(written, sink))
    .filter(({ ids }) => ids.size === 0 || steps.size === 0 || [...ids].some(id => steps.has(id))).length

/** A shorter value of the input may be part of another text by coincidence. */
const MIN_CONTAINED_LENGTH = 4

/**
 * Whether a changed value derives from the input. A column that only records faults, such as a count of retries, is the
 * same in all rows without faults, and holds no field of a step.
 */
function comesFromInput(
  { column, expected }: ChangedValue,
  sink: string,
  { changes, isSummed }: SinkBehaviour,
  { state, steps }: RunObservation,
): boolean {
  const isTotal = changes?.updates.has(column) === true && (changes.hasSharedRows || changes.inserts.size === 0)
  const values = new Set(state.flatMap(row => (row.sink === sink ? cellsOf(row).get(column) : [])))
  if (isTotal || isSummed || values.size > 1) return true
  const fields = steps.flatMap(inputFields)
  return fields.some(field => field === expected || (field.length >= MIN_CONTAINED_LENGTH && expected?.includes(field)))
}

/** Returns the fields in which repeated rows contradict each other. The time of their insertion does not count. */
function contradictingFields(repeat: RepeatedRecords, sink: Sink, trial: RunObservation): readonly string[] {
  const times = isStored(repeat.effects[0]!.sink) ? differingTimes(repeat.effects, trial.steps, sink, trial) : []
  return fieldsOfDifferingCopies(repeat, { ...sink, ignore: [...sink.ignore, ...times] })
}

export function evidenceOf(
  sink: string,
  difference: RowDifference,
  behaviour: SinkBehaviour,
  { trial, reference, sinks }: ComparedRuns,
): StateEvidence {
  const { kind, expected, actual, key, repeat } = difference
  const ids = new Set(writersOf(difference, reference))
  const writers = trial.steps
    .filter(({ id }) => ids.has(id))
    .map(({ id, record, deliveries }): RowWriter => {
      const where = record && { topic: record.topic, partition: record.partition, offset: record.offset }
      return { id, ...where, deliveries: deliveries.length }
    })
    .sort((a, b) => b.deliveries - a.deliveries || a.id - b.id)
  const values = changedValues(difference)
  const drift = driftOf(difference, behaviour)
  // A value may be stale if an update is missing. No entry of `sinks` is then suggested, since it would hide a loss.
  const mayBeStale =
    kind !== 'repeated' &&
    drift !== 'surplus' &&
    (values.some(value => value.actual === null || behaviour.changes?.updates.has(value.column)) ||
      // The history of a row misses an update within the step that has inserted it.
      countWrites(trial, sink, ids) < countWrites(reference, sink, ids))
  const { cells } = (actual ?? expected)!
  const equalColumns = columnsOf([(actual ?? expected)!]).filter(
    column => cells.get(column) !== ANY_VALUE && !values.some(value => value.column === column),
  )
  const namingColumns = key.length > 0 ? key : equalColumns.slice(0, MAX_NAMING_COLUMNS)
  const settings = sinks.of(sink)
  const differsIn = repeat === undefined ? [] : contradictingFields(repeat, settings, trial)
  const row = Object.fromEntries(namingColumns.map(column => [column, cells.get(column) ?? null]))

  // The report uses these hints to name the cause, and to suggest an entry of `sinks`.
  const hints: Mutable<Pick<StateEvidence, 'drift' | 'areCopies' | 'differsIn' | 'mayBeStale' | 'isFromInput'>> = {}
  if (drift !== undefined && drift !== 'either') hints.drift = drift
  if (repeat !== undefined && whyNotCopies(repeat, settings, trial) === undefined) hints.areCopies = true
  if (differsIn.length > 0) hints.differsIn = differsIn
  if (mayBeStale) hints.mayBeStale = true
  if (values.some(value => comesFromInput(value, expected!.source.sink, behaviour, reference))) hints.isFromInput = true

  const sign = kind === 'changed' ? ' ' : kind === 'missing' ? '-' : '+'
  const diff = [
    ...equalColumns.slice(0, MAX_DIFF_COLUMNS).map(column => `${sign} ${column}: ${cells.get(column)}`),
    ...values.flatMap(value => [`- ${value.column}: ${value.expected}`, `+ ${value.column}: ${value.actual}`]),
  ]
  return { ...writers[0], place: sink, difference: kind, row, values, ...hints, writers, diff }
}

/**
 * Lists the intermediate topics that have fewer records than in the reference run. Their values are not compared, but a
 * lost record there may explain a difference downstream.
 */
export function shortTopicsEvidence(
  comparer: SinkComparer,
  { trial, reference }: ComparedRuns,
): Pick<StateEvidence, 'shortTopics'> {
  const short = [...trial.intermediate].flatMap(sink => {
    const expected = comparer.rowsOf(reference, sink).length
    const actual = comparer.rowsOf(trial, sink).length
    return actual < expected ? { place: sink, expected, actual } : []
  })
  return short.length === 0 ? {} : { shortTopics: short }
}
