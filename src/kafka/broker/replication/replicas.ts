/**
 * The partitions hosted by this broker; applies metadata changes to them (Kafka: ReplicaManager#applyDelta).
 *
 * Only one task of the control plane at a time changes roles, but handlers and fetchers may look up a partition at
 * any time. They can therefore see a change that is only partly applied (role, fetcher, parked requests), as in Kafka.
 *
 * A replica in a failed log directory is offline until the broker restarts. It is not hosted, and requests for it get
 * KAFKA_STORAGE_ERROR (HostedPartition.Offline).
 */
import type { Task } from '../../../base/task.ts'
import { msToUs } from '../../../base/time.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import type { ServerConfig } from '../../../config/cluster.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { MetadataDelta } from '../../metadata/metadata-delta.ts'
import type { BrokerRegistration, MetadataImage, PartitionImage, TopicImage } from '../../metadata/metadata-image.ts'
import { directoryOf } from '../../metadata/partition-image.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { isStorageError } from '../../storage/directories/guarded-disk.ts'
import type { LogManager } from '../../storage/log-manager.ts'
import type { LogDirectory } from '../../storage/directories/log-directory.ts'
import type { DirectoryReports, LogDirMoves } from './log-dir-moves.ts'
import { maybeShrinkIsr } from './isr-changes.ts'
import { Partition } from './partition.ts'
import type { PartitionHost } from './partition-host.ts'
import type { ReplicaFetchers } from './replica-fetchers.ts'

export type HostedLogs = Pick<LogManager, 'getOrCreate' | 'delete' | 'logs'>

/** The parts of a broker that only a broker with several log directories has. */
export interface DirectoryKeeping {
  readonly logs: Pick<LogManager, 'futures' | 'prefer'>
  /** Reports the directories of replicas to the controller. */
  readonly assignments: DirectoryReports
  readonly moves: Pick<LogDirMoves, 'start' | 'cancel'>
}

/** The new state of a partition that has a replica on this broker. */
export interface LocalChange {
  readonly topic: Pick<TopicImage, 'id' | 'name'>
  readonly index: number
  readonly registration: PartitionImage
}

export class Replicas {
  private readonly env: Env
  private readonly host: PartitionHost
  private readonly server: ServerConfig
  private readonly logs: HostedLogs
  private readonly fetchers: Pick<ReplicaFetchers, 'add' | 'remove' | 'keepFetching' | 'shutdownIdle'>
  private readonly partitions = new Map<string, Partition>()
  /** The same partitions by topic name; a name belongs to only one topic id at a time. */
  private readonly byName = new Map<string, Partition>()
  /** Topic ids of the offline replicas, by topic name and partition. */
  private readonly offline = new Map<string, string>()
  /**
   * Names of partitions whose LeaderAndIsr had no replica on this broker. Kafka 3.9 hosts them all the same, without a
   * log or a leader epoch, until a StopReplica deletes them.
   */
  readonly unassigned = new Set<string>()
  private readonly directories: DirectoryKeeping | undefined
  /** The log directory that the metadata last named for this broker's replica, by partition key. */
  private readonly namedDirectories = new Map<string, string>()
  /** Set when the broker begins to shut down: whether a follower stops fetching when it gets this new state. */
  stopsFetching: ((registration: PartitionImage) => boolean) | undefined = undefined

  constructor(
    host: PartitionHost,
    logs: HostedLogs,
    fetchers: Pick<ReplicaFetchers, 'add' | 'remove' | 'keepFetching' | 'shutdownIdle'>,
    directories?: DirectoryKeeping,
  ) {
    this.env = host.env
    this.host = host
    this.server = host.server
    this.logs = logs
    this.fetchers = fetchers
    this.directories = directories
  }

  /**
   * Starts the periodic check that removes lagging followers from ISRs, every half `replica.lag.time.max.ms`.
   */
  start(): void {
    this.env.spawn('isr-expiration', this.expireIsrs())
  }

  get hosted(): Iterable<Partition> {
    return this.partitions.values()
  }

  find(topicId: string, partition: number): Partition | undefined {
    return this.partitions.get(partitionName(topicId, partition))
  }

  findNamed(topic: string, partition: number): Partition | undefined {
    return this.byName.get(partitionName(topic, partition))
  }

  isOffline(topic: string, partition: number): boolean {
    return this.offline.has(partitionName(topic, partition))
  }

  /**
   * Returns the hosted partition. Otherwise throws ApiError:
   * - NOT_LEADER_OR_FOLLOWER when only other brokers host the partition
   * - UNKNOWN_TOPIC_OR_PARTITION when it does not exist
   * - KAFKA_STORAGE_ERROR when it is offline
   * - `onMismatch` while this broker still hosts an earlier topic with the same name, because the replicas have not
   *   applied the new image yet
   */
  require(
    topicId: string,
    partition: number,
    currentLeaderEpoch = -1,
    onMismatch: number = ErrorCode.INCONSISTENT_TOPIC_ID,
  ): Partition {
    const found = this.find(topicId, partition)
    if (found !== undefined) return found
    const topic = this.host.image.topics.get(topicId)
    if (topic !== undefined && this.byName.has(partitionName(topic.name, partition))) throw new ApiError(onMismatch)
    if (topic !== undefined) this.refuseUnassigned(topic.name, partition, currentLeaderEpoch)
    throw new ApiError(this.absence(topicId, partition))
  }

  private refuseUnassigned(topic: string, partition: number, currentLeaderEpoch: number): void {
    if (!this.unassigned.has(partitionName(topic, partition)) || this.isOffline(topic, partition)) return
    throw new ApiError(currentLeaderEpoch < 0 ? ErrorCode.NOT_LEADER_OR_FOLLOWER : ErrorCode.UNKNOWN_LEADER_EPOCH)
  }

  /** The error for a partition that this broker does not host. */
  absence(topicId: string, partition: number): number {
    const topic = this.host.image.topics.get(topicId)
    if (topic?.partitions.has(partition) !== true) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    return this.isOffline(topic.name, partition) ? ErrorCode.KAFKA_STORAGE_ERROR : ErrorCode.NOT_LEADER_OR_FOLLOWER
  }

  /**
   * For requests that contain only the topic name: returns the hosted partition with that name, whatever its topic id.
   * Throws like `require`, except `onMismatch`.
   */
  requireNamed(topic: string, partition: number, currentLeaderEpoch = -1): Partition {
    const found = this.findNamed(topic, partition)
    if (found !== undefined) return found
    if (this.isOffline(topic, partition)) throw new ApiError(ErrorCode.KAFKA_STORAGE_ERROR)
    this.refuseUnassigned(topic, partition, currentLeaderEpoch)
    const exists = this.host.image.topicByName(topic)?.partitions.has(partition) === true
    throw new ApiError(exists ? ErrorCode.NOT_LEADER_OR_FOLLOWER : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
  }

  /**
   * Applies a metadata change: first to replicas that leave this broker, then to its leaders, then to its followers.
   */
  *apply(delta: MetadataDelta): Task<void> {
    const { image, brokerId } = this.host
    const deleted: Partition[] = []
    const leaders: LocalChange[] = []
    const followers: LocalChange[] = []
    for (const topicId of delta.deletedTopics.keys()) {
      for (const partition of this.partitions.values()) if (partition.topicId === topicId) deleted.push(partition)
    }
    for (const [topicId, indexes] of delta.changedTopics) {
      const topic = image.topics.get(topicId)
      if (topic === undefined) continue
      for (const index of indexes) {
        const registration = topic.partitions.get(index)
        if (registration === undefined) continue
        if (registration.replicas.includes(brokerId))
          (registration.leader === brokerId ? leaders : followers).push({ topic, index, registration })
        else {
          const hosted = this.find(topicId, index)
          if (hosted !== undefined) deleted.push(hosted)
        }
      }
    }
    if (deleted.length > 0) yield* this.delete(deleted)
    if (deleted.length + leaders.length + followers.length > 0) yield* this.takeRoles(leaders, followers)
  }

  *takeRoles(leaders: readonly LocalChange[], followers: readonly LocalChange[]): Task<void> {
    if (leaders.length > 0) yield* this.becomeLeaders(leaders)
    if (followers.length > 0) yield* this.becomeFollowers(followers, this.host.image)
    this.fetchers.shutdownIdle()
    if (this.directories !== undefined)
      for (const change of leaders.concat(followers)) this.keepDirectory(change, this.directories)
  }

  /**
   * Stops the replicas in a failed log directory (ReplicaManager#handleLogDirFailure). `directory`: the environment
   * with which the logs of this directory were opened.
   */
  *takeOffline(directory: Env): Task<void> {
    const affected = [...this.partitions.values()].filter(({ log }) => log.env === directory)
    yield* this.fetchers.remove(affected.map(partition => partition.key))
    for (const partition of affected) this.markOffline(partition)
  }

  /**
   * Deletes the logs of partitions that were deleted, or reassigned to other brokers, while this broker was down.
   * Called once, after the first image.
   */
  deleteStrayLogs(): void {
    for (const log of this.logs.logs()) {
      const registration = this.host.image.partition(log.topicId, log.partition)
      if (registration?.replicas.includes(this.host.brokerId) !== true) {
        this.env.observe({ kind: 'mark', name: 'stray-log-deleted' })
        this.logs.delete(log.topicId, log.partition)
      }
    }
  }

  private markOffline({
    topic,
    topicId,
    partition,
    key,
  }: Pick<Partition, 'topic' | 'topicId' | 'partition' | 'key'>): void {
    this.partitions.get(key)?.close()
    this.partitions.delete(key)
    this.byName.delete(partitionName(topic, partition))
    this.offline.set(partitionName(topic, partition), topicId)
    this.env.observe({ kind: 'replica-offline', topicId, topic, partition })
  }

  /**
   * Moves a hosted replica to another log directory of this broker (ReplicaManager#alterReplicaLogDirs). If the broker
   * does not host the replica yet, it remembers the directory for the creation of the replica, and throws.
   * @throws ApiError as `requireNamed`, KAFKA_STORAGE_ERROR when a copy may exist in an offline directory
   */
  moveTo(directory: LogDirectory, topic: string, index: number): void {
    const hosted = this.byName.get(partitionName(topic, index))
    const { directories } = this
    // With a single log directory there is nothing to move, but the errors are the same.
    if (directories === undefined) return void this.requireNamed(topic, index)
    const copy = hosted === undefined ? undefined : directories.logs.futures.get(hosted.topicId, index)
    if (hosted !== undefined && copy !== undefined && copy.env !== directory.env) {
      directories.moves.cancel(hosted.key)
      if (!directories.logs.futures.discard(copy)) throw new ApiError(ErrorCode.KAFKA_STORAGE_ERROR)
    }
    if (hosted === undefined) directories.logs.prefer(topic, index, directory)
    const partition = this.requireNamed(topic, index)
    if (partition.log.env === directory.env) return
    directories.moves.start(partition, directories.logs.futures.create(directory, topic, partition.topicId, index))
  }

  /**
   * Reports the replica's directory to the controller if the metadata newly contains a different directory
   * (ReplicaManager#maybeUpdateTopicAssignment). Continues a move between directories that began before a restart
   * (#maybeAddLogDirFetchers).
   */
  private keepDirectory(
    { topic, index, registration }: LocalChange,
    { assignments, moves, logs }: DirectoryKeeping,
  ): void {
    const key = partitionName(topic.id, index)
    const hosted = this.partitions.get(key)
    const copy = logs.futures.get(topic.id, index)
    if (hosted !== undefined && copy !== undefined) moves.start(hosted, copy)
    const named = directoryOf(registration, this.host.brokerId)
    const actual = hosted?.log.env.disk.id
    if (named === undefined || actual === undefined || this.namedDirectories.get(key) === named) return
    this.namedDirectories.set(key, named)
    if (named !== actual) assignments.assign(topic.id, index, actual)
  }

  /** Rejects all further reads and writes, before the logs are closed. */
  close(): void {
    for (const partition of this.partitions.values()) partition.close()
  }

  /** Deletes hosted replicas with their logs. */
  *delete(partitions: readonly Partition[]): Task<void> {
    yield* this.fetchers.remove(partitions.map(partition => partition.key))
    for (const partition of partitions) {
      partition.close()
      this.partitions.delete(partition.key)
      this.byName.delete(partitionName(partition.topic, partition.partition))
      this.namedDirectories.delete(partition.key)
      const copy = this.directories?.logs.futures.get(partition.topicId, partition.partition)
      if (copy !== undefined) this.directories?.logs.futures.discard(copy)
      this.logs.delete(partition.topicId, partition.partition)
      partition.completeDelayedRequests()
    }
  }

  private *becomeLeaders(changes: readonly LocalChange[]): Task<void> {
    yield* this.fetchers.remove(changes.map(change => partitionName(change.topic.id, change.index)))
    for (const change of changes) {
      yield* this.env.pause('metadata-make-leader')
      this.withLog(change, partition => partition.makeLeader(change.registration))
    }
  }

  private *becomeFollowers(changes: readonly LocalChange[], image: MetadataImage): Task<void> {
    const restart: Partition[] = []
    const stop: string[] = []
    for (const change of changes) {
      yield* this.env.pause('metadata-make-follower')
      const { registration } = change
      const partition = this.withLog(change, one => one)
      if (partition === undefined) continue
      const previousLeader = partition.leaderId
      const isNewEpoch = partition.makeFollower(registration)
      if (this.stopsFetching?.(registration) === true) stop.push(partition.key)
      else if (this.mustRestartFetcher(isNewEpoch, registration.leader !== previousLeader)) restart.push(partition)
      else this.fetchers.keepFetching(partition)
    }
    // Stop the fetchers before reading the start offsets; otherwise records of the old leader could still be appended
    // afterwards.
    yield* this.fetchers.remove([...stop, ...restart.map(partition => partition.key)])
    for (const [leader, partitions] of byLeader(restart, image)) yield* this.fetchers.add(leader, partitions)
    // Parked requests that need this broker as leader now get NOT_LEADER_OR_FOLLOWER.
    for (const partition of restart) partition.completeDelayedRequests()
  }

  /**
   * A new leader epoch restarts the fetcher even if the leader is the same broker. This broker may have missed other
   * leaders in between, and its log may need the truncation for them (KAFKA-7164).
   */
  private mustRestartFetcher(isNewEpoch: boolean, isNewLeader: boolean): boolean {
    if (this.env.defects.has('KAFKA-7164')) return isNewLeader
    return isNewEpoch
  }

  /** Returns undefined if the replica is offline, or a storage error takes it offline. */
  withLog<T>(change: LocalChange, use: (partition: Partition) => T): T | undefined {
    const { topic, index } = change
    if (this.offline.get(partitionName(topic.name, index)) === topic.id) return undefined
    try {
      return use(this.getOrCreate(change))
    } catch (error) {
      if (!isStorageError(error)) throw error
      this.markOffline({ topic: topic.name, topicId: topic.id, partition: index, key: partitionName(topic.id, index) })
      return undefined
    }
  }

  private getOrCreate({ topic, index, registration }: LocalChange): Partition {
    const existing = this.find(topic.id, index)
    if (existing !== undefined) return existing
    const log = this.logs.getOrCreate(topic.name, topic.id, index, directoryOf(registration, this.host.brokerId))
    this.offline.delete(partitionName(topic.name, index))
    const partition = new Partition(this.host, { topic: topic.name, topicId: topic.id, partition: index, log })
    this.partitions.set(partition.key, partition)
    this.byName.set(partitionName(topic.name, index), partition)
    return partition
  }

  private *expireIsrs(): Task<void> {
    for (;;) {
      yield* this.env.sleep(msToUs(this.server.replicaLagTimeMaxMs / 2)).wait()
      for (const partition of this.partitions.values()) yield* maybeShrinkIsr(partition)
    }
  }
}

/** Groups partitions by leader. Partitions without a registered leader wait for the next metadata. */
function byLeader(partitions: readonly Partition[], image: MetadataImage): Map<BrokerRegistration, Partition[]> {
  const groups = new Map<BrokerRegistration, Partition[]>()
  for (const partition of partitions) {
    const leader = partition.leaderId === undefined ? undefined : image.brokers.get(partition.leaderId)
    if (leader === undefined) continue
    const group = groups.get(leader)
    if (group === undefined) groups.set(leader, [partition])
    else group.push(partition)
  }
  return groups
}
