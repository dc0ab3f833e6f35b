/**
 * Finds out, for the state comparison, whether batching explains the differences in a sink. A service may write one
 * row, record or call for all the records that it polled together. The usual reference run is serial: it sends one step
 * at a time, so it has no batches.
 */
import type { RunObservation } from '../observation/observation.ts'
import { itemsOf } from '../observation/rows.ts'
import { changedValues, hasNoId, type RowDifference, rowsOf } from './row-differences.ts'
import type { SinkComparer } from './sink-comparer.ts'
import type { TrialReferences } from '../trial-references.ts'

interface ComparedSink {
  readonly sink: string
  readonly comparer: SinkComparer
  readonly trial: RunObservation
  readonly serial: RunObservation
  /** True if the input updates existing rows of the sink. */
  readonly isUpdated: boolean
  /** Runs the same steps without faults, all sent together. Returns undefined if that run has failed. */
  atOnce(): Promise<RunObservation | undefined>
}

/** Tells whether a difference may come from batching, which leaves the trial unknown. */
export type MayBeBatched = (difference: RowDifference) => boolean

/**
 * Finds out whether the rows of the sink are batches, and if so tells the comparer to compare them as batches. Returns
 * a test for the differences that batching may explain without proof.
 *
 * For example, a serial run has three rows with one order each.
 * 1. The trial has one row with all three, and so has the run that sends them at once. The items are compared.
 * 2. The trial has two of the rows unchanged. No row was merged, so the third order is lost.
 */
export async function explainBatches(
  compared: ComparedSink,
  differences: readonly RowDifference[],
): Promise<MayBeBatched | undefined> {
  const { sink, comparer, trial, serial, isUpdated } = compared
  // The caller has left out the rows of excused steps, but such a row may be the batch that holds the other steps.
  const regrouped = comparer
    .differences(sink, serial, trial)
    .filter(one => one.expected?.ids.join() !== one.actual?.ids.join())
  const sharesRows = regrouped.some(one => rowsOf(one).some(({ ids }) => ids.length > 1))
  const mayHaveFewer = differences.some(one => (hasNoId(one) && one.kind !== 'repeated') || hasMoreItems(one))
  if (isUpdated || (!sharesRows && !mayHaveFewer)) return batchedColumns(compared, differences)
  const atOnce = await compared.atOnce()
  if (atOnce === undefined) return undefined
  const hasFewer = comparer.rowsOf(atOnce, sink).length < comparer.rowsOf(serial, sink).length
  if (!sharesRows && !hasFewer) return batchedColumns(compared, differences)
  const isMerged = sharesRows || comparer.differences(sink, serial, atOnce).some(({ actual }) => actual)
  comparer.learnBatches(sink, serial, atOnce)
  const { method } = comparer.modelOf(sink)
  // Rows that are merely missing are lost, unless a topic still has the latest value of each key.
  const isLost = !isMerged && method !== 'latest'
  // The run with batches may itself be wrong, and only ids that can be counted would still check this sink.
  const isUnchecked = method === undefined && (!sharesRows || comparer.hasOpaqueBatches(sink, trial))
  if (isLost || isUnchecked) comparer.forgetBatches(sink)
  return isUnchecked && !isLost ? () => true : ({ mayBeBatched }) => mayBeBatched === true
}

/**
 * A timer that flushes a buffer groups the steps differently even in two serial runs, so that the sink's rows seem to
 * vary, and no difference leads to `explainBatches`. If the runs agree on its items or sums, those are compared.
 */
export async function learnTimedBatches(comparer: SinkComparer, references: TrialReferences): Promise<void> {
  for (const sink of comparer.sinksIn([references.trial]).filter(one => comparer.hasVaryingRows(one))) {
    const atOnce = await references.atOnce()
    if (atOnce === undefined) return
    comparer.learnBatches(sink, await references.quick(), atOnce)
    const { method } = comparer.modelOf(sink)
    if (method !== 'items' && method !== 'sums') comparer.forgetBatches(sink)
  }
}

/** A step without an id can join the batch of another step without changing the ids of that row. */
const hasMoreItems = ({ expected, actual }: RowDifference): boolean =>
  expected !== undefined && actual !== undefined && itemsOf(actual).length > itemsOf(expected).length

/**
 * Finds the columns that also change when the steps are batched without faults. They leave the trial unknown, because
 * no run can tell a count of batches from a total that loses a record of each batch.
 */
async function batchedColumns(
  { sink, comparer, trial, serial, atOnce }: ComparedSink,
  differences: readonly RowDifference[],
) {
  const sent = new Set(trial.steps.map(({ id }) => id))
  const hasBatches = trial.writes.some(
    ({ ids, transactionIds = ids }) => [...transactionIds].filter(id => sent.has(id)).length > 1,
  )
  const run = hasBatches && differences.some(({ kind }) => kind === 'changed') ? await atOnce() : undefined
  if (run === undefined) return undefined
  const changed = comparer.differences(sink, serial, run).flatMap(changedValues)
  const columns = new Set(changed.map(({ column }) => column))
  return (one: RowDifference) => one.kind === 'changed' && changedValues(one).every(({ column }) => columns.has(column))
}
