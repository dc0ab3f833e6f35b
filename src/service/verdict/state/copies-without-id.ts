/**
 * Counts the repeated rows and records that hold no id of an input. The id check cannot see them, so the final state is
 * compared with the reference runs. `limits.copies` then applies to them as to any other repeat.
 */
import { groupBy } from '../../../base/group-by.ts'
import type { Sinks } from '../../definition/sinks.ts'
import type { RunObservation } from '../observation/observation.ts'
import type { CopiesWithoutId } from '../comparison.ts'
import { signatureOf } from './row-differences.ts'
import type { SinkComparer } from './sink-comparer.ts'

/**
 * Returns the fewest surplus copies that one original must have. For example, a record occurs twice without faults and
 * five times in the trial. One of the two has then been written at least three times, so the amount is 2.
 */
export function copiesWithoutId(
  comparer: SinkComparer,
  sinks: Sinks,
  references: readonly RunObservation[],
  trial: RunObservation,
): readonly CopiesWithoutId[] {
  return comparer.sinksIn([trial]).flatMap(sink => {
    const mayRepeat = sinks.of(sink).delivery === 'at-least-once'
    if (!mayRepeat && !trial.steps.some(({ isUnnamed }) => isUnnamed)) return []
    const equalRowsIn = (run: RunObservation) => {
      const rows = comparer.comparedRowsOf(run, sink).filter(one => !one.ids[0] && (mayRepeat || one.unnamed?.length))
      return groupBy(
        rows.flatMap(row => [row, ...(row.copies ?? []).map(() => row)]),
        signatureOf,
      )
    }
    const expected = references.map(equalRowsIn)
    return [...equalRowsIn(trial)].flatMap(([signature, rows]) => {
      const { unnamed: stepsWithoutId = [] } = rows[0]!
      // Several steps of an entity may write equal rows, so the repeats are divided among them.
      const expectedCount =
        Math.max(...expected.map(all => all.get(signature)?.length ?? 0)) || stepsWithoutId.length || 1
      const amount = Math.ceil(rows.length / expectedCount) - 1
      return amount > 0 ? { sink, entity: stepsWithoutId[0]?.entity, amount } : []
    })
  })
}
