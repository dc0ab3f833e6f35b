/** Tests the reassignments that a plan gets on top of one in progress. */
import { expect, it } from 'vitest'
import type { PlanOperation } from '../../../../src/config/workload.ts'
import { drawRepeatedReassignments } from '../../../../src/plan/scenarios/replication/reassignments.ts'
import { rootOf } from '../../../../src/plan/seed-random.ts'

const FIRST: PlanOperation = {
  id: 0,
  at: 0,
  client: 'admin',
  f: 'reassign',
  topic: 't',
  partition: 0,
  replicas: [1, 2],
}

function drawWith(brokerIds: readonly number[]): (readonly PlanOperation[])[] {
  const servers = brokerIds.map(nodeId => ({
    nodeId,
    host: `broker-${nodeId}`,
    roles: ['broker' as const],
    rack: null,
  }))
  const bounds = { servers, chaosUs: 500_000, operations: [FIRST] }
  return Array.from({ length: 60 }, (_, i) => drawRepeatedReassignments(bounds, rootOf(`${i}`).random).operations)
}

it('repeats a move, takes it back, or cancels it, within the phase of faults', () => {
  const plans = drawWith([1, 2, 3, 4]).filter(operations => operations.length > 1)
  const targets = plans.map(operations => operations.map(each => (each.f === 'reassign' ? `${each.replicas}` : '')))
  expect(targets.some(([, second, third]) => third === second)).toBe(true)
  expect(targets.some(([first, , third]) => third === first)).toBe(true)
  expect(targets.some(all => all.at(-1) === 'null')).toBe(true)
  for (const operations of plans) {
    expect(operations.map(({ id }) => id)).toEqual([0, 1, 2, 3].slice(0, operations.length))
    expect(operations.at(-1)!.at).toBeLessThanOrEqual(500_000)
  }
})

it('adds nothing where every broker has a replica', () => {
  expect(drawWith([1, 2]).filter(operations => operations.length > 1)).toEqual([])
})
