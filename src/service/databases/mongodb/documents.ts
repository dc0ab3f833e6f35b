/** Converts MongoDB documents between BSON, the values that users write in seeds and checks, and text for reports. */
import { createRequire } from 'node:module'
import { isPlainObject } from '../../../base/kinds.ts'
import { isDate } from '../../../base/runtime/built-ins.ts'
import type * as Bson from 'bson'

/** Numbers keep their BSON wrapper types, so read them with `Number`. */
export type Document = Bson.Document

let loaded: typeof Bson | undefined
/** Loads the package `bson` on first use, so that trials without MongoDB start faster. */
export const bson = (): typeof Bson => (loaded ??= createRequire(import.meta.url)('bson') as typeof Bson)

export const isDocument = (value: unknown): value is Document => isPlainObject(value)

export const mapFields = (document: Document, map: (value: unknown, name: string) => unknown): Document =>
  Object.fromEntries(Object.entries(document).map(([name, value]) => [name, map(value, name)]))

/** Builds a deterministic ObjectId. The letters in the middle keep its digits from looking like a record's id. */
export const objectIdOf = (ms: number, count: number): Bson.ObjectId =>
  new (bson().ObjectId)(`${hex(Math.floor(ms / 1_000), 8)}fefefefefe${hex(count, 6)}`)

export const hex = (value: number, digits: number): string => value.toString(16).padStart(digits, '0')

const EXTENDED = /^\$(?:oid|date|uuid|binary|number(?:Int|Long|Double|Decimal)|regularExpression|timestamp)$/

/** Converts a user's seed or filter, which may hold Extended JSON, or the classes of another version of `bson`. */
export function fromUser(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(fromUser)
  if (!isDocument(value)) {
    const extended: unknown = (value as { toExtendedJSON?(): unknown } | null | undefined)?.toExtendedJSON?.()
    return extended === undefined ? value : fromUser(extended)
  }
  if (EXTENDED.test(Object.keys(value)[0] ?? '')) return bson().EJSON.deserialize(value, { relaxed: false })
  return mapFields(Object.fromEntries(Object.entries(value).filter(([, one]) => one !== undefined)), fromUser)
}

/** Converts BSON values to JSON values, except that binary data become a `Uint8Array`. */
export function plain(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(plain)
  if (isDocument(value)) return mapFields(value, plain)
  if (typeof value !== 'object' || value === null) return value ?? null
  if (isDate(value)) return value.toJSON()
  const { Binary, BSONRegExp, Double, EJSON, Int32, Long, ObjectId, Decimal128, UUID } = bson()
  if (value instanceof Int32 || value instanceof Double) return value.value
  if (value instanceof Long) return Number.isSafeInteger(value.toNumber()) ? value.toNumber() : String(value)
  if (value instanceof ObjectId || value instanceof Decimal128 || value instanceof UUID) return value.toString()
  if (value instanceof BSONRegExp) return `/${value.pattern}/${value.options}`
  return value instanceof Binary ? Uint8Array.from(value.value()) : EJSON.serialize(value)
}

/** Formats a value as MongoDB's shell does. */
export function shown(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(shown).join(', ')}]`
  if (value instanceof bson().ObjectId) return `ObjectId('${value.toHexString()}')`
  if (!isDocument(value)) {
    const one = plain(value)
    return JSON.stringify(one instanceof Uint8Array ? Buffer.from(one).toString('latin1') : one)
  }
  return `{${Object.entries(value)
    .map(([name, one]) => `${name}: ${shown(one)}`)
    .join(', ')}}`
}
