/** Makes the records of the feeds from the user's functions. */
import { decodeUtf8, encodeUtf8 } from '../../base/utf8.ts'
import type { PayloadOf } from '../../../workloads/clients/records.ts'
import type { Part, TopicSchemas } from '../registry/topic-schemas.ts'
import { FIRST_ID } from '../traces.ts'
import type { FedTopicDefinition, RecordData } from './definition.ts'

const defaultValue = (id: number, key: string | null): RecordData => ({ id, key })

/** JSON has no large integers, and its form of bytes shows no text. */
export const toJson = (data: unknown, shown: (bytes: Uint8Array) => unknown): string =>
  JSON.stringify(data, function (this: Record<string, unknown>, name, value: unknown) {
    if (this[name] instanceof Uint8Array) return shown(this[name])
    if (typeof value !== 'bigint') return value
    return Number.isSafeInteger(Number(value)) ? Number(value) : String(value)
  })

/** Text and bytes as they are, all else as JSON. */
export function bytesOf(data: unknown): Uint8Array {
  if (data instanceof Uint8Array) return data
  return encodeUtf8(typeof data === 'string' ? data : toJson(data, bytes => Buffer.from(bytes).toString('base64')))
}

/** Bytes are sent as they are, even if the topic has a schema. */
export function encodePart(schemas: TopicSchemas, topic: string, part: Part, data: RecordData): Uint8Array | null {
  if (data === null) return null
  // The user's function may use its buffer again.
  return Uint8Array.from(data instanceof Uint8Array ? data : (schemas.encode(topic, part, data) ?? bytesOf(data)))
}

export function headersOf({ headers = {} }: FedTopicDefinition, id: number, key: string | null) {
  return Object.entries(typeof headers === 'function' ? headers(id, key) : headers).flatMap(([name, value]) =>
    value === undefined ? [] : [{ key: name, value: Uint8Array.from(bytesOf(value)) }],
  )
}

/** Sends name their feed by `size`. */
export function payloadOf(feeds: readonly FedTopicDefinition[], schemas: TopicSchemas): PayloadOf {
  const value: PayloadOf = (id, key, size) => {
    // A service may have written a record with a header that looks like one of the reference producers.
    const { name = '', value: make = defaultValue } = feeds[size] ?? {}
    return encodePart(schemas, name, 'value', make(FIRST_ID + id, key))
  }
  const envelope: NonNullable<PayloadOf['envelope']> = (id, drawn, size) => {
    const feed = feeds[size]!
    const key = encodePart(schemas, feed.name, 'key', feed.key === undefined ? drawn : feed.key(FIRST_ID + id, drawn))
    return { key, headers: headersOf(feed, FIRST_ID + id, key && decodeUtf8(key)) }
  }
  return Object.assign(value, { envelope })
}
