/**
 * Divides each topic separately: every subscribed member gets a range of its partitions, and the first members get one
 * more when the division leaves a remainder (RangeAssignor). With equal partition counts and subscribers, a member gets
 * the same partition numbers in each topic.
 */
import { compare, compareMembers, emptyAssignment } from './assignor.ts'
import type { Assignor } from './assignor.ts'

export const rangeAssignor: Assignor = {
  name: 'range',
  protocols: ['eager'],
  assign(partitionCounts, members) {
    const assignment = emptyAssignment(members)
    const sorted = members.toSorted(compareMembers)
    const topics = [...new Set(members.flatMap(member => member.topics))].sort(compare)
    for (const topic of topics) {
      const count = partitionCounts.get(topic) ?? 0
      const takers = sorted.filter(member => member.topics.includes(topic))
      const each = Math.floor(count / takers.length)
      const more = count % takers.length
      let next = 0
      for (const [index, { memberId }] of takers.entries()) {
        const end = next + each + (index < more ? 1 : 0)
        for (; next < end; next++) assignment.get(memberId)!.push({ topic, partition: next })
      }
    }
    return assignment
  },
}
