/**
 * Sequences of a transactional producer: an error fails the transaction, and sequences begin again under the next epoch
 * (the transactional branches of TransactionManager). No batch is renumbered under a new epoch, so KAFKA-14034 cannot
 * occur.
 *
 * Unlike Kafka, UNKNOWN_PRODUCER_ID fails the transaction even if retention explains the error: the broker deleted all
 * records of the producer. No 4.x broker returns this error.
 */
import type { Env } from '../../../simulator/api/env.ts'
import { ErrorCode, isRetriable } from '../../protocol/errors.ts'
import type { ProducerBatch } from '../producer/producer-batch.ts'
import { ProducerSequences } from '../producer/producer-sequences.ts'
import type { ProducerTransactionState } from './transaction-state.ts'

export class TransactionalSequences extends ProducerSequences {
  readonly isTransactional = true
  private readonly state: ProducerTransactionState

  constructor(env: Env, state: ProducerTransactionState) {
    super(env)
    this.state = state
  }

  override get sendsAll(): boolean {
    return this.state.isCompleting
  }

  /** Takes a new id or epoch: all sequences begin at 0. */
  adopt(producerId: number, producerEpoch: number): void {
    this.producerId = producerId
    this.producerEpoch = producerEpoch
    this.partitions.clear()
    this.unresolved.clear()
  }

  /** Allows only partitions of the transaction (TransactionManager#isSendToPartitionAllowed). */
  override mayDrain(first: ProducerBatch): boolean {
    return this.state.phase !== 'fatal-error' && this.state.added.has(this.key(first)) && super.mayDrain(first)
  }

  canRetry(batch: ProducerBatch, errorCode: number, logStartOffset: number): boolean {
    // Unreached: no simulated broker returns this error.
    if (errorCode === ErrorCode.UNKNOWN_PRODUCER_ID) return logStartOffset === -1 || batch.sequenceHasBeenReset
    if (errorCode === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER) {
      // Retriable if an earlier batch of the partition may still be acknowledged. Otherwise its sequences stay missing.
      return (
        !this.unresolved.has(this.key(batch)) &&
        (batch.sequenceHasBeenReset || !this.of(batch).isNext(batch.baseSequence))
      )
    }
    return isRetriable(errorCode)
  }

  failed(batch: ProducerBatch, errorCode: number, error: string, sequenceLost: boolean): void {
    const wasTracked = this.isTracked(batch)
    const { topic, partition, producerId } = batch
    // Known issue KAFKA-17754, only with transaction version 1: after a call of commit or abort,
    // TransactionManager#maybeTransitionToErrorState requests no new epoch, so the next transaction keeps the epoch of
    // this one. With version 2, every transaction has its own epoch.
    if (!this.state.isV2 && this.state.isCompleting && batch.hasSequence) {
      const freesSequence = sequenceLost && wasTracked && !this.state.epochBumpRequired
      this.env.observe({
        kind: 'client-epoch-kept',
        topic,
        partition,
        producerId,
        ...(freesSequence && { freesSequence }),
      })
      // The fix in the middle of a run. For an abort it would come too late, because its requests are queued already.
      if (freesSequence && this.state.phase === 'committing' && this.env.fixes.has('drop-late-transaction-requests'))
        this.state.epochBumpRequired = true
    }
    this.state.sendFailed(errorCode, error)
    this.untrack(batch)
    if (this.state.phase === 'fatal-error') return
    // Unreached: no simulated broker returns this error.
    if (errorCode === ErrorCode.UNKNOWN_PRODUCER_ID) this.forgetPartition(batch)
    else if (sequenceLost && wasTracked) this.of(batch).closeGap(batch.baseSequence, batch.recordCount)
  }

  protected gapFound(): void {
    this.state.failTransactionAndBump('TIMEOUT')
  }
}
