/** Tests the verdict on a table of Kafka Streams whose values contain the ids of their inputs. */
import { expect, it } from 'vitest'
import { type Delivery, type Model, outcomeOf, upTo } from './model-service.ts'

const realTime = { faultFree: new Set<number>(), uncommitted: new Set<number>(), unknownReason: undefined }

/** Sends the latest record of each of two keys. In a batch, only the last two of the six records leave the cache. */
const table = ({ hasStore = true, hasCache = true } = {}): Model => ({
  trial: { realTime },
  handle({ id, n, fault }, world) {
    if (hasStore)
      world.writes.push({ sink: 'topic app-store-changelog', ids: new Set([id]), hasChanged: true, time: 0 })
    if (!hasCache || fault !== 'batch' || n >= 4) world.send('latest', { id }, `k${n % 2}`)
  },
  reads: ['app-store-changelog'],
})
const withFault = (at: number, fault: string): Delivery[] => upTo(6).map(n => (n === at ? [n, fault] : n))

it.each<[string, Model, Delivery[], string]>([
  ['a value that a later one has replaced in the cache', table(), withFault(1, 'batch'), 'valid'],
  ['a repeat of the latest value', table(), [...upTo(6), 5], 'valid'],
  ['a loss of the latest value', table(), withFault(5, 'drop'), 'wrong-state'],
  ['an old value that comes back', table(), [...upTo(6), 1], 'wrong-state'],
  ['a loss without a cache', table({ hasCache: false }), withFault(1, 'drop'), 'never-handled'],
  ['a repeat without a cache', table({ hasCache: false }), [...upTo(6), 5], 'handled-twice'],
  ['a loss in a batch without a store', table({ hasStore: false }), withFault(1, 'batch'), 'never-handled'],
])('checks %s', async (_, model, deliveries, outcome) => {
  expect(await outcomeOf(model, deliveries)).toBe(outcome)
})
