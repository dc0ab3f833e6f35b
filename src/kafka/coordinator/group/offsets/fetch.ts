/**
 * OffsetFetch of one group (OffsetMetadataManager#fetchOffsets, #fetchAllOffsets). Normally it returns committed
 * offsets. With `requireStable` (KIP-447) it uses the latest state and returns an error for partitions with an open
 * transaction. An offset that was committed for an earlier topic of the same name counts as none, provided that the
 * request and the commit both have a topic id (KAFKA-19154).
 */
import { ApiError } from '../../../protocol/api-error.ts'
import { ErrorCode } from '../../../protocol/errors.ts'
import type {
  OffsetFetchRequestOffsetFetchRequestGroup,
  OffsetFetchResponseOffsetFetchResponseGroup,
  OffsetFetchResponseOffsetFetchResponsePartitions,
} from '../../../protocol/generated/types.ts'
import { ZERO_UUID } from '../../../protocol/uuid.ts'
import type { GroupState } from '../group-state.ts'
import { isOfOtherTopic } from './offset-store.ts'

type Group = OffsetFetchRequestOffsetFetchRequestGroup
type GroupResponse = OffsetFetchResponseOffsetFetchResponseGroup
type Partition = OffsetFetchResponseOffsetFetchResponsePartitions

/**
 * `state`: the committed state, or with `requireStable` the latest state.
 * @throws ApiError UNKNOWN_MEMBER_ID, STALE_MEMBER_EPOCH
 */
export function fetchOffsets(state: GroupState, group: Group, requireStable: boolean): GroupResponse {
  const { groupId } = group
  validate(state, group)
  const offsets = state.groups.has(groupId) ? state.offsets.ofGroup(groupId) : undefined
  const find = (topic: string, topicId: string, partitionIndex: number): Partition => {
    if (requireStable && state.offsets.hasPending(groupId, topic, partitionIndex))
      return withoutOffset(partitionIndex, ErrorCode.UNSTABLE_OFFSET_COMMIT)
    const committed = offsets?.get(topic)?.get(partitionIndex)
    if (committed === undefined || isOfOtherTopic(committed, topicId))
      return withoutOffset(partitionIndex, ErrorCode.NONE)
    return {
      partitionIndex,
      committedOffset: committed.offset,
      committedLeaderEpoch: committed.leaderEpoch,
      metadata: committed.metadata,
      errorCode: ErrorCode.NONE,
    }
  }
  const requested =
    group.topics?.map(({ name, topicId, partitionIndexes }) => ({ name, topicId, partitionIndexes })) ??
    [...(offsets ?? [])].map(([name, partitions]) => ({
      name,
      topicId: ZERO_UUID,
      partitionIndexes: [...partitions.keys()],
    }))
  return {
    groupId,
    errorCode: ErrorCode.NONE,
    topics: requested.map(({ name, topicId, partitionIndexes }) => ({
      name,
      topicId,
      partitions: partitionIndexes.map(index => find(name, topicId, index)),
    })),
  }
}

/**
 * With `requireStable`, as the coordinator of Kafka 3.9 responds (GroupMetadataManager#getOffsets): at once, and with
 * an error for every offset whose write is not committed yet, in a transaction or not.
 */
export function fetchStableOffsetsAtOnce(committed: GroupState, latest: GroupState, group: Group): GroupResponse {
  const { groupId } = group
  const isUnderWay = (topic: string, partition: number): boolean => {
    const [before, after] = [committed, latest].map(({ offsets }) =>
      offsets.ofGroup(groupId)?.get(topic)?.get(partition),
    )
    if (latest.offsets.hasPending(groupId, topic, partition)) return true
    return after !== undefined && after.recordOffset !== before?.recordOffset
  }
  const response = fetchOffsets(committed, group, true)
  for (const topic of response.topics)
    topic.partitions = topic.partitions.map(one =>
      isUnderWay(topic.name, one.partitionIndex)
        ? withoutOffset(one.partitionIndex, ErrorCode.UNSTABLE_OFFSET_COMMIT)
        : one,
    )
  return response
}

function withoutOffset(partitionIndex: number, errorCode: number): Partition {
  return { partitionIndex, committedOffset: -1, committedLeaderEpoch: -1, metadata: '', errorCode }
}

function validate(state: GroupState, { groupId, memberId, memberEpoch }: Group): void {
  const group = state.consumerGroup(groupId)
  // Only members of KIP-848 groups are checked. Administrators and clients of older versions send no member id.
  if (group === undefined || (memberId === null && memberEpoch < 0)) return
  const member = memberId === null ? undefined : group.members.get(memberId)
  if (member === undefined) throw new ApiError(ErrorCode.UNKNOWN_MEMBER_ID)
  if (member.memberEpoch !== memberEpoch) throw new ApiError(ErrorCode.STALE_MEMBER_EPOCH)
}
