/**
 * Replaces ids, times and addresses in a message by placeholders, so that the responses of two clusters can be equal.
 */
import {
  attributesOf,
  baseOffsetOf,
  baseSequenceOf,
  batchPositions,
  leaderEpochOf,
  producerEpochOf,
  producerIdOf,
  readRecords,
} from '../../src/kafka/protocol/records/record-batch.ts'
import { ZERO_UUID } from '../../src/kafka/protocol/uuid.ts'
import { type Memory, UNKNOWN_ID } from './memory.ts'

export type Plain = string | number | boolean | null | readonly Plain[] | { readonly [field: string]: Plain }

/** The timestamps of the records that clients send lie before this time, and the clocks of brokers behind it. */
const RECENT_MS = Date.UTC(2024, 0)
/** Ids that a cluster makes up: Java's UUIDs, and Kafka's own. */
const MADE_UP = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$|(?<=^|^client\d-|^instance\d-)[\w-]{22}$/
/** Names that belong to other conversations, or to the cluster. */
const FOREIGN = /^q[\da-z]{5}_|^__(?:consumer|transaction|share)|^(?:first|marker)$/
const ADDRESSES = new Set(['host', 'port', 'clientHost', 'logDir'])
/** Their values are free, but for being set. */
const NUMBERED = new Set(['sessionId', 'totalBytes', 'usableBytes'])
/** Lists with a meaningful order. In all others Kafka has the order of a hash table. */
const ORDERED = new Set([
  'records',
  'replicas',
  'replicaNodes',
  'synonyms',
  'acquiredRecords',
  'stateBatches',
  'appended',
  'isr',
  'directories',
])

/** @param order sorted: lists are sorted, and lose what belongs to other conversations */
export function withPlaceholders(message: unknown, memory: Memory, order?: 'sorted'): Plain {
  const idOf = (id: string | number): string | undefined =>
    memory.ids.includes(id) ? `<id ${memory.ids.indexOf(id)}>` : undefined
  const text = (value: string): string => {
    if (value === ZERO_UUID || value === UNKNOWN_ID) return value
    if (value.includes(memory.prefix)) return value.replaceAll(memory.prefix, '')
    // The key of a share coordinator is `group:topic id:partition`.
    return value.replace(/[^:]+/g, part => idOf(part) ?? part.replace(MADE_UP, '<id>'))
  }
  const number = (value: number, field: string): Plain => {
    if (/producerId$/i.test(field) && value >= 0) return idOf(value) ?? '<id>'
    if (field === 'subscriptionId' ? value !== 0 : NUMBERED.has(field) && value > 0) return '<number>'
    return /time/i.test(field) && value > RECENT_MS ? '<time>' : value
  }
  const list = (values: readonly unknown[], field: string): Plain => {
    const plain = values.map(value => convert(value, field))
    if (order === undefined || ORDERED.has(field)) return plain
    return plain
      .filter(value => !isForeign(value))
      .map(value => [JSON.stringify(value), value] as const)
      .sort(([a], [b]) => (sortKey(a) < sortKey(b) ? -1 : 1))
      .map(([, value]) => value)
  }
  function convert(value: unknown, field: string): Plain {
    if (value === null || typeof value === 'boolean') return value
    if (ADDRESSES.has(field) && value !== '' && value !== -1 && value !== 0) return '<address>'
    if (typeof value === 'string') return text(value)
    if (typeof value === 'number') return number(value, field)
    if (Array.isArray(value)) return list(value, field)
    if (value instanceof Uint8Array)
      return field === 'records' ? list(batchesOf(value), field) : text(Buffer.from(value).toString('latin1'))
    return Object.fromEntries(
      Object.entries(value as object).flatMap(([name, part]) => (isWording(name) ? [] : [[name, convert(part, name)]])),
    )
  }
  return convert(message, '')
}

/** The sentences of the simulated cluster are its own. */
const isWording = (field: string): boolean => /errorMessage$|^documentation$/i.test(field)

/** Elements are paired by what they are about, not by how it went. */
const sortKey = (json: string): string => json.replace(/"\w*errorCode":-?\d+/gi, '') + json

function isForeign(value: Plain): boolean {
  if (typeof value === 'string') return FOREIGN.test(value)
  return typeof value === 'object' && value !== null && Object.values(value).some(part => isForeignName(part))
}

const isForeignName = (value: Plain): boolean => typeof value === 'string' && FOREIGN.test(value)

/** Compressors may choose other bytes for the same records. */
function batchesOf(bytes: Uint8Array): readonly object[] {
  try {
    return batchPositions(bytes).map(at => ({
      baseOffset: baseOffsetOf(bytes, at),
      leaderEpoch: leaderEpochOf(bytes, at),
      attributes: attributesOf(bytes, at),
      producerId: producerIdOf(bytes, at),
      producerEpoch: producerEpochOf(bytes, at),
      baseSequence: baseSequenceOf(bytes, at),
      records: readRecords(bytes, at),
    }))
  } catch {
    return [{ damaged: bytes.length }]
  }
}
