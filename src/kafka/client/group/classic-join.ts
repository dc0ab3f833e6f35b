/**
 * One attempt to join a classic group: JoinGroup, the assignment if this member is the leader, SyncGroup
 * (JoinGroupResponseHandler, SyncGroupResponseHandler, ConsumerCoordinator#onLeaderElected). It ends with an
 * assignment or an error, and the member decides how to continue.
 *
 * As in Kafka the leader waits for metadata of every topic of the group, so that its assignment uses fresh metadata.
 */
import { ApiKey } from '../../protocol/api-keys.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { JoinGroupResponse, SyncGroupResponse } from '../../protocol/generated/types.ts'
import { failureCode } from '../../rpc/failure-code.ts'
import type { RpcResult } from '../../rpc/rpc-client.ts'
import type { AssignableMember } from '../assignors/assignor.ts'
import type { BrokerNode } from '../cluster-metadata.ts'
import { nameOf } from '../topic-partition.ts'
import type { ClassicMembership } from './classic-member.ts'
import { decodeSubscription, encodeAssignment, encodeSubscription } from '../../protocol/consumer-protocol.ts'
import type { Generation } from './generation.ts'
import { forcedStall } from '../../../simulator/api/force.ts'
import type { Task } from '../../../base/task.ts'

export type JoinOutcome =
  | { readonly ok: true; readonly assignment: Uint8Array }
  | { readonly ok: false; readonly errorCode: number }

type Assignments = readonly { readonly memberId: string; readonly assignment: Uint8Array }[]

const PROTOCOL_TYPE = 'consumer'
/**
 * The coordinator responds to JoinGroup when all members have joined, or when max.poll.interval.ms is over. The request
 * waits this much longer for the response (AbstractCoordinator.JOIN_GROUP_TIMEOUT_LAPSE).
 */
const JOIN_LAPSE_MS = 5_000

export class ClassicJoin {
  outcome: JoinOutcome | undefined = undefined
  private readonly member: ClassicMembership
  private readonly node: BrokerNode
  /** Set while this member is the group's leader and has not computed the assignment yet. */
  private leaderResponse: JoinGroupResponse | undefined = undefined

  constructor(member: ClassicMembership, node: BrokerNode) {
    this.member = member
    this.node = node
    const {
      context: {
        client,
        config,
        requests,
        coordinator: { groupId },
      },
      generation,
    } = member
    const request = {
      groupId,
      sessionTimeoutMs: config.sessionTimeoutMs,
      rebalanceTimeoutMs: config.maxPollIntervalMs,
      memberId: generation.memberId,
      groupInstanceId: config.groupInstanceId,
      protocolType: PROTOCOL_TYPE,
      protocols: this.protocols(),
      reason: null,
    }
    const timeoutMs = Math.max(config.requestTimeoutMs, config.maxPollIntervalMs + JOIN_LAPSE_MS)
    const handle = requests.reported<JoinGroupResponse>('join-group', generation.generationId, result =>
      this.handleJoinGroup(generation, result),
    )
    client.sendToCoordinator(node, ApiKey.JoinGroup, request, handle, { timeoutMs })
  }

  /** On the group's leader, computes the assignment once the metadata covers the topics of all members. */
  assignAsLeader(): void {
    const { leaderResponse, member } = this
    if (leaderResponse === undefined || !member.topics.hasGroupMetadata) return
    this.leaderResponse = undefined
    if (leaderResponse.skipAssignment) {
      // A static leader has restarted: all members keep their partitions. The call notes the partition counts, so
      // that the leader rejoins when they change.
      member.topics.countsForAssignment()
      return this.sync([])
    }
    const assignor = member.assignors.find(({ name }) => name === leaderResponse.protocolName)
    if (assignor === undefined) return this.end(ErrorCode.INCONSISTENT_GROUP_PROTOCOL)
    const counts = member.topics.countsForAssignment()
    const members = membersOf(leaderResponse)
    const shares = assignor.assign(counts, members)
    member.context.env.observe({
      kind: 'assignment-computed',
      groupId: member.context.coordinator.groupId,
      assignor: assignor.name,
      partitionCounts: [...counts],
      members: members.map(({ memberId, topics }) => ({
        memberId,
        topics,
        partitions: (shares.get(memberId) ?? []).map(({ topic, partition }) => [topic, partition]),
      })),
      owned: members.flatMap(({ ownedPartitions }) => ownedPartitions.map(nameOf)),
    })
    this.sync([...shares].map(([memberId, partitions]) => ({ memberId, assignment: encodeAssignment(partitions) })))
  }

  private protocols(): { readonly name: string; readonly metadata: Uint8Array }[] {
    const {
      assignors,
      context: { assignment, config },
      generation,
      topics,
    } = this.member
    const wanted = topics.joining()
    const { lastAssignment } = topics
    return assignors.map(({ name, userData }) => ({
      name,
      metadata: encodeSubscription({
        topics: wanted,
        userData: userData?.(lastAssignment.partitions, lastAssignment.generationId) ?? null,
        ownedPartitions: assignment.partitions,
        generationId: generation.generationId,
        rackId: config.clientRack,
      }),
    }))
  }

  private handleJoinGroup(sent: Generation, result: RpcResult<JoinGroupResponse>): void {
    const { member } = this
    if (!result.ok) return this.failWithoutResponse(result)
    const response = result.body
    switch (response.errorCode) {
      case ErrorCode.NONE: {
        // The member has left or was fenced while JoinGroup was in flight.
        if (member.state !== 'preparing') return this.end(ErrorCode.REBALANCE_IN_PROGRESS)
        member.state = 'completing'
        member.generation = {
          generationId: response.generationId,
          memberId: response.memberId,
          protocolName: response.protocolName,
        }
        member.heartbeat.enable()
        if (response.leader !== response.memberId) return this.sync([])
        this.leaderResponse = response
        member.topics.watch([...new Set(membersOf(response).flatMap(({ topics }) => topics))])
        return this.assignAsLeader()
      }
      case ErrorCode.MEMBER_ID_REQUIRED:
        member.generation = { generationId: -1, memberId: response.memberId, protocolName: null }
        return this.end(response.errorCode)
      case ErrorCode.UNKNOWN_MEMBER_ID:
        // `true`: drops the member id, too, because the coordinator does not know it.
        if (member.isGeneration(sent)) member.reset(true)
        return this.end(response.errorCode)
      default:
        return this.fail(response.errorCode)
    }
  }

  private sync(assignments: Assignments): void {
    const { env, config } = this.member.context
    const stall = forcedStall(env, 'slow-rebalance', 'SyncGroup', config.maxPollIntervalMs)
    if (stall === undefined) this.sendSyncGroup(assignments)
    else env.spawn('late-sync-group', this.syncAfter(stall, assignments))
  }

  /** The Java client handles JoinGroup and queues SyncGroup under the lock that heartbeats need, so they wait too. */
  private *syncAfter(stall: Task<void>, assignments: Assignments): Task<void> {
    yield* this.member.heartbeat.blockDuring(stall)
    if (this.member.state === 'completing') this.sendSyncGroup(assignments)
    else this.end(ErrorCode.REBALANCE_IN_PROGRESS)
    this.member.context.wakeup.wake()
  }

  private sendSyncGroup(assignments: Assignments): void {
    const {
      context: { client, config, coordinator, requests },
      generation,
    } = this.member
    if (coordinator.node !== this.node) return this.end(ErrorCode.COORDINATOR_NOT_AVAILABLE)
    const request = {
      groupId: coordinator.groupId,
      generationId: generation.generationId,
      memberId: generation.memberId,
      groupInstanceId: config.groupInstanceId,
      protocolType: PROTOCOL_TYPE,
      protocolName: generation.protocolName,
      assignments,
    }
    const handle = requests.reported<SyncGroupResponse>('sync-group', generation.generationId, result =>
      this.handleSyncGroup(generation, result),
    )
    client.sendToCoordinator(this.node, ApiKey.SyncGroup, request, handle)
  }

  private handleSyncGroup(sent: Generation, result: RpcResult<SyncGroupResponse>): void {
    const { member } = this
    if (!result.ok) return this.failWithoutResponse(result)
    const { errorCode, assignment } = result.body
    if (errorCode === ErrorCode.NONE) {
      // The heartbeat dropped the membership while SyncGroup was in flight.
      if (member.generation.protocolName === null || member.state !== 'completing')
        return this.end(ErrorCode.ILLEGAL_GENERATION)
      member.stabilize()
      this.outcome = { ok: true, assignment }
      return
    }
    if (
      (errorCode === ErrorCode.UNKNOWN_MEMBER_ID || errorCode === ErrorCode.ILLEGAL_GENERATION) &&
      member.isGeneration(sent)
    ) {
      // After ILLEGAL_GENERATION the member keeps its id, which the coordinator still knows.
      member.reset(errorCode !== ErrorCode.ILLEGAL_GENERATION)
    }
    this.fail(errorCode)
  }

  private fail(errorCode: number): void {
    if (errorCode === ErrorCode.COORDINATOR_NOT_AVAILABLE || errorCode === ErrorCode.NOT_COORDINATOR)
      this.member.context.coordinator.lost(this.node)
    this.end(errorCode)
  }

  private failWithoutResponse(result: RpcResult & { readonly ok: false }): void {
    this.member.context.coordinator.lost(this.node)
    this.end(failureCode(result))
  }

  private end(errorCode: number): void {
    this.outcome = { ok: false, errorCode }
  }
}

function membersOf(response: JoinGroupResponse): AssignableMember[] {
  return response.members.map(({ memberId, groupInstanceId, metadata }) => ({
    memberId,
    groupInstanceId,
    ...decodeSubscription(metadata),
  }))
}
