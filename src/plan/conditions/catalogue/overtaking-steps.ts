/**
 * Kafka keeps no order between partitions, so a step of an entity may be handled before an earlier one. That can happen
 * in any trial. This condition makes it likely, and makes even a value that is lost in this way a violation.
 */
import { inputGroups, isEntityStep } from '../../../config/input.ts'
import { allAt, withChanged } from '../added-records.ts'
import type { Condition } from '../condition.ts'

export const overtakingSteps: Condition = {
  name: 'overtakingSteps',
  kind: 'policy',
  runtimes: ['entry', 'command'],
  describe: () => 'an input overtakes one of another topic or partition',
  whyNot: ({ input }) => (input.mayOvertake() ? undefined : 'no entity has samples in several topics or partitions'),
  apply(plan) {
    const entities = inputGroups(plan.operations.filter(isEntityStep))
    return withChanged(
      plan,
      entities.flatMap(steps => allAt(steps, steps[0]!.at)),
    )
  },
}
