/** Many records of one key arrive at once. A key that the definition never repeats is not repeated here either. */
import { groupBy } from '../../../base/group-by.ts'
import type { ServiceFacts } from '../../../config/conditions.ts'
import { inputGroups, isEntityStep, type SendOperation } from '../../../config/input.ts'
import { AddedRecords, allAt, isEarly, withChanged } from '../added-records.ts'
import type { Condition } from '../condition.ts'

export const whyNoKeyRepeats = ({ input }: ServiceFacts): string | undefined =>
  input.repeatsKeys() ? undefined : 'no two of its records have the same key'

export const keyBursts: Condition = {
  name: 'keyBursts',
  kind: 'always',
  runtimes: ['entry', 'command'],
  scale: { unit: 'records', least: 2, most: 6, limit: 100, inRealTime: { command: 4 } },
  describe: amount => `${amount} of one key arrive together`,
  whyNot: whyNoKeyRepeats,
  apply(plan, size, service) {
    const records = new AddedRecords(plan, service)
    const keyed = records.given.filter(send => send.broken === undefined && records.keyOf(send) !== undefined)
    const keys = [...groupBy(keyed, send => records.keyOf(send)).values()]
    // The last record stays late, because it shows whether the service has recovered.
    const early = keys.filter(own => keys.length === 1 || !own.includes(records.given.at(-1)!))
    const chosen = early.filter((_, nth) => nth === 0 || nth === early.length - 1)
    const entities = inputGroups(plan.operations.filter(isEntityStep)).filter(
      (steps, nth) => nth % 2 === 0 && steps.every(step => isEarly(plan, step)),
    )
    return withChanged(
      records.planWith(chosen.flatMap(own => burstOf(own, records, size))),
      entities.flatMap(steps => allAt(steps.slice(0, size), steps[0]!.at)),
    )
  },
}

function burstOf(own: readonly SendOperation[], records: AddedRecords, size: number): readonly SendOperation[] {
  const burst = own.slice(0, size)
  while (burst.length < size) {
    const next = records.withKeyOf(own[0]!)
    if (next === undefined) break
    burst.push(next)
  }
  return allAt(burst, own[0]!.at)
}
