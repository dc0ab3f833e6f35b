/** Reads `rd_kafka_message_t` and `rd_kafka_metadata_t` into the objects that the add-ons give to their JavaScript. */
import type { Library } from './library.ts'
import { epochField } from './partitions.ts'

export const errorCodeOf = ({ memory }: Library, message: number): number => memory.int(message)
export const opaqueOf = ({ memory }: Library, message: number): number => memory.int(message + 40)

export const placeOf = ({ rd, memory }: Library, at: number) => ({
  topic: memory.text(rd.topic_name(memory.int(at + 4))),
  offset: memory.long(at + 32),
  partition: memory.int(at + 8),
})

export function contentOf({ rd, memory }: Library, at: number) {
  const size = memory.int(at + 16)
  return {
    value: memory.copy(memory.int(at + 12), size),
    size,
    key: memory.copy(memory.int(at + 20), memory.int(at + 24)),
    timestamp: Number(rd.message_timestamp(at, 0)),
  }
}

export function readMessage(library: Library, at: number): object {
  const { value, size, key, timestamp } = contentOf(library, at)
  const headers = headersOf(library, at)
  return {
    value,
    ...(headers && { headers }),
    size,
    key,
    ...placeOf(library, at),
    timestamp,
    ...(library.isConfluent && epochField(library.rd.message_leader_epoch(at))),
  }
}

function headersOf({ rd, memory, threads: { scratch } }: Library, message: number): object[] | undefined {
  if (rd.message_headers(message, scratch) !== 0) return undefined
  const list = memory.int(scratch)
  const headers: object[] = []
  while (rd.header_get_all(list, headers.length, scratch, scratch + 4, scratch + 8) === 0) {
    const value = memory.copy(memory.int(scratch + 4), memory.int(scratch + 8))
    headers.push({ [memory.text(memory.int(scratch))]: value ?? Buffer.alloc(0) })
  }
  return headers
}

export function readMetadata({ memory }: Library, metadata: number): object {
  /** Each array is given by its length, which its address follows. */
  const arrayAt = <T>(at: number, bytes: number, read: (at: number) => T): T[] =>
    Array.from({ length: memory.int(at) }, (_, index) => read(memory.int(at + 4) + index * bytes))
  const intsAt = (at: number): number[] => memory.ints(memory.int(at + 4), memory.int(at))
  const textAt = (at: number): string => memory.text(memory.int(at))
  const partition = (at: number) => ({
    id: memory.int(at),
    leader: memory.int(at + 8),
    replicas: intsAt(at + 12),
    isrs: intsAt(at + 20),
  })
  return {
    orig_broker_id: memory.int(metadata + 16),
    orig_broker_name: textAt(metadata + 20),
    topics: arrayAt(metadata + 8, 16, at => ({ name: textAt(at), partitions: arrayAt(at + 4, 28, partition) })),
    brokers: arrayAt(metadata, 12, at => ({ id: memory.int(at), host: textAt(at + 4), port: memory.int(at + 8) })),
  }
}
