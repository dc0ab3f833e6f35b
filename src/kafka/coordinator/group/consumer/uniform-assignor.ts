/**
 * The uniform assignor (KIP-848: UniformAssignor). Member loads differ by at most one partition if subscriptions allow
 * it, and each member keeps as many of its current partitions as possible.
 *
 * If all members subscribe to the same topics, reduce each member to its quota, then assign the free partitions
 * (UniformHomogeneousAssignmentBuilder). Otherwise give each free partition to its least loaded subscriber, beginning
 * with the topics that have the most partitions per subscriber. Then balance topic after topic, in several rounds
 * (UniformHeterogeneousAssignmentBuilder).
 *
 * Unlike Kafka, where hash tables decide the order of members and topics, members are in order of joining and topics
 * in order of their ids.
 */
import { invariant } from '../../../../base/assert.ts'
import { assignmentOf } from './assignment.ts'
import type { Assignment } from './assignment.ts'
import { isHomogeneous } from './assignor.ts'
import type { AssignedMember, ServerAssignor } from './assignor.ts'

type TopicPartition = readonly [topicId: string, partition: number]

/** Kafka stops balancing unequal subscriptions after so many rounds over all topics. */
const MAX_ROUNDS = 16

export const uniformAssignor: ServerAssignor = {
  name: 'uniform',
  assign(members, partitionCounts) {
    const shares = isHomogeneous(members)
      ? homogeneous(members, partitionCounts)
      : heterogeneous(members, partitionCounts)
    const assignments = new Map<string, Assignment>()
    for (const { memberId } of members)
      assignments.set(
        memberId,
        assignmentOf(shares.get(memberId)!.map(([topicId, partition]) => ({ topicId, partitions: [partition] }))),
      )
    return assignments
  },
}

/**
 * Splits the partitions into those that members keep and those that are free. If two members claim a partition, the
 * first member keeps it.
 */
function divide(
  members: readonly AssignedMember[],
  partitionCounts: ReadonlyMap<string, number>,
): { kept: Map<string, TopicPartition[]>; free: TopicPartition[] } {
  const claimed = new Set<string>()
  const kept = new Map<string, TopicPartition[]>()
  for (const { memberId, current, topicIds } of members) {
    const own: TopicPartition[] = []
    for (const [topicId, partitions] of current) {
      if (!topicIds.includes(topicId)) continue
      for (const partition of partitions) {
        const key = `${topicId}-${partition}`
        if (partition >= (partitionCounts.get(topicId) ?? 0) || claimed.has(key)) continue
        claimed.add(key)
        own.push([topicId, partition])
      }
    }
    kept.set(memberId, own)
  }
  const free: TopicPartition[] = []
  for (const [topicId, count] of partitionCounts)
    for (let partition = 0; partition < count; partition++)
      if (!claimed.has(`${topicId}-${partition}`)) free.push([topicId, partition])
  return { kept, free }
}

function homogeneous(
  members: readonly AssignedMember[],
  partitionCounts: ReadonlyMap<string, number>,
): Map<string, TopicPartition[]> {
  const { kept, free } = divide(members, partitionCounts)
  let total = 0
  for (const count of partitionCounts.values()) total += count
  const quota = Math.floor(total / members.length)
  let extras = total % members.length
  const unfilled: [own: TopicPartition[], missing: number][] = []
  for (const [index, { memberId }] of members.entries()) {
    const own = kept.get(memberId)!
    let most = quota
    // A member gets an extra partition if it has one already, or if too few members are left to take them all. So a
    // balanced assignment stays as it is (KAFKA-18688).
    if (extras > 0 && (own.length > quota || members.length - index <= extras)) {
      most++
      extras--
    }
    free.push(...own.splice(most))
    if (own.length < most) unfilled.push([own, most - own.length])
  }
  let next = 0
  for (const [own, missing] of unfilled) for (let i = 0; i < missing && next < free.length; i++) own.push(free[next++]!)
  invariant(next === free.length, 'every partition has found a member')
  return kept
}

function heterogeneous(
  members: readonly AssignedMember[],
  partitionCounts: ReadonlyMap<string, number>,
): Map<string, TopicPartition[]> {
  const { kept, free } = divide(members, partitionCounts)
  const subscribers = new Map<string, readonly TopicPartition[][]>()
  for (const topicId of partitionCounts.keys())
    subscribers.set(
      topicId,
      members.filter(({ topicIds }) => topicIds.includes(topicId)).map(({ memberId }) => kept.get(memberId)!),
    )
  const perSubscriber = (topicId: string): number => partitionCounts.get(topicId)! / subscribers.get(topicId)!.length
  const topics = [...partitionCounts.keys()].sort(
    (a, b) =>
      perSubscriber(b) - perSubscriber(a) ||
      subscribers.get(a)!.length - subscribers.get(b)!.length ||
      (a < b ? -1 : 1),
  )
  const freeOf = new Map<string, TopicPartition[]>(topics.map(topicId => [topicId, []]))
  for (const partition of free) freeOf.get(partition[0])!.push(partition)
  for (const topicId of topics) {
    const receivers = byLoad(subscribers.get(topicId)!)
    for (const partition of freeOf.get(topicId)!) least(receivers).push(partition)
  }
  for (let round = 0, moves = 1; round < MAX_ROUNDS && moves > 0; round++) {
    moves = 0
    for (const topicId of topics) moves += balance(topicId, subscribers.get(topicId)!)
  }
  return kept
}

/**
 * Moves the highest partitions of one topic from its most loaded owners to its least loaded subscribers, until their
 * loads differ by one at most. Returns the number of moves.
 */
function balance(topicId: string, shares: readonly TopicPartition[][]): number {
  const receivers = byLoad(shares)
  const givers = [...receivers]
  let moves = 0
  while (givers.length > 0) {
    const from = givers.reduce((most, share) => (share.length >= most.length ? share : most))
    const to = least(receivers)
    if (from.length - to.length <= 1) break
    const [highest] = from.filter(([id]) => id === topicId).sort((a, b) => b[1] - a[1])
    if (highest === undefined) {
      // The last giver takes the place of this one, as in Kafka: the order decides between equal loads.
      givers[givers.indexOf(from)] = givers.at(-1)!
      givers.pop()
      continue
    }
    to.push(...from.splice(from.indexOf(highest), 1))
    moves++
  }
  return moves
}

function byLoad(shares: readonly TopicPartition[][]): TopicPartition[][] {
  return [...shares].sort((a, b) => a.length - b.length)
}

function least(shares: readonly TopicPartition[][]): TopicPartition[] {
  let smallest = shares[0]!
  for (const share of shares) if (share.length < smallest.length) smallest = share
  return smallest
}
