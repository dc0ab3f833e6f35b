/**
 * A batch that is being filled, waits, is on the wire or waits for its retry (ProducerBatch and
 * MemoryRecordsBuilder).
 *
 * Invariant: bytes handed to the network never change; new producer state creates new bytes (KAFKA-19012 is the bug
 * without this rule).
 *
 * Unlike Kafka, the batch notes for the checkers whether it may already be in a log. `mayBeWritten` is set when an
 * attempt ends in anything but a rejection before the append; an error after that is never definite.
 */
import { ZERO_UUID } from '../../protocol/uuid.ts'
import { Future } from '../../../base/task.ts'
import type { Task } from '../../../base/task.ts'
import { msToUs } from '../../../base/time.ts'
import type { Micros, Millis } from '../../../base/time.ts'
import { HEADER_SIZE, buildBatch, recordSize } from '../../protocol/records/record-batch.ts'
import type { RecordInput } from '../../protocol/records/record-batch.ts'
import { CompressionRatio } from './compression-ratio.ts'
import type { SendResult } from './send-result.ts'

const UNCOMPRESSED = new CompressionRatio('none')

/**
 * Largest possible size of a batch with only this record. Its length, timestamp and offset are varints of at least one
 * byte and at most 5, 10 and 5 bytes, so they may need 17 bytes more than `recordSize` counts
 * (AbstractRecords#estimateSizeInBytesUpperBound, which is up to two bytes less for long records).
 */
export function upperBoundSize(record: RecordInput): number {
  return HEADER_SIZE + recordSize(record, 0, 0) + 17
}

export interface ProducerBatchOptions {
  readonly topic: string
  readonly partition: number
  readonly createdAt: Micros
  /** Largest size in bytes; a single record may exceed it. */
  readonly writeLimit: number
  /** Bytes of the buffer pool that the batch holds until it is done; 0 for parts of a split batch. */
  readonly reservedBytes: number
  /** The producer's compression type and estimates; absent: not compressed. */
  readonly ratio?: CompressionRatio
}

export class ProducerBatch {
  readonly topic: string
  readonly partition: number
  readonly createdAt: Micros
  readonly records: RecordInput[] = []
  /** The result of each record, in the order of `records`. */
  readonly futures: Future<SendResult>[] = []
  readonly reservedBytes: number
  /** Completes when every record has its result, or has moved to a part of a split. */
  private readonly done = new Future<void>()
  isClosed = false

  attempts = 0
  lastAttemptAt: Micros
  /** Put back into its queue at least once after the sender had taken it from there (ProducerBatch#inRetry). */
  inRetry = false
  /** Handed to the network, without a response yet. */
  onTheWire = false
  mayBeWritten = false
  /** The id that the producer's metadata had for the topic at the last attempt. */
  requestedTopicId = ZERO_UUID
  /** With `--fix KAFKA-14034`: the batch failed instead of being renumbered. A late response is ignored. */
  isAbandoned = false

  producerId = -1
  producerEpoch = -1
  baseSequence = -1
  isTransactional = false
  /** The producer state was replaced after the batch was last sent (ProducerBatch#sequenceHasBeenReset). */
  sequenceHasBeenReset = false

  private readonly writeLimit: number
  private readonly ratio: CompressionRatio
  private readonly ratioFactor: number
  /** Size of the records, uncompressed. */
  private recordBytes = 0
  private bytes: Uint8Array | undefined = undefined
  private parts: readonly ProducerBatch[] = []
  private leaderEpoch = -1
  private attemptsWhenLeaderChanged = 0

  constructor({ topic, partition, createdAt, writeLimit, reservedBytes, ratio = UNCOMPRESSED }: ProducerBatchOptions) {
    this.topic = topic
    this.partition = partition
    this.createdAt = createdAt
    this.lastAttemptAt = createdAt
    this.writeLimit = writeLimit
    this.reservedBytes = reservedBytes
    this.ratio = ratio
    this.ratioFactor = ratio.factor(topic)
  }

  /** Actual size of a closed batch, estimated size of an open one (MemoryRecordsBuilder#estimatedSizeInBytes). */
  get sizeInBytes(): number {
    return this.bytes?.length ?? HEADER_SIZE + Math.trunc(this.recordBytes * this.ratioFactor)
  }

  get recordCount(): number {
    return this.records.length
  }

  get hasSequence(): boolean {
    return this.baseSequence !== -1
  }

  get lastSequence(): number {
    return this.baseSequence + this.recordCount - 1
  }

  get isDone(): boolean {
    return this.done.isSettled
  }

  get isFull(): boolean {
    return this.isClosed || (this.records.length > 0 && this.sizeInBytes >= this.writeLimit)
  }

  hasReachedDeliveryTimeout(deliveryTimeoutMs: Millis, now: Micros): boolean {
    return now - this.createdAt >= msToUs(deliveryTimeoutMs)
  }

  /** False when the batch is closed or has no room; in an open batch the first record always fits. */
  tryAppend(record: RecordInput, future: Future<SendResult>): boolean {
    if (this.isClosed) return false
    const first = this.records[0]
    const size = recordSize(record, first === undefined ? 0 : record.timestamp - first.timestamp, this.records.length)
    if (first !== undefined && this.sizeInBytes + size > this.writeLimit) return false
    this.records.push(record)
    this.futures.push(future)
    this.recordBytes += size
    return true
  }

  setProducerState(producerId: number, producerEpoch: number, baseSequence: number): void {
    this.producerId = producerId
    this.producerEpoch = producerEpoch
    this.baseSequence = baseSequence
    this.bytes = undefined
  }

  resetProducerState(producerId: number, producerEpoch: number, baseSequence: number): void {
    this.setProducerState(producerId, producerEpoch, baseSequence)
    this.sequenceHasBeenReset = true
  }

  /** Ends appending and returns the bytes to send. */
  close(): Uint8Array {
    this.isClosed = true
    this.sequenceHasBeenReset = false
    if (this.bytes === undefined) {
      this.bytes = buildBatch({
        producerId: this.producerId,
        producerEpoch: this.producerEpoch,
        baseSequence: this.baseSequence,
        isTransactional: this.isTransactional,
        compression: this.ratio.type,
        records: this.records,
      })
      this.ratio.observe(this.topic, this.compressionRatio)
    }
    return this.bytes
  }

  /** Compressed size of a closed batch's records, as a share of their uncompressed size. */
  private get compressionRatio(): number {
    return (this.sizeInBytes - HEADER_SIZE) / this.recordBytes
  }

  reenqueued(now: Micros): void {
    this.attempts++
    this.lastAttemptAt = now
    this.inRetry = true
  }

  /** Notes at which attempt a newer leader became known: a retry to a new leader does not back off (KIP-951). */
  observeLeaderEpoch(leaderEpoch: number): void {
    if (leaderEpoch <= this.leaderEpoch) return
    this.leaderEpoch = leaderEpoch
    this.attemptsWhenLeaderChanged = this.attempts
  }

  get leaderChangedForThisRetry(): boolean {
    return this.attempts >= 1 && this.attempts === this.attemptsWhenLeaderChanged
  }

  /**
   * Splits a batch that the broker rejected as too large. The parts keep the creation time and continue the sequence.
   *
   * Unlike Kafka, every split at least halves the batch. The Java client first splits into parts of `batchSize`, and
   * halves only parts that are rejected again, down to the estimated size of their largest record.
   */
  split(batchSize: number): readonly ProducerBatch[] {
    this.ratio.reset(this.topic, this.compressionRatio)
    const options: ProducerBatchOptions = {
      topic: this.topic,
      partition: this.partition,
      createdAt: this.createdAt,
      writeLimit: Math.min(batchSize, Math.ceil(this.sizeInBytes / 2)),
      reservedBytes: 0,
      ratio: this.ratio,
    }
    const parts: ProducerBatch[] = []
    let part: ProducerBatch | undefined
    for (const [index, record] of this.records.entries()) {
      const future = this.futures[index]!
      if (part === undefined || !part.tryAppend(record, future)) {
        part = new ProducerBatch(options)
        part.mayBeWritten = this.mayBeWritten
        part.tryAppend(record, future)
        parts.push(part)
      }
    }
    let sequence = this.baseSequence
    for (const each of parts) {
      each.isClosed = true
      each.isTransactional = this.isTransactional
      if (this.hasSequence) each.setProducerState(this.producerId, this.producerEpoch, sequence)
      sequence += each.recordCount
    }
    this.parts = parts
    this.done.complete()
    return this.parts
  }

  /** Waits until every record has its result, also if the batch is split meanwhile (KAFKA-19479). */
  *awaitResults(): Task<void> {
    yield* this.done.wait()
    for (const part of this.parts) yield* part.awaitResults()
  }

  /**
   * Completes the futures of all records; false when they were complete. `baseOffset` is -1 when the offset is not
   * known, and `logAppendTime` is -1 when the records keep their own timestamps.
   */
  succeed(baseOffset: number, logAppendTime: number, topicId: string = ZERO_UUID): boolean {
    if (this.isDone) return false
    const { topic, partition } = this
    for (const [index, future] of this.futures.entries()) {
      const timestamp = logAppendTime === -1 ? this.records[index]!.timestamp : logAppendTime
      future.complete({
        ok: true,
        topic,
        topicId,
        ...(topicId === ZERO_UUID && { requestedTopicId: this.requestedTopicId }),
        partition,
        offset: baseOffset < 0 ? -1 : baseOffset + index,
        timestamp,
      })
    }
    return this.done.complete()
  }

  /**
   * Fails the futures of all records; false when they were complete. Definite only if no attempt can have reached a
   * log.
   */
  fail(error: string): boolean {
    if (this.isDone) return false
    const definite = !this.mayBeWritten && !this.onTheWire
    const result: SendResult = { ok: false, topic: this.topic, partition: this.partition, error, definite }
    for (const future of this.futures) future.complete(result)
    return this.done.complete()
  }
}
