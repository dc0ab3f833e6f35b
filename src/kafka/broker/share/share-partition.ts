/**
 * The state of a share group in one partition, on the partition's leader and for one leader epoch (Kafka:
 * SharePartition).
 *
 *   initializing -> active -> fenced       fenced: the leader epoch or the state epoch has changed
 *
 * A decision about a record is written to the share coordinator before it takes effect and before the response. There
 * are two exceptions. After an expired lock the record is available at once, and its persisted state may be lost.
 * Records of aborted transactions are archived without a write of their own.
 *
 * The persisted state does not contain which member holds a record, or deliveries that were not acknowledged yet. A new
 * leader therefore delivers such records again, and rejects acknowledgements of the previous holder.
 *
 * Unlike Kafka, the state is also loaded again when the same leader starts a new leader epoch.
 */
import { Future } from '../../../base/task.ts'
import { msToUs } from '../../../base/time.ts'
import type { ShareSettings } from '../../../config/share.ts'
import { DeliveryState, type StateBatch } from '../../coordinator/share/state-batches.ts'
import type { SharePartitionId } from '../../coordinator/share/share-partition-key.ts'
import type { SharePersister } from '../../coordinator/share/share-persister.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { HostedLog } from '../replication/partition-host.ts'
import { NO_RECORDS } from '../replication/partition-reads.ts'
import type { Partition } from '../replication/partition.ts'
import { abortedRanges } from './aborted-ranges.ts'
import {
  AcknowledgeType,
  type AcknowledgementBatch,
  type OffsetAcknowledgement,
  decisionsOf,
  errorBeyondWindow,
  stateOf,
} from './acknowledgements.ts'
import { type Acquired, cutRange, offsetsOfBatches, sliceToRanges } from './acquired-records.ts'
import { fetchPersisterError } from './persister-error.ts'
import { firstOffset } from './first-offset.ts'
import { mergeBatches } from './merge-batches.ts'
import { ShareObserver } from './share-observer.ts'
import type { ShareChange } from './share-observer.ts'
import { ShareWindow, throttleThreshold } from './share-window.ts'
import type { AcquiredRange, AcquisitionLock } from './share-window.ts'

export interface SharePartitionHost {
  readonly env: Env
  /** The group's settings now: an administrator may change them. */
  readonly settings: ShareSettings
  /** share.renew.acknowledge.enable */
  readonly isRenewEnabled: boolean
  readonly persister: SharePersister
  /** Called when records have become available. */
  onAvailable(share: SharePartition): void
}

export interface AcquireRequest {
  readonly memberId: string
  readonly maxBytes: number
  /** True: the first batch is read even if it is larger than `maxBytes`. */
  readonly minOneBatch: boolean
  readonly maxRecords: number
  readonly batchSize: number
  /** True: at most `maxRecords` records (KIP-1206). False: whole batches. */
  readonly isStrict: boolean
}

const NOTHING: Acquired = { records: NO_RECORDS, ranges: [] }

export class SharePartition {
  readonly id: SharePartitionId
  readonly partition: Partition
  readonly leaderEpoch: number
  /** Completes with NONE when the share-partition is active, otherwise with the error code. */
  readonly initialized = new Future<number>()
  private readonly host: SharePartitionHost
  private readonly observer: ShareObserver
  private window = new ShareWindow(0, [])
  private stateEpoch = 0
  private isFenced = false

  constructor(host: SharePartitionHost, groupId: string, partition: Partition) {
    this.host = host
    this.partition = partition
    this.leaderEpoch = partition.leaderEpoch
    this.id = { groupId, topicId: partition.topicId, partition: partition.partition }
    this.observer = new ShareObserver(host.env, {
      groupId,
      partition,
      leaderEpoch: this.leaderEpoch,
      startOffset: () => this.window.startOffset,
    })
  }

  /** True while this broker is the leader in `leaderEpoch` and the state is not fenced. */
  get isCurrent(): boolean {
    const { partition, leaderEpoch } = this
    return !this.isFenced && partition.isLeader && !partition.isClosed && partition.leaderEpoch === leaderEpoch
  }

  get isActive(): boolean {
    return this.isCurrent && this.initialized.isSettled && this.initialized.result() === ErrorCode.NONE
  }

  /** Loads the persisted state. After an error this state is fenced, and the next fetch creates a new one. */
  initialize(): void {
    const { persister } = this.host
    const read = persister.read(this.id, this.leaderEpoch)
    read.onSettled(() => {
      const { errorCode, stateEpoch, startOffset, batches } = read.result()
      if (errorCode !== ErrorCode.NONE || !this.isCurrent) {
        this.isFenced = true
        this.initialized.complete(
          errorCode === ErrorCode.NONE ? ErrorCode.NOT_LEADER_OR_FOLLOWER : fetchPersisterError(errorCode),
        )
        return
      }
      this.stateEpoch = stateEpoch
      try {
        this.window = new ShareWindow(
          startOffset === -1 ? firstOffset(this.partition, this.host.settings) : startOffset,
          batches,
        )
      } catch (error) {
        if (!(error instanceof ApiError)) throw error
        this.isFenced = true
        this.initialized.complete(error.code)
        return
      }
      // '' and 0: no member, and no delivery.
      this.observer.changed(
        'initialized',
        '',
        { firstOffset: this.window.startOffset, lastOffset: this.window.nextOffset - 1 },
        0,
      )
      this.initialized.complete(ErrorCode.NONE)
      this.host.onAvailable(this)
    })
  }

  /** Deactivates this state: a newer state replaces it, or the group has no members left on this broker. */
  fence(): void {
    this.isFenced = true
  }

  // ---- acquiring ----

  /** True unless the limit of records in flight is reached. Released records are in flight already. */
  canAcquire(): boolean {
    if (this.isActive) this.followLogStart()
    return this.hasRoom
  }

  /** Like `canAcquire`, but does not follow the log start offset first. */
  get hasRoom(): boolean {
    if (!this.isActive) return false
    const { nextFetchOffset, nextOffset, inFlight } = this.window
    return nextFetchOffset < nextOffset || inFlight < this.host.settings.groupSharePartitionMaxRecordLocks
  }

  /** The size of the records from the next fetch offset on, at most `most`. @throws ApiError like `acquire` */
  readableBytes(most: number): number {
    const from = this.window.nextFetchOffset
    const end = this.readEnd()
    if (from >= end) return 0
    // Any record has a byte, so the log need not be read.
    if (most <= 1) return most
    const records = this.log.read(from, most, end, true)
    // A read stops early at `most` bytes or at the end of a segment. Kafka does not wait in an older segment, either.
    return (offsetsOfBatches(records).at(-1)?.lastOffset ?? end) + 1 < end ? most : Math.min(records.length, most)
  }

  /** Reads records and acquires them for a member. @throws ApiError when the log cannot be read */
  acquire({ memberId, maxBytes, minOneBatch, maxRecords, batchSize, isStrict }: AcquireRequest): Acquired {
    const { env, settings } = this.host
    this.followLogStart()
    const fetchOffset = this.window.nextFetchOffset
    const end = this.readEnd()
    if (fetchOffset >= end || maxRecords <= 0) return NOTHING
    const records = this.log.read(fetchOffset, maxBytes, end, minOneBatch)
    const lock: AcquisitionLock = { memberId, isExpired: false }
    const startBefore = this.window.startOffset
    const all = this.window.acquire({
      batches: offsetsOfBatches(records),
      fetchOffset,
      maxRecords,
      batchSize,
      deliveryLimit: settings.groupShareDeliveryCountLimit,
      isStrict,
      maxInFlight: settings.groupSharePartitionMaxRecordLocks,
      lock,
      takesWholeFirstBatch: env.defects.has('KAFKA-19954'),
    })
    // The start offset decreases only with `--defect KAFKA-19954`.
    if (this.window.startOffset < startBefore)
      this.observer.changed('start', '', { firstOffset: this.window.startOffset, lastOffset: startBefore }, 0)
    const ranges = settings.shareIsolationLevel === 'read_committed' ? this.withoutAborted(records, all, end) : all
    this.window.advance()
    if (ranges.length === 0) return NOTHING
    for (const range of ranges) this.observer.changed('acquired', memberId, range, range.deliveryCount)
    this.startLock(lock)
    if (ranges.some(({ deliveryCount }) => deliveryCount > throttleThreshold(settings.groupShareDeliveryCountLimit)))
      env.observe({ kind: 'mark', name: 'share-delivery-throttled' })
    return sliceToRanges(records, ranges)
  }

  private withoutAborted(
    records: Uint8Array,
    acquired: readonly AcquiredRange[],
    end: number,
  ): readonly AcquiredRange[] {
    let left = acquired
    for (const aborted of abortedRanges(records, this.log.abortedTransactions(acquired[0]?.firstOffset ?? end, end))) {
      this.window.archive(aborted)
      left = left.flatMap(range => cutRange(range, aborted))
    }
    return left
  }

  private startLock(lock: AcquisitionLock): void {
    const { env, settings } = this.host
    env.timer(msToUs(settings.groupShareRecordLockDurationMs), () => {
      lock.isExpired = true
      if (!this.isActive) return
      const offsets = this.window.acquired({ lock })
      if (offsets.length > 0) env.observe({ kind: 'mark', name: 'share-lock-expired' })
      this.releaseNow(offsets, lock.memberId)
    })
  }

  /**
   * Releases records after their lock expired. The decision is final (`true`), without a rollback: the records are
   * available at once, and their persisted state may be lost.
   */
  private releaseNow(offsets: readonly number[], memberId: string): void {
    if (offsets.length === 0) return
    const batches = offsets.map(offset => this.window.decide(offset, DeliveryState.AVAILABLE, this.limitOfLost, true))
    this.observer.batchesChanged('released', memberId, batches)
    this.observer.givenUp(batches)
    this.window.advance()
    const written = this.write(batches)
    this.host.onAvailable(this)
    written.onSettled(() => this.fenceIfRefused(written.result()))
  }

  // ---- acknowledging ----

  /** Rejects all acknowledgements if one is invalid. Renewals take effect at once, other decisions when persisted. */
  acknowledge(memberId: string, batches: readonly AcknowledgementBatch[]): Future<number> {
    const refusal = errorBeyondWindow(batches, this.window)
    if (refusal !== ErrorCode.NONE) return Future.completed(refusal)
    const decisions = decisionsOf(batches, this.window.startOffset)
    for (const { offset } of decisions) {
      if (this.window.lockOf(offset)?.memberId !== memberId) {
        this.host.env.observe({ kind: 'mark', name: 'share-acknowledgement-refused' })
        return Future.completed(ErrorCode.INVALID_RECORD_STATE)
      }
    }
    const renewed = decisions.filter(({ type }) => type === AcknowledgeType.RENEW)
    if (renewed.length > 0 && !this.host.isRenewEnabled) return Future.completed(ErrorCode.INVALID_RECORD_STATE)
    this.renew(memberId, renewed)
    return this.decide(
      memberId,
      decisions.filter(({ type }) => type !== AcknowledgeType.RENEW),
    )
  }

  /** Releases all records of a member that has left or lost its session. */
  release(memberId: string): Future<number> {
    if (!this.isActive) return Future.completed(ErrorCode.NONE)
    return this.decide(
      memberId,
      this.window.acquired({ memberId }).map(offset => ({ offset, type: AcknowledgeType.RELEASE })),
      true,
    )
  }

  /**
   * Delivery limit for records that return without an acknowledgement. Known issue lost-deliveries-count: a
   * delivery counts when the record is acquired, even if the response is lost. A record is therefore archived without
   * ever reaching a client if all these responses are lost.
   */
  private get limitOfLost(): number {
    if (this.host.env.fixes.has('lost-deliveries-count')) return Number.MAX_SAFE_INTEGER
    return this.host.settings.groupShareDeliveryCountLimit
  }

  /**
   * Known issue deposed-leader-delivers: a leader delivers records without checking that it still is the leader, so
   * a replaced leader may deliver records that were acknowledged at its successor. `--fix deposed-leader-delivers`
   * corrects this: the share coordinator must then first confirm the leader epoch.
   */
  confirmLeadership(): Future<number> {
    if (!this.host.env.fixes.has('deposed-leader-delivers')) return Future.completed(ErrorCode.NONE)
    const { stateEpoch, leaderEpoch } = this
    // A write that changes no record. -1: the start offset stays, and the number of completed deliveries is unknown.
    return this.host.persister.write(this.id, {
      stateEpoch,
      leaderEpoch,
      startOffset: -1,
      deliveryCompleteCount: -1,
      batches: [],
    })
  }

  private renew(memberId: string, renewed: readonly OffsetAcknowledgement[]): void {
    if (renewed.length === 0) return
    const lock: AcquisitionLock = { memberId, isExpired: false }
    for (const { offset } of renewed) this.window.renew(offset, lock)
    this.startLock(lock)
  }

  /**
   * Persists decisions about acquired records, and applies them if the share coordinator accepts them. `isLost`: the
   * records return because their member has left, without an acknowledgement.
   */
  private decide(memberId: string, decisions: readonly OffsetAcknowledgement[], isLost = false): Future<number> {
    const errorCode = new Future<number>()
    if (decisions.length === 0) return Future.completed(ErrorCode.NONE)
    const limit = isLost ? this.limitOfLost : this.host.settings.groupShareDeliveryCountLimit
    const batches = decisions.map(({ offset, type }) => this.window.decide(offset, stateOf(type), limit))
    if (isLost) this.observer.givenUp(batches)
    const written = this.write(batches)
    written.onSettled(() => {
      const code = written.result()
      if (code === ErrorCode.NONE) this.commit(memberId, batches)
      else this.rollBack(memberId, batches)
      this.fenceIfRefused(code)
      errorCode.complete(code === ErrorCode.NONE ? code : fetchPersisterError(code))
    })
    return errorCode
  }

  private commit(memberId: string, batches: readonly StateBatch[]): void {
    for (const { firstOffset } of batches) this.window.commit(firstOffset)
    for (const [state, change] of CHANGES)
      this.observer.batchesChanged(
        change,
        memberId,
        batches.filter(({ deliveryState }) => deliveryState === state),
      )
    this.window.advance()
    if (batches.some(({ deliveryState }) => deliveryState === DeliveryState.ARCHIVED))
      this.host.env.observe({ kind: 'mark', name: 'share-record-archived' })
    this.host.onAvailable(this)
  }

  /** The decisions were not persisted: the member holds the records again, except those with an expired lock. */
  private rollBack(memberId: string, batches: readonly StateBatch[]): void {
    this.host.env.observe({ kind: 'mark', name: 'share-state-write-failed' })
    const expired = batches
      .map(({ firstOffset }) => firstOffset)
      .filter(offset => this.window.rollBack(offset)?.isExpired === true)
    if (this.isActive) this.releaseNow(expired, memberId)
  }

  // ---- internals ----

  private get log(): HostedLog {
    return this.partition.log
  }

  private readEnd(): number {
    return this.host.settings.shareIsolationLevel === 'read_committed'
      ? this.log.lastStableOffset
      : this.log.highWatermark
  }

  private followLogStart(): void {
    this.window.moveStartTo(this.log.logStartOffset)
  }

  private write(batches: readonly StateBatch[]): Future<number> {
    const { startOffset, deliveryCompleteCount } = this.window
    return this.host.persister.write(this.id, {
      stateEpoch: this.stateEpoch,
      leaderEpoch: this.leaderEpoch,
      startOffset,
      deliveryCompleteCount,
      batches: mergeBatches(batches),
    })
  }

  private fenceIfRefused(errorCode: number): void {
    if (errorCode !== ErrorCode.FENCED_LEADER_EPOCH && errorCode !== ErrorCode.FENCED_STATE_EPOCH) return
    this.host.env.observe({ kind: 'mark', name: 'share-partition-fenced' })
    this.isFenced = true
  }
}

const CHANGES: readonly (readonly [number, ShareChange])[] = [
  [DeliveryState.ACKNOWLEDGED, 'acknowledged'],
  [DeliveryState.ARCHIVED, 'archived'],
  [DeliveryState.AVAILABLE, 'released'],
]
