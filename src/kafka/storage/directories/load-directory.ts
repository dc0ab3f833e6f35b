/**
 * Finds the logs and the copies of logs in one log directory when the broker starts (Kafka: LogManager#loadLogs).
 *
 * The clean-shutdown file is read and durably removed before any log is loaded: a crash during loading must not look
 * like a clean shutdown.
 *
 * Checkpoint files use topic names, but logs are identified by topic id; `partition.metadata` connects the two. A
 * directory without that file was created just before a crash and contains no records, so it is removed.
 */
import type { Task } from '../../../base/task.ts'
import { msToUs } from '../../../base/time.ts'
import type { ServerConfig } from '../../../config/cluster.ts'
import { CheckpointFile } from '../checkpoint-file.ts'
import {
  DELETED_DIRECTORY_SUFFIX,
  parseFutureDirectory,
  parsePartitionDirectory,
  PARTITION_METADATA,
} from '../file-names.ts'
import type { FutureLogs } from './future-logs.ts'
import { LOG_DIRECTORY } from './log-directory.ts'
import type { LogDirectory } from './log-directory.ts'
import type { LoadOptions } from '../log-options.ts'

/** A log on the disk that is not open yet. */
export interface StoredLog {
  readonly directory: LogDirectory
  readonly topic: string
  readonly topicId: string
  readonly partition: number
  readonly how: LoadOptions
}

export interface LoadingHost {
  readonly server: ServerConfig
  readonly futures: FutureLogs
  /** Opens the log. Returns false if a log with this name is already open. */
  openStored(log: StoredLog): boolean
}

/** Returns the broker epoch in the clean-shutdown file (-1: unreadable), or undefined if there is no such file. */
export function* loadDirectory(
  directory: LogDirectory,
  { server, futures, openStored }: LoadingHost,
): Task<number | undefined> {
  const { env, cleanShutdownFile } = directory
  directory.requireFormatted()
  const previousBrokerEpoch = cleanShutdownFile.read()
  const clean = previousBrokerEpoch !== undefined
  if (!env.defects.has('KAFKA-10471')) yield* cleanShutdownFile.remove()
  const recoveryPoints = directory.recoveryPoints.read()
  const logStarts = directory.logStarts.read()
  const highWatermarks = directory.highWatermarks.read()
  for (const name of env.disk.list(LOG_DIRECTORY)) {
    if (name.endsWith(DELETED_DIRECTORY_SUFFIX)) {
      env.disk.remove(`${LOG_DIRECTORY}/${name}`)
      continue
    }
    const copied = parseFutureDirectory(name)
    const partition = copied ?? parsePartitionDirectory(name)
    if (partition === undefined) continue
    yield* env.pause('log.load')
    const topicId = new CheckpointFile(env, `${LOG_DIRECTORY}/${name}`, PARTITION_METADATA).read()?.[0]
    if (topicId === undefined) {
      directory.removeLater(name, server.logSegmentDeleteDelayMs)
      continue
    }
    if (copied !== undefined) {
      futures.load(directory, name, { ...partition, topicId }, clean)
      continue
    }
    const how = {
      clean,
      recoveryPoint: recoveryPoints.get(name) ?? 0,
      logStartOffset: logStarts.get(name) ?? 0,
      highWatermark: highWatermarks.get(name) ?? 0,
    }
    const isOpened = openStored({ directory, ...partition, topicId, how })
    // Simulates the duration of recovery. The recovered log is not flushed: after a crash here, recovery starts again.
    if (isOpened && !clean && server.logRecoveryMs > 0) yield* env.sleep(msToUs(server.logRecoveryMs)).wait()
  }
  if (env.defects.has('KAFKA-10471')) cleanShutdownFile.forget()
  return previousBrokerEpoch
}
