/** Tests the times at which the mixed input sends the steps of its short-lived entities. */
import { expect, it } from 'vitest'
import { groupBy } from '../../../../src/base/group-by.ts'
import type { PlanOperation } from '../../../../src/config/workload.ts'
import { mixedOperations } from '../../../../src/service/definition/variants/mixed-plan.ts'

it('steps race for the first insert of a row in one entity, and for a row that exists in the next', () => {
  const sends = Array.from(
    { length: 30 },
    (_, id) => ({ id, at: 1_000 * id, client: 'client-1', f: 'send', topic: 'orders' }) as PlanOperation,
  )
  const feed = { shares: true, grows: false, isChained: false, singles: 1, singleId: (from: number) => from }
  const mixed = mixedOperations(sends, new Map([['orders', feed]]), chained => chained)
  const together = [...groupBy(mixed, ({ at }) => at).values()].map(({ length }) => length)
  // The last three are the steps of the lasting entities.
  expect(together.filter(count => count > 1)).toEqual([5, 4, 5, 3])
})
