/**
 * JoinGroup (GroupMetadataManager#classicGroupJoin; KIP-62, KIP-345 static members, KIP-394 member ids, KIP-814).
 *
 * | member    | state               | decision |
 * |-----------|---------------------|----------|
 * | new       | any                 | dynamic member: gets an id to join again with (before version 4: is added) |
 * | new       | any                 | static member: is added, or replaces its old member id |
 * | with id   | any                 | first join with the id that the coordinator gave it: is added |
 * | with id   | PreparingRebalance  | waits for the others |
 * | with id   | CompletingRebalance | unchanged: gets the same generation again; changed: rebalance |
 * | with id   | Stable              | the leader, or changed: rebalance; else gets the same generation again |
 *
 * A member has changed if it sends other protocols, or other metadata for them, than in its last JoinGroup.
 */
import type { Future } from '../../../../base/task.ts'
import { invariant } from '../../../../base/assert.ts'
import { limit } from '../../../../simulator/api/limit.ts'
import { ApiError } from '../../../protocol/api-error.ts'
import { ErrorCode } from '../../../protocol/errors.ts'
import type { JoinGroupRequest } from '../../../protocol/generated/types.ts'
import { checkLateJoin } from '../../late-requests.ts'
import { groupTombstones } from '../consumer/consumer-records.ts'
import type { GroupScope } from '../group-shard.ts'
import type { ClassicGroup } from './classic-group.ts'
import { DECIDED } from './classic-decision.ts'
import type { ClassicDecision } from './classic-decision.ts'
import { ClassicMember } from './classic-member.ts'
import { emptyGroupRecord, groupMetadataRecord } from './classic-records.ts'
import { UNKNOWN_MEMBER } from './messages.ts'
import type { JoinResponse, RequestSender } from './messages.ts'
import {
  maybeCompleteJoin,
  prepareRebalance,
  rebalanceOrCompleteJoin,
  scheduleHeartbeat,
  schedulePendingMember,
} from './rebalance.ts'

/** How long the JoinGroup of a new member may stay parked. The member has no session yet. */
const NEW_MEMBER_JOIN_TIMEOUT_MS = 300_000
const MEMBER_ID_REQUIRED_VERSION = 4
const SKIP_ASSIGNMENT_VERSION = 9

interface Joining {
  readonly scope: GroupScope
  readonly sender: RequestSender
  readonly request: JoinGroupRequest
  readonly response: Future<JoinResponse>
}

export function joinGroup(
  scope: GroupScope,
  sender: RequestSender,
  request: JoinGroupRequest,
  response: Future<JoinResponse>,
): ClassicDecision {
  const { groupId, memberId } = request
  const joining: Joining = { scope, sender, request, response }
  const refuse = (errorCode: number, as = memberId): ClassicDecision => {
    response.complete({ errorCode, memberId: as })
    return DECIDED
  }
  const existing = scope.state.consumerGroup(groupId)
  if (scope.state.shareGroup(groupId) !== undefined)
    return refuse(ErrorCode.INCONSISTENT_GROUP_PROTOCOL, UNKNOWN_MEMBER)
  if (existing !== undefined && !existing.isEmpty) return refuse(ErrorCode.INCONSISTENT_GROUP_PROTOCOL, UNKNOWN_MEMBER)
  // A classic group replaces an empty KIP-848 group with the same id.
  const tombstones = existing === undefined ? [] : groupTombstones(existing)
  if (existing !== undefined) scope.noteDeletion(groupId, existing.groupEpoch)
  if (scope.release.createsGroupsInMemory && memberId === UNKNOWN_MEMBER && !scope.classic.isTaken(groupId))
    scope.classic.createUnrecorded(groupId, scope.nowMs())
  const found = scope.classic.find(groupId)
  if (found === undefined && memberId !== UNKNOWN_MEMBER) return refuse(ErrorCode.UNKNOWN_MEMBER_ID)
  const group = found ?? scope.classic.create(groupId, scope.nowMs())
  let decision: ClassicDecision
  // Unreached: plans keep Kafka's limit, since checkers demand progress of every member.
  if (!isAccepted(scope, group, memberId)) {
    group.remove(memberId)
    decision = refuse(ErrorCode.GROUP_MAX_SIZE_REACHED, UNKNOWN_MEMBER)
  } else decision = memberId === UNKNOWN_MEMBER ? joinNew(joining, group) : joinKnown(joining, group)
  if (found !== undefined || decision !== DECIDED) return { ...decision, records: [...tombstones, ...decision.records] }
  // Without a record, the group would not exist for the next operation.
  return {
    records: [...tombstones, emptyGroupRecord(group)],
    onSettled: errorCode => {
      if (errorCode !== ErrorCode.NONE) response.complete({ errorCode, memberId: UNKNOWN_MEMBER })
    },
  }
}

/**
 * Enforces group.max.size, except for an empty group. During PreparingRebalance only members with a parked JoinGroup
 * count, otherwise all members.
 */
function isAccepted(scope: GroupScope, group: ClassicGroup, memberId: string): boolean {
  const most = scope.settings.groupMaxSize
  switch (group.state) {
    case 'Empty':
    case 'Dead':
      return true
    case 'PreparingRebalance':
      return group.members.get(memberId)?.awaitingJoin !== undefined || group.awaitingJoinCount < most
    default:
      return group.members.has(memberId) || group.members.size < most
  }
}

function joinNew(joining: Joining, group: ClassicGroup): ClassicDecision {
  const { scope, sender, request, response } = joining
  // Unreached: a group is dead only after its coordinator has unloaded it, which then runs no operation.
  if (group.state === 'Dead') return rejectJoin(response, ErrorCode.COORDINATOR_NOT_AVAILABLE)
  if (!group.supportsProtocols(request.protocolType, request.protocols))
    return rejectJoin(response, ErrorCode.INCONSISTENT_GROUP_PROTOCOL)
  const instanceId = request.groupInstanceId
  if (instanceId !== null) checkLateJoin(scope.shard.env, request.groupId, instanceId, sender.sendOrder)
  const memberId = `${instanceId ?? sender.clientId}-${scope.drawMemberId()}`
  if (instanceId !== null) {
    const former = group.staticMembers.get(instanceId)
    if (former !== undefined) return replaceStaticMember(joining, group, instanceId, former, memberId)
    noteUnrecorded(scope, group, memberId)
    return addMember(joining, group, memberId)
  }
  if (sender.apiVersion < MEMBER_ID_REQUIRED_VERSION) return addMember(joining, group, memberId)
  group.pendingJoin.add(memberId)
  schedulePendingMember(scope, group.groupId, memberId, request.sessionTimeoutMs)
  response.complete({ errorCode: ErrorCode.MEMBER_ID_REQUIRED, memberId })
  return DECIDED
}

function joinKnown(joining: Joining, group: ClassicGroup): ClassicDecision {
  const { request, response } = joining
  const { memberId } = request
  // Unreached: a group is dead only after its coordinator has unloaded it, which then runs no operation.
  if (group.state === 'Dead') return rejectJoin(response, ErrorCode.COORDINATOR_NOT_AVAILABLE, memberId)
  if (!group.supportsProtocols(request.protocolType, request.protocols))
    return rejectJoin(response, ErrorCode.INCONSISTENT_GROUP_PROTOCOL, memberId)
  if (group.pendingJoin.has(memberId)) {
    // Only dynamic members must join again with a new id. Kafka throws IllegalStateException for a static member.
    if (request.groupInstanceId !== null) return rejectJoin(response, ErrorCode.UNKNOWN_SERVER_ERROR)
    return addMember(joining, group, memberId)
  }
  try {
    group.validateMember(memberId, request.groupInstanceId)
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    if (error.code === ErrorCode.FENCED_INSTANCE_ID) joining.scope.mark('group-member-fenced')
    return rejectJoin(response, error.code, memberId)
  }
  const member = group.member(memberId)
  const isUnchanged = member.matches(request.protocols)
  switch (group.state) {
    case 'PreparingRebalance':
      return rejoin(joining, group, member)
    case 'CompletingRebalance':
      return isUnchanged ? repeatGeneration(joining, group) : rejoin(joining, group, member)
    // The leader may rejoin for a reason that its metadata does not show, such as new partitions of a topic.
    case 'Stable':
      return isUnchanged && !group.isLeader(memberId)
        ? repeatGeneration(joining, group)
        : rejoin(joining, group, member)
    default:
      return rejectJoin(response, ErrorCode.UNKNOWN_MEMBER_ID, memberId)
  }
}

function rejectJoin(response: Future<JoinResponse>, errorCode: number, memberId = UNKNOWN_MEMBER): ClassicDecision {
  response.complete({ errorCode, memberId })
  return DECIDED
}

/** The member may have missed the first response of this generation. */
function repeatGeneration({ request, response }: Joining, group: ClassicGroup): ClassicDecision {
  const { memberId } = request
  response.complete(
    generationResponse(group, memberId, {
      members: group.state === 'CompletingRebalance' && group.isLeader(memberId) ? group.joinedMembers() : [],
    }),
  )
  return DECIDED
}

function generationResponse(group: ClassicGroup, memberId: string, more: Partial<JoinResponse>): JoinResponse {
  return {
    errorCode: ErrorCode.NONE,
    memberId,
    generationId: group.generationId,
    protocolType: group.protocolType,
    protocolName: group.protocolName,
    leader: group.leaderId ?? '',
    skipAssignment: false,
    members: [],
    ...more,
  }
}

function rejoin({ scope, request, response }: Joining, group: ClassicGroup, member: ClassicMember): ClassicDecision {
  group.update(member, request, response)
  return decided(rebalanceOrCompleteJoin(scope, group))
}

function addMember(
  { scope, sender, request, response }: Joining,
  group: ClassicGroup,
  memberId: string,
): ClassicDecision {
  const member = new ClassicMember({
    memberId,
    groupInstanceId: request.groupInstanceId,
    clientId: sender.clientId,
    clientHost: sender.clientHost,
    rebalanceTimeoutMs: request.rebalanceTimeoutMs,
    sessionTimeoutMs: request.sessionTimeoutMs,
    protocolType: request.protocolType,
    protocols: request.protocols,
  })
  member.isNew = true
  if (group.state === 'PreparingRebalance' && group.previousState === 'Empty') group.newMemberAdded = true
  group.add(member, response)
  scheduleHeartbeat(scope, group, member, limit(scope.shard.env, NEW_MEMBER_JOIN_TIMEOUT_MS, 1_000))
  return decided(rebalanceOrCompleteJoin(scope, group))
}

/**
 * A static member has restarted and joins without its member id, so it gets a new id. If the group is stable and keeps
 * its protocol, the other members are not affected.
 *
 * In this case the response waits until the new id is in the log (KAFKA-10284). Without the wait, a new coordinator
 * might know only the old id and fence the running member. In all other cases Kafka does not wait (known issue
 * unrecorded-join).
 */
function replaceStaticMember(
  { scope, sender, request, response }: Joining,
  group: ClassicGroup,
  instanceId: string,
  former: string,
  memberId: string,
): ClassicDecision {
  const { leaderId } = group
  const member = group.replaceStatic(instanceId, former, memberId)
  const before = {
    protocols: member.protocols,
    rebalanceTimeoutMs: member.rebalanceTimeoutMs,
    sessionTimeoutMs: member.sessionTimeoutMs,
  }
  scheduleHeartbeat(scope, group, member)
  group.update(member, request, response)
  scope.mark('group-static-rejoin')
  const staysStable = group.state === 'Stable' && group.selectProtocol() === group.protocolName
  if (!staysStable) noteUnrecorded(scope, group, memberId)
  if (group.state === 'PreparingRebalance') return decided(maybeCompleteJoin(scope, group))
  // The leader may already have computed an assignment for the old id, which no member would fetch (KAFKA-9801).
  if (group.state === 'CompletingRebalance') return decided(prepareRebalance(scope, group))
  invariant(group.state === 'Stable', 'a group with a member is not empty')
  if (!staysStable) return decided(rebalanceOrCompleteJoin(scope, group))
  let isWritten = false
  response.onSettled(() => {
    // A rebalance in the meantime has answered the JoinGroup before the record was committed.
    if (!isWritten) noteUnrecorded(scope, group, memberId)
  })
  const onSettled = (errorCode: number): void => {
    isWritten = true
    // The member has left or was replaced again before the record was committed.
    if (group.members.get(memberId) !== member) return
    if (errorCode !== ErrorCode.NONE) {
      // A rebalance in the meantime has already confirmed the new id, but Kafka still restores the old id
      // (GroupMetadataManager#updateStaticMemberThenRebalanceOrCompleteJoin).
      if (response.isSettled) {
        if (scope.shard.env.fixes.has('static-member-reverted')) return
        scope.shard.env.observe({ kind: 'static-member-reverted', groupId: group.groupId, instanceId })
      }
      group.update(member, before)
      scheduleHeartbeat(scope, group, group.replaceStatic(instanceId, memberId, former))
      response.complete(generationResponse(group, UNKNOWN_MEMBER, { errorCode, leader: leaderId ?? '' }))
    } else if (sender.apiVersion >= SKIP_ASSIGNMENT_VERSION) {
      const isLeader = group.isLeader(memberId)
      group.completeJoinFuture(
        member,
        generationResponse(group, memberId, {
          members: isLeader ? group.joinedMembers() : [],
          skipAssignment: isLeader,
        }),
      )
    } else {
      // Old clients do not know skipAssignment. They get the previous leader id, so that even a restarted leader does
      // not compute a new assignment.
      group.completeJoinFuture(member, generationResponse(group, memberId, { leader: leaderId ?? '' }))
    }
  }
  // Defect: the new member id is confirmed without a record.
  if (scope.shard.env.defects.has('KAFKA-10284')) {
    onSettled(ErrorCode.NONE)
    return { records: [] }
  }
  return {
    records: [groupMetadataRecord(group, new Map([...group.members].map(([id, { assignment }]) => [id, assignment])))],
    onSettled,
  }
}

/** The response contains a member id that is not in the log yet (known issue unrecorded-join). */
function noteUnrecorded({ shard }: GroupScope, { groupId }: ClassicGroup, memberId: string): void {
  shard.env.observe({ kind: 'static-member-joined', groupId, memberId })
}

function decided(records: ClassicDecision['records']): ClassicDecision {
  return records.length === 0 ? DECIDED : { records }
}
