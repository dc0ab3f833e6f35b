/** Plans in which one write to an index fails. */
import { expect, it } from 'vitest'
import { isFault } from '../../../src/nemesis/fault.ts'
import { packPlan, unpackPlan } from '../../../src/plan/pack-plan.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import { drawnPlans } from '../fixture.ts'

const hasFault = ({ faults }: Plan): boolean => faults.some(({ action }) => action.kind === 'index-write-error')

it('a few default plans have the fault, after all their other faults', () => {
  const plans = drawnPlans(120).filter(hasFault)
  expect(plans.length).toBeGreaterThan(0)
  expect(plans.length).toBeLessThan(15)
  for (const plan of plans) {
    const last = plan.faults.at(-1)!
    expect(last).toMatchObject({ id: plan.faults.length - 1, action: { kind: 'index-write-error' } })
    expect(isFault(last)).toBe(true)
    expect(plan.swarm).toContain('a write to an index fails')
    if ('index' in last.action && last.action.index !== 'transaction')
      expect(plan.buggify).toContain('index-every-batch')
    expect(unpackPlan(packPlan(plan)).faults).toEqual(plan.faults)
  }
})
