/** Tests that a finding of a user's own check says what happened to the clients before. */
import { expect, it } from 'vitest'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { ClientEvents } from '../../../src/trial/users/client-events.ts'

const PLACE = { topic: 'orders', partition: 1 }
const reset = (from: number, to: number, reason: 'initial' | 'out-of-range' | 'truncation'): Observation => ({
  kind: 'client-position-reset',
  ...PLACE,
  from,
  to,
  reason,
})

function stepsAfter(...events: readonly Observation[]): string[] {
  const seen = new ClientEvents(host => `${host} (billing)`)
  events.forEach((event, time) => {
    if (seen.wants(event.kind)) seen.observe(event, 'client-3', 0, time)
  })
  for (const { time, event } of seen.steps) expect(event).toEqual({ kind: events[time!]!.kind, host: 'client-3' })
  return seen.steps.map(({ text }) => text)
}

it('names what Kafka’s client did by itself, and each thing once', () => {
  const slow: Observation = { kind: 'mark', name: 'consumer-left-for-slow-poll' }
  const lost: Observation = {
    kind: 'client-rebalance',
    groupId: 'g',
    memberId: 'm',
    generationId: 1,
    change: 'lost',
    partitions: [PLACE],
  }
  const refused: Observation = {
    kind: 'client-call-failed',
    call: 'commit',
    error: 'REBALANCE_IN_PROGRESS',
    definite: true,
  }
  expect(stepsAfter(slow, lost, slow, refused, { ...refused, call: 'send', topic: 'bills', definite: false })).toEqual([
    'client-3 (billing) left its group: more than max.poll.interval.ms passed between two polls. (2 times)',
    'client-3 (billing) lost orders-1 to its group g, and may not commit for it any more.',
    'A commit of client-3 (billing) failed: REBALANCE_IN_PROGRESS.',
    'A send of client-3 (billing) to topic bills failed: REBALANCE_IN_PROGRESS; it may have happened all the same.',
  ])
})

it('names a deleted topic once, although every controller reports it', () => {
  const deleted = { kind: 'topic-deleted', topic: 'orders', topicId: 'x' } as const
  expect(stepsAfter(deleted, deleted, { ...deleted, topicId: 'y' })).toEqual(['Topic orders is deleted. (2 times)'])
})

it('names a topic that is created again, but not one that is created first', () => {
  const created = { kind: 'topic-created', topic: 'orders', topicId: 'x', partitions: 1 } as const
  const again = { ...created, topicId: 'y' }
  expect(stepsAfter(created, { kind: 'topic-deleted', topic: 'orders', topicId: 'x' }, created, again, again)).toEqual([
    'Topic orders is deleted.',
    'Topic orders is created again: its offsets begin at 0.',
  ])
})

it('names the value of auto.offset.reset where it is known', () => {
  const latest = { ...reset(-1, 7, 'initial'), strategy: 'latest' }
  expect(stepsAfter(latest)).toEqual([expect.stringContaining('at offset 7 (auto.offset.reset=latest)')])
})

it('names a position that moved, but not that a new reader begins with the first record', () => {
  expect(stepsAfter(reset(-1, 0, 'initial'))).toEqual([])
  expect(stepsAfter(reset(-1, 0, 'initial'), reset(-1, 0, 'initial'))).toHaveLength(1)
  expect(stepsAfter(reset(-1, 7, 'initial'), reset(15, 35, 'out-of-range'), reset(9, 4, 'truncation'))).toEqual([
    'client-3 (billing) began orders-1 at offset 7 (auto.offset.reset), since its group has no committed offset there.',
    'client-3 (billing) went from offset 15 of orders-1 to 35 (auto.offset.reset), since 15 is not in the log.',
    'client-3 (billing) went back in orders-1 from offset 9 to 4: the log was truncated.',
  ])
})

it('names no group for a consumer that has none, and expects each of them to begin with the first record', () => {
  const [first, later] = [0, 7].map(to => ({ ...reset(-1, to, 'initial'), hasNoGroup: true as const }))
  expect(stepsAfter(first!, first!, later!)).toEqual([expect.not.stringContaining('group')])
})
