/** Tests plans that were saved before their definition of services changed. */
import { expect, it } from 'vitest'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../../src/plan/generate-plan.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { defineService } from '../../../../src/service/hosting/workload/define-service.ts'
import { LONG } from '../../../long.ts'

const serviceWith = (...topics: readonly string[]) =>
  defineService({
    name: 'copier',
    entry: '../../programs/copier.cjs',
    feeds: topics.map(name => ({ name })),
    instances: 1,
    records: [6, 6],
  })

it('are refused when their records would get the values of other topics', LONG, async () => {
  const plan = generatePlan('x', { ...DEFAULT_GENERATE_OPTIONS, families: [] }, serviceWith('orders', 'returns'))
  for (const changed of [serviceWith('orders'), serviceWith('returns', 'orders')])
    await expect(runTrial(plan, changed)).rejects.toThrow(/service 'copier' has no topic '\w+' at feeds\[\d\]/)
})
