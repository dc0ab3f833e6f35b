/**
 * The heartbeat thread of a classic member (AbstractCoordinator.HeartbeatThread). It keeps the session alive while the
 * application works, and looks for a lost coordinator. When the application has not polled for max.poll.interval.ms,
 * the thread drops the membership and sends LeaveGroup, so that other members get the partitions. A static member sends
 * none: its partitions wait for its return until the session expires.
 *
 * The thread sleeps while the consumer is no member; joining wakes the thread.
 */
import { msToUs } from '../../../base/time.ts'
import type { Task } from '../../../base/task.ts'
import { ApiKey } from '../../protocol/api-keys.ts'
import { ErrorCode, errorName } from '../../protocol/errors.ts'
import type { HeartbeatResponse } from '../../protocol/generated/types.ts'
import type { RpcResult } from '../../rpc/rpc-client.ts'
import type { BrokerNode } from '../cluster-metadata.ts'
import { PollingClient } from '../polling-client.ts'
import { Wakeup } from '../wakeup.ts'
import type { ClassicMembership } from './classic-member.ts'
import type { Generation } from './generation.ts'
import { HeartbeatTimer } from './heartbeat-timer.ts'

export class ClassicHeartbeat {
  readonly timer: HeartbeatTimer
  private readonly member: ClassicMembership
  private readonly wakeup: Wakeup
  private readonly client: PollingClient
  private isEnabled = false
  private isBlocked = false
  private isStarted = false
  private isClosed = false

  constructor(member: ClassicMembership) {
    const { env, config, coordinatorRpc } = member.context
    this.member = member
    this.timer = new HeartbeatTimer(env, config)
    this.wakeup = new Wakeup(env)
    this.client = new PollingClient(coordinatorRpc, this.wakeup)
  }

  /** The member has joined: its session must be kept alive from now on. */
  enable(): void {
    this.isEnabled = true
    this.timer.reset()
    if (!this.isStarted) {
      this.isStarted = true
      this.member.context.env.spawn('consumer-heartbeat', this.run())
    } else this.wakeup.wake()
  }

  /** Runs a task during which the thread sends nothing. Its timers go on, so the session may expire. */
  *blockDuring(task: Task<void>): Task<void> {
    this.isBlocked = true
    yield* task
    this.isBlocked = false
    this.wakeup.wake()
  }

  /** Called at every poll of the application. */
  polled(): void {
    this.timer.polled()
  }

  close(): void {
    this.isClosed = true
    this.wakeup.wake()
  }

  private *run(): Task<void> {
    const { member, timer } = this
    const { env, config, coordinator } = member.context
    while (!this.isClosed) {
      this.client.poll()
      if (member.state === 'unjoined' || member.state === 'preparing') this.isEnabled = false
      const now = env.now()
      const { node } = coordinator
      if (!this.isEnabled || this.isBlocked) yield* this.wakeup.waitUntil(Infinity)
      else if (node === undefined) {
        coordinator.find()
        yield* this.wakeup.waitUntil(now + msToUs(config.retryBackoffMs))
      } else if (now >= timer.sessionEndsAt) {
        env.observe({ kind: 'mark', name: 'consumer-session-without-answer' })
        coordinator.lost(node)
      } else if (now >= timer.pollEndsAt) {
        env.observe({ kind: 'mark', name: 'consumer-left-for-slow-poll' })
        member.sendLeave('consumer poll timeout has expired.')
      } else if (now < timer.dueAt)
        yield* this.wakeup.waitUntil(Math.min(timer.dueAt, timer.sessionEndsAt, timer.pollEndsAt))
      else {
        this.send(node)
        yield* env.pause('consumer-heartbeat')
      }
    }
  }

  private send(node: BrokerNode): void {
    const {
      context: {
        config,
        requests,
        coordinator: { groupId },
      },
      generation,
    } = this.member
    const { generationId, memberId } = generation
    this.timer.sent()
    this.client.sendToCoordinator(
      node,
      ApiKey.Heartbeat,
      { groupId, generationId, memberId, groupInstanceId: config.groupInstanceId },
      requests.reported('heartbeat', generationId, result => this.handleResponse(node, generation, result)),
    )
  }

  private handleResponse(node: BrokerNode, sent: Generation, result: RpcResult<HeartbeatResponse>): void {
    const { member, timer } = this
    const { coordinator, wakeup } = member.context
    const errorCode = result.ok ? result.body.errorCode : ErrorCode.NETWORK_EXCEPTION
    switch (errorCode) {
      case ErrorCode.NONE:
        return timer.received()
      case ErrorCode.REBALANCE_IN_PROGRESS:
        // The coordinator got the heartbeat, so it has extended the session.
        timer.received()
        if (member.state !== 'stable') return
        member.requestRejoin()
        return wakeup.wake()
      case ErrorCode.COORDINATOR_NOT_AVAILABLE:
      case ErrorCode.NOT_COORDINATOR:
      case ErrorCode.NETWORK_EXCEPTION:
        coordinator.lost(node)
        return timer.failed()
      case ErrorCode.ILLEGAL_GENERATION:
      case ErrorCode.UNKNOWN_MEMBER_ID:
      case ErrorCode.FENCED_INSTANCE_ID:
        // Ignore an error about an earlier generation.
        if (!member.isGeneration(sent)) return timer.received()
        // After ILLEGAL_GENERATION the member keeps its id: the coordinator still knows it.
        member.reset(errorCode !== ErrorCode.ILLEGAL_GENERATION)
        if (errorCode === ErrorCode.FENCED_INSTANCE_ID) member.fail(errorName(errorCode))
        else timer.failed()
        return wakeup.wake()
      default:
        return timer.failed()
    }
  }
}
