/** Counts the repeats of steps without an id, which only the final state shows, so that `limits.copies` covers them. */
import { groupBy } from '../../../base/group-by.ts'
import type { RunObservation } from '../../observation/observation.ts'
import type { UnnamedCopies } from '../comparison.ts'
import { signatureOf } from './row-differences.ts'
import type { SinkComparer } from './sink-comparer.ts'

export function unnamedCopies(
  comparer: SinkComparer,
  references: readonly RunObservation[],
  trial: RunObservation,
): readonly UnnamedCopies[] {
  if (!trial.steps.some(({ isUnnamed }) => isUnnamed)) return []
  return comparer.sinksIn([trial]).flatMap(sink => {
    const equalRowsIn = (run: RunObservation) => {
      const rows = comparer.comparedRowsOf(run, sink).filter(({ ids, unnamed }) => ids.length === 0 && unnamed?.length)
      return groupBy(
        rows.flatMap(row => [row, ...(row.copies ?? []).map(() => row)]),
        signatureOf,
      )
    }
    const expected = references.map(equalRowsIn)
    return [...equalRowsIn(trial)].flatMap(([signature, rows]) => {
      // Several steps of an entity may write equal rows, so the repeats are divided among them.
      const usual = Math.max(...expected.map(all => all.get(signature)?.length ?? 0)) || rows[0]!.unnamed!.length
      const amount = Math.ceil(rows.length / usual) - 1
      return amount > 0 ? { sink, entity: rows[0]!.unnamed![0]!.entity!, amount } : []
    })
  })
}
