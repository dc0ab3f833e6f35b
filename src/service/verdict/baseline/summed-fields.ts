/**
 * Lets the state comparison compare the sum of fields whose names vary. A Redis hash or a JSON object may have a field
 * for each time window. The names of such fields differ from run to run, but their numbers add up to the same.
 */
import { isWithin } from '../../definition/sinks.ts'
import type { StateRow } from '../observation/rows.ts'

export interface SummedFields {
  /** The path of the object that has these fields. It is empty for the row itself. */
  readonly parent: string
  /** The object's ordinary fields, which are compared one by one. */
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

/** Replaces the varying fields of each row by their sum. */
export function withSummedFields(rows: readonly StateRow[], fields: SummedFields | undefined): readonly StateRow[] {
  if (fields === undefined) return rows
  return rows.map(row => {
    const cells = new Map([...row.cells].filter(([column]) => !isSummed(column, fields)))
    const numbers = [...row.cells].filter(([column, value]) => !cells.has(column) && Number.isFinite(Number(value)))
    if (numbers.length > 0) cells.set(sumColumn(fields), roundedSum(numbers.map(([, value]) => value)))
    return { ...row, cells }
  })
}
