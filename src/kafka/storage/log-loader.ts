/**
 * Loads the log of one partition after a clean or an unclean shutdown (Kafka's LogLoader).
 *
 * After an unclean shutdown, every segment from the recovery point on is read batch by batch. Its indexes and the
 * producer state are rebuilt. The log ends at the first torn or corrupt batch, and later segments are removed. Records
 * below the recovery point were flushed and are trusted.
 *
 * Unlike Kafka, recovery also ends the log in two other cases. They practically never occur on a real disk, but after a
 * machine crash the simulated disk keeps a separate prefix of each file, often cut between two appends:
 * - At a batch with a lower epoch than the epoch cache has for its offset. A truncation was lost, but a later write of
 *   the cache was not. The cache proves that the log once ended there.
 * - At a gap between two segments. The last appends to the first segment were lost, but the creation of the next
 *   segment was not. Compaction also creates such gaps, but only below the recovery point (see LogCleaner). Neither
 *   copying nor truncating a compacted log creates a gap between segments (see LocalLog#roll).
 */
import type { TopicConfig } from '../../config/topic.ts'
import type { Env } from '../../simulator/api/env.ts'
import {
  baseOffsetOf,
  batchSizeOf,
  isValidBatch,
  isWholeBatchAt,
  leaderEpochOf,
} from '../protocol/records/record-batch.ts'
import { readBatchHeader } from './batch-header.ts'
import { finishSwaps } from './cleaner/finish-swaps.ts'
import {
  DELETED_SUFFIX,
  LOG_SUFFIX,
  offsetFileName,
  offsetOfFile,
  OFFSET_INDEX_SUFFIX,
  TIME_INDEX_SUFFIX,
  ABORT_INDEX_SUFFIX,
} from './file-names.ts'
import { unlessIndexFails } from './index-failure.ts'
import type { LeaderEpochCache } from './leader-epoch-cache.ts'
import { encodeSnapshot } from './producers/producer-snapshot.ts'
import { type ProducerSettings, ProducerState } from './producers/producer-state.ts'
import { beginProducerState, rebuildProducerState } from './producers/rebuild-producer-state.ts'
import { Segment } from './segment.ts'
import { SegmentList } from './segment-list.ts'

export interface LoadRequest {
  readonly directory: string
  readonly config: () => TopicConfig
  readonly server: ProducerSettings
  /** False for the metadata log, and for a copy in another log directory until it replaces the log. */
  readonly trackProducers: boolean
  /** True after a clean shutdown, and for new logs: recovery is skipped. */
  readonly clean: boolean
  readonly recoveryPoint: number
  readonly logStartOffset: number
  /** See LoadOptions: the producer state of the log that this copy replaces. */
  readonly formerProducers?: Uint8Array | undefined
}

export interface LoadedLog {
  readonly segments: SegmentList
  readonly producers: ProducerState
  readonly logStartOffset: number
  readonly logEndOffset: number
  readonly recoveryPoint: number
  /** Number of bytes that loading has removed. */
  readonly bytesDropped: number
}

export function loadLog(env: Env, request: LoadRequest, epochs: LeaderEpochCache): LoadedLog {
  return new LogLoader(env, request, epochs).load()
}

class LogLoader {
  private readonly env: Env
  private readonly request: LoadRequest
  private readonly epochs: LeaderEpochCache
  private readonly segments = new SegmentList()
  /**
   * Segments without a usable index, which were recovered when they were opened, with the number of bytes lost.
   */
  private readonly recoveredOnOpen = new Map<Segment, number>()
  private bytesDropped = 0
  private producers: ProducerState | undefined

  constructor(env: Env, request: LoadRequest, epochs: LeaderEpochCache) {
    this.env = env
    this.request = request
    this.epochs = epochs
  }

  load(): LoadedLog {
    const { directory, clean, config, trackProducers, formerProducers } = this.request
    const { segments, epochs, env } = this
    finishSwaps(env, directory)
    this.removeLeftovers()
    this.openSegments()
    let { recoveryPoint } = this.request
    if (!clean) recoveryPoint = this.recover(Math.min(recoveryPoint, this.startOfDisagreement()))
    const producers = this.newProducers()
    if (!segments.isEmpty && segments.active.nextOffset() < this.request.logStartOffset) {
      // The log ends below its checkpointed log start offset, so its newer files are lost. Start an empty log at that
      // offset.
      if (trackProducers)
        rebuildProducerState(env, producers, segments, {
          logStartOffset: segments.first.baseOffset,
          endOffset: segments.active.nextOffset(),
          cleanShutdown: false,
        })
      this.dropSegments([...segments.all])
      epochs.clear()
      beginProducerState(env, producers, this.request.logStartOffset, encodeSnapshot(producers.producers, true))
    }
    if (segments.isEmpty) segments.add(new Segment(env, directory, this.request.logStartOffset, config))
    const logEndOffset = segments.active.nextOffset()
    recoveryPoint = clean ? logEndOffset : Math.min(recoveryPoint, logEndOffset)
    epochs.truncateFromEnd(logEndOffset)
    const logStartOffset = Math.max(this.request.logStartOffset, segments.first.baseOffset)
    if (!env.fixes.has('diverged-below-log-start')) epochs.truncateFromStart(this.request.logStartOffset)
    if (trackProducers) {
      producers.snapshots.removeStray(segments.all.map(segment => segment.baseOffset))
      if (formerProducers !== undefined) beginProducerState(env, producers, segments.first.baseOffset, formerProducers)
      rebuildProducerState(env, producers, segments, {
        logStartOffset: formerProducers === undefined ? logStartOffset : segments.first.baseOffset,
        endOffset: logEndOffset,
        cleanShutdown: clean,
      })
    }
    return { segments, producers, logStartOffset, logEndOffset, recoveryPoint, bytesDropped: this.bytesDropped }
  }

  /** Removes files marked as deleted, and index files without a segment. */
  private removeLeftovers(): void {
    const { disk } = this.env
    const { directory } = this.request
    for (const name of disk.list(directory)) {
      const path = `${directory}/${name}`
      if (name.endsWith(DELETED_SUFFIX)) disk.remove(path)
      for (const suffix of [OFFSET_INDEX_SUFFIX, TIME_INDEX_SUFFIX, ABORT_INDEX_SUFFIX]) {
        const offset = offsetOfFile(name, suffix)
        if (offset !== undefined && !disk.exists(`${directory}/${offsetFileName(offset, LOG_SUFFIX)}`))
          disk.remove(path)
      }
    }
  }

  private openSegments(): void {
    const { directory, config } = this.request
    for (const name of this.env.disk.list(directory)) {
      const baseOffset = offsetOfFile(name, LOG_SUFFIX)
      if (baseOffset === undefined) continue
      const segment = new Segment(this.env, directory, baseOffset, config)
      if (segment.needsRecovery) this.recoveredOnOpen.set(segment, this.recoverSegment(segment))
      this.segments.add(segment)
    }
  }

  /** Recovers all segments from `recoveryPoint` on; returns `recoveryPoint`. */
  private recover(recoveryPoint: number): number {
    const unflushed = this.segments.between(recoveryPoint, Number.MAX_SAFE_INTEGER)
    for (const [index, segment] of unflushed.entries()) {
      // The log ends at damage inside a segment, and at a gap before the next segment. Compaction creates gaps too, but
      // only below the recovery point.
      const isWhole = (this.recoveredOnOpen.get(segment) ?? this.recoverSegment(segment)) === 0
      const next = unflushed[index + 1]
      if (
        isWhole &&
        (next === undefined ||
          next.baseOffset <= this.request.recoveryPoint ||
          next.baseOffset === segment.nextOffset())
      )
        continue
      this.dropSegments(unflushed.slice(index + 1))
      break
    }
    return recoveryPoint
  }

  /**
   * Start offset of the newest epoch, if the first or the last batch from there on has a different epoch: a truncation
   * or an epoch entry was lost. Infinity when cache and log agree; 0 (recover everything) when the cache is empty.
   */
  private startOfDisagreement(): number {
    const newest = this.epochs.latest
    if (newest === undefined) return 0
    const segment = this.segments.floor(newest.startOffset)
    if (segment === undefined) return Infinity
    const position = segment.positionOf(newest.startOffset)
    const starts = position === undefined ? newest.epoch : leaderEpochOf(segment.log.view(), position)
    const ends = this.segments.all.findLast(candidate => candidate.size > 0)?.lastEpoch() ?? newest.epoch
    return starts === newest.epoch && ends === newest.epoch ? Infinity : newest.startOffset
  }

  /**
   * Returns the number of bytes removed. If an index rejects repeated offsets, the whole segment is lost
   * (LogLoader#recoverLog).
   */
  private recoverSegment(segment: Segment): number {
    const { size } = segment
    if (!unlessIndexFails(() => this.rebuildSegment(segment))) {
      segment.resetIndexes()
      segment.truncateToPosition(0)
    }
    this.bytesDropped += size - segment.size
    return size - segment.size
  }

  /** Rebuilds the indexes of a segment and truncates it at the first invalid batch. */
  private rebuildSegment(segment: Segment): void {
    const { config, logStartOffset, trackProducers } = this.request
    const { epochs } = this
    const producers = this.newProducers()
    if (trackProducers)
      rebuildProducerState(this.env, producers, this.segments, {
        logStartOffset,
        endOffset: segment.baseOffset,
        cleanShutdown: false,
      })
    segment.resetIndexes()
    const { indexIntervalBytes } = config()
    const bytes = segment.log.view()
    let nextOffset = segment.baseOffset
    let lastIndexed = 0
    let at = 0
    for (; isWholeBatchAt(bytes, at) && isValidBatch(bytes, at); at += batchSizeOf(bytes, at)) {
      const header = readBatchHeader(bytes, at)
      if (header.baseOffset < nextOffset && !beginsAgain(segment, header.baseOffset, at)) break
      if (header.leaderEpoch < (epochs.epochAt(header.baseOffset) ?? -1)) break
      nextOffset = header.lastOffset + 1
      segment.noteTimestamp(header.maxTimestamp, header.lastOffset)
      if (at - lastIndexed > indexIntervalBytes) {
        segment.addIndexEntries(header.lastOffset, at)
        lastIndexed = at
      }
      if (header.leaderEpoch > (epochs.latest?.epoch ?? -1)) epochs.assign(header.leaderEpoch, header.baseOffset)
      if (!trackProducers) continue
      const completed = producers.replay(bytes, header)
      if (completed !== undefined) {
        if (completed.isAborted) segment.abortIndex.append(producers.abortEntry(completed))
        producers.complete(completed)
      }
      producers.mapEndOffset = nextOffset
    }
    segment.truncateToPosition(at)
    segment.finish()
    const snapshot = trackProducers ? producers.takeSnapshot() : undefined
    if (snapshot !== undefined) this.env.spawn('snapshot-flush', snapshot.fsync())
  }

  private newProducers(): ProducerState {
    const { directory, server } = this.request
    return (this.producers = new ProducerState(this.env, directory, server, this.producers))
  }

  private dropSegments(dropped: readonly Segment[]): void {
    for (const segment of dropped) {
      this.bytesDropped += segment.size
      this.segments.remove(segment)
      segment.deleteLater()
    }
  }
}

/**
 * Does an earlier batch of the segment begin at the same offset as the batch at `position`? A failed index write leaves
 * such batches, and Kafka's recovery keeps both.
 */
function beginsAgain(segment: Segment, offset: number, position: number): boolean {
  const first = segment.positionOf(offset)
  return first !== undefined && first < position && baseOffsetOf(segment.log.view(), first) === offset
}
