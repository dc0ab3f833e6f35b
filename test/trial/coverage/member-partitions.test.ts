/** The marks for partitions that pass from one member of a group to another. */
import { expect, it } from 'vitest'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { Coverage } from '../../../src/trial/coverage/coverage.ts'

const partitions = [{ topic: 'orders', partition: 0 }]

function eventOf(step: string): Observation {
  const event =
    step === 'stopped' ? { kind: 'process-stopped' } : { kind: 'client-rebalance', groupId: 'g', change: step }
  return { ...event, partitions } as Observation
}

it.each([
  ['a assigned, a revoked, b assigned', ['partition-handed-to-other-member']],
  ['a assigned, b assigned, a lost', ['partition-taken-from-living-member']],
  ['a assigned, a stopped, b assigned', []],
  ['a assigned, a revoked, a assigned', []],
])('%s: %j', (steps, marks) => {
  const coverage = new Coverage()
  for (const [node, step] of steps.split(', ').map(one => one.split(' '))) coverage.observe(eventOf(step!), node!, 0, 0)
  expect(Object.keys(coverage.counts).filter(mark => mark.startsWith('partition-'))).toEqual(marks)
})
