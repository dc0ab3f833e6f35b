/** Tests that, without faults, each step must change each of its results once, and the lines that declare otherwise. */
import { describe, expect, it } from 'vitest'
import { bills, DOWN, DROP, SIX } from './billing-services.ts'
import { type Handler, idOf, type Model, outcomeOf, upTo, verdictOf } from './model-service.ts'
import type { World } from './model-world.ts'

const TWELVE = upTo(12)
const isLarge = (n: number): boolean => n % 3 === 2
/** Bills each record, and does more for the large ones unless they meet a fault. */
const forLarge =
  (more: Handler): Handler =>
  (record, world) => (bills(record, world), isLarge(record.n) && !record.fault && more(record, world))

describe.each<[string, Handler]>([
  ['table audits', ({ id }, world) => world.put('audits', { id })],
  ['table totals', (_, world) => world.add('totals', 'all', 1)],
  ['topic alerts', (_, world) => world.send('alerts', 'large')],
  ['POST http://mail.test/large', ({ id }, world) => world.call('http://mail.test/large', { id })],
])('if only some records reach %s', (sink, more) => {
  const model: Model = { handle: forLarge(more) }
  const optional: Model = { ...model, sinks: { [sink]: { optional: true } } }

  it('the others are lost, and the finding has the line that declares it', async () => {
    const { findings } = await verdictOf(model, SIX)
    expect(findings).toHaveLength(4)
    expect(findings[0]).toMatchObject({
      anomaly: 'never-handled',
      title: `Record ${idOf(0)} of topic orders does not change ${sink}, even without faults.`,
      because: expect.stringContaining('hides'),
      evidence: { accept: `'${sink}': { optional: true }` },
    })
  })

  it('the service passes with that line, but not if a fault loses a write', async () => {
    expect(await outcomeOf(optional, SIX)).toBe('valid')
    expect(await outcomeOf(optional, DOWN)).toMatch(/never-handled|wrong-state/)
  })

  it('the steps of an input variant need not reach it', async () => {
    expect(await outcomeOf({ ...model, origin: () => ({ isVaried: true }) }, SIX)).toBe('valid')
  })
})

it('a record is lost if a conflict turns its insert into nothing', async () => {
  const handle: Handler = ({ id, n }, world) =>
    world.get('posts', n >> 1) ? world.updateNothing('posts', id) : world.put('posts', { key: n >> 1, id })
  expect((await verdictOf({ handle }, SIX)).findings).toMatchObject([1, 3, 5].map(n => ({ evidence: { id: idOf(n) } })))
})

it('a record is lost even if no record of the baseline misses its sink', async () => {
  const handle: Handler = (record, world) => (world.claim('inbox', record.id), record.n < 20 && bills(record, world))
  expect(await outcomeOf({ handle }, [0, 21])).toBe('never-handled')
})

it('a record that a total leaves out is lost, although no write has an id', async () => {
  const handle: Handler = ({ n }, world) => isLarge(n) || world.add('totals', 'all', 1)
  expect((await verdictOf({ handle }, SIX)).findings).toMatchObject([2, 5].map(n => ({ evidence: { id: idOf(n) } })))
})

const flush = (world: World): void => world.memory.splice(0).forEach(() => world.add('totals', 'all', 1))
const buffers: Handler = (record, world) => (bills(record, world), world.memory.push(record.n))

it.each<[string, Model]>([
  ['overwrites one row', { handle: ({ id }, world) => world.put('latest', { key: 1, id }) }],
  [
    'writes an equal value again',
    { handle: (one, world) => (bills(one, world), world.put('seen', { key: 1, on: 1 })) },
  ],
  [
    'updates one total twice',
    { handle: (one, world) => (bills(one, world), world.add('totals', 'all', 1), world.add('totals', 'all', 2)) },
  ],
  [
    'chooses one of two listed sinks',
    {
      writes: [{ name: 'rejected' }, { name: 'approved' }],
      handle: ({ id, n }, world) => world.send(isLarge(n) ? 'rejected' : 'approved', id),
    },
  ],
  [
    'has other sinks for another feed',
    {
      feeds: [{ name: 'a' }, { name: 'b' }],
      handle: (one, world) => (bills(one, world), one.n % 2 && world.send('b', 1)),
    },
  ],
  ['lets a timer write after its commits', { handle: buffers, timer: (world, n) => n % 4 || flush(world), end: flush }],
  [
    'writes for every third record, and commits only then',
    { handle: (one, world) => (buffers(one, world), world.memory.length === 3 && flush(world)) },
  ],
])('a service needs no declaration if it %s', async (_, model) => {
  expect(await outcomeOf(model, TWELVE)).toBe('valid')
})

describe('a service that ignores some records', () => {
  const model: Model = {
    handle: (record, world) => isLarge(record.n) || bills(record, world),
    value: n => JSON.stringify({ id: idOf(n), isLarge: isLarge(n) }),
  }

  it('is told to name their samples, and then passes', async () => {
    const sampled: Model = { ...model, origin: n => ({ sample: 1 + (n % 6) }) }
    expect((await verdictOf(sampled, upTo(3))).evidence).toMatchObject({ acceptInFeed: 'filtered: [3, 6]' })
    expect(await outcomeOf({ ...sampled, feeds: [{ name: 'orders', filtered: [3, 6] }] }, SIX)).toBe('valid')
  })

  it('is told without samples to select them with a function, which hides less than `optional`', async () => {
    expect((await verdictOf(model, SIX)).findings[0]!.because).toContain('`filtered: ({ value }) => …`')
  })

  it.each<[string, Partial<Model>]>([
    ['the printed line', { sinks: { 'table bills': { optional: true } } }],
    ['a function that selects them', { feeds: [{ name: 'orders', filtered: ({ value }) => value.isLarge }] }],
  ])('passes without samples with %s, but may not lose another record', async (_, declared) => {
    expect((await verdictOf(model, SIX)).evidence).toMatchObject({ accept: "'table bills': { optional: true }" })
    expect(await outcomeOf({ ...model, ...declared }, DROP)).toBe('valid')
    expect(await outcomeOf({ ...model, ...declared }, [0, [1, 'drop']])).toBe('never-handled')
  })
})

it('a login with the first record needs the role bookkeeping', async () => {
  const login = 'POST https://auth.test/token'
  const handle: Handler = (record, world) => {
    if (!world.memory.includes(world.process))
      world.call('https://auth.test/token', world.memory.push(world.process) && {})
    bills(record, world)
  }
  const model: Model = { handle, baseline: { tokenIssuers: [login] } }
  expect((await verdictOf(model, SIX)).evidence).toMatchObject({ accept: `'${login}': { role: 'bookkeeping' }` })
  expect(await outcomeOf({ ...model, sinks: { [login]: { role: 'bookkeeping' } } }, [0, [1, 'restart']])).toBe('valid')
})

it.each<[string, (world: World) => void]>([
  ['POST http://mail.test/thanks', world => world.call('http://mail.test/thanks', { at: world.random() })],
  ['table ledger', world => world.put('ledger', { cents: 5 })],
])('two equal side effects without an id in %s fail, unless `times` declares them', async (sink, write) => {
  const handle: Handler = (record, world) => (bills(record, world), write(world), write(world))
  const evidence = { acceptInFeed: `times: { '${sink}': 2 }` }
  expect(await verdictOf({ handle }, SIX)).toMatchObject({ outcome: 'handled-twice', evidence })
  expect(await outcomeOf({ handle, feeds: [{ name: 'orders', times: { [sink]: 2 } }] }, SIX)).toBe('valid')
})

it.each<[string, (n: number) => boolean, string]>([
  ['one of the equal steps', n => n === 2, 'handled-twice'],
  ['each step', () => true, 'valid'],
])('a record that %s sends again under another key has its verdict', async (_, sendsAgain, outcome) => {
  const handle: Handler = ({ id, n }, world) => {
    world.send('bills', { id }, 'seller')
    if (sendsAgain(n)) world.send('bills', { id }, 'buyer')
  }
  expect(await outcomeOf({ handle, value: n => JSON.stringify({ id: idOf(n) }) }, SIX)).toBe(outcome)
})

describe('beside a timer', () => {
  const value = (n: number): string => JSON.stringify({ id: idOf(n), type: isLarge(n) ? 'viewed' : 'created' })
  const heartbeat = (world: World): void => world.put('workers', { key: 'one', seen: world.random() })
  const beatsInTotals: Model['timer'] = (world, count) => void (count % 5 === 0 && world.add('totals', 'beats', 1))
  const mail = (world: World): void => world.call('http://mail.test/send', { text: 'thanks' })
  const outcome = (model: Model) => outcomeOf({ value, ...model }, TWELVE)

  it('a heartbeat during a dropped record does not stand for its result', async () => {
    const handle: Handler = (record, world) => (world.claim('inbox', record.id), record.n !== 7 && bills(record, world))
    expect(await outcome({ handle, timer: (world, count) => void (count === 7 && heartbeat(world)) })).toBe(
      'never-handled',
    )
  })

  it("a total in the timer's table excludes another sink", async () => {
    const handle: Handler = (record, world) =>
      isLarge(record.n) ? world.add('totals', 'views', 1) : bills(record, world)
    expect(await outcome({ handle, timer: beatsInTotals })).toBe('valid')
  })

  it("a record that is left out of a total in the timer's table is lost", async () => {
    const handle: Handler = (record, world) => (
      bills(record, world),
      isLarge(record.n) || world.add('totals', 'all', 1)
    )
    expect(await outcome({ handle, timer: beatsInTotals })).toBe('never-handled')
  })

  it('two equal calls for each record are a repeat, although the timer calls that endpoint too', async () => {
    const handle: Handler = (record, world) => (bills(record, world), mail(world), mail(world))
    const timer: Model['timer'] = (world, count) =>
      void (count === 5 && world.call('http://mail.test/send', { text: 'up' }))
    expect(await outcome({ handle, timer })).toBe('handled-twice')
  })
})

describe('two equal calls are a repeat', () => {
  const mails =
    (isRepeated: (n: number) => boolean): Handler =>
    (record, world) => {
      bills(record, world)
      for (const _ of upTo(isRepeated(record.n) ? 2 : 1)) world.call('http://mail.test/send', { text: 'thanks' })
    }

  it('if only input that the baseline lacks has them', async () => {
    expect(await outcomeOf({ handle: mails(n => n === 13) }, upTo(16))).toBe('handled-twice')
  })

  it('if losses are allowed', async () => {
    expect(await outcomeOf({ handle: mails(() => true), allowed: ['never-handled'] }, SIX)).toBe('handled-twice')
  })
})

describe('a record that is dropped while equal ones have results', () => {
  const value = (n: number): string => JSON.stringify({ id: idOf(n) })

  it.each<[string, Handler]>([
    ['table audits', ({ id }, world) => world.put('audits', { id })],
    ['table totals', (_, world) => world.add('totals', 'all', 1)],
  ])('in %s is lost although `filtered` names it, and passes with the printed line', async (sink, write) => {
    const model: Model = { value, handle: (record, world) => void (record.n === 8 || write(record, world)) }
    const verdict = await verdictOf({ ...model, feeds: [{ name: 'orders', filtered: () => true }] }, TWELVE)
    expect(verdict).toMatchObject({ outcome: 'never-handled', evidence: { accept: `'${sink}': { optional: true }` } })
    expect(await outcomeOf({ ...model, sinks: { [sink]: { optional: true } } }, TWELVE)).toBe('valid')
  })
})

it('an ignored step of each entity is lost, and the finding names its sample', async () => {
  const model: Model = {
    handle: ({ n }, world) => void (n % 2 === 1 || world.add('totals', `${n >> 1}`, 1)),
    origin: n => ({ entity: n >> 1, sample: 1 + (n % 2), ...(n % 2 === 1 && { follows: idOf(n - 1) }) }),
  }
  expect(await verdictOf(model, TWELVE)).toMatchObject({ evidence: { acceptInFeed: 'filtered: [2]' } })
})

it('a call with the idempotency key of another record is lost, unless its sink is optional', async () => {
  const sink = 'POST http://pay.test/charges'
  const charges = (keyOf: (n: number) => number): Model => ({
    handle: ({ id, n }, world) => world.call('http://pay.test/charges', { id }, { 'idempotency-key': `${keyOf(n)}` }),
  })
  expect(
    await outcomeOf(
      charges(n => n),
      SIX,
    ),
  ).toBe('valid')
  expect(
    await verdictOf(
      charges(n => n % 5),
      SIX,
    ),
  ).toMatchObject({
    outcome: 'never-handled',
    evidence: { id: idOf(5), sameKeyAs: idOf(0), accept: `'${sink}': { optional: true }` },
  })
  expect(await outcomeOf({ ...charges(n => n % 5), sinks: { [sink]: { optional: true } } }, SIX)).toBe('valid')
})

it.each(['charges?order=ID', 'orders/ID/charge'])('a reused idempotency key is also found at %s', async path => {
  const handle: Handler = ({ id, n }, world) =>
    world.call(`http://pay.test/${path.replace('ID', `${id}`)}`, {}, { 'idempotency-key': `${n % 5}` })
  expect(await outcomeOf({ handle }, upTo(5))).toBe('valid')
  expect(await verdictOf({ handle }, SIX)).toMatchObject({ outcome: 'never-handled', evidence: { id: idOf(5) } })
  expect(await outcomeOf({ handle, sinks: { 'POST http://pay.test/*/*/charge': {} } }, SIX)).toBe('never-handled')
})

describe('a correct service', () => {
  const value = (n: number): string => JSON.stringify({ id: idOf(n) })

  it('whose number of recipients depends on its state passes with the printed line', async () => {
    const handle: Handler = ({ id, n }, world) => upTo(1 + (n % 3)).forEach(at => world.send('feed', { id }, 'abc'[at]))
    expect(await verdictOf({ value, handle }, TWELVE)).toMatchObject({
      evidence: { accept: "'topic feed': { optional: true }" },
    })
    expect(await outcomeOf({ value, handle, sinks: { 'topic feed': { optional: true } } }, TWELVE)).toBe('valid')
  })

  it('with fewer rows than `times` for some records passes only if the sink is optional', async () => {
    const model: Model = {
      feeds: [{ name: 'orders', times: { 'table tickets': 2 } }],
      handle: ({ id, n }, world) => upTo(isLarge(n) ? 2 : 1).forEach(() => world.put('tickets', { id })),
    }
    expect(await outcomeOf(model, TWELVE)).toBe('never-handled')
    expect(await outcomeOf({ ...model, sinks: { 'table tickets': { optional: true } } }, TWELVE)).toBe('valid')
  })

  it('may write only to its outbox for a later step of an entity', async () => {
    const model: Model = {
      value,
      origin: n => ({ entity: n >> 1, sample: 1 + (n % 2), ...(n % 2 === 1 && { follows: idOf(n - 1) }) }),
      handle: ({ id, n }, world) => (
        n % 2 === 0 && world.put('orders', { key: id }),
        world.put('outbox', { key: id, sent: 0 })
      ),
      timer(world) {
        for (const { row } of world.rows.filter(one => one.sink === 'table outbox' && one.row!['sent'] === 0)) {
          world.send('events', { id: row!['key'] })
          world.put('outbox', { ...row, sent: 1 })
        }
      },
    }
    expect(await outcomeOf(model, TWELVE)).toBe('valid')
  })

  const withTimer = (period: number, flush: (world: World) => void): Model => ({
    feeds: [{ name: 'orders' }, { name: 'refunds' }],
    value,
    handle: (record, world) => (bills(record, world), world.memory.push(record.n)),
    timer: (world, count) => void (count % period === period - 1 && flush(world)),
    end: flush,
  })

  it('may send equal mails for two records at once', async () => {
    const flush = (world: World) => world.memory.splice(0).forEach(() => world.call('http://mail.test/send', 'thanks'))
    expect(await outcomeOf(withTimer(2, flush), TWELVE)).toBe('valid')
  })

  it('may store only the latest value from time to time', async () => {
    const flush = (world: World) =>
      world.memory
        .splice(0)
        .slice(-1)
        .forEach(n => world.put('latest', { key: 'one', price: 10 + n }))
    expect(await outcomeOf({ ...withTimer(3, flush), feeds: [{ name: 'orders' }] }, TWELVE)).toBe('valid')
  })
})
