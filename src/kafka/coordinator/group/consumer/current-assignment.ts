/**
 * Reconciles a member with its target assignment (KIP-848; Kafka: CurrentAssignmentBuilder).
 *
 * | state                 | the member                       | when: what it does next |
 * |-----------------------|----------------------------------|-------------------------|
 * | stable                | has the assignment of its epoch  | new target: revokes partitions, or takes the new epoch |
 * | unrevoked-partitions  | must revoke partitions first     | its request no longer lists them: as for a new target |
 * | unreleased-partitions | waits for partitions that other members still own | some have become free: takes them |
 *
 * A member takes the target's epoch only when it has nothing left to revoke. If a newer target makes it revoke again,
 * its epoch stays (KAFKA-19974). A member gets a partition only when no other member owns it, which includes
 * partitions that are not revoked yet. `null` as owned partitions means "unchanged", not "none".
 *
 * The target may be older than the member's subscription. The member loses topics that it no longer subscribes to at
 * once, and does not get them from such a target (KAFKA-19431).
 */
import { ApiError } from '../../../protocol/api-error.ts'
import { ErrorCode } from '../../../protocol/errors.ts'
import { NOTHING_OWNED, ownedOf } from './assignment.ts'
import type { Assignment, OwnedPartitions, TopicPartitions } from './assignment.ts'
import { STATIC_LEAVE_EPOCH } from './consumer-member.ts'
import type { ConsumerMember, MemberState } from './consumer-member.ts'

export interface MemberTarget {
  readonly epoch: number
  readonly assignment: Assignment
}

export interface Reconciling {
  readonly target: MemberTarget
  /** The partitions that the request lists. */
  readonly owned: readonly TopicPartitions[] | null
  readonly hasSubscriptionChanged: boolean
  isSubscribed(topicId: string): boolean
  /** The partition has no owner. */
  isFree(topicId: string, partition: number): boolean
}

/**
 * Returns the same object when nothing changes.
 * @throws ApiError FENCED_MEMBER_EPOCH
 */
export function reconcile(member: ConsumerMember, o: Reconciling): ConsumerMember {
  const { target, owned } = o
  switch (member.state) {
    case 'stable':
      return member.memberEpoch === target.epoch ? withoutUnsubscribed(member, o) : next(member, o)
    case 'unrevoked-partitions':
      return ownsAny(owned, member.pendingRevocation) ? withoutUnsubscribed(member, o) : next(member, o)
    case 'unreleased-partitions':
      return next(member, o)
    case 'unknown':
      // A newer coordinator wrote an unknown state. The member must rejoin without partitions.
      if (owned === null || owned.length > 0) throw new ApiError(ErrorCode.FENCED_MEMBER_EPOCH)
      return next(member, o)
  }
}

type Entry = readonly [topicId: string, partition: number, epoch: number]

function entriesOf(owned: OwnedPartitions): Entry[] {
  return [...owned].flatMap(([topicId, epochs]) =>
    [...epochs].map(([partition, epoch]): Entry => [topicId, partition, epoch]),
  )
}

/** Takes away the topics that the request has unsubscribed from. The member's epoch stays. */
function withoutUnsubscribed(member: ConsumerMember, o: Reconciling): ConsumerMember {
  if (!o.hasSubscriptionChanged) return member
  const entries = entriesOf(member.assigned)
  const lost = entries.filter(([topicId]) => !o.isSubscribed(topicId))
  if (lost.length === 0) return member
  const kept = ownedOf(entries.filter(([topicId]) => o.isSubscribed(topicId)))
  const pendingRevocation = ownedOf([...entriesOf(member.pendingRevocation), ...lost])
  return ownsAny(o.owned, pendingRevocation)
    ? move(member, member.memberEpoch, 'unrevoked-partitions', kept, pendingRevocation)
    : move(member, member.memberEpoch, member.state, kept, member.pendingRevocation)
}

function next(member: ConsumerMember, o: Reconciling): ConsumerMember {
  const { target, owned } = o
  const assignment = new Map([...target.assignment].filter(([topicId]) => o.isSubscribed(topicId)))
  const kept: Entry[] = []
  const lost: Entry[] = []
  for (const [topicId, partitions] of member.assigned) {
    const wanted = new Set(assignment.get(topicId))
    for (const [partition, epoch] of partitions) (wanted.has(partition) ? kept : lost).push([topicId, partition, epoch])
  }
  const gained: Entry[] = []
  let isWaiting = false
  for (const [topicId, partitions] of assignment) {
    const has = member.assigned.get(topicId)
    // The member still counts as the owner of what it has just revoked, but need not wait for itself (KAFKA-19449).
    const revoked = member.pendingRevocation.get(topicId)
    for (const partition of partitions) {
      if (has?.has(partition) === true) continue
      if (o.isFree(topicId, partition) || revoked?.has(partition) === true)
        gained.push([topicId, partition, target.epoch])
      else isWaiting = true
    }
  }
  const pendingRevocation = ownedOf(lost)
  // Lost partitions that the request does not list are revoked already.
  if (lost.length > 0 && ownsAny(owned, pendingRevocation))
    return move(member, member.memberEpoch, 'unrevoked-partitions', ownedOf(kept), pendingRevocation)
  return move(
    member,
    target.epoch,
    isWaiting ? 'unreleased-partitions' : 'stable',
    ownedOf([...kept, ...gained]),
    NOTHING_OWNED,
  )
}

/**
 * A static member that has left temporarily. Partitions that it had yet to revoke are free at once. It keeps the
 * others, which count as assigned in epoch 0 for the member that replaces it.
 */
export function leftTemporarily(member: ConsumerMember): ConsumerMember {
  const assigned = ownedOf(entriesOf(member.assigned).map(([topicId, partition]) => [topicId, partition, 0]))
  return { ...member, memberEpoch: STATIC_LEAVE_EPOCH, assigned, pendingRevocation: NOTHING_OWNED }
}

function move(
  member: ConsumerMember,
  memberEpoch: number,
  state: MemberState,
  assigned: OwnedPartitions,
  pendingRevocation: OwnedPartitions,
): ConsumerMember {
  return { ...member, state, memberEpoch, previousMemberEpoch: member.memberEpoch, assigned, pendingRevocation }
}

/** `null`: the request omits the owned partitions, so the member may still own all of them. */
function ownsAny(owned: readonly TopicPartitions[] | null, partitions: OwnedPartitions): boolean {
  return (
    owned === null ||
    owned.some(({ topicId, partitions: listed }) => {
      const wanted = partitions.get(topicId)
      return wanted !== undefined && listed.some(partition => wanted.has(partition))
    })
  )
}
