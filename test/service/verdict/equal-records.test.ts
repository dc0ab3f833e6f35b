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
  ['the generated ids of rows', writing((world, event) => world.put('events', { event }))],
  ['the generated ids of calls', writing((world, event) => world.call('http://mail.test/', { event }))],
  ['the transactions of rows', writing((world, _, id) => inTransaction(world, id).put('ledger', { cents: 5 }))],
])('%s show a loss behind a repeat', async (_, model) => {
  expect(await outcomeOf(model, CANCELLING)).toBe('never-handled')
  expect(await outcomeOf(model, [1, 0, 3, 2, 5, 4])).toBe('valid')
})

it('warns if the transactions show that a total may be right only by chance', async () => {
  const model = writing((world, _, id) => inTransaction(world, id).add('totals', 'all', 5))
  expect(await verdictOf(model, CANCELLING)).toMatchObject({
    outcome: 'valid',
    warnings: [{ sink: 'table totals', amount: 1 }],
  })
  expect((await verdictOf(model, upTo(7))).warnings).toEqual([])
})

it.each<[string, string, (world: World) => number]>([
  ['a text with a time', 'same time', world => 1e9 + world.now],
  ['the id of a batch', 'batch', world => world.random()],
])('does not take %s for the id of a row', async (_, shared, next) => {
  const handle: Model['handle'] = ({ id, fault }, world) => {
    world.claim('inbox', id)
    if (fault !== shared || world.memory.length === 0) world.memory[0] = next(world)
    world.put('log', { note: `seen-${world.memory[0]}` })
  }
  expect(await outcomeOf({ strict: true, handle }, [...upTo(6), [6, shared]])).toBe('valid')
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
