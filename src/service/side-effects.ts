/**
 * Represents the side effects of services (records, database rows and HTTP calls) in one form, called `SideEffect`.
 * Each input record carries a unique id, and the default check looks for these ids in the side effects to find lost and
 * duplicated work.
 */
import { parse, unescape } from 'node:querystring'
import type { LoggedRecord } from '../../workloads/user/scripts/finished-trial.ts'
import { partitionName } from '../base/names/partition-name.ts'
import type { ConsumerRecord } from '../kafka/client/completed-fetch.ts'
import { encodedIds, isText, mayHideIds, possibleIds, textOfBytes } from './definition/feeds/encoded-ids.ts'
import { serializedNumber } from './definition/feeds/serialized-numbers.ts'
import { unpacked } from './hosting/packed-body.ts'
import type { HttpRequest } from './hosting/runtime.ts'
import type { TracePosition } from './record/writes.ts'
import type { Micros } from '../base/time.ts'
import { IDEMPOTENCY_HEADER } from '../base/names/idempotency-header.ts'
import { RECORD_IDS, ID_DIGITS } from '../base/names/record-ids.ts'

/** The id in an input record is this number plus the id of its send operation. */
export const FIRST_ID = 1_000_000

/** The ids that a text carries, each once. */
export const idsIn = (text: string): ReadonlySet<number> => new Set((text.match(RECORD_IDS) ?? []).map(Number))

/** The ids in a record of the final log. An input may have its own id only in its bytes, or nowhere, as a tombstone. */
export const idsOfLogged = ({ id, key, value, headers = {} }: LoggedRecord): ReadonlySet<number> =>
  idsIn([typeof id === 'number' ? FIRST_ID + id : '', key, value, ...Object.values(headers)].join(' '))

export const withoutIds = (text: string): string => text.replaceAll(RECORD_IDS, '{id}')

export interface SideEffect {
  /** The sink that holds the side effect: `topic copies`, `table bills` or `POST https://example.com/bills`. */
  readonly sink: string
  /** The contents as text: a record's key, value and headers, a row's columns, or a call's URL, headers and body. */
  readonly text: string
  /** Identifies the side effect within its sink, such as `copies-0 at offset 3`. */
  readonly name?: string
  /** The binary parts, in which `withEncodedIds` looks for ids. */
  readonly bytes?: readonly Uint8Array[]
  /** Set only for calls. A second call with the same key has no further effect. */
  readonly idempotencyKey?: string
  /** Set only for calls. They are not in `fields`, because most say nothing about a result. */
  readonly headers?: HttpRequest['headers']
  /** True for a call whose receiver is another program under test. */
  readonly isInternal?: boolean
  /** The columns of a row, with bytes in hexadecimal. */
  readonly row?: Readonly<Record<string, unknown>>
  /** The columns of the row's primary key. */
  readonly key?: readonly string[]
  /**
   * The auto-increment columns whose numbering `skipGeneratedKeys` cannot vary. Each maps to the table whose key it is,
   * or to whose key it refers.
   */
  readonly generated?: Readonly<Record<string, string>>
  /** The machine that stores the row in a local database file. */
  readonly host?: string
  /** The contents of a record or a call, as the state comparison reads them. */
  readonly fields?: Readonly<Record<string, unknown>>
  /**
   * A later side effect with the same value replaces this one. It is the URL of a PUT, or a key in a compacted topic.
   */
  readonly replaces?: string
  /** Set only among the results of a step: a later call has replaced this one. */
  readonly isReplaced?: true
  /** The `topic-partition` and offset of a record. */
  readonly position?: { readonly partition: string; readonly offset: number }
  /** Identifies its file, if its order is known only among the side effects of that file. */
  readonly file?: string
  /** When a host accepted the call. */
  readonly time?: Micros
  /** Set only for calls: the machine of the calling process, and the number of its earlier starts. */
  readonly process?: string
  /** Set only for the calls of a traced run. */
  readonly traced?: TracePosition
  /** Present if it is a change of a seeded row: its table, and the column unless the row was deleted. */
  readonly seeded?: { readonly sink: string; readonly column?: string }
}

/** Whether a sink is in a database. The order of its rows, documents or keys among the side effects means nothing. */
export const isStored = (sink: string): boolean => /^(?:table|collection|key) /.test(sink)

type RecordParts = Pick<ConsumerRecord, 'key' | 'value' | 'headers'>

const partsOf = ({ key, value, headers }: RecordParts): readonly Uint8Array[] =>
  [key, value, ...headers.map(header => header.value)].map(bytes => bytes ?? new Uint8Array())

/** The ids that a record may carry, in any encoding. Some may be coincidence. */
export const possibleIdsOf = (record: RecordParts): ReadonlySet<number> =>
  new Set(partsOf(record).flatMap(bytes => [...idsIn(textOfBytes(bytes)), ...possibleIds(bytes)]))

const hexOf = (bytes: Uint8Array): string => `\\x${Buffer.from(bytes).toString('hex')}`

const contentOf = (bytes: Uint8Array | null): string | null =>
  bytes === null ? null : isText(bytes) ? textOfBytes(bytes) : (serializedNumber(bytes) ?? hexOf(bytes))

function binary(parts: readonly Uint8Array[]): Pick<SideEffect, 'bytes'> {
  const bytes = parts.filter(mayHideIds)
  return bytes.length === 0 ? {} : { bytes }
}

/** @param decoded the key and the value, as decoded with their schemas */
export function sideEffectOf(record: ConsumerRecord, decoded: readonly (string | undefined)[] = []): SideEffect {
  const partition = partitionName(record.topic, record.partition)
  const { offset } = record
  const name = `${partition} at offset ${offset}`
  return { ...sideEffectOfSent(`topic ${record.topic}`, record, decoded), name, position: { partition, offset } }
}

/** Makes the side effect for a record whose offset is not known. */
export function sideEffectOfSent(
  sink: string,
  record: RecordParts,
  decoded: readonly (string | undefined)[] = [],
): SideEffect {
  const parts = partsOf(record)
  const [key, value] = [record.key, record.value].map((bytes, at) => decoded[at] ?? contentOf(bytes))
  const headers = Object.fromEntries(record.headers.map(header => [header.key, contentOf(header.value)]))
  return {
    sink,
    text: parts.map((bytes, at) => decoded[at] ?? textOfBytes(bytes)).join(' '),
    fields: { key, value, headers: record.headers.length === 0 ? null : headers },
    ...binary(parts),
  }
}

const ESCAPE_BEFORE_ID = new RegExp(String.raw`%[\da-f]\d(?=${ID_DIGITS.source}(?!\d))`, 'gi')

/** Decodes a percent escape just before an id, as in `%201000001`, where the digits of the escape would hide the id. */
export const withIdsUnescaped = (text: string): string => text.replace(ESCAPE_BEFORE_ID, code => unescape(code))

/** PUT and DELETE are idempotent by themselves (RFC 9110), so the same request again changes nothing. */
function idempotencyOf({ method, url, headers, body }: HttpRequest): Pick<SideEffect, 'idempotencyKey' | 'replaces'> {
  const name = Object.keys(headers).find(one => IDEMPOTENCY_HEADER.test(one))
  if (name !== undefined) return { idempotencyKey: String(headers[name]) }
  return method === 'PUT' || method === 'DELETE' ? { idempotencyKey: `${url} ${body}`, replaces: url } : {}
}

function fieldsOfCall({ url, headers, body, bytes }: HttpRequest): NonNullable<SideEffect['fields']> {
  const [address = '', query = ''] = url.split(/\?(.*)/s)
  const isForm = String(headers['content-type']).startsWith('application/x-www-form-urlencoded') && !/^[{[]/.test(body)
  return {
    path: `/${address.split('/').slice(3).join('/')}`,
    query: query === '' ? null : parse(query),
    body: isForm ? parse(body) : bytes === undefined || isText(bytes) ? body : hexOf(bytes),
  }
}

/** The sink of a call is its method and URL without ids and query, so that the calls for all records share one sink. */
export function sideEffectOfCall(sent: HttpRequest): SideEffect {
  const { plain } = unpacked(sent) ?? {}
  const call = plain === undefined ? sent : { ...sent, bytes: plain, body: plain.toString() }
  const { method, url, headers, body, bytes } = call
  const path = withoutIds(withIdsUnescaped(url.replace(/\?.*/s, '')))
  return {
    sink: `${method} ${path}`,
    text: withIdsUnescaped(`${url} ${JSON.stringify(headers)} ${body}`),
    name: `${method} ${url}`,
    fields: fieldsOfCall(call),
    headers,
    ...idempotencyOf(call),
    ...binary(bytes === undefined ? [] : [bytes]),
  }
}

export function sideEffectOfRow(sink: string, columns: Readonly<Record<string, unknown>>): SideEffect {
  const withBytesAs = (shown: (bytes: Uint8Array) => string) =>
    Object.fromEntries(
      Object.entries(columns).map(([name, one]) => [name, one instanceof Uint8Array ? shown(one) : one]),
    )
  return {
    sink,
    text: JSON.stringify(withBytesAs(textOfBytes)),
    row: withBytesAs(hexOf),
    ...binary(Object.values(columns).filter(one => one instanceof Uint8Array)),
  }
}

/** Finds ids in binary encodings, such as varints, and adds them to each `text` that shows none of the `known` ids. */
export function withEncodedIds(traces: readonly SideEffect[], known: ReadonlySet<number>): readonly SideEffect[] {
  const opaque = traces.filter(({ bytes, text }) => bytes !== undefined && ![...idsIn(text)].some(id => known.has(id)))
  const found = new Map<SideEffect, readonly number[]>()
  for (const sink of new Set(opaque.map(trace => trace.sink))) {
    const own = opaque.filter(trace => trace.sink === sink)
    const ids = encodedIds(
      own.map(({ bytes }) => bytes!),
      known,
    )
    for (const [at, trace] of own.entries()) if (ids[at]!.length > 0) found.set(trace, ids[at]!)
  }
  return traces.map(trace => (found.has(trace) ? { ...trace, text: `${found.get(trace)} in ${trace.text}` } : trace))
}
