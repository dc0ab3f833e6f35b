/** Tests that the story for a user's own check shows what the clients did with the record or the row. */
import { expect, describe, it } from 'vitest'
import type { Finding } from '../../../checkers/contract.ts'
import { buildStory } from '../../../reports/story/build-story.ts'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import { SMALL } from '../../plan/fixture.ts'
import { FINDING, textOf } from './story-parts.ts'

describe('the story of a user’s own check', () => {
  function storyOf(
    events: readonly (readonly [time: number, host: string, Observation])[],
    overrides: Partial<Finding> = {},
  ) {
    const trace = new ColumnarTrace()
    for (const [time, host, event] of events) trace.observation(time, host, 0, event)
    const faults = events.flatMap(([, host, event]) =>
      event.kind === 'fault' ? [{ id: event.id, hosts: [host] }] : [],
    )
    const timeline = buildTimeline(trace, { servers: [], faults })
    return buildStory({ plan: SMALL, finding: { ...FINDING, ...overrides }, timeline, trace, history: [] })
  }

  const polled = (offset: number): Observation => ({
    kind: 'client-polled',
    partitions: [{ topic: 'orders', partition: 0, firstOffset: offset, lastOffset: offset }],
    source: 'billing.ts:10',
  })
  const wrote = (key: string, previous: string | null, value: string): Observation => ({
    kind: 'database-written',
    rows: [{ key, previous, value, source: 'billing.ts:12' }],
    source: 'billing.ts:12',
  })

  it('shows who wrote the row that the title names, from which line, and how long after the poll', () => {
    const story = storyOf([
      [1_000_000, 'client-1', polled(4)],
      [4_100_000, 'client-1', wrote('handled/17', null, '1')],
      [4_200_000, 'client-1', wrote('handled/18', null, '1')],
      [5_000_000, 'client-2', polled(4)],
      [5_001_000, 'client-2', wrote('handled/17', '1', '2')],
    ])
    expect(story.map(({ text, source }) => [text, source])).toEqual([
      ['client-1 writes handled/17: no row → 1, 3.1 s after it got the record.', 'billing.ts:12'],
      ['client-2 writes handled/17: 1 → 2.', 'billing.ts:12'],
    ])
  })

  const read = (key: string, value: string | null): Observation => ({
    kind: 'database-read',
    rows: [{ key, value, source: 'billing.ts:11' }],
    statements: [],
    source: 'billing.ts:11',
  })
  const executed = (sql: string, result: string | null = null): Observation => ({
    kind: 'database-read',
    rows: [],
    statements: [{ sql, result, source: 'billing.ts:11' }],
    source: 'billing.ts:11',
  })

  it('shows what both clients had read before a lost update', () => {
    const story = storyOf(
      [
        [900_000, 'client-1', read('total', null)],
        [910_000, 'client-1', wrote('total', null, '1')],
        [1_000_000, 'client-1', read('total', '1')],
        [1_010_000, 'client-2', read('total', '1')],
        [1_010_000, 'client-2', read('other', '1')],
        [1_100_000, 'client-1', wrote('total', '1', '2')],
        [1_200_000, 'client-2', wrote('total', '2', '2')],
        [1_300_000, 'client-2', read('total', '2')],
        [1_400_000, 'client-2', wrote('total', '2', '3')],
      ],
      { title: 'total is 3, but 4 orders were booked.' },
    )
    expect(story.map(({ text, source }) => [text, source])).toEqual([
      ['client-1 reads total: 1.', 'billing.ts:11'],
      ['client-2 reads total: 1.', 'billing.ts:11'],
      ['client-1 writes total: 1 → 2.', 'billing.ts:12'],
      ['client-2 writes total: 2 → 2.', 'billing.ts:12'],
    ])
  })

  it('shows a lost update within one client that handles two records at a time', () => {
    const story = storyOf(
      [
        [1_000_000, 'client-1', read('total', null)],
        [1_010_000, 'client-1', read('total', null)],
        [1_100_000, 'client-1', wrote('total', null, '1')],
        [1_200_000, 'client-1', wrote('total', '1', '1')],
      ],
      { title: 'total is 1, but 2 orders were booked.' },
    )
    expect(story.map(({ text }) => text.split(' ')[1])).toEqual(['reads', 'reads', 'writes', 'writes'])
  })

  it('omits the reads of a row if there is no lost update', () => {
    const stopped: Observation = { kind: 'process-stopped', how: 'crash', reason: 'killed' }
    const story = storyOf(
      [
        [1_000_000, 'client-1', read('total', null)],
        [1_100_000, 'client-1', wrote('total', null, '1')],
        [1_200_000, 'client-1', wrote('total', '1', '2')],
        [1_300_000, 'client-2', read('total', '2')],
        [1_300_001, 'client-2', stopped],
        [1_400_000, 'client-1', wrote('total', '2', '3')],
        [1_500_000, 'client-2', wrote('total', '3', '4')],
      ],
      { title: 'total is 4, but 3 orders were booked.' },
    )
    expect(textOf(story)).not.toContain('reads')
  })

  it('shows the SELECTs that missed a row before it was inserted, and the UPDATE that changed no row', () => {
    const query = "SELECT 1 FROM bills WHERE id = 'order-7'"
    const update = "UPDATE bills SET paid = 1 WHERE id = 'order-7'"
    const story = storyOf(
      [
        [1_000_000, 'client-1', executed(query)],
        [1_010_000, 'client-2', executed(query)],
        [1_020_000, 'client-3', executed(update)],
        [1_030_000, 'client-3', executed(update.replace('7', '8'))],
        [1_100_000, 'client-1', wrote('bills/order-7', null, '1')],
        [1_200_000, 'client-2', wrote('bills/order-7', '1', '1')],
      ],
      { title: 'order-7 was billed twice.' },
    )
    expect(story.map(({ text }) => text)).toEqual([
      `client-1 finds no row with ${query}.`,
      `client-2 finds no row with ${query}.`,
      `client-3 changes no row with ${update}.`,
      'client-1 writes bills/order-7: no row → 1.',
      'client-2 writes bills/order-7: 1 → 1.',
    ])
  })

  it('shows that a restarted client read the row that it had written before it died', () => {
    const stopped: Observation = { kind: 'process-stopped', how: 'crash', reason: 'killed' }
    const story = storyOf(
      [
        [1_000_000, 'client-1', polled(4)],
        [1_010_000, 'client-1', read('seen/17', null)],
        [1_020_000, 'client-1', wrote('seen/17', null, '1')],
        [1_030_000, 'client-1', stopped],
        [2_000_000, 'client-1', polled(4)],
        [2_010_000, 'client-1', read('seen/17', '1')],
      ],
      { title: 'Order 17 was never billed.', key: 'orders-0', offset: 4 },
    )
    expect(story.map(({ text }) => text)).toEqual([
      'client-1 gets record 17 from poll().',
      'client-1 writes seen/17: no row → 1.',
      'client-1 dies, after it has written a row.',
      'client-1 gets record 17 again from poll().',
      'client-1 reads seen/17: 1.',
    ])
  })

  it('shows that the UPDATE for a record changed no row when the row does not exist', () => {
    const story = storyOf(
      [
        [1_000_000, 'client-1', polled(4)],
        [1_020_000, 'client-1', executed('UPDATE bills SET paid = 1 WHERE id = 17')],
      ],
      { title: 'Order 17 was never paid.', key: 'orders-0', offset: 4 },
    )
    expect(story.map(({ text }) => text)).toEqual([
      'client-1 gets record 17 from poll().',
      'client-1 changes no row with UPDATE bills SET paid = 1 WHERE id = 17.',
    ])
  })

  it('does not mistake a count in the title, or a part of a longer name, for the row', () => {
    const story = storyOf(
      [
        [1_000_000, 'client-1', wrote('times/0/2', null, '1')],
        [2_000_000, 'client-1', wrote('times/0/12', null, '1')],
        [3_000_000, 'client-2', wrote('times/0/12', '1', '2')],
      ],
      { title: 'Record 0/12 was handled 2 times.' },
    )
    expect(story.map(({ text }) => text)).toEqual([
      'client-1 writes times/0/12: no row → 1.',
      'client-2 writes times/0/12: 1 → 2.',
    ])
  })

  it('shows who received a record that was never handled, and the commit that skipped it', () => {
    const committed: Observation = {
      kind: 'offset-committed',
      groupId: 'billing',
      memberId: 'client-1-J2cgvHAWSnqJb2oFEYhmLw',
      producerId: -1,
      offsets: [{ topic: 'orders', partition: 0, offset: 5 }],
    }
    const story = storyOf(
      [
        [1_000_000, 'client-1', polled(4)],
        [1_200_000, 'broker-1', committed],
      ],
      { title: 'Order 17 was never handled.', key: 'orders-0', offset: 4 },
    )
    expect(story.map(({ text }) => text)).toEqual([
      'client-1 gets record 17 from poll().',
      'client-1 commits offset 5 of orders-0 for group billing: record 17 counts as done.',
    ])
  })

  it('shows every fault of a small plan', () => {
    const fault: Observation = { kind: 'fault', phase: 'start', id: 0, fault: 'crash', text: 'client-1 crashes' }
    const story = storyOf([
      [1_000_000, 'client-1', polled(4)],
      [1_100_000, 'client-1', fault],
      [5_001_000, 'client-2', wrote('handled/17', null, '1')],
    ])
    expect(story.map(({ text }) => text)).toContain('Fault: client-1 crashes.')
  })

  it('shows each crash once, even one that came before the first poll', () => {
    const crash = (id: number): Observation => ({
      kind: 'fault',
      phase: 'start',
      id,
      fault: 'crash',
      text: `crash ${id}`,
    })
    const stopped: Observation = { kind: 'process-stopped', how: 'crash', reason: 'killed' }
    const story = storyOf(
      [
        [900_000, 'client-1', crash(0)],
        [1_000_000, 'client-1', polled(4)],
        [1_100_000, 'client-1', stopped],
        [1_100_000, 'client-1', crash(1)],
      ],
      { title: 'Order 17 was never handled.', key: 'orders-0', offset: 4 },
    )
    expect(story.map(({ text }) => text)).toEqual([
      'Fault: crash 0.',
      'client-1 gets record 17 from poll().',
      'client-1 dies, before it has written anything for record 17.',
    ])
  })

  it('counts a send() as a write when it says what a crashed client had done', () => {
    const story = storyOf(
      [
        [1_000_000, 'client-1', polled(4)],
        [1_010_000, 'client-1', { kind: 'call-begun', id: 1, call: 'send', given: 'payouts', source: 'billing.ts:11' }],
        [1_100_000, 'client-1', { kind: 'process-stopped', how: 'crash', reason: 'killed' }],
      ],
      { title: 'Order 17 was paid twice.', key: 'orders-0', offset: 4 },
    )
    expect(story.find(({ code }) => code === 'process-ended')?.text).toMatch(/after .* 1 send/)
  })

  it('shows the start and the failure of a slow call, and gives a fault no source line', () => {
    const call = { id: 1, call: 'send', source: 'billing.ts:11' }
    const fault: Observation = { kind: 'fault', phase: 'start', id: 0, fault: 'partition', text: 'network partition' }
    const story = storyOf(
      [
        [1_000_000, 'client-1', polled(4)],
        [1_000_000, 'client-1', { kind: 'call-begun', ...call, given: 'mails' }],
        [1_100_000, 'broker-1', fault],
        [2_500_000, 'client-1', { kind: 'call-ended', ...call, error: 'TIMEOUT', definite: false, result: '' }],
      ],
      { title: 'No mail was sent for order 17.', key: 'orders-0', offset: 4 },
    )
    expect(story.map(({ text, source }) => [text, source])).toEqual([
      ['client-1 gets record 17 from poll().', 'billing.ts:10'],
      ['client-1 calls send(mails).', 'billing.ts:11'],
      ['Fault: network partition.', null],
      ['client-1 send() fails with TIMEOUT, and may still have taken effect.', 'billing.ts:11'],
    ])
  })

  it('shows the commit with which another client rewound the group', () => {
    const commits = (host: string, offset: number): Observation => ({
      kind: 'offset-committed',
      groupId: 'billing',
      memberId: `${host}-J2cgvHAWSnqJb2oFEYhmLw`,
      producerId: -1,
      offsets: [{ topic: 'orders', partition: 0, offset }],
    })
    const story = storyOf(
      [
        [1_000_000, 'client-1', polled(4)],
        [1_010_000, 'client-1', wrote('handled/0/4', null, '1')],
        [1_100_000, 'broker-1', commits('client-1', 5)],
        [1_200_000, 'broker-1', commits('client-2', 2)],
        [2_000_000, 'client-3', polled(4)],
        [2_010_000, 'client-3', wrote('handled/0/4', '1', '2')],
      ],
      { title: 'Record 0/4 was handled 2 times.', key: 'orders-0', offset: 4 },
    )
    expect(story.map(({ text }) => text)).toContain(
      'client-2 commits offset 2 of orders-0 for group billing, which goes back: record 0/4 is to be read again.',
    )
  })

  it('shows that the offsets expired when a group has no committed offset', () => {
    const text =
      'client-1 (job) began orders-0 at offset 0 (auto.offset.reset), since its group has no committed offset there.'
    const partition = { topic: 'orders', topicId: 'x', partition: 0 }
    const story = storyOf(
      [
        [
          1_000_000,
          'broker-2',
          { kind: 'offsets-removed', groupId: 'job', reason: 'expired', partitions: [partition] },
        ],
        [
          2_000_000,
          'client-1',
          { kind: 'client-position-reset', topic: 'orders', partition: 0, from: -1, to: 0, reason: 'initial' },
        ],
      ],
      {
        title: 'All was handled again.',
        steps: [
          {
            text,
            time: 2_000_000,
            fact: { code: 'no-committed-offset', partition: 'orders-0' },
            event: { kind: 'client-position-reset', host: 'client-1' },
          },
        ],
      },
    )
    expect(story.map(step => step.text)).toEqual([
      'broker-2 removes what group job had committed for orders-0, because offsets.retention.minutes have passed.',
      text,
    ])
  })

  it('shows the rebalance behind a rejected commit, and does not mistake a count for a record id', () => {
    const member: Observation = {
      kind: 'member-assigned',
      groupId: 'billing',
      memberId: 'client-1-J2cgvHAWSnqJb2oFEYhmLw',
      epoch: 1,
      protocol: 'classic',
      coordinatorEpoch: 0,
      partitions: [],
      releasing: [],
    }
    const begins = (epoch: number, members: number): Observation =>
      ({ kind: 'group-state', groupId: 'billing', from: 'Stable', to: 'PreparingRebalance', epoch, members }) as never
    const error = 'REBALANCE_IN_PROGRESS'
    const call = { id: 0, call: 'commit', source: null, definite: true, error, result: '' }
    const failed: Observation = { kind: 'call-ended', ...call }
    const story = storyOf(
      [
        [1_000_000, 'broker-1', begins(0, 1)],
        [1_100_000, 'client-1', member],
        [2_000_000, 'broker-1', begins(1, 2)],
        [2_100_000, 'client-1', wrote('refused/1', null, '1')],
        [2_200_000, 'client-1', failed],
      ],
      {
        title: '1 commits were refused.',
        steps: [
          {
            text: 'A commit of client-1 failed: REBALANCE_IN_PROGRESS.',
            fact: { code: 'commit-failed', client: 'client-1', error: 'REBALANCE_IN_PROGRESS' },
            time: 2_200_000,
            event: { kind: 'call-ended', host: 'client-1' },
          },
        ],
      },
    )
    expect(story.map(({ text }) => text)).toEqual([
      'broker-1 rebalances group billing, because a member has joined: members cannot commit until they have joined again.',
      'A commit of client-1 failed: REBALANCE_IN_PROGRESS.',
    ])
  })

  it('says that no client received the record when the consumer started after it', () => {
    const reset: Observation = {
      kind: 'client-position-reset',
      topic: 'orders',
      partition: 0,
      from: -1,
      to: 5,
      reason: 'initial',
    }
    const story = storyOf([[1_000_000, 'client-1', reset]], { title: '17 is missing.', key: 'orders-0', offset: 4 })
    expect(story.map(({ text }) => text)).toEqual([
      'client-1 begins to read orders-0 at offset 5, after record 17.',
      'No client of the workload ever gets record 17 from poll().',
    ])
  })
})
