/** Tests the topics of services: plans with tiny segments must not make leaders refuse the batches of a service. */
import { expect, it } from 'vitest'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../../src/plan/generate-plan.ts'
import { defineService } from '../../../../src/service/hosting/workload/define-service.ts'
import { LONG } from '../../../long.ts'

it('have segments that hold a batch, also where the plan has tiny ones', LONG, () => {
  const service = defineService({
    name: 'copier',
    entry: '../../programs/copier.cjs',
    feeds: [{ name: 'orders' }],
    writes: [{ name: 'copies' }, { name: 'small', configs: { 'segment.bytes': '900' } }],
  })
  const plans = Array.from({ length: 40 }, (_, index) =>
    generatePlan(`topics-${index}`, { ...DEFAULT_GENERATE_OPTIONS, exotic: true }, service),
  )
  expect(plans.some(({ cluster }) => cluster.server.logSegmentBytes < 1_000)).toBe(true)
  for (const { topics } of plans)
    expect(topics.map(({ configs }) => configs['segment.bytes'])).toEqual(['1048576', '1048576', '900'])
})
