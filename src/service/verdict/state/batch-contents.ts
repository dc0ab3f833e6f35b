/**
 * Compares what the items or sums of a sink's batches do not show. If a batch cannot be split into items, the id check
 * only sees that it has an id, so this counts how often.
 *
 * For example, a serial run sends `7: a`, `8: b` and `9: c`, and a run with batches sends `7: a; 8: b; 9: c`.
 * 1. The trial sends `7: a; 8: b; 8: b`. It has id 8 twice, which is a repeat.
 * 2. If each batch is also named after its first id, it may have one id more. A second one may be any of its steps.
 */
import { groupBy } from '../../../base/group-by.ts'
import { RECORD_IDS } from '../../../base/names/record-ids.ts'
import { columnsOf, type RowsPair } from '../baseline/sink-model.ts'
import { roundedSum } from '../baseline/summed-fields.ts'
import { isWithin } from '../../definition/sinks.ts'
import type { StateRow } from '../observation/rows.ts'
import { type RowDifference, rowDifferences } from './row-differences.ts'

type Rows = readonly StateRow[]

const valuesOf = ({ cells }: StateRow, ignore: readonly string[]): readonly string[] =>
  [...cells].flatMap(([column, cell]) => (ignore.some(name => isWithin(column, name)) ? [] : cell))

/** Whether the ids in some batch cannot be counted, because it is binary or they are only in the headers of its call. */
export const hasOpaqueBatches = (rows: Rows, ignore: readonly string[]): boolean =>
  rows.some(
    row =>
      row.ids.length > 1 &&
      (countIds([row], []).size < row.ids.length || valuesOf(row, ignore).some(cell => /^\\x[\da-f]+$/.test(cell))),
  )

const itemOf = (id: number, { source }: StateRow): StateRow => ({
  cells: new Map([['id', `${id}`]]),
  ids: [id],
  source,
})

export function countIds(rows: Rows, ignore: readonly string[]): ReadonlyMap<number, number> {
  const counts = new Map<number, number>()
  for (const row of rows)
    for (const id of valuesOf(row, ignore).join(' ').match(RECORD_IDS)?.map(Number) ?? [])
      if (row.ids.includes(id)) counts.set(id, (counts.get(id) ?? 0) + 1)
  return counts
}

/** @param faultFree the rows of a serial run, and of one that got the same steps at once */
export function repeatsInBatches(faultFree: RowsPair, rows: Rows, ignore: readonly string[]): readonly RowDifference[] {
  const serial = countIds(faultFree[0], ignore)
  const atOnce = countIds(faultFree[1], ignore)
  // A step that is alone in its batch is also in all that names the batch.
  const inName = [...atOnce].reduce((most, [id, count]) => Math.max(most, (serial.get(id) ?? 0) - count), 0)
  return rows.flatMap(row => {
    const surplus = [...countIds([row], ignore)]
      .map(([id, count]) => ({ id, count: count + inName - (serial.get(id) ?? Infinity) }))
      .filter(({ count }) => count > 0)
    if (surplus.reduce((sum, { count }) => sum + count, 0) <= inName) return []
    return surplus.map(({ id }): RowDifference => {
      const item = itemOf(id, row)
      const difference = { kind: 'repeated', expected: item, actual: item, equalRows: [item], key: ['id'] } as const
      return inName > 0 ? { ...difference, mayBeBatched: true } : difference
    })
  })
}

/** Finds the steps whose object was replaced by one without them. The id check counts a replaced object as a result. */
export function lossesInBatches([serial, atOnce]: RowsPair, [expected, actual]: RowsPair): readonly RowDifference[] {
  const lacking = (all: Rows, others: Rows): Rows => {
    const kept = new Set(others.flatMap(({ ids }) => ids))
    const objects = all.filter(({ source }) => source.replaces !== undefined)
    return objects.flatMap(row => row.ids.flatMap(id => (kept.has(id) ? [] : itemOf(id, row))))
  }
  const doubt = lacking(serial, atOnce).length > 0 && { mayBeBatched: true as const }
  return rowDifferences(lacking(expected, actual), []).map(difference => ({ ...difference, ...doubt }))
}

/** Compares the totals beside the items: the columns in which a batch has the sum of what its steps have alone. */
export function wrongTotals([serial, atOnce]: RowsPair, [expected, actual]: RowsPair, ignore: readonly string[]) {
  const summing = (rows: Rows) => {
    const byStep = groupBy(rows, ({ ids }) => ids.join())
    return ({ ids }: StateRow, column: string): string | undefined =>
      ids.every(id => byStep.get(`${id}`)?.length === 1)
        ? roundedSum(ids.map(id => byStep.get(`${id}`)![0]!.cells.get(column) ?? '0'))
        : undefined
  }
  const totalOf = ({ cells }: StateRow, column: string): string => roundedSum([cells.get(column) ?? '0'])
  const serialSum = summing(serial)
  const totals = columnsOf(serial).filter(
    column =>
      !ignore.some(name => isWithin(column, name)) &&
      atOnce.some(row => row.ids.length > 1 && Math.abs(Number(totalOf(row, column))) > 0) &&
      atOnce.every(row => totalOf(row, column) === serialSum(row, column)),
  )
  const expectedSum = summing(expected)
  return actual.flatMap(row =>
    totals.flatMap((column): readonly RowDifference[] => {
      const sum = expectedSum(row, column)
      if (sum === undefined || sum === totalOf(row, column)) return []
      const right: StateRow = { ...row, cells: new Map([...row.cells, [column, sum]]) }
      return [{ kind: 'changed', expected: right, actual: row, equalRows: [right], key: [] }]
    }),
  )
}
