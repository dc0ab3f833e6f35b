/**
 * One assigned partition of a consumer (SubscriptionState.TopicPartitionState).
 *
 *   initializing ---> fetching <---> await-validation
 *        |               |  ^               |
 *        +----------> await-reset <---------+
 *
 * A position is (next offset, epoch of the last record consumed, leader and its epoch). When the leader or its epoch
 * changes, the position must be validated with OffsetForLeaderEpoch before the consumer fetches from it again
 * (KIP-320). A position without a known epoch cannot be validated, and is fetched from at once.
 */
import type { Micros } from '../../base/time.ts'
import type { PartitionLeaderAndEpoch } from './cluster-metadata.ts'
import { partitionName } from '../../base/names/partition-name.ts'

export interface FetchPosition {
  readonly offset: number
  /** Leader epoch of the record before `offset`; -1: unknown, as before the first record. */
  readonly offsetEpoch: number
  readonly leader: PartitionLeaderAndEpoch
}

type ResetReason = 'out-of-range' | 'truncation' | 'initial'

/**
 * The position moved without a seek. Checkers need this to accept the jump. `from` is -1 when there was no position.
 */
export interface PositionReset {
  readonly topic: string
  readonly partition: number
  readonly from: number
  readonly to: number
  readonly reason: ResetReason
}

export interface PendingReset {
  readonly strategy: 'earliest' | 'latest'
  /** The position before the reset; -1: there was none. */
  readonly from: number
  /** undefined: requested by the application. */
  readonly reason: ResetReason | undefined
}

export class FetchState {
  readonly topic: string
  readonly partition: number
  readonly key: string
  phase: 'initializing' | 'fetching' | 'await-reset' | 'await-validation' = 'initializing'
  position: FetchPosition | undefined = undefined
  /** Set only in the phase `await-reset`. */
  reset: PendingReset | undefined = undefined
  /** The log start to which the last reset has moved the position; undefined: there was no such reset. */
  resetLogStart: number | undefined = undefined
  isPaused = false
  /** The partition will be revoked: polls return no more of its records (KAFKA-14196). */
  isPendingRevocation = false
  /** The application has subscribed to other topics, and the group has yet to revoke the partition (KAFKA-19356). */
  isUnsubscribed = false
  /** The group's committed offset is still to be fetched; it decides the first position. */
  awaitsCommitted: boolean
  /** Earliest time of the next ListOffsets or OffsetForLeaderEpoch request. */
  nextRetryAt: Micros = 0
  /** Earliest time of the next fetch. */
  nextFetchAt: Micros = 0
  private preferredReplica = -1
  private preferredUntil: Micros = 0

  constructor(topic: string, partition: number, awaitsCommitted = false) {
    this.awaitsCommitted = awaitsCommitted
    this.topic = topic
    this.partition = partition
    this.key = partitionName(topic, partition)
  }

  get hasValidPosition(): boolean {
    return this.phase === 'fetching'
  }

  get isFetchable(): boolean {
    return !this.isPaused && !this.isPendingRevocation && !this.isUnsubscribed && this.hasValidPosition
  }

  /** A partition that is being revoked needs no first position (KAFKA-19781). */
  get shouldInitialize(): boolean {
    return this.phase === 'initializing' && !this.isPendingRevocation
  }

  awaitReset(reset: PendingReset): void {
    this.phase = 'await-reset'
    this.position = undefined
    this.reset = reset
    this.resetLogStart = undefined
    this.nextRetryAt = 0
  }

  /** Sets a position that needs no validation. */
  seek(position: FetchPosition): void {
    this.phase = 'fetching'
    this.position = position
    this.reset = undefined
    this.nextRetryAt = 0
    this.nextFetchAt = 0
  }

  /** Sets a position, which is validated first if its epoch and the leader's epoch are known. */
  seekUnvalidated(position: FetchPosition): void {
    this.seek(position)
    this.validate(position)
  }

  /** Takes the partition's current leader from the metadata. A new leader or epoch starts a validation. */
  observeLeader(leader: PartitionLeaderAndEpoch): void {
    const position = this.position
    if (this.phase === 'await-reset' || leader.node === undefined || position === undefined) return
    if (position.leader.node?.id === leader.node.id && position.leader.epoch === leader.epoch) return
    this.preferredReplica = -1
    this.nextFetchAt = 0
    this.validate({ ...position, leader })
  }

  private validate(position: FetchPosition): void {
    this.position = position
    this.phase = position.offsetEpoch >= 0 && position.leader.epoch >= 0 ? 'await-validation' : 'fetching'
    this.nextRetryAt = 0
  }

  completeValidation(): void {
    if (this.phase === 'await-validation') this.phase = 'fetching'
  }

  /** The follower to read from (KIP-392), or -1. */
  preferredReadReplica(now: Micros): number {
    if (this.preferredReplica !== -1 && now > this.preferredUntil) this.preferredReplica = -1
    return this.preferredReplica
  }

  preferReadReplica(replica: number, until: Micros): void {
    if (replica === this.preferredReplica) return
    this.preferredReplica = replica
    this.preferredUntil = until
  }

  /** Returns the replica that was preferred, or -1. */
  clearPreferredReadReplica(): number {
    const cleared = this.preferredReplica
    this.preferredReplica = -1
    return cleared
  }
}
