/** Converts between JavaScript's arrays of partitions and `rd_kafka_topic_partition_list_t`. */
import { call, type Work } from '../machine/threads.ts'
import { check, errorOf, errorText, integerOr, isObject, textOf } from './errors.ts'
import type { Library } from './library.ts'

export const OFFSET_INVALID = -1001
export const NO_PARTITION = -1
const NO_EPOCH = -1
const ELEMENT_BYTES = 40

export interface Partition {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  readonly leaderEpoch?: number
  readonly metadata?: string | undefined
}

export interface ListedPartition extends Omit<Partition, 'metadata'> {
  readonly leaderEpoch: number
  readonly metadata: Buffer | null
  readonly code: number
}

export const partitionOf = (given: Readonly<Record<string, unknown>>, absentOffset: number): Partition => ({
  topic: textOf(given['topic']),
  partition: integerOr(given['partition'], NO_PARTITION),
  offset: integerOr(given['offset'], absentOffset),
})

/** Reads a position to commit, store or seek. Without a numeric offset it is 0. */
export function positionOf({ isConfluent }: Library, given: Readonly<Record<string, unknown>>): Partition {
  const position = partitionOf(given, 0)
  check(position.topic !== '' && position.partition !== NO_PARTITION, 'Invalid topic partition provided')
  if (!isConfluent) return position
  const { leaderEpoch, metadata } = given
  return {
    ...position,
    leaderEpoch: integerOr(leaderEpoch, NO_EPOCH),
    metadata: typeof metadata === 'string' ? metadata : undefined,
  }
}

export function positionsOf(library: Library, given: unknown): Partition[] {
  check(Array.isArray(given), 'Need to specify an array of topic partitions')
  return given.filter(isObject).map(one => positionOf(library, one))
}

function newList({ rd, memory }: Library, partitions: readonly Partition[]): number {
  const list = rd.topic_partition_list_new(partitions.length)
  for (const { topic, partition, offset, leaderEpoch = NO_EPOCH, metadata } of partitions) {
    const at = rd.topic_partition_list_add(list, memory.string(topic), partition)
    memory.setLong(at + 8, offset)
    if (leaderEpoch !== NO_EPOCH) rd.topic_partition_set_leader_epoch(at, leaderEpoch)
    if (metadata === undefined) continue
    // The add-on includes the final zero, and librdkafka frees the memory with the list.
    memory.setInt(at + 16, memory.put(Buffer.from(metadata)))
    memory.setInt(at + 20, Buffer.byteLength(metadata) + 1)
  }
  return list
}

/** Gives the work a list of these partitions, or NULL. */
export function* withList<T>(
  library: Library,
  partitions: readonly Partition[] | undefined,
  work: (list: number) => Work<T>,
): Work<T> {
  if (partitions === undefined) return yield* work(0)
  const list = newList(library, partitions)
  const result = yield* work(list)
  yield* call(library.rd.topic_partition_list_destroy, list)
  return result
}

export function readPartition({ rd, memory }: Library, at: number): ListedPartition {
  return {
    topic: memory.text(memory.int(at)),
    partition: memory.int(at + 4),
    offset: memory.long(at + 8),
    leaderEpoch: rd.topic_partition_get_leader_epoch(at),
    metadata: memory.copy(memory.int(at + 16), memory.int(at + 20)),
    code: memory.int(at + 28),
  }
}

export function readList(library: Library, list: number): ListedPartition[] {
  if (list === 0) return []
  const { memory } = library
  const first = memory.int(list + 8)
  return Array.from({ length: memory.int(list) }, (_, index) => readPartition(library, first + index * ELEMENT_BYTES))
}

export const epochField = (leaderEpoch: number) => leaderEpoch >= 0 && { leaderEpoch }
export const errorField = (library: Library, code: number) => code !== 0 && { error: errorOf(library, code) }

/** The form in which the methods of a consumer return partitions. */
export function resultsOf(library: Library, list: number): readonly object[] {
  return readList(library, list).map(({ topic, partition, offset, leaderEpoch, metadata, code }) =>
    code !== 0
      ? new Error(errorText(library, code))
      : {
          ...(offset !== OFFSET_INVALID && { offset }),
          ...(library.isConfluent && metadata?.length && { metadata: metadata.subarray(0, -1).toString() }),
          partition,
          topic,
          ...(library.isConfluent && epochField(leaderEpoch)),
        },
  )
}

/** The form in which the callbacks for rebalances and commits get partitions. */
export const eventPartitionsOf = (library: Library, list: number): readonly object[] =>
  readList(library, list).map(({ topic, partition, offset }) => ({ topic, partition, ...(offset >= 0 && { offset }) }))
