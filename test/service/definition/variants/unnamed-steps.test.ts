/** Steps without an id of their own must not fail a correct service, and must still fail a faulty one. */
import { expect, it } from 'vitest'
import { type Delivery, type Handler, idOf, type Model, upTo, worstReportOf } from '../../verdict/model-service.ts'

/** The records from 6 on are the steps of two entities. */
const isStep = (n: number): boolean => n >= 6
const entityOf = (n: number): number => 8_000_000 + (n % 2)
const userOf = (n: number) => ({ key: `u-${isStep(n) ? entityOf(n) : idOf(n)}`, version: n })

const upsert: Handler = ({ n, fault }, world) => {
  const user = userOf(n)
  if (fault === 'dead') world.send('dlq', user)
  else if (fault === 'entity') world.send('dlq', { key: user.key })
  else if (fault === 'late') world.memory.push(n)
  else if (fault === 'stale' || Number(world.get('users', user.key)?.['version'] ?? -1) < n) world.put('users', user)
}
const publish: Handler = (record, world) => {
  upsert(record, world)
  world.send('out', userOf(record.n))
}
const end: Model['end'] = (world, hasWaitedLong) => {
  if (hasWaitedLong) for (const n of world.memory) world.send('dlq', userOf(n))
}
const STORES: Model = { handle: upsert, end, sinks: { 'topic dlq': { role: 'dead-letter' } } }
const PUBLISHES: Model = { handle: publish, sinks: { 'topic out': { delivery: 'at-least-once' } } }
const STARTS_LATE: Model = { ...STORES, step: n => n % 2 === 1 && { deliveries: [], missedBy: 'all' } }
const NINE = upTo(9)
const TEN = upTo(10)

const INPUT: Omit<Model, 'handle'> = {
  value: n => JSON.stringify(userOf(n)),
  origin: n => isStep(n) && { isVaried: true, entity: entityOf(n), isUnnamed: true },
}

it.each<[string, Model, readonly Delivery[], string]>([
  ['a dead letter', STORES, [...NINE, [9, 'dead']], 'deadLetters'],
  ['a late dead letter', STORES, [...NINE, [9, 'late']], 'deadLetters'],
  ['a dead letter that names only its entity', STORES, [...NINE, [9, 'entity']], 'unknown'],
  ['a record in a topic without a role', { handle: upsert }, [...NINE, [9, 'dead']], 'unknown'],
  ['a step before the first fetch', STARTS_LATE, [0, 2, 4, 6, 8, [7, 'drop']], 'skippedRecords'],
  ['a copy', PUBLISHES, [...TEN, 7], 'nothing'],
  ['many copies', PUBLISHES, [...TEN, ...upTo(11).map(() => 7)], 'copies'],
  ['a copy within its limit', { ...PUBLISHES, limits: { copies: 1 } }, [...TEN, 7], 'nothing'],
  ['a copy beyond its limit', { ...PUBLISHES, limits: { copies: 0 } }, [...TEN, 7], 'exceeds copies'],
  [
    'an allowed repeat beyond its limit',
    { handle: publish, allowed: ['handled-twice'], limits: { copies: 0 } },
    [...TEN, 7],
    'exceeds copies',
  ],
  ['an allowed loss', { handle: upsert, allowed: ['never-handled'] }, [6, 7, 8, [9, 'late']], 'lostRecords'],
  ['a loss', STORES, [...NINE, [9, 'drop']], 'wrong-state'],
  ['a loss after a dead letter of its entity', STORES, [...NINE, [9, 'dead'], [11, 'drop']], 'wrong-state'],
  ['a loss beside a dead letter of another entity', STORES, [...NINE, [9, 'dead'], [10, 'drop']], 'wrong-state'],
  ['a stale write', STORES, [...TEN, [7, 'stale']], 'wrong-state'],
  ['a stale write beside a copy', PUBLISHES, [...TEN, [7, 'stale']], 'wrong-state'],
  [
    'a stale write beside a dead letter with an id',
    STORES,
    [[0, 'dead'], ...TEN.slice(1), [7, 'stale']],
    'wrong-state',
  ],
])('checks %s', async (_, model, deliveries, expected) => {
  expect(await worstReportOf([{ ...INPUT, ...model }, deliveries])).toBe(expected)
})
