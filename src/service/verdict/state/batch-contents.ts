/**
 * Finds a step that is twice in one batch, if the batches of a sink cannot be split into items. The id check only sees
 * that a batch has the id, so this counts how often.
 *
 * For example, a serial run sends `7: a`, `8: b` and `9: c`, and a run with batches sends `7: a; 8: b; 9: c`.
 * 1. The trial sends `7: a; 8: b; 8: b`. It has id 8 twice, which is a repeat.
 * 2. If each batch is also named after its first id, it may have one id more. A second one may be any of its steps.
 */
import { RECORD_IDS } from '../../../base/record-ids.ts'
import type { RowsPair } from '../../baseline/sink-model.ts'
import { isWithin } from '../../definition/sinks.ts'
import type { StateRow } from '../../observation/rows.ts'
import type { RowDifference } from './row-differences.ts'

type Rows = readonly StateRow[]

const valuesOf = ({ cells }: StateRow, ignore: readonly string[]): readonly string[] =>
  [...cells].flatMap(([column, cell]) => (ignore.some(name => isWithin(column, name)) ? [] : cell))

/** Whether some batch is in a binary format, whose content cannot be counted. */
export const hasBinaryBatches = (rows: Rows, ignore: readonly string[]): boolean =>
  rows.some(row => row.ids.length > 1 && valuesOf(row, ignore).some(cell => /^\\x[\da-f]+$/.test(cell)))

function countIds(rows: Rows, ignore: readonly string[]): ReadonlyMap<number, number> {
  const counts = new Map<number, number>()
  for (const row of rows)
    for (const id of valuesOf(row, ignore).join(' ').match(RECORD_IDS)?.map(Number) ?? [])
      if (row.ids.includes(id)) counts.set(id, (counts.get(id) ?? 0) + 1)
  return counts
}

/** @param faultFree the rows of a serial run, and of one that got the same steps at once */
export function repeatsInBatches(faultFree: RowsPair, rows: Rows, ignore: readonly string[]): readonly RowDifference[] {
  const [serial, atOnce] = [countIds(faultFree[0], ignore), countIds(faultFree[1], ignore)]
  // A step that is alone in its batch is also in all that names the batch.
  const inName = [...atOnce].reduce((most, [id, count]) => Math.max(most, (serial.get(id) ?? 0) - count), 0)
  return rows.flatMap(row => {
    const surplus = [...countIds([row], ignore)]
      .map(([id, count]) => ({ id, count: count + inName - (serial.get(id) ?? Infinity) }))
      .filter(({ count }) => count > 0)
    if (surplus.reduce((sum, { count }) => sum + count, 0) <= inName) return []
    return surplus.map(({ id }): RowDifference => {
      const item = { cells: new Map([['id', `${id}`]]), ids: [id], source: row.source }
      const difference = { kind: 'repeated', expected: item, actual: item, equalRows: [item], key: ['id'] } as const
      return inName > 0 ? { ...difference, mayNameBatch: true } : difference
    })
  })
}
