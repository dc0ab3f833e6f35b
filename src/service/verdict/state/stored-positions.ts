/**
 * Keeps stored offsets and partition numbers from failing the state comparison. Under some conditions, a trial has its
 * input records at other positions than its reference run. A further reference run with moved records shows which
 * columns depend on the position.
 */
import { groupBy } from '../../../base/group-by.ts'
import { partitionName } from '../../../base/partition-name.ts'
import { isSameSink } from '../../../base/sink-name.ts'
import type { InputMove } from '../../../config/workload.ts'
import type { Sinks } from '../../definition/sinks.ts'
import type { RunObservation } from '../../observation/observation.ts'
import type { SinkComparer } from './sink-comparer.ts'
import { hasFailed, type TrialReferences } from '../trial-references.ts'

/** @param suspects the sinks that differ from the quick reference run */
export async function learnPositions(
  suspects: readonly string[],
  references: TrialReferences,
  comparer: SinkComparer,
  sinks: Sinks,
): Promise<void> {
  const { trial, runs } = references
  if (trial.hasConditions !== true) return
  const quick = await references.quick()
  const partitions = new Map(quick.steps.map(({ id, record }) => [id, record?.partition]))
  const move = moveOf(trial, partitions)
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
    comparer.learnMove(sink, quick, moved)
    // A row that belongs to no single record may belong to a partition, which has other records in the trial.
    if (move === 'partitions' && comparer.rowsOf(quick, sink).some(({ ids }) => ids.length !== 1))
      comparer.exclude(sink, 'varies')
  }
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
