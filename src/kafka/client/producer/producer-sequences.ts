/**
 * Producer id, epoch and sequences: the part of TransactionManager that idempotent and transactional producers share.
 * IdempotentState and TransactionalSequences hold the differences: when a batch may be retried, and the effect of a
 * lost sequence.
 *
 * A batch gets its sequence when it is drained, which means taken from its queue to be sent. A retry keeps id, epoch
 * and sequence, unless the batch was renumbered meanwhile. After an epoch bump, a partition that is not renumbered
 * keeps its old epoch until none of its batches is in flight (KAFKA-12152 is the bug without this rule).
 */
import { invariant } from '../../../base/assert.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { PartitionSequences } from './partition-sequences.ts'
import type { ProducerBatch } from './producer-batch.ts'

export abstract class ProducerSequences {
  producerId = -1
  producerEpoch = -1

  abstract readonly isTransactional: boolean
  protected readonly env: Env
  protected readonly partitions = new Map<string, PartitionSequences>()
  /** For partitions with a batch that expired after it was sent: the sequence after the last such batch. */
  protected readonly unresolved = new Map<string, number>()

  constructor(env: Env) {
    this.env = env
  }

  /**
   * True when `batch` may be sent again after this error. May request an epoch bump (TransactionManager#canRetry).
   * `logStartOffset`: from the response; -1: unknown.
   */
  abstract canRetry(batch: ProducerBatch, errorCode: number, logStartOffset: number): boolean

  /** `sequenceLost`: the batch failed although retries were left, so its sequence will never be used. */
  abstract failed(batch: ProducerBatch, errorCode: number, error: string, sequenceLost: boolean): void

  /** The partition has no batch in flight, but the broker never acknowledged some of its sequences. */
  protected abstract gapFound(key: string): void

  /** True when all waiting batches are ready at once, without their linger time. */
  get sendsAll(): boolean {
    return false
  }

  get hasProducerId(): boolean {
    return this.producerId !== -1
  }

  /** Gives a new batch its sequence and tracks it as in flight. */
  assign(batch: ProducerBatch): void {
    invariant(this.hasProducerId && !batch.hasSequence, 'numbers are assigned once, and only under a producer id')
    const state = this.of(batch)
    // No batch is in flight, so none has to be renumbered or removed (`() => true`).
    if (this.isStale(state) && state.inFlight.length === 0) {
      state.startAtBeginning(this.producerId, this.producerEpoch, () => true)
    }
    batch.isTransactional = this.isTransactional
    batch.setProducerState(this.producerId, this.producerEpoch, state.take(batch.recordCount))
    state.add(batch)
  }

  /**
   * True when the first batch of a partition's queue may be drained now
   * (RecordAccumulator#shouldStopDrainBatchesForPartition).
   */
  mayDrain(first: ProducerBatch): boolean {
    if (!this.hasProducerId) return false
    const state = this.of(first)
    const next = state.inFlight[0]
    if (!first.hasSequence) {
      if (next !== undefined && this.isStale(state)) return false
      return !this.unresolved.has(this.key(first))
    }
    // A retry is sent only as the oldest batch in flight, so that batches keep their order.
    return next === undefined || next.baseSequence === first.baseSequence
  }

  track(batch: ProducerBatch): void {
    this.of(batch).add(batch)
  }

  untrack(batch: ProducerBatch): void {
    this.of(batch).remove(batch)
  }

  isTracked(batch: ProducerBatch): boolean {
    return this.of(batch).inFlight.includes(batch)
  }

  completed(batch: ProducerBatch): void {
    const state = this.of(batch)
    state.lastAckedSequence = Math.max(state.lastAckedSequence, batch.lastSequence)
    state.remove(batch)
  }

  /** A batch expired after it was sent: the partition gets no new batches until the others in flight are resolved. */
  markUnresolved(batch: ProducerBatch): void {
    const key = this.key(batch)
    this.unresolved.set(key, Math.max(this.unresolved.get(key) ?? 0, batch.lastSequence + 1))
  }

  /** Once an unresolved partition has no batch in flight, checks its sequences for a gap. */
  resolveSequences(): void {
    for (const key of this.unresolved.keys()) {
      const state = this.stateOf(key)
      if (state.inFlight.length > 0) continue
      if (!state.isNext(state.nextSequence)) this.gapFound(key)
      this.unresolved.delete(key)
    }
  }

  /** The broker has no state of this producer for the partition: its sequences begin again. */
  protected forgetPartition(batch: ProducerBatch): void {
    this.partitions.delete(this.key(batch))
    this.unresolved.delete(this.key(batch))
  }

  protected isStale(state: PartitionSequences): boolean {
    return state.producerId !== this.producerId || state.producerEpoch !== this.producerEpoch
  }

  protected key(batch: ProducerBatch): string {
    return partitionName(batch.topic, batch.partition)
  }

  protected of(batch: ProducerBatch): PartitionSequences {
    return this.stateOf(this.key(batch))
  }

  protected stateOf(key: string): PartitionSequences {
    let state = this.partitions.get(key)
    if (state === undefined) this.partitions.set(key, (state = new PartitionSequences()))
    return state
  }
}
