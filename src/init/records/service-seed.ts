/**
 * Generates the service's `seed` in the config that `trial init` writes. That seed holds the database rows that belong
 * to no single record.
 */
import type { Draft } from '../draft.ts'
import { FeedCode, seedCode } from './feed-code.ts'
import type { RecordKind } from './record-plan.ts'

/**
 * @param learned newly learned kinds of record. If they need constant rows, those replace the draft's constant rows.
 */
export function withServiceSeed(draft: Draft, learned: readonly RecordKind[] = []): Draft {
  const seededKinds = learned.some(({ rows }) => rows.some(row => row.isShared)) ? learned : draft.seededKinds
  const kinds = seededKinds ?? []
  const constants = new Map(kinds.flatMap(({ rows }) => rows.filter(row => row.isShared)).map(row => [row.path, row]))
  const common = new FeedCode(new Map(kinds.flatMap(({ shape }) => [...shape]))).rowCodes([...constants.values()])
  const seeded = new Set(common.map(({ table }) => table))
  if (seeded.size === 0) return draft
  const allKinds = [...kinds, ...draft.feeds.flatMap(({ records }) => records?.kinds ?? [])]
  const tables = tablesInOrder(allKinds).filter(table => seeded.has(table))
  const seed = seedCode(tables, common)
  return { ...draft, seededKinds, fields: { ...draft.fields, seed } }
}

/** Orders the tables so that parents come before their children, as they do in the rows of each kind. */
function tablesInOrder(kinds: readonly RecordKind[]): readonly string[] {
  const orders = kinds.map(({ rows }) => [...new Set(rows.map(({ table }) => table))])
  const seen = new Set<string>()
  const withEarlierTables = (table: string): readonly string[] => {
    // Two kinds may differ in the order of tables that do not refer to each other.
    if (seen.has(table)) return []
    seen.add(table)
    const earlier = orders.flatMap(tables => tables.slice(0, Math.max(0, tables.indexOf(table))))
    return [...earlier.flatMap(withEarlierTables), table]
  }
  return orders.flat().flatMap(withEarlierTables)
}
