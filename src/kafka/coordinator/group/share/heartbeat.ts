/**
 * ShareGroupHeartbeat (KIP-932; GroupMetadataManager#shareGroupHeartbeat). With this request a member of a share group
 * joins, keeps its session alive, subscribes and leaves.
 *
 *   1. Update the member from the request. A changed subscription or changed topic metadata increases the group epoch.
 *   2. Record subscribed partitions without a share state as initializing, and request their initialization.
 *   3. If the group epoch is beyond the assignment epoch, compute a target assignment of initialized partitions.
 *   4. The member gets its target at once. It need not wait until other members have given up partitions, because the
 *      members of a share group can read the same partition.
 */
import { ApiError } from '../../../protocol/api-error.ts'
import { ErrorCode } from '../../../protocol/errors.ts'
import type { ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse } from '../../../protocol/generated/types.ts'
import type { CoordinatorRecord } from '../../coordinator-record.ts'
import type { CoordinatorResult } from '../../runtime/coordinator-runtime.ts'
import type { RequestSender } from '../classic/messages.ts'
import { assignmentOf, sameAssignment, topicPartitionsOf } from '../consumer/assignment.ts'
import type { Assignment } from '../consumer/assignment.ts'
import { LEAVE_EPOCH, sameNames, sortedNames } from '../consumer/consumer-member.ts'
import { subscribedTopicImages } from '../consumer/subscription-metadata.ts'
import type { GroupScope } from '../group-shard.ts'
import { ShareGroup, newShareMember } from './share-group.ts'
import type { ShareMember } from './share-group.ts'
import {
  currentAssignmentRecord,
  groupEpochRecord,
  memberRecord,
  memberTombstones,
  partitionsRecord,
  targetEpochRecord,
  targetRecord,
} from './share-records.ts'
import { assignShares } from './simple-assignor.ts'

export type ShareHeartbeatResponse = Partial<ShareGroupHeartbeatResponse>

export interface ShareHeartbeat extends CoordinatorResult<ShareHeartbeatResponse> {
  /** Partitions without an initialized share state, for which no initialization request is pending. */
  readonly toInitialize: Assignment
}

const METADATA_REFRESH_INTERVAL_MS = 300_000
const NOTHING: Assignment = new Map()

/**
 * @throws ApiError GROUP_ID_NOT_FOUND, UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH, GROUP_MAX_SIZE_REACHED
 */
export function shareGroupHeartbeat(
  scope: GroupScope,
  sender: RequestSender,
  request: ShareGroupHeartbeatRequest,
): ShareHeartbeat {
  const { groupId, memberId, memberEpoch } = request
  if (memberEpoch === LEAVE_EPOCH) return leave(scope, groupId, memberId, memberEpoch)
  const isJoining = memberEpoch === 0
  const group = groupFor(scope, groupId, isJoining)
  // Unreached: plans keep Kafka's limit, since checkers demand progress of every member.
  if (group.members.size >= scope.share.groupShareMaxSize && !group.members.has(memberId))
    throw new ApiError(ErrorCode.GROUP_MAX_SIZE_REACHED)
  const member = memberFor(scope, group, memberId, memberEpoch)
  const wanted = withRequest(member, sender, request)
  const records: CoordinatorRecord[] = []
  if (!sameMetadata(wanted, member) || !group.members.has(memberId)) records.push(memberRecord(groupId, wanted))
  const members = [...group.members.values()].map(one => (one.memberId === memberId ? wanted : one))
  if (!members.includes(wanted)) members.push(wanted)

  const { toInitialize, initializing } = uninitialized(scope, group, members)
  // The record goes before every request, so a coordinator that cannot commit sends none.
  if (toInitialize.size > 0 || !sameAssignment(initializing, group.initializing))
    records.push(
      partitionsRecord(scope.image, groupId, {
        initializing,
        initialized: group.initialized,
        deleting: new Set([...group.deleting].filter(topicId => !initializing.has(topicId))),
      }),
    )
  const groupEpoch = nextGroupEpoch(scope, group, { member, wanted, members }, records)
  const target = nextTarget(scope, group, { wanted, members, groupEpoch }, records)
  const reported =
    target.epoch === wanted.memberEpoch
      ? wanted
      : { ...wanted, memberEpoch: target.epoch, previousMemberEpoch: wanted.memberEpoch, assigned: target.assignment }
  if (reported !== wanted) records.push(currentAssignmentRecord(groupId, reported))
  scheduleShareSession(scope, groupId, memberId)
  const response: ShareHeartbeatResponse = {
    errorCode: ErrorCode.NONE,
    memberId,
    memberEpoch: reported.memberEpoch,
    heartbeatIntervalMs: scope.shareSettingsOf(groupId).groupShareHeartbeatIntervalMs,
    assignment: null,
  }
  // A client repeats its subscription after an error. It may have missed its assignment, too.
  if (isJoining || request.subscribedTopicNames !== null || !sameAssignment(reported.assigned, member.assigned))
    response.assignment = { topicPartitions: topicPartitionsOf(reported.assigned) }
  return { records, response, toInitialize, onAppended: () => observe(scope, groupId) }
}

/** @throws ApiError INVALID_REQUEST */
export function validateShareHeartbeat({
  groupId,
  memberId,
  memberEpoch,
  rackId,
  subscribedTopicNames,
}: ShareGroupHeartbeatRequest): void {
  const refuse = (message: string): never => {
    throw new ApiError(ErrorCode.INVALID_REQUEST, message)
  }
  if (groupId.trim() === '') refuse("GroupId can't be empty.")
  if (memberId.trim() === '') refuse("MemberId can't be empty.")
  if (rackId?.trim() === '') refuse("RackId can't be empty.")
  if (memberEpoch < LEAVE_EPOCH) refuse('MemberEpoch is invalid.')
  if (memberEpoch === 0 && (subscribedTopicNames === null || subscribedTopicNames.length === 0))
    refuse('SubscribedTopicNames must be set in first request.')
}

function groupFor(scope: GroupScope, groupId: string, isJoining: boolean): ShareGroup {
  const existing = scope.state.groups.get(groupId)
  if (existing?.kind === 'share') return existing
  // Groups of other types are not converted, not even a group that has only offsets.
  if (!isJoining || scope.classic.isTaken(groupId))
    throw new ApiError(ErrorCode.GROUP_ID_NOT_FOUND, `Share group ${groupId} not found.`)
  return new ShareGroup(groupId)
}

function memberFor(scope: GroupScope, group: ShareGroup, memberId: string, memberEpoch: number): ShareMember {
  const member = group.members.get(memberId)
  if (member === undefined) {
    if (memberEpoch !== 0)
      throw new ApiError(ErrorCode.UNKNOWN_MEMBER_ID, `Member ${memberId} is not a member of group ${group.groupId}.`)
    return newShareMember(memberId)
  }
  // The response with the newer epoch may have been lost. Epoch 0 means that the member rejoins.
  if (memberEpoch !== 0 && memberEpoch !== member.memberEpoch && memberEpoch !== member.previousMemberEpoch) {
    scope.mark('share-group-member-fenced')
    throw new ApiError(
      ErrorCode.FENCED_MEMBER_EPOCH,
      `The share group member has epoch ${member.memberEpoch}, not ${memberEpoch}. The member must abandon all its ` +
        'partitions and rejoin.',
    )
  }
  return member
}

/** Fields that the request omits keep their values. */
function withRequest(
  member: ShareMember,
  { clientId, clientHost }: RequestSender,
  { rackId, subscribedTopicNames }: ShareGroupHeartbeatRequest,
): ShareMember {
  return {
    ...member,
    clientId,
    clientHost,
    rackId: rackId ?? member.rackId,
    subscribedTopicNames:
      subscribedTopicNames === null ? member.subscribedTopicNames : sortedNames(subscribedTopicNames),
  }
}

function sameMetadata(a: ShareMember, b: ShareMember): boolean {
  return (
    a.rackId === b.rackId &&
    a.clientId === b.clientId &&
    a.clientHost === b.clientHost &&
    sameNames(a.subscribedTopicNames, b.subscribedTopicNames)
  )
}

/**
 * Partitions of subscribed topics without an initialized state. `initializing`: all of them; `toInitialize`: those
 * without a pending initialization request.
 */
function uninitialized(
  scope: GroupScope,
  group: ShareGroup,
  members: readonly ShareMember[],
): { readonly initializing: Assignment; readonly toInitialize: Assignment } {
  const open: [topicId: string, partition: number][] = []
  for (const { id, partitions } of subscribedTopicImages(
    scope.image,
    new Set(members.flatMap(({ subscribedTopicNames }) => subscribedTopicNames)),
  )) {
    const existing = group.initialized.get(id) ?? []
    for (const partition of partitions.keys()) if (!existing.includes(partition)) open.push([id, partition])
  }
  const of = (some: typeof open): Assignment =>
    assignmentOf(some.map(([topicId, partition]) => ({ topicId, partitions: [partition] })))
  return {
    initializing: of(open),
    toInitialize: of(open.filter(([topicId, partition]) => !scope.isInitializing(group.groupId, topicId, partition))),
  }
}

interface Changing {
  /** The member before this request. */
  readonly member: ShareMember
  /** The member with the fields of this request. */
  readonly wanted: ShareMember
  /** All members of the group, with the change. */
  readonly members: readonly ShareMember[]
}

function nextGroupEpoch(
  scope: GroupScope,
  group: ShareGroup,
  { member, wanted, members }: Changing,
  records: CoordinatorRecord[],
): number {
  const nowMs = scope.nowMs()
  const hasChanged =
    !sameNames(wanted.subscribedTopicNames, member.subscribedTopicNames) || hasUnassignedPartitions(scope, group)
  if (!hasChanged && !scope.refreshes.isDue(group.groupId, group.groupEpoch, nowMs)) return group.groupEpoch
  const hash = scope.topicHashes.of(new Set(members.flatMap(({ subscribedTopicNames }) => subscribedTopicNames)))
  const isBump = hasChanged || hash !== group.metadataHash
  const groupEpoch = group.groupEpoch + (isBump ? 1 : 0)
  if (isBump) records.push(groupEpochRecord(group.groupId, groupEpoch, hash))
  scope.refreshes.done(group.groupId, groupEpoch, nowMs + METADATA_REFRESH_INTERVAL_MS)
  return groupEpoch
}

/** True if the target assignment is of the current epoch, but lacks initialized partitions of a subscribed topic. */
function hasUnassignedPartitions({ image }: GroupScope, group: ShareGroup): boolean {
  if (group.assignmentEpoch < group.groupEpoch) return false
  const assigned = assignmentOf([...group.targets.values()].flatMap(target => topicPartitionsOf(target)))
  return subscribedTopicImages(image, group.subscribedTopics()).some(({ id }) =>
    group.initialized.get(id)?.some(partition => assigned.get(id)?.includes(partition) !== true),
  )
}

function nextTarget(
  scope: GroupScope,
  group: ShareGroup,
  {
    wanted,
    members,
    groupEpoch,
  }: { readonly wanted: ShareMember; readonly members: readonly ShareMember[]; readonly groupEpoch: number },
  records: CoordinatorRecord[],
): { readonly epoch: number; readonly assignment: Assignment } {
  if (groupEpoch <= group.assignmentEpoch)
    return { epoch: group.assignmentEpoch, assignment: group.target(wanted.memberId) }
  const targets = assignShares(
    members.map(({ memberId, subscribedTopicNames }) => ({
      memberId,
      topicIds: subscribedTopicImages(scope.image, subscribedTopicNames)
        .map(({ id }) => id)
        .filter(id => group.initialized.has(id)),
    })),
    group.initialized,
  )
  for (const [memberId, target] of targets)
    if (!group.targets.has(memberId) || !sameAssignment(group.target(memberId), target))
      records.push(targetRecord(group.groupId, memberId, target))
  records.push(targetEpochRecord(group.groupId, groupEpoch, scope.nowMs()))
  return { epoch: groupEpoch, assignment: targets.get(wanted.memberId)! }
}

function leave(scope: GroupScope, groupId: string, memberId: string, memberEpoch: number): ShareHeartbeat {
  const group = scope.state.shareGroup(groupId)
  if (group === undefined) throw new ApiError(ErrorCode.GROUP_ID_NOT_FOUND, `Share group ${groupId} not found.`)
  if (!group.members.has(memberId)) throw new ApiError(ErrorCode.UNKNOWN_MEMBER_ID)
  scope.mark('share-group-member-left')
  return {
    records: removeShareMember(scope, group, memberId),
    response: { errorCode: ErrorCode.NONE, memberId, memberEpoch },
    toInitialize: NOTHING,
    onAppended: () => observe(scope, groupId),
  }
}

/** Returns the records that remove the member. The next target assignment gives its partitions to other members. */
function removeShareMember(scope: GroupScope, group: ShareGroup, memberId: string): CoordinatorRecord[] {
  const { groupId } = group
  const topics = new Set(
    [...group.members.values()]
      .filter(one => one.memberId !== memberId)
      .flatMap(({ subscribedTopicNames }) => subscribedTopicNames),
  )
  scope.shard.cancel(sessionTimer(groupId, memberId))
  scope.shard.env.observe({ kind: 'member-left', groupId, memberId, protocol: 'share', isReplaced: false })
  return [
    ...memberTombstones(groupId, memberId),
    groupEpochRecord(groupId, group.groupEpoch + 1, scope.topicHashes.of(topics)),
  ]
}

export const sessionTimer = (groupId: string, memberId: string): string => `share-session-${groupId}-${memberId}`

export function scheduleShareSession(scope: GroupScope, groupId: string, memberId: string): void {
  scope.shard.schedule(
    sessionTimer(groupId, memberId),
    scope.shareSettingsOf(groupId).groupShareSessionTimeoutMs,
    () => {
      const group = scope.state.shareGroup(groupId)
      if (group?.members.has(memberId) !== true) return []
      scope.mark('share-group-session-expired')
      return removeShareMember(scope, group, memberId)
    },
  )
}

/** Records these partitions as initialized, so that the next heartbeat can assign them. */
export function sharesInitialized(scope: GroupScope, groupId: string, done: Assignment): CoordinatorRecord[] {
  const group = scope.state.shareGroup(groupId)
  if (group === undefined) return []
  const initialized = assignmentOf(
    [...topicPartitionsOf(group.initialized), ...topicPartitionsOf(done)].filter(({ topicId }) =>
      scope.image.topics.has(topicId),
    ),
  )
  const initializing = assignmentOf(
    topicPartitionsOf(group.initializing).map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.filter(partition => !(initialized.get(topicId)?.includes(partition) ?? false)),
    })),
  )
  if (sameAssignment(initialized, group.initialized) && sameAssignment(initializing, group.initializing)) return []
  return [partitionsRecord(scope.image, groupId, { initializing, initialized, deleting: group.deleting })]
}

function observe({ shard: { env, partition, coordinatorEpoch }, state }: GroupScope, groupId: string): void {
  const group = state.shareGroup(groupId)
  if (group !== undefined)
    env.observe({
      kind: 'group-state',
      groupId,
      from: '',
      to: group.state,
      epoch: group.groupEpoch,
      members: group.members.size,
      partition,
      coordinatorEpoch,
    })
}
