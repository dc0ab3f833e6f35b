/**
 * Heartbeat and LeaveGroup of the classic protocol (GroupMetadataManager#classicGroupHeartbeat, #classicGroupLeave).
 * Since KIP-345 a LeaveGroup lists several members, and static members may be listed by instance id.
 */
import { ApiError } from '../../../protocol/api-error.ts'
import { ErrorCode } from '../../../protocol/errors.ts'
import type {
  HeartbeatRequest,
  LeaveGroupRequest,
  LeaveGroupRequestMemberIdentity,
} from '../../../protocol/generated/types.ts'
import type { CoordinatorRecord } from '../../coordinator-record.ts'
import type { GroupScope } from '../group-shard.ts'
import type { ClassicGroup } from './classic-group.ts'
import { UNKNOWN_MEMBER } from './messages.ts'
import { cancelHeartbeat, maybeCompleteJoin, rebalanceOrCompleteJoin, scheduleHeartbeat } from './rebalance.ts'

/**
 * Returns the error code of the response.
 * @throws ApiError UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID, ILLEGAL_GENERATION, COORDINATOR_NOT_AVAILABLE
 */
export function heartbeat(scope: GroupScope, request: HeartbeatRequest): number {
  const group = scope.classic.find(request.groupId)
  if (group === undefined) throw new ApiError(ErrorCode.UNKNOWN_MEMBER_ID)
  // Unreached: a group is dead only after its coordinator has unloaded it, which then runs no operation.
  if (group.state === 'Dead') throw new ApiError(ErrorCode.COORDINATOR_NOT_AVAILABLE)
  group.validateMember(request.memberId, request.groupInstanceId)
  if (request.generationId !== group.generationId) throw new ApiError(ErrorCode.ILLEGAL_GENERATION)
  if (group.isEmpty) return ErrorCode.UNKNOWN_MEMBER_ID
  // Also in CompletingRebalance: members may send heartbeats before they have their assignment.
  scheduleHeartbeat(scope, group, group.member(request.memberId))
  return group.state === 'PreparingRebalance' ? ErrorCode.REBALANCE_IN_PROGRESS : ErrorCode.NONE
}

export interface Left {
  readonly records: readonly CoordinatorRecord[]
  readonly members: { memberId: string; groupInstanceId: string | null; errorCode: number }[]
}

/** @throws ApiError UNKNOWN_MEMBER_ID when the group does not exist, COORDINATOR_NOT_AVAILABLE */
export function leaveGroup(scope: GroupScope, request: LeaveGroupRequest): Left {
  const group = scope.classic.find(request.groupId)
  if (group === undefined) throw new ApiError(ErrorCode.UNKNOWN_MEMBER_ID)
  // Unreached: a group is dead only after its coordinator has unloaded it, which then runs no operation.
  if (group.state === 'Dead') throw new ApiError(ErrorCode.COORDINATOR_NOT_AVAILABLE)
  if (!scope.release.removesMembersOneByOne) return leaveTogether(scope, group, request.members, true)
  const left = request.members.map(one => leaveTogether(scope, group, [one], !group.pendingJoin.has(one.memberId)))
  return { records: left.flatMap(({ records }) => records), members: left.flatMap(({ members }) => members) }
}

function leaveTogether(
  scope: GroupScope,
  group: ClassicGroup,
  leaving: readonly LeaveGroupRequestMemberIdentity[],
  startsRebalance: boolean,
): Left {
  const members = leaving.map(identity => ({
    memberId: identity.memberId,
    groupInstanceId: identity.groupInstanceId,
    errorCode: leaveOne(scope, group, identity),
  }))
  if (!members.some(({ errorCode }) => errorCode === ErrorCode.NONE)) return { records: [], members }
  scope.mark('group-member-left')
  if (startsRebalance && (group.state === 'Stable' || group.state === 'CompletingRebalance'))
    return { records: rebalanceOrCompleteJoin(scope, group), members }
  return { records: maybeCompleteJoin(scope, group), members }
}

function leaveOne(
  scope: GroupScope,
  group: ClassicGroup,
  { memberId, groupInstanceId }: LeaveGroupRequestMemberIdentity,
): number {
  if (memberId === UNKNOWN_MEMBER) {
    // An administrator can remove a static member by its instance id alone.
    const holder = groupInstanceId === null ? undefined : group.staticMembers.get(groupInstanceId)
    if (holder === undefined) return ErrorCode.UNKNOWN_MEMBER_ID
    remove(scope, group, holder)
    return ErrorCode.NONE
  }
  // The member has its id from a MEMBER_ID_REQUIRED response, but has not joined with it yet (KIP-394).
  if (group.pendingJoin.has(memberId)) {
    group.remove(memberId)
    cancelHeartbeat(scope, group.groupId, memberId)
    return ErrorCode.NONE
  }
  try {
    group.validateMember(memberId, groupInstanceId)
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    return error.code
  }
  remove(scope, group, memberId)
  return ErrorCode.NONE
}

function remove(scope: GroupScope, group: ClassicGroup, memberId: string): void {
  cancelHeartbeat(scope, group.groupId, memberId)
  group.completeJoinFuture(group.member(memberId), { errorCode: ErrorCode.UNKNOWN_MEMBER_ID, memberId: UNKNOWN_MEMBER })
  group.remove(memberId)
}
