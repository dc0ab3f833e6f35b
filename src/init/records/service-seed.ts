/**
 * Generates the service's `seed` in the config that `trial init` writes. That seed holds the database rows that belong
 * to no single record: constant rows, and the rows of entities that several records share.
 */
import type { Draft } from '../draft.ts'
import { type EntityRow, entityRowCode, FeedCode, seedCode } from './feed-code.ts'
import { codeOf, type RecordKind } from './record-plan.ts'

/**
 * @param learned newly learned kinds of record. If they need constant rows, those replace the draft's constant rows.
 */
export function withServiceSeed(draft: Draft, learned: readonly RecordKind[] = []): Draft {
  const seededKinds = learned.some(({ rows }) => rows.some(row => row.isShared)) ? learned : draft.seededKinds
  const kinds = seededKinds ?? []
  const constants = new Map(kinds.flatMap(({ rows }) => rows.filter(row => row.isShared)).map(row => [row.path, row]))
  const common = new FeedCode(new Map(kinds.flatMap(({ shape }) => [...shape]))).rowCodes([...constants.values()])
  const ofFeeds = draft.feeds.map(({ records }) =>
    records === undefined ? [] : codeOf(records).entityRows(records.kinds.map(({ rows }) => rows)),
  )
  const shared = ofFeeds.reduce(mergedRows, []).map(entityRowCode)
  const seeded = new Set([...common, ...shared].map(({ table }) => table))
  if (seeded.size === 0) return draft
  const allKinds = [...kinds, ...draft.feeds.flatMap(({ records }) => records?.kinds ?? [])]
  const tables = tablesInOrder(allKinds).filter(table => seeded.has(table))
  const seed = seedCode(tables, common, shared)
  return { ...draft, seededKinds, fields: { ...draft.fields, seed } }
}

function mergedRows(earlier: readonly EntityRow[], later: readonly EntityRow[]): readonly EntityRow[] {
  let kept = earlier
  const added: EntityRow[] = []
  for (const row of later) {
    const [first, ...others] = kept.filter(one => isSameRow(one, row))
    if (first === undefined) {
      added.push(row)
      continue
    }
    // This row may show that two rows, which had no key in common, are the same.
    const joined = others.filter(other => commonIdColumns(first, other).length === 0)
    const merged = [...joined, row].reduce(mergedRow, first)
    kept = kept.filter(one => !joined.includes(one)).map(one => (one === first ? merged : one))
  }
  return [...kept, ...added]
}

/**
 * Merges a row that two feeds need. It gets the columns of both, and the larger of two numbers. Where other values
 * differ, the row with the largest number wins, since its feed takes most from the row.
 */
function mergedRow(earlier: EntityRow, later: EntityRow): EntityRow {
  const [deciding, other] = largestNumber(later) > largestNumber(earlier) ? [later, earlier] : [earlier, later]
  const columns = new Map(deciding.columns)
  for (const [name, column] of other.columns) {
    const own = columns.get(name)
    const isLarger = own?.number !== undefined && column.number !== undefined && column.number > own.number
    if (own === undefined || isLarger) columns.set(name, column)
  }
  return { table: earlier.table, columns }
}

const largestNumber = ({ columns }: EntityRow): number =>
  Math.max(0, ...[...columns.values()].map(({ number = 0 }) => number))

const commonIdColumns = (one: EntityRow, other: EntityRow): readonly string[] =>
  [...one.columns].flatMap(([name, { hasId }]) => (hasId && other.columns.get(name)?.hasId === true ? name : []))

function isSameRow(one: EntityRow, other: EntityRow): boolean {
  const common = commonIdColumns(one, other)
  const agree = common.every(name => one.columns.get(name)!.code === other.columns.get(name)!.code)
  return one.table === other.table && common.length > 0 && agree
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
