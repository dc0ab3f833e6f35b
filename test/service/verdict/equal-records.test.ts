/** A repeat does not make up for a loss among equal rows, records or calls, if anything in the run tells them apart. */
import { expect, it } from 'vitest'
import { type Delivery, type Model, outcomeOf, upTo, verdictOf, type World } from './model-service.ts'

const CANCELLING: readonly Delivery[] = [...upTo(6), 2, [6, 'loss']]

function writing(write: (world: World, event: number, id: number) => void): Model {
  return {
    strict: true,
    handle({ id, n, fault }, world) {
      if (world.claim('inbox', id)) world.memory[n] = world.random()
      if (fault !== 'loss') write(world, world.memory[n]!, id)
    },
  }
}

const inTransaction = (world: World, transaction: number): World => Object.assign(world, { transaction })

it.each([
  ['the generated ids of records', writing((world, event) => world.send('out', { event }))],
  ['the generated ids of calls', writing((world, event) => world.call('http://mail.test/', { event }))],
  ['the transactions of rows', writing((world, _, id) => inTransaction(world, id).put('ledger', { cents: 5 }))],
])('%s show a loss behind a repeat', async (_, model) => {
  expect(await outcomeOf(model, CANCELLING)).toBe('never-handled')
  expect(await outcomeOf(model, [1, 0, 3, 2, 5, 4])).toBe('valid')
})

it('finds a loss behind repeats that are allowed', async () => {
  const model = writing((world, _, id) => inTransaction(world, id).put('ledger', { cents: 5 }))
  const allowing: Model = { ...model, sinks: { 'table ledger': { allowed: ['handled-twice'] } } }
  expect(await outcomeOf(allowing, [...CANCELLING, 3])).toBe('never-handled')
  expect(await outcomeOf(allowing, [...upTo(6), 2, 3])).toBe('valid')
})

it.each([
  ['the transactions of a total', writing((world, _, id) => inTransaction(world, id).add('out', 'all', 5))],
  ['the generated ids of rows', writing((world, event) => world.put('out', { event }))],
])('warns if %s suggest a loss behind a repeat', async (_, model) => {
  const warnings = [{ sink: 'table out', amount: 1 }]
  expect(await verdictOf(model, CANCELLING)).toMatchObject({ outcome: 'valid', warnings })
  expect((await verdictOf(model, upTo(7))).warnings).toEqual([])
})

it.each<[string, readonly Delivery[]]>([
  ['the id of a flush, or a time', [2, 6, [7, 'shared']]],
  ['the id of a batch', [6, 2, [7, 'batch']]],
  ['a fallback', [[6, 'outage'], 2, [7, 'outage']]],
])('accepts two events that share %s', async (_, deliveries) => {
  const sharesInBatch = deliveries.flat().includes('batch')
  const handle: Model['handle'] = ({ id, fault }, world) => {
    if (!world.claim('inbox', id)) return
    if (fault !== (sharesInBatch ? 'batch' : 'shared') || world.memory.length === 0) world.memory[0] = world.random()
    world.send('out', { tag: fault === 'outage' ? 'unavailable' : `tag-${world.memory[0]}` })
  }
  for (const sink of [{}, { delivery: 'at-least-once' }] as const)
    expect(await outcomeOf({ sinks: { 'topic out': sink }, handle }, [...upTo(6), ...deliveries])).toBe('valid')
})

it.each([
  ['the definition', {}, 1],
  ['an input variant', { isVaried: true }, 0],
] as const)('equal records for an entity of %s', async (_, origin, warnings) => {
  const entity = 8_100_000
  const model: Model = {
    ...writing(world => world.send('out', { entity })),
    sinks: { 'topic out': { delivery: 'at-least-once' } },
    origin: () => ({ entity, ...origin }),
  }
  expect((await verdictOf(model, upTo(3))).warnings).toHaveLength(warnings)
  expect(await outcomeOf(model, [0, 1, [2, 'loss']])).toBe('never-handled')
})
