/**
 * Moves replicas between the log directories of this broker (KIP-113, KIP-858; Kafka: ReplicaAlterLogDirsThread). A
 * copy of the log (the future log) is filled in the target directory like the log of a follower, one replica at a time.
 *
 *   state    | when the copy has caught up
 *   ---------|--------------------------------------------------------------------------------------
 *   copying  | report the new directory to the controller -> queued
 *   queued   | wait until the controller has accepted it -> accepted
 *   accepted | the copy replaces the log, and the move is complete
 *
 * If a move is cancelled after the new directory was reported, the broker reports the former directory again, because
 * the controller may already have stored the new directory.
 *
 * Unlike Kafka, the copy is flushed before it replaces the log, so durable records stay durable.
 */
import type { Task } from '../../../base/task.ts'
import { msToUs } from '../../../base/time.ts'
import type { ServerConfig } from '../../../config/cluster.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { Log } from '../../storage/log.ts'
import type { LogManager } from '../../storage/log-manager.ts'
import { makeRoomForCutBatch } from './append-fetched.ts'
import { divergence } from './partition-reads.ts'
import type { Partition } from './partition.ts'
import { truncationPoint } from './truncation-point.ts'
import { forcedStall } from '../../../simulator/api/force.ts'

/**
 * Time between two copy steps; each step copies at most one chunk. Models the speed of a disk, and is not a Kafka
 * setting.
 */
const COPY_MS = 2
/** About as long as replica.alter.log.dirs.io.max.bytes.per.second may hold a copy up. */
const THROTTLE_MS = 2_000

interface Move {
  readonly partition: Partition
  readonly copy: Log
  /** The directory that contains the replica until the move is complete. */
  readonly formerDirectory: string
  state: 'copying' | 'queued' | 'accepted'
}

/** Tells the controller in which log directory a replica is. */
export interface DirectoryReports {
  /** `onAccepted` is called when the controller knows it. */
  assign(topicId: string, partition: number, directoryId: string, onAccepted?: () => void): void
}

/** For a broker whose controller need not know, or keeps no directories. */
export const NO_DIRECTORY_REPORTS: DirectoryReports = {
  assign: (_topicId, _partition, _directoryId, onAccepted) => onAccepted?.(),
}

export class LogDirMoves {
  private readonly env: Env
  private readonly server: ServerConfig
  private readonly logs: LogManager
  private readonly assignments: DirectoryReports
  /** By partition key. The first move is completed before the next begins. */
  private readonly moves = new Map<string, Move>()
  private isRunning = false

  constructor(env: Env, o: { server: ServerConfig; logs: LogManager; assignments: DirectoryReports }) {
    this.env = env
    this.server = o.server
    this.logs = o.logs
    this.assignments = o.assignments
  }

  copyOf(partition: Partition): Log | undefined {
    return this.moves.get(partition.key)?.copy
  }

  /**
   * Starts a move, or continues it with a partially filled copy. No effect while the move is running. The log is not
   * compacted during the move (LogManager#abortAndPauseCleaning).
   */
  start(partition: Partition, copy: Log): void {
    if (this.moves.has(partition.key)) return
    this.moves.set(partition.key, { partition, copy, formerDirectory: partition.log.env.disk.id, state: 'copying' })
    const log = this.logs.get(partition.topicId, partition.partition)
    if (log !== undefined) this.logs.cleaner.pause(log)
    if (this.isRunning) return
    this.isRunning = true
    this.env.spawn('alter-log-dirs', this.run())
  }

  /** Cancels a move. The partially filled copy is kept. */
  cancel(key: string): void {
    const move = this.moves.get(key)
    if (move === undefined) return
    this.moves.delete(key)
    const { topicId, partition } = move.partition
    const log = this.logs.get(topicId, partition)
    if (log !== undefined) this.logs.cleaner.resume(log)
    if (move.state !== 'copying') this.assignments.assign(topicId, partition, move.formerDirectory)
  }

  private *run(): Task<void> {
    for (;;) {
      const [move] = this.moves.values()
      if (move === undefined) break
      yield* this.work(move)
      const throttled = forcedStall(this.env, 'slow-replica-move', move.partition.topic, THROTTLE_MS)
      yield* throttled ?? this.env.sleep(msToUs(COPY_MS)).wait()
    }
    this.isRunning = false
  }

  private *work(move: Move): Task<void> {
    const { partition, copy } = move
    try {
      if (partition.isClosed) this.cancel(partition.key)
      else if (!this.copyMore(move)) yield* this.promote(move)
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      // Damaged records, or an offline directory: only this partition fails
      // (AbstractFetcherThread#markPartitionFailed). A damaged copy is discarded; in an offline directory it cannot be.
      this.env.observe({ kind: 'mark', name: 'log-dir-move-failed' })
      this.cancel(partition.key)
      if (error.code !== ErrorCode.KAFKA_STORAGE_ERROR && this.logs.futures.get(copy.topicId, copy.partition) === copy)
        this.logs.futures.discard(copy)
    }
  }

  /** Truncates the copy or appends a chunk. Returns false when the copy has caught up with the log. */
  private copyMore({ partition, copy }: Move): boolean {
    const { log } = partition
    if (copy.logEndOffset < log.logStartOffset) {
      copy.truncateFullyAndStartAt(log.logStartOffset, log.producers.encode())
      return true
    }
    const { latestEpoch } = copy
    if (latestEpoch !== undefined && log.endOffsetForEpoch(latestEpoch) === undefined) {
      // The log was truncated, and no longer has the copy's latest epoch. Truncate the copy to its high watermark.
      // Kafka would continue from the copy's end.
      copy.truncateTo(copy.highWatermark, 'high-watermark')
      return true
    }
    const diverging =
      latestEpoch === undefined
        ? undefined
        : divergence(this.env.defects, log, latestEpoch, copy.logEndOffset, 'log-end')
    if (diverging !== undefined) {
      copy.truncateTo(
        truncationPoint(diverging, copy.endOffsetForEpoch(diverging.epoch), copy.logEndOffset).offset,
        'diverging-epoch',
      )
      return true
    }
    const isBehind = copy.logEndOffset < log.logEndOffset
    if (isBehind) {
      // `true`: read at least one batch, even if it is larger than the limit.
      const records = log.read(copy.logEndOffset, this.server.replicaFetchMaxBytes, log.logEndOffset, true)
      makeRoomForCutBatch(partition.host, copy, records, partition.leaderEpoch)
      copy.appendAsFollower(records, partition.leaderEpoch)
    }
    copy.updateHighWatermark(log.highWatermark)
    // A log cannot start beyond its high watermark.
    if (log.logStartOffset > copy.logStartOffset && copy.highWatermark >= log.logStartOffset)
      copy.maybeIncrementLogStartOffset(log.logStartOffset, 'leader')
    return isBehind
  }

  /** Takes the next step in the table above, after the copy has caught up. */
  private *promote(move: Move): Task<void> {
    const { partition, copy } = move
    switch (move.state) {
      case 'copying':
        move.state = 'queued'
        this.assignments.assign(partition.topicId, partition.partition, copy.env.disk.id, () => {
          if (move.state === 'queued') move.state = 'accepted'
        })
        return
      case 'queued':
        return
      case 'accepted': {
        yield* copy.flush()
        // During the flush the log may have grown, or may have been truncated and filled up to the same offset again.
        if (this.moves.get(partition.key) !== move || partition.isClosed || this.copyMore(move)) return
        partition.log = this.logs.replaceWithFuture(copy)
        this.moves.delete(partition.key)
        this.env.observe({ kind: 'mark', name: 'replica-moved-between-log-dirs' })
      }
    }
  }
}
