/**
 * Removes members from KIP-848 groups when they leave, when their session expires, or when they do not revoke
 * partitions in time (GroupMetadataManager#consumerGroupFenceMember). Each removal increases the group epoch. The next
 * target assignment gives the partitions to other members.
 */
import type { CoordinatorRecord } from '../../coordinator-record.ts'
import type { GroupScope } from '../group-shard.ts'
import type { ConsumerGroup } from './consumer-group.ts'
import type { ConsumerMember } from './consumer-member.ts'
import { observeAssignment } from './observe-member.ts'
import { groupEpochRecord, memberTombstones, regexTombstone } from './consumer-records.ts'

export const sessionTimer = (groupId: string, memberId: string): string => `session-${groupId}-${memberId}`
const rebalanceTimer = (groupId: string, memberId: string): string => `rebalance-${groupId}-${memberId}`

export function scheduleSession(scope: GroupScope, groupId: string, memberId: string): void {
  scope.shard.schedule(sessionTimer(groupId, memberId), scope.settingsOf(groupId).groupConsumerSessionTimeoutMs, () => {
    const group = scope.state.consumerGroup(groupId)
    const member = group?.members.get(memberId)
    if (group === undefined || member === undefined) return []
    scope.mark('consumer-group-session-expired')
    return removeMember(scope, group, member)
  })
}

/** Removes a member that must revoke partitions and has not done so when its rebalance timeout is over. */
export function scheduleRevocation(scope: GroupScope, groupId: string, member: ConsumerMember): void {
  const { memberId, memberEpoch } = member
  scope.shard.schedule(rebalanceTimer(groupId, memberId), member.rebalanceTimeoutMs, () => {
    const group = scope.state.consumerGroup(groupId)
    const current = group?.members.get(memberId)
    if (
      group === undefined ||
      current === undefined ||
      current.memberEpoch !== memberEpoch ||
      current.state !== 'unrevoked-partitions'
    )
      return []
    scope.mark('consumer-group-revocation-expired')
    return removeMember(scope, group, current)
  })
}

export function cancelRevocation(scope: GroupScope, groupId: string, memberId: string): void {
  scope.shard.cancel(rebalanceTimer(groupId, memberId))
}

/** Returns the records that remove the member. */
export function removeMember(scope: GroupScope, group: ConsumerGroup, member: ConsumerMember): CoordinatorRecord[] {
  const { groupId } = group
  const { patterns } = group.subscriptions.with({ gone: member })
  observeAssignment(scope, groupId, member.memberId, undefined)
  scope.shard.cancel(sessionTimer(groupId, member.memberId))
  cancelRevocation(scope, groupId, member.memberId)
  return [
    ...memberTombstones(groupId, member.memberId),
    ...[...group.regexes.keys()].filter(regex => !patterns.has(regex)).map(regex => regexTombstone(groupId, regex)),
    groupEpochRecord(groupId, group.groupEpoch + 1, scope.topicHashes.of(group.subscribedTopics({ gone: member }))),
  ]
}

/** After loading, a new coordinator gives each member a full session timeout. */
export function scheduleLoaded(scope: GroupScope): void {
  for (const group of scope.state.groups.values()) {
    if (group.kind !== 'consumer') continue
    for (const member of group.members.values()) {
      observeAssignment(scope, group.groupId, member.memberId, member)
      scheduleSession(scope, group.groupId, member.memberId)
      if (member.state === 'unrevoked-partitions') scheduleRevocation(scope, group.groupId, member)
    }
  }
}
