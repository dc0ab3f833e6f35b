/**
 * One of a broker's log directories (log.dirs), each on its own disk. Each directory has its own checkpoints and its
 * own clean-shutdown file, for its own logs.
 *
 * The first directory also contains the metadata log, so its I/O errors stop the process
 * (ReplicaManager#handleLogDirFailure). Any other directory only goes offline.
 */
import type { Task } from '../../../base/task.ts'
import { msToUs } from '../../../base/time.ts'
import type { Millis } from '../../../base/time.ts'
import { DiskError } from '../../../simulator/api/disk.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { CleanShutdownFile } from './clean-shutdown-file.ts'
import {
  CLEANER_CHECKPOINT,
  DELETED_DIRECTORY_SUFFIX,
  HIGH_WATERMARK_CHECKPOINT,
  LOG_START_CHECKPOINT,
  META_PROPERTIES,
  RECOVERY_POINT_CHECKPOINT,
} from '../file-names.ts'
import { GuardedDisk } from './guarded-disk.ts'
import { LogDirectoryEnv } from './log-directory-env.ts'
import type { Log } from '../log.ts'
import { OffsetCheckpoint } from './offset-checkpoint.ts'

/** The folder with the logs on every disk. */
export const LOG_DIRECTORY = 'data'

export class LogDirectory {
  /** The Env for all code that works in this directory. */
  readonly env: Env
  /** Checkpoint files of recovery points, log start offsets and high watermarks. */
  readonly recoveryPoints: OffsetCheckpoint
  readonly logStarts: OffsetCheckpoint
  readonly highWatermarks: OffsetCheckpoint
  /** First dirty offset of each compacted log. */
  readonly cleanerOffsets: OffsetCheckpoint
  readonly cleanShutdownFile: CleanShutdownFile
  private readonly guard: GuardedDisk | undefined
  private removed = 0

  /** `slot`: index of its disk in `env.disks`. `onFailure`: called once, when the directory goes offline. */
  constructor(env: Env, slot: number, onFailure: (directory: LogDirectory) => void) {
    this.guard = slot === 0 ? undefined : new GuardedDisk(env.disks[slot]!, () => onFailure(this))
    this.env = this.guard === undefined ? env : new LogDirectoryEnv(env, this.guard)
    this.recoveryPoints = new OffsetCheckpoint(this.env, LOG_DIRECTORY, RECOVERY_POINT_CHECKPOINT)
    this.logStarts = new OffsetCheckpoint(this.env, LOG_DIRECTORY, LOG_START_CHECKPOINT)
    this.highWatermarks = new OffsetCheckpoint(this.env, LOG_DIRECTORY, HIGH_WATERMARK_CHECKPOINT)
    this.cleanerOffsets = new OffsetCheckpoint(this.env, LOG_DIRECTORY, CLEANER_CHECKPOINT)
    this.cleanShutdownFile = new CleanShutdownFile(this.env, LOG_DIRECTORY)
  }

  /** The directory id in meta.properties. A replacement disk has another id. */
  get id(): string {
    return this.env.disk.id
  }

  /** Takes a directory without meta.properties offline, because it has no id. @throws ApiError KAFKA_STORAGE_ERROR */
  requireFormatted(): void {
    if (this.guard?.exists(META_PROPERTIES) === false) this.guard.fail(new DiskError('EIO', META_PROPERTIES))
  }

  get isOnline(): boolean {
    return this.guard?.isOffline !== true
  }

  /** Renames the directory of a log at once, atomically, and removes it after `delayMs`. */
  removeLater(name: string, delayMs: Millis): void {
    const { disk, incarnation } = this.env
    const path = `${LOG_DIRECTORY}/${name}`
    const moved = `${path}.${incarnation}-${this.removed++}${DELETED_DIRECTORY_SUFFIX}`
    disk.rename(path, moved)
    this.env.timer(msToUs(delayMs), () => disk.remove(moved))
  }

  writeRecoveryPoints(logs: Iterable<Log>): void {
    this.recoveryPoints.write(offsets(logs, log => log.recoveryPoint))
  }

  /** Writes only log start offsets that differ from the base offset of the first segment. */
  writeLogStarts(logs: Iterable<Log>): void {
    this.logStarts.write(
      offsets(logs, log => (log.logStartOffset > log.segments[0]!.baseOffset ? log.logStartOffset : undefined)),
    )
  }

  /** This method and the next two write a checkpoint for the given logs and wait until it is durable. */
  *checkpointHighWatermarks(logs: Iterable<Log>): Task<void> {
    this.highWatermarks.write(offsets(logs, log => log.highWatermark))
    yield* this.highWatermarks.flush()
  }

  *checkpointRecoveryPoints(logs: Iterable<Log>): Task<void> {
    this.writeRecoveryPoints(logs)
    yield* this.recoveryPoints.flush()
  }

  *checkpointLogStarts(logs: Iterable<Log>): Task<void> {
    this.writeLogStarts(logs)
    yield* this.logStarts.flush()
  }
}

function* offsets(
  logs: Iterable<Log>,
  of: (log: Log) => number | undefined,
): Generator<{ topic: string; partition: number; offset: number }> {
  for (const log of logs) {
    const offset = of(log)
    if (offset !== undefined) yield { topic: log.topic, partition: log.partition, offset }
  }
}
