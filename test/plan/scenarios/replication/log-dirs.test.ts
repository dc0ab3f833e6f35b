/** Tests the log directories of plans: some plans have several, and only these have faults of a single directory. */
import { describe, expect, it } from 'vitest'
import { FAULT_FAMILIES } from '../../../../src/nemesis/fault.ts'
import { drawnPlans } from '../../fixture.ts'
import { LONG } from '../../../long.ts'

const isOfLogDir = (kind: string): boolean => kind.includes('log-dir')

describe('the log directories of a plan', () => {
  it('are several in a share of plans, most of which hit single ones', LONG, () => {
    const plans = drawnPlans(240)
    const several = plans.filter(({ cluster }) => (cluster.server.logDirs ?? 1) > 1)
    expect(several.length).toBeGreaterThan(36)
    expect(several.length).toBeLessThan(120)
    for (const { swarm, cluster } of several) expect(swarm).toContain(`${cluster.server.logDirs} log directories`)
    const injecting = plans.filter(({ faults }) => faults.some(({ action }) => isOfLogDir(action.kind)))
    expect(injecting.length).toBeGreaterThan(several.length / 2)
    expect(injecting.every(plan => several.includes(plan))).toBe(true)
    for (const { faults } of plans) expect(new Set(faults.map(({ id }) => id)).size).toBe(faults.length)
  })

  it('are left alone where disks are', () => {
    const families = (Object.keys(FAULT_FAMILIES) as (keyof typeof FAULT_FAMILIES)[]).filter(
      family => family !== 'disk',
    )
    for (const plan of drawnPlans(20, { families }))
      expect(plan.faults.some(({ action }) => isOfLogDir(action.kind))).toBe(false)
  })
})
