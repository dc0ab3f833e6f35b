/** Plans in which something happens between two steps of a server. */
import { expect, it } from 'vitest'
import { fits } from '../../../../src/base/schema.ts'
import { faultSchema } from '../../../../src/nemesis/fault.ts'
import { Coverage } from '../../../../src/trial/coverage/coverage.ts'
import { drawnPlans } from '../../fixture.ts'
import { LONG } from '../../../long.ts'

const SITUATIONS = [
  'coincidences',
  'slow read_committed fetches',
  'a restart during a stall',
  'records sent after a truncation',
  'an interrupted restart',
]

it('default plans have each situation, and the cached controller', LONG, () => {
  const plans = drawnPlans(130)
  expect(plans.flatMap(({ swarm }) => swarm)).toEqual(
    expect.arrayContaining([...SITUATIONS, 'forced cached-controller']),
  )
  for (const { faults } of plans) {
    expect(faults.filter(fault => !fits(faultSchema, fault))).toEqual([])
    expect(new Set(faults.map(({ id }) => id)).size).toBe(faults.length)
  }
})

it('plans without crashes have none', LONG, () => {
  const plans = drawnPlans(40, { families: ['partition', 'network', 'disk'] })
  expect(plans.flatMap(({ swarm }) => swarm).filter(word => SITUATIONS.includes(word))).toEqual([])
})

it('the phase with faults keeps the length that a user asks for', LONG, () => {
  expect(new Set(drawnPlans(40, { chaosMs: 3_000 }).map(({ timing }) => timing.chaosUs))).toEqual(new Set([3_000_000]))
})

it.each([
  [['log-loaded'], 1],
  [[], undefined],
  [['log-loaded', 'broker-started'], undefined],
])('a power failure after the steps %j of a start counts %s times', (steps, count) => {
  const coverage = new Coverage()
  const events = [
    ...['process-started', ...steps].map(kind => ({ kind })),
    { kind: 'process-stopped', how: 'machine-crash' },
  ]
  for (const event of events) coverage.observe(event as never, 'broker-1', 1, 0)
  expect(coverage.counts['power-failure-during-start']).toBe(count)
})
