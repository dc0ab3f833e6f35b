/** Steps without an id of their own must not fail a correct service, and must still fail a faulty one. */
import { expect, it } from 'vitest'
import { withoutDoubts } from '../../../src/service/variants/unnamed-steps.ts'
import { defaultVerdict } from '../../../src/service/verdict/default-verdict.ts'
import { type Delivery, type Handler, idOf, type Model, upTo, verdictOf } from '../verdict/model-service.ts'

/** The records from 6 on are the steps of two entities. */
const isStep = (n: number): boolean => n >= 6
const entityOf = (n: number): number => 8_000_000 + (n % 2)
const userOf = (n: number) => ({ key: `u-${isStep(n) ? entityOf(n) : idOf(n)}`, version: n })

const upsert: Handler = ({ n, fault }, world) => {
  const user = userOf(n)
  if (fault === 'dead') world.send('dlq', user)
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
const STARTS_LATE: Model = { ...STORES, step: n => n % 2 === 1 && { deliveries: [] } }
const NINE = upTo(9)
const TEN = upTo(10)

it.each<[string, Model, readonly Delivery[], readonly string[] | 'rejected']>([
  ['a dead letter', STORES, [...NINE, [9, 'dead']], 'rejected'],
  ['a late dead letter', STORES, [...NINE, [9, 'late']], 'rejected'],
  ['a record in a topic without a role', { handle: upsert }, [...NINE, [9, 'dead']], 'rejected'],
  ['a step before the first fetch', STARTS_LATE, [0, 2, 4, 6, 8, [7, 'drop']], 'rejected'],
  ['a copy', PUBLISHES, [...TEN, 7], 'rejected'],
  ['an allowed loss', { handle: upsert, allowed: ['never-handled'] }, [6, 7, 8, [9, 'late']], 'rejected'],
  ['a loss', STORES, [...NINE, [9, 'drop']], ['wrong-state']],
  ['a stale write', STORES, [...TEN, [7, 'stale']], ['wrong-state']],
  ['a stale write beside a copy', PUBLISHES, [...TEN, [7, 'stale']], ['wrong-state']],
  [
    'a stale write beside a dead letter with an id',
    STORES,
    [[0, 'dead'], ...TEN.slice(1), [7, 'stale']],
    ['wrong-state'],
  ],
])('checks %s', async (_, model, deliveries, expected) => {
  const { compared, findings } = await verdictOf({ strict: true, ...model }, deliveries)
  expect(findings).not.toEqual([])
  const unnamed = new Map(TEN.filter(isStep).map(n => [idOf(n), entityOf(n)]))
  const { comparison, rejection } = await withoutDoubts({ ...compared, unnamed })
  const left = defaultVerdict(compared.definition, compared.run, comparison).findings.map(({ anomaly }) => anomaly)
  expect(rejection === undefined ? left : 'rejected').toEqual(expected)
})
