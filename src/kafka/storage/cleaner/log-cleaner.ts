/**
 * Cleans the compacted logs of a broker, one at a time, the log with the highest dirty ratio first (LogCleaner,
 * LogCleanerManager), and applies retention to them. The first dirty offset of each log is stored in
 * `cleaner-offset-checkpoint`.
 *
 *   state of a log       reason
 *   none -> cleaning     it has the highest dirty ratio of the logs worth cleaning
 *   cleaning -> none     the round is complete: the checkpoint advances
 *   cleaning -> aborted  segments were truncated, or the log was deleted, paused or taken offline
 *   aborted -> none      the cleaner notices it: the checkpoint does not advance
 *
 * Unlike Kafka:
 * - Nothing waits until a cleaning has stopped, because an aborted cleaning does not change the log any more.
 * - After a round without progress the cleaner waits before the next round.
 * - The segments to clean are flushed first, and the recovery point advances past them. Recovery therefore treats a gap
 *   between segments above the recovery point as lost records (see LogLoader).
 */
import type { Task } from '../../../base/task.ts'
import { msToUs } from '../../../base/time.ts'
import type { ServerConfig } from '../../../config/cluster.ts'
import { isCompacted } from '../../../config/topic.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { DecodeError } from '../../protocol/wire.ts'
import { partitionDirectoryName } from '../file-names.ts'
import { isStorageError } from '../directories/guarded-disk.ts'
import { IndexFailure } from '../index-failure.ts'
import type { LogDirectory } from '../directories/log-directory.ts'
import { untilOffline } from '../directories/log-directory-env.ts'
import type { Log } from '../log.ts'
import { Cleaner, CleaningAborted, UncleanableLog } from './cleaner.ts'
import { isWorthCleaning, logToClean } from './log-to-clean.ts'
import type { LogToClean } from './log-to-clean.ts'

export interface CleanedLogs {
  readonly directories: readonly LogDirectory[]
  logs(): Iterable<Log>
  /** False if the log was deleted or replaced. */
  has(log: Log): boolean
  /** Flushes a log up to an offset, and stores its recovery point. */
  makeDurable(log: Log, upTo: number): Task<void>
}

export class LogCleaner {
  private readonly env: Env
  private readonly server: ServerConfig
  private readonly logs: CleanedLogs
  /** By `topic-partition`, for all log directories. */
  private readonly checkpoints = new Map<string, number>()
  private readonly states = new Map<Log, 'cleaning' | 'aborted'>()
  private readonly uncleanable = new Set<Log>()
  private readonly paused = new Set<Log>()
  private isRunning = false
  private isShutDown = false

  constructor(env: Env, server: ServerConfig, logs: CleanedLogs) {
    this.env = env
    this.server = server
    this.logs = logs
    for (const { cleanerOffsets } of logs.directories) {
      try {
        for (const [name, offset] of cleanerOffsets.read()) this.checkpoints.set(name, offset)
      } catch (error) {
        if (!isStorageError(error)) throw error
      }
    }
  }

  /** Starts the cleaner task, if it does not run yet; called for each compacted log. */
  ensureStarted(): void {
    if (this.isRunning || this.isShutDown) return
    this.isRunning = true
    const names = new Set([...this.logs.logs()].map(nameOf))
    for (const name of this.checkpoints.keys()) if (!names.has(name)) this.checkpoints.delete(name)
    this.env.spawn('log-cleaner', this.run())
  }

  shutdown(): void {
    this.isShutDown = true
  }

  isCleaning(log: Log): boolean {
    return this.states.has(log)
  }

  /**
   * Called after a truncation that removed segments: everything from the base offset of the active segment on is dirty.
   */
  truncated(log: Log): void {
    this.abort(log)
    const name = nameOf(log)
    const activeBase = log.segments.at(-1)!.baseOffset
    if (isCompacted(log.config) && (this.checkpoints.get(name) ?? 0) > activeBase) this.checkpoint(log, activeBase)
  }

  /** Called when the log is deleted, or replaced by its copy in another directory. */
  removed(log: Log): void {
    this.abandoned(log)
    if (this.checkpoints.delete(nameOf(log))) this.write(log)
  }

  /** The checkpoint of a log, to transfer it to the copy that replaces the log. */
  takeCheckpoint(log: Log): number | undefined {
    return this.checkpoints.get(nameOf(log))
  }

  putCheckpoint(log: Log, offset: number): void {
    this.checkpoint(log, offset)
  }

  /**
   * Stops cleaning a log while it is copied to another directory (LogCleanerManager#abortAndPauseCleaning).
   */
  pause(log: Log): void {
    this.abort(log)
    this.paused.add(log)
  }

  resume(log: Log): void {
    this.paused.delete(log)
  }

  /** Stops the cleaning, because the log's directory is offline or the log was removed. */
  abandoned(log: Log): void {
    this.abort(log)
    this.uncleanable.delete(log)
    this.paused.delete(log)
  }

  private abort(log: Log): void {
    if (this.states.get(log) === 'cleaning') this.states.set(log, 'aborted')
  }

  private *run(): Task<void> {
    while (!this.isShutDown) {
      let progressed = false
      try {
        progressed = yield* this.cleanFilthiest()
        yield* this.applyRetention()
      } catch (error) {
        // A log directory has just failed. The next round skips its logs.
        if (!isStorageError(error)) throw error
      }
      if (!progressed) yield* this.env.sleep(msToUs(this.server.logCleanerBackoffMs)).wait()
    }
  }

  /** Returns true if the round made progress. */
  private *cleanFilthiest(): Task<boolean> {
    const cleanable = this.filthiest()
    if (cleanable === undefined) return false
    const { log } = cleanable
    this.states.set(log, 'cleaning')
    const isStopped = (): boolean => this.isShutDown || this.states.get(log) !== 'cleaning'
    let end = cleanable.firstDirtyOffset
    try {
      yield* this.logs.makeDurable(log, cleanable.firstUncleanableOffset)
      // A truncation during the flush leaves the recovery point where it was.
      if (isStopped() || log.recoveryPoint < cleanable.firstUncleanableOffset) throw new CleaningAborted()
      end = yield* new Cleaner(log.env, this.server, cleanable, isStopped).clean()
    } catch (error) {
      if (isStorageError(error)) this.abort(log)
      else if (error instanceof CleaningAborted) this.env.observe({ kind: 'mark', name: 'cleaning-interrupted' })
      else if (error instanceof UncleanableLog || error instanceof DecodeError || error instanceof IndexFailure) {
        this.uncleanable.add(log)
        this.env.observe({ kind: 'mark', name: 'log-uncleanable' })
      } else throw error
    }
    const isDone = this.states.get(log) === 'cleaning' && !this.isShutDown
    this.states.delete(log)
    if (isDone) yield* untilOffline(this.checkpointDurably(log, end))
    return isDone && end > cleanable.firstDirtyOffset
  }

  private *checkpointDurably(log: Log, end: number): Task<void> {
    this.checkpoint(log, end)
    yield* this.directoryOf(log).cleanerOffsets.flush()
  }

  private filthiest(): LogToClean | undefined {
    const now = this.env.wallClock()
    let filthiest: LogToClean | undefined
    for (const log of this.logs.logs()) {
      if (
        !isCompacted(log.config) ||
        this.states.has(log) ||
        this.uncleanable.has(log) ||
        this.paused.has(log) ||
        !this.directoryOf(log).isOnline
      )
        continue
      const candidate = logToClean(log, this.checkpoints.get(nameOf(log)), now)
      if (candidate.isCheckpointInvalid) this.checkpoint(log, candidate.firstDirtyOffset)
      if (
        isWorthCleaning(candidate) &&
        (filthiest === undefined || candidate.cleanableRatio > filthiest.cleanableRatio)
      )
        filthiest = candidate
    }
    return filthiest
  }

  /**
   * Applies retention to compacted logs here, so that cleaning and retention never change a log at the same time.
   */
  private *applyRetention(): Task<void> {
    for (const log of this.logs.logs()) {
      if (!isCompacted(log.config) || this.uncleanable.has(log) || this.paused.has(log)) continue
      yield* this.env.pause('cleaner.retention')
      if (this.isShutDown) return
      if (this.logs.has(log) && this.directoryOf(log).isOnline) log.deleteOldSegments()
    }
  }

  private checkpoint(log: Log, offset: number): void {
    this.checkpoints.set(nameOf(log), offset)
    this.write(log)
  }

  /** Writes the checkpoint file of the log's directory. */
  private write(log: Log): void {
    const entries: { topic: string; partition: number; offset: number }[] = []
    for (const other of this.logs.logs()) {
      const offset = other.env === log.env ? this.checkpoints.get(nameOf(other)) : undefined
      if (offset !== undefined) entries.push({ topic: other.topic, partition: other.partition, offset })
    }
    this.directoryOf(log).cleanerOffsets.write(entries)
  }

  private directoryOf({ env }: Log): LogDirectory {
    return this.logs.directories.find(directory => directory.env === env)!
  }
}

function nameOf({ topic, partition }: Log): string {
  return partitionDirectoryName(topic, partition)
}
