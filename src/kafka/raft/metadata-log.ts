/**
 * The metadata log: one storage log and its snapshots, as raft uses them (KafkaRaftLog). Keeps track of the flushed
 * offset and of the voters recorded in the log, and decodes batches to metadata records for the listeners.
 *
 * Invariants: records below the high watermark are never truncated (the node stops instead, KAFKA-12460); only a
 * durable snapshot may replace them. The log starts at 0 or at the end of a durable snapshot, on a batch boundary.
 */
import { invariant, InvariantError } from '../../base/assert.ts'
import type { Task } from '../../base/task.ts'
import type { ServerConfig } from '../../config/cluster.ts'
import { resolveTopicConfig } from '../../config/topic.ts'
import type { Env } from '../../simulator/api/env.ts'
import { encodeMetadataRecord, type MetadataRecord } from '../protocol/metadata-records.ts'
import {
  buildRaftControlBatch,
  type RaftControlRecord,
  readRaftControls,
} from '../protocol/records/raft-control-records.ts'
import {
  baseOffsetOf,
  batchPositions,
  buildBatch,
  isControlOf,
  lastOffsetOf,
} from '../protocol/records/record-batch.ts'
import { METADATA_TOPIC_ID } from '../protocol/uuid.ts'
import { Log } from '../storage/log.ts'
import {
  decodeMetadataBatch,
  type RaftMetadataBatch,
  type RaftMetadataSnapshot,
  observeAppended,
  observeRecovered,
} from './metadata-batches.ts'
import { MetadataCleaner } from './metadata-cleaner.ts'
import { METADATA_DIRECTORY } from './metadata-directory.ts'
import {
  BOOTSTRAP_SNAPSHOT,
  controlsOfSnapshot,
  encodeSnapshot,
  lastContainedLogTimestamp,
  recordsOfSnapshot,
  type SnapshotContent,
  type SnapshotId,
} from './snapshot-content.ts'
import { isSameSnapshot, SnapshotStore, type SnapshotWriter } from './snapshot-store.ts'
import { VoterHistory } from './voter-history.ts'
import type { VoterSet } from './voter-set.ts'

const MAX_BATCH_BYTES = 1_073_741_824
const READ_BYTES = 1_048_576

/** Result of comparing a follower's fetch offset and last epoch with the leader's log. */
export type FetchCheck =
  | { readonly kind: 'valid' }
  | { readonly kind: 'diverging'; readonly epoch: number; readonly endOffset: number }
  | { readonly kind: 'snapshot'; readonly id: SnapshotId }

/**
 * The leader's log contradicts records that this node knows as committed. The node stops instead of deleting them. This
 * happens only if a majority has lost committed records, for example a single voter after a power failure.
 */
export class CommittedTruncation extends InvariantError {}

function loadLog(env: Env, server: ServerConfig): Log {
  const config = {
    ...resolveTopicConfig(server, new Map()),
    maxMessageBytes: MAX_BATCH_BYTES,
    segmentBytes: server.metadataLogSegmentBytes,
    segmentMs: server.metadataLogSegmentMs,
    fileDeleteDelayMs: server.logSegmentDeleteDelayMs,
    // Only records covered by a snapshot may be deleted (KAFKA-14238), so the storage log's own retention is off.
    retentionMs: env.defects.has('KAFKA-14238') ? server.metadataMaxRetentionMs : -1,
    retentionBytes: -1,
  }
  return Log.load(
    env,
    {
      topic: '__cluster_metadata',
      topicId: METADATA_TOPIC_ID,
      partition: 0,
      directory: METADATA_DIRECTORY,
      config: () => config,
      server,
      observe: false,
    },
    // Kafka keeps no checkpoints for the metadata log: the whole log is recovered at each start.
    { clean: false, recoveryPoint: 0, logStartOffset: 0, highWatermark: 0 },
  )
}

export class MetadataLog {
  readonly snapshots: SnapshotStore
  readonly voters: VoterHistory
  private readonly env: Env
  private readonly log: Log
  private readonly cleaner: MetadataCleaner

  /** `configured`: the voters while kraft.version is 0, when the log does not record them. */
  constructor(env: Env, server: ServerConfig, configured: VoterSet) {
    this.env = env
    this.voters = new VoterHistory(configured)
    this.log = loadLog(env, server)
    this.snapshots = new SnapshotStore(env, METADATA_DIRECTORY, {
      logStartOffset: this.log.logStartOffset,
      deleteDelayMs: server.logSegmentDeleteDelayMs,
    })
    this.cleaner = new MetadataCleaner(env, server, this.log, this.snapshots, this.voters)
    // The node may have crashed after downloading a snapshot and before truncating the log to it.
    this.truncateToLatestSnapshot()
    if (env.fixes.has('metadata-log-start-forgotten')) this.startAtEarliestSnapshot()
    this.readVoters()
    observeRecovered(env, this.endOffset, this.scan(this.startOffset))
  }

  get startOffset(): number {
    return this.log.logStartOffset
  }

  get endOffset(): number {
    return this.log.logEndOffset
  }

  /** Epoch of the last record. If the log is empty, the snapshot before it determines the epoch. */
  get lastEpoch(): number {
    const { latestEpoch } = this.log
    if (latestEpoch !== undefined) return latestEpoch
    const { latest } = this.snapshots
    if (latest === undefined) return 0
    invariant(
      latest.endOffset === this.endOffset && latest.endOffset === this.startOffset,
      `a metadata log without epochs ends at ${this.endOffset}, its snapshot at ${latest.endOffset}`,
    )
    return latest.epoch
  }

  /** All records below this offset are durable. */
  get flushedOffset(): number {
    return this.log.recoveryPoint
  }

  get highWatermark(): number {
    return this.log.highWatermark
  }

  updateHighWatermark(offset: number): void {
    invariant(
      offset >= this.log.highWatermark,
      `metadata high watermark from ${this.log.highWatermark} back to ${offset}`,
    )
    this.log.updateHighWatermark(offset)
  }

  /** Appends one atomic batch; returns the offset of its last record. */
  appendRecords(epoch: number, records: readonly MetadataRecord[]): number {
    const timestamp = this.env.wallClock()
    return this.appendBatch(
      epoch,
      buildBatch({ records: records.map(record => ({ timestamp, key: null, value: encodeMetadataRecord(record) })) }),
    )
  }

  /** Like `appendRecords`, for control records. Changes of the voters apply at once, before they are committed. */
  appendControls(epoch: number, records: readonly RaftControlRecord[]): number {
    return this.appendBatch(
      epoch,
      buildRaftControlBatch({
        timestamp: this.env.wallClock(),
        baseOffset: this.endOffset,
        leaderEpoch: epoch,
        records,
      }),
    )
  }

  private appendBatch(epoch: number, batch: Uint8Array): number {
    const info = this.log.appendAsLeader(batch, epoch, 'raft')
    // Read the batch back, because the log has set its offsets and epoch in a copy.
    const bytes = this.log.read(info.firstOffset, READ_BYTES, info.lastOffset + 1, true)
    this.noteVoters(bytes)
    observeAppended(this.env, bytes, true)
    return info.lastOffset
  }

  appendFetched(records: Uint8Array, epoch: number): void {
    const before = this.endOffset
    this.log.appendAsFollower(records, epoch)
    if (this.endOffset === before) return
    this.noteVoters(records, this.endOffset)
    observeAppended(this.env, records, false)
  }

  /** Returns the first batch even if it is larger than `maxBytes`; nothing at the end of the log. */
  read(offset: number, maxBytes = READ_BYTES): Uint8Array {
    return this.log.read(offset, Math.min(maxBytes, READ_BYTES), this.endOffset, true)
  }

  *flush(): Task<void> {
    const end = this.endOffset
    if (end > this.flushedOffset) yield* this.log.flush(end)
  }

  /**
   * Checks whether this log agrees with a follower's log that ends at `offset` with a last record of `epoch`
   * (RaftLog#validateOffsetAndEpoch).
   */
  checkFetch(offset: number, epoch: number): FetchCheck {
    const { earliest, latest } = this.snapshots
    // An empty follower starts with the latest snapshot instead of the log that the snapshot covers.
    if (offset === 0 && latest !== undefined && !isSameSnapshot(latest, BOOTSTRAP_SNAPSHOT))
      return { kind: 'snapshot', id: latest }
    if (offset === 0 && this.startOffset === 0) return { kind: 'valid' }
    if (
      earliest !== undefined &&
      latest !== undefined &&
      (offset < this.startOffset || (offset === this.startOffset && epoch !== earliest.epoch) || epoch < earliest.epoch)
    ) {
      return { kind: 'snapshot', id: latest }
    }
    const end = this.endOffsetForEpoch(epoch)
    return end.epoch !== epoch || end.endOffset < offset ? { kind: 'diverging', ...end } : { kind: 'valid' }
  }

  /** The end offset of `epoch` or of the next lower epoch in the log; for a later epoch the end of the log. */
  private endOffsetForEpoch(epoch: number): SnapshotId {
    const own = this.log.endOffsetForEpoch(epoch)
    const { earliest } = this.snapshots
    if (own === undefined) return { endOffset: this.endOffset, epoch: this.lastEpoch }
    // The epoch is older than the log: its last records are those covered by the earliest snapshot.
    return earliest !== undefined && own.endOffset === earliest.endOffset && own.epoch === epoch ? earliest : own
  }

  /** Truncates to the last offset at which the leader's log may agree (RaftLog#truncateToEndOffset). */
  truncateTo(leader: { readonly epoch: number; readonly endOffset: number }): void {
    const own = this.endOffsetForEpoch(leader.epoch)
    // No record has epoch 0, so only the leader's end offset counts for this epoch.
    const target = Math.min(
      this.endOffset,
      leader.epoch === 0
        ? leader.endOffset
        : own.epoch === leader.epoch
          ? Math.min(own.endOffset, leader.endOffset)
          : own.endOffset,
    )
    if (target < this.log.highWatermark)
      throw new CommittedTruncation(
        `truncation of committed metadata: to ${target}, high watermark ${this.log.highWatermark}`,
      )
    const previousEnd = this.endOffset
    this.env.observe({ kind: 'raft-truncate', endOffset: target, previousEnd, highWatermark: this.log.highWatermark })
    this.log.truncateTo(target, 'diverging-epoch')
    this.voters.truncate(target)
    if (this.log.latestEpoch === undefined && this.endOffset > this.startOffset) {
      this.env.observe({ kind: 'raft-epochs-lost', startOffset: this.startOffset, endOffset: this.endOffset })
    }
  }

  /**
   * Starts the log at the earliest snapshot. Called only with `--fix metadata-log-start-forgotten`, which corrects
   * this behaviour:
   *
   * Kafka does not store the log start offset: KafkaRaftLog#createLog loads the log from 0, that is from the first
   * segment. The epoch cache is stored, and was truncated at the log start, so it has no epochs below the earliest
   * snapshot. A truncation to that offset then removes the last entry of the cache, and KafkaRaftLog#lastFetchedEpoch
   * throws because the log is not empty.
   */
  private startAtEarliestSnapshot(): void {
    const { earliest } = this.snapshots
    if (
      earliest === undefined ||
      earliest.endOffset > this.endOffset ||
      this.log.epochAt(earliest.endOffset - 1) !== undefined
    )
      return
    this.log.updateHighWatermark(Math.max(this.log.highWatermark, earliest.endOffset))
    this.log.maybeIncrementLogStartOffset(earliest.endOffset, 'retention-size')
  }

  // ---- snapshots ----

  /**
   * Starts a snapshot of the committed state before `id.endOffset` (KafkaRaftLog#createNewSnapshot). Returns undefined
   * when the snapshot exists, or the log starts beyond it. The caller must have read the log up to exactly that offset.
   */
  createSnapshot(id: SnapshotId): SnapshotWriter | undefined {
    if (id.endOffset < this.startOffset) return undefined
    invariant(
      id.endOffset <= this.log.highWatermark,
      `a snapshot of uncommitted metadata: ${id.endOffset}, high watermark ${this.log.highWatermark}`,
    )
    if (this.snapshots.has(id)) return undefined
    const end = this.endOffsetForEpoch(id.epoch)
    invariant(
      end.epoch === id.epoch && id.endOffset <= end.endOffset,
      `epoch ${id.epoch} ends at ${end.endOffset}, before the snapshot at ${id.endOffset}`,
    )
    invariant(this.isBatchBoundary(id.endOffset), `a snapshot at ${id.endOffset}, inside a batch (KAFKA-14619)`)
    return this.snapshots.create(id)
  }

  /** Encodes a snapshot, including the voters recorded in the log at its end offset. */
  encode(id: SnapshotId, content: Omit<SnapshotContent, 'quorum'>): Uint8Array[] {
    return encodeSnapshot(id, { ...content, quorum: this.voters.at(id.endOffset) })
  }

  /** The state of the latest snapshot; undefined when there is none. */
  latestState(): RaftMetadataSnapshot | undefined {
    const { latest } = this.snapshots
    const bytes = latest === undefined ? undefined : this.snapshots.read(latest)
    if (latest === undefined || bytes === undefined) return undefined
    // Called only because it throws if the snapshot is incomplete or damaged.
    controlsOfSnapshot(bytes)
    return { ...latest, lastContainedLogTimestamp: lastContainedLogTimestamp(bytes), records: recordsOfSnapshot(bytes) }
  }

  /**
   * If the latest snapshot has a later epoch than the log or ends beyond it, deletes the log and lets it continue,
   * empty, from the snapshot's end.
   *
   * Unlike Kafka, a downloaded snapshot also replaces an uncommitted tail of a later epoch than the snapshot's. Kafka
   * compares epochs first, considers the tail newer, and stops with "Full log truncation expected but didn't happen"
   * (KafkaRaftClient#handleFetchSnapshotResponse, KafkaRaftLog#truncateToLatestSnapshot). A snapshot contains only
   * committed records, so a tail that contradicts it is invalid.
   */
  truncateToLatestSnapshot(isDownloaded = false): boolean {
    const { latest } = this.snapshots
    if (latest === undefined) return false
    const knowsMore = latest.epoch > (this.log.latestEpoch ?? 0) || latest.endOffset > this.endOffset
    if (!knowsMore && !(isDownloaded && latest.endOffset > this.highWatermark)) return false
    this.log.truncateFullyAndStartAt(latest.endOffset)
    this.snapshots.forgetBefore(latest)
    return true
  }

  /** Replaces the log by the snapshot that was just downloaded. */
  loadLatestSnapshot(): void {
    const previousEnd = this.endOffset
    invariant(this.truncateToLatestSnapshot(true), 'a fetched snapshot must reach beyond the log')
    this.readVoters()
    this.env.observe({ kind: 'raft-snapshot-loaded', endOffset: this.endOffset, epoch: this.lastEpoch, previousEnd })
  }

  /** Deletes old snapshots and the log that later snapshots cover. */
  clean(): void {
    this.cleaner.clean()
  }

  private isBatchBoundary(offset: number): boolean {
    if (offset === this.endOffset || offset === this.startOffset) return true
    const bytes = this.log.read(offset, 1, this.endOffset, true)
    return bytes.length > 0 && baseOffsetOf(bytes, 0) === offset
  }

  // ---- voters ----

  private readVoters(): void {
    this.voters.restart()
    const { latest } = this.snapshots
    const bytes = latest === undefined ? undefined : this.snapshots.read(latest)
    if (latest !== undefined && bytes !== undefined)
      for (const record of controlsOfSnapshot(bytes)) this.voters.note(record, latest.endOffset - 1)
    for (const batches of this.scan(Math.max(this.startOffset, latest?.endOffset ?? 0))) this.noteVoters(batches)
  }

  /** Ignores records from `endOffset` on: a follower may have appended only the first of the fetched batches. */
  private noteVoters(bytes: Uint8Array, endOffset = Number.MAX_SAFE_INTEGER): void {
    for (const at of batchPositions(bytes))
      for (const record of readRaftControls(bytes, at))
        if (record.offset < endOffset) this.voters.note(record, record.offset)
  }

  /** Decodes the batches in [from, to), except control batches. `next`: the offset to continue from. */
  committedBatches(from: number, to: number): { readonly batches: RaftMetadataBatch[]; readonly next: number } {
    const batches: RaftMetadataBatch[] = []
    let next = from
    while (next < to) {
      const bytes = this.log.read(next, READ_BYTES, to, true)
      if (bytes.length === 0) break
      for (const at of batchPositions(bytes)) {
        next = lastOffsetOf(bytes, at) + 1
        if (!isControlOf(bytes, at)) batches.push(decodeMetadataBatch(bytes, at))
      }
    }
    return { batches, next }
  }

  /** Reads the log from `from` to its end, in chunks of whole batches. */
  private *scan(from: number): Generator<Uint8Array> {
    for (let next = from; next < this.endOffset;) {
      const bytes = this.log.read(next, READ_BYTES, this.endOffset, true)
      const last = batchPositions(bytes).at(-1)
      if (last === undefined) return
      yield bytes
      next = lastOffsetOf(bytes, last) + 1
    }
  }
}
