/** Publishes the new state of a member and its group to observers. Call after the records have been applied. */
import type { GroupScope } from '../group-shard.ts'
import { sameOwned } from './assignment.ts'
import type { OwnedPartitions } from './assignment.ts'
import type { ConsumerMember } from './consumer-member.ts'

/** Publishes nothing when the member's epoch, state and partitions are the same as `before`. */
export function observeMember(scope: GroupScope, groupId: string, memberId: string, before: ConsumerMember): void {
  const { env, partition, coordinatorEpoch } = scope.shard
  const group = scope.state.consumerGroup(groupId)
  const member = group?.members.get(memberId)
  if (
    group === undefined ||
    (member !== undefined &&
      member.memberEpoch === before.memberEpoch &&
      member.state === before.state &&
      sameOwned(member.assigned, before.assigned))
  )
    return
  observeAssignment(scope, groupId, memberId, member)
  env.observe({
    kind: 'group-state',
    groupId,
    // The previous state is known only for classic groups.
    from: '',
    to: group.state,
    epoch: group.groupEpoch,
    members: group.members.size,
    partition,
    coordinatorEpoch,
  })
}

/** `member`: undefined when the member has left. */
export function observeAssignment(
  { shard: { env, coordinatorEpoch } }: GroupScope,
  groupId: string,
  memberId: string,
  member: ConsumerMember | undefined,
): void {
  env.observe({
    kind: 'member-assigned',
    groupId,
    memberId,
    epoch: member?.memberEpoch ?? -1,
    protocol: 'consumer',
    coordinatorEpoch,
    partitions: member === undefined ? [] : names(member.assigned),
    releasing: member === undefined ? [] : names(member.pendingRevocation),
  })
}

function names(owned: OwnedPartitions): string[] {
  return [...owned].flatMap(([topicId, partitions]) => [...partitions.keys()].map(index => `${topicId}-${index}`))
}
