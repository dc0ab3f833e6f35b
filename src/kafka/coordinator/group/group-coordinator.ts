/**
 * The group coordinator of a broker (GroupCoordinatorService). Each request becomes an operation on the state partition
 * of its group, and a response that waits for the log. The other files of this folder make the decisions.
 *
 * Returned futures fail only with ApiError. Those of JoinGroup and SyncGroup, which wait for other members, never fail.
 */
import { Future } from '../../../base/task.ts'
import type { Task } from '../../../base/task.ts'
import type { ServerConfig } from '../../../config/cluster.ts'
import { KAFKA_4_3, type KafkaRelease } from '../../../config/kafka-release.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { MetadataDelta } from '../../metadata/metadata-delta.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type {
  ConsumerGroupHeartbeatRequest,
  HeartbeatRequest,
  JoinGroupRequest,
  LeaveGroupRequest,
  ShareGroupHeartbeatRequest,
  SyncGroupRequest,
} from '../../protocol/generated/types.ts'
import type { ElectedCoordinator } from '../elected-coordinator.ts'
import { GROUP_TOPIC } from '../internal-topics.ts'
import { CoordinatorRuntime } from '../runtime/coordinator-runtime.ts'
import type { CoordinatorResult, TransactionMarker, WriteOptions } from '../runtime/coordinator-runtime.ts'
import type { Shard } from '../runtime/shard.ts'
import { NO_PERSISTER } from '../share/share-persister.ts'
import type { SharePersister } from '../share/share-persister.ts'
import type { SharePartitionId } from '../share/share-partition-key.ts'
import type { StateLogs } from '../state-logs.ts'
import type { ClassicDecision } from './classic/classic-decision.ts'
import { joinGroup } from './classic/join.ts'
import { heartbeat, leaveGroup } from './classic/leave.ts'
import type { JoinResponse, RequestSender, SyncResponse } from './classic/messages.ts'
import { syncGroup } from './classic/sync.ts'
import { assignmentOf, topicPartitionsOf } from './consumer/assignment.ts'
import type { Assignment } from './consumer/assignment.ts'
import { consumerGroupHeartbeat } from './consumer/heartbeat.ts'
import type { ConsumerHeartbeatResult } from './consumer/heartbeat.ts'
import { scheduleLoaded } from './consumer/sessions.ts'
import { TopicHashes } from './consumer/subscription-metadata.ts'
import { refusalOfHeartbeat } from './consumer/validate-heartbeat.ts'
import { GroupScope } from './group-shard.ts'
import { GroupState } from './group-state.ts'
import { observeOutdated } from './observe-outdated.ts'
import { observeRemovals } from './offsets/observe-removals.ts'
import { expire, forgetTopics } from './offsets/remove.ts'
import { scheduleShareSession, shareGroupHeartbeat, sharesInitialized } from './share/heartbeat.ts'
import { initialStartOffset } from './share/initial-start-offset.ts'
import type { ShareHeartbeatResponse } from './share/heartbeat.ts'
import { closeClassicGroups, openClassicGroups } from './classic/leadership.ts'

export interface LeftMembers {
  readonly members: readonly {
    readonly memberId: string
    readonly groupInstanceId: string | null
    readonly errorCode: number
  }[]
}

export class GroupCoordinator implements ElectedCoordinator {
  readonly topic = GROUP_TOPIC
  readonly runtime: CoordinatorRuntime<GroupState>
  private readonly env: Env
  private readonly server: ServerConfig
  private readonly release: KafkaRelease
  private readonly image: MetadataImage
  private readonly topicHashes: TopicHashes
  private readonly persister: Pick<SharePersister, 'initialize'>
  private readonly scopes = new Map<number, GroupScope>()

  constructor(
    env: Env,
    o: {
      readonly server: ServerConfig
      readonly image: MetadataImage
      readonly logs: StateLogs
      readonly persister?: Pick<SharePersister, 'initialize'>
      readonly release?: KafkaRelease
    },
  ) {
    this.env = env
    this.server = o.server
    this.release = o.release ?? KAFKA_4_3
    this.image = o.image
    this.topicHashes = new TopicHashes(o.image)
    this.persister = o.persister ?? NO_PERSISTER
    this.runtime = new CoordinatorRuntime(env, {
      topic: GROUP_TOPIC,
      partitions: o.server.offsetsTopicNumPartitions,
      logs: o.logs,
      writeTimeoutMs: o.server.offsetCommitTimeoutMs,
      loadMs: o.server.coordinatorLoadMs,
      createState: () => new GroupState(),
      onLoaded: shard => this.open(shard),
      onUnloaded: shard => this.close(shard),
      onCommitted: ({ partition, coordinatorEpoch }, { digest }, offset) =>
        env.observe({ kind: 'coordinator-state', topic: GROUP_TOPIC, partition, coordinatorEpoch, offset, digest }),
      onOutdated: observeOutdated,
      onWritten: (operation, records) => observeRemovals(env, operation, records),
    })
  }

  // ---- leadership and metadata ----

  onElection(partition: number, leaderEpoch: number): void {
    this.runtime.onElection(partition, leaderEpoch)
  }

  onResignation(partition: number, leaderEpoch: number | undefined): void {
    this.runtime.onResignation(partition, leaderEpoch)
  }

  onMetadata(image: MetadataImage, delta: MetadataDelta): void {
    this.runtime.onMetadata(image, delta)
    const deleted = [...delta.deletedTopics].map(([id, { name }]) => ({ id, name }))
    const changed = new Set(deleted.map(({ name }) => name))
    for (const topicId of delta.changedTopics.keys()) changed.add(image.topics.get(topicId)!.name)
    if (changed.size > 0 || delta.changedBrokers.size > 0) this.topicHashes.clear()
    if (changed.size === 0) return
    const hasNew = delta.createdTopics.size > 0
    for (const scope of this.scopes.values()) {
      if (hasNew) scope.newestTopicOffset = image.offset
      requestRefreshes(scope, changed)
    }
    if (deleted.length === 0) return
    for (const { partition } of this.runtime.activeShards()) {
      const forgotten = this.runtime.write(partition, 'forget-topics', shard => ({
        records: forgetTopics(this.scope(shard), deleted),
        response: undefined,
      }))
      forgotten.onSettled(() => {
        if (forgotten.isFailed) this.env.observe({ kind: 'mark', name: 'offsets-of-deleted-topic-kept' })
      })
    }
  }

  /** @throws ApiError when the state partition cannot run operations now */
  readScope<T>(groupId: string, operation: (scope: GroupScope) => T): T {
    return this.runtime.read(this.runtime.partitionFor(groupId), shard => operation(this.scope(shard)))
  }

  readLatest<T>(groupId: string, name: string, operation: (scope: GroupScope) => T): Future<T> {
    return this.runtime.readLatest(this.runtime.partitionFor(groupId), name, shard => operation(this.scope(shard)))
  }

  allScopes(): GroupScope[] {
    return this.runtime.activeShards().map(shard => this.scope(shard))
  }

  write<T>(
    groupId: string,
    name: string,
    operation: (scope: GroupScope) => CoordinatorResult<T>,
    options?: WriteOptions,
  ): Future<T> {
    return this.runtime.write(this.runtime.partitionFor(groupId), name, shard => operation(this.scope(shard)), options)
  }

  // ---- membership ----

  joinGroup(sender: RequestSender, request: JoinGroupRequest): Future<JoinResponse> {
    const { groupId, memberId, sessionTimeoutMs } = request
    if (groupId === '') return Future.completed({ errorCode: ErrorCode.INVALID_GROUP_ID, memberId })
    const isOutOfRange =
      sessionTimeoutMs < this.server.groupMinSessionTimeoutMs || sessionTimeoutMs > this.server.groupMaxSessionTimeoutMs
    if (isOutOfRange && !this.release.checksCoordinatorBeforeTimeout)
      return Future.completed({ errorCode: ErrorCode.INVALID_SESSION_TIMEOUT, memberId })
    const response = new Future<JoinResponse>()
    this.decideClassic(
      groupId,
      'classic-group-join',
      scope => {
        // Unreached: only Kafka 3.9, in ZooKeeper mode, checks the timeout so late.
        if (isOutOfRange) throw new ApiError(ErrorCode.INVALID_SESSION_TIMEOUT)
        return joinGroup(scope, sender, request, response)
      },
      errorCode =>
        void response.complete({ errorCode, memberId: this.release.returnsMemberIdOfRefusedJoin ? memberId : '' }),
    )
    return response
  }

  syncGroup(request: SyncGroupRequest): Future<SyncResponse> {
    if (request.groupId === '') return Future.completed({ errorCode: ErrorCode.INVALID_GROUP_ID })
    const response = new Future<SyncResponse>()
    this.decideClassic(
      request.groupId,
      'classic-group-sync',
      scope => syncGroup(scope, request, response),
      errorCode => void response.complete({ errorCode }),
    )
    return response
  }

  /** The future returns the error code. */
  heartbeat(request: HeartbeatRequest): Future<number> {
    if (request.groupId === '') return Future.completed(ErrorCode.INVALID_GROUP_ID)
    return this.write(request.groupId, 'classic-group-heartbeat', scope => {
      noteHeartbeat(scope)
      try {
        return { records: [], response: heartbeat(scope, request) }
      } catch (error) {
        if (
          error instanceof ApiError &&
          (error.code === ErrorCode.FENCED_INSTANCE_ID || error.code === ErrorCode.ILLEGAL_GENERATION)
        )
          scope.mark('group-member-fenced')
        throw error
      }
    })
  }

  leaveGroup(request: LeaveGroupRequest): Future<LeftMembers> {
    return this.write(request.groupId, 'classic-group-leave', scope => {
      const { records, members } = leaveGroup(scope, request)
      return { records, response: { members } }
    })
  }

  consumerGroupHeartbeat(
    sender: RequestSender,
    request: ConsumerGroupHeartbeatRequest,
  ): Future<ConsumerHeartbeatResult> {
    const refusal = refusalOfHeartbeat(request, sender.apiVersion)
    if (refusal !== undefined) {
      const refused = new Future<ConsumerHeartbeatResult>()
      refused.fail(refusal)
      return refused
    }
    return this.write(request.groupId, 'consumer-group-heartbeat', scope => {
      noteHeartbeat(scope)
      return consumerGroupHeartbeat(scope, sender, request)
    })
  }

  shareGroupHeartbeat(sender: RequestSender, request: ShareGroupHeartbeatRequest): Future<ShareHeartbeatResponse> {
    let initialize: (() => void) | undefined
    const response = this.write(request.groupId, 'share-group-heartbeat', scope => {
      const decided = shareGroupHeartbeat(scope, sender, request)
      initialize = () => this.initializeShares(scope, request.groupId, decided.toInitialize)
      return decided
    })
    // Initialize the share states only when the log has stored the partitions as `initializing`.
    response.onSettled(() => {
      if (!response.isFailed) initialize?.()
    })
    return response
  }

  private initializeShares(scope: GroupScope, groupId: string, partitions: Assignment): void {
    const initializations: { readonly id: SharePartitionId; readonly errorCode: Future<number> }[] = []
    const stateEpoch = scope.state.shareGroup(groupId)?.groupEpoch ?? 0
    for (const { topicId, partitions: indexes } of topicPartitionsOf(partitions)) {
      for (const partition of indexes) {
        const id = { groupId, topicId, partition }
        if (scope.isInitializing(groupId, topicId, partition)) continue
        scope.beginInitializing(id)
        initializations.push({
          id,
          errorCode: this.persister.initialize(id, stateEpoch, initialStartOffset(scope, id)),
        })
      }
    }
    if (initializations.length > 0)
      this.env.spawn('initialize-share-state', this.finishInitializing(scope, groupId, initializations))
  }

  private *finishInitializing(
    scope: GroupScope,
    groupId: string,
    initializations: readonly { readonly id: SharePartitionId; readonly errorCode: Future<number> }[],
  ): Task<void> {
    const done: { topicId: string; partitions: number[] }[] = []
    for (const { id, errorCode } of initializations)
      if ((yield* errorCode.wait()) === ErrorCode.NONE) done.push({ topicId: id.topicId, partitions: [id.partition] })
    if (done.length > 0 && this.scopes.get(scope.shard.partition) === scope) {
      const written = this.write(groupId, 'share-partitions-initialized', current => ({
        records: current === scope ? sharesInitialized(scope, groupId, assignmentOf(done)) : [],
        response: undefined,
      }))
      yield* awaitSettled(written)
    }
    for (const { id } of initializations) scope.endInitializing(id)
  }

  // ---- transactions ----

  /**
   * Ends a transaction in a state partition (GroupCoordinator#completeTransaction): appends the marker in order with
   * the group records, and commits or drops the transaction's offsets. The future completes with an error code when the
   * marker is committed, and never fails.
   */
  completeTransaction(partition: number, marker: TransactionMarker): Future<number> {
    const completed = this.runtime.completeTransaction(partition, marker)
    const errorCode = new Future<number>()
    completed.onSettled(() => errorCode.complete(errorCodeOf(completed)))
    return errorCode
  }

  // ---- internal ----

  /**
   * Runs a JoinGroup or SyncGroup. Its response may wait for other members, so it is separate from the write. `refuse`
   * responds with an error if the write fails.
   */
  private decideClassic(
    groupId: string,
    name: string,
    operation: (scope: GroupScope) => ClassicDecision,
    refuse: (errorCode: number) => void,
  ): void {
    let decision: ClassicDecision | undefined
    const written = this.write(groupId, name, scope => {
      decision = operation(scope)
      return { records: decision.records, response: undefined }
    })
    written.onSettled(() => {
      const errorCode = errorCodeOf(written)
      decision?.onSettled?.(errorCode)
      if (errorCode !== ErrorCode.NONE) refuse(errorCode)
    })
  }

  private scope(shard: Shard<GroupState>): GroupScope {
    const existing = this.scopes.get(shard.partition)
    if (existing?.shard === shard) return existing
    const scope = new GroupScope(shard, this.server, this.image, this.topicHashes, this.release)
    this.scopes.set(shard.partition, scope)
    return scope
  }

  private open(shard: Shard<GroupState>): void {
    const scope = this.scope(shard)
    scope.isInherited = shard.lastWrittenOffset >= 0
    openClassicGroups(scope)
    scheduleLoaded(scope)
    for (const group of scope.state.groups.values())
      if (group.kind === 'share')
        for (const memberId of group.members.keys()) scheduleShareSession(scope, group.groupId, memberId)
    const expireNext = (): void =>
      shard.schedule('expire-offsets', this.server.offsetsRetentionCheckIntervalMs, () => {
        expireNext()
        return expire(scope)
      })
    expireNext()
  }

  private close(shard: Shard<GroupState>): void {
    const scope = this.scopes.get(shard.partition)
    if (scope?.shard !== shard) return
    this.scopes.delete(shard.partition)
    closeClassicGroups(scope)
    shard.cancelAll()
  }
}

/** Known issue deposed-coordinator-keeps-members: most heartbeats are answered without a write. */
function noteHeartbeat({ shard: { env, partition, coordinatorEpoch } }: GroupScope): void {
  env.observe({ kind: 'coordinator-read', isHeartbeat: true, topic: GROUP_TOPIC, partition, coordinatorEpoch })
}

function* awaitSettled(future: Future<unknown>): Task<void> {
  const settled = new Future<void>()
  future.onSettled(() => settled.complete())
  yield* settled.wait()
}

function errorCodeOf(future: Future<unknown>): number {
  try {
    future.result()
    return ErrorCode.NONE
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    return error.code
  }
}

/** Makes groups that subscribe to a changed topic check the metadata. */
function requestRefreshes(scope: GroupScope, changed: ReadonlySet<string>): void {
  for (const group of scope.state.groups.values()) {
    if (group.kind === 'classic') continue
    const topics = group.subscribedTopics()
    if ([...changed].some(name => topics.has(name))) scope.refreshes.request(group.groupId)
  }
}
