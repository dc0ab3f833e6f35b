/**
 * Handles future logs after a restart (LogManager#recoverAbandonedFutureLogs, KAFKA-16082). A future log is the copy
 * that a broker makes to move a replica to another log directory. A copy in the directory assigned by the metadata
 * replaces its log now. A copy of a replica that has left this broker is deleted. All other copies are completed later.
 */
import { DiskError } from '../../../simulator/api/disk.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { isStorageError } from './guarded-disk.ts'
import type { LogManager } from '../log-manager.ts'
import type { Log } from '../log.ts'

/** Id of the log directory that the metadata assigns to a replica; undefined if the replica is not on this broker. */
export type AssignedDirectory = (topicId: string, partition: number) => string | undefined

export function recoverAbandonedFutureLogs(env: Env, logs: LogManager, assignedDirectory: AssignedDirectory): void {
  for (const future of logs.futures.all()) {
    const assigned = assignedDirectory(future.topicId, future.partition)
    if (assigned === undefined) logs.futures.discard(future)
    else if (assigned === logs.directoryOf(future).id && !mustBeCompletedFirst(env, logs, future)) {
      env.observe({ kind: 'mark', name: 'abandoned-future-log-recovered' })
      replaceOrHalt(logs, future)
    }
  }
}

/**
 * If the directory of the copy fails, the process stops, as for a failure of the first directory. In Kafka every error
 * in this step is fatal (BrokerMetadataPublisher#initializeManagers).
 */
function replaceOrHalt(logs: LogManager, future: Log): void {
  try {
    logs.replaceWithFuture(future)
  } catch (error) {
    throw isStorageError(error) ? new DiskError('EIO', future.directory) : error
  }
}

/**
 * Known issue shorter-copy-replaces-log: Kafka does not compare the lengths. `--fix shorter-copy-replaces-log`
 * corrects this: a copy that is shorter than its log is completed first.
 */
function mustBeCompletedFirst(env: Env, logs: LogManager, future: Log): boolean {
  const { topic, topicId, partition, logEndOffset: endOffset } = future
  const previousEnd = logs.get(topicId, partition)?.logEndOffset ?? endOffset
  if (endOffset >= previousEnd) return false
  if (env.fixes.has('shorter-copy-replaces-log')) return true
  env.observe({ kind: 'shorter-copy-kept', topicId, topic, partition, endOffset, previousEnd })
  return false
}
