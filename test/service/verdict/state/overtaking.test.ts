/**
 * Tests the verdict on a step that overtakes an earlier step of its entity, and on a service that filters its input.
 */
import { expect, it } from 'vitest'
import { memberOf, needsMember, memberService, OVERTAKEN } from '../member-service.ts'
import { type Delivery, type Handler, idOf, type Model, worstReportOf, upTo, verdictOf } from '../model-service.ts'

const upserts: Handler = ({ n }, world) =>
  world.put('members', { ...world.get('members', memberOf(n)), key: memberOf(n), [n % 2 ? 'device' : 'plan']: 'yes' })
const withInbox: Handler = (record, world) => world.claim('inbox', record.id) && needsMember(record, world)
const keepsNewest: Handler = ({ n, id }, world) =>
  Number(world.get('members', memberOf(n))?.['version'] ?? -1) < n &&
  world.put('members', { key: memberOf(n), version: n, id })
const joins: Handler = ({ n, id }, world) => {
  world.claim('seen', id)
  if (world.get('seen', idOf(n ^ 1))) world.send('joined', { member: memberOf(n), by: id })
}
const rejects: Handler = (record, world) =>
  record.n % 2 === 1 && !world.get('members', memberOf(record.n))
    ? world.send('dlq', record.id)
    : needsMember(record, world)
const LOSES = memberService(needsMember)
const DROPPED: readonly Delivery[] = [0, 1, [3, 'drop'], 2, 4, 5]

it.each<[string, Model, readonly Delivery[], string]>([
  ['a lost step', LOSES, OVERTAKEN, 'overtakingSteps'],
  ['a lost step that is in an inbox', memberService(withInbox, false), OVERTAKEN, 'overtakingSteps'],
  [
    'an overwritten step',
    memberService(({ n }, world) => world.put('members', { key: memberOf(n), status: n % 2 })),
    OVERTAKEN,
    'overtakingSteps',
  ],
  ['a stated condition', { ...LOSES, conditions: { overtakingSteps: true } }, OVERTAKEN, 'never-handled'],
  ['a condition that is off', { ...LOSES, conditions: { overtakingSteps: false } }, OVERTAKEN, 'nothing'],
  ['no overtaking', LOSES, upTo(6), 'nothing'],
  ['an upsert', memberService(upserts), OVERTAKEN, 'nothing'],
  ['an upsert that a fault has lost', memberService(upserts), DROPPED, 'wrong-state'],
  ['an older version after a newer one', memberService(keepsNewest, false), OVERTAKEN, 'nothing'],
  ['a newer version that a fault has lost', memberService(keepsNewest, false), DROPPED, 'never-handled'],
  ['a join', memberService(joins, false), OVERTAKEN, 'nothing'],
  [
    'a dead letter',
    { ...memberService(rejects, false), sinks: { 'topic dlq': { role: 'dead-letter' } } },
    OVERTAKEN,
    'deadLetters',
  ],
])(
  'a step that overtakes another is reported only if it loses a result: %s',
  async (_, model, deliveries, expected) => {
    expect(await worstReportOf([model, deliveries])).toBe(expected)
  },
)

it('a step that overtakes two steps, and is overwritten by the second, is a risk', async () => {
  const follows: Record<number, number> = { 2: idOf(0), 3: idOf(2) }
  const model: Model = {
    feeds: [{ name: 'orders', filtered: () => true }],
    handle: ({ n }, world) => n % 4 > 1 && world.put('members', { key: memberOf(n >> 1), status: n % 4 }),
    origin: n => ({
      entity: memberOf(n >> 1),
      sample: n % 4,
      isUnnamed: true,
      ...(n in follows && { follows: follows[n]! }),
    }),
  }
  expect(await worstReportOf([model, [3, 0, 2]])).toBe('overtakingSteps')
})

const isWanted = (n: number): boolean => n % 4 < 2
const FILTERS: Model = {
  feeds: [{ name: 'orders', filtered: [3, 4] }],
  handle: ({ n, id }, world) => isWanted(n) && world.put('bills', { id }),
  value: n => JSON.stringify({ id: idOf(n), type: n % 4 }),
  origin: n => ({ sample: 1 + (n % 4) }),
}

it.each<[string, Handler]>([
  ['checked', FILTERS.handle],
  ['without-id', ({ n }, world) => isWanted(n) && world.add('totals', 'all', 1)],
])('filtered records are counted by their sample, while the others count as %s', async (account, handle) => {
  expect(await verdictOf({ ...FILTERS, handle }, upTo(7))).toMatchObject({
    outcome: 'valid',
    counts: { steps: { [account]: 4, filtered: 3 }, filtered: { 'sample 3 of orders': 2, 'sample 4 of orders': 1 } },
  })
})

it.each<[string, Partial<Model>, readonly Delivery[]]>([
  ['a wanted record is lost', {}, [0, [1, 'drop'], 2, 3]],
  ['the feed does not say so', { feeds: [{ name: 'orders' }] }, upTo(4)],
  ['the feed names only another sample', { feeds: [{ name: 'orders', filtered: [3] }] }, upTo(4)],
  [
    'a named record has a result without faults',
    { handle: ({ id }, world) => world.put('bills', { id }) },
    [0, [2, 'drop']],
  ],
  [
    'only some records of a sample are ignored',
    { handle: (one, world) => one.n < 4 && FILTERS.handle(one, world) },
    upTo(5),
  ],
])('a record without a result is lost, and not filtered, if %s', async (_, changes, deliveries) => {
  expect(await worstReportOf([{ ...FILTERS, ...changes }, deliveries])).toBe('never-handled')
})
