/**
 * The producer-related part of a log (the producer half of Kafka's UnifiedLog): checks batches before they are
 * appended, updates the producer state afterwards, writes snapshots of the state beside the segments, and restores it
 * after a load or a truncation. The metadata log does not track producers.
 */
import type { TopicConfig } from '../../../config/topic.ts'
import type { File } from '../../../simulator/api/disk.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { BatchHeader } from '../batch-header.ts'
import { lastRecordsOf } from '../cleaner/last-records.ts'
import type { LastRecord } from '../cleaner/last-records.ts'
import type { IndexWrites } from '../index-failure.ts'
import type { LocalLog } from '../local-log.ts'
import { describeProducers } from '../log-observer.ts'
import type { LogObserver, ProducerDescription } from '../log-observer.ts'
import type { AppendOrigin } from './producer-append.ts'
import { checkProducers } from './producer-check.ts'
import type { ProducerChanges } from './producer-check.ts'
import { encodeSnapshot } from './producer-snapshot.ts'
import type { ProducerState } from './producer-state.ts'
import { beginProducerState, hasTransactionalBatch, rebuildProducerState } from './rebuild-producer-state.ts'
import type { Segment } from '../segment.ts'
import type { AppendProof, VerificationGuard } from './verification.ts'

/** The first batch of a transaction, which a transaction coordinator must verify (KIP-890). */
export interface UnverifiedBatch {
  readonly producerId: number
  readonly epoch: number
  readonly sequence: number
  /** True with transaction version 2, in which every transaction has its own producer epoch. */
  readonly supportsEpochBump: boolean
}

export class LogProducers {
  private readonly env: Env
  private readonly config: () => TopicConfig
  private readonly local: LocalLog
  private readonly state: ProducerState
  private readonly observer: LogObserver | undefined

  /** Without an observer, producers are not tracked. */
  constructor(
    env: Env,
    config: () => TopicConfig,
    local: LocalLog,
    state: ProducerState,
    observer: LogObserver | undefined,
  ) {
    this.env = env
    this.config = config
    this.local = local
    this.state = state
    this.observer = observer
  }

  /** First offset of the oldest transaction that is not final for read_committed consumers. */
  get firstUnstableOffset(): number | undefined {
    return this.state.firstUnstableOffset
  }

  describe(): ProducerDescription[] {
    return describeProducers(this.state)
  }

  /** The last records per producer, which a cleaning must keep. */
  lastRecords(): ReadonlyMap<number, LastRecord> {
    return lastRecordsOf(this.state)
  }

  /**
   * Returns the guard for a batch that may begin a transaction; undefined when that transaction is already open in this
   * log. Without `checksEpoch`, an outdated epoch is left to the coordinator, unless a transaction is open here.
   * @throws ApiError INVALID_PRODUCER_EPOCH
   */
  startVerification(batch: UnverifiedBatch, checksEpoch = true): VerificationGuard | undefined {
    const currentEpoch = this.state.entry(batch.producerId)?.epoch
    const isOutdated = currentEpoch !== undefined && batch.epoch < currentEpoch
    if (isOutdated && (checksEpoch || this.state.hasOpenTransaction(batch.producerId, currentEpoch)))
      throw new ApiError(
        ErrorCode.INVALID_PRODUCER_EPOCH,
        `${batch.epoch} of producer ${batch.producerId} is below ${currentEpoch}`,
      )
    if (this.state.hasOpenTransaction(batch.producerId, batch.epoch)) return undefined
    return this.state.verifications.start(batch, this.env.wallClock())
  }

  removeExpired(): void {
    this.observer?.expired(this.state.removeExpired(), this.state.server.producerIdExpirationMs, false)
  }

  // ---- appends ----

  /**
   * Computes the changes of the producer state for an append; undefined when producers are not tracked.
   * @throws ApiError as checkProducers, without any change
   */
  check(
    bytes: Uint8Array,
    headers: readonly BatchHeader[],
    origin: AppendOrigin,
    proof: AppendProof,
  ): ProducerChanges | undefined {
    if (this.observer === undefined) return undefined
    try {
      return checkProducers(this.state, bytes, headers, origin, proof)
    } catch (error) {
      this.observer.rejected(headers[0]!, this.state, error)
      throw error
    }
  }

  /**
   * Applies the changes after the batches were appended.
   * @throws IndexFailure; that transaction and those that end later in the append then stay open, so that the last
   * stable offset does not pass records that the index does not list as aborted
   */
  apply(changes: ProducerChanges, writes: IndexWrites | undefined): void {
    const { state } = this
    for (const append of changes.appends) state.commit(append)
    for (const completed of changes.completed) {
      if (completed.isAborted) {
        // Known issue abort-index-hides-next: see `hiddenBehind`.
        const hidden = state.hiddenBehind(completed)
        if (hidden !== undefined) this.observer?.abortHides(completed.producerId, hidden)
        this.local.segments.active.addAborted(state.abortEntry(completed), writes)
      }
      state.complete(completed)
    }
    state.mapEndOffset = this.local.endOffset
  }

  // ---- changes of the log ----

  onHighWatermark(offset: number): void {
    this.state.onHighWatermark(offset)
  }

  onLogStart(offset: number): void {
    this.state.onLogStart(offset)
  }

  /**
   * Writes a snapshot of the state at the start of a new segment. The caller flushes it with the previous segments.
   */
  onRoll(baseOffset: number): File | undefined {
    this.state.mapEndOffset = baseOffset
    return this.takeSnapshot()
  }

  takeSnapshot(): File | undefined {
    return this.observer === undefined ? undefined : this.state.takeSnapshot()
  }

  /** Deletes the snapshots of removed segments after `file.delete.delay.ms`. */
  deleteSnapshots(removed: readonly Segment[]): void {
    const { fileDeleteDelayMs } = this.config()
    for (const { baseOffset } of removed) this.state.snapshots.deleteLater(baseOffset, fileDeleteDelayMs)
  }

  onTruncated(logStartOffset: number): void {
    if (this.observer === undefined) return
    const { segments, endOffset } = this.local
    const range = { logStartOffset, endOffset, cleanShutdown: false }
    const skippedFrom = rebuildProducerState(this.env, this.state, segments, range)
    // Each earlier segment ends with a snapshot.
    if (skippedFrom !== undefined && hasTransactionalBatch(segments.active, skippedFrom))
      this.observer.transactionsSkipped(skippedFrom)
    this.observeReload()
  }

  /**
   * Resets the producer state after all records were deleted. The log continues, empty, at `offset`. `source`: see
   * `producers` in Log#truncateFullyAndStartAt.
   */
  onEmptied(offset: number, source?: Uint8Array): void {
    if (this.observer === undefined) return
    beginProducerState(this.env, this.state, offset, source ?? this.encode())
    this.onTruncated(offset)
  }

  /** Encodes the complete producer state, with all remembered batches, for another replica. */
  encode(): Uint8Array {
    return encodeSnapshot(this.state.producers, true)
  }

  // ---- observations ----

  /** Reports the state of every producer. */
  observe(): void {
    this.observer?.producerState(this.state, this.local.endOffset)
  }

  /** Reports the producer state that a reload has lost. */
  observeReload(): void {
    const { lost, producers } = this.state
    this.observer?.forgotten(lost.takeBelow(producerId => producers.has(producerId)))
    this.observer?.expired(lost.takeExpired(), this.state.server.producerIdExpirationMs, true)
    this.observeSkipped()
  }

  /** Reports producer epochs that were ignored: known issue empty-marker-forgets-epoch. */
  observeSkipped(): void {
    this.observer?.epochsSkipped(this.state.lost.takeSkipped())
  }
}
