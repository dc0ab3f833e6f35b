/**
 * The state of one transactional id (Kafka: TransactionMetadata, TxnTransitMetadata): the state in the log, and a
 * pending transition, if its record is not acknowledged yet. `prepare...` decides a transition and marks it as pending.
 * No other transition may begin until `complete` applies it or `clearPending` drops it. Only a fence has no record of
 * its own: `beginFencedAbort` ends it, and the record of the abort that follows contains the new epoch.
 *
 * Producers never get the epoch `epochLimit`, so that there is always a higher epoch to fence them with. Under
 * transaction version 2 each transaction increases the epoch (KIP-890). A transaction that uses up the epochs moves the
 * producer to `nextProducerId` when its markers are written.
 */
import { invariant } from '../../../base/assert.ts'
import type { TopicPartition } from '../../../base/names/partition-name.ts'
import type { Millis } from '../../../base/time.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { isFinished, isPrepared, mayFollow } from './transaction-state.ts'
import type { TransactionState } from './transaction-state.ts'

export const NO_PRODUCER_ID = -1
export const NO_EPOCH = -1
const NO_TIME = -1
/** The highest epoch, Short.MAX_VALUE. */
export const LAST_EPOCH = 32_767
/**
 * From this transaction.version on, partition leaders add partitions and the end of each transaction increases the
 * epoch.
 */
const EPOCH_BUMP_VERSION = 2

/** By partition name, in order of arrival. */
export type PartitionSet = ReadonlyMap<string, TopicPartition>

const NO_PARTITIONS: PartitionSet = new Map()

/** One state of a transactional id, as in the log. */
export interface TransactionFields {
  readonly producerId: number
  /** Producer id before the last transition. */
  readonly previousProducerId: number
  /** Producer id after the current transaction, when that has used up the epochs of `producerId`. */
  readonly nextProducerId: number
  readonly producerEpoch: number
  /**
   * The producer's epoch before its last increase, by which a repeated request is recognized; NO_EPOCH: none. It is not
   * in the log, so a new coordinator does not recognize such a request.
   */
  readonly lastProducerEpoch: number
  readonly timeoutMs: Millis
  readonly state: TransactionState
  readonly partitions: PartitionSet
  /** Wall clock; NO_TIME before the first transaction. */
  readonly startedMs: Millis
  readonly updatedMs: Millis
  /** The client's transaction.version at this transition. */
  readonly clientVersion: number
}

export function supportsEpochBump(transactionVersion: number): boolean {
  return transactionVersion >= EPOCH_BUMP_VERSION
}

export class TransactionMetadata {
  readonly transactionalId: string
  private readonly epochLimit: number
  private current: TransactionFields
  private pending: TransactionState | undefined = undefined
  /** The abort that follows a fence could not be written. The next fence must not increase the epoch again. */
  hasFailedFence = false
  /** The start of the latest transaction that this coordinator has seen, even of an earlier producer epoch. */
  lastStartedMs: Millis

  constructor(transactionalId: string, fields: TransactionFields, epochLimit = LAST_EPOCH) {
    this.transactionalId = transactionalId
    this.current = fields
    this.lastStartedMs = fields.startedMs
    this.epochLimit = epochLimit
  }

  get fields(): TransactionFields {
    return this.current
  }

  get pendingState(): TransactionState | undefined {
    return this.pending
  }

  get isEpochExhausted(): boolean {
    return this.isExhausted(this.current.producerEpoch)
  }

  isExhausted(epoch: number): boolean {
    return epoch >= this.epochLimit - 1
  }

  clearPending(): void {
    this.pending = undefined
  }

  /** The partition's marker has been written, or the partition was deleted. */
  removePartition(name: string): void {
    invariant(isPrepared(this.current.state), `a marker of a transaction in state ${this.current.state}`)
    const partitions = new Map(this.current.partitions)
    partitions.delete(name)
    this.current = { ...this.current, partitions }
  }

  // ---- transitions ----

  /**
   * Fences the producer that has the current epoch. The caller must abort its transaction right afterwards. Returns the
   * epoch for that abort. `raisesEpoch`: false only with a defect.
   */
  prepareFence(o: { readonly raisesEpoch: boolean }): number {
    const { producerEpoch } = this.current
    // No producer has the epoch of a failed fence, or the last epoch (KAFKA-20090), so the fence can use it again.
    const epoch =
      this.hasFailedFence || producerEpoch >= this.epochLimit || !o.raisesEpoch ? producerEpoch : producerEpoch + 1
    this.prepare({ state: 'PrepareEpochFence', producerEpoch: epoch })
    return epoch
  }

  /**
   * Clears the pending fence, so that the abort can be prepared. Before transaction version 2, `epoch` is the fence's
   * epoch and takes effect at once, even if the abort cannot be written. Under version 2 it is undefined, because the
   * abort itself increases the epoch.
   */
  beginFencedAbort(epoch: number | undefined): void {
    invariant(this.pending === 'PrepareEpochFence', `a fenced abort while ${String(this.pending)} is pending`)
    this.pending = undefined
    if (epoch !== undefined) this.current = { ...this.current, producerEpoch: epoch, lastProducerEpoch: NO_EPOCH }
  }

  /** For the fix last-epoch-not-stored: as if the log had contained it. */
  restoreLastEpoch(lastProducerEpoch: number): void {
    this.current = { ...this.current, lastProducerEpoch }
  }

  /**
   * Increases the epoch for a new producer, or for a producer that continues after an error with `expectedEpoch`.
   * @throws ApiError PRODUCER_FENCED, UNKNOWN_SERVER_ERROR when no epoch is left
   */
  prepareIncrementEpoch(timeoutMs: Millis, expectedEpoch: number | undefined, now: Millis): TransactionFields {
    const { producerEpoch, lastProducerEpoch } = this.current
    if (this.isEpochExhausted)
      throw new ApiError(ErrorCode.UNKNOWN_SERVER_ERROR, `no epoch is left for producer ${this.current.producerId}`)
    let next = { producerEpoch: producerEpoch + 1, lastProducerEpoch: NO_EPOCH }
    if (expectedEpoch !== undefined) {
      if (producerEpoch === NO_EPOCH || expectedEpoch === producerEpoch)
        next = { producerEpoch: producerEpoch + 1, lastProducerEpoch: producerEpoch }
      // A retry of a request that had succeeded. No other producer has used the id since, because that would have
      // replaced lastProducerEpoch.
      else if (expectedEpoch === lastProducerEpoch) next = { producerEpoch, lastProducerEpoch }
      else throw new ApiError(ErrorCode.PRODUCER_FENCED)
    }
    return this.prepare({
      state: 'Empty',
      ...next,
      timeoutMs,
      partitions: NO_PARTITIONS,
      startedMs: NO_TIME,
      updatedMs: now,
    })
  }

  /**
   * Assigns a new producer id, because the epochs of the old id are used up. `keepsLastEpoch`: true for a producer that
   * continues after an error (KIP-360), false for a new producer.
   */
  prepareRotation(producerId: number, timeoutMs: Millis, now: Millis, keepsLastEpoch: boolean): TransactionFields {
    const lastProducerEpoch = keepsLastEpoch ? this.current.producerEpoch : NO_EPOCH
    return this.prepare({
      state: 'Empty',
      producerId,
      producerEpoch: 0,
      lastProducerEpoch,
      timeoutMs,
      partitions: NO_PARTITIONS,
      startedMs: NO_TIME,
      updatedMs: now,
    })
  }

  prepareAddPartitions(added: PartitionSet, now: Millis, clientVersion: number): TransactionFields {
    const startedMs = isFinished(this.current.state) ? now : this.current.startedMs
    return this.prepare({
      state: 'Ongoing',
      partitions: new Map([...this.current.partitions, ...added]),
      startedMs,
      updatedMs: now,
      clientVersion,
    })
  }

  /**
   * `raisesEpoch`: the decision also increases the producer epoch (transaction version 2). `wroteNothing`: the producer
   * aborts although no transaction is open, which version 2 allows. The start time of this empty transaction is `now`.
   */
  prepareEnd(
    state: 'PrepareCommit' | 'PrepareAbort',
    o: {
      readonly clientVersion: number
      readonly nextProducerId: number
      readonly now: Millis
      readonly wroteNothing: boolean
      readonly raisesEpoch: boolean
    },
  ): TransactionFields {
    const { producerEpoch, startedMs } = this.current
    const epochs = o.raisesEpoch ? { producerEpoch: producerEpoch + 1, lastProducerEpoch: producerEpoch } : {}
    return this.prepare({
      state,
      ...epochs,
      nextProducerId: o.nextProducerId,
      startedMs: o.wroteNothing ? o.now : startedMs,
      updatedMs: o.now,
      clientVersion: o.clientVersion,
    })
  }

  /**
   * Moves the producer to `nextProducerId` if the epochs are used up. `lastProducerEpoch` then stays as it was, because
   * the client has seen no higher epoch of the old id.
   */
  prepareComplete(now: Millis): TransactionFields {
    this.hasFailedFence = false
    const { state, nextProducerId, clientVersion } = this.current
    const rotated =
      supportsEpochBump(clientVersion) && nextProducerId !== NO_PRODUCER_ID
        ? { producerId: nextProducerId, producerEpoch: 0 }
        : {}
    return this.prepare({
      state: state === 'PrepareCommit' ? 'CompleteCommit' : 'CompleteAbort',
      ...rotated,
      nextProducerId: NO_PRODUCER_ID,
      partitions: NO_PARTITIONS,
      updatedMs: now,
    })
  }

  prepareDead(): TransactionFields {
    return this.prepare({ state: 'Dead', partitions: NO_PARTITIONS })
  }

  /** Applies a transition after its record was acknowledged. */
  complete(next: TransactionFields): void {
    const { current, transactionalId } = this
    const transition = `${transactionalId}: ${current.state} to ${next.state}`
    invariant(this.pending === next.state, `${transition} while ${String(this.pending)} is pending`)
    invariant(next.state !== 'Dead' && next.state !== 'PrepareEpochFence', `${transition} is never applied`)
    invariant(
      this.isEpochOf(next),
      `${transition} with epoch ${next.producerEpoch} of ${next.producerId} after ${current.producerEpoch} of ` +
        `${current.producerId}`,
    )
    if (next.state !== 'Empty') invariant(next.timeoutMs === current.timeoutMs, `${transition} with another timeout`)
    if (next.state === 'Ongoing')
      for (const name of current.partitions.keys())
        invariant(next.partitions.has(name), `${transition} without ${name}`)
    this.current = next
    if (next.startedMs !== NO_TIME) this.lastStartedMs = next.startedMs
    this.pending = undefined
  }

  /**
   * Whether the producer id and epoch of `next` may follow the current ones (TransactionMetadata#completeTransitionTo).
   */
  private isEpochOf(next: TransactionFields): boolean {
    const { producerId, producerEpoch, lastProducerEpoch } = this.current
    if (next.state === 'Empty') {
      return (
        next.producerEpoch === producerEpoch ||
        next.producerEpoch === producerEpoch + 1 ||
        (next.producerEpoch === 0 && next.producerId !== producerId)
      )
    }
    if (next.producerId !== producerId)
      return (
        next.producerEpoch === 0 &&
        next.previousProducerId === producerId &&
        next.lastProducerEpoch === lastProducerEpoch
      )
    return next.producerEpoch === producerEpoch || (isPrepared(next.state) && next.lastProducerEpoch === producerEpoch)
  }

  private prepare(change: Partial<TransactionFields> & { readonly state: TransactionState }): TransactionFields {
    invariant(
      this.pending === undefined,
      `${this.transactionalId}: ${change.state} while ${String(this.pending)} is pending`,
    )
    invariant(
      mayFollow(change.state, this.current.state),
      `${this.transactionalId}: ${change.state} after ${this.current.state}`,
    )
    this.pending = change.state
    return { ...this.current, ...change, previousProducerId: this.current.producerId }
  }
}

/** The initial state of a new transactional id. */
export function newTransaction(producerId: number, timeoutMs: Millis, now: Millis): TransactionFields {
  return {
    producerId,
    previousProducerId: NO_PRODUCER_ID,
    nextProducerId: NO_PRODUCER_ID,
    producerEpoch: NO_EPOCH,
    lastProducerEpoch: NO_EPOCH,
    timeoutMs,
    state: 'Empty',
    partitions: NO_PARTITIONS,
    startedMs: NO_TIME,
    updatedMs: now,
    clientVersion: 0,
  }
}
