/**
 * All logs of a broker in all its log directories (Kafka's LogManager): loading, placement, deletion, retention, and
 * checkpoints, including the high watermarks, which ReplicaManager writes in Kafka.
 */
import { invariant } from '../../base/assert.ts'
import { partitionName } from '../../base/names/partition-name.ts'
import type { Millis } from '../../base/time.ts'
import type { Task } from '../../base/task.ts'
import type { ServerConfig } from '../../config/cluster.ts'
import { isCompacted, type TopicConfig } from '../../config/topic.ts'
import type { Env } from '../../simulator/api/env.ts'
import { limit } from '../../simulator/api/limit.ts'
import { ApiError } from '../protocol/api-error.ts'
import { DirectoryId } from '../protocol/directory-id.ts'
import { ErrorCode } from '../protocol/errors.ts'
import { LogCleaner } from './cleaner/log-cleaner.ts'
import { directoriesForNew } from './directories/directories-for-new.ts'
import { partitionDirectoryName } from './file-names.ts'
import { FutureLogs } from './directories/future-logs.ts'
import { isStorageError } from './directories/guarded-disk.ts'
import { keepEpochs } from './directories/keep-epochs.ts'
import { loadDirectory, type LoadingHost, type StoredLog } from './directories/load-directory.ts'
import { LOG_DIRECTORY, LogDirectory } from './directories/log-directory.ts'
import { untilOffline } from './directories/log-directory-env.ts'
import { Log } from './log.ts'
import type { LoadOptions, PreviousShutdown } from './log-options.ts'
import type { AssignedDirectory } from './directories/recover-future-logs.ts'
import { repeatRounds } from './repeat-rounds.ts'

/** Used instead of the broker epoch when there is no clean-shutdown file (-1: the file is unreadable). */
const NO_MARKER = -2
/** Delay of the first retention round and the first checkpoints (log.initial.task.delay.ms). */
const INITIAL_TASK_DELAY_MS = 30_000

export class LogManager {
  readonly directories: readonly LogDirectory[]
  private readonly env: Env
  private readonly server: ServerConfig
  private readonly topicConfig: (topic: string) => TopicConfig
  /** By `topic-partition`, which is also the directory's name. Only one topic id at a time can use it. */
  private readonly byName = new Map<string, Log>()
  private readonly byId = new Map<string, Log>()
  readonly cleaner: LogCleaner
  /** Logs with the same name as a log in another directory. */
  private readonly duplicates: StoredLog[] = []
  /** Ids of the directories requested by AlterReplicaLogDirs, by `topic-partition`. */
  private readonly preferred = new Map<string, string>()
  /** Copies that will replace their logs in other directories. */
  readonly futures: FutureLogs
  private isStarted = false
  private isShutDown = false

  /**
   * `topicConfig` is called at every append and must be fast. `onFailure`: called when a directory goes offline.
   */
  constructor(
    env: Env,
    server: ServerConfig,
    topicConfig: (topic: string) => TopicConfig,
    onFailure: (directory: LogDirectory) => void = () => {},
  ) {
    this.env = env
    this.server = server
    this.topicConfig = topicConfig
    this.directories = env.disks.map((_, slot) => new LogDirectory(env, slot, onFailure))
    this.futures = new FutureLogs(server, topicConfig, this.directories)
    this.cleaner = new LogCleaner(env, server, {
      directories: this.directories,
      logs: () => this.byId.values(),
      has: log => this.get(log.topicId, log.partition) === log,
      makeDurable: (log, upTo) => this.makeDurable(log, upTo),
    })
  }

  /**
   * Loads all logs. Call it once, before any other method. The previous broker epoch is known only if the
   * clean-shutdown files of all directories contain the same epoch; otherwise it is -1.
   */
  *load(): Task<PreviousShutdown> {
    const { server, futures } = this
    const host: LoadingHost = { server, futures, openStored: stored => this.openStored(stored) }
    const epochs: number[] = []
    for (const directory of this.directories) {
      try {
        epochs.push((yield* loadDirectory(directory, host)) ?? NO_MARKER)
      } catch (error) {
        if (!isStorageError(error)) throw error
        epochs.push(NO_MARKER)
      }
    }
    const [epoch = NO_MARKER] = epochs
    return {
      cleanShutdown: !epochs.includes(NO_MARKER),
      previousBrokerEpoch: epochs.every(other => other === epoch) ? Math.max(epoch, -1) : -1,
    }
  }

  private openStored(stored: StoredLog): boolean {
    const { directory, topic, topicId, partition, how } = stored
    if (this.byName.has(partitionDirectoryName(topic, partition))) {
      this.duplicates.push(stored)
      return false
    }
    this.open(directory, topic, topicId, partition, how)
    return true
  }

  /**
   * Chooses between two logs with the same name in different directories, after stray logs were deleted. This happens
   * when a topic was recreated, or a replica was placed again, while the first directory was offline.
   *
   * Unlike Kafka, which does not start until an operator has deleted one of the logs, this method keeps the log in the
   * directory that the metadata names, and deletes the other log. A directory that fails here only goes offline
   * (LogManager#loadLogs).
   */
  resolveDuplicates(assignedDirectory: AssignedDirectory): void {
    for (const { directory, topic, topicId, partition, how } of this.duplicates.splice(0)) {
      const name = partitionDirectoryName(topic, partition)
      const assigned = assignedDirectory(topicId, partition)
      if (assigned === directory.id && this.get(topicId, partition) !== undefined) this.delete(topicId, partition)
      try {
        if (assigned === undefined || this.byName.has(name))
          directory.removeLater(name, this.server.logSegmentDeleteDelayMs)
        else this.open(directory, topic, topicId, partition, how)
      } catch (error) {
        if (!isStorageError(error)) throw error
      }
      this.env.observe({ kind: 'mark', name: 'log-in-two-directories' })
    }
  }

  /**
   * Sets the directory for the next log with this name; it takes precedence over the metadata (preferredLogDirs).
   */
  prefer(topic: string, partition: number, { id }: LogDirectory): void {
    this.preferred.set(partitionDirectoryName(topic, partition), id)
  }

  /**
   * Replaces a log by its copy in another directory and deletes the old log (LogManager#replaceCurrentWithFutureLog).
   * Only a power failure can interrupt the two renames on two disks; the next start resolves that state.
   * @throws ApiError KAFKA_STORAGE_ERROR when the copy's directory fails; the log is then unchanged
   */
  replaceWithFuture(future: Log): Log {
    const { topic, topicId, partition } = future
    const directory = this.directoryOf(future)
    const replaced = this.get(topicId, partition)
    this.futures.release(future)
    directory.env.disk.rename(future.directory, `${LOG_DIRECTORY}/${partitionDirectoryName(topic, partition)}`)
    const cleanedTo = replaced === undefined ? undefined : this.cleaner.takeCheckpoint(replaced)
    directory.env.spawn('log-dir-flush', directory.env.disk.syncDirectory(LOG_DIRECTORY))
    const takesProducers = this.isStarted || this.env.fixes.has('producer-state-behind-log-start')
    const log = this.open(directory, topic, topicId, partition, {
      clean: false,
      recoveryPoint: 0,
      logStartOffset: replaced?.logStartOffset ?? future.logStartOffset,
      highWatermark: replaced?.highWatermark ?? future.highWatermark,
      // A copy has tracked no producers, so it takes over those of the replaced log. Only while the broker starts, the
      // copy is opened like any log after a restart: from its own snapshots and records.
      formerProducers: takesProducers ? replaced?.producers.encode() : undefined,
    })
    if (replaced !== undefined) {
      keepEpochs(this.env, replaced, log)
      this.remove(replaced, true)
    }
    if (cleanedTo !== undefined) this.cleaner.putCheckpoint(log, cleanedTo)
    return log
  }

  get(topicId: string, partition: number): Log | undefined {
    return this.byId.get(partitionName(topicId, partition))
  }

  getNamed(topic: string, partition: number): Log | undefined {
    return this.byName.get(partitionDirectoryName(topic, partition))
  }

  /** In the order of loading and creation. */
  logs(): Iterable<Log> {
    return this.byId.values()
  }

  /** The logs of one directory, without copies. */
  *logsIn(directory: LogDirectory): Generator<Log> {
    for (const log of this.byId.values()) if (log.env === directory.env) yield log
  }

  /**
   * Returns the log, or creates it: in the directory set by `prefer`, else in the directory in the metadata
   * (`directoryId`), else in the directory with the fewest logs.
   * @throws ApiError INCONSISTENT_TOPIC_ID when the name still belongs to an earlier topic on this broker,
   * KAFKA_STORAGE_ERROR when the log may exist in an offline directory, or no directory can be used
   */
  getOrCreate(topic: string, topicId: string, partition: number, directoryId: string = DirectoryId.UNASSIGNED): Log {
    const name = partitionDirectoryName(topic, partition)
    const existing = this.byName.get(name)
    if (existing !== undefined) {
      if (existing.topicId === topicId) return existing
      throw new ApiError(
        ErrorCode.INCONSISTENT_TOPIC_ID,
        `${name} belongs to topic id ${existing.topicId}, not ${topicId}`,
      )
    }
    for (const directory of directoriesForNew(
      this.directories,
      this.preferred.get(name) ?? directoryId,
      this.byId.values(),
    )) {
      try {
        const log = this.open(directory, topic, topicId, partition, {
          clean: true,
          recoveryPoint: 0,
          logStartOffset: 0,
          highWatermark: 0,
        })
        this.preferred.delete(name)
        return log
      } catch (error) {
        if (!isStorageError(error)) throw error
      }
    }
    throw new ApiError(ErrorCode.KAFKA_STORAGE_ERROR, `no log directory for ${name}`)
  }

  /**
   * Deletes a log: its name is free at once, its files are removed after `file.delete.delay.ms`. No effect if the log
   * does not exist. Also used for stray logs, which the metadata no longer assigns to this broker.
   */
  delete(topicId: string, partition: number): void {
    const log = this.get(topicId, partition)
    if (log === undefined) return
    this.forget(log)
    this.remove(log, false)
  }

  private remove(log: Log, isReplaced: boolean): void {
    const directory = this.directoryOf(log)
    try {
      this.cleaner.removed(log)
      log.delete(isReplaced)
      directory.removeLater(partitionDirectoryName(log.topic, log.partition), this.server.logSegmentDeleteDelayMs)
      // Rewrite the checkpoints without the deleted log: a new topic with the same name must not get its offsets.
      directory.writeRecoveryPoints(this.logsIn(directory))
      directory.writeLogStarts(this.logsIn(directory))
    } catch (error) {
      // The log stays in the failed directory. It is deleted as a stray log when the directory is online again.
      if (!isStorageError(error)) throw error
    }
  }

  /**
   * Removes the logs of a failed directory from the list until the process restarts (LogManager#handleLogDirFailure).
   */
  takeOffline(directory: LogDirectory): void {
    for (const log of this.logsIn(directory)) {
      this.cleaner.abandoned(log)
      this.forget(log)
    }
    for (const future of this.futures.all()) if (future.env === directory.env) this.futures.forget(future)
  }

  private forget(log: Log): void {
    this.byId.delete(partitionName(log.topicId, log.partition))
    this.byName.delete(partitionDirectoryName(log.topic, log.partition))
  }

  /** The log directory that contains a log. */
  directoryOf(log: Log): LogDirectory {
    return this.directories.find(({ env }) => env === log.env)!
  }

  /**
   * Starts retention, producer expiration and the periodic checkpoints. Starts the cleaner if there is a compacted log.
   */
  start(): void {
    const { server } = this
    const firstMs = limit(this.env, INITIAL_TASK_DELAY_MS, 0, 100)
    this.isStarted = true
    for (const log of this.byId.values()) this.cleanIfCompacted(log)
    this.every('log-retention', server.logRetentionCheckIntervalMs, firstMs, () => this.applyRetention())
    this.every(
      'producer-expiry',
      server.producerIdExpirationCheckIntervalMs,
      server.producerIdExpirationCheckIntervalMs,
      () => this.expireProducers(),
    )
    this.every(
      'high-watermark-checkpoint',
      server.replicaHighWatermarkCheckpointIntervalMs,
      server.replicaHighWatermarkCheckpointIntervalMs,
      () => this.checkpointHighWatermarks(),
    )
    if (server.logFlushSchedulerIntervalMs !== undefined)
      this.every('log-flusher', server.logFlushSchedulerIntervalMs, firstMs, () => this.flushDueLogs())
    this.every('recovery-point-checkpoint', server.logFlushOffsetCheckpointIntervalMs, firstMs, () =>
      this.inEach(directory => directory.checkpointRecoveryPoints(this.logsIn(directory))),
    )
    this.every('log-start-checkpoint', server.logFlushStartOffsetCheckpointIntervalMs, firstMs, () =>
      this.inEach(directory => directory.checkpointLogStarts(this.logsIn(directory))),
    )
  }

  checkpointHighWatermarks(): Task<void> {
    return this.inEach(directory => directory.checkpointHighWatermarks(this.logsIn(directory)))
  }

  /**
   * Clean shutdown: flushes all logs, writes all checkpoints, then writes a clean-shutdown file in each online
   * directory.
   */
  *shutdown(brokerEpoch: number): Task<void> {
    invariant(!this.isShutDown, 'logs are shut down once')
    this.isShutDown = true
    this.cleaner.shutdown()
    yield* this.checkpointHighWatermarks()
    const { futures } = this
    const logsIn = (directory: LogDirectory): Generator<Log> => this.logsIn(directory)
    yield* this.inEach(function* (directory) {
      for (const log of logsIn(directory)) yield* log.close()
      for (const future of futures.all()) if (future.env === directory.env) yield* future.close()
      yield* directory.checkpointRecoveryPoints(logsIn(directory))
      yield* directory.checkpointLogStarts(logsIn(directory))
      yield* directory.cleanShutdownFile.write(brokerEpoch)
    })
  }

  /** Processes the directories one by one. A failure of one directory does not affect the others. */
  private *inEach(work: (directory: LogDirectory) => Task<void>): Task<void> {
    for (const directory of this.directories) if (directory.isOnline) yield* untilOffline(work(directory))
  }

  private open(directory: LogDirectory, topic: string, topicId: string, partition: number, how: LoadOptions): Log {
    const name = partitionDirectoryName(topic, partition)
    const log = Log.load(
      directory.env,
      {
        topic,
        topicId,
        partition,
        directory: `${LOG_DIRECTORY}/${name}`,
        config: () => this.topicConfig(topic),
        server: this.server,
        onTruncated: segmentsWent => {
          directory.writeRecoveryPoints(this.logsIn(directory))
          if (segmentsWent) this.cleaner.truncated(log)
        },
      },
      how,
    )
    this.byName.set(name, log)
    this.byId.set(partitionName(topicId, partition), log)
    if (this.isStarted) this.cleanIfCompacted(log)
    return log
  }

  /** Applies retention to logs that are not compacted. The cleaner applies it to compacted logs. */
  private *applyRetention(): Task<void> {
    if (this.server.pausedCleanup?.includes('delete')) return
    for (const log of this.byId.values()) {
      yield* this.env.pause('log.retention')
      // The log may have been deleted during the pause.
      if (this.get(log.topicId, log.partition) !== log) continue
      if (isCompacted(log.config)) this.cleanIfCompacted(log)
      else if (!this.cleaner.isCleaning(log) && this.directoryOf(log).isOnline) log.deleteOldSegments()
    }
  }

  /**
   * Starts the cleaner for the first compacted log. The next retention round detects logs that become compacted by a
   * configuration change.
   */
  private cleanIfCompacted(log: Log): void {
    if (isCompacted(log.config) && !this.server.pausedCleanup?.includes('compact')) this.cleaner.ensureStarted()
  }

  private *makeDurable(log: Log, upTo: number): Task<void> {
    yield* log.flush(upTo)
    const directory = this.directoryOf(log)
    yield* directory.checkpointRecoveryPoints(this.logsIn(directory))
  }

  private *flushDueLogs(): Task<void> {
    for (const log of this.byId.values()) if (this.directoryOf(log).isOnline) log.appender.flushPolicy.flushIfDue()
  }

  private *expireProducers(): Task<void> {
    for (const log of this.byId.values()) log.producers.removeExpired()
  }

  private every(name: string, intervalMs: Millis, firstMs: Millis, round: () => Task<void>): void {
    this.env.spawn(name, repeatRounds(this.env, { intervalMs, firstMs, isOver: () => this.isShutDown }, round))
  }
}
