/**
 * Batches that wait to be sent, in one queue for each partition (RecordAccumulator, BufferPool).
 *
 * A batch is ready when it is full, has lingered, memory is exhausted, or the producer flushes, closes or ends a
 * transaction; a retry when its backoff is over or a newer leader became known. A drain takes one batch from each
 * partition of a node, beginning where the last drain stopped. As in Kafka, the drain of a node ends at a batch that
 * must wait for a producer id or for earlier batches of its partition. A batch that waits for its backoff is only
 * skipped.
 */
import { msToUs } from '../../../base/time.ts'
import type { Future } from '../../../base/task.ts'
import type { Micros } from '../../../base/time.ts'
import type { ProducerConfig } from '../../../config/client.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { isForced } from '../../../simulator/api/force.ts'
import type { RecordInput } from '../../protocol/records/record-batch.ts'
import { Backoff } from '../backoff.ts'
import { CompressionRatio } from './compression-ratio.ts'
import type { BrokerNode, ClusterMetadata } from '../cluster-metadata.ts'
import type { ProducerSequences } from './producer-sequences.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import { ProducerBatch, upperBoundSize } from './producer-batch.ts'
import type { SendResult } from './send-result.ts'
import { StickyPartitioner } from './sticky-partitioner.ts'
import type { PartitionChoices } from './sticky-partitioner.ts'

interface PartitionQueue {
  readonly topic: string
  readonly partition: number
  readonly key: string
  readonly batches: ProducerBatch[]
  /** With max.in.flight=1: a batch of the partition is on the wire, so the next batch must wait. */
  muted: boolean
}

export interface ReadyCheck {
  readonly nodes: ReadonlyMap<number, BrokerNode>
  /** Earliest time at which another batch may become ready. */
  readonly nextCheck: Micros
  readonly hasUnknownLeader: boolean
}

export class RecordAccumulator {
  isClosed = false
  flushesInProgress = 0
  /** A record waits for memory. */
  isExhausted = false

  private readonly env: Env
  private readonly config: ProducerConfig
  private readonly metadata: ClusterMetadata
  private readonly sequences: ProducerSequences | undefined
  private readonly backoff: Backoff
  private readonly compression: CompressionRatio
  private readonly queues = new Map<string, PartitionQueue>()
  private readonly byTopic = new Map<string, PartitionQueue[]>()
  private readonly partitioners = new Map<string, StickyPartitioner>()
  private readonly incomplete = new Set<ProducerBatch>()
  /** Partition at which each node's last drain stopped. */
  private readonly drainFrom = new Map<number, string>()
  private availableMemory: number

  constructor(env: Env, config: ProducerConfig, metadata: ClusterMetadata, sequences: ProducerSequences | undefined) {
    this.env = env
    this.config = config
    this.metadata = metadata
    this.sequences = sequences
    this.backoff = new Backoff(env, 'produce-backoff', config.retryBackoffMs, config.retryBackoffMaxMs)
    this.compression = new CompressionRatio(config.compressionType)
    this.availableMemory = config.bufferMemory
  }

  /**
   * Adds a record to the last batch of its partition or to a new batch. With `partition` undefined the sticky
   * partitioner chooses. Returns `false` without memory for a new batch, `timed-out` if the buggify site `full-buffer`
   * acts, and otherwise the partition and whether the sender must wake up.
   */
  append(
    topic: string,
    partition: number | undefined,
    record: RecordInput,
    future: Future<SendResult>,
    choices: PartitionChoices,
  ): { readonly partition: number; readonly wakeSender: boolean } | false | 'timed-out' {
    const partitioner = this.partitioner(topic)
    for (;;) {
      const sticky = partition === undefined ? partitioner.peek(choices) : undefined
      const queue = this.queue(topic, sticky?.partition ?? partition!)
      const last = queue.batches[queue.batches.length - 1]
      if (sticky !== undefined && (last === undefined || last.isFull)) {
        // Counts no bytes, but performs a switch of partitions that was delayed because the batch was not full.
        partitioner.produced(sticky, 0, choices, true)
        if (!partitioner.isCurrent(sticky)) continue
      }
      const before = last?.sizeInBytes ?? 0
      if (last !== undefined && last.tryAppend(record, future)) {
        if (sticky !== undefined) partitioner.produced(sticky, last.sizeInBytes - before, choices, last.isFull)
        return { partition: queue.partition, wakeSender: queue.batches.length > 1 || last.isFull }
      }
      const size = Math.max(this.config.batchSize, upperBoundSize(record))
      if (size > this.availableMemory) return false
      // However small buffer.memory is, an empty buffer has room for every record that is not too large.
      const isInUse = this.availableMemory < this.config.bufferMemory
      if (isInUse && isForced(this.env, 'full-buffer', topic)) return 'timed-out'
      if (last !== undefined) last.isClosed = true
      this.availableMemory -= size
      const batch = new ProducerBatch({
        topic,
        partition: queue.partition,
        createdAt: this.env.now(),
        writeLimit: size,
        reservedBytes: size,
        ratio: this.compression,
      })
      batch.tryAppend(record, future)
      queue.batches.push(batch)
      this.incomplete.add(batch)
      if (sticky !== undefined) partitioner.produced(sticky, batch.sizeInBytes, choices, batch.isFull)
      return { partition: queue.partition, wakeSender: true }
    }
  }

  /** Nodes with a batch to send now, and when to check again. */
  ready(now: Micros): ReadyCheck {
    const nodes = new Map<number, BrokerNode>()
    let nextCheck = Infinity
    let hasUnknownLeader = false
    const sendAll = this.isExhausted || this.isClosed || this.flushesInProgress > 0 || this.sequences?.sendsAll === true
    for (const [topic, queues] of this.byTopic) {
      const count = this.metadata.topic(topic)?.partitions.length ?? 0
      // Queue lengths for the sticky partitioner, once every partition has a queue.
      const load: { partition: number; length: number }[] | undefined =
        count > 1 && queues.length >= count ? [] : undefined
      for (const queue of queues) {
        const first = queue.batches[0]
        if (first === undefined && load === undefined) continue
        const { node, epoch } = this.metadata.leader(topic, queue.partition)
        if (node !== undefined) load?.push({ partition: queue.partition, length: queue.batches.length })
        if (first === undefined) continue
        first.observeLeaderEpoch(epoch)
        if (node === undefined) {
          hasUnknownLeader = true
          continue
        }
        if (nodes.has(node.id) || queue.muted) continue
        const retryAt = this.retryTime(first)
        const isRetryDue = retryAt <= now
        const isFull = queue.batches.length > 1 || first.isFull
        const readyAt = Math.max(retryAt, isFull || sendAll ? 0 : first.lastAttemptAt + msToUs(this.config.lingerMs))
        if (isRetryDue && readyAt <= now) nodes.set(node.id, node)
        else nextCheck = Math.min(nextCheck, readyAt)
      }
      if (this.config.partitioner === 'default') this.partitioners.get(topic)?.updateLoad(load)
    }
    return { nodes, nextCheck, hasUnknownLeader }
  }

  /**
   * Takes at most one batch of each partition led by `node`, up to max.request.size, and gives new batches their
   * sequences.
   */
  drain(node: BrokerNode, now: Micros): ProducerBatch[] {
    const led: PartitionQueue[] = []
    for (const queue of this.queues.values()) {
      if (this.metadata.leader(queue.topic, queue.partition).node?.id === node.id) led.push(queue)
    }
    const from = this.drainFrom.get(node.id)
    const start = Math.max(
      0,
      led.findIndex(queue => queue.key === from),
    )
    const drained: ProducerBatch[] = []
    let size = 0
    for (let i = 0; i < led.length; i++) {
      const queue = led[(start + i) % led.length]!
      this.drainFrom.set(node.id, queue.key)
      const first = queue.batches[0]
      if (queue.muted || first === undefined || this.retryTime(first) > now) continue
      if (size + first.sizeInBytes > this.config.maxRequestSize && drained.length > 0) break
      if (this.sequences !== undefined) {
        if (!this.sequences.mayDrain(first)) break
        // The next batch's sequence depends on the number of records, so the batch takes no more of them.
        first.isClosed = true
        if (!first.hasSequence) this.sequences.assign(first)
      }
      queue.batches.shift()
      size += first.close().length
      drained.push(first)
    }
    return drained
  }

  /** Puts a batch back for its retry: with idempotence in the order of the sequences, otherwise at the front. */
  reenqueue(batch: ProducerBatch, now: Micros): void {
    batch.reenqueued(now)
    this.insert(batch)
  }

  /** Puts back a drained batch that was never sent. */
  giveBack(batch: ProducerBatch): void {
    this.insert(batch)
  }

  /** Splits a batch that a broker rejected as too large and puts the parts back. */
  splitAndReenqueue(batch: ProducerBatch): void {
    const parts = batch.split(this.config.batchSize)
    for (const part of parts.toReversed()) {
      this.incomplete.add(part)
      if (part.hasSequence) this.sequences?.track(part)
      this.insert(part)
    }
  }

  private insert(batch: ProducerBatch): void {
    const { batches } = this.queue(batch.topic, batch.partition)
    let index = 0
    if (this.sequences !== undefined) {
      while (index < batches.length && batches[index]!.hasSequence && batches[index]!.baseSequence < batch.baseSequence)
        index++
    }
    batches.splice(index, 0, batch)
  }

  /** Removes and returns the waiting batches past their delivery timeout. */
  expired(now: Micros): ProducerBatch[] {
    const expired: ProducerBatch[] = []
    for (const queue of this.queues.values()) {
      while (queue.batches.length > 0 && this.hasExpired(queue.batches[0]!, now)) expired.push(queue.batches.shift()!)
    }
    return expired
  }

  hasExpired(batch: ProducerBatch, now: Micros): boolean {
    return batch.hasReachedDeliveryTimeout(this.config.deliveryTimeoutMs, now)
  }

  /**
   * The earliest delivery timeout of the waiting batches. Like `expired`, it checks only the first batch of each
   * partition: an older batch behind a retried batch expires after it (RecordAccumulator#expiredBatches).
   */
  nextExpiry(): Micros {
    let earliest = Infinity
    for (const { batches } of this.queues.values()) {
      if (batches.length > 0) earliest = Math.min(earliest, batches[0]!.createdAt)
    }
    return earliest + msToUs(this.config.deliveryTimeoutMs)
  }

  /** Frees the memory of a batch that is done. */
  release(batch: ProducerBatch): void {
    if (!this.incomplete.delete(batch)) return
    this.availableMemory += batch.reservedBytes
  }

  /** Removes a failed batch from its queue. */
  remove(batch: ProducerBatch): void {
    const { batches } = this.queue(batch.topic, batch.partition)
    const index = batches.indexOf(batch)
    if (index >= 0) batches.splice(index, 1)
  }

  mute(batch: ProducerBatch, muted: boolean): void {
    this.queue(batch.topic, batch.partition).muted = muted
  }

  incompleteBatches(): ProducerBatch[] {
    return [...this.incomplete]
  }

  get hasIncomplete(): boolean {
    return this.incomplete.size > 0
  }

  private retryTime(batch: ProducerBatch): Micros {
    if (batch.attempts === 0 || batch.leaderChangedForThisRetry) return 0
    return batch.lastAttemptAt + this.backoff.delay(batch.attempts - 1, partitionName(batch.topic, batch.partition))
  }

  private partitioner(topic: string): StickyPartitioner {
    let partitioner = this.partitioners.get(topic)
    if (partitioner === undefined) {
      partitioner = new StickyPartitioner(this.env, topic, this.config.batchSize)
      this.partitioners.set(topic, partitioner)
    }
    return partitioner
  }

  private queue(topic: string, partition: number): PartitionQueue {
    const key = partitionName(topic, partition)
    let queue = this.queues.get(key)
    if (queue === undefined) {
      queue = { topic, partition, key, batches: [], muted: false }
      this.queues.set(key, queue)
      const siblings = this.byTopic.get(topic)
      if (siblings === undefined) this.byTopic.set(topic, [queue])
      else siblings.push(queue)
    }
    return queue
  }
}
