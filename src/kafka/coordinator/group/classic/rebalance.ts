/**
 * Moves a classic group from one generation to the next (GroupMetadataManager#prepareRebalance and the methods after
 * it).
 *
 * These functions change the live group at once. They write a record only for a group that has become empty: that of a
 * generation with members is written when the leader has sent the assignments (`sync.ts`). Timers have names; a timer
 * that fires looks up the group again, because the group may have changed.
 */
import { ErrorCode } from '../../../protocol/errors.ts'
import type { CoordinatorRecord } from '../../coordinator-record.ts'
import type { GroupScope } from '../group-shard.ts'
import { completeSyncFuture } from './classic-group.ts'
import type { ClassicGroup } from './classic-group.ts'
import { EMPTY_ASSIGNMENT } from './classic-member.ts'
import type { ClassicMember } from './classic-member.ts'
import { groupMetadataRecord } from './classic-records.ts'
import { assignedPartitionsOf } from './consumer-protocol.ts'

type Records = readonly CoordinatorRecord[]
const NOTHING: Records = []

const joinTimer = (groupId: string): string => `join-${groupId}`
const syncTimer = (groupId: string): string => `sync-${groupId}`
export const heartbeatTimer = (groupId: string, memberId: string): string => `heartbeat-${groupId}-${memberId}`

/**
 * Call after a member joined, left or changed. Starts a rebalance, or completes the current one if no JoinGroup is
 * missing.
 */
export function rebalanceOrCompleteJoin(scope: GroupScope, group: ClassicGroup): Records {
  return group.canRebalance ? prepareRebalance(scope, group) : maybeCompleteJoin(scope, group)
}

export function prepareRebalance(scope: GroupScope, group: ClassicGroup): Records {
  if (group.state === 'CompletingRebalance') propagate(scope, group, ErrorCode.REBALANCE_IN_PROGRESS, undefined)
  group.pendingSync.clear()
  scope.shard.cancel(syncTimer(group.groupId))
  const isInitial = group.state === 'Empty'
  if (isInitial) {
    // The first member is seldom alone, so wait for others.
    const delayMs = scope.settings.groupInitialRebalanceDelayMs
    scheduleInitial(scope, group.groupId, delayMs, Math.max(group.rebalanceTimeoutMs - delayMs, 0))
  }
  transition(scope, group, 'PreparingRebalance')
  scope.mark(isInitial ? 'group-initial-rebalance' : 'group-rebalance')
  if (isInitial) return NOTHING
  if (group.hasAllMembersJoined) return completeJoin(scope, group)
  scheduleCompletion(scope, group)
  return NOTHING
}

export function maybeCompleteJoin(scope: GroupScope, group: ClassicGroup): Records {
  // The first rebalance of an empty group waits for its initial delay, even when all members have joined.
  const isDue = group.state === 'PreparingRebalance' && group.previousState !== 'Empty' && group.hasAllMembersJoined
  return isDue ? completeJoin(scope, group) : NOTHING
}

/** Starts the next generation, when all members have joined or the rebalance timeout has expired. */
function completeJoin(scope: GroupScope, group: ClassicGroup): Records {
  scope.shard.cancel(joinTimer(group.groupId))
  // Static members stay in the group until their session expires, because they may be restarting.
  for (const member of group.members.values()) {
    if (member.awaitingJoin !== undefined || member.isStatic) continue
    group.remove(member.memberId)
    cancelHeartbeat(scope, group.groupId, member.memberId)
    scope.mark('group-member-missed-rebalance')
  }
  if (group.state === 'Dead') return NOTHING
  if (!group.electJoinedLeader() && group.members.size > 0) {
    // Only static members are left, and none has rejoined. Wait until they rejoin or their sessions expire.
    scheduleCompletion(scope, group)
    return NOTHING
  }
  const from = group.state
  group.initNextGeneration(scope.nowMs())
  observeState(scope, group, from)
  if (group.isEmpty) return [groupMetadataRecord(group, new Map())]
  for (const member of group.members.values()) {
    group.completeJoinFuture(member, {
      errorCode: ErrorCode.NONE,
      memberId: member.memberId,
      generationId: group.generationId,
      protocolType: group.protocolType,
      protocolName: group.protocolName,
      leader: group.leaderId ?? '',
      skipAssignment: false,
      members: group.isLeader(member.memberId) ? group.joinedMembers() : [],
    })
    scheduleHeartbeat(scope, group, member)
    member.isNew = false
    group.pendingSync.add(member.memberId)
  }
  const { groupId, generationId } = group
  scope.shard.schedule(syncTimer(groupId), group.rebalanceTimeoutMs, () => expireSync(scope, groupId, generationId))
  return NOTHING
}

// ---- assignments ----

/**
 * Answers each parked SyncGroup with the member's assignment or with the error. Without `assignments` every member's
 * assignment becomes empty.
 */
export function propagate(
  scope: GroupScope,
  group: ClassicGroup,
  errorCode: number,
  assignments: ReadonlyMap<string, Uint8Array> | undefined,
): void {
  const isGood = errorCode === ErrorCode.NONE
  for (const member of group.members.values()) {
    member.assignment = assignments?.get(member.memberId) ?? EMPTY_ASSIGNMENT
    const wasWaiting = completeSyncFuture(member, {
      errorCode,
      assignment: member.assignment,
      protocolType: isGood ? group.protocolType : null,
      protocolName: isGood ? group.protocolName : null,
    })
    // The session timer may have fired while the SyncGroup was parked, so restart it.
    if (wasWaiting) scheduleHeartbeat(scope, group, member)
    if (isGood) observeAssignment(scope, group, member)
  }
}

/** Notes the SyncGroup of a member, and stops the timer for missing SyncGroups when it is no longer needed. */
export function receivedSync(scope: GroupScope, group: ClassicGroup, memberId: string): void {
  group.pendingSync.delete(memberId)
  const isAwaiting = group.state === 'CompletingRebalance' || group.state === 'Stable'
  if (!isAwaiting || group.pendingSync.size === 0) scope.shard.cancel(syncTimer(group.groupId))
}

// ---- sessions ----

/** Starts the member's session timer again. */
export function scheduleHeartbeat(
  scope: GroupScope,
  group: ClassicGroup,
  member: ClassicMember,
  timeoutMs: number = member.sessionTimeoutMs,
): void {
  const { groupId } = group
  const { memberId } = member
  scope.shard.schedule(heartbeatTimer(groupId, memberId), timeoutMs, () => expireHeartbeat(scope, groupId, memberId))
}

/** Drops a member id from a MEMBER_ID_REQUIRED response if no member joins with it in time. */
export function schedulePendingMember(scope: GroupScope, groupId: string, memberId: string, timeoutMs: number): void {
  scope.shard.schedule(heartbeatTimer(groupId, memberId), timeoutMs, () => expireHeartbeat(scope, groupId, memberId))
}

export function cancelHeartbeat(scope: GroupScope, groupId: string, memberId: string): void {
  scope.shard.cancel(heartbeatTimer(groupId, memberId))
}

function expireHeartbeat(scope: GroupScope, groupId: string, memberId: string): Records {
  const group = scope.classic.find(groupId)
  if (group === undefined || group.state === 'Dead') return NOTHING
  if (group.pendingJoin.has(memberId)) {
    group.remove(memberId)
    return group.state === 'PreparingRebalance' && group.hasAllMembersJoined ? completeJoin(scope, group) : NOTHING
  }
  const member = group.members.get(memberId)
  if (member === undefined || member.hasSatisfiedHeartbeat) return NOTHING
  scope.mark('group-session-expired')
  group.completeJoinFuture(member, { errorCode: ErrorCode.UNKNOWN_MEMBER_ID, memberId: '' })
  group.remove(memberId)
  if (group.state === 'Stable' || group.state === 'CompletingRebalance') return rebalanceOrCompleteJoin(scope, group)
  return group.state === 'PreparingRebalance' && group.hasAllMembersJoined ? completeJoin(scope, group) : NOTHING
}

// ---- internal ----

export function transition(scope: GroupScope, group: ClassicGroup, to: ClassicGroup['state']): void {
  const from = group.state
  group.transitionTo(to, scope.nowMs())
  observeState(scope, group, from)
}

function observeState(scope: GroupScope, group: ClassicGroup, from: ClassicGroup['state']): void {
  const { env, partition, coordinatorEpoch } = scope.shard
  env.observe({
    kind: 'group-state',
    groupId: group.groupId,
    from,
    to: group.state,
    epoch: group.generationId,
    members: group.members.size,
    partition,
    coordinatorEpoch,
  })
}

function observeAssignment(
  { shard: { env, coordinatorEpoch } }: GroupScope,
  group: ClassicGroup,
  { memberId, assignment }: ClassicMember,
): void {
  const partitions = group.usesConsumerProtocol ? assignedPartitionsOf(assignment) : []
  env.observe({
    kind: 'member-assigned',
    groupId: group.groupId,
    memberId,
    epoch: group.generationId,
    protocol: 'classic',
    coordinatorEpoch,
    partitions,
    releasing: [],
  })
}

/**
 * As in Kafka, the timer is not retried: the group is in its next generation even if the log refuses the record. The
 * other timers of a classic group find nothing left to do when they run again.
 */
function scheduleJoinTimer(
  scope: GroupScope,
  groupId: string,
  delayMs: number,
  expire: (group: ClassicGroup) => Records,
): void {
  const operation = (): Records => {
    const group = scope.classic.find(groupId)
    return group === undefined ? NOTHING : expire(group)
  }
  scope.shard.schedule(joinTimer(groupId), delayMs, operation, { retries: false })
}

function scheduleCompletion(scope: GroupScope, group: ClassicGroup): void {
  scheduleJoinTimer(scope, group.groupId, group.rebalanceTimeoutMs, current => completeJoin(scope, current))
}

/** New members prolong the delay, up to the rebalance timeout (InitialDelayedJoin, KIP-134). */
function scheduleInitial(scope: GroupScope, groupId: string, delayMs: number, remainingMs: number): void {
  scheduleJoinTimer(scope, groupId, delayMs, group => {
    if (!group.newMemberAdded || remainingMs === 0) return completeJoin(scope, group)
    group.newMemberAdded = false
    scheduleInitial(
      scope,
      groupId,
      Math.min(scope.settings.groupInitialRebalanceDelayMs, remainingMs),
      Math.max(remainingMs - delayMs, 0),
    )
    return NOTHING
  })
}

/** Removes members that got the generation in a JoinGroup response but never sent SyncGroup. */
function expireSync(scope: GroupScope, groupId: string, generationId: number): Records {
  const group = scope.classic.find(groupId)
  if (group === undefined || group.generationId !== generationId || group.pendingSync.size === 0) return NOTHING
  if (group.state !== 'CompletingRebalance' && group.state !== 'Stable') return NOTHING
  for (const memberId of group.pendingSync) {
    group.remove(memberId)
    cancelHeartbeat(scope, groupId, memberId)
  }
  scope.mark('group-sync-expired')
  return prepareRebalance(scope, group)
}
