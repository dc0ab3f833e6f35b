/**
 * OffsetCommit and TxnOffsetCommit (OffsetMetadataManager#commitOffset, #commitTransactionalOffset). A transactional
 * commit writes the same records in a transactional batch. Its offsets take effect with the commit marker.
 */
import { ApiError } from '../../../protocol/api-error.ts'
import { ErrorCode } from '../../../protocol/errors.ts'
import type {
  OffsetCommitRequest,
  OffsetCommitResponse,
  TxnOffsetCommitRequest,
  TxnOffsetCommitResponse,
} from '../../../protocol/generated/types.ts'
import type { Draft } from '../../../protocol/codec.ts'
import { ZERO_UUID } from '../../../protocol/uuid.ts'
import { coordinatorRecord } from '../../coordinator-record.ts'
import type { CoordinatorRecord } from '../../coordinator-record.ts'
import { checkLateCommit } from '../../late-requests.ts'
import type { CoordinatorResult } from '../../runtime/coordinator-runtime.ts'
import { scheduleHeartbeat } from '../classic/rebalance.ts'
import type { RequestSender } from '../classic/messages.ts'
import type { GroupScope } from '../group-shard.ts'
import { validateCommit } from './validate-commit.ts'

/** Versions of OffsetCommitValue: only version 1 contains an expiry time; it lacks leader epoch and topic id. */
const EXPIRING_VALUE_VERSION = 1
const VALUE_VERSION = 4
const DEFAULT_RETENTION = -1
const NO_TIMESTAMP = -1

interface Committed {
  readonly partitionIndex: number
  readonly committedOffset: number
  readonly committedLeaderEpoch: number
  readonly committedMetadata: string | null
  /** Only in version 1, which ZooKeeper mode serves. */
  readonly commitTimestamp?: number
}

interface CommittedTopic {
  readonly name: string
  readonly topicId?: string
  readonly partitions: readonly Committed[]
}

/** @throws ApiError see validateCommit */
export function commitOffsets(
  scope: GroupScope,
  sender: RequestSender,
  request: OffsetCommitRequest,
): CoordinatorResult<Draft<OffsetCommitResponse>> {
  const { groupId, memberId, groupInstanceId, generationIdOrMemberEpoch } = request
  validateCommit(
    scope,
    {
      groupId,
      memberId,
      groupInstanceId,
      generationId: generationIdOrMemberEpoch,
      isTransactional: false,
      apiVersion: sender.apiVersion,
    },
    partitionsOf(scope, request.topics),
  )
  checkFormerMember(scope, request, sender.sendOrder)
  if (memberId !== '') checkLateCommit(scope.shard.env, groupId, memberId, sender.sendOrder)
  // As in Kafka, a commit also counts as a heartbeat in these two states.
  const group = scope.classic.find(groupId)
  const member = group?.members.get(memberId)
  if (group !== undefined && member !== undefined && (group.state === 'Stable' || group.state === 'PreparingRebalance'))
    scheduleHeartbeat(scope, group, member)
  const isPending = ({ name, partitions }: CommittedTopic): boolean =>
    partitions.some(({ partitionIndex }) => scope.state.offsets.hasPending(groupId, name, partitionIndex))
  if (request.topics.some(isPending)) scope.mark('plain-commit-over-pending-offset')
  return decide(scope, groupId, request.topics, request.retentionTimeMs)
}

/** @throws ApiError see validateCommit */
export function commitTransactionalOffsets(
  scope: GroupScope,
  sender: RequestSender,
  request: TxnOffsetCommitRequest,
): CoordinatorResult<Draft<TxnOffsetCommitResponse>> {
  const { groupId, memberId, groupInstanceId, generationId, producerId, producerEpoch } = request
  if (scope.release.createsGroupsInMemory && !scope.classic.isTaken(groupId))
    scope.classic.createUnrecorded(groupId, scope.nowMs())
  validateCommit(
    scope,
    { groupId, memberId, groupInstanceId, generationId, isTransactional: true, apiVersion: sender.apiVersion },
    partitionsOf(scope, request.topics),
  )
  // The producer has sent this request, not the member, so it is compared with the producer's other commits.
  checkLateCommit(scope.shard.env, groupId, `producer ${producerId} epoch ${producerEpoch}`, sender.sendOrder)
  return decide(scope, groupId, request.topics, DEFAULT_RETENTION)
}

/**
 * Known issue former-member-commits: a sender with a member id but no epoch was fenced, or has left. Its
 * commit has passed the validation if the group is empty, was deleted, or has become a simple group since.
 * @throws ApiError UNKNOWN_MEMBER_ID with the fix
 */
function checkFormerMember(scope: GroupScope, request: OffsetCommitRequest, sendOrder: number): void {
  const { groupId, memberId, generationIdOrMemberEpoch, topics } = request
  if (generationIdOrMemberEpoch >= 0 || memberId === '' || scope.state.consumerGroup(groupId)?.isEmpty === false) return
  const { env } = scope.shard
  if (env.fixes.has('former-member-commits')) throw new ApiError(ErrorCode.UNKNOWN_MEMBER_ID)
  const partitions = topics.flatMap(({ name, partitions: committed }) =>
    committed.map(({ partitionIndex }) => ({ topic: name, partition: partitionIndex })),
  )
  env.observe({ kind: 'former-member-commit-taken', groupId, memberId, partitions, sendOrder })
}

function partitionsOf(
  scope: GroupScope,
  topics: readonly CommittedTopic[],
): { topicId: string | undefined; partition: number }[] {
  return topics.flatMap(({ name, topicId, partitions }) => {
    const id = topicId === undefined || topicId === ZERO_UUID ? scope.image.topicIds.get(name) : topicId
    return partitions.map(({ partitionIndex }) => ({ topicId: id, partition: partitionIndex }))
  })
}

function decide(
  scope: GroupScope,
  groupId: string,
  topics: readonly CommittedTopic[],
  retentionMs: number,
): CoordinatorResult<Draft<OffsetCommitResponse>> {
  const nowMs = scope.nowMs()
  if (scope.isInherited) scope.mark('offset-commit-after-failover')
  scope.isInherited = false
  const records: CoordinatorRecord[] = []
  const responses = topics.map(topic => ({
    name: topic.name,
    topicId: topic.topicId ?? ZERO_UUID,
    partitions: topic.partitions.map(partition => {
      const { partitionIndex } = partition
      if ((partition.committedMetadata?.length ?? 0) > scope.settings.offsetMetadataMaxBytes)
        return { partitionIndex, errorCode: ErrorCode.OFFSET_METADATA_TOO_LARGE }
      records.push(offsetRecord(groupId, topic, partition, nowMs, retentionMs))
      return { partitionIndex, errorCode: ErrorCode.NONE }
    }),
  }))
  if (records.length === 0 && !scope.classic.isTaken(groupId)) scope.classic.createUnrecorded(groupId, nowMs)
  return { records, response: { topics: responses } }
}

function offsetRecord(
  groupId: string,
  { name, topicId = ZERO_UUID }: CommittedTopic,
  partition: Committed,
  nowMs: number,
  retentionMs: number,
): CoordinatorRecord {
  const version = retentionMs === DEFAULT_RETENTION ? VALUE_VERSION : EXPIRING_VALUE_VERSION
  const { commitTimestamp = NO_TIMESTAMP } = partition
  const value = {
    offset: partition.committedOffset,
    metadata: partition.committedMetadata ?? '',
    commitTimestamp: commitTimestamp === NO_TIMESTAMP ? nowMs : commitTimestamp,
  }
  return coordinatorRecord(
    'OffsetCommit',
    { group: groupId, topic: name, partition: partition.partitionIndex },
    {
      ...value,
      ...(version === EXPIRING_VALUE_VERSION
        ? { expireTimestamp: nowMs + retentionMs }
        : { leaderEpoch: partition.committedLeaderEpoch, topicId }),
    },
    version,
  )
}

export function offsetTombstone(groupId: string, topic: string, partition: number): CoordinatorRecord {
  return coordinatorRecord('OffsetCommit', { group: groupId, topic, partition }, null)
}
