/**
 * A member of a share group and its heartbeats (ShareMembershipManager, ShareHeartbeatRequestManager). The broker
 * assigns partitions, and the member takes them over at once: it has nothing to revoke, and several members may read
 * one partition.
 *
 *   joining -> stable          fenced: everything is forgotten, then joining with epoch 0
 *   leaving, fatal: no heartbeats
 *
 * Unlike Kafka, a member that polls too slowly (max.poll.interval.ms) stays in the group. Other members get its records
 * when the acquisition locks expire.
 */
import { msToUs } from '../../../base/time.ts'
import type { Micros } from '../../../base/time.ts'
import type { Task } from '../../../base/task.ts'
import type { ShareConsumerConfig } from '../../../config/client.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { ApiKey } from '../../protocol/api-keys.ts'
import { ErrorCode, errorName, isRetriable } from '../../protocol/errors.ts'
import type { ShareGroupHeartbeatResponse } from '../../protocol/generated/types.ts'
import { uuidFromDraws } from '../../protocol/uuid.ts'
import { failureCode } from '../../rpc/failure-code.ts'
import type { RpcResult } from '../../rpc/rpc-client.ts'
import { Backoff } from '../backoff.ts'
import type { BrokerRpc } from '../broker-rpc.ts'
import type { BrokerNode, ClusterMetadata } from '../cluster-metadata.ts'
import { CoordinatorClient } from '../group/group-coordinator.ts'
import { PollingClient } from '../polling-client.ts'
import { Wakeup } from '../wakeup.ts'

type State = 'idle' | 'joining' | 'stable' | 'leaving' | 'fatal'

export interface AssignedTopic {
  readonly topicId: string
  readonly partitions: readonly number[]
}

/** Member epoch of the request that leaves the group. */
const LEAVE = -1
/** Members created by each process. The count keeps the ids of two members created at the same moment apart. */
const membersOf = new WeakMap<Env, number>()

export class ShareMembership {
  readonly memberId: string
  assigned: readonly AssignedTopic[] = []
  private readonly env: Env
  private readonly config: ShareConsumerConfig
  private readonly coordinatorRpc: BrokerRpc
  private readonly coordinator: CoordinatorClient
  private readonly onChange: () => void
  private readonly onError: (error: string) => void
  private readonly wakeup: Wakeup
  private readonly client: PollingClient
  private readonly backoff: Backoff
  private state: State = 'idle'
  private memberEpoch = 0
  private topics: readonly string[] = []
  /** Subscription in the last heartbeat; undefined when the coordinator may not have it. */
  private sentTopics: string | undefined = undefined
  private isClosed = false
  private isInFlight = false
  private failures = 0
  private nextAt: Micros = 0

  /** `onChange` runs after each new assignment. */
  constructor(
    env: Env,
    config: ShareConsumerConfig,
    { rpc, coordinatorRpc }: { readonly rpc: BrokerRpc; readonly coordinatorRpc: BrokerRpc },
    metadata: ClusterMetadata,
    o: { readonly onChange: () => void; readonly onError: (error: string) => void },
  ) {
    this.env = env
    this.config = config
    this.coordinatorRpc = coordinatorRpc
    this.onChange = o.onChange
    this.onError = o.onError
    this.wakeup = new Wakeup(env)
    this.client = new PollingClient(coordinatorRpc, this.wakeup)
    this.backoff = new Backoff(env, 'heartbeat-backoff', config.retryBackoffMs, config.retryBackoffMaxMs)
    this.coordinator = new CoordinatorClient({ env, config, rpc, metadata, wakeup: this.wakeup }, config.groupId)
    const count = membersOf.get(env) ?? 0
    membersOf.set(env, count + 1)
    const draw = (part: number): number =>
      env.draw('share-member-id', `${config.groupId} ${env.incarnation} ${env.now()} ${count}`, part)
    this.memberId = uuidFromDraws(draw(0), draw(1), draw(2), draw(3))
  }

  subscribe(topics: readonly string[]): void {
    this.topics = [...new Set(topics)].sort()
    if (this.state === 'idle') {
      this.state = 'joining'
      this.env.spawn('share-heartbeat', this.run())
    }
    this.nextAt = 0
    this.wakeup.wake()
  }

  /** Sends the leave request and waits for the response until `deadline`. */
  *leave(deadline: Micros): Task<void> {
    const { node } = this.coordinator
    const wasMember = this.state === 'stable'
    this.state = 'leaving'
    this.close()
    if (!wasMember || node === undefined) return
    const response = this.coordinatorRpc.send(node.host, node.port, ApiKey.ShareGroupHeartbeat, this.request(LEAVE))
    const arrival = new Wakeup(this.env)
    response.onSettled(() => arrival.wake())
    while (!response.isSettled && this.env.now() < deadline) yield* arrival.waitUntil(deadline)
  }

  close(): void {
    this.isClosed = true
    this.wakeup.wake()
  }

  private *run(): Task<void> {
    const { env, config, coordinator, wakeup } = this
    while (!this.isClosed) {
      this.client.poll()
      if (coordinator.fatalError !== undefined && this.state !== 'fatal') this.fail(coordinator.fatalError)
      const now = env.now()
      if (this.state === 'fatal') return
      if (this.isInFlight || now < this.nextAt) {
        yield* wakeup.waitUntil(this.isInFlight ? Infinity : this.nextAt)
        continue
      }
      const { node } = coordinator
      if (node === undefined) {
        coordinator.find()
        yield* wakeup.waitUntil(now + msToUs(config.retryBackoffMs))
        continue
      }
      this.isInFlight = true
      const { memberEpoch } = this
      this.client.send(node, ApiKey.ShareGroupHeartbeat, this.request(memberEpoch), result => {
        this.isInFlight = false
        if (!this.isClosed) this.handleResponse(node, result)
      })
    }
  }

  /**
   * Only a request that joins contains the rack. The subscription is left out if the coordinator already has it, and
   * when the member leaves.
   */
  private request(memberEpoch: number): object {
    const topics = this.topics.join()
    const isNew = memberEpoch === 0 || (memberEpoch !== LEAVE && this.sentTopics !== topics)
    this.sentTopics = topics
    return {
      groupId: this.config.groupId,
      memberId: this.memberId,
      memberEpoch,
      rackId: memberEpoch === 0 ? this.config.clientRack : null,
      subscribedTopicNames: isNew ? this.topics : null,
    }
  }

  private handleResponse(node: BrokerNode, result: RpcResult<ShareGroupHeartbeatResponse>): void {
    const { env, coordinator } = this
    const response = result.ok ? result.body : undefined
    if (response?.errorCode === ErrorCode.NONE) {
      this.failures = 0
      // A subscription that has changed since the request is sent at once.
      this.nextAt = this.topics.join() === this.sentTopics ? env.now() + msToUs(response.heartbeatIntervalMs) : 0
      this.memberEpoch = response.memberEpoch
      this.state = 'stable'
      if (response.assignment !== null) this.assign(response.assignment.topicPartitions)
      return
    }
    const errorCode = result.ok ? result.body.errorCode : failureCode(result)
    // The coordinator may have missed this heartbeat, so the next heartbeat repeats the subscription.
    this.sentTopics = undefined
    this.nextAt = env.now() + this.backoff.delay(this.failures++, 'heartbeat')
    switch (errorCode) {
      case ErrorCode.NOT_COORDINATOR:
      case ErrorCode.COORDINATOR_NOT_AVAILABLE:
      case ErrorCode.NETWORK_EXCEPTION:
        return coordinator.lost(node)
      case ErrorCode.FENCED_MEMBER_EPOCH:
      case ErrorCode.UNKNOWN_MEMBER_ID:
        env.observe({ kind: 'mark', name: 'share-member-rejoins' })
        this.failures = 0
        this.nextAt = 0
        this.memberEpoch = 0
        this.state = 'joining'
        return this.assign([])
      default:
        if (!isRetriable(errorCode)) this.fail(errorName(errorCode))
    }
  }

  private assign(topics: readonly AssignedTopic[]): void {
    this.assigned = topics
    this.onChange()
  }

  private fail(error: string): void {
    this.state = 'fatal'
    this.assign([])
    this.onError(error)
  }
}
