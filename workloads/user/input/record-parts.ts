/** The key, value and headers of a record, of which a definition gives each as data, a function or an arbitrary. */
import { types } from 'node:util'
import { rootOf } from '../../../src/base/seeded-random.ts'
import { chain, constant, generate, isArbitrary, map, type Shrinkable, tuple } from '../../../src/base/shrinkable.ts'
import { shownValue } from '../../../src/base/text/shown-value.ts'
import { bytesOf, loadData, refuseLostContent, showData, storeData } from './stored-data.ts'

/** A key or a value: text, bytes, or data that is sent as JSON or encoded by the topic's schema. */
export type RecordData = string | number | Uint8Array | object | null

/** Headers by name. One that is undefined is left out. */
export type RecordHeaders = Readonly<Record<string, string | number | Uint8Array | undefined>>

/** An arbitrary of fast-check, of any version from 3 on. */
export interface ArbitraryOf<T> {
  generate(random: never, biasFactor: never): { readonly value: T }
}

/** An arbitrary, or a function of a record's id and key that returns data or an arbitrary. */
export type Generated<T> = ArbitraryOf<T> | ((id: number, key: string | null) => T | ArbitraryOf<T>)

export interface RecordParts {
  readonly key?: RecordData
  readonly value?: RecordData
  readonly headers?: RecordHeaders
}

type GivenParts = { readonly [Part in keyof RecordParts]?: unknown }

export const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !types.isPromise(value)
const isScalar = (value: unknown): boolean => /string|number|bigint/.test(typeof value) || types.isUint8Array(value)
export const isData = (value: unknown): boolean =>
  isScalar(value) || (typeof value === 'object' && !types.isPromise(value))
export const isHeaders = (value: unknown): boolean =>
  isObject(value) && Object.values(value).every(one => one === undefined || isScalar(one))

/** Such an arbitrary would be sent as the JSON of its internals. */
export const containsArbitrary = (data: unknown): boolean =>
  isArbitrary(data) ||
  (typeof data === 'object' &&
    data !== null &&
    !ArrayBuffer.isView(data) &&
    !('toJSON' in data) &&
    Object.values(data).some(containsArbitrary))

export const NESTED_ARBITRARY = 'combine the fields into one arbitrary: fc.record({ id: fc.constant(id), n: fc.nat() })'

/** The data or the arbitrary behind a field of a definition. */
export const evaluate = (given: unknown, id: number, key: string | null): unknown =>
  typeof given === 'function' ? given(id, key) : given

/** Data as it is, or a value of an arbitrary. */
export const generatePart = (source: unknown, seed: string): Shrinkable<unknown> =>
  isArbitrary(source) ? generate(source, rootOf(seed).random) : constant(source)

/** The data of a field where no plan has stored any. It depends only on the arguments. */
export function samplePart<T>(given: unknown, id: number, key: string | null): T {
  const source = evaluate(given, id, key)
  if (!isArbitrary(source)) return source as T
  const { value } = generatePart(source, String(id))
  // A run gets generated data back from its plan, where all bytes are buffers.
  return containsArbitrary(value) || !isData(value) ? (value as T) : loadData<{ value: T }>(storeData({ value })).value
}

/** @throws Error if a generated part cannot be sent */
export function checkParts<T extends GivenParts>(parts: T): T & RecordParts {
  for (const [name, data] of Object.entries(parts)) {
    if (containsArbitrary(data)) throw new Error(`\`${name}\` has an arbitrary in a field; ${NESTED_ARBITRARY}`)
    if (name === 'headers' && !isHeaders(data)) throw new Error('`headers` must be texts, numbers or bytes by name')
    if (!isData(data)) throw new Error(`\`${name}\` is ${shownValue(data)}, not a text, bytes, an object or null`)
  }
  refuseLostContent(parts)
  return parts as T & RecordParts
}

export interface RecordToGenerate {
  readonly id: number
  /** The key of the plan, which `key` of the definition may replace. */
  readonly key: string | null
  readonly seed: string
  /** The key as the functions for value and headers get it. */
  textOfKey(key: RecordData): string | null
}

/**
 * Generates the parts that come from arbitraries. The other parts are left out: they follow from the definition at any
 * time, and may contain secrets that no token must have.
 */
export function generateRecord(given: GivenParts, record: RecordToGenerate): Shrinkable<RecordParts> {
  const { id, seed } = record
  const keys = given.key === undefined ? record.key : evaluate(given.key, id, record.key)
  return chain(generatePart(keys, `${seed}/key`), key => {
    const ofKey = isArbitrary(keys) ? checkParts({ key }) : {}
    const text = record.textOfKey(key as RecordData)
    const others = (['value', 'headers'] as const).flatMap(name => {
      const source = evaluate(given[name], id, text)
      return isArbitrary(source) ? [map(generatePart(source, `${seed}/${name}`), data => [name, data] as const)] : []
    })
    return map(tuple(others), entries => ({ ...ofKey, ...checkParts(Object.fromEntries(entries)) }))
  })
}

export const encodeHeaders = (headers: RecordHeaders): { readonly key: string; readonly value: Uint8Array }[] =>
  Object.entries(headers).flatMap(([key, value]) =>
    value === undefined ? [] : [{ key, value: Uint8Array.from(bytesOf(value)) }],
  )

export function describeRecord(topic: string, { key = null, value, headers }: RecordParts): string {
  const ofKey = key === null ? '' : `, key ${showData(key)}`
  const ofHeaders = headers === undefined ? '' : `, headers ${showData(headers)}`
  return `${topic}${ofKey}${ofHeaders}${value === undefined ? '' : `: ${showData(value)}`}`
}
