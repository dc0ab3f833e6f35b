/**
 * The effect of one append on one producer (Kafka's ProducerAppendInfo). It is computed and checked before the append,
 * and committed afterwards, so a rejected append changes nothing.
 *
 * Order of the checks (UnifiedLog#analyzeAndValidateProducerState); duplicates and the verification of the transaction
 * are checked earlier, in producer-check:
 * 1. epoch, except for replicated batches
 * 2. sequence, only for batches of clients
 * 3. no non-transactional batch in an open transaction
 *
 * A marker must not have an older coordinator epoch than the last marker, or an older producer epoch. With transaction
 * version 2 each transaction has its own epoch, and its marker has the next epoch. While a transaction is open, the
 * marker's producer epoch must therefore be newer; otherwise a repeated marker of the previous transaction would end
 * this transaction.
 */
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { incrementSequence } from '../../protocol/records/record-batch.ts'
import { NO_EPOCH, NO_OFFSET, ProducerEntry } from './producer-entry.ts'
import type { ProducerBatchFields, RememberedBatch } from './producer-entry.ts'
import { followsSequence, NO_SEQUENCE } from './sequence.ts'
import type { VerificationEntry } from './verification.ts'

/** The largest producer epoch. A transaction in this epoch gets a marker of the same epoch, because none is newer. */
const LAST_EPOCH = 32_767
/** `transaction.version` from which each transaction has its own epoch (KIP-890). */
const EPOCH_BUMP_VERSION = 2

/**
 * The part that appends (Kafka's AppendOrigin). Only batches of clients have their sequences checked. A follower
 * accepts all epochs of replicated batches, because the leader has checked them.
 */
export type AppendOrigin = 'client' | 'coordinator' | 'replication' | 'raft'

/** The control record that ends a transaction. */
export interface EndMarker {
  readonly isAbort: boolean
  readonly coordinatorEpoch: number
  readonly timestamp: number
}

export interface CompletedTransaction {
  readonly producerId: number
  readonly firstOffset: number
  /** Offset of the marker. */
  readonly lastOffset: number
  readonly isAborted: boolean
}

/** A batch was rejected because of its epoch or sequence. */
export class ProducerRejection extends ApiError {
  /** The expected sequence; -1 if the batch was rejected because of its epoch. */
  readonly expectedSequence: number

  constructor(code: number, message: string, expectedSequence: number) {
    super(code, message)
    this.expectedSequence = expectedSequence
  }
}

export class ProducerAppend {
  /** The state of the producer after the batches so far, without its remembered batches. */
  readonly updated: ProducerEntry
  /** First offsets of the transactions that this append starts. */
  readonly startedTransactions: number[] = []
  /** The first sequence of an unknown producer, if accepted although it is not 0 (KAFKA-14359); else NO_SEQUENCE. */
  acceptedFirstSequence = NO_SEQUENCE
  /** True if the producer's verification guard was used or has become invalid. */
  endsVerification = false
  private readonly current: ProducerEntry
  private readonly origin: AppendOrigin
  /** With `--fix KAFKA-14359`: an unknown producer must begin with sequence 0. */
  private readonly requireZeroFirst: boolean
  private readonly verification: VerificationEntry | undefined
  private readonly added: RememberedBatch[] = []

  constructor(
    current: ProducerEntry,
    origin: AppendOrigin,
    o: { readonly requireZeroFirst: boolean; readonly verification: VerificationEntry | undefined },
  ) {
    this.current = current
    this.origin = origin
    this.requireZeroFirst = o.requireZeroFirst
    this.verification = o.verification
    this.updated = new ProducerEntry(current.producerId)
    this.updated.epoch = current.epoch
    this.updated.coordinatorEpoch = current.coordinatorEpoch
    this.updated.lastTimestamp = current.lastTimestamp
    this.updated.currentTxnFirstOffset = current.currentTxnFirstOffset
  }

  data(batch: ProducerBatchFields): void {
    this.checkEpoch(batch.producerEpoch)
    if (this.origin === 'client') this.checkSequence(batch.producerEpoch, batch.baseSequence)
    const { updated } = this
    if (updated.epoch !== batch.producerEpoch) {
      updated.epoch = batch.producerEpoch
      this.added.length = 0
    }
    this.added.push({
      lastSequence: batch.lastSequence,
      lastOffset: batch.lastOffset,
      offsetDelta: batch.lastOffset - batch.baseOffset,
      timestamp: batch.maxTimestamp,
    })
    updated.lastTimestamp = batch.maxTimestamp
    if (batch.isTransactional) this.endsVerification = true
    if (updated.currentTxnFirstOffset === NO_OFFSET) {
      if (!batch.isTransactional) return
      updated.currentTxnFirstOffset = batch.baseOffset
      this.startedTransactions.push(batch.baseOffset)
    } else if (!batch.isTransactional) {
      throw new ApiError(ErrorCode.INVALID_TXN_STATE, `producer ${batch.producerId} wrote outside its open transaction`)
    }
  }

  /**
   * Applies a transaction marker. Returns the transaction that it completes; undefined if none is open.
   * `keepsTimestamp`: see ProducerState#markersKeepTimestamp.
   */
  marker(
    marker: EndMarker,
    producerEpoch: number,
    offset: number,
    rules: { readonly transactionVersion: number; readonly keepsTimestamp?: boolean },
  ): CompletedTransaction | undefined {
    this.checkEpoch(producerEpoch)
    const { updated, verification } = this
    if (rules.transactionVersion >= EPOCH_BUMP_VERSION) this.checkNewEpoch(producerEpoch)
    if (marker.coordinatorEpoch < updated.coordinatorEpoch && this.origin !== 'replication') {
      throw new ApiError(
        ErrorCode.TRANSACTION_COORDINATOR_FENCED,
        `coordinator epoch ${marker.coordinatorEpoch} is older than ${updated.coordinatorEpoch}`,
      )
    }
    const firstOffset = updated.currentTxnFirstOffset
    if (updated.epoch !== producerEpoch) {
      updated.epoch = producerEpoch
      this.added.length = 0
    }
    updated.coordinatorEpoch = marker.coordinatorEpoch
    if (rules.keepsTimestamp !== true) updated.lastTimestamp = marker.timestamp
    updated.currentTxnFirstOffset = NO_OFFSET
    // With transaction version 2, a marker with the guard's epoch ends the previous transaction. The guard belongs to
    // the next transaction and stays valid.
    const isOfPrevious =
      verification !== undefined && verification.supportsEpochBump && verification.epoch === producerEpoch
    if (!isOfPrevious) this.endsVerification = true
    if (firstOffset === NO_OFFSET) return undefined
    return { producerId: updated.producerId, firstOffset, lastOffset: offset, isAborted: marker.isAbort }
  }

  /**
   * With `--fix empty-marker-forgets-epoch`: takes the producer epoch from a marker without its record, which cleaning
   * has removed.
   */
  emptyMarker(producerEpoch: number, timestamp: number): void {
    const { updated } = this
    if (producerEpoch <= updated.epoch) return
    updated.epoch = producerEpoch
    updated.lastTimestamp = timestamp
    this.added.length = 0
  }

  /** True if the transaction coordinator has verified the transaction that this append starts. */
  get isGuarded(): boolean {
    return this.verification !== undefined
  }

  /**
   * Applies the changes to `entry`, the current state of this producer. `ringSize`: the number of batches that it
   * remembers, to recognise duplicates.
   */
  commit(entry: ProducerEntry, ringSize: number): void {
    const { updated } = this
    entry.moveToEpoch(updated.epoch)
    for (const batch of this.added) entry.remember(batch, ringSize)
    entry.coordinatorEpoch = updated.coordinatorEpoch
    entry.currentTxnFirstOffset = updated.currentTxnFirstOffset
    entry.lastTimestamp = updated.lastTimestamp
  }

  private checkEpoch(epoch: number): void {
    const currentEpoch = this.updated.epoch
    if (epoch >= currentEpoch || this.origin === 'replication') return
    throw new ProducerRejection(
      ErrorCode.INVALID_PRODUCER_EPOCH,
      `epoch ${epoch} of producer ${this.updated.producerId} is smaller than the last seen epoch ${currentEpoch}`,
      NO_SEQUENCE,
    )
  }

  private checkNewEpoch(epoch: number): void {
    const { epoch: currentEpoch, currentTxnFirstOffset, producerId } = this.updated
    if (
      this.origin === 'replication' ||
      epoch !== currentEpoch ||
      currentTxnFirstOffset === NO_OFFSET ||
      epoch === LAST_EPOCH
    )
      return
    throw new ProducerRejection(
      ErrorCode.INVALID_PRODUCER_EPOCH,
      `a marker of epoch ${epoch} for the open transaction of producer ${producerId} in that epoch`,
      NO_SEQUENCE,
    )
  }

  private checkSequence(epoch: number, first: number): void {
    const currentEpoch = this.updated.epoch
    if (this.verification !== undefined) {
      // With transaction version 2, each transaction has a new epoch, and so its first batch has sequence 0.
      if (this.verification.supportsEpochBump && first !== 0 && this.current.batches.length === 0)
        this.rejectSequence(first, 0)
      // An earlier batch still waits for its verification, and must be appended first (KAFKA-14920).
      if (first > this.verification.lowestSequence) this.rejectSequence(first, this.verification.lowestSequence)
    }
    if (epoch !== currentEpoch) {
      if (first === 0) return
      // Known issue KAFKA-14359: for an unknown producer, any first sequence is accepted.
      if (currentEpoch === NO_EPOCH && !this.requireZeroFirst) {
        this.acceptedFirstSequence = first
        return
      }
      this.rejectSequence(first, 0)
    }
    const last =
      this.added.at(-1)?.lastSequence ?? (epoch === this.current.epoch ? this.current.lastSequence : NO_SEQUENCE)
    if (this.current.epoch === NO_EPOCH || followsSequence(last, first)) return
    this.rejectSequence(first, last === NO_SEQUENCE ? 0 : incrementSequence(last, 1))
  }

  private rejectSequence(first: number, expected: number): never {
    throw new ProducerRejection(
      ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
      `sequence ${first} of producer ${this.updated.producerId}, expected ${expected}`,
      expected,
    )
  }
}
