/** A record that has not written a table is not always lost, even if a dead letter has written that table. */
import { expect, it } from 'vitest'
import { type Delivery, type Handler, idOf, type Model, outcomeOf, upTo } from './model-service.ts'
import type { World } from './model-world.ts'

const DEAD_LETTERS = { 'topic failed': { role: 'dead-letter' } } as const

/** Notes each record in the transaction of its writes, and sends it to the dead letters if it fails. */
const service = (write: Handler, sinks: Model['sinks'] = {}): Model => ({
  sinks: { ...DEAD_LETTERS, ...sinks },
  handle(record, world) {
    world.transaction = record.id
    world.put('events', { key: record.id })
    write(record, world)
    if (record.fault?.startsWith('fails')) world.send('failed', { id: record.id })
  },
})

const totalOf = (world: World): number => Number(world.get('accounts', 'ada')?.['total'] ?? 0)

/** Records 5 and 7 belong to a new customer, and record 7 has nothing to add. */
const findOrCreate: Handler = ({ n, fault }, world) => {
  const customer = n === 5 || n === 7 ? 'bob' : 'ada'
  if (world.get('accounts', customer) === undefined) world.add('accounts', customer, 0)
  if (n === 7 || fault === 'fails early') return
  world.add('accounts', customer, 10 + n)
  if (fault === 'fails and undoes') world.add('accounts', customer, -10 - n)
}

/** Updates the total once for each batch, with the id of its last record. */
const batchWithLastId: Handler = ({ id, n, fault }, world) => {
  if (fault === 'held') return
  const batch = fault === 'ends the batch' ? [n - 2, n] : [n]
  world.transaction = batch.map(idOf)
  const add = (amount: number) => world.put('accounts', { key: 'ada', total: totalOf(world) + amount, last: id })
  add(10 * batch.length)
  if (fault === 'fails and undoes') add(-10)
}

/** Keeps only the latest record of each key in a batch. */
const latestOfKey: Handler = ({ n, fault }, world) => {
  if (fault === 'left out') return
  const key = n === 1 || n === 5 ? 'lamp' : `meter ${n % 2}`
  const old = world.get('devices', key)
  world.put('devices', { key, level: 100 + n })
  if (fault === 'fails and undoes') world.put('devices', old!)
}

const assignsSeat: Handler = ({ id, fault }, world) => {
  if (fault !== 'left out') world.put('orders', { key: id, seat: fault === undefined ? world.memory.push(id) : null })
}
const LOSSY = { 'table orders': { allowed: ['never-handled'] } } as const

const amountAndFee: Handler = ({ fault }, world) => {
  world.add('accounts', 'ada', 10)
  if (fault === undefined) world.add('accounts', 'ada', 3)
}

const OPTIONAL = { 'table accounts': { optional: true } }
const UNDONE = 'fails and undoes'

it.each<[string, Model, Record<number, string>, string]>([
  ['finds the row that a dead letter has created', service(findOrCreate, OPTIONAL), { 5: 'fails early' }, 'valid'],
  ['finds the row of a dead letter that was undone', service(findOrCreate, OPTIONAL), { 5: UNDONE }, 'valid'],
  ['is in a batch', service(batchWithLastId), { 3: UNDONE, 6: 'held', 8: 'ends the batch' }, 'valid'],
  ['is replaced by a later one', service(latestOfKey), { 5: UNDONE, 6: 'left out' }, 'unknown'],
  ['is left out as the last of its key', service(latestOfKey), { 5: UNDONE, 10: 'left out' }, 'wrong-state'],
  ['may be lost', service(assignsSeat, LOSSY), { 5: 'fails', 11: 'left out' }, 'valid'],
  ['is dead-lettered between its two updates of a total', service(amountAndFee), { 5: 'fails' }, 'unknown'],
])('the verdict on a record that %s', async (_, model, faults, outcome) => {
  const deliveries = upTo(12).map((n): Delivery => (faults[n] === undefined ? n : [n, faults[n]]))
  expect(await outcomeOf(model, deliveries)).toBe(outcome)
})
