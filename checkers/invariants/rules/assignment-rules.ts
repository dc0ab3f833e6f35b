/** What every assignor promises, on a group's leader or on its coordinator. */
import { partitionName } from '../../../src/base/names/partition-name.ts'
import type { ObservationOf } from '../../../src/simulator/api/observation.ts'
import type { Rule } from './rule-monitor.ts'

type Computed = ObservationOf<'assignment-computed'>

const spreadOf = (loads: readonly number[]): number => Math.max(...loads) - Math.min(...loads)

function unassignedOf({ partitionCounts, members }: Computed): string[] {
  const assigned = new Set(members.flatMap(({ partitions }) => partitions.map(one => partitionName(...one))))
  return partitionCounts
    .filter(([topic]) => members.some(({ topics }) => topics.includes(topic)))
    .flatMap(([topic, count]) => Array.from({ length: count }, (_, partition) => partitionName(topic, partition)))
    .filter(name => !assigned.has(name))
}

const assignsEachOnce: Rule = {
  id: 'assigns-each-once',
  says: 'An assignor gives each partition of a subscribed topic to exactly one member that subscribes to it',
  watch(watch, broke) {
    watch.on('assignment-computed', (event, node) => {
      const { groupId, members, owned } = event
      const counts = new Map(event.partitionCounts)
      const given = new Set<string>()
      for (const { memberId, topics, partitions } of members)
        for (const [topic, partition] of partitions) {
          const name = partitionName(topic, partition)
          if (given.has(name) || !topics.includes(topic) || partition >= (counts.get(topic) ?? 0)) {
            const unfit = topics.includes(topic) ? 'the partition does not exist' : `it does not subscribe to ${topic}`
            const why = given.has(name) ? 'the partition is already assigned' : unfit
            broke(node, `assigns ${name} to ${memberId} of group ${groupId}, although ${why}`, { groupId })
          }
          given.add(name)
        }
      // A cooperative assignor holds a partition back until its owner has revoked it.
      const forgotten = unassignedOf(event).find(name => !owned.includes(name))
      if (forgotten !== undefined)
        broke(
          node,
          `assigns ${forgotten} to no member of group ${groupId}, although a member subscribes to its topic`,
          { groupId },
        )
    })
  },
}

/** The loads that may differ by one at most. With unequal subscriptions, only `range` promises a bound. */
function comparableLoads({ assignor, partitionCounts, members }: Computed): number[][] {
  const subscribers = partitionCounts.map(([topic]) => members.filter(({ topics }) => topics.includes(topic)))
  if (assignor === 'range')
    return partitionCounts.map(([topic], index) =>
      subscribers[index]!.map(({ partitions }) => partitions.filter(([name]) => name === topic).length),
    )
  const isEqual = subscribers.every(({ length }) => length === 0 || length === members.length)
  return isEqual ? [members.map(({ partitions }) => partitions.length)] : []
}

const balancesMembers: Rule = {
  id: 'balances-members',
  says: 'Members with equal subscriptions get equal numbers of partitions, give or take one; with range, of each topic',
  watch(watch, broke) {
    watch.on('assignment-computed', (event, node) => {
      const { groupId, assignor } = event
      const uneven = comparableLoads(event).find(loads => spreadOf(loads) > 1)
      if (uneven !== undefined && unassignedOf(event).length === 0)
        broke(
          node,
          `gives the members of group ${groupId} ${uneven.join(', ')} partitions with ${assignor}, although ` +
            'these numbers may differ by at most one',
          {
            groupId,
          },
        )
    })
  },
}

export const ASSIGNMENT_RULES: readonly Rule[] = [assignsEachOnce, balancesMembers]
