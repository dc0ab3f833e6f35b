/**
 * Reads and changes the rows that a definition's `seed` inserts, so that input variants can share and shrink them. A
 * seed that is given as SQL has no rows here; variants only replace the ids in its text.
 */
import type { Seed, SeedRow } from '../feeds/definition.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { hasNumber, plainName, unlikeId } from './field-values.ts'
import type { Template } from './template.ts'

export interface TableRow {
  readonly table: string
  readonly row: SeedRow
}

/** A smaller number is more often a flag, a version or a reference than a quantity in stock. */
const LEAST_QUANTITY = 10

export const rowsOf = (seed: Seed = {}): readonly TableRow[] =>
  typeof seed === 'string'
    ? []
    : Object.entries(seed).flatMap(([table, rows]) => [rows].flat().map(row => ({ table, row })))

export function seedOfRows(rows: readonly TableRow[]): Seed {
  const seed: Record<string, SeedRow[]> = {}
  for (const { table, row } of rows) (seed[table] ??= []).push(row)
  return seed
}

export const mapRows = (seed: Seed, change: (one: TableRow) => SeedRow): Seed =>
  typeof seed === 'string' ? seed : seedOfRows(rowsOf(seed).map(one => ({ ...one, row: change(one) })))

/**
 * Returns the columns of a row with quantities that may run out, such as a stock or a balance.
 * @param constant the rows of the service's `seed`; a number in their first column is treated as a key, not a quantity
 */
export function quantitiesOf({ row }: TableRow, constant: readonly TableRow[]): readonly string[] {
  const keys = constant.map(one => String(Object.values(one.row)[0]))
  const isQuantity = (cell: unknown): boolean =>
    typeof cell === 'number' && cell >= LEAST_QUANTITY && cell < FIRST_ID && !keys.includes(String(cell))
  return Object.keys(row).filter(column => isQuantity(row[column]))
}

export const withQuantities = (seed: Seed, constant: readonly TableRow[], change: (quantity: number) => number): Seed =>
  mapRows(seed, one => {
    const changed = quantitiesOf(one, constant).map(column => [column, unlikeId(change(one.row[column] as number))])
    return { ...one.row, ...Object.fromEntries(changed) }
  })

const isNamedAfter = (path: string, table: string, column: string): boolean =>
  `${plainName(table)} ${plainName(column)}`.includes(plainName(path).replace(/id$/, '') || path)

/** Whether a constant field, such as `tenantId: 1`, holds the key of this row, which is its first column. */
export function refersTo(path: string, field: unknown, { table, row }: TableRow): boolean {
  const [column = '', key] = Object.entries(row)[0] ?? []
  return String(key) === String(field) && isNamedAfter(path, table, column)
}

/** Returns the record's field that selects this row by an equal value. If several fields do, their names decide. */
export function selectorOf(template: Template, id: number, { table, row }: TableRow): string | undefined {
  const identities = [...template.identitiesOf(id)]
  const found = [...Object.entries(row), [table, table.split(':').at(-1)] as const].flatMap(([column, cell]) =>
    identities.flatMap(([path, field]) => {
      if (String(field) !== String(cell)) return []
      return { path, isCertain: isNamedAfter(path, table, column) || String(field) !== String(id) }
    }),
  )
  return (found.find(({ isCertain }) => isCertain) ?? found[0])?.path
}

/**
 * Merges the seeded rows that several records of an entity need, with all their columns and the largest of each number.
 */
export function mergedRows(rows: readonly TableRow[], entity: number): readonly TableRow[] {
  const merged: TableRow[] = []
  for (const next of rows) {
    const at = merged.findIndex(one => isSameRow(one, next, entity))
    const earlier = merged[at]?.row ?? {}
    const added = Object.entries(next.row).filter(
      ([column, cell]) => !(column in earlier) || (typeof cell === 'number' && cell > Number(earlier[column])),
    )
    merged[at < 0 ? merged.length : at] = { ...next, row: { ...earlier, ...Object.fromEntries(added) } }
  }
  return merged
}

/** Joins the seeds of all steps of an entity, so that no row or statement comes twice. */
export function mergedSeeds(seeds: readonly Seed[], entity: number): readonly Seed[] {
  const statements = new Set(seeds.filter(seed => typeof seed === 'string'))
  return [...statements, ...mergedRows(seeds.flatMap(rowsOf), entity).map(row => seedOfRows([row]))]
}

function isSameRow(one: TableRow, other: TableRow, entity: number): boolean {
  const common = Object.keys(one.row).filter(column => [one, other].every(({ row }) => hasNumber(row[column], entity)))
  return one.table === other.table && common.every(column => String(one.row[column]) === String(other.row[column]))
}
