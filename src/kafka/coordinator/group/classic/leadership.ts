/**
 * Loads and unloads classic groups with their coordinator (GroupMetadataManager#onLoaded, #onUnloaded). After loading,
 * each member gets a full session timeout. On unloading, parked requests fail with NOT_COORDINATOR, so that members
 * look for the new coordinator.
 */
import { ErrorCode } from '../../../protocol/errors.ts'
import type { GroupScope } from '../group-shard.ts'
import { completeSyncFuture } from './classic-group.ts'
import { prepareRebalance, scheduleHeartbeat } from './rebalance.ts'

export function openClassicGroups(scope: GroupScope): void {
  for (const group of scope.classic.all()) {
    for (const member of group.members.values()) scheduleHeartbeat(scope, group, member)
    if (group.members.size > 0) scope.mark('group-loaded-with-members')
    // group.max.size was lowered. The rebalance rejects the surplus members when they rejoin.
    if (group.members.size > scope.settings.groupMaxSize) prepareRebalance(scope, group)
  }
}

export function closeClassicGroups(scope: GroupScope): void {
  for (const group of scope.classic.allLive()) {
    if (group.state !== 'Empty') scope.mark('group-coordinator-lost')
    group.transitionTo('Dead', scope.nowMs())
    for (const member of group.members.values()) {
      group.completeJoinFuture(member, { errorCode: ErrorCode.NOT_COORDINATOR, memberId: member.memberId })
      completeSyncFuture(member, { errorCode: ErrorCode.NOT_COORDINATOR })
    }
  }
}
