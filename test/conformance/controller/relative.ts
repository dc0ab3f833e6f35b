/**
 * Makes the messages of two controllers comparable: offsets, epochs of the quorum, and ids of brokers and producers are
 * counted from the beginning of the conversation, and metadata records are decoded.
 */
import { DirectoryId } from '../../../src/kafka/protocol/directory-id.ts'
import type { MetadataRecord } from '../../../src/kafka/protocol/metadata-records.ts'
import { BROKER_IDS, type ControllerMemory, type Position } from './controller-memory.ts'
import { type Batch, metadataBatchesOf } from './metadata-follower.ts'

const OFFSET = /Offset$|^highWatermark$|brokerEpoch$/i
const PRODUCER_ID = /^(?:producerIdStart|nextProducerId)$/
const UUID_LENGTH = 22

/** A Uuid that shows its name. */
export const uuidOf = (name: string): string => `${name}_`.padEnd(UUID_LENGTH, 'A')

/** @param isOfQuorum its epochs are those of the quorum, not of partitions */
export function relative(message: unknown, memory: ControllerMemory, isOfQuorum: boolean): unknown {
  const counterOf = (field: string): keyof Position | undefined => {
    if (OFFSET.test(field)) return 'offset'
    if (PRODUCER_ID.test(field)) return 'nextProducerId'
    return isOfQuorum && /epoch$/i.test(field) ? 'epoch' : undefined
  }
  const number = (value: number, field: string): unknown => {
    if (value >= memory.firstBrokerId && value < memory.firstBrokerId + BROKER_IDS) return value % BROKER_IDS
    const counter = counterOf(field)
    // All counters have passed 0 before the first conversation.
    if (counter === undefined || value <= 0) return value
    return value < memory.origin[counter] ? '<earlier>' : `+${value - memory.origin[counter]}`
  }
  function convert(value: unknown, field: string): unknown {
    if (typeof value === 'number') return field === 'size' && value > 0 ? '<number>' : number(value, field)
    if (typeof value === 'string') return nameOf(value)
    if (typeof value !== 'object' || value === null) return value
    if (Array.isArray(value)) return value.map(element => convert(element, field))
    if (value instanceof Uint8Array)
      return field === 'records' ? relativeBatches(metadataBatchesOf(value), memory) : `${value.length} bytes`
    // When a controller writes a snapshot, and what is in it, depends on earlier conversations.
    if (field === 'snapshotId' && (value as { endOffset: number }).endOffset > 0) return '<snapshot>'
    return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, convert(part, name)]))
  }
  return convert(message, '')
}

export function relativeBatches(batches: readonly Batch[], memory: ControllerMemory): object[] {
  return batches.map(({ records, ...header }) => ({
    ...(relative(header, memory, true) as object),
    records: inFixedOrder(records).map(({ type, data }) => ({ [type]: relative(data, memory, false) })),
  }))
}

function nameOf(text: string): string {
  if (text === DirectoryId.UNASSIGNED) return 'UNASSIGNED'
  if (text === DirectoryId.LOST) return 'LOST'
  const name = /^((?:dir|run)-[\w-]+)_A+$/.exec(text)?.[1]
  return name?.replace(/\d{9,}/, brokerId => String(Number(brokerId) % BROKER_IDS)) ?? text
}

/** Kafka takes partitions and settings from hash tables. The records of one partition stay in their order. */
function inFixedOrder(records: readonly MetadataRecord[]): MetadataRecord[] {
  const keyOf = ({ type, data }: MetadataRecord): string =>
    type === 'ConfigRecord' ? data.name : 'partitionId' in data ? String(data.partitionId) : ''
  const runs: MetadataRecord[][] = []
  for (const record of records) {
    if (runs.at(-1)?.[0]!.type === record.type) runs.at(-1)!.push(record)
    else runs.push([record])
  }
  return runs.flatMap(run => run.sort((a, b) => keyOf(a).localeCompare(keyOf(b), 'en')))
}
