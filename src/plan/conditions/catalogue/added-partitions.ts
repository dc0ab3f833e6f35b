/**
 * An operator adds one partition to every input topic, so co-partitioned topics stay co-partitioned. The last records
 * go to the new partitions after a pause, because no consumer can preserve the order of a key that moves to another
 * partition while its earlier records are still being processed.
 */
import { type Micros, msToUs } from '../../../base/time.ts'
import { inputGroups } from '../../../config/input.ts'
import { type PlanOperation, SERVICE_OPERATOR_HOST } from '../../../config/workload.ts'
import type { Plan } from '../../plan.ts'
import { DISCOVERY_US } from '../../service/feeding.ts'
import { isEarly, withChanged } from '../added-records.ts'
import type { Condition } from '../condition.ts'
import { freshId } from '../fresh-ids.ts'
import { endOfInput, together, whyNoFeeds, withOperator } from '../some-steps.ts'

/** This pause lets the consumer group form, even if all input was sent at the start. */
const PAUSE_US = msToUs(6_000)
const CREATION_US = msToUs(500)
const MOVED = 3

export const addedPartitions: Condition = {
  name: 'addedPartitions',
  kind: 'policy',
  runtimes: ['entry', 'command'],
  describe: () => 'partitions are added',
  whyNot: whyNoFeeds,
  apply(plan, _value, { feeds }) {
    const groups = inputGroups(plan.operations).filter(
      steps => steps.some(({ f }) => f === 'send') && steps.every(step => isEarly(plan, step)),
    )
    if (groups.length === 0) return plan
    const at = endOfInput(plan) + PAUSE_US
    const additions = partitionAdditions(plan, feeds, at)
    const last = groups.slice(-Math.min(MOVED, Math.ceil(groups.length / 2))).flat()
    const moved = together(last, at + CREATION_US).map((step): PlanOperation =>
      step.f === 'send' ? { ...step, partition: null, isInAddedPartition: true } : step,
    )
    const timing = { ...plan.timing, settleUs: plan.timing.settleUs + DISCOVERY_US }
    return withOperator(withChanged({ ...plan, timing }, [...additions, ...moved]))
  },
}

export function partitionAdditions(plan: Plan, feeds: readonly string[], at: Micros): readonly PlanOperation[] {
  const firstId = freshId(plan.operations)
  return plan.topics
    .filter(({ name, createdAt }) => feeds.includes(name) && createdAt === undefined)
    .map(({ name: topic, partitions }, index): PlanOperation => ({
      id: firstId + index,
      at,
      client: SERVICE_OPERATOR_HOST,
      f: 'create-partitions',
      topic,
      count: partitions + 1,
    }))
}
