/** Tests when a wrong clock excuses records that retention has deleted. */
import { expect, it } from 'vitest'
import { expiresByClocks } from '../../src/backend/plan-guarantees.ts'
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
  [6, {}, false],
  [8, {}, true],
  [8, { 'retention.ms': '-1' }, false],
  [2, { 'retention.ms': String(DAY_MS) }, true],
  [8, { 'retention.ms': '1000' }, false],
])('clocks that differ by %j days, with the settings %j, expire records early: %s', (days, configs, expires) => {
  expect(expiresByClocks(planWith([], configs), 'orders-0', days * DAY_MS)).toBe(expires)
})

it.each([
  [8, [{ anomaly: 'expired-early', status: 'allowed' }]],
  [6, []],
])('a trial whose leader is %s days ahead finds %j', (days, found) => {
  expect(runPlan(planWith([days]), produceConsume)).toMatchObject({ verdict: 'valid', findings: found })
})
