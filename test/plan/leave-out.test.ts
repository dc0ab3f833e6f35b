/**
 * Tests plans without PCT scheduling, forced choices (buggify) or triggered faults: the rest of the plan stays
 * unchanged.
 */
import { expect, test } from 'vitest'
import { leaveOut, MEANS } from '../../src/plan/leave-out.ts'
import { drawnPlans } from './fixture.ts'

const plans = drawnPlans(60)

test('each means is in some plans, and in none without it', () => {
  const has = {
    pct: (plan: (typeof plans)[number]) => plan.interleaving.kind === 'pct',
    buggify: (plan: (typeof plans)[number]) => (plan.buggify ?? []).length > 0,
    triggers: (plan: (typeof plans)[number]) => plan.faults.some(({ when }) => !('at' in when)),
  }
  for (const means of MEANS.filter(one => one !== 'follow-ups')) {
    expect(plans.some(has[means])).toBe(true)
    expect(plans.map(plan => leaveOut(plan, means)).some(has[means])).toBe(false)
  }
})

test('the same faults fire, at other times within the fault phase', () => {
  for (const plan of plans) {
    const { faults, ...rest } = leaveOut(plan, 'triggers')
    expect({ ...rest, faults: plan.faults }).toEqual(plan)
    expect(faults.map(({ id, action }) => ({ id, action }))).toEqual(
      plan.faults.map(({ id, action }) => ({ id, action })),
    )
    faults.forEach(({ when }, index) => {
      const former = plan.faults[index]!.when
      if ('at' in former) expect(when).toEqual(former)
      else expect('at' in when && when.at >= 0 && when.at < plan.timing.chaosUs).toBe(true)
    })
  }
})
