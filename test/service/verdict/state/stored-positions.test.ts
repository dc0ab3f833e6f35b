/**
 * Tests the state comparison for a service that stores offsets. A reference run leaves out dead-lettered records, but
 * must still give the other records the offsets that they had in the trial.
 */
// @module-tag guard
import { hash } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import { type Delivery, idOf, type Model, outcomeOf, upTo, verdictOf } from '../model-service.ts'
import type { World } from '../model-world.ts'

type Store = (world: World, record: { readonly n: number; readonly offset: number }) => void

const checkpoint: Store = (world, { n, offset }) => world.put('positions', { key: `p${n % 2}`, offset })

const STORES: Readonly<Record<string, Store>> = {
  'one row for each partition': checkpoint,
  'one row for each account': (world, { n, offset }) => world.put('accounts', { key: `a${n % 4}`, offset }),
  'one row for each record': (world, { n, offset }) => world.put('ledger', { partition: n % 2, offset }),
  'the row of a total': (world, { n, offset }) => {
    const total = Number(world.get('positions', `p${n % 2}`)?.['total'] ?? 0) + 5
    world.put('positions', { key: `p${n % 2}`, offset, total })
  },
  'a digest': (world, { n, offset }) => world.put('ledger', { key: `${n}`, event: hash('md5', `${n % 2} ${offset}`) }),
  'an output record': (world, { n, offset }) => world.send('out', { partition: n % 2, offset }),
}

const SINKS: Partial<Model> = { sinks: { 'topic failed': { role: 'dead-letter' } } }

const storing = (store: Store): Model => ({
  ...SINKS,
  handle({ id, n, offset = 0, fault }, world) {
    world.transaction = id
    if (fault === 'error') return world.send('failed', { id })
    if (fault !== 'loss') store(world, { n, offset: fault === 'stale' ? offset - 1 : offset })
    world.put('bills', { key: id })
  },
})

const withFaults = (faults: Readonly<Record<number, string>>): readonly Delivery[] =>
  upTo(12).map(n => (faults[n] === undefined ? n : [n, faults[n]]))

describe.each(Object.entries(STORES))('offsets that a service stores in %s', (_, store) => {
  const model = storing(store)

  it.each([[[8]], [[0, 2, 3, 4, 9, 11]]])('stay compared and pass after the dead letters %j', async dead => {
    const { outcome, risks, state } = await verdictOf(
      model,
      withFaults(Object.fromEntries(dead.map(n => [n, 'error']))),
    )
    expect(outcome).toBe('valid')
    expect(risks.map(({ limit }) => limit)).toEqual(['deadLetters'])
    expect(state!.coverage.flatMap(({ uncompared }) => uncompared)).toEqual([])
  })

  it.each([
    ['stale after a dead letter', { 8: 'error', 10: 'stale' }],
    ['stale in another partition', { 0: 'error', 11: 'stale' }],
    ['lost after a dead letter', { 2: 'error', 10: 'loss' }],
  ])('fail if one is %s', async (_name, faults) => {
    expect(await outcomeOf(model, withFaults(faults))).toMatch(/^(wrong-state|never-handled)$/)
  })
})

it('a repeated row with a stored offset is reported after a dead letter', async () => {
  const model = storing(STORES['one row for each record']!)
  expect(await outcomeOf(model, [...withFaults({ 2: 'error' }), 10])).toMatch(/^(wrong-state|handled-twice)$/)
})

describe('a service that drops a record whose offset does not follow the stored one', () => {
  const strictly = (storesDeadLetters: boolean): Model => ({
    ...SINKS,
    handle({ id, n, offset = 0, fault }, world) {
      const last = world.get('positions', `p${n % 2}`)?.['offset']
      if (fault !== 'error' || storesDeadLetters) checkpoint(world, { n, offset })
      if (fault === 'error') return world.send('failed', { id })
      if (last === undefined || offset === Number(last) + 1) world.add('totals', 'all', 5)
    },
  })

  it('passes if it also stores the offsets of its dead letters', async () => {
    const sinks = { ...SINKS.sinks, 'table positions': { role: 'bookkeeping' as const } }
    expect(await outcomeOf({ ...strictly(true), sinks }, withFaults({ 4: 'error' }))).toBe('valid')
  })

  it('does not pass otherwise, although a reference run with the same gap would agree', async () => {
    expect(await outcomeOf(strictly(false), withFaults({ 4: 'error' }))).not.toBe('valid')
  })
})

it.each<[string, (cents: number, distance: number) => number]>([
  ['skips a record after a gap', (cents, distance) => (distance === 1 ? cents : 0)],
  ['counts a record once for each offset', (cents, distance) => cents * distance],
])('a wrong total is not taken for an offset if the service expects offset 0 first, and %s', async (_, counted) => {
  const store: Store = (world, { n, offset }) => {
    const { offset: last = -1, total = 0 } = world.get('positions', `p${n % 2}`) ?? {}
    const added = counted(10 + n, offset - Number(last))
    world.put('positions', { key: `p${n % 2}`, offset, total: Number(total) + added })
  }
  expect(await outcomeOf(storing(store), withFaults({ 4: 'error' }))).toBe('wrong-state')
})

describe('offsets after dead letters that have made a call first', () => {
  const model: Model = {
    ...SINKS,
    handle(record, world) {
      world.call('https://payments.test/charges', { id: record.id })
      storing(checkpoint).handle(record, world)
    },
  }

  it('pass if they are correct', async () => {
    expect(await outcomeOf(model, withFaults(Object.fromEntries([0, 2, 4, 6, 7, 11].map(n => [n, 'error']))))).toBe(
      'valid',
    )
  })

  it('do not pass if one is stale by the number of dead letters before it', async () => {
    expect(await outcomeOf(model, withFaults({ 2: 'error', 10: 'stale', 11: 'error' }))).not.toBe('valid')
  })
})

describe('a condition that leaves offsets unused', () => {
  const MOVED: Partial<Model> = { trial: { hasConditions: true }, offsetOf: n => 7 + 3 * (n >> 1) }

  describe.each(Object.entries(STORES))('with offsets in %s', (_, store) => {
    it.each([[{}], [{ 4: 'error' }]])('keeps them compared after the faults %j', async faults => {
      const { outcome, state } = await verdictOf({ ...storing(store), ...MOVED }, withFaults(faults))
      expect(outcome).toBe('valid')
      expect(state!.coverage.flatMap(({ uncompared }) => uncompared)).toEqual([])
    })
  })

  const idFromOffset: Store = (world, { n, offset }) => world.send('out', { id: idOf(n), event: `${n % 2}-${offset}` })

  it('does not hide an id that is made from a wrong offset', async () => {
    const model = { ...storing(idFromOffset), ...MOVED }
    expect(await outcomeOf(model, upTo(12))).toBe('valid')
    expect(await outcomeOf(model, withFaults({ 10: 'stale' }))).toBe('wrong-state')
  })

  it.each<[string, (distance: number, isBatch: boolean) => number]>([
    ['one at a time', distance => distance],
    ['only within a batch', (distance, isBatch) => (isBatch ? distance : 1)],
  ])('does not hide that a service counts offsets for records, %s', async (_, counted) => {
    const handle: Model['handle'] = ({ id, n, offset = 0, fault }, world) => {
      const last = world.memory[n % 2] ?? offset - 1
      world.memory[n % 2] = offset
      idFromOffset(world, { n, offset })
      world.put('bills', { key: id, count: counted(offset - last, fault === 'batch') })
    }
    const inBatches = upTo(12).map((n): Delivery => [n, 'batch'])
    expect(await outcomeOf({ handle, ...MOVED }, inBatches)).toBe('wrong-state')
  })
})

it('accepts offsets in a call whose items a timer groups differently in the run with moved records', async () => {
  const handle: Model['handle'] = ({ id, n, offset = 0, fault }, world) => {
    world.memory.push(id, offset)
    if (n < 11 && (fault === 'batch' || (offset >= 100 && n === 0))) return
    const all = world.memory.splice(0)
    const rows = all.flatMap((one, at) => (at % 2 === 0 ? { id: one, insertId: `at-${all[at + 1]}` } : []))
    world.call('https://warehouse.test/rows', { rows })
  }
  const model: Model = { handle, trial: { hasConditions: true }, offsetOf: n => 2 * (n >> 1) }
  expect(await outcomeOf(model, withFaults({ 3: 'batch' }))).toBe('valid')
  expect(await outcomeOf(model, [...withFaults({ 3: 'batch' }), 11])).toBe('handled-twice')
})
