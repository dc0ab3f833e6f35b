/**
 * Keeps stored offsets and partition numbers from failing the state comparison. A trial has its input records at other
 * positions than its reference run under some conditions, and after a record that the reference run leaves out, such as
 * a dead-lettered one. A further reference run with moved records shows which columns depend on the position.
 */
import { groupBy } from '../../../base/group-by.ts'
import { partitionName } from '../../../base/partition-name.ts'
import { isSameSink } from '../../../base/sink-name.ts'
import type { InputMove } from '../../../config/workload.ts'
import { commitOrder } from '../../baseline/commit-order.ts'
import { columnsOf } from '../../baseline/sink-model.ts'
import type { Sinks } from '../../definition/sinks.ts'
import type { ObservedStep, RunObservation } from '../../observation/observation.ts'
import type { StateRow } from '../../observation/rows.ts'
import type { SinkComparer } from './sink-comparer.ts'
import { hasFailed, type StepSelection, type TrialReferences } from '../trial-references.ts'

/** @param suspects the sinks that differ from the quick reference run */
export async function learnPositions(
  suspects: readonly string[],
  references: TrialReferences,
  comparer: SinkComparer,
  sinks: Sinks,
): Promise<void> {
  const { trial, runs, selection } = references
  const withoutGaps = stepsWithoutGaps(selection)
  if (trial.hasConditions !== true && withoutGaps === undefined) return
  const quick = await references.quick()
  const partitions = new Map(quick.steps.map(({ id, record }) => [id, record?.partition]))
  const byConditions = trial.hasConditions ? moveOf(trial, partitions) : undefined
  const move = byConditions ?? (withoutGaps && 'offsets')
  if (move === undefined || hasFailed(quick)) return
  const order = references.order.map(step => {
    const partition = partitions.get(step.id)
    return move === 'partitions' && partition !== undefined ? { ...step, partition: partition + 1 } : step
  })
  const moved = await runs.serial(order, 'quick', move)
  if (hasFailed(moved)) return
  for (const sink of suspects) {
    if (comparer.differences(sink, quick, moved).length === 0) continue
    const changesIn = ({ writes, intervals }: RunObservation): number =>
      writes
        .filter(({ hasChanged, time }) => hasChanged && time >= (intervals[0]?.from ?? 0))
        .filter(write => isSameSink(sinks.endpointOf(write.sink), sink)).length
    // Skipping work at other positions is a bug, unless a timer decides how often the service writes.
    const isSteady = changesIn(await runs.baseline()) === changesIn(await runs.repeatedBaseline())
    if (isSteady && changesIn(quick) !== changesIn(moved)) continue
    if (byConditions === undefined) {
      const aligned = await references.quick(commitOrder(withoutGaps!, trial.writes))
      const rowsIn = (run: RunObservation) => comparer.comparedRowsOf(run, sink)
      if (!hasRightOffsets(rowsIn(trial), rowsIn(aligned), rowsIn(quick), rowsIn(moved))) continue
    }
    comparer.learnMove(sink, quick, moved)
    // A row that belongs to no single record may belong to a partition, which has other records in the trial.
    if (move === 'partitions' && comparer.rowsOf(quick, sink).some(({ ids }) => ids.length !== 1))
      comparer.exclude(sink, 'varies')
  }
}

/**
 * Adds to the steps of the reference run each omitted record that one of them follows in its partition. A run with
 * these steps has the offsets of the trial.
 * @returns undefined if there is no such record
 */
function stepsWithoutGaps({ effective, possible }: StepSelection) {
  const isFollowed = ({ record }: ObservedStep): boolean =>
    effective.some(
      ({ record: later }) =>
        later !== undefined &&
        later.topic === record?.topic &&
        later.partition === record.partition &&
        later.offset > record.offset,
    )
  const steps = possible.filter(step => effective.includes(step) || isFollowed(step))
  return steps.length > effective.length ? steps : undefined
}

type Rows = readonly StateRow[]

/**
 * Whether the trial has enough distinct rows, and each also occurs in the run that has the trial's offsets. That run
 * has handled the omitted records too, so it may have further rows, and other values in columns that hold no offset.
 */
function hasRightOffsets(trial: Rows, aligned: Rows, quick: Rows, moved: Rows): boolean {
  const valuesIn = (rows: Rows, column: string) =>
    JSON.stringify([...new Set(rows.map(({ cells }) => cells.get(column)))].sort())
  const differs = (rows: Rows, column: string): boolean => valuesIn(rows, column) !== valuesIn(quick, column)
  const columns = columnsOf([...trial, ...quick]).filter(column => differs(moved, column) || !differs(aligned, column))
  const textOf = ({ ids, cells }: StateRow): string => JSON.stringify([ids, columns.map(column => cells.get(column))])
  const textsOf = (rows: Rows) => new Set(rows.map(textOf))
  const [found, right] = [textsOf(trial), textsOf(aligned)]
  return found.size >= textsOf(quick).size && [...found].every(text => right.has(text))
}

/**
 * Returns how the trial's records have moved from the reference run, which has no gaps, no copies and no added
 * partitions.
 * @param partitions the partition of each step in the reference run
 */
function moveOf({ steps }: RunObservation, partitions: ReadonlyMap<number, number | undefined>): InputMove | undefined {
  if (steps.some(({ id, record }) => record && record.partition !== (partitions.get(id) ?? record.partition)))
    return 'partitions'
  const logs = groupBy(
    steps.flatMap(({ record }) => record ?? []),
    ({ topic, partition }) => partitionName(topic, partition),
  )
  const hasGaps = [...logs.values()].some(log => log.some(({ offset }) => offset >= log.length))
  return hasGaps || steps.some(({ repeatedBy }) => repeatedBy === 'upstream') ? 'offsets' : undefined
}
