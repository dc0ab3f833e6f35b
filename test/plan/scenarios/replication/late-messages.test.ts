/**
 * Tests messages that a broker sent before its restart and that arrive later: only some plans have them, and only when
 * all faults that they need are enabled.
 */
import { describe, expect, it } from 'vitest'
import { drawnPlans } from '../../fixture.ts'
import { LONG } from '../../../long.ts'

const WORDS = 'words of a former incarnation'

describe('words of a former incarnation', () => {
  it(
    'are a heartbeat that comes late after a restart, or a fetch that is held until its sender has lost its disk',
    LONG,
    () => {
      const plans = drawnPlans(400).filter(({ swarm }) => swarm.includes(WORDS))
      expect(plans.length).toBeGreaterThan(15)
      expect(plans.length).toBeLessThan(80)
      const stories = plans.map(({ faults }) =>
        faults.map(({ action, until }) => action.kind + (until === undefined ? '' : ' until')).join(', '),
      )
      const [late, held] = ['restart, break', 'clog until, replace-disk, partition, partition'].map(
        story => stories.filter(each => each.includes(story)).length,
      )
      expect(late! + held!).toBe(plans.length)
      expect(Math.min(late!, held!)).toBeGreaterThan(4)
    },
  )

  it('come in the longest time without writes', LONG, () => {
    let compared = 0
    for (const { faults, operations } of drawnPlans(400, { workload: 'produce-consume' })) {
      const held = faults.find(({ until }) => until?.on.kind === 'broker-unfenced')
      if (held === undefined || !('at' in held.when) || held.action.kind !== 'clog' || !('role' in held.action.to))
        continue
      const { topic, partition } = held.action.to
      const sends = operations.flatMap(operation =>
        operation.f === 'send' && operation.topic === topic && (operation.partition ?? partition) === partition
          ? [operation.at]
          : [],
      )
      const { at: injectedAt } = held.when
      const before = Math.max(...sends.filter(at => at <= injectedAt))
      const gapAfter = (at: number): number => Math.min(...sends.filter(next => next > at)) - at
      for (const at of sends) {
        if (!Number.isFinite(gapAfter(at)) || !Number.isFinite(gapAfter(before))) continue
        expect(gapAfter(before)).toBeGreaterThanOrEqual(gapAfter(at))
        compared++
      }
    }
    expect(compared).toBeGreaterThan(20)
  })

  it('are none where disks are safe', LONG, () => {
    for (const { swarm } of drawnPlans(60, { families: ['crash', 'partition', 'network'] }))
      expect(swarm).not.toContain(WORDS)
  })
})
