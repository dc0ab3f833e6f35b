/**
 * Heartbeats of a KIP-848 member. The heartbeat request joins, keeps the session, acknowledges assignments and leaves
 * (ConsumerHeartbeatRequestManager, AbstractHeartbeatRequestManager). At most one is in flight, besides the heartbeat
 * that leaves. The coordinator sets the interval; a member with news for the coordinator does not wait for it.
 *
 * Fields that have not changed since the last heartbeat are left out (null). A heartbeat that joins has all fields, and
 * so has a heartbeat after a failure, except rack and assignor.
 */
import { msToUs } from '../../../base/time.ts'
import type { Micros } from '../../../base/time.ts'
import type { Task } from '../../../base/task.ts'
import { ApiKey } from '../../protocol/api-keys.ts'
import { ErrorCode, errorName, isRetriable } from '../../protocol/errors.ts'
import type { ConsumerGroupHeartbeatResponse } from '../../protocol/generated/types.ts'
import { failureCode } from '../../rpc/failure-code.ts'
import type { RpcResult } from '../../rpc/rpc-client.ts'
import { Backoff } from '../backoff.ts'
import type { BrokerNode } from '../cluster-metadata.ts'
import { PollingClient } from '../polling-client.ts'
import { Wakeup } from '../wakeup.ts'
import type { ConsumerMembership } from './consumer-member.ts'

/** Field values of the last heartbeat; undefined where the coordinator may not have them. */
interface SentFields {
  topics: string | undefined
  regex: string | undefined
  owned: string | undefined
  /**
   * Rebalance timeout. It never changes, so only requests with all fields include it. The coordinator responds to such
   * a request with the assignment, in case an earlier response was lost.
   */
  timeout: string | undefined
}

export class ConsumerHeartbeat {
  private readonly member: ConsumerMembership
  private readonly wakeup: Wakeup
  private readonly client: PollingClient
  private readonly backoff: Backoff
  private isStarted = false
  private isClosed = false
  private isInFlight = false
  private failures = 0
  private nextAt: Micros = 0
  private intervalMs = 0
  private pollEndsAt: Micros = 0
  private sent: SentFields = { topics: undefined, regex: undefined, owned: undefined, timeout: undefined }

  constructor(member: ConsumerMembership) {
    const { env, config, coordinatorRpc } = member.context
    this.member = member
    this.wakeup = new Wakeup(env)
    this.client = new PollingClient(coordinatorRpc, this.wakeup)
    this.backoff = new Backoff(env, 'heartbeat-backoff', config.retryBackoffMs, config.retryBackoffMaxMs)
  }

  /** Called at each poll of the application, which must follow within max.poll.interval.ms. */
  polled(): void {
    const { env, config } = this.member.context
    this.pollEndsAt = env.now() + msToUs(config.maxPollIntervalMs)
  }

  /** Starts the heartbeats, or checks at once whether a heartbeat is due. */
  wake(): void {
    if (!this.isStarted) {
      this.isStarted = true
      this.member.context.env.spawn('consumer-heartbeat', this.run())
    } else this.wakeup.wake()
  }

  /**
   * Sends the heartbeat that leaves the group. `isDone` becomes true with the response or a failure; without a known
   * coordinator nothing is sent, and it is true at once.
   */
  leave(): { isDone: boolean } {
    const {
      context: { coordinator, wakeup },
    } = this.member
    const left = { isDone: coordinator.node === undefined }
    if (coordinator.node !== undefined) {
      this.send(coordinator.node, () => {
        left.isDone = true
        wakeup.wake()
      })
    }
    return left
  }

  close(): void {
    this.isClosed = true
    this.wakeup.wake()
  }

  private *run(): Task<void> {
    const { member } = this
    const { env, config, coordinator, wakeup } = member.context
    while (!this.isClosed) {
      this.client.poll()
      const now = env.now()
      const { node } = coordinator
      if (!member.heartbeats) yield* this.wakeup.waitUntil(Infinity)
      else if (node === undefined) {
        coordinator.find()
        yield* this.wakeup.waitUntil(now + msToUs(config.retryBackoffMs))
      } else if (now >= this.pollEndsAt) {
        env.observe({ kind: 'mark', name: 'consumer-left-for-slow-poll' })
        member.becomeStale()
        this.leave()
        wakeup.wake()
      } else {
        const due = member.hasNews && this.failures === 0 ? 0 : this.nextAt
        if (this.isInFlight || now < due)
          yield* this.wakeup.waitUntil(this.isInFlight ? this.pollEndsAt : Math.min(due, this.pollEndsAt))
        else {
          this.beat(node)
          yield* env.pause('consumer-heartbeat')
        }
      }
    }
  }

  private beat(node: BrokerNode): void {
    const { member } = this
    const { env } = member.context
    this.isInFlight = true
    this.nextAt = env.now() + msToUs(this.intervalMs)
    // If the member joins again meanwhile, the response concerns its earlier membership and is ignored.
    const incarnation = member.joins
    this.send(node, result => {
      this.isInFlight = false
      if (incarnation === member.joins) this.handleResponse(node, result)
    })
    member.heartbeatSent()
  }

  private send(node: BrokerNode, handle: (result: RpcResult<ConsumerGroupHeartbeatResponse>) => void): void {
    const { member } = this
    const {
      config,
      coordinator: { groupId },
    } = member.context
    const all = member.memberEpoch === 0
    if (all) this.sent = { topics: undefined, regex: undefined, owned: undefined, timeout: undefined }
    const wanted = member.wanted
    const topics = [...wanted.topics].sort((a, b) => (a < b ? -1 : 1))
    const regex = wanted.pattern === undefined ? undefined : wanted.pattern.source
    const { owned } = member
    const ownedKey = `${owned.localEpoch} ${owned.key}`
    const timeout = String(config.maxPollIntervalMs)
    const isLeaving = member.memberEpoch < 0
    const changed = (key: keyof SentFields, value: string | undefined): boolean =>
      !isLeaving && this.sent[key] !== value
    const request = {
      groupId,
      memberId: member.memberId,
      memberEpoch: member.memberEpoch,
      instanceId: config.groupInstanceId,
      rackId: all ? config.clientRack : null,
      rebalanceTimeoutMs: changed('timeout', timeout) ? config.maxPollIntervalMs : -1,
      subscribedTopicNames: changed('topics', topics.join()) ? topics : null,
      subscribedTopicRegex: changed('regex', regex) ? (regex ?? '') : null,
      serverAssignor: all ? config.groupRemoteAssignor : null,
      topicPartitions: changed('owned', ownedKey) ? member.listOwned() : null,
    }
    if (!isLeaving) this.sent = { topics: topics.join(), regex, owned: ownedKey, timeout }
    const purpose = isLeaving ? 'leave-group' : all ? 'join-group' : 'heartbeat'
    const reported = member.context.requests.reported(purpose, member.memberEpoch, handle, () => !member.isStable)
    this.client.sendToCoordinator(node, ApiKey.ConsumerGroupHeartbeat, request, reported)
  }

  private handleResponse(node: BrokerNode, result: RpcResult<ConsumerGroupHeartbeatResponse>): void {
    const { member } = this
    const { coordinator, env, wakeup } = member.context
    const response = result.ok ? result.body : undefined
    if (response?.errorCode === ErrorCode.NONE) {
      this.failures = 0
      this.intervalMs = response.heartbeatIntervalMs
      this.nextAt = Math.max(env.now(), this.nextAt, env.now() + msToUs(this.intervalMs))
      member.heartbeatSucceeded(response)
      return wakeup.wake()
    }
    const errorCode = result.ok ? result.body.errorCode : failureCode(result)
    // The coordinator may have missed this heartbeat: the next heartbeat repeats what may have changed.
    this.sent = { topics: undefined, regex: undefined, owned: undefined, timeout: undefined }
    this.nextAt = env.now() + this.backoff.delay(this.failures++, 'heartbeat')
    switch (errorCode) {
      case ErrorCode.NOT_COORDINATOR:
      case ErrorCode.COORDINATOR_NOT_AVAILABLE:
      case ErrorCode.NETWORK_EXCEPTION:
        return coordinator.lost(node)
      case ErrorCode.FENCED_MEMBER_EPOCH:
      case ErrorCode.UNKNOWN_MEMBER_ID:
        this.failures = 0
        this.nextAt = 0
        member.becomeFenced()
        return wakeup.wake()
      default:
        if (isRetriable(errorCode)) return
        // UNRELEASED_INSTANCE_ID, too: a static member that restarts within the session of its predecessor fails.
        member.fail(errorName(errorCode))
        return wakeup.wake()
    }
  }
}
