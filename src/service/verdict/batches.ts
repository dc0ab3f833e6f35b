/** A service may write one row, record or call for all the records that it got together. A serial run shows none. */
import type { RunObservation } from '../observation/observation.ts'
import { changedValues, hasNoId, type RowDifference, rowsOf } from './row-differences.ts'
import type { SinkComparer } from './sink-comparer.ts'

interface ComparedSink {
  readonly sink: string
  readonly comparer: SinkComparer
  readonly trial: RunObservation
  readonly serial: RunObservation
  /** Steps update its rows. */
  readonly isUpdated: boolean
  /** The same steps without faults, all sent together. Undefined: that run has failed. */
  atOnce(): Promise<RunObservation | undefined>
}

/** Tells the differences that may come from batching, but that no comparison can explain. */
export type BatchSuspicion = (difference: RowDifference) => boolean

/** Changes how the sink is compared, if its rows are batches. */
export async function explainBatches(
  compared: ComparedSink,
  differences: readonly RowDifference[],
): Promise<BatchSuspicion | undefined> {
  const { sink, comparer, serial, isUpdated } = compared
  const ungrouped = differences.filter(one => one.expected?.ids.join() !== one.actual?.ids.join())
  const sharesRows = ungrouped.some(one => rowsOf(one).some(({ ids }) => ids.length > 1))
  const mayHaveFewer = differences.some(one => hasNoId(one) && one.kind !== 'repeated')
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
  // The run with batches may itself be wrong, and without ids nothing else would check this sink.
  const isUnchecked = !sharesRows && method === undefined
  if (isLost || isUnchecked) comparer.forgetBatches(sink)
  return isUnchecked && !isLost ? () => true : undefined
}

/** No run can tell a count of batches from a total that loses a record of each batch. */
async function batchedColumns(
  { sink, comparer, trial, serial, atOnce }: ComparedSink,
  found: readonly RowDifference[],
) {
  const sent = new Set(trial.steps.map(({ id }) => id))
  const hasBatches = trial.writes.some(
    ({ ids, transactionIds = ids }) => [...transactionIds].filter(id => sent.has(id)).length > 1,
  )
  const run = hasBatches && found.some(({ kind }) => kind === 'changed') ? await atOnce() : undefined
  if (run === undefined) return undefined
  const changed = comparer.differences(sink, serial, run).flatMap(changedValues)
  const columns = new Set(changed.map(({ column }) => column))
  return (one: RowDifference) => one.kind === 'changed' && changedValues(one).every(({ column }) => columns.has(column))
}
