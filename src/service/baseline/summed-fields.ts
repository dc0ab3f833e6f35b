/**
 * A hash or a JSON object may have a field for each window of the clock. The names of such fields differ from run to
 * run, but their numbers add up to the same.
 */
import { isWithin } from '../definition/sinks.ts'
import type { StateRow } from '../observation/rows.ts'

export interface SummedFields {
  /** The object that has these fields. Empty: the row itself. */
  readonly parent: string
  /** Its ordinary fields. */
  readonly kept: ReadonlySet<string>
}

const SUM_DIGITS = 13

export const roundedSum = (numbers: readonly string[]): string =>
  String(Number(numbers.reduce((sum, number) => sum + Number(number), 0).toPrecision(SUM_DIGITS)))

export const sumColumn = ({ parent }: SummedFields): string => (parent === '' ? '*' : `${parent}.*`)

export const isSumColumn = (column: string): boolean => column === '*' || column.endsWith('.*')

export const isSummed = (column: string, fields: SummedFields | undefined): boolean =>
  fields !== undefined &&
  (fields.parent === '' || isWithin(column, fields.parent)) &&
  !fields.kept.has(column) &&
  column !== sumColumn(fields)

/** Each row with one sum in place of these fields. */
export function withSummedFields(rows: readonly StateRow[], fields: SummedFields | undefined): readonly StateRow[] {
  if (fields === undefined) return rows
  return rows.map(row => {
    const cells = new Map([...row.cells].filter(([column]) => !isSummed(column, fields)))
    const numbers = [...row.cells].filter(([column, value]) => !cells.has(column) && Number.isFinite(Number(value)))
    if (numbers.length > 0) cells.set(sumColumn(fields), roundedSum(numbers.map(([, value]) => value)))
    return { ...row, cells }
  })
}
