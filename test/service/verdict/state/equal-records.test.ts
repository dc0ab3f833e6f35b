/**
 * Tests that a repeat does not hide a loss among equal rows, records or calls, if anything in the run tells them apart.
 */
// @module-tag guard
import { expect, it } from 'vitest'
import type { SinkDefinition } from '../../../../src/service/definition/sink-definition.ts'
import { checkedParts } from '../../../../src/trial/users/sink-counts.ts'
import { type Delivery, idOf, type Model, outcomeOf, upTo, verdictOf } from '../model-service.ts'
import type { World } from '../model-world.ts'

const REPEAT_THEN_LOSS: readonly Delivery[] = [...upTo(6), 2, [6, 'loss']]

/** Returns a service that generates an event id once for each record, and calls `write` for each delivery. */
function writing(write: (world: World, event: number, id: number) => void): Model {
  return {
    handle({ id, n, fault }, world) {
      if (world.claim('inbox', id)) world.memory[n] = world.random()
      if (fault !== 'loss') write(world, world.memory[n]!, id)
    },
  }
}

const storedIds = writing((world, event) => world.send('out', { event }))
const newIds = writing(world => world.send('out', { event: world.random() }))
const inTransaction = (world: World, transaction: number): World => Object.assign(world, { transaction })

it.each([
  ['the times of records with stored ids', storedIds],
  ['the times of records with new ids', newIds],
  ['the times of records without any id', writing(world => world.send('out', { cents: 5 }))],
  ['the times of calls', writing(world => world.call('http://mail.test/', { event: world.random() }))],
  ['the transactions of rows', writing((world, _, id) => inTransaction(world, id).put('ledger', { cents: 5 }))],
])('%s reveal a loss that a repeat has made up for', async (_, model) => {
  expect(await outcomeOf(model, REPEAT_THEN_LOSS)).toBe('never-handled')
  expect(await outcomeOf(model, [1, 0, 3, 2, 5, 4])).toBe('valid')
})

const sendsNewId = (world: World, more = {}): void => world.send('out', { event: world.random(), ...more })
const isOdd = (id: number): boolean => (id - idOf(0)) % 2 === 1

it.each<[string, Model]>([
  [
    'other steps send distinct values',
    writing((world, _, id) => sendsNewId(world, { cents: isOdd(id) ? id % 97 : -1 })),
  ],
  [
    'other steps send their ids',
    writing((world, _, id) => (isOdd(id) ? world.send('out', { id }) : sendsNewId(world))),
  ],
  [
    'each step sends twice',
    {
      ...writing(world => upTo(2).forEach(() => sendsNewId(world))),
      feeds: [{ name: 'a', times: { 'topic out': 2 } }],
    },
  ],
  [
    'a second feed sends nothing',
    { ...writing((world, _, id) => void (isOdd(id) || sendsNewId(world))), feeds: [{ name: 'a' }, { name: 'b' }] },
  ],
])('a loss after a repeat is reported if %s', async (_, model) => {
  expect(await outcomeOf(model, [...REPEAT_THEN_LOSS, 7])).toBe('never-handled')
  expect(await outcomeOf(model, [1, 0, 3, 2, 5, 4])).toBe('valid')
})

it('a loss before a repeat is reported if an outbox has its event id, but a shared fallback is unknown', async () => {
  const handle: Model['handle'] = ({ id, fault }, world) => {
    const event = fault === 'outage' ? world.get('outbox', idOf(0))!['event']! : world.random()
    if (!world.get('outbox', id)) world.put('outbox', { key: id, event })
    if (fault !== 'loss') world.send('out', { event: world.get('outbox', id)!['event'] })
  }
  const model: Model = { sinks: { 'topic out': { delivery: 'at-least-once' } }, handle }
  expect(await outcomeOf(model, [...upTo(6), [6, 'loss'], 2])).toBe('never-handled')
  expect(await outcomeOf(model, [...upTo(6), [6, 'outage']])).toBe('unknown')
})

it('a trial is unknown if two records send a fallback instead of their stored values', async () => {
  const handle: Model['handle'] = ({ id, fault }, world) => {
    world.put('outbox', { key: id, event: world.random() })
    world.send('out', { event: fault === 'outage' ? 'unknown' : world.get('outbox', id)!['event'] })
  }
  expect(await outcomeOf({ handle }, [...upTo(6), [6, 'outage'], [7, 'outage']])).toBe('unknown')
})

it('an endpoint without ids is listed as able to hide a loss, even if its host gets ids elsewhere', async () => {
  const handle: Model['handle'] = ({ id }, world) => {
    world.call('http://api.test/charges', { id })
    world.call('http://api.test/mails', { template: 'thanks' })
  }
  const { counts } = await verdictOf({ handle }, upTo(6))
  expect(counts.state?.flatMap(({ sink, canHideLoss }) => (canHideLoss ? sink : []))).toEqual([
    'POST http://api.test/mails',
  ])
})

it('a loss after a repeat is reported with its step, even if further steps follow', async () => {
  const { findings } = await verdictOf(newIds, [...REPEAT_THEN_LOSS, 7, 8])
  expect(findings).toMatchObject([{ anomaly: 'never-handled', evidence: { id: idOf(6) } }])
})

it('a sink is listed as not checked if a repeat follows a loss, because a late send looks the same', async () => {
  const deliveries: readonly Delivery[] = [...upTo(6), [6, 'loss'], 2]
  const postpones: Model['handle'] = ({ id, fault }, world) => {
    if (world.claim('inbox', id)) world.memory.push(world.random())
    if (fault !== 'loss') world.memory.splice(0).forEach(() => world.send('out', { event: world.random() }))
  }
  const faulty = await verdictOf(newIds, deliveries)
  const correct = await verdictOf({ ...newIds, handle: postpones }, deliveries)
  expect(faulty.compared.run).toEqual(correct.compared.run)
  expect(correct.outcome).toBe('valid')
  expect(checkedParts(faulty.counts).notChecked.join()).toMatch(/duplicate makes up.*topic out/)
  expect(await outcomeOf(storedIds, deliveries)).toBe('unknown')
})

it.each<[string, Model['handle'], Partial<Model>]>([
  [
    'only the first step of an entity sends',
    ({ n }, world) => void (world.claim('seen', n >> 1) && world.send('out', { cents: 5 })),
    { sinks: { 'topic out': { optional: true }, 'table seen': { optional: true } } },
  ],
  [
    'it has stored the id of the step from an earlier copy',
    newIds.handle,
    { step: n => n === 5 && { deliveries: [9e6] } },
  ],
  [
    'the step was sent twice',
    (_, world) => world.send('out', { cents: 5 }),
    { step: n => n === 5 && { deliveries: [9e6], repeatedBy: 'upstream' } },
  ],
])('a step needs no send after its delivery if %s', async (_, handle, more) => {
  expect(await outcomeOf({ handle, ...more }, [0, 1, 2, 3, 5, 4])).toBe('valid')
})

it('a loss among equal rows is reported although the sink allows repeats', async () => {
  const model = writing((world, _, id) => inTransaction(world, id).put('ledger', { cents: 5 }))
  const allowing: Model = { ...model, sinks: { 'table ledger': { allowed: ['handled-twice'] } } }
  expect(await outcomeOf(allowing, [...REPEAT_THEN_LOSS, 3])).toBe('never-handled')
  expect(await outcomeOf(allowing, [...upTo(6), 2, 3])).toBe('valid')
})

it.each([
  ['the transactions of a total', writing((world, _, id) => inTransaction(world, id).add('out', 'all', 5))],
  ['the generated ids of rows', writing((world, event) => world.put('out', { event }))],
])('a trial is unknown if %s suggest that a repeat hides a loss', async (_, model) => {
  expect(await outcomeOf(model, REPEAT_THEN_LOSS)).toBe('unknown')
  expect(await outcomeOf(model, upTo(7))).toBe('valid')
})

it.each<[string, readonly Delivery[]]>([
  ['the id of a flush, or a time', [2, 6, [7, 'shared']]],
  ['the id of a batch', [6, 2, [7, 'batch']]],
  ['a fallback', [[6, 'outage'], 2, [7, 'outage']]],
  ['a fallback that looks like an id', [6, 2, [7, 'shared']]],
])('two events that share %s leave the trial unknown, unless that field is ignored', async (_, deliveries) => {
  const sharesInBatch = deliveries.flat().includes('batch')
  const handle: Model['handle'] = ({ id, fault }, world) => {
    if (!world.claim('inbox', id)) return
    if (fault !== (sharesInBatch ? 'batch' : 'shared') || world.memory.length === 0) world.memory[0] = world.random()
    world.send('out', { tag: fault === 'outage' ? 'unavailable' : `tag-${world.memory[0]}` })
  }
  const outcomeWith = (sink: SinkDefinition) =>
    outcomeOf({ sinks: { 'topic out': sink }, handle }, [...upTo(6), ...deliveries])
  expect([await outcomeWith({}), await outcomeWith({ delivery: 'at-least-once' })]).toEqual(['unknown', 'unknown'])
  expect(await outcomeWith({ ignore: ['value.tag'] })).toBe('valid')
})

it.each([
  ['the sink', { allowed: ['handled-twice'] }, {}],
  ['the service', {}, { allowed: ['handled-twice'] }],
] as const)('a shared fallback beside a copy is no loss if %s allows all repeats', async (_, ofSink, ofService) => {
  const handle: Model['handle'] = ({ id, n, fault }, world) => {
    if (world.claim('inbox', id)) world.memory[n] = fault === 'outage' ? world.memory[0]! : world.random()
    if (fault !== 'loss') world.send('out', { event: world.memory[n] })
  }
  const model: Model = { handle, sinks: { 'topic out': { delivery: 'at-least-once', ...ofSink } }, ...ofService }
  expect(await outcomeOf(model, [...upTo(6), 2, [6, 'outage']])).toBe('unknown')
  expect(await outcomeOf(model, [0, ...REPEAT_THEN_LOSS])).toBe('never-handled')
})

it('a loss among the equal records of an entity is reported', async () => {
  const entity = 8_100_000
  const model: Model = {
    ...writing(world => world.send('out', { entity })),
    sinks: { 'topic out': { delivery: 'at-least-once' } },
    origin: () => ({ entity }),
  }
  expect(await outcomeOf(model, upTo(3))).toBe('valid')
  expect(await outcomeOf(model, [0, 1, [2, 'loss']])).toBe('never-handled')
})
