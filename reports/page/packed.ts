/**
 * Encodes the data that is embedded in the HTML report. `pack` turns it into columnar JSON, which is much smaller and
 * parses faster than a list of objects, and `unpack.ts` reverses that. The report stores it gzipped, in base64:
 *
 * - `<script type="text/plain" id="data">` holds `PageContents`.
 * - `<script type="text/plain" id="bodies">` holds the bodies of messages, unpacked on demand. Each line is a list of
 *   the bodies of `BODIES_PER_LINE` messages, '' for a body that was left out. The line is empty when all were.
 *
 * Every array becomes an array that begins with its form, one of the numbers below. Objects stay as they are.
 */

export const BODIES_PER_LINE = 256

/** This form lists the items one by one. */
const LIST = 0
/** This form stores each integer as its difference from the previous one. */
export const DIFFERENCES = 1
/** This form is like `DIFFERENCES`, but for a typed array, which `unpack` returns as a Float64Array. */
export const TYPED = 2
/** This form is a dictionary encoding: an array of the distinct items, then the index of each item in it. */
export const REPEATED = 3
/** This form stores objects by column: an array of their common keys, then an array of values for each key. */
export const OBJECTS = 4
/** This form stores rows of equal length by column, with an array of values for each position. */
export const ROWS = 5

export type Packed = string | number | boolean | null | readonly Packed[] | { readonly [key: string]: Packed }

/** Below this magnitude, the difference of two integers is exact. */
const MAX = 2 ** 52

export function pack(value: unknown): Packed {
  if (Array.isArray(value)) return packArray(value)
  if (ArrayBuffer.isView(value)) {
    const numbers = Array.from(value as unknown as ArrayLike<number>)
    if (!areWhole(numbers)) throw new Error('a typed array of the HTML report must hold whole numbers')
    return [TYPED, ...differences(numbers)]
  }
  if (typeof value !== 'object' || value === null) return value as Packed
  const entries = Object.entries(value).filter(([, item]) => item !== undefined)
  return Object.fromEntries(entries.map(([key, item]) => [key, pack(item)]))
}

function packArray(items: readonly unknown[]): Packed {
  if (items.length > 1) {
    if (areWhole(items)) return [DIFFERENCES, ...differences(items)]
    const packed = packRepeated(items) ?? packObjects(items) ?? packRows(items)
    if (packed !== null) return packed
  }
  return [LIST, ...items.map(pack)]
}

const areWhole = (items: readonly unknown[]): items is number[] =>
  items.every(item => Number.isInteger(item) && Math.abs(item as number) < MAX)

function differences(numbers: readonly number[]): number[] {
  let last = 0
  return numbers.map(number => {
    const difference = number - last
    last = number
    return difference
  })
}

/** Packs strings, nulls and lists of strings if at most about half are distinct. Otherwise it returns null. */
function packRepeated(items: readonly unknown[]): Packed | null {
  const indices = new Map<string, number>()
  const distinct: unknown[] = []
  const chosen: number[] = []
  for (const item of items) {
    const isText = item === null || typeof item === 'string'
    if (!isText && !(Array.isArray(item) && item.every(part => typeof part === 'string'))) return null
    const key = JSON.stringify(item)
    let index = indices.get(key)
    if (index === undefined) {
      index = distinct.length
      if (index >= items.length / 2) return null
      indices.set(key, index)
      distinct.push(item)
    }
    chosen.push(index)
  }
  return [REPEATED, [LIST, ...distinct.map(pack)], packArray(chosen)]
}

/** @returns null when the items are not objects with the same keys */
function packObjects(items: readonly unknown[]): Packed | null {
  const isObject = (item: unknown): item is Record<string, unknown> =>
    typeof item === 'object' && item !== null && !Array.isArray(item) && !ArrayBuffer.isView(item)
  if (!items.every(isObject)) return null
  const keys = Object.keys(items[0]!)
  // Assigning to `__proto__` would set the prototype of the unpacked object.
  if (keys.length === 0 || keys.includes('__proto__')) return null
  const name = keys.join('\n')
  if (!items.every(item => Object.keys(item).join('\n') === name)) return null
  const columns = keys.map(key => items.map(item => item[key]))
  if (columns.some(column => column.includes(undefined))) return null
  return [OBJECTS, keys, ...columns.map(packArray)]
}

/** @returns null when the items are not arrays of equal length */
function packRows(items: readonly unknown[]): Packed | null {
  if (!items.every(item => Array.isArray(item))) return null
  const rows = items as readonly (readonly unknown[])[]
  const width = rows[0]!.length
  if (width === 0 || rows.some(row => row.length !== width)) return null
  return [ROWS, ...rows[0]!.map((_, position) => packArray(rows.map(row => row[position])))]
}
