/** Tests a service whose results depend on the timestamps of its records. */
import { expect, it } from 'vitest'
import { type Model, outcomeOf, upTo } from '../model-service.ts'

/** Keeps the price of the newest record. In runs without faults, a record is sent at the time of its delivery. */
function prices(timestamps: readonly number[], keyOf: (n: number) => string): Model {
  return {
    step: n => ({ timestamp: timestamps[n], key: keyOf(n) }),
    handle({ n, timestamp, fault }, world) {
      const time = fault === 'trial' ? timestamps[n]! : (timestamp ?? world.now)
      const isNewest = time > (world.memory[0] ?? -1)
      if (isNewest) world.memory[0] = time
      world.put('prices', { key: 'tea', cents: isNewest ? 10 * n : (world.get('prices', 'tea')!['cents'] ?? null) })
    },
  }
}

it.each<[string, readonly number[], (n: number) => string, string]>([
  ['an older record of another producer', [1, 9, 3, 4], n => `shop-${n}`, 'valid'],
  ['a later record of the same key and millisecond', [1, 2, 3, 3], () => 'shop', 'wrong-state'],
])('a service that ignores %s', async (_, timestamps, keyOf, expected) => {
  const deliveries = upTo(4).map(n => [n, 'trial'] as const)
  const model = prices(timestamps, keyOf)
  // The transactions show the order, so that no other one can explain the price.
  const handle: Model['handle'] = (record, world) => {
    world.transaction = record.id
    world.claim('seen', record.id)
    model.handle(record, world)
  }
  expect(await outcomeOf({ ...model, handle }, deliveries)).toBe(expected)
})

it.each([
  ['an older record', [1, 9, 3, 10]],
  ['a record of the same millisecond', [1, 2, 2, 3]],
])('a service that takes %s of another key for a repeat loses a part of its total', async (_, timestamps) => {
  const model: Model = {
    step: n => ({ timestamp: timestamps[n], key: `shop-${n}` }),
    handle({ n, id, timestamp, fault }, world) {
      const time = fault === 'trial' ? timestamps[n]! : (timestamp ?? world.now)
      world.transaction = id
      world.claim('seen', id)
      if (time <= (world.memory[0] ?? -1)) return
      world.memory[0] = time
      world.add('totals', 'tea', 5)
    },
  }
  expect(
    await outcomeOf(
      model,
      upTo(4).map(n => [n, 'trial']),
    ),
  ).toBe('wrong-state')
})
