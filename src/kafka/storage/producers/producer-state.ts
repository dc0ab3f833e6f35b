/**
 * The producers known to a log, its open transactions, and the snapshots with which both survive a restart (Kafka's
 * ProducerStateManager). The state describes the log up to `mapEndOffset`; `rebuildProducerState` updates it to a given
 * offset.
 *
 * Followers maintain the same state as leaders. It must therefore depend only on the log, except for expiration and for
 * information missing in snapshots.
 */
import { invariant } from '../../../base/assert.ts'
import type { ServerConfig } from '../../../config/cluster.ts'
import type { Defects } from '../../../catalogue/defects.ts'
import type { File } from '../../../simulator/api/disk.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { AbortedTransaction } from './abort-index.ts'
import { endMarkerOf, NO_PRODUCER_ID } from '../batch-header.ts'
import type { BatchHeader } from '../batch-header.ts'
import { LostProducers } from './lost-producers.ts'
import { ProducerAppend } from './producer-append.ts'
import type { AppendOrigin, CompletedTransaction } from './producer-append.ts'
import { NO_EPOCH, NO_OFFSET, ProducerEntry, RING_SIZE } from './producer-entry.ts'
import { SnapshotFiles } from './snapshot-files.ts'
import { requiresVerification, Verifications } from './verification.ts'

interface Transaction {
  readonly producerId: number
  readonly firstOffset: number
  /** Offset of the marker; NO_OFFSET while the transaction is open. */
  readonly lastOffset: number
}

/** An administrator can change these settings at any time. */
export type ProducerSettings = Pick<ServerConfig, 'producerIdExpirationMs' | 'transactionPartitionVerificationEnable'>

export class ProducerState {
  /** The state covers all records below this offset. */
  mapEndOffset = 0
  /** True if a part of the state was loaded from a snapshot instead of the log. */
  isFromSnapshot = false
  readonly verifications = new Verifications()
  /** Producers that known issues of Kafka removed from the state; the log reports them to the checkers. */
  readonly lost: LostProducers
  readonly snapshots: SnapshotFiles
  private readonly env: Env
  readonly server: ProducerSettings
  private readonly ringSize: number
  private readonly entries = new Map<number, ProducerEntry>()
  /** Open transactions by first offset, ascending. */
  private open: Transaction[] = []
  /** Completed transactions with a marker at or above the high watermark, by first offset. */
  private unreplicated: Transaction[] = []
  private lastSnapshotOffset = 0

  /**
   * `before`: an earlier state of the same directory that is no longer used. The new state takes over its list of
   * snapshots, which saves reading the directory.
   */
  constructor(env: Env, directory: string, server: ProducerSettings, before?: ProducerState) {
    this.env = env
    this.server = server
    this.ringSize = ringSize(env.defects)
    this.snapshots = before?.snapshots ?? new SnapshotFiles(env, directory)
    this.lost = before?.lost ?? new LostProducers()
  }

  /** True if a batch that begins a transaction needs a verification guard. */
  get requiresVerification(): boolean {
    return requiresVerification(this.env, this.server)
  }

  get producers(): ReadonlyMap<number, ProducerEntry> {
    return this.entries
  }

  get isEmpty(): boolean {
    return this.entries.size === 0 && this.unreplicated.length === 0
  }

  /** First offset of the oldest transaction that is open, or has a marker at or above the high watermark. */
  get firstUnstableOffset(): number | undefined {
    const firstOpen = this.open[0]?.firstOffset
    const unreplicated = this.unreplicated[0]?.firstOffset
    if (firstOpen === undefined) return unreplicated
    return unreplicated === undefined ? firstOpen : Math.min(firstOpen, unreplicated)
  }

  entry(producerId: number): ProducerEntry | undefined {
    return this.entries.get(producerId)
  }

  /** True if the producer has an open transaction with this epoch in this log. */
  hasOpenTransaction(producerId: number, epoch: number): boolean {
    const entry = this.entries.get(producerId)
    if (entry === undefined || entry.currentTxnFirstOffset === NO_OFFSET) return false
    if (this.env.defects.has('KAFKA-18575')) return true
    // With transaction version 2, the next transaction has a newer epoch. Its first batch may arrive before the marker
    // of the previous transaction, which is then still open here.
    return entry.epoch === epoch
  }

  /**
   * `--defect KAFKA-9144`: a marker does not update the last timestamp, so a producer could expire soon after its
   * transaction.
   */
  get markersKeepTimestamp(): boolean {
    return this.env.defects.has('KAFKA-9144')
  }

  /** Prepares an append for one producer. The state changes only with `commit`. */
  prepare(producerId: number, origin: AppendOrigin): ProducerAppend {
    const current = this.entries.get(producerId) ?? new ProducerEntry(producerId)
    return new ProducerAppend(current, origin, {
      requireZeroFirst: this.env.fixes.has('KAFKA-14359'),
      verification: this.verifications.entry(producerId),
    })
  }

  commit(append: ProducerAppend): void {
    const { producerId } = append.updated
    let entry = this.entries.get(producerId)
    if (entry === undefined) this.entries.set(producerId, (entry = new ProducerEntry(producerId)))
    append.commit(entry, this.ringSize)
    if (append.endsVerification) this.verifications.clear(producerId)
    for (const firstOffset of append.startedTransactions) {
      insertByFirstOffset(this.open, { producerId, firstOffset, lastOffset: NO_OFFSET })
    }
  }

  /** Marks a transaction as completed. It stays unstable until the high watermark passes its marker. */
  complete(completed: CompletedTransaction): void {
    const index = this.open.findIndex(transaction => transaction.firstOffset === completed.firstOffset)
    invariant(
      index >= 0,
      `transaction of producer ${completed.producerId} at ${completed.firstOffset} was never started`,
    )
    this.open.splice(index, 1)
    insertByFirstOffset(this.unreplicated, completed)
  }

  /**
   * The abort index entry for a transaction that is about to complete (ProducerStateManager#lastStableOffset).
   */
  abortEntry(completed: CompletedTransaction): AbortedTransaction {
    const { producerId, firstOffset, lastOffset } = completed
    const lastStableOffset = this.nextOpenOffset(completed) ?? lastOffset + 1
    return { producerId, firstOffset, lastOffset, lastStableOffset }
  }

  /** First offset of the next open transaction, as far as Kafka finds it (see `hiddenBehind`). */
  private nextOpenOffset(completed: CompletedTransaction): number | undefined {
    const hidden = this.hiddenBehind(completed)
    if (hidden !== undefined && this.env.fixes.has('abort-index-hides-next')) return hidden
    return this.open.find(transaction => transaction.producerId !== completed.producerId)?.firstOffset
  }

  /**
   * Known issue abort-index-hides-next. When a follower appends the end of a transaction together with later
   * batches, the next transaction of the same producer may be open already. Kafka overlooks it, because it searches for
   * the next open transaction only among those of other producers. Returns the first offset of the overlooked
   * transaction, if other producers have open transactions and all of these begin later.
   */
  hiddenBehind({ producerId, firstOffset }: CompletedTransaction): number | undefined {
    const next = this.open.find(transaction => transaction.firstOffset !== firstOffset)
    return next?.producerId === producerId && this.open.some(transaction => transaction.producerId !== producerId)
      ? next.firstOffset
      : undefined
  }

  /** Applies a batch that was read from the log. Returns the transaction that the batch completes, if any. */
  replay(bytes: Uint8Array, header: BatchHeader): CompletedTransaction | undefined {
    if (header.producerId === NO_PRODUCER_ID) return undefined
    if (this.replayPlainBatch(header)) return undefined
    const append = this.prepare(header.producerId, 'replication')
    let completed: CompletedTransaction | undefined
    if (header.isControl) {
      const marker = endMarkerOf(bytes, header)
      if (marker === undefined) this.skipEmptyMarker(append, header)
      else
        completed = append.marker(marker, header.producerEpoch, header.baseOffset, {
          // Without the check of the epoch: the log accepted this marker earlier.
          transactionVersion: 0,
          keepsTimestamp: this.markersKeepTimestamp,
        })
    } else {
      append.data(header)
    }
    this.commit(append)
    return completed
  }

  /**
   * Fast path for the most frequent batches of a replay, which reads every batch of a log: non-transactional data of a
   * known producer. Returns false, without any change, for other batches.
   */
  private replayPlainBatch({
    producerId,
    producerEpoch,
    isControl,
    isTransactional,
    baseOffset,
    lastOffset,
    lastSequence,
    maxTimestamp,
  }: BatchHeader): boolean {
    const entry = this.entries.get(producerId)
    if (entry === undefined || isControl || isTransactional || entry.currentTxnFirstOffset !== NO_OFFSET) return false
    entry.moveToEpoch(producerEpoch)
    entry.remember(
      { lastSequence, lastOffset, offsetDelta: lastOffset - baseOffset, timestamp: maxTimestamp },
      this.ringSize,
    )
    entry.lastTimestamp = maxTimestamp
    return true
  }

  /**
   * Ignores a control batch without its record, because cleaning has removed its transaction
   * (ProducerAppendInfo#append). Known issue empty-marker-forgets-epoch: the cleaner keeps this batch only for its
   * producer epoch, which is ignored too.
   */
  skipEmptyMarker(append: ProducerAppend, { producerId, producerEpoch, maxTimestamp }: BatchHeader): void {
    if (producerEpoch <= append.updated.epoch) return
    if (this.env.fixes.has('empty-marker-forgets-epoch')) append.emptyMarker(producerEpoch, maxTimestamp)
    else this.lost.skip(producerId, producerEpoch)
  }

  onHighWatermark(highWatermark: number): void {
    if (this.unreplicated.length === 0) return
    this.unreplicated = this.unreplicated.filter(transaction => transaction.lastOffset >= highWatermark)
  }

  onLogStart(logStartOffset: number): void {
    this.onHighWatermark(logStartOffset)
    if (this.mapEndOffset < logStartOffset) this.mapEndOffset = logStartOffset
    // Known issue producer-state-behind-log-start: without any snapshot, Kafka counts the log start as covered
    // (ProducerStateManager#onLogStartOffsetIncremented). If the log ends there, no roll or shutdown writes a snapshot.
    const covered = this.env.fixes.has('producer-state-behind-log-start') ? 0 : logStartOffset
    this.lastSnapshotOffset = this.snapshots.latest ?? covered
  }

  /** Removes expired producers. Returns their ids, except for entries that only an ignored empty marker has created. */
  removeExpired(): readonly number[] {
    const now = this.env.wallClock()
    const expired: number[] = []
    for (const [producerId, entry] of this.entries) {
      if (!this.isExpired(entry, now)) continue
      this.entries.delete(producerId)
      if (entry.epoch !== NO_EPOCH) expired.push(producerId)
    }
    this.verifications.removeExpired(now, this.server.producerIdExpirationMs)
    return expired
  }

  /**
   * Writes a snapshot of the state at `mapEndOffset`, unless the last snapshot already covers it. The caller must fsync
   * it.
   */
  takeSnapshot(): File | undefined {
    if (this.mapEndOffset <= this.lastSnapshotOffset) return undefined
    const file = this.snapshots.write(this.mapEndOffset, this.entries)
    this.lastSnapshotOffset = this.mapEndOffset
    if (this.env.defects.has('KAFKA-5829')) this.snapshots.removeAllButLatest()
    return file
  }

  /**
   * Loads the newest usable snapshot in (logStartOffset, endOffset], or resets the state if there is none. A state that
   * already ends at `endOffset` is kept. Removes snapshots outside this range.
   */
  truncateAndReload(logStartOffset: number, endOffset: number): void {
    this.noteProducersBelow(logStartOffset)
    this.snapshots.removeOutside(this.firstUsableSnapshot(logStartOffset), endOffset)
    if (endOffset === this.mapEndOffset) {
      this.onLogStart(logStartOffset)
      return
    }
    this.clear()
    this.loadLatestSnapshot(logStartOffset)
  }

  /**
   * Known issue producer-state-behind-log-start: a reload does not use the newest snapshot at or below the log
   * start, and loses the producers that only that snapshot contains.
   */
  private firstUsableSnapshot(logStartOffset: number): number {
    const first = logStartOffset + 1
    if (this.env.fixes.has('producer-state-behind-log-start')) return this.snapshots.floor(logStartOffset) ?? first
    return first
  }

  /** Notes the producers that `producer-state-behind-log-start` may lose in this reload. */
  private noteProducersBelow(logStartOffset: number): void {
    const snapshot = this.snapshots.floor(logStartOffset)
    const stored = snapshot === undefined ? undefined : this.snapshots.read(snapshot)
    for (const { producerId, batches } of [...this.entries.values(), ...(stored ?? [])])
      if (batches.some(({ lastOffset }) => lastOffset < logStartOffset)) this.lost.below(producerId)
  }

  /**
   * Resets the state to `earlier`, the producers with batches below `offset`. Known issue
   * producer-state-behind-log-start: Kafka starts without them.
   */
  truncateFullyAndStartAt(offset: number, earlier: readonly ProducerEntry[] = []): void {
    this.clear()
    this.snapshots.removeAll()
    this.lastSnapshotOffset = 0
    this.mapEndOffset = offset
    for (const entry of earlier) this.entries.set(entry.producerId, entry)
  }

  private clear(): void {
    this.entries.clear()
    this.open = []
    this.unreplicated = []
    this.isFromSnapshot = false
  }

  private loadLatestSnapshot(logStartOffset: number): void {
    const now = this.env.wallClock()
    for (let offset = this.snapshots.latest; offset !== undefined; offset = this.snapshots.latest) {
      const loaded = this.snapshots.read(offset)
      if (loaded === undefined) {
        this.snapshots.remove(offset)
        continue
      }
      for (const entry of loaded) this.addLoaded(entry, now)
      if (loaded.some(({ batches }) => (batches.at(-1)?.lastOffset ?? logStartOffset) < logStartOffset))
        this.env.observe({ kind: 'mark', name: 'producer-loaded-without-records' })
      this.isFromSnapshot = true
      this.lastSnapshotOffset = offset
      this.mapEndOffset = offset
      return
    }
    this.lastSnapshotOffset = logStartOffset
    this.mapEndOffset = logStartOffset
  }

  private addLoaded(entry: ProducerEntry, now: number): void {
    const { producerId, currentTxnFirstOffset: firstOffset } = entry
    if (this.isExpired(entry, now)) {
      if (entry.epoch !== NO_EPOCH) this.lost.expire(producerId)
      return
    }
    this.entries.set(producerId, entry)
    if (firstOffset !== NO_OFFSET) insertByFirstOffset(this.open, { producerId, firstOffset, lastOffset: NO_OFFSET })
  }

  /**
   * Known issue expired-producer-repeats: when a delayed copy of a batch arrives after its producer has expired,
   * the log appends the batch a second time. With `--fix`, producers do not expire.
   */
  private isExpired(entry: ProducerEntry, now: number): boolean {
    if (this.env.fixes.has('expired-producer-repeats')) return false
    return entry.currentTxnFirstOffset === NO_OFFSET && now - entry.lastTimestamp >= this.server.producerIdExpirationMs
  }
}

/** Number of batches remembered per producer. */
function ringSize(defects: Defects): number {
  if (defects.has('KAFKA-5494')) return 1
  return RING_SIZE
}

function insertByFirstOffset(list: Transaction[], transaction: Transaction): void {
  let index = list.length
  while (index > 0 && list[index - 1]!.firstOffset > transaction.firstOffset) index--
  list.splice(index, 0, transaction)
}
