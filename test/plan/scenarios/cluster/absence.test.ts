/** Tests plans in which a coordinator stays away, and the marks that count such absences. */
// @module-tag long
import { expect, it } from 'vitest'
import { Coverage } from '../../../../src/trial/coverage/coverage.ts'
import { drawnPlans } from '../../fixture.ts'
import { LONG } from '../../../long.ts'

const WORDS = 'a coordinator that stays away'

it.each([
  ['rebalance', '__consumer_offsets'],
  ['transactions', '__transaction_state'],
  ['share-queue', '__share_group_state'],
])('some plans of %s stop one leader of %s after the other', (workload, topic) => {
  // At the low rate no prelude and no fault at a step of a transaction follows the absence.
  const plans = drawnPlans(60, { workload, faultRate: 'low' }).filter(({ swarm }) => swarm.includes(WORDS))
  const chained = plans.flatMap(
    ({ faults }) =>
      faults.findLast(
        ({ when }) => 'on' in when && when.on.kind === 'coordinator-loaded' && when.within === undefined,
      ) ?? [],
  )
  expect(chained.length).toBeGreaterThan(0)
  for (const fault of chained)
    expect(fault).toMatchObject({
      when: { on: { kind: 'coordinator-loaded', topic }, since: fault.id - 1 },
      action: { target: { role: 'leader', topic } },
    })
})

it('plans without coordinators, or without crashes and network partitions, have none', LONG, () => {
  const plans = [
    ...drawnPlans(30, { workload: 'produce-consume' }),
    ...drawnPlans(30, { workload: 'rebalance', families: ['disk'] }),
  ]
  expect(plans.filter(({ swarm }) => swarm.includes(WORDS))).toEqual([])
})

it.each([
  ['a second without a leader', -1, 1_000_000, 5, 1],
  ['a moment without a leader', -1, 999_999, 5, undefined],
  ['a slow handover', 2, 1_000_000, 5, undefined],
  ['a partition without records', -1, 1_000_000, 0, undefined],
])('the mark after %s', (_, leader, time, lastOffset, count) => {
  const coverage = new Coverage()
  const state = { topic: '__consumer_offsets', partition: 0 }
  const election = { ...state, topicId: 'id', leader, previousLeader: 1, leaderEpoch: 1, reason: 'none' } as const
  coverage.observe({ kind: 'leader-elected', ...election }, 'controller-1', 0, 0)
  coverage.observe({ kind: 'coordinator-loaded', ...state, coordinatorEpoch: 2, lastOffset }, 'broker-1', 0, time)
  expect(coverage.counts['group-coordinator-long-away']).toBe(count)
})
