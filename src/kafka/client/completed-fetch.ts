/**
 * One partition's data of a fetch response, returned record by record (CompletedFetch).
 *
 * Skips records below the fetch offset, control records and, under read_committed, the batches of aborted
 * transactions. `nextFetchOffset` moves past everything skipped, also past the gap at the end of a compacted batch.
 */
import type { FetchResponsePartitionData } from '../protocol/generated/types.ts'
import { ControlType, controlTypeOf } from '../protocol/records/control-records.ts'
import {
  batchSizeOf,
  isControlOf,
  isTransactionalOf,
  isValidBatch,
  isWholeBatchAt,
  lastOffsetOf,
  leaderEpochOf,
  nextOffsetOf,
  producerIdOf,
  readRecords,
} from '../protocol/records/record-batch.ts'
import { DecodeError } from '../protocol/wire.ts'

export interface ConsumerRecord {
  readonly topic: string
  /** Distinguishes topics of the same name; the zero id when the response has none. */
  readonly topicId: string
  readonly partition: number
  readonly offset: number
  readonly leaderEpoch: number
  /** -1: a producer without idempotence. */
  readonly producerId: number
  /** Milliseconds. */
  readonly timestamp: number
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array | null }[]
}

/** The partition as requested. */
export interface FetchedPartition {
  /** Partition name. */
  readonly key: string
  readonly topic: string
  readonly fetchOffset: number
  readonly currentLeaderEpoch?: number
}

export interface FetchReadOptions {
  /** The broker that sent the response. */
  readonly nodeId: number
  readonly checkCrcs: boolean
  readonly readCommitted: boolean
}

/**
 * A batch with a wrong CRC or with records that cannot be decoded. The position stays where it is: only a seek gets
 * past the batch.
 */
export class CorruptBatchError extends Error {
  override readonly name = 'CorruptBatchError'
}

const EMPTY = new Uint8Array(0)

/**
 * The leader epoch changes at `position` of the log that the consumer reads: from `before` (-1: unknown, as after a
 * seek) to `leaderEpoch`.
 */
export interface EpochChange {
  readonly topic: string
  readonly topicId: string
  readonly partition: number
  readonly position: number
  readonly before: number
  readonly leaderEpoch: number
}

export class CompletedFetch {
  readonly key: string
  readonly topic: string
  readonly topicId: string
  readonly partition: number
  readonly data: FetchResponsePartitionData
  readonly fetchOffset: number
  /** The leader epoch of the request; -1: unknown. */
  readonly currentLeaderEpoch: number
  /** The broker that sent the response. */
  readonly nodeId: number
  nextFetchOffset: number
  /** Leader epoch of the last batch returned from this partition, also by earlier fetches; -1: unknown. */
  lastEpoch = -1
  /** Changes found since the fetcher last took them. */
  epochChanges: EpochChange[] = []
  isConsumed = false
  isInitialized = false

  private readonly options: FetchReadOptions
  private readonly bytes: Uint8Array
  /** Aborted transactions by first offset. The first `abortedBegun` of them begin at or below the current batch. */
  private readonly aborted: readonly { readonly producerId: number; readonly firstOffset: number }[]
  private abortedBegun = 0
  private readonly abortedProducers = new Set<number>()
  /** `nextBatch`, `currentBatch`: where a batch begins in `bytes`; -1: no batch read yet. */
  private nextBatch = 0
  private currentBatch = -1
  private records: ReturnType<typeof readRecords> = []
  private nextRecord = 0
  private pendingError: CorruptBatchError | undefined = undefined

  constructor(
    { topic, key, fetchOffset, currentLeaderEpoch = -1 }: FetchedPartition,
    topicId: string,
    data: FetchResponsePartitionData,
    options: FetchReadOptions,
  ) {
    this.topic = topic
    this.topicId = topicId
    this.key = key
    this.partition = data.partitionIndex
    this.data = data
    this.fetchOffset = fetchOffset
    this.currentLeaderEpoch = currentLeaderEpoch
    this.nextFetchOffset = fetchOffset
    this.nodeId = options.nodeId
    this.options = options
    this.bytes = data.records ?? EMPTY
    this.aborted = [...(data.abortedTransactions ?? [])].sort((a, b) => a.firstOffset - b.firstOffset)
  }

  drain(): void {
    this.isConsumed = true
    this.records = []
  }

  /**
   * Returns at most `max` records. Records before an unreadable batch are returned first; the next call then throws.
   * @throws CorruptBatchError when not even the next record can be read
   */
  take(max: number): ConsumerRecord[] {
    const taken: ConsumerRecord[] = []
    if (this.isConsumed) return taken
    try {
      if (this.pendingError !== undefined) throw this.pendingError
      while (taken.length < max) {
        const record = this.next()
        if (record === undefined) break
        this.nextFetchOffset = record.offset + 1
        const { offset, timestamp, key, value, headers } = record
        taken.push({
          topic: this.topic,
          topicId: this.topicId,
          partition: this.partition,
          offset,
          leaderEpoch: this.lastEpoch,
          producerId: producerIdOf(this.bytes, this.currentBatch),
          timestamp,
          key,
          value,
          headers,
        })
      }
    } catch (error) {
      // A decoding error is reported even without check.crcs (CompletedFetch#fetchRecords).
      if (error instanceof DecodeError)
        this.pendingError = new CorruptBatchError(`batch of ${this.key} at ${this.nextFetchOffset}: ${error.message}`)
      else if (error instanceof CorruptBatchError) this.pendingError = error
      else throw error
      if (taken.length === 0) throw this.pendingError
    }
    return taken
  }

  private next(): ReturnType<typeof readRecords>[number] | undefined {
    const { bytes, options } = this
    for (;;) {
      while (this.nextRecord < this.records.length) {
        const record = this.records[this.nextRecord++]!
        if (record.offset < this.nextFetchOffset) continue
        if (!isControlOf(bytes, this.currentBatch)) return record
        this.nextFetchOffset = record.offset + 1
      }
      if (!isWholeBatchAt(bytes, this.nextBatch)) {
        if (this.currentBatch >= 0) this.nextFetchOffset = nextOffsetOf(bytes, this.currentBatch)
        this.drain()
        return undefined
      }
      const batch = this.nextBatch
      const leaderEpoch = leaderEpochOf(bytes, batch)
      if (leaderEpoch !== this.lastEpoch) {
        const { topic, topicId, partition, nextFetchOffset: position, lastEpoch: before } = this
        this.epochChanges.push({ topic, topicId, partition, position, before, leaderEpoch })
        this.lastEpoch = leaderEpoch
      }
      if (options.checkCrcs && !isValidBatch(bytes, batch))
        throw new CorruptBatchError(`batch of ${this.key} at ${this.nextFetchOffset} fails its CRC`)
      this.currentBatch = batch
      this.nextBatch += batchSizeOf(bytes, batch)
      if (options.readCommitted && this.isAborted(batch)) {
        this.nextFetchOffset = nextOffsetOf(bytes, batch)
        continue
      }
      this.records = readRecords(bytes, batch)
      this.nextRecord = 0
    }
  }

  private isAborted(batch: number): boolean {
    const { bytes, aborted } = this
    const producerId = producerIdOf(bytes, batch)
    if (producerId < 0) return false
    const lastOffset = lastOffsetOf(bytes, batch)
    while (this.abortedBegun < aborted.length && aborted[this.abortedBegun]!.firstOffset <= lastOffset) {
      this.abortedProducers.add(aborted[this.abortedBegun++]!.producerId)
    }
    if (isControlOf(bytes, batch)) {
      if (controlTypeOf(bytes, batch) === ControlType.ABORT) this.abortedProducers.delete(producerId)
      return false
    }
    return isTransactionalOf(bytes, batch) && this.abortedProducers.has(producerId)
  }
}
