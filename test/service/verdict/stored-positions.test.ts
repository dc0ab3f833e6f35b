/** A reference run leaves out dead-lettered records, so it has the later ones at other offsets than the trial. */
import { expect, it } from 'vitest'
import { type Delivery, type Model, outcomeOf, upTo } from './model-service.ts'

const model: Model = {
  strict: true,
  sinks: { 'topic failed': { role: 'dead-letter' } },
  handle({ id, n, offset = 0, fault }, world) {
    if (fault === 'error') return world.send('failed', { id })
    world.put('positions', { key: `orders-${n % 2}`, offset })
    world.put('bills', { key: id, cents: fault === 'wrong' ? 1 : 5 })
  },
}

const DEAD_LETTERS: readonly Delivery[] = upTo(12).map(n => ([0, 2, 3, 4, 9, 11].includes(n) ? [n, 'error'] : n))

it('accepts the stored offsets after dead letters, of which some end their partition', async () => {
  expect(await outcomeOf(model, DEAD_LETTERS)).toBe('valid')
})

it('still compares the other values', async () => {
  expect(await outcomeOf(model, [...DEAD_LETTERS, [12, 'wrong']])).toBe('wrong-state')
})
