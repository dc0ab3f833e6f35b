/**
 * Validates a ConsumerGroupHeartbeat and its member epoch
 * (GroupCoordinatorService#throwIfConsumerGroupHeartbeatRequestIsInvalid and others).
 */
import { ApiError } from '../../../protocol/api-error.ts'
import { ErrorCode } from '../../../protocol/errors.ts'
import type { ConsumerGroupHeartbeatRequest } from '../../../protocol/generated/types.ts'
import type { TopicPartitions } from './assignment.ts'
import { LEAVE_EPOCH, STATIC_LEAVE_EPOCH } from './consumer-member.ts'
import type { ConsumerMember } from './consumer-member.ts'
import { ASSIGNORS } from './target-assignment.ts'

/** Since this version members choose their own ids (KIP-1082). */
const CLIENT_MEMBER_ID_VERSION = 1

/** INVALID_REQUEST or UNSUPPORTED_ASSIGNOR, which any broker answers, whether it coordinates the group or not. */
export function refusalOfHeartbeat(request: ConsumerGroupHeartbeatRequest, apiVersion: number): ApiError | undefined {
  const problem = problemOf(request, apiVersion)
  if (problem !== undefined) return new ApiError(ErrorCode.INVALID_REQUEST, problem)
  const { serverAssignor } = request
  if (serverAssignor === null || ASSIGNORS.some(({ name }) => name === serverAssignor)) return undefined
  return new ApiError(ErrorCode.UNSUPPORTED_ASSIGNOR, `ServerAssignor ${serverAssignor} is not supported.`)
}

function problemOf(request: ConsumerGroupHeartbeatRequest, apiVersion: number): string | undefined {
  const { memberEpoch, memberId, instanceId, rackId } = request
  const needsMemberId = apiVersion >= CLIENT_MEMBER_ID_VERSION || memberEpoch > 0 || memberEpoch === LEAVE_EPOCH
  if (needsMemberId && memberId === '') return "MemberId can't be empty."
  if (request.groupId === '') return "GroupId can't be empty."
  if (instanceId === '') return "InstanceId can't be empty."
  if (rackId === '') return "RackId can't be empty."
  if (memberEpoch < STATIC_LEAVE_EPOCH) return 'MemberEpoch is invalid.'
  if (memberEpoch === STATIC_LEAVE_EPOCH && instanceId === null) return "InstanceId can't be null."
  if (memberEpoch !== 0) return undefined
  if (request.rebalanceTimeoutMs === -1) return 'RebalanceTimeoutMs must be provided in first request.'
  if (request.topicPartitions === null || request.topicPartitions.length > 0)
    return 'TopicPartitions must be empty when (re-)joining.'
  if (request.subscribedTopicNames === null && request.subscribedTopicRegex === null)
    return 'Either SubscribedTopicNames or SubscribedTopicRegex must be set in first request.'
  return undefined
}

export function isLeaving(memberEpoch: number): boolean {
  return memberEpoch === LEAVE_EPOCH || memberEpoch === STATIC_LEAVE_EPOCH
}

/**
 * The request must contain the member's current epoch. The previous epoch is also accepted if the member lists only
 * partitions assigned to it, because the response with the new epoch may have been lost. Epoch 0 is always accepted:
 * the member rejoins (KAFKA-19233).
 * @throws ApiError FENCED_MEMBER_EPOCH
 */
export function validateMemberEpoch(
  member: ConsumerMember,
  memberEpoch: number,
  owned: readonly TopicPartitions[] | null,
): void {
  if (memberEpoch === member.memberEpoch || memberEpoch === 0) return
  const isRetry =
    memberEpoch < member.memberEpoch &&
    memberEpoch === member.previousMemberEpoch &&
    owned !== null &&
    owned.every(({ topicId, partitions }) =>
      partitions.every(partition => member.assigned.get(topicId)?.has(partition) === true),
    )
  if (!isRetry)
    throw new ApiError(
      ErrorCode.FENCED_MEMBER_EPOCH,
      `The member epoch ${memberEpoch} is not ${member.memberEpoch}. The member must abandon all its partitions and ` +
        'rejoin.',
    )
}
