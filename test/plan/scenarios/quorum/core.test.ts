/**
 * Tests the permanent loss of a controller: only some plans have it, and only when the remaining controllers suffice.
 */
import { describe, expect, it } from 'vitest'
import type { Fault } from '../../../../src/nemesis/fault.ts'
import { drawnPlans } from '../../fixture.ts'
import { LONG } from '../../../long.ts'

const isLasting = ({ permanent, action }: Fault): boolean => permanent === true && action.kind === 'partition'

describe('a controller lost permanently', () => {
  it('is one of three or more that do nothing else, in plans that neither change voters nor lose brokers', LONG, () => {
    const losing = drawnPlans(400).filter(({ faults }) => faults.some(isLasting))
    expect(losing.length).toBeGreaterThan(5)
    expect(losing.length).toBeLessThan(60)
    for (const { cluster, faults, swarm } of losing) {
      expect(swarm).toContain('a controller lost for good')
      const controllers = cluster.servers.filter(({ roles }) => roles.includes('controller'))
      expect(controllers.length).toBeGreaterThanOrEqual(3)
      expect(controllers.every(({ roles }) => !roles.includes('broker'))).toBe(true)
      expect(faults.filter(({ permanent }) => permanent === true)).toHaveLength(1)
      expect(faults.some(({ action }) => action.kind === 'remove-voter' || action.kind === 'replace-voter')).toBe(false)
    }
  })

  it('is no partition where there are none', LONG, () => {
    for (const { faults } of drawnPlans(60, { families: ['crash', 'membership'] }))
      expect(faults.some(isLasting)).toBe(false)
  })
})
