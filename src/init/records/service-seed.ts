/** Writes the `seed` of the service: the rows without anything of a record, and the rows that records share. */
import type { Draft } from '../draft.ts'
import { type EntityRowCode, FeedCode, type RowCode, seedCode } from './feed-code.ts'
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
  const shared = ofFeeds.reduce(mergedRows, [])
  if (common.length + shared.length === 0) return draft
  const seed = seedCode(tablesInOrder([common, ...ofFeeds]), common, shared)
  return { ...draft, seededKinds, fields: { ...draft.fields, seed } }
}

/** If two feeds need the same row, it must be large enough for the feed that takes most from it. */
function mergedRows(earlier: readonly EntityRowCode[], later: readonly EntityRowCode[]): readonly EntityRowCode[] {
  const kept = earlier.map(
    row => later.find(one => isSameRow(one, row) && one.largestNumber > row.largestNumber) ?? row,
  )
  return [...kept, ...later.filter(row => !earlier.some(one => isSameRow(one, row)))]
}

function isSameRow(one: EntityRowCode, other: EntityRowCode): boolean {
  const common = [...one.idColumns].filter(([name]) => other.idColumns.has(name))
  const agree = common.every(([name, code]) => other.idColumns.get(name) === code)
  return one.table === other.table && common.length > 0 && agree
}

/** Each list has parents before their children, and so has the result. */
function tablesInOrder(lists: readonly (readonly RowCode[])[]): readonly string[] {
  const ordered: string[] = []
  for (const tables of lists.map(rows => [...new Set(rows.map(({ table }) => table))]))
    for (const [at, table] of tables.entries()) {
      if (ordered.includes(table)) continue
      const firstChild = ordered.findIndex(other => tables.includes(other, at))
      ordered.splice(firstChild < 0 ? ordered.length : firstChild, 0, table)
    }
  return ordered
}
