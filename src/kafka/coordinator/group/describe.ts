/**
 * DescribeGroups, ConsumerGroupDescribe, ShareGroupDescribe and ListGroups (GroupMetadataManager#describeGroups,
 * #consumerGroupDescribe, #shareGroupDescribe, #listGroups). Committed records determine which groups exist. Other
 * details of classic groups come from their live state.
 */
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import type { Draft } from '../../protocol/codec.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type {
  ConsumerGroupDescribeResponseDescribedGroup,
  DescribeGroupsResponseDescribedGroup,
  ListGroupsResponseListedGroup,
  ShareGroupDescribeResponseDescribedGroup,
} from '../../protocol/generated/types.ts'
import type { ClassicGroup } from './classic/classic-group.ts'
import { EMPTY_ASSIGNMENT } from './classic/classic-member.ts'
import { assignmentOf, assignmentOfOwned, topicPartitionsOf } from './consumer/assignment.ts'
import type { Assignment } from './consumer/assignment.ts'
import type { ConsumerMember } from './consumer/consumer-member.ts'
import { ASSIGNORS } from './consumer/target-assignment.ts'
import type { GroupScope } from './group-shard.ts'

const GROUP_NOT_FOUND_VERSION = 6

export function describeClassicGroup(
  scope: GroupScope,
  groupId: string,
  apiVersion: number,
): Draft<DescribeGroupsResponseDescribedGroup> {
  const isVisible =
    visibleState(scope).groups.get(groupId)?.kind === 'classic' || scope.classic.unrecordedIds().includes(groupId)
  const group = isVisible ? scope.classic.find(groupId) : undefined
  if (group === undefined) {
    const reportsError = apiVersion >= GROUP_NOT_FOUND_VERSION
    return {
      groupId,
      groupState: 'Dead',
      errorCode: reportsError ? ErrorCode.GROUP_ID_NOT_FOUND : ErrorCode.NONE,
      errorMessage: reportsError ? `Group ${groupId} not found.` : null,
    }
  }
  const isStable = group.state === 'Stable'
  return {
    groupId,
    errorCode: ErrorCode.NONE,
    groupState: group.state,
    protocolType: group.protocolType ?? '',
    protocolData: isStable ? (group.protocolName ?? '') : '',
    members: [...group.members.values()].map(member => ({
      memberId: member.memberId,
      groupInstanceId: member.groupInstanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      memberMetadata: isStable ? member.metadata(group.protocolName) : EMPTY_ASSIGNMENT,
      memberAssignment: isStable || scope.release.showsAssignmentsInRebalance ? member.assignment : EMPTY_ASSIGNMENT,
    })),
  }
}

export function describeConsumerGroup(
  scope: GroupScope,
  groupId: string,
): Draft<ConsumerGroupDescribeResponseDescribedGroup> {
  const group = scope.shard.committed().consumerGroup(groupId)
  if (group === undefined)
    return { groupId, errorCode: ErrorCode.GROUP_ID_NOT_FOUND, errorMessage: `Group ${groupId} not found.` }
  // The reported assignor is the one that the group uses: see `preferredAssignor` in target-assignment.ts.
  const votes = ASSIGNORS.map(
    ({ name }) => [...group.members.values()].filter(({ serverAssignor }) => serverAssignor === name).length,
  )
  return {
    groupId,
    errorCode: ErrorCode.NONE,
    groupState: group.state,
    groupEpoch: group.groupEpoch,
    assignmentEpoch: group.assignmentEpoch,
    assignorName: ASSIGNORS[votes.indexOf(Math.max(...votes))]!.name,
    members: [...group.members.values()].map(member => ({
      memberId: member.memberId,
      instanceId: member.instanceId,
      rackId: member.rackId,
      memberEpoch: member.memberEpoch,
      clientId: member.clientId,
      clientHost: member.clientHost,
      subscribedTopicNames: [...member.subscribedTopicNames],
      subscribedTopicRegex: member.subscribedTopicRegex,
      assignment: named(scope.image, ownedBy(member)),
      targetAssignment: named(scope.image, group.target(member.memberId)),
      // 1: a member of the consumer protocol; 0 would be a classic member.
      memberType: 1,
    })),
  }
}

/** A member owns partitions until it has revoked them. */
function ownedBy({ assigned, pendingRevocation }: ConsumerMember): Assignment {
  return assignmentOf([assigned, pendingRevocation].flatMap(owned => topicPartitionsOf(assignmentOfOwned(owned))))
}

function named(
  image: MetadataImage,
  assignment: Assignment,
): { topicPartitions: { topicId: string; topicName: string; partitions: number[] }[] } {
  return {
    topicPartitions: [...assignment].flatMap(([topicId, partitions]) => {
      const topic = image.topics.get(topicId)
      return topic === undefined ? [] : [{ topicId, topicName: topic.name, partitions: [...partitions] }]
    }),
  }
}

export function describeShareGroup(
  scope: GroupScope,
  groupId: string,
): Draft<ShareGroupDescribeResponseDescribedGroup> {
  const group = scope.shard.committed().shareGroup(groupId)
  if (group === undefined)
    return { groupId, errorCode: ErrorCode.GROUP_ID_NOT_FOUND, errorMessage: `Group ${groupId} not found.` }
  return {
    groupId,
    errorCode: ErrorCode.NONE,
    groupState: group.state,
    groupEpoch: group.groupEpoch,
    assignmentEpoch: group.assignmentEpoch,
    assignorName: 'simple',
    members: [...group.members.values()].map(
      ({ memberId, rackId, memberEpoch, clientId, clientHost, subscribedTopicNames, assigned }) => ({
        memberId,
        rackId,
        memberEpoch,
        clientId,
        clientHost,
        subscribedTopicNames: [...subscribedTopicNames],
        assignment: named(scope.image, assigned),
      }),
    ),
  }
}

const visibleState = ({ release, shard }: GroupScope) =>
  release.createsGroupsInMemory ? shard.state : shard.committed()

export interface ListFilter {
  /** Case-insensitive; empty: all states. */
  readonly states: readonly string[]
  readonly types: readonly string[]
}

export function listGroups(scope: GroupScope, filter: ListFilter): ListGroupsResponseListedGroup[] {
  const states = new Set(filter.states.map(state => state.toLowerCase().trim()))
  const types = new Set(filter.types.map(type => type.toLowerCase()))
  const listed: ListGroupsResponseListedGroup[] = []
  const unrecorded = scope.classic.unrecordedIds().map(groupId => [groupId, { kind: 'classic' }] as const)
  for (const [groupId, record] of [...visibleState(scope).groups, ...unrecorded]) {
    const live: ClassicGroup | undefined = record.kind === 'classic' ? scope.classic.find(groupId) : undefined
    const one =
      record.kind === 'share'
        ? { groupId, protocolType: 'share', groupState: record.state as string, groupType: 'Share' }
        : record.kind === 'consumer'
          ? { groupId, protocolType: 'consumer', groupState: record.state as string, groupType: 'Consumer' }
          : { groupId, protocolType: live?.protocolType ?? '', groupState: live?.state ?? 'Dead', groupType: 'Classic' }
    if (states.size > 0 && !states.has(one.groupState.toLowerCase())) continue
    if (types.size > 0 && !types.has(one.groupType.toLowerCase())) continue
    listed.push(one)
  }
  return listed
}
