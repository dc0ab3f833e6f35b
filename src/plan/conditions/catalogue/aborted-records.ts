/** Upstream aborts some transactions, whose records must have no effect. */
import type { Condition } from '../condition.ts'
import { inputGroups } from '../../../config/input.ts'
import { withChanged } from '../added-records.ts'
import { someOf, whyNoTransactions } from '../some-steps.ts'

export const abortedRecords: Condition = {
  name: 'abortedRecords',
  kind: 'policy',
  runtimes: ['entry', 'command', 'client'],
  describe: () => 'upstream aborts a transaction',
  whyNot: whyNoTransactions,
  apply(plan) {
    // Only the last step of an entity is aborted, because later steps may depend on earlier ones.
    const last = inputGroups(plan.operations).map(steps => steps.at(-1)!)
    // A trial without any committed record would prove nothing.
    const sends = last
      .filter(step => step.f === 'send')
      .filter(({ broken }) => broken === undefined)
      .slice(1)
    return withChanged(
      plan,
      someOf(sends, plan, 'aborted').map(send => ({ ...send, isAborted: true })),
    )
  },
}
