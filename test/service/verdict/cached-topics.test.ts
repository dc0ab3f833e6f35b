/** Tests the verdict on a table of Kafka Streams whose values contain the ids of their inputs. */
import { expect, it } from 'vitest'
import { memberService, needsMember, OVERTAKEN } from './member-service.ts'
import { type Delivery, idOf, type Model, outcomeOf, upTo, verdictOf } from './model-service.ts'

const realTime = { faultFree: new Set<number>(), uncommitted: new Set<number>(), unknownReason: undefined }

interface Table extends Partial<Model> {
  /** `uncached` writes the changelog for each record, even if the results are combined. */
  readonly store?: 'none' | 'uncached'
  readonly hasCache?: boolean
  /** A bug: of the records in a batch, only the last of each key is added to the total. */
  readonly skipsInBatch?: boolean
  readonly fields?: (total: number, random: number) => object
}

/** Sends the latest record of each of two keys. In a batch, only the last two of the six records leave the cache. */
const table = ({ store, hasCache = true, skipsInBatch, fields, ...rest }: Table = {}): Model => ({
  trial: { realTime },
  handle({ id, n, fault }, world) {
    const isSent = !hasCache || fault !== 'batch' || n >= 4
    if (isSent || !skipsInBatch) world.memory[n % 2] = (world.memory[n % 2] ?? 0) + n + 1
    if (store === 'uncached' || (store === undefined && isSent))
      world.writes.push({ sink: 'topic app-store-changelog', ids: new Set([id]), hasChanged: true, time: 0 })
    if (isSent) world.send('latest', { id, ...fields?.(world.memory[n % 2]!, world.random()) }, `k${n % 2}`)
  },
  reads: ['app-store-changelog'],
  ...rest,
})
const withFault = (at: number, fault: string): Delivery[] => upTo(6).map(n => (n === at ? [n, fault] : n))
const COMBINED = withFault(1, 'batch')
const LOSES_EARLIER = withFault(1, 'drop')
const LOSES_LATEST = withFault(5, 'drop')
const totals = (more: Table = {}): Model =>
  table({
    fields: (total, random) => ({ total, random }),
    sinks: { 'topic latest': { ignore: ['value.random'] } },
    ...more,
  })
const withSink = (entry: NonNullable<Model['sinks']>[string]): Model =>
  table({ fields: () => ({ currency: 'EUR' }), sinks: { 'topic latest': entry } })

/** The records of a key come from several partitions, so another one may be the last when they come at once. */
const repartitioned: Model = {
  ...table(),
  handle: (one, world) => table().handle(one.fault === 'batch' ? { ...one, n: (one.n + 2) % 6 } : one, world),
}

/** Each value lists the ids that its key has got so far. */
const idLists: Model = {
  ...table(),
  handle({ id, n, fault }, world) {
    world.memory.push(id)
    if (fault === 'batch' ? n < 4 : fault === undefined && n < 2) return
    world.writes.push({ sink: 'topic app-store-changelog', ids: new Set([id]), hasChanged: true, time: 0 })
    world.send('latest', { ids: world.memory.filter(other => other % 2 === id % 2) }, `k${n % 2}`)
  },
}

it.each<[string, Model, Delivery[], string]>([
  ['a value that a later one has replaced in the cache', table(), COMBINED, 'valid'],
  ['a repeat of the latest value', table(), [...upTo(6), 5], 'valid'],
  ['a loss of the latest value', table(), LOSES_LATEST, 'wrong-state'],
  ['an old value that comes back', table(), [...upTo(6), 1], 'wrong-state'],
  ['an old value that comes back as a copy', withSink({ delivery: 'at-least-once' }), [...upTo(6), 1], 'wrong-state'],
  ['a copy of the latest value', withSink({ delivery: 'at-least-once' }), [...upTo(6), 5], 'valid'],
  ['a loss without a cache', table({ hasCache: false }), LOSES_EARLIER, 'never-handled'],
  ['a repeat without a cache', table({ hasCache: false }), [...upTo(6), 5], 'handled-twice'],
  ['a loss in a batch without a store', table({ store: 'none' }), COMBINED, 'never-handled'],
  ['a loss in a batch beside a store without a cache', table({ store: 'uncached' }), COMBINED, 'never-handled'],
  ['a total beside a random value that is ignored', totals(), COMBINED, 'valid'],
  ['a total that lacks an earlier record', totals(), LOSES_EARLIER, 'wrong-state'],
  ['a total that is wrong in every batch', totals({ skipsInBatch: true }), COMBINED, 'unknown'],
  ['a total inside a random text', table({ fields: (...both) => ({ note: both.join() }) }), [...upTo(6), 5], 'unknown'],
  ['a list that the cache sends once more at a commit', idLists, withFault(0, 'commit'), 'valid'],
  ['a list that has an id twice', idLists, [...upTo(6), 5], 'wrong-state'],
  ['a list that lacks an id', idLists, LOSES_EARLIER, 'wrong-state'],
  [
    'a loss of the latest value beside a total that is wrong in every batch',
    totals({ skipsInBatch: true }),
    LOSES_LATEST,
    'wrong-state',
  ],
  ['an allowed repeat', table({ allowed: ['wrong-state', 'handled-twice'] }), [...upTo(6), 5], 'valid'],
  ['a latest value that depends on the order', repartitioned, COMBINED, 'unknown'],
  ['a loss if the service allows a wrong state', table({ allowed: ['wrong-state'] }), LOSES_LATEST, 'unknown'],
  ['a loss if the sink allows a wrong state', withSink({ allowed: ['wrong-state'] }), LOSES_LATEST, 'unknown'],
  ['all ids if the sink allows a wrong state', withSink({ allowed: ['wrong-state'] }), upTo(6), 'valid'],
  ['a loss if only a constant is compared', withSink({ ignore: ['value.id'] }), LOSES_LATEST, 'unknown'],
  ['a replaced value if a constant is ignored', withSink({ ignore: ['value.currency'] }), COMBINED, 'valid'],
])(
  'a topic behind the cache of a state store gets the expected verdict for %s',
  async (_, model, deliveries, outcome) => {
    expect(await outcomeOf(model, deliveries)).toBe(outcome)
  },
)

it('a cached topic is still compared by its latest values if a step has overtaken another', async () => {
  const model: Model = {
    ...table(),
    ...memberService((record, world) => {
      table().handle(record, world)
      needsMember(record, world)
    }, false),
  }
  const deliveries = OVERTAKEN.map((n): Delivery => (n === 1 ? [n, 'batch'] : n))
  const { exceptions, state } = await verdictOf(model, deliveries)
  expect(exceptions.overtaken).toEqual({ [idOf(3)]: idOf(2) })
  expect(state).toMatchObject({ differences: [] })
  expect(state!.unknown).toBeUndefined()
  expect(state!.coverage).toContainEqual(expect.objectContaining({ sink: 'topic latest', method: 'latest' }))
})
