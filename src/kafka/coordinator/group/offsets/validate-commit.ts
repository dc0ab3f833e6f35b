/**
 * Checks whether a sender may commit offsets of a group (ClassicGroup#validateOffsetCommit,
 * ConsumerGroup#validateOffsetCommit; KIP-447, KIP-1251).
 *
 * | group   | sender                          | plain commit                           | transactional commit |
 * |---------|---------------------------------|----------------------------------------|----------------------|
 * | none    | generation below 0              | creates a simple group                 | the same |
 * | classic | generation below 0, empty group | accepted                               | the same |
 * | classic | no member, instance, generation | UNKNOWN_MEMBER_ID                      | accepted (before KIP-447) |
 * | classic | member, instance or generation  | all must match, not in CompletingRebalance | all must match |
 * | KIP-848 | epoch below 0, empty group      | accepted                               | the same |
 * | KIP-848 | no member, instance, epoch      | UNKNOWN_MEMBER_ID                      | accepted (KAFKA-18060) |
 * | KIP-848 | a member, current epoch         | accepted                               | the same |
 * | KIP-848 | a member, older epoch           | only partitions owned since that epoch | the same |
 *
 * Clients before KIP-447 could not send the member in a transactional commit. An older member epoch is allowed because
 * the response with the new epoch may be delayed.
 */
import { ApiError } from '../../../protocol/api-error.ts'
import { ErrorCode } from '../../../protocol/errors.ts'
import type { ClassicGroup } from '../classic/classic-group.ts'
import { UNKNOWN_MEMBER } from '../classic/messages.ts'
import type { ConsumerGroup } from '../consumer/consumer-group.ts'
import type { GroupScope } from '../group-shard.ts'

export interface Committer {
  readonly groupId: string
  readonly memberId: string
  readonly groupInstanceId: string | null
  /** Generation of a classic group, or member epoch. */
  readonly generationId: number
  readonly isTransactional: boolean
  readonly apiVersion: number
}

export interface CommittedPartition {
  readonly topicId: string | undefined
  readonly partition: number
}

/** Clients support KIP-848 and its errors since this version of OffsetCommit. */
const CONSUMER_PROTOCOL_VERSION = 9

/**
 * @throws ApiError UNKNOWN_MEMBER_ID, ILLEGAL_GENERATION, FENCED_INSTANCE_ID, REBALANCE_IN_PROGRESS,
 *   STALE_MEMBER_EPOCH, GROUP_ID_NOT_FOUND, ...
 */
export function validateCommit(
  scope: GroupScope,
  committer: Committer,
  partitions: readonly CommittedPartition[],
): void {
  const { groupId, generationId, isTransactional, apiVersion } = committer
  const consumerGroup = scope.state.consumerGroup(groupId)
  if (scope.state.shareGroup(groupId) !== undefined) throw new ApiError(ErrorCode.GROUP_ID_NOT_FOUND)
  const group = scope.classic.find(groupId)
  // Before KIP-447, a transactional commit did not contain the member, so it could not be validated.
  if (isTransactional && (consumerGroup ?? group) !== undefined && scope.shard.env.defects.has('KIP-447')) return
  if (consumerGroup !== undefined) return validateConsumer(consumerGroup, committer, partitions)
  if (group !== undefined) return validateClassic(group, committer)
  if (generationId < 0) return
  throw new ApiError(
    !isTransactional && apiVersion >= CONSUMER_PROTOCOL_VERSION && scope.release.reportsUnknownGroupOfCommit
      ? ErrorCode.GROUP_ID_NOT_FOUND
      : ErrorCode.ILLEGAL_GENERATION,
  )
}

function validateClassic(
  group: ClassicGroup,
  { memberId, groupInstanceId, generationId, isTransactional }: Committer,
): void {
  // Unreached: a group is dead only after its coordinator has unloaded it, which then runs no operation.
  if (group.state === 'Dead') throw new ApiError(ErrorCode.COORDINATOR_NOT_AVAILABLE)
  if (generationId < 0 && group.isEmpty) return
  if (generationId >= 0 || memberId !== UNKNOWN_MEMBER || groupInstanceId !== null) {
    group.validateMember(memberId, groupInstanceId)
    if (generationId !== group.generationId) throw new ApiError(ErrorCode.ILLEGAL_GENERATION)
  } else if (!isTransactional && !group.isEmpty) throw new ApiError(ErrorCode.UNKNOWN_MEMBER_ID)
  // The generation matches, but the member cannot know its new partitions yet. It must complete the rebalance first.
  if (!isTransactional && group.state === 'CompletingRebalance') throw new ApiError(ErrorCode.REBALANCE_IN_PROGRESS)
}

function validateConsumer(
  group: ConsumerGroup,
  { memberId, groupInstanceId, generationId: epoch, isTransactional, apiVersion }: Committer,
  partitions: readonly CommittedPartition[],
): void {
  if (epoch < 0 && group.isEmpty) return
  if (isTransactional && epoch === -1 && memberId === UNKNOWN_MEMBER && groupInstanceId === null) return
  const member = group.members.get(memberId)
  if (member === undefined) throw new ApiError(ErrorCode.UNKNOWN_MEMBER_ID)
  if (!isTransactional && apiVersion < CONSUMER_PROTOCOL_VERSION) throw new ApiError(ErrorCode.UNSUPPORTED_VERSION)
  if (epoch === member.memberEpoch) return
  const stale = new ApiError(isTransactional ? ErrorCode.ILLEGAL_GENERATION : ErrorCode.STALE_MEMBER_EPOCH)
  if (epoch > member.memberEpoch) throw stale
  for (const { topicId, partition } of partitions) {
    const since =
      topicId === undefined
        ? undefined
        : (member.assigned.get(topicId)?.get(partition) ?? member.pendingRevocation.get(topicId)?.get(partition))
    if (since === undefined || epoch < since) throw stale
  }
}
