/**
 * Tests requests that arrive after their sender has given up: only some plans have them, and only of a kind that the
 * plan's clients send.
 */
import { describe, expect, it } from 'vitest'
import { drawnPlans } from '../../fixture.ts'
import { LONG } from '../../../long.ts'

const OVERDUE = 'an overdue request'
const OF_TRANSACTIONS = [24, 26, 27, 28]

describe('an overdue request', () => {
  it('is held on its way for about as long as a producer tries, or longer', LONG, () => {
    const plans = drawnPlans(400).filter(({ swarm }) => swarm.includes(OVERDUE))
    expect(plans.length).toBeGreaterThan(10)
    expect(plans.length).toBeLessThan(90)
    const keys = new Set<number>()
    for (const { faults, clients } of plans) {
      const held = faults.flatMap(({ when, action }) =>
        action.kind === 'clog' &&
        'role' in action.to &&
        action.to.role === 'other-end' &&
        'on' in when &&
        when.on.apiKey !== undefined &&
        when.after === 0 &&
        // After a prelude it counts requests from the end of the prelude.
        (when.since === undefined || faults.some(({ id, isMoment }) => id === when.since && isMoment === true)) &&
        when.within === undefined
          ? [{ apiKey: when.on.apiKey, durationUs: action.durationUs }]
          : [],
      )
      expect(held).toHaveLength(1)
      const [{ apiKey, durationUs }] = held as [(typeof held)[number]]
      keys.add(apiKey)
      for (const client of clients)
        if (client.kind === 'producer')
          expect(durationUs).toBeGreaterThanOrEqual(client.config.deliveryTimeoutMs! * 900)
    }
    expect(keys.has(0)).toBe(true)
    expect(OF_TRANSACTIONS.some(key => keys.has(key))).toBe(true)
  })

  it('is none without partitions', LONG, () => {
    for (const { swarm } of drawnPlans(60, { families: ['crash', 'network'] })) expect(swarm).not.toContain(OVERDUE)
  })
})
