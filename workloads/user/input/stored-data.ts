/**
 * Writes the data of records as JSON, and reads it back. Plans store data and not bytes, so that a pin still works
 * after the schema of its topic has changed. The tags are part of the plan format.
 */
import { inspect, types } from 'node:util'
import { writtenJsonOf } from '../../../src/base/files/exact-json.ts'
import { encodeUtf8 } from '../../../src/base/text/utf8.ts'
import { masked } from '../../../src/base/secrets/secrets.ts'
import { isPlainObject } from '../../../src/base/kinds.ts'
import { isError } from '../../../src/base/runtime/built-ins.ts'

const TAGS: Readonly<Record<string, (text: string) => unknown>> = {
  $bytes: text => Buffer.from(text, 'base64'),
  $bigint: BigInt,
  $date: text => new Date(Number(text)),
  $number: Number,
}

function tagged(data: unknown): unknown {
  if (typeof data === 'bigint') return { $bigint: String(data) }
  if (typeof data === 'number' && (!Number.isFinite(data) || Object.is(data, -0))) return { $number: inspect(data) }
  if (typeof data !== 'object' || data === null) return data
  if (types.isUint8Array(data)) return { $bytes: Buffer.from(data).toString('base64') }
  if (types.isDate(data)) return { $date: String(data.getTime()) }
  if (Array.isArray(data)) return data.map(tagged)
  if ('toJSON' in data && typeof data.toJSON === 'function') return tagged(data.toJSON())
  // A second `$` tells a user's field from a tag.
  return Object.fromEntries(Object.entries(data).map(([name, one]) => [name.replace(/^\$/, '$$$$'), tagged(one)]))
}

function untagged(json: unknown): unknown {
  if (typeof json !== 'object' || json === null) return json
  if (Array.isArray(json)) return json.map(untagged)
  const entries = Object.entries(json)
  const [tag = '', text] = entries[0] ?? []
  if (Object.hasOwn(TAGS, tag)) return TAGS[tag]!(text as string)
  return Object.fromEntries(entries.map(([name, one]) => [name.replace(/^\$\$/, '$'), untagged(one)]))
}

/**
 * Names the first part of the data whose content JSON would lose. JSON keeps only enumerable fields, so it loses the
 * entries of a collection, the message of an error, and an instance of a class with nothing but private state.
 */
export function lostContentIn(data: unknown, path: string, parents: readonly unknown[] = []): string | undefined {
  if (typeof data !== 'object' || data === null || types.isTypedArray(data) || types.isDate(data)) return undefined
  if (parents.includes(data)) return `\`${path}\` contains itself`
  if ('toJSON' in data && typeof data.toJSON === 'function')
    return lostContentIn(data.toJSON(), path, [...parents, data])
  const isInstance = !Array.isArray(data) && !isPlainObject(data)
  if (isInstance && (Object.keys(data).length === 0 || types.isMap(data) || types.isSet(data) || isError(data)))
    return `\`${path}\` is an instance of ${data.constructor?.name}, whose content JSON would lose`
  for (const [name, one] of Object.entries(data)) {
    const lost = lostContentIn(one, path === '' ? name : `${path}.${name}`, [...parents, data])
    if (lost !== undefined) return lost
  }
  return undefined
}

/** @throws Error if a plan cannot store these generated parts */
export function refuseLostContent(parts: object): void {
  const lost = lostContentIn(parts, '')
  if (lost !== undefined) throw new Error(`${lost}; use a list or a plain object`)
}

export const storeData = (data: object): string => JSON.stringify(tagged(data))

export const loadData = <T extends object>(text: string): T => untagged(JSON.parse(text)) as T

const MAX_SHOWN_TEXT = 500

/** Data on one line, as a user would write it in a test. */
export const showData = (data: unknown): string =>
  inspect(masked(untagged(tagged(data))), {
    depth: null,
    maxStringLength: MAX_SHOWN_TEXT,
    breakLength: Infinity,
    compact: true,
    colors: false,
  })

/** JSON has no large integers, and its form of bytes shows no text. */
export const toJson = (data: unknown, shown: (bytes: Uint8Array) => unknown): string =>
  JSON.stringify(data, function (this: Record<string, unknown>, name, value: unknown) {
    if (types.isUint8Array(this[name])) return shown(this[name])
    if (typeof value !== 'bigint') return value
    return Number.isSafeInteger(Number(value)) ? Number(value) : String(value)
  })

/** Text and bytes as they are, all else as JSON. */
export function bytesOf(data: unknown): Uint8Array {
  if (types.isUint8Array(data)) return data
  if (typeof data === 'string') return encodeUtf8(data)
  return encodeUtf8(writtenJsonOf(data) ?? toJson(data, bytes => Buffer.from(bytes).toString('base64')))
}
