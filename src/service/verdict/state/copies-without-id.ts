/** Counts the repeats that hold no id, which only the final state shows, so that `limits.copies` covers them. */
import { groupBy } from '../../../base/group-by.ts'
import type { Sinks } from '../../definition/sinks.ts'
import type { RunObservation } from '../../observation/observation.ts'
import type { CopiesWithoutId } from '../comparison.ts'
import { signatureOf } from './row-differences.ts'
import type { SinkComparer } from './sink-comparer.ts'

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
      const { unnamed = [] } = rows[0]!
      // Several steps of an entity may write equal rows, so the repeats are divided among them.
      const usual = Math.max(...expected.map(all => all.get(signature)?.length ?? 0)) || unnamed.length || 1
      const amount = Math.ceil(rows.length / usual) - 1
      return amount > 0 ? { sink, entity: unnamed[0]?.entity, amount } : []
    })
  })
}
