/** Encodes and decodes MongoDB's wire protocol: OP_MSG, and the legacy OP_QUERY that drivers use for the handshake. */
import { bson, type Document } from './documents.ts'

const OP_REPLY = 1
const OP_QUERY = 2004
const OP_MSG = 2013
const HEADER = 16
const HAS_CHECKSUM = 1
const MORE_TO_COME = 2
/** These options preserve BSON types, so that a decoded document can be encoded again unchanged. */
const EXACT = { promoteValues: false, bsonRegExp: true, validation: { utf8: false } } as const

export interface Message {
  readonly id: number
  readonly body: Document
  readonly isLegacy: boolean
  /** False for a write with `w: 0`. */
  readonly wantsResponse: boolean
}

/** Bytes of another protocol are one message, which `decode` then rejects. */
export function sizeOf(bytes: Buffer): number {
  if (bytes.length < HEADER) return 0
  const size = bytes.readInt32LE(0)
  if (size < HEADER || ![OP_REPLY, OP_QUERY, OP_MSG].includes(bytes.readInt32LE(12))) return bytes.length
  return bytes.length < size ? 0 : size
}

const documentAt = (bytes: Buffer, at: number): Document =>
  bson().deserialize(bytes.subarray(at, at + bytes.readInt32LE(at)), EXACT)

/** @returns undefined if the bytes are not a MongoDB message */
export function decode(bytes: Buffer): Message | undefined {
  const id = bytes.readInt32LE(4)
  const code = bytes.readInt32LE(12)
  try {
    if (code === OP_MSG)
      return { id, body: sectionsOf(bytes), isLegacy: false, wantsResponse: (bytes[HEADER]! & MORE_TO_COME) === 0 }
    if (code !== OP_QUERY && code !== OP_REPLY) return undefined
    const body = documentAt(bytes, code === OP_REPLY ? HEADER + 20 : bytes.indexOf(0, HEADER + 4) + 9)
    return { id, body: body['$query'] ?? body, isLegacy: true, wantsResponse: true }
  } catch {
    return undefined
  }
}

function sectionsOf(bytes: Buffer): Document {
  const end = bytes.length - (bytes[HEADER]! & HAS_CHECKSUM ? 4 : 0)
  const sequences: Record<string, Document[]> = {}
  let body: Document = {}
  for (let at = HEADER + 4; at < end;) {
    const next = at + 1 + Math.max(bytes.readInt32LE(at + 1), 1)
    if (bytes[at] === 0) body = documentAt(bytes, at + 1)
    else {
      const nameEnd = bytes.indexOf(0, at + 5)
      const documents = (sequences[bytes.toString('utf8', at + 5, nameEnd)] ??= [])
      for (let one = nameEnd + 1; one < next; one += bytes.readInt32LE(one)) documents.push(documentAt(bytes, one))
    }
    at = next
  }
  return Object.assign(body, sequences)
}

/** Encodes a request, or the response to the request `to`. */
export function encode(body: Document, to?: Message): Buffer {
  const isLegacy = to?.isLegacy === true
  const bytes = Buffer.concat([Buffer.alloc(HEADER + (isLegacy ? 20 : 5)), bson().serialize(body)])
  bytes.writeInt32LE(bytes.length, 0)
  bytes.writeInt32LE(to?.id ?? 0, 8)
  bytes.writeInt32LE(isLegacy ? OP_REPLY : OP_MSG, 12)
  if (isLegacy) bytes.writeInt32LE(1, HEADER + 16)
  return bytes
}

/** Returns a copy of the request with its command replaced by `body`. */
export function withBody(request: Buffer, body: Document): Buffer {
  const bytes =
    request.readInt32LE(12) === OP_QUERY
      ? Buffer.concat([request.subarray(0, request.indexOf(0, HEADER + 4) + 9), bson().serialize(body)])
      : encode(body)
  bytes.writeInt32LE(bytes.length, 0)
  bytes.writeInt32LE(request.readInt32LE(4), 4)
  return bytes
}

export const nameOf = (command: Document): string => Object.keys(command)[0] ?? ''

/** Returns the error of the command, or else its first write error, if any. */
export const errorOf = (response: Document): Document | undefined =>
  Number(response['ok']) === 1 ? response['writeErrors']?.[0] : response

export const failure = (code: number, codeName: string, errmsg: string, label?: string): Document => ({
  ...(label === undefined ? {} : { errorLabels: [label] }),
  ok: 0,
  errmsg,
  code,
  codeName,
})
