/**
 * Reports the events of a log as observations of the trial. The metadata log has no LogObserver, because raft reports
 * its events. A copy of a log in another log directory has none before it is complete.
 */
import type { TopicConfig } from '../../config/topic.ts'
import { BatchColumns } from '../../simulator/api/batch-columns.ts'
import type { IndexName } from '../../simulator/api/disk.ts'
import type { Env } from '../../simulator/api/env.ts'
import type { ObservationOf } from '../../simulator/api/observation.ts'
import { batchSizeOf, isWholeBatchAt, lastOffsetOf } from '../protocol/records/record-batch.ts'
import { inspectBatch, inspectRecords } from './batch-header.ts'
import type { BatchHeader } from './batch-header.ts'
import type { LogStartReason } from './log-options.ts'
import type { SkippedEpoch } from './producers/lost-producers.ts'
import { ProducerRejection } from './producers/producer-append.ts'
import type { ProducerChanges } from './producers/producer-check.ts'
import type { RememberedBatch } from './producers/producer-entry.ts'
import type { ProducerState } from './producers/producer-state.ts'
import type { Segment } from './segment.ts'
import { NO_SEQUENCE, precedesSequence } from './producers/sequence.ts'

interface Identity {
  readonly topic: string
  readonly topicId: string
  readonly partition: number
}

export type RemovedSegment = ObservationOf<'log-start'>['removed'][number]

export interface ProducerDescription {
  readonly producerId: number
  readonly producerEpoch: number
  readonly lastSequence: number
  readonly lastTimestamp: number
  readonly coordinatorEpoch: number
  /** -1 when no transaction is open. */
  readonly currentTxnFirstOffset: number
}

export function describeProducers(producers: ProducerState): ProducerDescription[] {
  const descriptions: ProducerDescription[] = []
  for (const entry of producers.producers.values()) {
    descriptions.push({
      producerId: entry.producerId,
      producerEpoch: entry.epoch,
      lastSequence: entry.lastSequence,
      lastTimestamp: entry.lastTimestamp,
      coordinatorEpoch: entry.coordinatorEpoch,
      currentTxnFirstOffset: entry.currentTxnFirstOffset,
    })
  }
  return descriptions
}

/** Describes the first `count` segments, before they are removed. */
export function describeSegments(all: readonly Segment[], count: number, logEndOffset: number): RemovedSegment[] {
  return all.slice(0, count).map((segment, index) => ({
    baseOffset: segment.baseOffset,
    nextOffset: all[index + 1]?.baseOffset ?? logEndOffset,
    largestTimestamp: segment.largestTimestamp,
    sizeInBytes: segment.size,
  }))
}

export class LogObserver {
  private readonly env: Env
  private readonly identity: Identity
  private readonly config: () => TopicConfig
  private isLoaded = false
  private lastStableOffset = -1

  constructor(env: Env, { topic, topicId, partition, config }: Identity & { readonly config: () => TopicConfig }) {
    this.env = env
    this.config = config
    this.identity = { topic, topicId, partition }
  }

  loaded(
    log: { readonly segments: readonly Segment[]; readonly lastStableOffset: number },
    event: Omit<ObservationOf<'log-loaded'>, 'kind' | keyof Identity | 'batches'>,
  ): void {
    const batches = new BatchColumns()
    for (const segment of log.segments) {
      const bytes = segment.log.view()
      for (let at = 0; isWholeBatchAt(bytes, at); at += batchSizeOf(bytes, at)) {
        if (lastOffsetOf(bytes, at) >= event.logStartOffset) batches.push(inspectBatch(bytes, at))
      }
    }
    this.env.observe({ kind: 'log-loaded', ...this.identity, ...event, batches, wallClock: this.env.wallClock() })
    this.isLoaded = true
    this.stableOffset(log)
  }

  /** Reports a changed last stable offset to the trace. */
  stableOffset(log: { readonly lastStableOffset: number }): void {
    if (!this.env.isTraced || !this.isLoaded) return
    const { lastStableOffset: offset } = log
    if (offset === this.lastStableOffset) return
    this.lastStableOffset = offset
    this.env.observe({ kind: 'last-stable-offset', ...this.identity, offset })
  }

  producerState(producers: ProducerState, endOffset: number): void {
    this.env.observe({
      kind: 'producer-state',
      ...this.identity,
      producers: describeProducers(producers),
      endOffset,
      fromSnapshot: producers.isFromSnapshot,
    })
  }

  /**
   * Reports appended batches, and the known issue KAFKA-14359: the first batch of a producer was accepted with a
   * sequence other than 0.
   */
  appended(headers: readonly BatchHeader[], asLeader: boolean, changes: ProducerChanges): void {
    const { env, identity } = this
    const { topic, topicId, partition } = identity
    const wallClock = env.wallClock()
    for (const header of headers)
      env.observe({ kind: 'log-append', topic, topicId, partition, asLeader, batch: header, wallClock })
    for (const { acceptedFirstSequence: firstSequence, updated } of changes.appends) {
      if (firstSequence === NO_SEQUENCE) continue
      const { producerId, epoch: producerEpoch } = updated
      env.observe({ kind: 'first-sequence-accepted', ...identity, producerId, producerEpoch, firstSequence })
    }
    if (asLeader) this.transactions(changes)
  }

  private transactions(changes: ProducerChanges): void {
    const { env, identity } = this
    for (const {
      startedTransactions,
      updated: { producerId, epoch: producerEpoch },
      isGuarded: guarded,
    } of changes.appends) {
      for (const firstOffset of startedTransactions)
        env.observe({ kind: 'transaction-opened', ...identity, producerId, producerEpoch, firstOffset, guarded })
    }
    for (const {
      header: { producerId, producerEpoch, baseOffset: offset },
      marker,
      firstOffset,
      transactionVersion,
    } of changes.markers) {
      env.observe({
        kind: 'marker-written',
        ...identity,
        producerId,
        producerEpoch,
        coordinatorEpoch: marker.coordinatorEpoch,
        commit: !marker.isAbort,
        offset,
        firstOffset,
        transactionVersion,
      })
    }
  }

  duplicate(header: BatchHeader, remembered: RememberedBatch): void {
    const { producerId, producerEpoch, baseSequence: firstSequence } = header
    const baseOffset = remembered.lastOffset - remembered.offsetDelta
    this.env.observe({
      kind: 'duplicate-batch',
      ...this.identity,
      producerId,
      producerEpoch,
      firstSequence,
      baseOffset,
    })
  }

  /**
   * Reports a rejected sequence. Also reports whether the sequence is older than the batches that a snapshot has kept
   * (known issue KAFKA-5494-snapshot).
   */
  rejected(header: BatchHeader, producers: ProducerState, error: unknown): void {
    if (!(error instanceof ProducerRejection)) return
    const { env, identity } = this
    const { producerId, producerEpoch, baseSequence: firstSequence, lastSequence } = header
    env.observe({
      kind: 'sequence-rejected',
      ...identity,
      producerId,
      producerEpoch,
      firstSequence,
      lastSequence,
      expected: error.expectedSequence,
      errorCode: error.code,
    })
    const entry = producers.entry(producerId)
    if (entry === undefined || !entry.isShortened || entry.epoch !== producerEpoch) return
    if (!precedesSequence(lastSequence, entry.firstSequence)) return
    env.observe({
      kind: 'dedup-window-shrunk',
      ...identity,
      producerId,
      producerEpoch,
      keptBatches: entry.batches.length,
    })
  }

  /**
   * Reports the known issue cleaned-before-copied: a follower has appended records with a gap before or after them.
   * A gap may lie within a batch, because a batch keeps its range of offsets when the cleaner removes records from it.
   */
  copied(bytes: Uint8Array, headers: readonly BatchHeader[], logStartOffset: number, previousEnd: number): void {
    let from = previousEnd
    const skipTo = (to: number): void => {
      if (to > from && from > logStartOffset) this.env.observe({ kind: 'copied-past-gap', ...this.identity, from, to })
    }
    for (const { baseOffset, lastOffset, recordCount, position } of headers) {
      skipTo(baseOffset)
      from = baseOffset
      if (recordCount <= lastOffset - baseOffset) {
        for (const { offset } of inspectRecords(bytes, position)) {
          skipTo(offset)
          from = offset + 1
        }
        skipTo(lastOffset + 1)
      }
      from = lastOffset + 1
    }
  }

  /** Reports the known issue timestamp-below-log-start. */
  timestampHidden(timestamp: number, searchedSegment: number): void {
    this.env.observe({ kind: 'timestamp-hidden', ...this.identity, timestamp, searchedSegment })
  }

  /** Reports the known issue producer-state-behind-log-start. */
  forgotten(producerIds: readonly number[]): void {
    for (const producerId of producerIds) this.env.observe({ kind: 'producer-forgotten', ...this.identity, producerId })
  }

  /** Reports the known issue expired-producer-repeats. */
  expired(producerIds: readonly number[], expirationMs: number, isReload: boolean): void {
    for (const producerId of producerIds) {
      const expiry = { producerId, wallClock: this.env.wallClock(), expirationMs, isReload }
      this.env.observe({ kind: 'producer-expired', ...this.identity, ...expiry })
      this.env.observe({ kind: 'mark', name: 'producer-expired' })
    }
  }

  /** Reports the known issue abort-index-hides-next. */
  abortHides(producerId: number, firstOffset: number): void {
    this.env.observe({ kind: 'abort-entry-hides', ...this.identity, producerId, firstOffset })
  }

  /** Reports the known issues failed-index-repeats-offsets and failed-index-loses-abort. */
  indexWriteFailed(index: IndexName, offset: number): void {
    this.env.observe({ kind: 'index-write-failed', ...this.identity, index, offset })
    this.env.observe({ kind: 'mark', name: `${index}-index-write-failed` })
  }

  /** Reports the known issue empty-state-skips-replay. */
  transactionsSkipped(offset: number): void {
    this.env.observe({ kind: 'transactions-not-replayed', ...this.identity, offset })
  }

  /** Reports the known issue empty-marker-forgets-epoch. */
  epochsSkipped(skipped: readonly SkippedEpoch[]): void {
    for (const { producerId, producerEpoch } of skipped)
      this.env.observe({ kind: 'producer-epoch-skipped', ...this.identity, producerId, producerEpoch })
  }

  truncated(event: Omit<ObservationOf<'log-truncate'>, 'kind' | keyof Identity>): void {
    this.env.observe({ kind: 'log-truncate', ...this.identity, ...event, wallClock: this.env.wallClock() })
  }

  startMoved(
    log: { readonly logStartOffset: number; readonly highWatermark: number; readonly lastStableOffset: number },
    previous: number,
    reason: LogStartReason,
    removed: readonly RemovedSegment[],
    sizeBefore: number,
  ): void {
    const { retentionMs, retentionBytes } = this.config()
    this.env.observe({
      kind: 'log-start',
      ...this.identity,
      offset: log.logStartOffset,
      previous,
      highWatermark: log.highWatermark,
      reason,
      removed,
      wallClock: this.env.wallClock(),
      retentionMs,
      retentionBytes,
      sizeBefore,
    })
    this.stableOffset(log)
  }

  deleted(): void {
    this.env.observe({ kind: 'log-deleted', ...this.identity })
  }
}
