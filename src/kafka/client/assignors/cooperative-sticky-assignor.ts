/**
 * Sticky and incremental (CooperativeStickyAssignor, KIP-429). A partition that moves to another member stays
 * unassigned in this round. Its owner revokes it and rejoins; the next round assigns it to the new member.
 */
import { nameOf } from '../topic-partition.ts'
import type { Assignor } from './assignor.ts'
import { stickyAssignment } from './sticky-assignor.ts'

export const cooperativeStickyAssignor: Assignor = {
  name: 'cooperative-sticky',
  protocols: ['cooperative', 'eager'],
  assign(partitionCounts, members) {
    const target = stickyAssignment(partitionCounts, members, ({ ownedPartitions, generationId }) => ({
      owned: ownedPartitions,
      generationId,
    }))
    // The partitions that still have an owner: only this owner may get them in this round.
    const claimed = new Set(members.flatMap(({ ownedPartitions }) => ownedPartitions.map(nameOf)))
    for (const { memberId, ownedPartitions } of members) {
      const owned = new Set(ownedPartitions.map(nameOf))
      target.set(
        memberId,
        target.get(memberId)!.filter(partition => owned.has(nameOf(partition)) || !claimed.has(nameOf(partition))),
      )
    }
    return target
  },
}
