/**
 * Tests a broker that leaves permanently while all other brokers crash: only some plans have it, and only when the
 * remaining brokers suffice.
 */
import { describe, expect, it } from 'vitest'
import { drawnPlans } from '../../fixture.ts'
import { LONG } from '../../../long.ts'

const WORDS = 'a broker that leaves for good'

describe('a broker that leaves permanently', () => {
  it('retires, dies as it joins the ISR again, or as it is registered', LONG, () => {
    const plans = drawnPlans(600).filter(({ swarm }) => swarm.includes(WORDS))
    expect(plans.length).toBeGreaterThan(20)
    expect(plans.length).toBeLessThan(120)
    const stories = plans.map(({ faults }) =>
      faults.map(({ action, permanent }) => action.kind + (permanent === true ? ' for good' : '')).join(', '),
    )
    const counts = ['restart for good, outage', 'crash, crash for good, outage', 'outage, crash for good'].map(
      story => stories.filter(each => each.includes(story)).length,
    )
    expect(counts.reduce((sum, count) => sum + count)).toBe(plans.length)
    expect(Math.min(...counts)).toBeGreaterThan(3)
    for (const { faults, cluster } of plans) {
      expect(faults.filter(({ permanent }) => permanent === true)).toHaveLength(1)
      expect(cluster.servers.every(({ roles }) => roles.length === 1)).toBe(true)
      expect(cluster.server.defaultReplicationFactor - cluster.server.minInsyncReplicas).toBeGreaterThan(0)
    }
  })

  it('does not where nobody crashes', LONG, () => {
    for (const { swarm } of drawnPlans(120, { families: ['partition', 'network', 'disk'] }))
      expect(swarm).not.toContain(WORDS)
  })
})
