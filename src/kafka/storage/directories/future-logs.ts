/**
 * Incomplete copies of logs, each in a different log directory than the log itself (KIP-113; futureLogs in Kafka's
 * LogManager). A copy is filled like the log of a follower. When it is complete and the controller has stored the new
 * directory, it replaces the log. Until then it serves no reads and tracks no producer state; it gets that state when
 * it is opened as the log.
 */
import { partitionName } from '../../../base/names/partition-name.ts'
import type { ServerConfig } from '../../../config/cluster.ts'
import type { TopicConfig } from '../../../config/topic.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { futureDirectoryName } from '../file-names.ts'
import { isStorageError } from './guarded-disk.ts'
import type { LogDirectory } from './log-directory.ts'
import { LOG_DIRECTORY } from './log-directory.ts'
import { Log } from '../log.ts'
import type { LoadOptions } from '../log-options.ts'

const NEW: LoadOptions = { clean: true, recoveryPoint: 0, logStartOffset: 0, highWatermark: 0 }

export class FutureLogs {
  private readonly server: ServerConfig
  private readonly topicConfig: (topic: string) => TopicConfig
  /** By topic id and partition: a log has at most one copy. */
  private readonly logs = new Map<string, Log>()
  private readonly directories: readonly LogDirectory[]
  private created = 0

  constructor(server: ServerConfig, topicConfig: (topic: string) => TopicConfig, directories: readonly LogDirectory[]) {
    this.server = server
    this.topicConfig = topicConfig
    this.directories = directories
  }

  get(topicId: string, partition: number): Log | undefined {
    return this.logs.get(partitionName(topicId, partition))
  }

  all(): Iterable<Log> {
    return this.logs.values()
  }

  /**
   * Returns the existing copy if it is in this directory; otherwise creates a new copy.
   * @throws ApiError KAFKA_STORAGE_ERROR
   */
  create({ env }: LogDirectory, topic: string, topicId: string, partition: number): Log {
    const existing = this.get(topicId, partition)
    if (existing?.env === env) return existing
    // The offline directory may already contain a copy, and a log has at most one copy.
    if (this.directories.some(({ isOnline }) => !isOnline))
      throw new ApiError(ErrorCode.KAFKA_STORAGE_ERROR, 'a log directory is offline')
    return this.open(
      env,
      futureDirectoryName(topic, partition, `${env.incarnation}-${this.created++}`),
      { topic, topicId, partition },
      NEW,
    )
  }

  /** Opens a copy found at the start. After an unclean shutdown it is recovered like any log. */
  load(
    { env }: LogDirectory,
    name: string,
    of: { readonly topic: string; readonly topicId: string; readonly partition: number },
    clean: boolean,
  ): Log {
    return this.open(env, name, of, { ...NEW, clean })
  }

  /**
   * Deletes a copy. Returns false if its directory is offline or fails now: the copy is then closed, but its files stay
   * (LogManager#asyncDelete).
   */
  discard(log: Log): boolean {
    this.release(log)
    const directory = this.directories.find(({ env }) => env === log.env)!
    try {
      directory.removeLater(log.directory.slice(LOG_DIRECTORY.length + 1), this.server.logSegmentDeleteDelayMs)
      return true
    } catch (error) {
      if (!isStorageError(error)) throw error
      return false
    }
  }

  /** Closes a copy because it becomes the log, or is deleted. Its files are kept. */
  release(log: Log): void {
    this.forget(log)
    log.delete()
  }

  /** Removes a copy from the list, for example when its directory is offline. */
  forget(log: Log): void {
    this.logs.delete(partitionName(log.topicId, log.partition))
  }

  private open(
    env: Log['env'],
    name: string,
    of: { readonly topic: string; readonly topicId: string; readonly partition: number },
    how: LoadOptions,
  ): Log {
    const log = Log.load(
      env,
      {
        ...of,
        directory: `${LOG_DIRECTORY}/${name}`,
        config: () => this.topicConfig(of.topic),
        server: this.server,
        observe: false,
      },
      how,
    )
    this.logs.set(partitionName(of.topicId, of.partition), log)
    return log
  }
}
