/**
 * Tests the warning about an inbox table. Unless it is declared, it counts as a result, and can hide a dropped feed.
 */
import { expect, it } from 'vitest'
import { type Handler, type Model, outcomeOf, upTo, verdictOf } from './model-service.ts'

const withRefunds = (refund: Handler): Model => ({
  strict: true,
  feeds: [{ name: 'orders' }, { name: 'refunds' }],
  value: n => JSON.stringify({ cents: 700 + n }),
  handle(record, world) {
    if (record.n % 2 === 1) return refund(record, world)
    if (world.claim('inbox', record.id)) world.put('bills', { key: record.id })
  },
})

const dropsRefunds = withRefunds(({ id }, world) => void world.claim('inbox', id))

it('a feed that reaches only the inbox table passes with a warning', async () => {
  expect(await verdictOf(dropsRefunds, upTo(12))).toMatchObject({
    outcome: 'valid',
    baseline: { notes: expect.arrayContaining([expect.objectContaining({ kind: 'sink', sink: 'table inbox' })]) },
  })
})

it('a feed that reaches only the inbox table is lost once that table has the role bookkeeping', async () => {
  const sinks: Model['sinks'] = { 'table inbox': { role: 'bookkeeping' } }
  expect(await outcomeOf({ ...dropsRefunds, sinks }, upTo(12))).toBe('never-handled')
})

it.each<[string, Handler]>([
  ['also changes a total', ({ id }, world) => void (world.claim('inbox', id) && world.add('totals', 'all', 5))],
  ['stores a value of its input there', ({ id, n }, world) => world.put('inbox', { key: id, cents: 700 + n })],
  ['has a table of its own', ({ id }, world) => void world.claim('refunds', id)],
])('a feed gets no warning about the inbox table if it %s', async (_, refund) => {
  const { baseline } = await verdictOf(withRefunds(refund), upTo(12))
  expect(baseline.notes.filter(({ kind }) => kind === 'sink')).toEqual([])
})
