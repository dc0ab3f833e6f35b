/**
 * Proposes, for `trial init`, feeds in which several records update the same database row, such as one account. A
 * service that runs as a real process needs this in its config, because its experiments do not vary the input.
 */
import { cellsOf } from '../../service/observation/rows.ts'
import { tableOf } from '../../service/row-writes.ts'
import { idsIn, type SideEffect } from '../../service/side-effects.ts'
import type { DraftFeed, Observed } from '../draft.ts'
import { dividedRows, isInTable, type SharedFields } from '../records/entity-rows.ts'
import { LARGE_SUPPLY } from '../records/quantities.ts'
import { leavesOf, type RecordPlan } from '../records/record-plan.ts'
import {
  type Change,
  changed,
  constant,
  type Field,
  fieldsOf,
  isBelow,
  isSame,
  leafValue,
  nameOf,
  type Path,
} from '../records/shape.ts'

/** The number of fields to try is limited because each costs a run. */
const MAX_SELECTORS = 3
/** This limit fits into a 32-bit integer. */
const MAX_SUPPLY = 1_000_000_000

export type SharingPlan = RecordPlan & { readonly shared: SharedFields }

/** Yields plans with shared rows, the most likely first. Each comes with a phrase that describes it to the user. */
export function* sharingPlans(feed: DraftFeed, observed: Observed): Iterable<readonly [SharingPlan, string]> {
  if (feed.records!.shared !== undefined) return
  for (const shared of selectorsOf(feed, observed).slice(0, MAX_SELECTORS)) {
    const plan = { ...feed.records!, shared }
    const supplied = withSupplies(plan, observed)
    if (supplied !== undefined) yield [supplied, ', with larger numbers in its rows']
    yield [plan, '']
  }
}

/** Finds the fields whose values are keys of updated rows, provided that another field still tells records apart. */
function selectorsOf(feed: DraftFeed, { records, updated, state }: Observed): readonly SharedFields[] {
  const carriers = leavesOf(feed).filter(([, { is }]) => is === 'id' || is === 'text')
  const fields = carriers.filter(([path]) => isBelow(path, 'value'))
  const ids = records.flatMap(({ topic, id }) => (topic === feed.topic ? id : []))
  const plain = (name: string): string => name.replace(/[^a-z]/gi, '').toLowerCase()
  const found = fields.flatMap(([path, field]) => {
    const values = new Set(ids.map(id => String(leafValue(field, id))))
    const rows = state.filter(row => updated.has(tableOf(row.place) ?? '') && keysOf(row, values).length > 0)
    // All numeric ids of a record are equal, so within its value only the copy of a string can be recognised.
    const isCopy = ([other, one]: readonly [Path, Field]): boolean =>
      other === path || (isSame(one, field) && (field.is === 'text' || !isBelow(other, 'value')))
    const paths = [...new Set([path, ...carriers.filter(isCopy).map(([other]) => other)])]
    if (fields.every(([other]) => paths.includes(other))) return []
    return [...new Map(rows.map(row => [tableOf(row.place)!, row]))].map(([table, row]) => {
      const names = [table, ...keysOf(row, values)].map(plain).join(' ')
      return { paths, table, isNamed: names.includes(plain(nameOf(path)).replace(/(?<=.)id$/, '')) }
    })
  })
  return found.toSorted((a, b) => Number(b.isNamed) - Number(a.isNamed)).map(({ paths, table }) => ({ paths, table }))
}

/** Returns the columns of a row that hold one of these values. */
const keysOf = ({ row = {} }: SideEffect, values: ReadonlySet<string>): readonly string[] =>
  Object.keys(row).filter(column => values.has(String(row[column])))

/**
 * Raises the seeded numbers that records have lowered, such as a stock. All records take from a shared row, and once it
 * has run out, the service would refuse the rest. Returns undefined if no number is too small.
 */
function withSupplies(plan: SharingPlan, { state }: Observed): SharingPlan | undefined {
  const raised = plan.kinds.map(({ shape, rows }) =>
    dividedRows(shape, rows, plan.shared).ofEntity.flatMap(row =>
      fieldsOf(shape, row.path).flatMap(([column, path]): readonly Change[] => {
        const field = shape.get(path)!
        if (field.is !== 'constant' || typeof field.value !== 'number') return []
        const seeded = field.value
        const ends = state.flatMap(one => (isInTable(row, tableOf(one.place) ?? '') ? (one.row?.[column] ?? []) : []))
        const taken = Math.max(0, ...ends.map(end => seeded - Number(end)))
        const needed = Math.min(Math.ceil(taken) * LARGE_SUPPLY, MAX_SUPPLY)
        return needed > seeded ? [[path, constant(needed)]] : []
      }),
    ),
  )
  if (raised.flat().length === 0) return undefined
  return { ...plan, kinds: plan.kinds.map((kind, at) => ({ ...kind, shape: changed(kind.shape, raised[at]!) })) }
}

/**
 * Returns whether the shared rows accumulate the effects of several records. If each record only overwrites them, a
 * later record would hide the loss of an earlier one.
 */
export function accumulates(table: string, now: Observed, before: Observed): boolean {
  const cellsIn = ({ state }: Observed) =>
    state.flatMap(row => {
      const isOwn = (column: string): boolean => row.key?.includes(column) !== true && !row.generated?.[column]
      return tableOf(row.place) === table ? [...cellsOf(row)].filter(([column]) => isOwn(column)) : []
    })
  const earlier = cellsIn(before)
  return cellsIn(now).some(([column, value]) => {
    const single = earlier.flatMap(([other, one]) => (other === column && idsIn(one).size === 0 ? Number(one) : []))
    const isOutside = single.length > 0 && (Number(value) < Math.min(...single) || Number(value) > Math.max(...single))
    return isOutside || idsIn(value).size > 1
  })
}
