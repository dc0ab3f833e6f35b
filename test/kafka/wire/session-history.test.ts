/** What the history says about clients that use nothing but Kafka's protocol. */
// @module-tag long
import { expect, it } from 'vitest'
import { groupsChecker } from '../../../checkers/groups/groups-checker.ts'
import { guaranteesFor } from '../../../checkers/guarantees.ts'
import { beginCheck } from '../../../checkers/recorded/running-check.ts'
import type { Json } from '../../../src/history/operation.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import type { FetchResponse } from '../../../src/kafka/protocol/generated/types.ts'
import type { TrialResult } from '../../../src/trial/trial-result.ts'
import { STRICT } from '../../checkers/history-fixture.ts'
import { createTopic, GroupMember, produce } from './clients.ts'
import { runSession } from './served-session.ts'
import { LONG } from '../../long.ts'

/** The values of completed operations, but for those of the drain, which reads everything at the end. */
const completed = ({ history }: TrialResult, ...functions: readonly string[]): Json[] =>
  history
    .filter(({ f, type, drain }) => functions.includes(f) && type !== 'invoke' && drain !== true)
    .map(({ f, type, value }) => [f, type, value])

it('follows the members of a group and what they commit', async () => {
  const result = await runSession({}, session => {
    createTopic(session, 'orders')
    const member = new GroupMember(session, 'billing')
    member.join('orders')
    expect(member.committed('orders')).toBe(-1)
    expect(member.commit('orders', 5)).toBe(0)
    expect(member.committed('orders')).toBe(5)
  })
  const member = result.history.find(({ f }) => f === 'assign')!.value as { readonly member: string }
  const own = { group: 'billing', generation: 1, member: member.member }
  const fetched = { group: 'billing', partition: 'orders-0' }
  expect(completed(result, 'assign', 'fetch', 'commit')).toEqual([
    ['assign', 'ok', { ...own, partitions: ['orders-0'] }],
    ['fetch', 'ok', { ...fetched, offset: null }],
    ['commit', 'ok', null],
    ['fetch', 'ok', { ...fetched, offset: 5 }],
  ])
  expect(result.verdict).toBe('valid')
  // As `trial check --checkers groups` checks the whole history.
  const context = { guarantees: guaranteesFor(STRICT), drained: true, logStart: {}, isRecorded: true }
  const check = beginCheck({ keys: 'none', make: () => groupsChecker }, context, undefined)
  expect(check.finish(false, result.history).verdict).toBe('valid')
})

it('follows fetch sessions, and takes a jump for a seek', LONG, async () => {
  const result = await runSession({}, session => {
    createTopic(session, 'orders')
    const app = session.toLeader('orders')
    produce(app, 'orders', ['a', 'b', 'c'])
    const common = { replicaId: -1, maxWaitMs: 100, minBytes: 1, maxBytes: 1_000_000, rackId: '' }
    const from = (fetchOffset: number) => [
      {
        topic: 'orders',
        partitions: [{ partition: 0, currentLeaderEpoch: -1, fetchOffset, partitionMaxBytes: 1_000 }],
      },
    ]
    const first = { ...common, sessionId: 0, sessionEpoch: 0, topics: from(1) }
    const { sessionId } = app.request<FetchResponse>(ApiKey.Fetch, 11, first)
    app.request(ApiKey.Fetch, 11, { ...common, sessionId, sessionEpoch: 1, topics: from(3) })
    produce(app, 'orders', ['d'])
    // The partition is still that of the session.
    app.request(ApiKey.Fetch, 11, { ...common, sessionId, sessionEpoch: 2, topics: [] })
    app.request(ApiKey.Fetch, 11, { ...common, sessionId, sessionEpoch: 3, topics: from(0) })
  })
  const polled = (...records: readonly (readonly [number, string])[]): Json => [['poll', { 'orders-0': records }]]
  const invoked = result.history.filter(({ f, type }) => f === 'seek' && type === 'invoke').map(({ value }) => value)
  expect(invoked).toEqual([{ 'orders-0': 1 }, { 'orders-0': 0 }])
  expect(completed(result, 'poll')).toEqual([
    // The batch begins below the offset that the client asked for.
    ['poll', 'ok', polled([1, 'b'], [2, 'c'])],
    ['poll', 'ok', polled([3, 'd'])],
    ['poll', 'ok', polled([0, 'a'], [1, 'b'], [2, 'c'], [3, 'd'])],
  ])
  expect(result.verdict).toBe('valid')
})

it('keeps the records of a topic apart from those of its predecessor', LONG, async () => {
  const result = await runSession({}, session => {
    for (const values of [['a', 'b'], ['a']]) {
      createTopic(session, 'orders')
      produce(session.toLeader('orders'), 'orders', values)
      if (values.length === 2) {
        const admin = session.connect('broker-1', 'admin')
        admin.request(ApiKey.DeleteTopics, 3, { topicNames: ['orders'], timeoutMs: 10_000 })
        session.pass(500_000)
      }
    }
  })
  expect(completed(result, 'send')).toEqual([
    [
      'send',
      'ok',
      [
        ['send', expect.stringMatching(/^orders@.{22}-0$/), [0, 'a']],
        ['send', expect.stringMatching(/^orders@.{22}-0$/), [1, 'b']],
      ],
    ],
    ['send', 'ok', [['send', 'orders-0', [0, 'a']]]],
  ])
  expect(result.findings).toEqual([])
  expect(result.verdict).toBe('valid')
})
