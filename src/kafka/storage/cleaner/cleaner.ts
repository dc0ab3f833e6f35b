/**
 * One cleaning round of one log (Cleaner#doClean). First builds a map with the last offset of each key in the dirty
 * part, up to the capacity of the map. Then rewrites all segments up to that point, group by group, without the records
 * that the map shows to be outdated. Each group replaces the old segments once it is durable.
 *
 * Between two batches, the log may be appended to, rolled and read. `isStopped` is checked after every wait. When it
 * returns true, the cleaner does not change the log any more (LogCleanerManager#checkCleaningAborted).
 */
import { msToUs } from '../../../base/time.ts'
import type { Millis } from '../../../base/time.ts'
import type { Task } from '../../../base/task.ts'
import type { ServerConfig } from '../../../config/cluster.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { StallPoint } from '../../../simulator/api/pause-points.ts'
import {
  batchSizeOf,
  isControlOf,
  isValidBatch,
  isWholeBatchAt,
  lastOffsetOf,
  readRecords,
} from '../../protocol/records/record-batch.ts'
import { CLEANED_SUFFIX } from '../file-names.ts'
import { Segment } from '../segment.ts'
import { cleanBatch } from './clean-batch.ts'
import type { CleaningRules } from './clean-batch.ts'
import { CleanedTransactions } from './cleaned-transactions.ts'
import { groupSegments } from './group-segments.ts'
import type { LogToClean } from './log-to-clean.ts'
import { OffsetMap } from './offset-map.ts'
import { CleaningObserver } from './observe-cleaning.ts'

/** 100 years: with `--fix cleaned-before-copied`, tombstones and markers are never removed. */
const PERMANENT: Millis = 36_525 * 86_400_000

/** The cleaner may not change the log any more, for instance after a truncation (see LogCleaner); the round stops. */
export class CleaningAborted extends Error {
  override readonly name = 'CleaningAborted'
}

/** With `--fix cleaner-trusts-crc`: a batch fails its CRC, and the log is excluded from further cleaning. */
export class UncleanableLog extends Error {
  override readonly name = 'UncleanableLog'
}

export class Cleaner {
  private readonly env: Env
  private readonly server: ServerConfig
  private readonly cleanable: LogToClean
  private readonly isStopped: () => boolean
  private readonly map: OffsetMap
  private readonly now: Millis
  private readonly observer: CleaningObserver

  constructor(env: Env, server: ServerConfig, cleanable: LogToClean, isStopped: () => boolean) {
    this.env = env
    this.server = server
    this.cleanable = cleanable
    this.isStopped = isStopped
    this.map = new OffsetMap(server.logCleanerOffsetMapKeys)
    this.now = env.wallClock()
    this.observer = new CleaningObserver(env, cleanable, this.now)
  }

  /** Returns the first offset that is still dirty. @throws CleaningAborted, UncleanableLog, DecodeError */
  *clean(): Task<number> {
    const { log, firstUncleanableOffset } = this.cleanable
    yield* this.buildMap()
    // Unlike Kafka, limited to the uncleanable offset: a corrupt offset on disk must not extend the range into the
    // active segment.
    const end = Math.min(this.map.latestOffset + 1, firstUncleanableOffset)
    const transactions = new CleanedTransactions()
    for (const group of groupSegments(log.segmentsBetween(0, end), log.config, firstUncleanableOffset)) {
      yield* this.cleanGroup(group, transactions)
    }
    return end
  }

  private *buildMap(): Task<void> {
    const { log, firstDirtyOffset: start, firstUncleanableOffset: end } = this.cleanable
    const transactions = new CleanedTransactions()
    transactions.addAborted(log.abortedTransactions(start, end))
    const dirty = log.segmentsBetween(start, end)
    for (const [index, segment] of dirty.entries()) {
      yield* this.pause('cleaner.map', this.server.logCleanerReadMs)
      if (this.mapSegment(segment, start, transactions)) {
        this.mark('cleaner-map-full')
        return
      }
      // The map covers the segment up to its end, even if its last offsets have no records.
      this.map.updateLatestOffset((dirty[index + 1]?.baseOffset ?? end) - 1)
    }
  }

  /** Returns true when the map is full. */
  private mapSegment(segment: Segment, start: number, transactions: CleanedTransactions): boolean {
    const { map } = this
    const bytes = segment.log.view()
    for (let at = segment.offsetIndex.positionBefore(start); isWholeBatchAt(bytes, at); at += batchSizeOf(bytes, at)) {
      if (isControlOf(bytes, at)) transactions.onControlBatch(bytes, at)
      else if (!transactions.onDataBatch(bytes, at)) {
        this.checkCrc(bytes, at)
        for (const { key, offset } of readRecords(bytes, at)) {
          if (key === null || offset < start) continue
          if (map.isFull) return true
          map.put(key, offset)
        }
      }
      if (lastOffsetOf(bytes, at) >= start) map.updateLatestOffset(lastOffsetOf(bytes, at))
    }
    return false
  }

  private *cleanGroup(segments: readonly Segment[], transactions: CleanedTransactions): Task<void> {
    const { env } = this
    const { log } = this.cleanable
    this.check()
    const cleaned = Segment.forCleaning(env, log.directory, segments[0]!.baseOffset, () => log.config)
    const lastRecords = log.producers.lastRecords()
    transactions.index = cleaned.abortIndex
    try {
      yield* this.fill(cleaned, segments, transactions, lastRecords)
      cleaned.finish()
      yield* cleaned.flush()
      this.check()
    } catch (error) {
      Segment.removeFiles(env, log.directory, cleaned.baseOffset, CLEANED_SUFFIX)
      throw error
    }
    // Cleaning does not restart the age of a segment (Cleaner#cleanSegments).
    cleaned.log.modifiedAt = segments.at(-1)!.log.modifiedAt
    this.observer.swap(cleaned, segments, lastRecords, () => log.replaceSegments(cleaned, segments))
    yield* env.disk.syncDirectory(log.directory)
  }

  private *fill(
    cleaned: Segment,
    segments: readonly Segment[],
    transactions: CleanedTransactions,
    lastRecords: CleaningRules['lastRecords'],
  ): Task<void> {
    const { log, firstUncleanableOffset: upperBound } = this.cleanable
    const rules: CleaningRules = {
      map: this.map,
      transactions,
      upperBound,
      now: this.now,
      lastRecords,
      deleteRetentionMs: this.deleteRetentionMs(),
      bySequence: this.env.defects.has('KAFKA-8335'),
      markersByKey: this.env.defects.has('KAFKA-14055'),
    }
    for (const [index, segment] of segments.entries()) {
      yield* this.pause('cleaner.segment', this.server.logCleanerReadMs)
      const end = segments[index + 1]?.baseOffset ?? this.endOfLast(segment)
      transactions.addAborted(log.abortedTransactions(segment.baseOffset, end))
      for (let at = 0; isWholeBatchAt(segment.log.view(), at);) {
        yield* this.pause('cleaner.batch', 0)
        const bytes = segment.log.view()
        const kept = cleanBatch(bytes, at, rules, () => this.checkCrc(bytes, at))
        const lastOffset = lastOffsetOf(bytes, at)
        at += batchSizeOf(bytes, at)
        if (kept !== undefined) cleaned.append(kept, lastOffset)
      }
    }
  }

  private deleteRetentionMs(): Millis {
    if (this.env.fixes.has('cleaned-before-copied')) return PERMANENT
    return this.cleanable.log.config.deleteRetentionMs
  }

  /**
   * The aborted transactions are read up to the end of the last segment, even if the map ends within it: the rest of
   * the segment is rewritten as well, and its aborted data must be recognised.
   */
  private endOfLast(segment: Segment): number {
    if (this.env.defects.has('KAFKA-13727')) return this.map.latestOffset + 1
    return segment.nextOffset()
  }

  /**
   * Called before records are read or rewritten; reports a batch that fails its CRC. Known issue
   * cleaner-trusts-crc: Kafka does not check the CRC here, and the new batch gets a valid CRC.
   */
  private checkCrc(bytes: Uint8Array, at: number): void {
    if (isValidBatch(bytes, at)) return
    if (this.env.fixes.has('cleaner-trusts-crc')) throw new UncleanableLog(`a batch at ${at} fails its CRC`)
    this.observer.trusted(bytes, at)
  }

  private *pause(label: StallPoint, ms: Millis): Task<void> {
    yield* this.env.pause(label)
    if (ms > 0) yield* this.env.sleep(msToUs(ms)).wait()
    this.check()
  }

  private check(): void {
    if (this.isStopped()) throw new CleaningAborted()
  }

  private mark(name: string): void {
    this.env.observe({ kind: 'mark', name })
  }
}
