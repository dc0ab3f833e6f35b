/** Tests when a wrong clock excuses records that retention has deleted. */
import { expect, it } from 'vitest'
import { expiredByClocks, permittedLogStart } from '../../src/backend/plan-guarantees.ts'
import { storedPlans } from '../../src/campaign/stored-plans.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { runPlan } from '../../src/trial/run-plan.ts'
import { produceConsume } from '../../workloads/produce-consume.ts'

const DAY_MS = 24 * 3_600_000
const stored = storedPlans('kraft').get('clock-past-retention')!

const planWith = (days: readonly number[], configs = {}): Plan => ({
  ...stored,
  topics: stored.topics.map(topic => ({ ...topic, configs: { ...topic.configs, ...configs } })),
  faults: days.map((step, id) => {
    const fault = stored.faults[0]!
    return { ...fault, id, action: { ...fault.action, stepMs: step * DAY_MS } }
  }),
})

it.each([
  [[], {}, false],
  [[6], {}, false],
  [[8], {}, true],
  [[4, -4], {}, true],
  [[8], { 'retention.ms': '-1' }, false],
  [[2], { 'retention.ms': String(DAY_MS) }, true],
])('steps of %j days, with the settings %j, may expire records: %s', (days, configs, expires) => {
  const plan = planWith(days, configs)
  expect(expiredByClocks(plan)).toEqual(expires ? ['orders'] : [])
  expect(permittedLogStart(plan, { 'orders-0': 3 })).toEqual({ 'orders-0': expires ? 3 : 0 })
})

it('records that a short retention deletes are not early', () => {
  expect(expiredByClocks(planWith([8], { 'retention.ms': '1000' }))).toEqual([])
})

it.each([
  [8, [{ anomaly: 'expired-early', status: 'allowed' }]],
  [6, []],
])('a trial whose leader is %s days ahead finds %j', (days, found) => {
  expect(runPlan(planWith([days]), produceConsume)).toMatchObject({ verdict: 'valid', findings: found })
})
