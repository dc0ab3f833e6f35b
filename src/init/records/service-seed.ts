/** Writes the `seed` of the service: the rows without anything of a record, and the rows that records share. */
import type { Draft } from '../draft.ts'
import { type EntityRow, entityRowCode, FeedCode, type RowCode, seedCode } from './feed-code.ts'
import { codeOf, type RecordKind } from './record-plan.ts'

/** @param learned if these need constant rows, they replace the constant rows of the draft */
export function withServiceSeed(draft: Draft, learned: readonly RecordKind[] = []): Draft {
  const seededKinds = learned.some(({ rows }) => rows.some(row => row.isShared)) ? learned : draft.seededKinds
  const kinds = seededKinds ?? []
  const constants = new Map(kinds.flatMap(({ rows }) => rows.filter(row => row.isShared)).map(row => [row.path, row]))
  const common = new FeedCode(new Map(kinds.flatMap(({ shape }) => [...shape]))).rowCodes([...constants.values()])
  const ofFeeds = draft.feeds.map(({ records }) =>
    records === undefined ? [] : codeOf(records).entityRows(records.kinds.map(({ rows }) => rows)),
  )
  const shared = ofFeeds.reduce(mergedRows, []).map(entityRowCode)
  if (common.length + shared.length === 0) return draft
  const seed = seedCode(tablesInOrder([common, ...ofFeeds]), common, shared)
  return { ...draft, seededKinds, fields: { ...draft.fields, seed } }
}

function mergedRows(earlier: readonly EntityRow[], later: readonly EntityRow[]): readonly EntityRow[] {
  const kept = new Map<EntityRow, EntityRow>()
  for (const row of earlier) {
    const merged = later.filter(one => isSameRow(one, row)).reduce(mergedRow, row)
    // The added columns may show that two rows, which had no key in common, are the same.
    const same = [...kept].find(([before, now]) => !isSameRow(before, row) && isSameRow(now, merged))
    if (same === undefined) kept.set(row, merged)
    else kept.set(same[0], mergedRow(same[1], merged))
  }
  return [...kept.values(), ...later.filter(row => !earlier.some(one => isSameRow(one, row)))]
}

/** A row of two feeds needs the columns of both. Each number must be enough for the feed that takes most from it. */
function mergedRow(earlier: EntityRow, later: EntityRow): EntityRow {
  const columns = new Map(earlier.columns)
  for (const [name, column] of later.columns) {
    const own = columns.get(name)
    const isLarger = own?.number !== undefined && column.number !== undefined && column.number > own.number
    if (own === undefined || isLarger) columns.set(name, column)
  }
  return { table: earlier.table, columns }
}

function isSameRow(one: EntityRow, other: EntityRow): boolean {
  const common = [...one.columns].filter(([name, { hasId }]) => hasId && other.columns.get(name)?.hasId)
  const agree = common.every(([name, { code }]) => other.columns.get(name)!.code === code)
  return one.table === other.table && common.length > 0 && agree
}

/** Each list has parents before their children, and so has the result. */
function tablesInOrder(lists: readonly (readonly Pick<RowCode, 'table'>[])[]): readonly string[] {
  const orders = lists.map(rows => [...new Set(rows.map(({ table }) => table))])
  const seen = new Set<string>()
  const withEarlierTables = (table: string): readonly string[] => {
    // Two lists may differ in the order of tables that do not refer to each other.
    if (seen.has(table)) return []
    seen.add(table)
    const earlier = orders.flatMap(tables => tables.slice(0, Math.max(0, tables.indexOf(table))))
    return [...earlier.flatMap(withEarlierTables), table]
  }
  return orders.flat().flatMap(withEarlierTables)
}
