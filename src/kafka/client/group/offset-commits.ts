/**
 * Commits of a consumer (ConsumerCoordinator#sendOffsetCommitRequest, CommitRequestManager): commitAsync tries once,
 * commitSync retries. The KIP-848 consumer uses topic ids when all are known (OffsetCommit 10), the classic one names.
 *
 * Unlike Kafka, a commit that waits for the coordinator keeps waiting when a lookup fails.
 */
import type { Micros } from '../../../base/time.ts'
import type { Task } from '../../../base/task.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { ApiKey } from '../../protocol/api-keys.ts'
import { ErrorCode, errorName } from '../../protocol/errors.ts'
import type { OffsetCommitResponse } from '../../protocol/generated/types.ts'
import type { RpcResult } from '../../rpc/rpc-client.ts'
import { Backoff } from '../backoff.ts'
import type { BrokerNode } from '../cluster-metadata.ts'
import type { ConsumerContext } from '../consumer-context.ts'
import type { PollingClient } from '../polling-client.ts'
import { byTopic } from '../topic-partition.ts'
import type { Wakeup } from '../wakeup.ts'
import type { CoordinatorClient } from './group-coordinator.ts'
import type { GroupMembership } from './group-membership.ts'
import type { GroupMetadata, OffsetToCommit } from './group-metadata.ts'
import type { OffsetOrigins } from './offset-origins.ts'

export type CommitOutcome =
  | { readonly ok: true }
  | {
      readonly ok: false
      /** Kafka's name, COMMIT_FAILED, DISCONNECTED or TIMEOUT. */
      readonly error: string
      readonly isRetriable: boolean
      /** Certainly not committed. */
      readonly definite: boolean
    }

const COMMITTED: CommitOutcome = Object.freeze({ ok: true })
/** Identity of a consumer that commits without being a member (Generation.NO_GENERATION). */
export function noMember(groupId: string): GroupMetadata {
  return { groupId, generationId: -1, memberId: '', groupInstanceId: null }
}

export class OffsetCommits {
  private readonly env: Env
  private readonly coordinator: CoordinatorClient
  private readonly origins: OffsetOrigins
  private readonly client: PollingClient
  private readonly wakeup: Wakeup
  private readonly membership: () => GroupMembership | undefined
  private readonly backoff: Backoff
  private waiting: {
    readonly offsets: readonly OffsetToCommit[]
    readonly onDone: (outcome: CommitOutcome) => void
  }[] = []
  private inFlight = 0

  /** `membership`: undefined while the application assigns partitions itself. */
  constructor(
    { env, config, client, wakeup }: ConsumerContext,
    coordinator: CoordinatorClient,
    origins: OffsetOrigins,
    membership: () => GroupMembership | undefined,
  ) {
    this.env = env
    this.coordinator = coordinator
    this.origins = origins
    this.client = client
    this.wakeup = wakeup
    this.membership = membership
    this.backoff = new Backoff(env, 'commit-backoff', config.retryBackoffMs, config.retryBackoffMaxMs)
  }

  /** True while a commit has no outcome yet. */
  get hasPending(): boolean {
    return this.inFlight > 0 || this.waiting.length > 0
  }

  /**
   * Tries once to commit, as soon as the coordinator is known. `onDone` runs when the response is processed, in a later
   * call of the consumer. Without offsets, or if the member may not commit now, it runs without a request.
   */
  commitAsync(offsets: readonly OffsetToCommit[], onDone: (outcome: CommitOutcome) => void): void {
    if (offsets.length === 0) return onDone(COMMITTED)
    this.waiting.push({ offsets, onDone })
    this.sendWaiting()
  }

  /** Sends the commits that waited for the coordinator. Returns when to call again; Infinity: at a wake-up. */
  sendWaiting(): Micros {
    if (this.waiting.length === 0) return Infinity
    if (this.coordinator.node === undefined) return this.coordinator.find()
    const waiting = this.waiting
    this.waiting = []
    for (const { offsets, onDone } of waiting) this.send(offsets, onDone)
    return Infinity
  }

  /** Retries until the commit succeeds, fails permanently, or `deadline`. */
  *commitSync(offsets: readonly OffsetToCommit[], deadline: Micros): Task<CommitOutcome> {
    let mayHaveHappened = false
    for (let failures = 0; ; failures++) {
      let outcome: CommitOutcome | undefined
      this.commitAsync(offsets, done => {
        outcome = done
      })
      let next = this.sendWaiting()
      while (outcome === undefined) {
        if (this.env.now() >= deadline) return { ok: false, error: 'TIMEOUT', isRetriable: true, definite: false }
        yield* this.wakeup.waitUntil(Math.min(deadline, next))
        this.client.poll()
        next = this.sendWaiting()
      }
      if (outcome.ok) return outcome
      if (!outcome.definite) mayHaveHappened = true
      if (!outcome.isRetriable) {
        const error = outcome.error === 'STALE_MEMBER_EPOCH' ? 'COMMIT_FAILED' : outcome.error
        return { ...outcome, error, definite: !mayHaveHappened }
      }
      const delay = Math.min(this.backoff.delay(failures, 'sync'), deadline - this.env.now())
      if (delay <= 0) return { ...outcome, error: 'TIMEOUT', definite: !mayHaveHappened }
      yield* this.env.sleep(delay).wait()
    }
  }

  private send(offsets: readonly OffsetToCommit[], onDone: (outcome: CommitOutcome) => void): void {
    const node = this.coordinator.node!
    const membership = this.membership()
    const sender = membership?.commitIdentity() ?? noMember(this.coordinator.groupId)
    if ('error' in sender) return onDone({ ok: false, error: sender.error, isRetriable: false, definite: true })
    const topics = byTopic(offsets, ({ topic, partition, offset, leaderEpoch = -1, metadata = '' }) => ({
      partitionIndex: partition,
      committedOffset: offset,
      committedLeaderEpoch: leaderEpoch,
      committedMetadata: this.origins.committedMetadata(topic, metadata),
    })).map(([name, partitions]) => ({ name, topicId: this.origins.committedId(name), partitions }))
    const { groupId, generationId, memberId, groupInstanceId } = sender
    const request = { groupId, generationIdOrMemberEpoch: generationId, memberId, groupInstanceId, topics }
    this.origins.commits(offsets)
    this.inFlight++
    this.client.sendToCoordinator(
      node,
      ApiKey.OffsetCommit,
      request,
      result => {
        this.inFlight--
        onDone(this.outcomeOf(node, membership, sender, offsets, result))
      },
      this.origins.versionFor(topics),
    )
  }

  private outcomeOf(
    node: BrokerNode,
    membership: GroupMembership | undefined,
    sender: GroupMetadata,
    offsets: readonly OffsetToCommit[],
    result: RpcResult<OffsetCommitResponse>,
  ): CommitOutcome {
    if (!result.ok) {
      this.coordinator.lost(node)
      const error =
        result.reason === 'timeout'
          ? 'TIMEOUT'
          : result.reason === 'disconnected'
            ? 'DISCONNECTED'
            : 'UNSUPPORTED_VERSION'
      return { ok: false, error, isRetriable: result.reason !== 'unsupported-version', definite: !result.sent }
    }
    // As in Kafka the first error is the outcome; partitions before it may have been committed.
    let committedBefore = false
    for (const { partitions } of result.body.topics) {
      for (const { errorCode } of partitions) {
        if (errorCode === ErrorCode.NONE) committedBefore = true
        else return this.rejectedOutcome(errorCode, node, membership, sender, committedBefore)
      }
    }
    const { groupId, memberId, generationId } = sender
    this.env.observe({
      kind: 'client-committed',
      groupId,
      memberId,
      generationId,
      offsets: offsets.map(({ topic, partition, offset }) => ({ topic, partition, offset })),
    })
    return COMMITTED
  }

  private rejectedOutcome(
    errorCode: number,
    node: BrokerNode,
    membership: GroupMembership | undefined,
    sender: GroupMetadata,
    committedBefore: boolean,
  ): CommitOutcome {
    const error = errorName(errorCode)
    switch (errorCode) {
      case ErrorCode.COORDINATOR_LOAD_IN_PROGRESS:
      case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
      case ErrorCode.UNKNOWN_TOPIC_ID:
        return { ok: false, error, isRetriable: true, definite: !committedBefore }
      case ErrorCode.COORDINATOR_NOT_AVAILABLE:
      case ErrorCode.NOT_COORDINATOR:
      case ErrorCode.REQUEST_TIMED_OUT:
        // A coordinator may return these errors after it has written the commit.
        this.coordinator.lost(node)
        return { ok: false, error, isRetriable: true, definite: false }
      case ErrorCode.STALE_MEMBER_EPOCH:
      case ErrorCode.FENCED_INSTANCE_ID:
      case ErrorCode.REBALANCE_IN_PROGRESS:
      case ErrorCode.UNKNOWN_MEMBER_ID:
      case ErrorCode.ILLEGAL_GENERATION:
        return {
          ok: false,
          error: membership?.commitRejected(errorCode, sender) ?? error,
          isRetriable: false,
          definite: !committedBefore,
        }
      default:
        return {
          ok: false,
          error,
          isRetriable: false,
          definite: errorCode !== ErrorCode.UNKNOWN_SERVER_ERROR && !committedBefore,
        }
    }
  }
}
