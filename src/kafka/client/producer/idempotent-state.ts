/**
 * Sequences of a producer that is idempotent but not transactional: it bumps its epoch by itself.
 *
 * OUT_OF_ORDER_SEQUENCE_NUMBER is retried. The epoch is bumped only after a proven gap (the broker rejected the batch
 * that follows the last acknowledged batch), after UNKNOWN_PRODUCER_ID, or when a batch is given up after it was sent
 * (KIP-360). The producer bumps locally and renumbers the batches in flight of the affected partitions.
 *
 * Known bug, copied from Java (KAFKA-14034): a renumbered batch may already be in the log under its old numbers, and
 * the broker then appends it again. With `--fix KAFKA-14034` such a batch fails as indeterminate instead. The defect
 * KAFKA-14034 makes the bug frequent: any rejection counts as proof, for all partitions at once (as earlier versions
 * of the producers of librdkafka and Redpanda did).
 */
import type { Env } from '../../../simulator/api/env.ts'
import { ErrorCode, errorName, isRetriable } from '../../protocol/errors.ts'
import type { PartitionSequences } from './partition-sequences.ts'
import type { ProducerBatch } from './producer-batch.ts'
import { ProducerSequences } from './producer-sequences.ts'

const MAX_EPOCH = 32_767
/** Replaces MAX_EPOCH in some trials (buggify `few-epochs`), so that a producer runs out of epochs. */
const FEW_EPOCHS = 6

export class IdempotentState extends ProducerSequences {
  readonly isTransactional = false

  private readonly abandon: (batch: ProducerBatch) => void
  private readonly toRenumber = new Set<string>()
  private bumpReason: string | undefined = undefined

  /** `abandon` fails a batch that must not be renumbered (fix KAFKA-14034). */
  constructor(env: Env, abandon: (batch: ProducerBatch) => void) {
    super(env)
    this.abandon = abandon
  }

  /** Takes a new id from InitProducerId and renumbers the partitions that waited for it. */
  adopt(producerId: number, producerEpoch: number): void {
    this.producerId = producerId
    this.producerEpoch = producerEpoch
    this.renumberPartitions()
  }

  failed(batch: ProducerBatch, errorCode: number, _error: string, sequenceLost: boolean): void {
    this.untrack(batch)
    // Unreached: no simulated broker returns this error.
    if (errorCode === ErrorCode.UNKNOWN_PRODUCER_ID) this.forgetPartition(batch)
    else if (sequenceLost || errorCode === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER)
      this.requestBump(batch, errorName(errorCode))
  }

  canRetry(batch: ProducerBatch, errorCode: number, logStartOffset: number): boolean {
    const state = this.of(batch)
    const afterExpired = this.unresolved.get(this.key(batch))
    // Unreached: no simulated broker returns this error.
    if (errorCode === ErrorCode.UNKNOWN_PRODUCER_ID) {
      // Retry without a bump if the response has no log start offset (the partition has moved), or if the batch was
      // renumbered after it was sent (the error is about its old numbers).
      if (logStartOffset !== -1 && !batch.sequenceHasBeenReset) this.requestBump(batch, 'UNKNOWN_PRODUCER_ID')
      return true
    }
    if (errorCode === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER) {
      if (afterExpired === undefined) {
        if (this.isProvenGap(state, batch) && !batch.sequenceHasBeenReset)
          this.requestBump(batch, 'OUT_OF_ORDER_SEQUENCE_NUMBER')
      } else if (batch.baseSequence === afterExpired) {
        this.requestBump(batch, 'gap after an expired batch')
      }
      return true
    }
    return isRetriable(errorCode)
  }

  /** True when the rejected batch follows the last acknowledged batch: no batch still in flight can fill the gap. */
  private isProvenGap(state: PartitionSequences, batch: ProducerBatch): boolean {
    if (this.env.defects.has('KAFKA-14034')) return true
    return state.isNext(batch.baseSequence)
  }

  /**
   * Bumps the epoch if a batch required it. When the epochs are exhausted, drops the id; the sender then requests
   * another.
   */
  bumpIfNeeded(): void {
    const reason = this.bumpReason
    if (reason === undefined || !this.hasProducerId) return
    this.bumpReason = undefined
    if (this.producerEpoch >= (this.env.buggify.has('few-epochs') ? FEW_EPOCHS : MAX_EPOCH)) {
      this.producerId = -1
      this.producerEpoch = -1
      return
    }
    this.producerEpoch++
    this.env.observe({
      kind: 'client-epoch-bump',
      producerId: this.producerId,
      producerEpoch: this.producerEpoch,
      reason,
    })
    this.renumberPartitions()
  }

  protected gapFound(key: string): void {
    this.bumpReason ??= 'expired batches'
    this.toRenumber.add(key)
  }

  private renumberPartitions(): void {
    for (const key of this.toRenumber) {
      this.stateOf(key).startAtBeginning(this.producerId, this.producerEpoch, (batch, sequence) =>
        this.mayRenumber(batch, sequence),
      )
      this.unresolved.delete(key)
    }
    this.toRenumber.clear()
  }

  /** A batch that cannot be in a log is always renumbered; for all others see KAFKA-14034 above. */
  private mayRenumber(batch: ProducerBatch, sequence: number): boolean {
    if (!batch.mayBeWritten && !batch.onTheWire) return true
    if (this.env.defects.has('KAFKA-14034')) return true
    if (this.env.fixes.has('KAFKA-14034')) {
      this.abandon(batch)
      return false
    }
    this.env.observe({
      kind: 'client-renumbered',
      topic: batch.topic,
      partition: batch.partition,
      producerId: this.producerId,
      fromEpoch: batch.producerEpoch,
      toEpoch: this.producerEpoch,
      fromSequence: batch.baseSequence,
      toSequence: sequence,
    })
    return true
  }

  private requestBump(batch: ProducerBatch, reason: string): void {
    this.bumpReason ??= reason
    this.toRenumber.add(this.key(batch))
    if (this.env.defects.has('KAFKA-14034')) for (const key of this.partitions.keys()) this.toRenumber.add(key)
  }
}
