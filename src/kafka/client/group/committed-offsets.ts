/**
 * Reads a group's committed offsets for its consumer (ConsumerCoordinator#initWithCommittedOffsetsIfNeeded,
 * #fetchCommittedOffsets): the first positions of new partitions, and the results of `committed`. As in the Java
 * client, requests set requireStable: while a transaction with offsets is open, the coordinator returns a
 * retriable error (KIP-447).
 *
 * While the coordinator does not know a topic, the KIP-848 consumer retries. At its deadline it takes the offsets that
 * it got, and the partitions of that topic count as having none (KAFKA-20165).
 */
import { partitionName, type TopicPartition } from '../../../base/names/partition-name.ts'
import { msToUs } from '../../../base/time.ts'
import type { Micros } from '../../../base/time.ts'
import type { Task } from '../../../base/task.ts'
import type { ConsumerConfig } from '../../../config/client.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ApiKey } from '../../protocol/api-keys.ts'
import { ErrorCode, errorName, isRetriable } from '../../protocol/errors.ts'
import type { OffsetFetchResponse } from '../../protocol/generated/types.ts'
import { ZERO_UUID } from '../../protocol/uuid.ts'
import { failureCode } from '../../rpc/failure-code.ts'
import type { RpcResult } from '../../rpc/rpc-client.ts'
import { Backoff } from '../backoff.ts'
import type { ClusterMetadata } from '../cluster-metadata.ts'
import type { ConsumerContext } from '../consumer-context.ts'
import type { FetchState } from '../fetch-state.ts'
import type { PollingClient } from '../polling-client.ts'
import { byTopic, nameOf } from '../topic-partition.ts'
import type { Wakeup } from '../wakeup.ts'
import type { CoordinatorClient } from './group-coordinator.ts'
import type { OffsetOrigins } from './offset-origins.ts'

export interface CommittedOffset {
  readonly offset: number
  /** -1: not known. */
  readonly leaderEpoch: number
  readonly metadata: string
}

/** By partition name; null where nothing is committed. */
type Offsets = ReadonlyMap<string, CommittedOffset | null>

interface FailedFetch {
  readonly ok: false
  readonly errorCode: number
  /** Set if the only errors were unknown topics; their partitions are null. */
  readonly partial?: Offsets
}

type FetchedOffsets = { readonly ok: true; readonly offsets: Offsets } | FailedFetch

export class CommittedOffsets {
  private readonly env: Env
  private readonly config: ConsumerConfig
  private readonly coordinator: CoordinatorClient
  private readonly metadata: ClusterMetadata
  private readonly origins: OffsetOrigins
  private readonly client: PollingClient
  private readonly wakeup: Wakeup
  private readonly member: () => { readonly memberId: string | null; readonly memberEpoch: number }
  private readonly onError: (error: string) => void
  private readonly backoff: Backoff
  private isInFlight = false
  private failures = 0
  private nextFetchAt: Micros = 0
  /** The partitions whose first positions are being fetched, and the deadline of the retries for them. */
  private pending: { readonly key: string; readonly deadline: Micros } | undefined = undefined

  /** `member`: identity that a KIP-848 member sends with the request; null and -1 for all other consumers. */
  constructor(
    { env, config, metadata, client, wakeup, onError }: ConsumerContext,
    coordinator: CoordinatorClient,
    origins: OffsetOrigins,
    member: () => { readonly memberId: string | null; readonly memberEpoch: number },
  ) {
    this.env = env
    this.config = config
    this.coordinator = coordinator
    this.metadata = metadata
    this.origins = origins
    this.client = client
    this.wakeup = wakeup
    this.member = member
    this.onError = onError
    this.backoff = new Backoff(env, 'offset-fetch-backoff', config.retryBackoffMs, config.retryBackoffMaxMs)
  }

  /** Sets the positions of new partitions to their committed offsets. Returns when to call it again at the latest. */
  initialize(states: ReadonlyMap<string, FetchState>): Micros {
    const initializing = [...states.values()].filter(
      state => state.shouldInitialize && state.awaitsCommitted && this.origins.mayFetchOffset(state.topic),
    )
    if (initializing.length === 0 || this.isInFlight) return Infinity
    if (this.coordinator.node === undefined) return this.coordinator.find()
    if (this.env.now() < this.nextFetchAt) return this.nextFetchAt
    const key = initializing.map(state => state.key).join()
    if (this.pending?.key !== key)
      this.pending = { key, deadline: this.env.now() + msToUs(this.config.defaultApiTimeoutMs) }
    const { deadline } = this.pending
    this.isInFlight = true
    const topicIds = initializing.map(({ topic }) => this.metadata.topicId(topic))
    this.fetch(initializing, fetched => {
      this.isInFlight = false
      const offsets = fetched.ok ? fetched.offsets : this.retryInitializing(fetched, deadline)
      if (offsets === undefined) return
      this.failures = 0
      this.pending = undefined
      for (const [index, state] of initializing.entries())
        if (states.get(state.key) === state && state.shouldInitialize)
          this.startAt(state, offsets.get(state.key), topicIds[index]!)
    })
    return Infinity
  }

  /** Schedules the next attempt, or returns the partial result if there is no time for one. */
  private retryInitializing(failed: FailedFetch, deadline: Micros): Offsets | undefined {
    const retryAt = this.env.now() + this.backoff.delay(this.failures++, 'initialize')
    if (!this.mayRetry(failed)) this.onError(errorName(failed.errorCode))
    else if (retryAt >= deadline) {
      if (failed.partial !== undefined) return failed.partial
      this.pending = undefined
    }
    this.nextFetchAt = retryAt
    return undefined
  }

  private startAt(state: FetchState, committed: CommittedOffset | null | undefined, topicId: string): void {
    state.awaitsCommitted = false
    // Without a committed offset, auto.offset.reset decides (PositionResolver).
    if (committed === undefined || committed === null || this.origins.isOfOtherTopic(committed.metadata, topicId))
      return
    this.origins.startsAt({ topic: state.topic, partition: state.partition, offset: committed.offset }, topicId)
    if (committed.leaderEpoch >= 0)
      this.metadata.observeLeaderEpoch(state.topic, state.partition, committed.leaderEpoch)
    state.seekUnvalidated({
      offset: committed.offset,
      offsetEpoch: committed.leaderEpoch,
      leader: this.metadata.currentLeader(state.topic, state.partition),
    })
  }

  /** After STALE_MEMBER_EPOCH a heartbeat will bring the new epoch, unless the membership has ended. */
  private mayRetry({ errorCode, partial }: FailedFetch): boolean {
    if (partial !== undefined) return this.config.groupProtocol === 'consumer'
    return isRetriable(errorCode) || (errorCode === ErrorCode.STALE_MEMBER_EPOCH && this.member().memberEpoch > 0)
  }

  /** @throws ApiError REQUEST_TIMED_OUT at `deadline`, or the coordinator's error if it is not retriable */
  *committed(partitions: readonly TopicPartition[], deadline: Micros): Task<Offsets> {
    for (let failures = 0; ; failures++) {
      let fetched: FetchedOffsets | undefined
      let isSent = false
      while (fetched === undefined) {
        let next = Infinity
        if (!isSent && this.coordinator.node === undefined) next = this.coordinator.find()
        else if (!isSent) {
          isSent = true
          this.fetch(partitions, result => {
            fetched = result
          })
        }
        if (this.env.now() >= deadline) throw new ApiError(ErrorCode.REQUEST_TIMED_OUT)
        yield* this.wakeup.waitUntil(Math.min(deadline, next))
        this.client.poll()
      }
      const outcome: FetchedOffsets = fetched
      if (outcome.ok) return outcome.offsets
      if (!this.mayRetry(outcome)) throw new ApiError(outcome.errorCode)
      const delay = Math.min(this.backoff.delay(failures, 'committed'), deadline - this.env.now())
      if (outcome.partial !== undefined && this.env.now() + delay >= deadline) return outcome.partial
      if (delay <= 0) throw new ApiError(ErrorCode.REQUEST_TIMED_OUT)
      yield* this.env.sleep(delay).wait()
    }
  }

  private fetch(partitions: readonly TopicPartition[], onFetched: (fetched: FetchedOffsets) => void): void {
    const node = this.coordinator.node!
    const { groupId } = this.coordinator
    const topics = byTopic(partitions, ({ partition }) => partition).map(([name, partitionIndexes]) => ({
      name,
      topicId: this.metadata.topicId(name),
      partitionIndexes,
    }))
    const names = new Map(topics.map(({ name, topicId }) => [topicId, name]))
    const request = { groupId, requireStable: true, topics, groups: [{ groupId, ...this.member(), topics }] }
    this.client.sendToCoordinator(
      node,
      ApiKey.OffsetFetch,
      request,
      result => {
        const fetched = fetchedOffsetsOf(result, names)
        if (
          !result.ok ||
          (!fetched.ok &&
            (fetched.errorCode === ErrorCode.NOT_COORDINATOR ||
              fetched.errorCode === ErrorCode.COORDINATOR_NOT_AVAILABLE))
        ) {
          this.coordinator.lost(node)
        }
        if (fetched.ok && partitions.some(partition => !fetched.offsets.has(nameOf(partition))))
          return onFetched({ ok: false, errorCode: ErrorCode.UNKNOWN_SERVER_ERROR })
        onFetched(fetched)
      },
      this.origins.versionFor(topics),
    )
  }
}

function fetchedOffsetsOf(result: RpcResult<OffsetFetchResponse>, names: ReadonlyMap<string, string>): FetchedOffsets {
  if (!result.ok) return { ok: false, errorCode: failureCode(result) }
  const response = result.body
  // Before version 8 (KIP-709) a response describes a single group and has no `groups`.
  const group = response.groups[0] ?? {
    errorCode: response.errorCode,
    topics: response.topics.map(topic => ({ ...topic, topicId: ZERO_UUID })),
  }
  if (group.errorCode !== ErrorCode.NONE) return { ok: false, errorCode: group.errorCode }
  const offsets = new Map<string, CommittedOffset | null>()
  let unstable = false
  let unknownTopic: number | undefined
  for (const topic of group.topics) {
    const name = topic.name === '' ? (names.get(topic.topicId) ?? '') : topic.name
    for (const { partitionIndex, committedOffset, committedLeaderEpoch, metadata, errorCode } of topic.partitions) {
      if (errorCode === ErrorCode.UNSTABLE_OFFSET_COMMIT) unstable = true
      else if (errorCode === ErrorCode.UNKNOWN_TOPIC_ID || errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
        unknownTopic = errorCode
      else if (errorCode !== ErrorCode.NONE) return { ok: false, errorCode }
      offsets.set(
        partitionName(name, partitionIndex),
        committedOffset < 0 || errorCode !== ErrorCode.NONE
          ? null
          : { offset: committedOffset, leaderEpoch: committedLeaderEpoch, metadata: metadata ?? '' },
      )
    }
  }
  if (unstable) return { ok: false, errorCode: ErrorCode.UNSTABLE_OFFSET_COMMIT }
  return unknownTopic === undefined ? { ok: true, offsets } : { ok: false, errorCode: unknownTopic, partial: offsets }
}
