/**
 * ConsumerGroupHeartbeat (KIP-848; GroupMetadataManager#consumerGroupHeartbeat). With this request a member joins,
 * keeps its session alive, subscribes, acknowledges revocations and leaves.
 *
 *   1. Update the member from the request. A changed subscription or changed topic metadata increases the group epoch.
 *   2. If the group epoch is beyond the assignment epoch, compute a new target assignment, but not more often than
 *      group.consumer.assignment.interval.ms allows.
 *   3. Reconcile the member with its target (see `reconcile`).
 *
 * All decisions use the state built from records, and their own records are written as one batch.
 */
import { ApiError } from '../../../protocol/api-error.ts'
import { ErrorCode } from '../../../protocol/errors.ts'
import type {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
} from '../../../protocol/generated/types.ts'
import type { CoordinatorRecord } from '../../coordinator-record.ts'
import type { CoordinatorResult } from '../../runtime/coordinator-runtime.ts'
import { groupTombstone } from '../classic/classic-records.ts'
import type { RequestSender } from '../classic/messages.ts'
import type { GroupScope } from '../group-shard.ts'
import { assignmentOfOwned, sameAssignment, topicPartitionsOf } from './assignment.ts'
import { ConsumerGroup, withResolved } from './consumer-group.ts'
import type { ResolvedRegex } from './consumer-group.ts'
import {
  newMember,
  sameCurrentAssignment,
  sameMetadata,
  sameNames,
  sameSubscription,
  sortedNames,
  STATIC_LEAVE_EPOCH,
} from './consumer-member.ts'
import type { ConsumerMember } from './consumer-member.ts'
import {
  currentAssignmentRecord,
  groupEpochRecord,
  memberRecord,
  memberTombstones,
  targetRecord,
} from './consumer-records.ts'
import { leftTemporarily, reconcile } from './current-assignment.ts'
import type { MemberTarget } from './current-assignment.ts'
import { observeAssignment, observeMember } from './observe-member.ts'
import { isResolutionDue, resolveRegexes } from './regular-expressions.ts'
import { cancelRevocation, removeMember, scheduleRevocation, scheduleSession } from './sessions.ts'
import { changesAssignor, computeTarget } from './target-assignment.ts'
import { isLeaving, validateMemberEpoch } from './validate-heartbeat.ts'

export type ConsumerHeartbeatResult = Partial<ConsumerGroupHeartbeatResponse>

/** How often a group checks the metadata when no topic change triggers it. */
const METADATA_REFRESH_INTERVAL_MS = 2_147_483_647

/**
 * @throws ApiError GROUP_ID_NOT_FOUND, UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH, FENCED_INSTANCE_ID,
 * UNRELEASED_INSTANCE_ID, GROUP_MAX_SIZE_REACHED, INVALID_REGULAR_EXPRESSION
 */
export function consumerGroupHeartbeat(
  scope: GroupScope,
  sender: RequestSender,
  request: ConsumerGroupHeartbeatRequest,
): CoordinatorResult<ConsumerHeartbeatResult> {
  if (isLeaving(request.memberEpoch)) return leave(scope, request)
  const records: CoordinatorRecord[] = []
  const isJoining = request.memberEpoch === 0
  const group = groupFor(scope, request.groupId, isJoining, records)
  const { groupId } = group
  // Unreached: plans keep Kafka's limit, since checkers demand progress of every member.
  if (!hasRoomFor(scope, group, request)) throw new ApiError(ErrorCode.GROUP_MAX_SIZE_REACHED)
  const memberId = request.memberId === '' ? scope.drawMemberId() : request.memberId
  const { member, former } = memberFor(scope, group, { ...request, memberId }, records)
  const wanted = withRequest(member, sender, request)
  if (!sameMetadata(wanted, member) || (former === undefined && !group.members.has(memberId)))
    records.push(memberRecord(groupId, wanted))

  const { groupEpoch, regexes } = nextGroupEpoch(scope, group, { member, wanted, former }, records)
  const target = nextTarget(scope, group, { wanted, former, groupEpoch, regexes }, records)

  const reconciled = reconcile(wanted, {
    target,
    owned: request.topicPartitions,
    hasSubscriptionChanged: !sameSubscription(wanted, member),
    isSubscribed: topicId => topicsOf(wanted, regexes).includes(scope.image.topics.get(topicId)?.name ?? ''),
    isFree: (topicId, partition) => group.partitionEpoch(topicId, partition) === -1,
  })
  if (
    !sameCurrentAssignment(reconciled, wanted) ||
    (isJoining && !group.members.has(memberId) && former === undefined)
  ) {
    records.push(currentAssignmentRecord(groupId, reconciled))
    if (reconciled.state === 'unrevoked-partitions') scheduleRevocation(scope, groupId, reconciled)
    else cancelRevocation(scope, groupId, memberId)
  }
  scheduleSession(scope, groupId, memberId)
  const response: ConsumerHeartbeatResult = {
    errorCode: ErrorCode.NONE,
    memberId,
    memberEpoch: reconciled.memberEpoch,
    heartbeatIntervalMs: scope.settingsOf(groupId).groupConsumerHeartbeatIntervalMs,
    assignment: null,
  }
  // A client sends all fields when it joins or after an error. It may have missed its assignment, so repeat it.
  const isFull =
    isJoining ||
    (request.rebalanceTimeoutMs !== -1 &&
      (request.subscribedTopicNames !== null || request.subscribedTopicRegex !== null) &&
      request.topicPartitions !== null)
  if (isFull || !sameAssignment(assignmentOfOwned(reconciled.assigned), assignmentOfOwned(member.assigned))) {
    response.assignment = { topicPartitions: topicPartitionsOf(assignmentOfOwned(reconciled.assigned)) }
  }
  const onAppended = (): void => {
    if (former !== undefined) observeAssignment(scope, groupId, former, undefined)
    observeMember(scope, groupId, memberId, member)
  }
  return { records, response, onAppended }
}

function groupFor(scope: GroupScope, groupId: string, isJoining: boolean, records: CoordinatorRecord[]): ConsumerGroup {
  const existing = scope.state.groups.get(groupId)
  if (existing?.kind === 'consumer') return existing
  if (!isJoining) throw new ApiError(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} not found.`)
  if (!scope.classic.isTaken(groupId)) return new ConsumerGroup(groupId)
  // Unlike Kafka, members of both protocols cannot share a group (group.consumer.migration.policy=disabled). An empty
  // classic group is converted.
  if (existing?.kind === 'share' || scope.classic.find(groupId)?.isEmpty !== true)
    throw new ApiError(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} is not a consumer group.`)
  records.push(groupTombstone(groupId))
  scope.noteDeletion(groupId, scope.classic.find(groupId)!.generationId)
  return new ConsumerGroup(groupId)
}

type HeartbeatRequest = ConsumerGroupHeartbeatRequest

/** Kafka refuses even a static member that returns under a new member id (known issue KAFKA-20601). */
function hasRoomFor(scope: GroupScope, group: ConsumerGroup, { memberId, instanceId }: HeartbeatRequest): boolean {
  if (group.members.size < scope.settings.groupConsumerMaxSize || group.members.has(memberId)) return true
  return scope.shard.env.fixes.has('KAFKA-20601') && instanceId !== null && group.staticMembers.has(instanceId)
}

/** `former`: id of the static member that this member replaces. */
function memberFor(
  scope: GroupScope,
  group: ConsumerGroup,
  request: HeartbeatRequest,
  records: CoordinatorRecord[],
): { member: ConsumerMember; former?: string } {
  const { memberId, memberEpoch, instanceId, topicPartitions } = request
  const isJoining = memberEpoch === 0
  if (instanceId === null) {
    const member = group.members.get(memberId)
    if (member === undefined && !isJoining)
      throw new ApiError(ErrorCode.UNKNOWN_MEMBER_ID, `Member ${memberId} is not a member of group ${group.groupId}.`)
    if (member === undefined) return { member: newMember(memberId) }
    fencing(scope, () => validateMemberEpoch(member, memberEpoch, topicPartitions))
    return { member }
  }
  const holder = group.staticMember(instanceId)
  if (!isJoining) {
    if (holder === undefined) {
      // Of two members with one instance id, the first to go removes it for both (ConsumerGroup#removeStaticMember).
      const { env, coordinatorEpoch } = scope.shard
      if (group.members.get(memberId)?.instanceId === instanceId)
        env.observe({ kind: 'instance-id-forgotten', groupId: group.groupId, memberId, instanceId, coordinatorEpoch })
      throw new ApiError(ErrorCode.UNKNOWN_MEMBER_ID, `Instance id ${instanceId} is unknown.`)
    }
    fencing(scope, () => {
      if (holder.memberId !== memberId)
        throw new ApiError(
          ErrorCode.FENCED_INSTANCE_ID,
          `Static member ${memberId} with instance id ${instanceId} was fenced by member ${holder.memberId}.`,
        )
      validateMemberEpoch(holder, memberEpoch, topicPartitions)
    })
    return { member: holder }
  }
  if (holder === undefined) return { member: group.members.get(memberId) ?? newMember(memberId) }
  checkReleased(scope, request, holder)
  if (holder.memberId === memberId) return { member: holder }
  const member = { ...holder, memberId, memberEpoch: 0, previousMemberEpoch: 0 }
  records.push(
    ...memberTombstones(group.groupId, holder.memberId),
    memberRecord(group.groupId, member),
    targetRecord(group.groupId, memberId, group.target(holder.memberId)),
    currentAssignmentRecord(group.groupId, member),
  )
  scope.mark('consumer-group-static-rejoin')
  return { member, former: holder.memberId }
}

/**
 * A static member can be replaced only after it has left temporarily. Known issue static-member-locked-out: Kafka
 * refuses even the member itself, such as after a lost response.
 */
function checkReleased(scope: GroupScope, { groupId, memberId }: HeartbeatRequest, holder: ConsumerMember): void {
  if (holder.memberEpoch === STATIC_LEAVE_EPOCH) return
  if (holder.memberId === memberId) {
    const { env } = scope.shard
    if (env.fixes.has('static-member-locked-out')) return
    env.observe({ kind: 'static-member-locked-out', groupId, memberId })
  }
  throw new ApiError(
    ErrorCode.UNRELEASED_INSTANCE_ID,
    `The instance id ${holder.instanceId} is owned by member ${holder.memberId}.`,
  )
}

function fencing(scope: GroupScope, validate: () => void): void {
  try {
    validate()
  } catch (error) {
    scope.mark('consumer-group-member-fenced')
    throw error
  }
}

/** Fields that the request omits keep their values. */
function withRequest(member: ConsumerMember, sender: RequestSender, request: HeartbeatRequest): ConsumerMember {
  return {
    ...member,
    instanceId: request.instanceId ?? member.instanceId,
    rackId: request.rackId ?? member.rackId,
    rebalanceTimeoutMs: request.rebalanceTimeoutMs === -1 ? member.rebalanceTimeoutMs : request.rebalanceTimeoutMs,
    serverAssignor: request.serverAssignor ?? member.serverAssignor,
    subscribedTopicNames:
      request.subscribedTopicNames === null ? member.subscribedTopicNames : sortedNames(request.subscribedTopicNames),
    subscribedTopicRegex: request.subscribedTopicRegex ?? member.subscribedTopicRegex,
    clientId: sender.clientId,
    clientHost: sender.clientHost,
  }
}

interface Changing {
  /** The member before this request. */
  readonly member: ConsumerMember
  /** The member with the fields of this request. */
  readonly wanted: ConsumerMember
  /** Id of the static member that this member replaces. */
  readonly former: string | undefined
}

function nextGroupEpoch(
  scope: GroupScope,
  group: ConsumerGroup,
  { member, wanted, former }: Changing,
  records: CoordinatorRecord[],
): { groupEpoch: number; regexes: ReadonlyMap<string, ResolvedRegex> } {
  const nowMs = scope.nowMs()
  // In Kafka, another assignor takes effect only when something else changes (known issue KAFKA-20434).
  const hasChanged =
    needsNewTarget(group, member, wanted) ||
    (scope.shard.env.fixes.has('KAFKA-20434') && changesAssignor(group, former ?? wanted.memberId, wanted))
  const isRefreshing = scope.refreshes.isDue(group.groupId, group.groupEpoch, nowMs) || isResolutionDue(scope, group)
  if (!hasChanged && !isRefreshing && sameSubscription(wanted, member))
    return { groupEpoch: group.groupEpoch, regexes: group.regexes }
  const { names, patterns } = group.subscriptions.with({
    gone: group.members.get(former ?? wanted.memberId),
    come: wanted,
  })
  const resolved = resolveRegexes(scope, group, patterns)
  records.push(...resolved.records)
  if (!hasChanged && !isRefreshing && !resolved.isFresh)
    return { groupEpoch: group.groupEpoch, regexes: resolved.regexes }
  const hash = scope.topicHashes.of(withResolved(names, patterns, resolved.regexes))
  const isBump = hasChanged || resolved.changed || hash !== group.metadataHash
  const groupEpoch = group.groupEpoch + (isBump ? 1 : 0)
  if (isBump) {
    records.push(groupEpochRecord(group.groupId, groupEpoch, hash))
    scope.mark(hasChanged ? 'consumer-group-rebalance' : 'consumer-group-metadata-changed')
  }
  scope.refreshes.done(group.groupId, groupEpoch, nowMs + METADATA_REFRESH_INTERVAL_MS)
  return { groupEpoch, regexes: resolved.regexes }
}

/** A pattern that is not resolved yet needs none: the group epoch increases when its topics are known. */
function needsNewTarget(group: ConsumerGroup, member: ConsumerMember, wanted: ConsumerMember): boolean {
  const regex = wanted.subscribedTopicRegex
  return (
    !sameNames(wanted.subscribedTopicNames, member.subscribedTopicNames) ||
    (regex !== member.subscribedTopicRegex && (regex === '' || group.regexes.has(regex)))
  )
}

function topicsOf(member: ConsumerMember, regexes: ReadonlyMap<string, ResolvedRegex>): readonly string[] {
  const resolved = regexes.get(member.subscribedTopicRegex)
  return resolved === undefined
    ? member.subscribedTopicNames
    : sortedNames([...member.subscribedTopicNames, ...resolved.topics])
}

interface Targeting {
  readonly wanted: ConsumerMember
  readonly former: string | undefined
  readonly groupEpoch: number
  readonly regexes: ReadonlyMap<string, ResolvedRegex>
}

function nextTarget(
  scope: GroupScope,
  group: ConsumerGroup,
  { wanted, former, groupEpoch, regexes }: Targeting,
  records: CoordinatorRecord[],
): MemberTarget {
  const nowMs = scope.nowMs()
  const present = group.target(former ?? wanted.memberId)
  const sinceMs = nowMs - group.assignmentTimestampMs
  // If the wall clock was set back, do not wait for it to catch up.
  const isDue = sinceMs < 0 || sinceMs >= scope.settingsOf(group.groupId).groupConsumerAssignmentIntervalMs
  if (groupEpoch <= group.assignmentEpoch || !isDue) {
    // Kafka finds the target of a static member by its instance id: a member that has just become static has none.
    const hasTarget = wanted.instanceId === null || group.staticMember(wanted.instanceId) !== undefined
    return { epoch: group.assignmentEpoch, assignment: hasTarget ? present : new Map() }
  }
  // Keep the order of joining, whichever member sent the request: the result of an assignor depends on it.
  const members = [...group.members.values()].map(one =>
    one.memberId === wanted.memberId || one.memberId === former ? wanted : one,
  )
  if (!members.includes(wanted)) members.push(wanted)
  const computed = computeTarget(
    scope,
    group,
    members.map(one => ({
      memberId: one.memberId,
      instanceId: one.instanceId,
      topics: topicsOf(one, regexes),
      serverAssignor: one.serverAssignor,
      current: one === wanted ? present : group.target(one.memberId),
    })),
    groupEpoch,
    nowMs,
  )
  records.push(...computed.records)
  return { epoch: groupEpoch, assignment: computed.targets.get(wanted.memberId)! }
}

function leave(
  scope: GroupScope,
  { groupId, memberId, memberEpoch, instanceId }: HeartbeatRequest,
): CoordinatorResult<ConsumerHeartbeatResult> {
  const group = scope.state.consumerGroup(groupId)
  if (group === undefined) throw new ApiError(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} not found.`)
  const member = instanceId === null ? group.members.get(memberId) : group.staticMember(instanceId)
  if (member === undefined) throw new ApiError(ErrorCode.UNKNOWN_MEMBER_ID)
  if (member.memberId !== memberId) throw new ApiError(ErrorCode.FENCED_INSTANCE_ID)
  scope.mark('consumer-group-member-left')
  const response = { errorCode: ErrorCode.NONE, memberId, memberEpoch }
  // The member keeps its partitions until its session expires, and may return under a new member id.
  if (memberEpoch === STATIC_LEAVE_EPOCH) {
    return {
      records: [currentAssignmentRecord(groupId, leftTemporarily(member))],
      response,
      onAppended: () => observeMember(scope, groupId, memberId, member),
    }
  }
  return {
    records: removeMember(scope, group, member),
    response,
    onAppended: () => observeMember(scope, groupId, memberId, member),
  }
}
