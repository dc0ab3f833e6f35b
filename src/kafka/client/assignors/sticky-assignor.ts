/**
 * Balances the partitions and lets members keep what they own (StickyAssignor, AbstractStickyAssignor; KIP-54).
 * Members report their ownership. The claim with the highest generation counts; a partition claimed twice under that
 * generation has no owner.
 *
 * Unlike Kafka, one algorithm serves equal and unequal subscriptions: a partition without an owner goes to the least
 * loaded subscribed member, then partitions move while a move makes two members more even. The result is balanced in
 * Kafka's sense (no move helps), but may be a different balanced assignment than Kafka's. The user data is not in the
 * format of Kafka's StickyAssignor: it is a ConsumerProtocolSubscription, which has fields for all that a claim needs.
 */
import type { TopicPartition } from '../../../base/names/partition-name.ts'
import { decodeMessage, encodeMessage } from '../../protocol/codec.ts'
import type { ConsumerProtocolSubscription } from '../../protocol/generated/types.ts'
import { byTopic, nameOf } from '../topic-partition.ts'
import { compareMembers, wantedPartitions } from './assignor.ts'
import type { Assignor, GroupAssignment, AssignableMember } from './assignor.ts'

interface Claim {
  readonly owned: readonly TopicPartition[]
  readonly generationId: number
}

const USER_DATA_VERSION = 2

/** Eager members revoke everything before they join, so they report their former partitions in the user data. */
export const stickyAssignor: Assignor = {
  name: 'sticky',
  protocols: ['eager'],
  userData(owned, generationId) {
    const ownedPartitions = byTopic(owned, ({ partition }) => partition).map(([topic, partitions]) => ({
      topic,
      partitions,
    }))
    return encodeMessage('ConsumerProtocolSubscription', USER_DATA_VERSION, {
      topics: [],
      userData: null,
      ownedPartitions,
      generationId,
    })
  },
  assign(partitionCounts, members) {
    return stickyAssignment(partitionCounts, members, ({ userData }) => {
      if (userData === null) return { owned: [], generationId: -1 }
      const { ownedPartitions, generationId } = decodeMessage<ConsumerProtocolSubscription>(
        'ConsumerProtocolSubscription',
        USER_DATA_VERSION,
        userData,
      )
      return {
        owned: ownedPartitions.flatMap(({ topic, partitions }) => partitions.map(partition => ({ topic, partition }))),
        generationId,
      }
    })
  },
}

/**
 * The algorithm, also for the cooperative assignor. `claimOf` returns the partitions that a member claims to own, and
 * the generation of this claim: eager members report both in the user data, cooperative members in the subscription.
 */
export function stickyAssignment(
  partitionCounts: ReadonlyMap<string, number>,
  members: readonly AssignableMember[],
  claimOf: (member: AssignableMember) => Claim,
): GroupAssignment {
  const sorted = members.toSorted(compareMembers)
  const wanted = wantedPartitions(partitionCounts, members)
  const takers = new Map<string, number[]>()
  for (const [index, { topics }] of sorted.entries()) {
    for (const topic of new Set(topics)) {
      const list = takers.get(topic)
      if (list === undefined) takers.set(topic, [index])
      else list.push(index)
    }
  }
  const loads: number[] = sorted.map(() => 0)
  /** The first subscribed member with the least load. */
  const least = (topic: string): number => {
    const list = takers.get(topic)!
    let best = list[0]!
    for (const index of list) if (loads[index]! < loads[best]!) best = index
    return best
  }
  const ownership = owners(sorted, claimOf)
  // For each partition of `wanted`, the index of the member that gets it; -1: none yet. Owners keep theirs at first.
  const holders = wanted.map(partition => {
    const owner = ownership.get(nameOf(partition))
    if (owner === undefined || !sorted[owner]!.topics.includes(partition.topic)) return -1
    loads[owner]!++
    return owner
  })
  const give = (at: number, to: number): void => {
    if (holders[at]! >= 0) loads[holders[at]!]!--
    holders[at] = to
    loads[to]!++
  }
  for (const [at, { topic }] of wanted.entries()) if (holders[at] === -1) give(at, least(topic))
  // Terminates, because each move lowers the sum of the squared loads.
  for (let moved = true; moved;) {
    moved = false
    for (const [at, { topic }] of wanted.entries()) {
      const taker = least(topic)
      if (loads[holders[at]!]! <= loads[taker]! + 1) continue
      give(at, taker)
      moved = true
    }
  }
  const assignment: GroupAssignment = new Map(members.map(({ memberId }) => [memberId, []]))
  for (const [at, partition] of wanted.entries()) assignment.get(sorted[holders[at]!]!.memberId)!.push(partition)
  return assignment
}

/**
 * Owner of each partition, as an index into `members`, by the claim of the highest generation. Partitions with two
 * claims under that generation are left out.
 */
function owners(
  members: readonly AssignableMember[],
  claimOf: (member: AssignableMember) => Claim,
): Map<string, number> {
  const best = new Map<string, { readonly index: number; readonly generationId: number }>()
  for (const [index, member] of members.entries()) {
    const { owned, generationId } = claimOf(member)
    for (const partition of owned) {
      const name = nameOf(partition)
      const other = best.get(name)
      if (other === undefined || generationId > other.generationId) best.set(name, { index, generationId })
      else if (generationId === other.generationId) best.set(name, { index: -1, generationId })
    }
  }
  return new Map([...best].flatMap(([name, { index }]) => (index < 0 ? [] : [[name, index]])))
}
