/**
 * Removes offsets and groups: OffsetDelete, DeleteGroups, deleted topics, and retention (OffsetMetadataManager,
 * GroupCoordinatorShard#cleanupGroupMetadata).
 *
 * Retention of a classic group's offsets starts when the group becomes empty. For topics that its members no longer
 * consume, and for KIP-848 groups and groups without a protocol, it starts with the commit. An offset does not expire
 * while a transaction that commits the same partition is open. A group without members and offsets is removed, except
 * for a share group.
 */
import { partitionName } from '../../../../base/names/partition-name.ts'
import { ApiError } from '../../../protocol/api-error.ts'
import type { Draft } from '../../../protocol/codec.ts'
import { ErrorCode } from '../../../protocol/errors.ts'
import type { OffsetDeleteRequest, OffsetDeleteResponse } from '../../../protocol/generated/types.ts'
import type { CoordinatorRecord } from '../../coordinator-record.ts'
import type { CoordinatorResult } from '../../runtime/coordinator-runtime.ts'
import { groupTombstone } from '../classic/classic-records.ts'
import { groupTombstones } from '../consumer/consumer-records.ts'
import type { GroupScope } from '../group-shard.ts'
import { groupTombstones as shareGroupTombstones } from '../share/share-records.ts'
import { offsetTombstone } from './commit.ts'
import type { StoredOffset } from './offset-store.ts'

/** @throws ApiError GROUP_ID_NOT_FOUND, NON_EMPTY_GROUP */
export function deleteOffsets(
  scope: GroupScope,
  { groupId, topics }: OffsetDeleteRequest,
): CoordinatorResult<Draft<OffsetDeleteResponse>> {
  const isSubscribed = subscription(scope, groupId)
  if (isSubscribed === undefined) throw new ApiError(ErrorCode.GROUP_ID_NOT_FOUND)
  const classic = scope.classic.find(groupId)
  if (classic !== undefined && !classic.isEmpty && !classic.usesConsumerProtocol)
    throw new ApiError(ErrorCode.NON_EMPTY_GROUP)
  const records: CoordinatorRecord[] = []
  const responses = topics.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map(({ partitionIndex }) => {
      if (isSubscribed(name)) return { partitionIndex, errorCode: ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC }
      const { offsets } = scope.state
      if (
        offsets.find(groupId, name, partitionIndex) !== undefined ||
        offsets.hasPending(groupId, name, partitionIndex)
      )
        records.push(offsetTombstone(groupId, name, partitionIndex))
      return { partitionIndex, errorCode: ErrorCode.NONE }
    }),
  }))
  const deleted = responses.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex }) => partitionName(name, partitionIndex)),
  )
  if (deleted.length > 0)
    records.push(...removeIfBare(scope, groupId, (topic, index) => deleted.includes(partitionName(topic, index))))
  return { records, response: { errorCode: ErrorCode.NONE, topics: responses } }
}

/** Handles each group separately. A group with members is not deleted. */
export function deleteGroups(
  scope: GroupScope,
  groupIds: readonly string[],
): CoordinatorResult<{ groupId: string; errorCode: number }[]> {
  const records: CoordinatorRecord[] = []
  const response = groupIds.map(groupId => {
    const errorCode = deletionProblem(scope, groupId)
    if (errorCode === ErrorCode.NONE) {
      for (const [topic, partition] of scope.state.offsets.partitionsOf(groupId))
        records.push(offsetTombstone(groupId, topic, partition))
      records.push(...tombstonesOf(scope, groupId))
    }
    return { groupId, errorCode }
  })
  return { records, response }
}

function deletionProblem(scope: GroupScope, groupId: string): number {
  if (!scope.classic.isTaken(groupId)) return ErrorCode.GROUP_ID_NOT_FOUND
  return isEmpty(scope, groupId) ? ErrorCode.NONE : ErrorCode.NON_EMPTY_GROUP
}

/** Tombstones for the offsets of deleted topics. Offsets of a new topic with the same name stay. */
export function forgetTopics(
  scope: GroupScope,
  topics: readonly { readonly id: string; readonly name: string }[],
): CoordinatorRecord[] {
  const { offsets, groups } = scope.state
  const records = topics.flatMap(({ id, name }) =>
    offsets.holdersOf(name, id).map(([groupId, partition]) => offsetTombstone(groupId, name, partition)),
  )
  const isDeleted = (groupId: string) => (topic: string, index: number) =>
    topics.some(
      ({ id, name }) =>
        name === topic && offsets.holdersOf(name, id).some(([holder, held]) => holder === groupId && held === index),
    )
  for (const groupId of [...groups.keys(), ...scope.classic.unrecordedIds()])
    records.push(...removeIfBare(scope, groupId, isDeleted(groupId)))
  return records
}

/** Tombstones for an empty group that loses all its offsets, or has none (GroupMetadataManager#cleanupGroupMetadata). */
function removeIfBare(
  scope: GroupScope,
  groupId: string,
  isDeleted: (topic: string, partition: number) => boolean,
): CoordinatorRecord[] {
  if (!scope.release.removesGroupsWithOffsets || !isEmpty(scope, groupId)) return []
  const isBare = scope.state.offsets.partitionsOf(groupId).every(([topic, index]) => isDeleted(topic, index))
  return isBare ? tombstonesOf(scope, groupId) : []
}

/** Tombstones for all offsets and groups that expire now. */
export function expire(scope: GroupScope): CoordinatorRecord[] {
  const records: CoordinatorRecord[] = []
  for (const [groupId, { kind }] of scope.state.groups) {
    // Share groups store their offsets elsewhere and do not expire (ShareGroup#shouldExpire).
    if (kind === 'share') continue
    const before = records.length
    const isBare = expireOffsets(scope, groupId, records)
    if (records.length > before) scope.mark('offsets-expired')
    if (isBare && isEmpty(scope, groupId)) records.push(...tombstonesOf(scope, groupId))
  }
  for (const groupId of scope.classic.unrecordedIds())
    if (isEmpty(scope, groupId)) records.push(...tombstonesOf(scope, groupId))
  return records
}

/** Returns true when the group has no committed and no pending offset left. */
function expireOffsets(scope: GroupScope, groupId: string, records: CoordinatorRecord[]): boolean {
  const { offsets } = scope.state
  const topics = offsets.ofGroup(groupId)
  if (topics === undefined) return !offsets.hasOpenTransactions(groupId)
  const since = retentionBase(scope, groupId)
  const isSubscribed = subscription(scope, groupId)!
  if (since === undefined) return false
  let isBare = true
  for (const [topic, partitions] of topics) {
    for (const [partition, offset] of partitions) {
      if (
        !isSubscribed(topic) &&
        isExpired(scope, offset, since(offset)) &&
        !offsets.hasPending(groupId, topic, partition)
      )
        records.push(offsetTombstone(groupId, topic, partition))
      else isBare = false
    }
  }
  return isBare && !offsets.hasOpenTransactions(groupId)
}

/** Old versions of OffsetCommit set the expiry themselves; otherwise (-1) offsets.retention.minutes applies. */
function isExpired(scope: GroupScope, { expireTimestampMs }: StoredOffset, sinceMs: number): boolean {
  const nowMs = scope.nowMs()
  return expireTimestampMs === -1 ? nowMs - sinceMs >= scope.settings.offsetsRetentionMs : nowMs >= expireTimestampMs
}

/**
 * Returns when retention starts for an offset; undefined: no offset of this group can expire now, because the
 * coordinator does not know which topics the members consume.
 */
function retentionBase(scope: GroupScope, groupId: string): ((offset: StoredOffset) => number) | undefined {
  const byCommit = ({ commitTimestampMs }: StoredOffset): number => commitTimestampMs
  const group = scope.classic.find(groupId)
  if (group === undefined || group.protocolType === null) return byCommit
  if (group.isEmpty)
    return offset => (group.stateTimestampMs === -1 ? offset.commitTimestampMs : group.stateTimestampMs)
  return group.usesConsumerProtocol && group.subscribedTopics !== undefined && group.state === 'Stable'
    ? byCommit
    : undefined
}

function subscription(scope: GroupScope, groupId: string): ((topic: string) => boolean) | undefined {
  const consumerGroup = scope.state.consumerGroup(groupId)
  if (consumerGroup !== undefined) {
    const topics = consumerGroup.subscribedTopics()
    return topic => topics.has(topic)
  }
  const group = scope.classic.find(groupId)
  return group === undefined ? undefined : topic => group.isSubscribedTo(topic)
}

function isEmpty(scope: GroupScope, groupId: string): boolean {
  return (
    scope.state.consumerGroup(groupId)?.isEmpty ??
    scope.state.shareGroup(groupId)?.isEmpty ??
    scope.classic.find(groupId)?.isEmpty ??
    false
  )
}

function tombstonesOf(scope: GroupScope, groupId: string): CoordinatorRecord[] {
  const consumerGroup = scope.state.consumerGroup(groupId)
  const shareGroup = scope.state.shareGroup(groupId)
  scope.noteDeletion(
    groupId,
    consumerGroup?.groupEpoch ?? shareGroup?.groupEpoch ?? scope.classic.find(groupId)?.generationId ?? 0,
  )
  scope.classic.forgetUnrecorded(groupId)
  if (consumerGroup !== undefined) return groupTombstones(consumerGroup)
  return shareGroup === undefined ? [groupTombstone(groupId)] : shareGroupTombstones(shareGroup)
}
