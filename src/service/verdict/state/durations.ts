/**
 * Finds the columns that hold how long a call or a statement took. Such a number may be equal in all runs without
 * faults, because their calls take equally long, and yet follows any latency. A run with slightly slower calls shows it.
 */
import { groupBy } from '../../../base/group-by.ts'
import { isSameSink } from '../../../base/names/sink-name.ts'
import type { RunObservation } from '../observation/observation.ts'
import { isFailedRun, type TrialReferences } from '../trial-references.ts'
import { changedValues, type RowDifference } from './row-differences.ts'
import type { SinkComparer } from './sink-comparer.ts'

/** By how much each changed value has grown. It is NaN if either is no number. */
const growthsOf = (difference: RowDifference): readonly number[] =>
  changedValues(difference).map(({ expected, actual }) => Number(actual ?? NaN) - Number(expected ?? NaN))

const countChanges = ({ writes }: RunObservation, sink: string): number =>
  writes.filter(write => write.hasChanged && isSameSink(write.sink, sink)).length

/**
 * Teaches the comparer those columns, unless the slower calls change anything else in their sink. A race that they set
 * off raises a number too, but only in some rows, or by a further write.
 */
export async function learnDurations(suspects: readonly string[], references: TrialReferences, comparer: SinkComparer) {
  const { trial, runs } = references
  for (const sink of suspects) {
    const differences = comparer.differences(sink, await references.quick(), trial)
    if (differences.flatMap(growthsOf).every(Number.isNaN)) continue
    const baseline = await runs.baseline()
    const slower = await runs.slowerBaseline?.()
    if (slower === undefined || isFailedRun(slower)) return
    const changes = comparer.differences(sink, baseline, slower)
    const haveGrown = changes.every(one => one.kind === 'changed' && growthsOf(one).every(growth => growth > 0))
    if (changes.length === 0 || !haveGrown || countChanges(slower, sink) !== countChanges(baseline, sink)) continue
    const valuesIn = (run: RunObservation, column: string) =>
      comparer.rowsOf(run, sink).flatMap(({ cells }) => cells.get(column) ?? [])
    const areDurations = [...groupBy(changes.flatMap(changedValues), ({ column }) => column)].every(
      ([column, grown]) => {
        // A record without a call, as after a hit in a cache, takes no time in either run.
        const mayStayZero = grown.every(({ expected }) => Number(expected) > 0)
        const usual = valuesIn(baseline, column).filter(one => !mayStayZero || Number(one) !== 0)
        return grown.length === usual.length && valuesIn(trial, column).every(one => Number(one) >= 0)
      },
    )
    if (areDurations) comparer.learnDurations(sink, baseline, slower)
  }
}
