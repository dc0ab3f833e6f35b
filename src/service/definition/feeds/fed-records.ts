/**
 * Encodes the key, value and headers of the records that a trial sends to a service's input topics (feeds). Each part
 * comes from the plan if it is stored there, and otherwise from the feed's function in the user's definition.
 */
import { types } from 'node:util'
import { decodeUtf8 } from '../../../base/text/utf8.ts'
import type { PayloadOf } from '../../../../workloads/clients/records.ts'
import { encodeHeaders, type RecordParts, samplePart } from '../../../../workloads/user/input/record-parts.ts'
import { bytesOf } from '../../../../workloads/user/input/stored-data.ts'
import type { Part, TopicSchemas } from '../../hosting/registry/topic-schemas.ts'
import { FIRST_ID } from '../../side-effects.ts'
import type { FedTopicDefinition, RecordData, RecordHeaders } from './definition.ts'
import { withOldDates } from './old-dates.ts'

const defaultValue = (id: number, key: string | null): RecordData => ({ id, key })

/** Bytes are sent as they are, even if the topic has a schema. */
export function encodePart(schemas: TopicSchemas, topic: string, part: Part, data: RecordData): Uint8Array | null {
  if (data === null) return null
  // The user's function may use its buffer again.
  return Uint8Array.from(types.isUint8Array(data) ? data : (schemas.encode(topic, part, data) ?? bytesOf(data)))
}

/** The key as the functions for value and headers get it. */
export function textOfKey(schemas: TopicSchemas, topic: string, key: RecordData): string | null {
  const bytes = encodePart(schemas, topic, 'key', key)
  return bytes && decodeUtf8(bytes)
}

/** Returns the stored key or value, or else the feed's. For the part `key`, pass the key that the plan generated. */
export function partOf(feed: FedTopicDefinition, part: Part, id: number, key: string | null, stored?: RecordParts) {
  const data = stored?.[part]
  return data !== undefined
    ? data
    : samplePart<RecordData>(feed[part] ?? (part === 'key' ? key : defaultValue), id, key)
}

export const headersOf = (feed: FedTopicDefinition, id: number, key: string | null, stored?: RecordParts) =>
  encodeHeaders(stored?.headers ?? samplePart<RecordHeaders>(feed.headers ?? {}, id, key))

/** `stored` and `agesMs` are keyed by the id of the send. */
export function payloadOf(
  feeds: readonly FedTopicDefinition[],
  schemas: TopicSchemas,
  stored: ReadonlyMap<number, RecordParts>,
  agesMs?: ReadonlyMap<number, number | undefined>,
): PayloadOf {
  const value: PayloadOf = (id, key, feedIndex) => {
    // A service may have written a record with a header that looks like one of the reference producers.
    const feed: FedTopicDefinition = feeds[feedIndex] ?? { name: '' }
    const data = partOf(feed, 'value', FIRST_ID + id, key, stored.get(id))
    const ageMs = agesMs?.get(id)
    return encodePart(schemas, feed.name, 'value', ageMs ? withOldDates(data, ageMs, feed.schema !== undefined) : data)
  }
  const envelope: NonNullable<PayloadOf['envelope']> = (id, drawn, feedIndex) => {
    const feed = feeds[feedIndex]!
    const key = encodePart(schemas, feed.name, 'key', partOf(feed, 'key', FIRST_ID + id, drawn, stored.get(id)))
    return { key, headers: headersOf(feed, FIRST_ID + id, key && decodeUtf8(key), stored.get(id)) }
  }
  return Object.assign(value, { envelope })
}
