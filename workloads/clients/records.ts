/**
 * The format of the records of our workloads. In the history the value of a record is the id of its send operation,
 * unique in a trial. The header `id` holds it, and the payload is a pure function of that id, key and size. A reader
 * can therefore detect a corrupted or misdirected record without knowing the original.
 */
import { asReadBack, decodeUtf8, encodeUtf8, isUtf8Of } from '../../src/base/text/utf8.ts'
import type { SendOperation } from '../../src/config/input.ts'
import type { Json } from '../../src/history/operation.ts'

const EMPTY = new Uint8Array(0)

export interface PayloadOf {
  /** @param sizeOrFeed the `feedIndex` of a service's send, and the `size` of any other */
  (id: number, key: string | null, sizeOrFeed: number): string | Uint8Array | null
  /** Replaces the key of the plan, and adds headers. */
  envelope?(id: number, key: string | null, sizeOrFeed: number): Pick<ReadRecord, 'key' | 'headers'>
  /** Key and value for the user's check, where they are not their UTF-8. */
  texts?(record: ReadRecord): { readonly key?: string; readonly value?: string }
}

/** Name of a record in the history; undefined: the history leaves the record out, so that no checker checks it. */
export type NameOf = (record: ReadRecord) => Json | undefined

export interface ReadRecord {
  /** Absent for a record that is about to be sent. */
  readonly topic?: string
  /** Absent for a record that is about to be sent. */
  readonly producerId?: number
  /** Absent for a record that is about to be sent. */
  readonly offset?: number
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array | null }[]
}

/** `v17|<key>|<padding>`: enough to verify itself. */
export const plainPayload = (id: number, key: string | null, size: number): string =>
  `v${id}|${key ?? ''}|${'x'.repeat(size)}`
export const plainName: NameOf = record => valueOf(record, plainPayload)

/** Stands in the header `id` of a tombstone instead of a size, because a tombstone has no value. */
const NO_VALUE = '-'
/** Stands for the header `id` in a record whose envelope has one of that name. */
export const OTHER_ID_HEADER = 'trial-id'

export function encodeRecord(
  operation: Pick<SendOperation, 'id' | 'key' | 'size' | 'feedIndex' | 'tombstone'>,
  payload: PayloadOf,
): ReadRecord {
  const isTombstone = operation.tombstone === true
  // Readers decode the key from UTF-8, so the payload must hold the key in the same form.
  const planned = operation.key === null ? null : asReadBack(operation.key)
  // A reader makes the payload again from the header, to compare it.
  const { id, size, feedIndex: sizeOrFeed = size } = operation
  const envelope = payload.envelope?.(id, planned, sizeOrFeed)
  const { key, headers } = envelope ?? { key: planned === null ? null : encodeUtf8(planned), headers: [] }
  const value = isTombstone ? null : payload(id, envelope === undefined ? planned : key && decodeUtf8(key), sizeOrFeed)
  const name = headers.some(header => header.key === 'id') ? OTHER_ID_HEADER : 'id'
  return {
    key,
    value: typeof value === 'string' ? encodeUtf8(value) : value,
    headers: [{ key: name, value: encodeUtf8(`${id}/${isTombstone ? NO_VALUE : sizeOrFeed}`) }, ...headers],
  }
}

/** The send with the key and the kind of value that its envelope has given it. */
export const asSent = (operation: SendOperation, { key, value }: ReadRecord): SendOperation => ({
  ...operation,
  key: key && textOf(key),
  ...(value === null ? { tombstone: true } : {}),
})

function isPayload(value: Uint8Array | null, expected: ReturnType<PayloadOf>): boolean {
  if (typeof expected === 'string') return isUtf8Of(value ?? EMPTY, expected)
  return value === null || expected === null ? value === expected : Buffer.compare(value, expected) === 0
}

/** Value of a record in the history: its id, or a description of the corruption. */
export function valueOf(record: ReadRecord, payload: PayloadOf): Json {
  const match = idHeaderOf(record)
  if (match === null) return `no id header: ${textOf(record.value)}`
  const id = Number(match[1])
  if (match[2] === NO_VALUE) return record.value === null ? id : `corrupt ${id}: ${textOf(record.value)}`
  const key = record.key === null ? null : decodeUtf8(record.key)
  const expected = payload(id, key, Number(match[2]))
  return isPayload(record.value, expected) ? id : `corrupt ${id}: ${textOf(record.value)}`
}

/**
 * Put before the headers of a record that a user's client sends with a header `id`: one of its own, or the one of a
 * plan's record whose headers it copies. Records of the plan's producers are recognised by their first header `id`, and
 * the null in this one shows that the record is not theirs.
 */
export const NOT_OF_PLAN = Object.freeze({ key: 'id', value: null })

/** True for records of the plan's producers, false for records of users' clients. */
export const isOfPlan = (record: ReadRecord): boolean => idHeaderOf(record) !== null

/** Returns the id of the operation that has sent a record of the plan. */
export function sendIdOf(record: Pick<ReadRecord, 'headers'>): number | undefined {
  const match = idHeaderOf(record)
  return match === null ? undefined : Number(match[1])
}

function idHeaderOf({ headers }: Pick<ReadRecord, 'headers'>): RegExpExecArray | null {
  const header = headers.find(({ key }) => key === 'id' || key === OTHER_ID_HEADER)?.value
  return header === undefined || header === null ? null : /^(\d+)\/(\d+|-)$/.exec(decodeUtf8(header))
}

/** The whole value, because the text identifies the record: different values must have different texts. */
function textOf(value: Uint8Array | null): string {
  if (value === null) return 'null'
  const text = decodeUtf8(value)
  // Bytes that are not UTF-8 all decode to the same replacement character, so they are shown in hexadecimal.
  return text.includes('\uFFFD') ? `0x${Array.from(value, byte => byte.toString(16).padStart(2, '0')).join('')}` : text
}
