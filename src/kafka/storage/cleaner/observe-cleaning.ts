/**
 * Reports the records that a cleaning has removed, by comparing the segments before and after the swap. The observer
 * does not use the cleaner's own decisions, so that a checker can verify them independently.
 */
import type { Millis } from '../../../base/time.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { RemovedRecord } from '../../../simulator/api/observation.ts'
import {
  baseOffsetOf,
  batchSizeOf,
  deleteHorizonOf,
  isValidBatch,
  isWholeBatchAt,
  type LogRecord,
} from '../../protocol/records/record-batch.ts'
import { inspectBatch, inspectRecords } from '../batch-header.ts'
import type { BatchHeader } from '../batch-header.ts'
import type { Segment } from '../segment.ts'
import type { LastRecord } from './last-records.ts'
import type { LogToClean } from './log-to-clean.ts'
import { keyText } from './offset-map.ts'

interface InspectedBatch {
  /** The batch begins at `header.position`. */
  readonly bytes: Uint8Array
  readonly header: BatchHeader
  /** The delete horizon (KIP-534); NONE if it is not set. */
  readonly horizon: number
  readonly records: readonly LogRecord[]
}

const NONE = -1

export class CleaningObserver {
  private readonly env: Env
  private readonly cleanable: LogToClean
  private readonly now: Millis
  constructor(env: Env, cleanable: LogToClean, now: Millis) {
    this.env = env
    this.cleanable = cleanable
    this.now = now
  }

  /** Reports the known issue cleaner-trusts-crc. */
  trusted(bytes: Uint8Array, at: number): void {
    const { topic, topicId, partition } = this.cleanable.log
    this.env.observe({ kind: 'cleaner-trusted-crc', topic, topicId, partition, baseOffset: baseOffsetOf(bytes, at) })
  }

  /**
   * Performs the swap and reports its effect. `lastRecords`: by producer id, what the cleaner had to keep
   * when the cleaning of these segments began.
   */
  swap(
    cleaned: Segment,
    old: readonly Segment[],
    lastRecords: ReadonlyMap<number, LastRecord>,
    replace: () => void,
  ): void {
    const { log } = this.cleanable
    const before = old.flatMap(batchesIn)
    const from = old[0]!.baseOffset
    const aborted = log.abortedTransactions(from, log.logEndOffset)
    replace()
    const after = batchesIn(cleaned)
    const to = log.segments.find(({ baseOffset }) => baseOffset > from)!.baseOffset
    const kept = new Map(after.map(batch => [batch.header.baseOffset, batch]))
    const changed = before.filter(({ header }) => kept.get(header.baseOffset)?.header.crc !== header.crc)
    // Transactions of different producers may overlap, so compare the producer id too.
    const isAbortedAt = (producerId: number, offset: number): boolean =>
      aborted.some(one => one.producerId === producerId && one.firstOffset <= offset && offset < one.lastOffset)
    const highWatermark = Math.max(this.cleanable.highWatermark, log.highWatermark)
    const lastStableOffset = Math.max(this.cleanable.lastStableOffset, log.lastStableOffset)
    const remaining = new RemainingRecords(
      log.segments,
      ({ producerId, baseOffset }) => isAbortedAt(producerId, baseOffset),
      lastStableOffset,
    )
    const { removed, altered } = this.compareRecords(changed, kept, isAbortedAt, remaining)
    const { topic, topicId, partition } = log
    this.env.observe({
      kind: 'log-cleaned',
      topic,
      topicId,
      partition,
      from,
      to,
      removed,
      altered,
      firstDirty: this.cleanable.firstDirtyOffset,
      highWatermark,
      lastStableOffset,
      activeBase: log.segments.at(-1)!.baseOffset,
      wallClock: this.now,
      deleteRetentionMs: log.config.deleteRetentionMs,
      batches: after.map(({ header }) => header),
      changed: changed.map(({ header: { baseOffset, leaderEpoch } }) => ({ baseOffset, leaderEpoch })),
      stamped: stampedBatches(before, after, remaining),
      needless: after
        .filter(({ header, records }) => records.length === 0 && !this.isNeeded(header, lastRecords))
        .map(({ header }) => header.baseOffset),
      forgotten: forgottenProducers(before, after, lastRecords),
    })
    this.observeMarks(removed, changed, after, remaining)
  }

  /** The records of changed batches that the cleaning has removed, and the offsets of those that it has altered. */
  private compareRecords(
    changed: readonly InspectedBatch[],
    kept: ReadonlyMap<number, InspectedBatch>,
    isAbortedAt: (producerId: number, offset: number) => boolean,
    remaining: RemainingRecords,
  ): { removed: RemovedRecord[]; altered: number[] } {
    const removed: RemovedRecord[] = []
    const altered: number[] = []
    for (const batch of changed) {
      const { header } = batch
      const left = new Map(kept.get(header.baseOffset)?.records.map(record => [record.offset, record]))
      for (const record of batch.records) {
        const same = left.get(record.offset)
        if (same === undefined) {
          const isAborted = header.isTransactional && !header.isControl && isAbortedAt(header.producerId, record.offset)
          removed.push(this.describe(batch, record, isAborted, remaining))
          // Ignore an invalid batch: the disk has corrupted it after the cleaner read it.
        } else if (!isSame(record, same) && isValidBatch(batch.bytes, header.position)) altered.push(record.offset)
      }
    }
    return { removed, altered }
  }

  private describe(
    { header, horizon }: InspectedBatch,
    { offset, key, value }: LogRecord,
    isAborted: boolean,
    remaining: RemainingRecords,
  ): RemovedRecord {
    if (header.isControl)
      return {
        offset,
        key: '',
        what: 'marker',
        horizon,
        newer: NONE,
        older: NONE,
        data: remaining.dataBefore(header.producerId, offset),
      }
    const text = key === null ? '' : keyText(key)
    return {
      offset,
      key: text,
      what: isAborted ? 'aborted' : value === null ? 'tombstone' : 'value',
      horizon,
      newer: remaining.newerThan(text, offset),
      older: remaining.olderThan(text, offset),
      data: NONE,
    }
  }

  /** True if cleaning must keep the header of this empty batch, see clean-batch.ts. */
  private isNeeded(header: BatchHeader, lastRecords: ReadonlyMap<number, LastRecord>): boolean {
    if (header.lastOffset + 1 === this.cleanable.firstUncleanableOffset) return true
    const last = lastRecords.get(header.producerId)
    if (last === undefined) return false
    return last.lastDataOffset === undefined
      ? header.isControl && header.producerEpoch === last.producerEpoch
      : header.lastOffset === last.lastDataOffset
  }

  private observeMarks(
    removed: readonly RemovedRecord[],
    changed: readonly InspectedBatch[],
    after: readonly InspectedBatch[],
    remaining: RemainingRecords,
  ): void {
    const mark = (name: string, isReached: boolean): void => {
      if (isReached) this.env.observe({ kind: 'mark', name })
    }
    mark('log-cleaned', changed.length > 0)
    mark(
      'cleaned-value-removed',
      removed.some(({ what }) => what === 'value'),
    )
    mark(
      'cleaned-tombstone-expired',
      removed.some(({ what, newer }) => what === 'tombstone' && newer === NONE),
    )
    mark(
      'cleaned-marker-removed',
      removed.some(({ what }) => what === 'marker'),
    )
    mark(
      'cleaned-aborted-removed',
      removed.some(({ what }) => what === 'aborted'),
    )
    mark(
      'cleaned-empty-batch-kept',
      after.some(({ records }) => records.length === 0),
    )
    mark(
      'cleaned-between-data-and-marker',
      changed.some(
        ({ header }) =>
          header.isTransactional &&
          !header.isControl &&
          remaining.endsBeyond(header.producerId, header.lastOffset, after),
      ),
    )
  }
}

/** The records left in the log after a swap. */
class RemainingRecords {
  /** Offsets of committed records by key, ascending. */
  private readonly byKey = new Map<string, number[]>()
  private readonly transactional: BatchHeader[] = []

  constructor(segments: readonly Segment[], isAborted: (header: BatchHeader) => boolean, lastStableOffset: number) {
    for (const segment of segments) {
      for (const { header, records } of batchesIn(segment)) {
        if (header.isTransactional) this.transactional.push(header)
        if (header.isControl || header.lastOffset >= lastStableOffset || (header.isTransactional && isAborted(header)))
          continue
        for (const { key, offset } of records) {
          if (key === null) continue
          const text = keyText(key)
          const offsets = this.byKey.get(text)
          if (offsets === undefined) this.byKey.set(text, [offset])
          else offsets.push(offset)
        }
      }
    }
  }

  /** Offset of the last remaining record with this key, if it is beyond `offset`; otherwise NONE. */
  newerThan(key: string, offset: number): number {
    const last = this.byKey.get(key)?.at(-1) ?? NONE
    return last > offset ? last : NONE
  }

  /** Offset of the last remaining record with this key below `offset`; NONE if there is none. */
  olderThan(key: string, offset: number): number {
    return this.byKey.get(key)?.findLast(other => other < offset) ?? NONE
  }

  /**
   * Offset of the last data batch in the transaction that a marker at `offset` ended; NONE if there is none.
   */
  dataBefore(producerId: number, offset: number): number {
    const last = this.transactional.findLast(header => header.producerId === producerId && header.baseOffset < offset)
    return last === undefined || last.isControl ? NONE : last.baseOffset
  }

  /** True if the marker of a transaction with data at `offset` is in a later segment than `cleaned`. */
  endsBeyond(producerId: number, offset: number, cleaned: readonly InspectedBatch[]): boolean {
    const marker = this.transactional.find(
      header => header.producerId === producerId && header.isControl && header.baseOffset > offset,
    )
    return marker !== undefined && !cleaned.some(({ header }) => header.baseOffset === marker.baseOffset)
  }
}

/** The batches that got their delete horizon in this cleaning. */
function stampedBatches(
  before: readonly InspectedBatch[],
  after: readonly InspectedBatch[],
  remaining: RemainingRecords,
): { baseOffset: number; horizon: number; data: number }[] {
  return after
    .filter(
      ({ header, horizon }) =>
        horizon !== NONE && before.some(old => old.header.baseOffset === header.baseOffset && old.horizon === NONE),
    )
    .map(({ header: { baseOffset, isControl, producerId }, horizon }) => ({
      baseOffset,
      horizon,
      data: isControl ? remaining.dataBefore(producerId, baseOffset) : NONE,
    }))
}

/** The keys of the data records in these segments, as in `RemovedRecord`. */
export function keysIn(segments: readonly Segment[]): ReadonlySet<string> {
  const batches = segments.flatMap(({ log }) => batchesOf(log.stored()))
  const records = batches.flatMap(({ header, records }) => (header.isControl ? [] : records))
  return new Set(records.flatMap(({ key }) => (key === null ? [] : keyText(key))))
}

function batchesIn(segment: Segment): InspectedBatch[] {
  return batchesOf(segment.log.view())
}

function batchesOf(bytes: Uint8Array): InspectedBatch[] {
  const found: InspectedBatch[] = []
  for (let at = 0; isWholeBatchAt(bytes, at); at += batchSizeOf(bytes, at)) {
    found.push({
      bytes,
      header: inspectBatch(bytes, at),
      horizon: deleteHorizonOf(bytes, at) ?? NONE,
      records: inspectRecords(bytes, at),
    })
  }
  return found
}

function isSame(a: LogRecord, b: LogRecord): boolean {
  return (
    a.timestamp === b.timestamp &&
    isEqual(a.key, b.key) &&
    isEqual(a.value, b.value) &&
    a.headers.length === b.headers.length &&
    a.headers.every(
      (header, index) => header.key === b.headers[index]!.key && isEqual(header.value, b.headers[index]!.value),
    )
  )
}

function isEqual(a: Uint8Array | null, b: Uint8Array | null): boolean {
  if (a === null || b === null) return a === b
  return a.length === b.length && a.every((byte, index) => byte === b[index])
}

/** Producers for which the cleaning has removed the last data batch. */
function forgottenProducers(
  before: readonly InspectedBatch[],
  after: readonly InspectedBatch[],
  lastRecords: ReadonlyMap<number, LastRecord>,
): number[] {
  const isLast = ({ header }: InspectedBatch): boolean =>
    lastRecords.get(header.producerId)?.lastDataOffset === header.lastOffset && !header.isControl
  const kept = new Set(after.filter(isLast).map(({ header }) => header.producerId))
  return before
    .filter(isLast)
    .map(({ header }) => header.producerId)
    .filter(producerId => !kept.has(producerId))
}
