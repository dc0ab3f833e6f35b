/** Converts values between JavaScript and SQLite's C API. */
import type { Wasm } from './wasm.ts'

/** A bigint is an INTEGER, a number is a REAL. */
export type Value = bigint | number | string | Uint8Array | null

const INTEGER = 1
const FLOAT = 2
const TEXT = 3
const BLOB = 4
/** SQLITE_TRANSIENT tells SQLite to copy the bytes. */
const TRANSIENT = -1

/** Reads a column of a statement, or an argument of a function. */
export function readValue(wasm: Wasm, of: 'column' | 'value', ...place: number[]): Value {
  const type = wasm.call(`${of}_type`, ...place)
  if (type === INTEGER) return wasm.callBig(`${of}_int64`, ...place)
  if (type === FLOAT) return wasm.call(`${of}_double`, ...place)
  if (type !== TEXT && type !== BLOB) return null
  const start = wasm.call(type === TEXT ? `${of}_text` : `${of}_blob`, ...place)
  const end = start + wasm.call(`${of}_bytes`, ...place)
  return type === TEXT ? wasm.heap.toString('utf8', start, end) : new Uint8Array(wasm.heap.subarray(start, end))
}

/** Writes a parameter of a statement, or the result of a function. @returns the result code of a `bind` */
export function writeValue(wasm: Wasm, to: 'bind' | 'result', value: Value, ...place: number[]): number {
  if (value === null) return wasm.call(`${to}_null`, ...place)
  if (typeof value === 'bigint') return wasm.call(`${to}_int64`, ...place, value)
  if (typeof value === 'number') return wasm.call(`${to}_double`, ...place, value)
  const name = typeof value === 'string' ? `${to}_text` : `${to}_blob`
  return wasm.lend(value, (address, length) => wasm.call(name, ...place, address, length, TRANSIENT))
}

/** Returns the value if SQLite has a type for it, and otherwise undefined. */
export function asValue(given: unknown): Value | undefined {
  if (given === null || typeof given === 'number' || typeof given === 'string' || typeof given === 'bigint')
    return given
  return ArrayBuffer.isView(given) ? new Uint8Array(given.buffer, given.byteOffset, given.byteLength) : undefined
}

export const isTooBig = (value: unknown): boolean => typeof value === 'bigint' && BigInt.asIntN(64, value) !== value

/** Converts integers to numbers, and blobs to buffers. */
export function plainValue(value: Value): number | string | Buffer | null {
  if (typeof value === 'bigint') return Number(value)
  return value instanceof Uint8Array ? Buffer.from(value.buffer, value.byteOffset, value.length) : value
}

/** Formats a value as an SQL literal. */
export function literalOf(value: Value): string {
  if (value === null) return 'NULL'
  if (typeof value === 'string') return `'${value.replaceAll("'", "''")}'`
  if (value instanceof Uint8Array) return `x'${Buffer.from(value).toString('hex')}'`
  return typeof value === 'number' && /^-?\d+$/.test(String(value)) ? `${value}.0` : String(value)
}

export const rowOf = <T>(names: readonly string[], values: readonly T[]): Record<string, T> =>
  Object.fromEntries(names.map((name, index) => [name, values[index]!]))
