/**
 * Finds the columns that hold how long a call or a statement took. Such a number may be equal in all runs without
 * faults, because their calls take equally long, and yet follows any latency. A run with slightly slower calls shows it.
 */
import { isFailedRun, type TrialReferences } from '../trial-references.ts'
import { changedValues, type RowDifference } from './row-differences.ts'
import type { SinkComparer } from './sink-comparer.ts'

/** By how much each changed value has grown. It is NaN if either is no number. */
const growthsOf = (difference: RowDifference): readonly number[] =>
  changedValues(difference).map(({ expected, actual }) => Number(actual ?? NaN) - Number(expected ?? NaN))

/** Teaches the comparer those columns, unless the slower calls change anything else in their sink. */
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
    if (changes.length > 0 && haveGrown) comparer.learnDurations(sink, baseline, slower)
  }
}
