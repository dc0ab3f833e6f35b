/**
 * What services leave outside themselves: records, rows of databases and calls to other systems. The default check
 * looks for the ids of the fed records in it.
 */
import { parse, unescape } from 'node:querystring'
import { partitionName } from '../base/partition-name.ts'
import type { ConsumerRecord } from '../kafka/client/completed-fetch.ts'
import { OutsideKey } from '../../workloads/outside.ts'
import { encodedIds, isText, mayHideIds, possibleIds, textOfBytes } from './feeds/encoded-ids.ts'
import type { HttpRequest } from './runtime/runtime.ts'
import type { Micros } from '../base/time.ts'
import { IDEMPOTENCY_HEADER } from '../base/idempotency-header.ts'

/**
 * The id in the value of a record is this plus the id of its send: seven digits, which rarely stand there by
 * coincidence.
 */
export const FIRST_ID = 1_000_000
const IDS = /(?<!\d)1\d{6}(?!\d)/g

/** The ids that a text carries, each once. */
export const idsIn = (text: string): ReadonlySet<number> => new Set((text.match(IDS) ?? []).map(Number))

export const withoutIds = (text: string): string => text.replaceAll(IDS, '{id}')

export interface Trace {
  /** Where it is: `topic copies`, `table bills` or `POST https://example.com/bills`. */
  readonly place: string
  /** All that it holds, as text: a record's key, value and headers, a row's columns, or a call's address and body. */
  readonly text: string
  /** Which one of its place it is, such as `copies-0 at offset 3`. */
  readonly name?: string
  /** Its parts that are not text, for `withEncodedIds`. */
  readonly bytes?: readonly Uint8Array[]
  /** Of a call: another one with this key has no effect of its own. */
  readonly idempotencyKey?: string
  /** It is a call that a program of the trial has got. */
  readonly isInternal?: boolean
  /** Of a row its columns, with bytes in hexadecimal. */
  readonly row?: Readonly<Record<string, unknown>>
  /** The columns of the row's primary key. */
  readonly key?: readonly string[]
  /**
   * Columns that the database may number itself, in a way that `skipGeneratedKeys` cannot vary. Each has the table
   * whose key it is, or to whose key it refers.
   */
  readonly generated?: Readonly<Record<string, string>>
  /** The machine that has the row in a file of its own. */
  readonly host?: string
  /** The contents of a record or a call, as the state comparison reads them. */
  readonly fields?: Readonly<Record<string, unknown>>
  /** It replaces earlier side effects with this value: the URL of a PUT, or a key in a compacted topic. */
  readonly replaces?: string
  /** The `topic-partition` and offset of a record. */
  readonly position?: { readonly partition: string; readonly offset: number }
  /** When a host accepted the call. */
  readonly time?: Micros
  /** Present if it is a change of a seeded row: its table, and the column unless the row was deleted. */
  readonly seeded?: { readonly sink: string; readonly column?: string }
}

/** Of a row, a document or a key. Their order among the side effects says nothing. */
export const isStored = (place: string): boolean => /^(?:table|collection|key) /.test(place)

/** All that the services of a trial have left. Each part that keeps something adds it, at the latest in the drain. */
export const TRACES = new OutsideKey<Trace[]>('service-traces', () => [])

type RecordParts = Pick<ConsumerRecord, 'key' | 'value' | 'headers'>

const partsOf = ({ key, value, headers }: RecordParts): readonly Uint8Array[] =>
  [key, value, ...headers.map(header => header.value)].map(bytes => bytes ?? new Uint8Array())

/** The ids that a record may carry, in any encoding. Some may be coincidence. */
export const possibleIdsOf = (record: RecordParts): ReadonlySet<number> =>
  new Set(partsOf(record).flatMap(bytes => [...idsIn(textOfBytes(bytes)), ...possibleIds(bytes)]))

const hexOf = (bytes: Uint8Array): string => `\\x${Buffer.from(bytes).toString('hex')}`

const contentOf = (bytes: Uint8Array | null): string | null =>
  bytes === null ? null : isText(bytes) ? textOfBytes(bytes) : hexOf(bytes)

function binary(parts: readonly Uint8Array[]): Pick<Trace, 'bytes'> {
  const bytes = parts.filter(mayHideIds)
  return bytes.length === 0 ? {} : { bytes }
}

/** @param decoded key and value as their schemas read them */
export function traceOf(record: ConsumerRecord, decoded: readonly (string | undefined)[] = []): Trace {
  const [partition, { offset }] = [partitionName(record.topic, record.partition), record]
  const name = `${partition} at offset ${offset}`
  return { ...traceOfSent(`topic ${record.topic}`, record, decoded), name, position: { partition, offset } }
}

/** Of a record whose offset is not known. */
export function traceOfSent(place: string, record: RecordParts, decoded: readonly (string | undefined)[] = []): Trace {
  const parts = partsOf(record)
  const [key, value] = [record.key, record.value].map((bytes, at) => decoded[at] ?? contentOf(bytes))
  const headers = Object.fromEntries(record.headers.map(header => [header.key, contentOf(header.value)]))
  return {
    place,
    text: parts.map((bytes, at) => decoded[at] ?? textOfBytes(bytes)).join(' '),
    fields: { key, value, headers: record.headers.length === 0 ? null : headers },
    ...binary(parts),
  }
}

/** In `%221000001%22` or `%201000001` the digits of the escape would hide the id. */
export const withIdsUnescaped = (text: string): string =>
  text.replace(/%[\da-f]\d(?=1\d{6}(?!\d))/gi, code => unescape(code))

/** PUT and DELETE are idempotent by themselves (RFC 9110), so the same request again changes nothing. */
function idempotencyOf({ method, url, headers, body }: HttpRequest): Pick<Trace, 'idempotencyKey' | 'replaces'> {
  const name = Object.keys(headers).find(one => IDEMPOTENCY_HEADER.test(one))
  if (name !== undefined) return { idempotencyKey: String(headers[name]) }
  return method === 'PUT' || method === 'DELETE' ? { idempotencyKey: `${url} ${body}`, replaces: url } : {}
}

/** Headers are left out: they hold credentials, trace ids and counts of retries. */
function fieldsOfCall({ url, headers, body, bytes }: HttpRequest): NonNullable<Trace['fields']> {
  const [address = '', query = ''] = url.split(/\?(.*)/s)
  const isForm = String(headers['content-type']).startsWith('application/x-www-form-urlencoded') && !/^[{[]/.test(body)
  return {
    path: `/${address.split('/').slice(3).join('/')}`,
    query: query === '' ? null : parse(query),
    body: isForm ? parse(body) : bytes === undefined || isText(bytes) ? body : hexOf(bytes),
  }
}

/** The path without its ids and the query, so that calls for several records have the same place. */
export function traceOfCall(call: HttpRequest): Trace {
  const { method, url, headers, body, bytes } = call
  const path = withoutIds(withIdsUnescaped(url.replace(/\?.*/s, '')))
  return {
    place: `${method} ${path}`,
    text: withIdsUnescaped(`${url} ${JSON.stringify(headers)} ${body}`),
    name: `${method} ${url}`,
    fields: fieldsOfCall(call),
    ...idempotencyOf(call),
    ...binary(bytes === undefined ? [] : [bytes]),
  }
}

export function traceOfRow(place: string, columns: Readonly<Record<string, unknown>>): Trace {
  const withBytesAs = (shown: (bytes: Uint8Array) => string) =>
    Object.fromEntries(
      Object.entries(columns).map(([name, one]) => [name, one instanceof Uint8Array ? shown(one) : one]),
    )
  return {
    place,
    text: JSON.stringify(withBytesAs(textOfBytes)),
    row: withBytesAs(hexOf),
    ...binary(Object.values(columns).filter(one => one instanceof Uint8Array)),
  }
}

/** Adds the ids that stand in bytes, such as varints, to the texts that show none of the `known` ones. */
export function withEncodedIds(traces: readonly Trace[], known: ReadonlySet<number>): readonly Trace[] {
  const opaque = traces.filter(({ bytes, text }) => bytes !== undefined && ![...idsIn(text)].some(id => known.has(id)))
  const found = new Map<Trace, readonly number[]>()
  for (const place of new Set(opaque.map(trace => trace.place))) {
    const own = opaque.filter(trace => trace.place === place)
    const ids = encodedIds(
      own.map(({ bytes }) => bytes!),
      known,
    )
    for (const [at, trace] of own.entries()) if (ids[at]!.length > 0) found.set(trace, ids[at]!)
  }
  return traces.map(trace => (found.has(trace) ? { ...trace, text: `${found.get(trace)} in ${trace.text}` } : trace))
}
