/**
 * The range assignor (KIP-848: RangeAssignor). It divides each topic into ranges among the subscribers, in the same
 * order for every topic. Topics with equal partition counts and the same subscribers are therefore co-partitioned.
 * Static members come first, by instance id, so they keep their ranges over restarts.
 */
import { assignmentOf } from './assignment.ts'
import type { Assignment } from './assignment.ts'
import type { AssignedMember, ServerAssignor } from './assignor.ts'

export const rangeAssignor: ServerAssignor = {
  name: 'range',
  assign(members, partitionCounts) {
    const given = new Map<string, { topicId: string; partitions: number[] }[]>()
    const sorted = [...members].sort(inOrder)
    for (const { memberId } of sorted) given.set(memberId, [])
    for (const [topicId, count] of partitionCounts) {
      const subscribers = sorted.filter(({ topicIds }) => topicIds.includes(topicId))
      const quota = Math.floor(count / subscribers.length)
      const extra = count % subscribers.length
      let start = 0
      subscribers.forEach(({ memberId }, i) => {
        const end = start + quota + (i < extra ? 1 : 0)
        given.get(memberId)!.push({ topicId, partitions: Array.from({ length: end - start }, (_, k) => start + k) })
        start = end
      })
    }
    const assignments = new Map<string, Assignment>()
    for (const { memberId } of members) assignments.set(memberId, assignmentOf(given.get(memberId)!))
    return assignments
  },
}

function inOrder(a: AssignedMember, b: AssignedMember): number {
  if (a.instanceId !== null && b.instanceId !== null) return a.instanceId < b.instanceId ? -1 : 1
  if (a.instanceId !== null) return -1
  if (b.instanceId !== null) return 1
  return a.memberId < b.memberId ? -1 : 1
}
