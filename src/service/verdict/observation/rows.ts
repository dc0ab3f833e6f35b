/**
 * Converts the final state of a run to rows of text, so that the comparison with a run without faults can treat tables,
 * documents, Redis keys, records and HTTP calls in one way.
 */
import { replacedCalls } from './call-effects.ts'
import { groupBy } from '../../../base/group-by.ts'
import { isWithin, type Sink, type Sinks } from '../../definition/sinks.ts'
import { idsIn, type SideEffect, withoutIds } from '../../side-effects.ts'
import type { RunObservation, ObservedStep } from './observation.ts'
import { entityStepsIn } from './entity-effects.ts'

/** The values of a row by column. A JSON field becomes a column such as `payload.cents`, and nulls are left out. */
export type Cells = ReadonlyMap<string, string>

export interface StateRow {
  readonly cells: Cells
  /** The ids of the input records and requests (steps) that occur in the row. */
  readonly ids: readonly number[]
  /** The steps without an id of their own whose entities occur in the row. */
  readonly unnamed?: readonly ObservedStep[]
  readonly source: SideEffect
  /** In a topic with at-least-once delivery, the later records that equal this one. */
  readonly copies?: readonly StateRow[]
  /** Where the last of these equal records stands among all records of that topic. */
  readonly lastPosition?: number
}

export type RowsBySink = ReadonlyMap<string, readonly StateRow[]>

/** The items of a list share one column, such as `lines[].cents`. */
export const ITEM_SEPARATOR = ', '
const LONG_FRACTION = /^-?\d+\.\d{9,}$/
/** A sum of floating-point numbers depends on their order in its last digits. */
const SIGNIFICANT_DIGITS = 13

export function cellsOf({ row, fields }: SideEffect): Cells {
  const cells = new Map<string, string>()
  const put = (column: string, text: string) =>
    cells.set(column, (cells.has(column) ? cells.get(column) + ITEM_SEPARATOR : '') + text)
  const add = (column: string, given: unknown): void => {
    const value = typeof given === 'string' ? parsed(given) : given
    if (value === null || value === undefined) return
    if (typeof value === 'object' && Object.keys(value).length === 0) put(column, JSON.stringify(value))
    else if (Array.isArray(value)) for (const item of value) add(`${column}[]`, item)
    else if (typeof value === 'object')
      for (const [name, inner] of Object.entries(value)) add(`${column}.${name}`, inner)
    else put(column, rounded(String(value)))
  }
  for (const [column, value] of Object.entries(row ?? fields ?? {})) add(column, value)
  return cells
}

/** The values in a step's record or request, in the form that they would have in cells. */
export function inputCells({ record, request }: ObservedStep): Cells {
  const value = record?.value ?? request?.body
  return cellsOf({ sink: '', text: '', fields: { value } })
}

export const inputFields = (step: ObservedStep): readonly string[] => [...inputCells(step).values()]

export const cellsWithout = (effect: SideEffect, ignore: readonly string[]): Cells =>
  new Map([...cellsOf(effect)].filter(([column]) => !ignore.some(name => isWithin(column, name))))

/** Returns a text that is equal for a record and its duplicates. It includes fields that vary by run, such as UUIDs. */
export const contentOf = (effect: SideEffect, ignore: readonly string[]): string =>
  JSON.stringify([...cellsWithout(effect, ignore)].sort(([a], [b]) => (a < b ? -1 : 1)))

const rounded = (text: string): string =>
  LONG_FRACTION.test(text) ? String(Number(Number(text).toPrecision(SIGNIFICANT_DIGITS))) : text

/** Quotes long integers before parsing, because a JavaScript number would round them. */
const withExactIntegers = (json: string): string =>
  json.replace(/"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g, token => (/^-?\d{16,}$/.test(token) ? `"${token}"` : token))

function parsed(text: string): unknown {
  if (!text.startsWith('{') && !text.startsWith('[')) return text
  try {
    return JSON.parse(/\d{16}/.test(text) ? withExactIntegers(text) : text)
  } catch {
    return text
  }
}

/**
 * Splits a row into one row for each item of its lists, or else for each line of a text, as in a file of JSON Lines or
 * CSV. An item must name a step or its entity, and have further fields.
 */
export function itemsOf({ source, ids, unnamed = [] }: StateRow): readonly StateRow[] {
  const unnamedIn = entityStepsIn(unnamed)
  const search = (column: string, given: unknown, isItem: boolean): readonly StateRow[] => {
    const value = typeof given === 'string' ? parsed(given) : given
    if (typeof value !== 'object' || value === null) return []
    if (Array.isArray(value)) return value.flatMap(item => search(`${column}[]`, item, true))
    if (!isItem) return Object.entries(value).flatMap(([name, inner]) => search(`${column}.${name}`, inner, false))
    const text = JSON.stringify(value)
    const own = idsIn(text)
    const cells = cellsOf({ ...source, row: { [column]: value } })
    const named = ids.filter(id => own.has(id))
    const isOfStep = named.length > 0 || unnamedIn({ text }).length > 0
    return isOfStep && cells.size > 1 ? [{ cells, ids: named, source: { ...source, key: [] } }] : []
  }
  const columns = Object.entries(source.row ?? source.fields ?? {})
  const items = columns.flatMap(([column, value]) => search(column, value, false))
  if (items.length > 0) return items
  // The name of a file may have an id too, but its content has at least as many, and is longer.
  const [[column, text] = ['', '']] = columns
    .flatMap(([name, value]) => (typeof value === 'string' && name !== 'path' ? [[name, value] as const] : []))
    .sort(([, a], [, b]) => idsIn(b).size - idsIn(a).size || b.length - a.length)
  const lines = text.split(/\r?\n/).flatMap((line): readonly StateRow[] => {
    if (parsed(line) !== line) return search(column, line, true)
    const named = ids.filter(id => idsIn(line).has(id))
    if (named.length === 0 || withoutIds(line) === '{id}') return []
    return [{ cells: new Map([[column, line]]), ids: named, source: { ...source, key: [] } }]
  })
  // A line with several ids is itself a batch.
  return lines.some(line => line.ids.length > 1) ? [] : lines
}

export function stateOf({ state, steps }: Pick<RunObservation, 'state' | 'steps'>, sinks: Sinks): RowsBySink {
  const sent = new Set(steps.map(({ id }) => id))
  const unnamedIn = entityStepsIn(steps.filter(({ isUnnamed }) => isUnnamed))
  const rowOf = (source: SideEffect): StateRow => {
    const ids = [...idsIn(source.text)].filter(id => sent.has(id)).sort((a, b) => a - b)
    return { cells: cellsOf(source), ids, unnamed: unnamedIn(source), source }
  }
  const replaced = replacedCalls(state)
  const bySink = groupBy(
    state.filter(effect => !replaced.has(effect)),
    ({ sink }) => sinks.endpointOf(sink),
  )
  return new Map([...bySink].map(([sink, all]) => [sink, withoutCopies(lasting(all).map(rowOf), sinks.of(sink))]))
}

/** Merges duplicates in an at-least-once sink. Equal records of no known step may be different events, and stay. */
function withoutCopies(rows: readonly StateRow[], { delivery, ignore }: Sink): readonly StateRow[] {
  if (delivery !== 'at-least-once') return rows
  const isOfStep = ({ ids, unnamed = [] }: StateRow): boolean => ids.length + unnamed.length > 0
  const same = groupBy(rows, row => (isOfStep(row) ? `${row.ids} ${contentOf(row.source, ignore)}` : row))
  const positions = new Map(rows.map((row, at) => [row, at]))
  return [...same.values()].map(all => ({
    ...all[0]!,
    copies: all.slice(1),
    lastPosition: positions.get(all.at(-1)!)!,
  }))
}

/** Keeps only the last of the writes that replace one resource, and the first of the calls with one idempotency key. */
function lasting(effects: readonly SideEffect[]): readonly SideEffect[] {
  const same = groupBy(effects, effect => effect.replaces ?? effect.idempotencyKey ?? effect)
  return [...same.values()].map(all => all.at(all[0]!.replaces === undefined ? 0 : -1)!)
}
