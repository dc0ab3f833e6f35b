/** The final state as rows of text, so that tables, documents, keys, records and calls are compared in one way. */
import { groupBy } from '../../base/group-by.ts'
import type { Sinks } from '../definition/sinks.ts'
import { idsIn, type Trace } from '../traces.ts'
import type { RunObservation } from './observation.ts'

/** By column. A field of JSON is a column such as `payload.cents`, and null is left out. */
export type Cells = ReadonlyMap<string, string>

export interface StateRow {
  readonly cells: Cells
  /** The steps whose ids it has. */
  readonly ids: readonly number[]
  readonly source: Trace
}

export type RunState = ReadonlyMap<string, readonly StateRow[]>

/** The items of a list share one column, such as `lines[].cents`. */
export const ITEM_SEPARATOR = ', '
const LONG_FRACTION = /^-?\d+\.\d{9,}$/
/** A sum of floating-point numbers depends on their order in its last digits. */
const SIGNIFICANT_DIGITS = 13

export function cellsOf({ row, fields }: Trace): Cells {
  const cells = new Map<string, string>()
  const add = (column: string, given: unknown): void => {
    const value = typeof given === 'string' ? parsed(given) : given
    if (value === null || value === undefined) return
    if (Array.isArray(value)) for (const item of value) add(`${column}[]`, item)
    else if (typeof value === 'object')
      for (const [name, inner] of Object.entries(value)) add(`${column}.${name}`, inner)
    else cells.set(column, (cells.has(column) ? cells.get(column) + ITEM_SEPARATOR : '') + rounded(String(value)))
  }
  for (const [column, value] of Object.entries(row ?? fields ?? {})) add(column, value)
  return cells
}

const rounded = (text: string): string =>
  LONG_FRACTION.test(text) ? String(Number(Number(text).toPrecision(SIGNIFICANT_DIGITS))) : text

function parsed(text: string): unknown {
  if (!text.startsWith('{') && !text.startsWith('[')) return text
  try {
    return JSON.parse(text)
  } catch {
    return text
  }
}

export function stateOf({ state, steps }: Pick<RunObservation, 'state' | 'steps'>, sinks: Sinks): RunState {
  const sent = new Set(steps.map(({ id }) => id))
  const rowOf = (source: Trace): StateRow => {
    const ids = [...idsIn(source.text)].filter(id => sent.has(id)).sort((a, b) => a - b)
    return { cells: cellsOf(source), ids, source }
  }
  const bySink = groupBy(state, ({ place }) => sinks.endpointOf(place))
  return new Map([...bySink].map(([sink, effects]) => [sink, lasting(effects).map(rowOf)]))
}

/** The last write that replaces a resource stays, and the first call with an idempotency key. */
function lasting(effects: readonly Trace[]): readonly Trace[] {
  const same = groupBy(effects, effect => effect.replaces ?? effect.idempotencyKey ?? effect)
  return [...same.values()].map(all => all.at(all[0]!.replaces === undefined ? 0 : -1)!)
}
