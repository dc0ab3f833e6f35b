/**
 * Decides whether a seeded row goes into the `seed` of the service or of a feed, in the config that `trial init`
 * writes. The row of an entity that several records share, such as an account, must be inserted only once.
 */
import type { SeededRow } from './rows.ts'
import { fieldsOf, isBelow, isSame, type Path, type Shape } from './shape.ts'

/** The fields whose few values are shared between records, and the table whose rows those values select. */
export interface SharedFields {
  readonly paths: readonly Path[]
  readonly table: string
}

interface DividedRows {
  /** The service's `seed` inserts these rows once for each shared value. Parents come before their children. */
  readonly ofEntity: readonly SeededRow[]
  /** The feed's `seed` inserts these rows for each record, so each row contains the record's id. */
  readonly ofRecord: readonly SeededRow[]
}

export const isInTable = (row: SeededRow, table: string): boolean =>
  row.table.replaceAll('"', '').toLowerCase().split('.').at(-1) === table

/** @param all the seeded rows, parents before their children. Rows without any id end up in neither list. */
export function dividedRows(shape: Shape, all: readonly SeededRow[], shared: SharedFields | undefined): DividedRows {
  const rows = all.filter(({ isShared }) => !isShared)
  if (shared === undefined) return { ofEntity: [], ofRecord: rows }
  const hasId = (path: Path): boolean => ['id', 'text'].includes(shape.get(path)!.is)
  const isPerRecord = (path: Path): boolean => !shared.paths.includes(path)
  const idColumnsOf = (row: SeededRow): readonly Path[] =>
    fieldsOf(shape, row.path).flatMap(([, path]) => (hasId(path) ? path : []))
  const hasValueOf = (row: SeededRow, paths: readonly Path[]): boolean =>
    idColumnsOf(row).some(column => paths.some(path => isSame(shape.get(path), shape.get(column))))
  const selected = rows.filter(row => {
    const [columns, own] = [idColumnsOf(row), idColumnsOf(row).filter(isPerRecord)]
    return own.length < columns.length && (own.length === 0 || isInTable(row, shared.table))
  })
  // A foreign key of a shared row needs its parent before any record's rows are inserted.
  const ofEntity = rows.reduceRight<readonly SeededRow[]>((children, row) => {
    const isNeeded = selected.includes(row) || hasValueOf(row, children.flatMap(idColumnsOf).filter(isPerRecord))
    return isNeeded ? [row, ...children] : children
  }, [])
  const fields = [...shape.keys()].filter(path => !isBelow(path, 'rows') && isPerRecord(path))
  const ofRecord = rows.reduceRight<readonly SeededRow[]>((children, row) => {
    const isNeeded = !ofEntity.includes(row) || hasValueOf(row, [...fields, ...children.flatMap(idColumnsOf)])
    return isNeeded && !selected.includes(row) ? [row, ...children] : children
  }, [])
  return { ofEntity, ofRecord }
}
