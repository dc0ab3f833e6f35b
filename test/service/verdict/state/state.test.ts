/** Tests the state comparison: what it reports, what it accepts, and when it cannot tell. */
// @module-tag guard
import { describe, expect, it } from 'vitest'
import type { SinkDefinition } from '../../../../src/service/definition/sink-definition.ts'
import {
  type Delivery,
  type Handler,
  idOf,
  type Model,
  outcomeOf,
  requestOf,
  upTo,
  verdictOf,
} from '../model-service.ts'

const SIX = upTo(6)
const withFault = (at: number, fault: string): readonly Delivery[] => SIX.map(n => (n === at ? [n, fault] : n))

/** The ledger is idempotent, and the balance is not. */
const deposits: Handler = ({ id, n, fault }, world) => {
  world.put('ledger', { key: id, at: world.now * 1e3, serial: world.random() })
  if (fault !== 'crash') world.add('balances', n % 3, 12)
}

describe('a wrong value', () => {
  it('is reported with its row, both values, and the records that wrote it', async () => {
    expect(await verdictOf({ handle: deposits }, [...SIX, 4])).toMatchObject({
      outcome: 'wrong-state',
      findings: [{ records: [{ offset: 2 }, { offset: 0 }] }],
      evidence: {
        place: 'table balances',
        row: { key: '1' },
        values: [{ column: 'total', expected: '24', actual: '36' }],
        drift: 'surplus',
        writers: [{ id: idOf(4), deliveries: 2 }, { id: idOf(1) }],
        diff: ['  key: 1', '- total: 24', '+ total: 36'],
        accept: "'table balances': { allowed: ['handled-twice'] }",
      },
    })
  })

  it.each<[SinkDefinition, string[], string, string]>([
    [{}, ['handled-twice', 'never-handled'], 'wrong-state', 'wrong-state'],
    [{ allowed: ['handled-twice'] }, [], 'valid', 'wrong-state'],
    [{ allowed: ['never-handled'] }, [], 'wrong-state', 'valid'],
    [{ allowed: ['wrong-state'] }, [], 'valid', 'valid'],
    [{ ignore: ['total'] }, [], 'valid', 'valid'],
    [{ ignore: ['tot'] }, [], 'wrong-state', 'wrong-state'],
    [{ role: 'bookkeeping' }, [], 'valid', 'valid'],
  ])(
    'with %j for its sink and %j allowed for the service is %s if too high, and %s if too low',
    async (settings, allowed, tooHigh, tooLow) => {
      const model = { handle: deposits, allowed, sinks: { 'table balances': settings } }
      expect([await outcomeOf(model, [...SIX, 4]), await outcomeOf(model, withFault(4, 'crash'))]).toEqual([
        tooHigh,
        tooLow,
      ])
    },
  )

  it.each([0, 20, 'none', null])('is not accepted as a repeat or a loss if it is the fallback %s', async fallback => {
    const handle: Handler = ({ id, fault }, world) => world.put('bills', { key: id, tax: fault ? fallback : 19 })
    const sinks = { 'table bills': { allowed: ['handled-twice', 'never-handled'] } } as const
    expect(await outcomeOf({ handle, sinks }, withFault(2, 'down'))).toBe('wrong-state')
  })

  it.each<[string, Handler]>([
    [
      'a time that stays null',
      ({ id, fault }, world) => world.put('jobs', { key: id, doneAt: fault ? null : world.random() }),
    ],
    [
      'a field of JSON',
      ({ id, fault }, world) => world.put('jobs', { key: id, data: `{"at":${world.random()},"ok":${!fault}}` }),
    ],
    [
      'an item of a list',
      ({ id, fault }, world) => world.send('bills', { id, lines: [{ cents: fault ? 1 : 2 }, { cents: 3 }] }),
    ],
    ['a query', ({ id, fault }, world) => world.call(`http://pay.test/${world.random()}?cents=${fault ? 1 : 2}`, id)],
    ['a row that stays', ({ id, fault }, world) => (world.send('bills', id), fault && world.claim('outbox', id))],
  ])('is found in %s', async (_, handle) => {
    expect([await outcomeOf({ handle }, SIX), await outcomeOf({ handle }, withFault(2, 'down'))]).toEqual([
      'valid',
      'wrong-state',
    ])
  })

  it.each<[string, boolean, Handler]>([
    [
      'a total that rises and falls',
      false,
      ({ n, fault }, world) => world.add('stock', n % 3, fault ? 0 : n % 2 ? 7 : -3),
    ],
    ['a value of each record', false, ({ id, n, fault }, world) => world.put('jobs', { key: id, seat: fault ?? n })],
    ['a missing value', false, ({ id, fault }, world) => world.put('jobs', { key: id, city: fault ? null : 'Rome' })],
    [
      'a lost second write',
      false,
      ({ id, fault }, world) => {
        for (const status of fault ? ['new'] : ['new', 'paid']) world.put('jobs', { key: id, status })
      },
    ],
    [
      'columns that record faults',
      true,
      ({ id, fault }, world) => world.put('jobs', { key: id, retries: fault ? 1 : 0, error: fault ?? null }),
    ],
  ])('in %s gets a suggestion to ignore it: %s', async (_, isOffered, handle) => {
    expect(await verdictOf({ handle }, withFault(4, 'crash'))).toMatchObject({
      outcome: 'wrong-state',
      evidence: { accept: isOffered ? expect.stringContaining('ignore') : '' },
    })
  })

  it('gets no suggested entry of `sinks` if a field of the input was lost', async () => {
    const handle: Handler = ({ id, fault }, world) => world.put('jobs', { key: id, note: fault ? 'none' : 'to Rome' })
    const model = { handle, value: '{"city":"Rome"}' }
    expect((await verdictOf(model, withFault(4, 'down'))).evidence).toMatchObject({ isFromInput: true, accept: '' })
  })

  it('is found in the second copy of a record that may repeat', async () => {
    const handle: Handler = ({ id, fault }, world) => world.send('bills', { id, tax: fault ? 0 : 19 })
    expect(await outcomeOf({ handle, allowed: ['handled-twice'] }, [...SIX, 2])).toBe('valid')
    expect(await outcomeOf({ handle, allowed: ['handled-twice'] }, [...SIX, [2, 'down']])).toBe('wrong-state')
  })
})

describe('a row without an id', () => {
  const hashed: Handler = ({ n }, world) => world.put('visits', { key: world.random(), hash: `h${n}` })

  it('is checked, and belongs to the record during which it was written', async () => {
    expect(await verdictOf({ handle: hashed }, SIX)).toMatchObject({ outcome: 'valid', counts: { hasOthers: true } })
    expect(await verdictOf({ handle: hashed }, [...SIX, 3])).toMatchObject({
      outcome: 'handled-twice',
      evidence: { id: idOf(3) },
    })
    const lost = await verdictOf({ handle: hashed, allowed: ['handled-twice'] }, [...withFault(2, 'drop'), 3])
    expect(lost).toMatchObject({
      outcome: 'never-handled',
      evidence: { id: idOf(2), difference: 'missing', accept: '' },
    })
  })

  it('is lost, and not batched, if the service drops it from each batch', async () => {
    const handle: Handler = (record, world) => (world.claim('seen', record.id), record.fault ?? hashed(record, world))
    expect(await outcomeOf({ handle }, withFault(2, 'batch'))).toBe('never-handled')
  })

  it('gives no verdict if the values that change cannot be compared', async () => {
    expect(await outcomeOf({ handle: (_, world) => world.add('totals', 'all', world.random()) }, SIX)).toBe('unknown')
    expect(await outcomeOf({ handle: hashed, sinks: { 'table visits': { role: 'bookkeeping' } } }, SIX)).toBe('unknown')
  })

  it('is compared for a feed that is not checked', async () => {
    const model: Model = {
      feeds: [{ name: 'orders', checked: false }],
      handle: (one, world) => one.n > 2 && hashed(one, world),
    }
    expect([await outcomeOf(model, SIX), await outcomeOf(model, withFault(4, 'drop'))]).toEqual([
      'valid',
      'never-handled',
    ])
  })
})

describe('the order of the steps in a reference run', () => {
  const seats: Handler = ({ id, fault }, world) => {
    world.transaction = id
    if (fault !== 'race') world.add('hall', 'sold', 1)
    world.put('tickets', { key: id, seat: world.get('hall', 'sold')!['total']! })
  }

  it('is that of the commits, so that one reference run is enough', async () => {
    expect(await verdictOf({ handle: seats }, [1, 3, 0, 5, 2, 4])).toMatchObject({ outcome: 'valid', paces: ['quick'] })
  })

  it('excuses neither a race nor a partition that was reordered', async () => {
    const sinks = { 'table hall': { role: 'bookkeeping' } } as const
    expect(await outcomeOf({ handle: seats, sinks }, withFault(3, 'race'))).toBe('wrong-state')
    expect(await outcomeOf({ handle: seats }, [2, 0, 1, 3])).toBe('wrong-state')
  })

  it('lets a redelivery overwrite a record of another partition, but no later one of its own', async () => {
    const handle: Handler = ({ id }, world) => world.put('latest', { key: 'device', id })
    expect([await outcomeOf({ handle }, [...SIX, 4]), await outcomeOf({ handle }, [...SIX, 2])]).toEqual([
      'valid',
      'wrong-state',
    ])
  })

  it('leaves the trial unknown if a value depends on it and the writes have no ids', async () => {
    const handle: Handler = ({ n }, world) => world.put('latest', { key: 'device', n })
    expect(await verdictOf({ handle }, [...SIX, 2])).toMatchObject({
      outcome: 'unknown',
      state: { unknown: { code: 'order-unknown' } },
    })
  })
})

describe('a service', () => {
  const flush: NonNullable<Model['end']> = world => {
    const all = world.memory.splice(0)
    if (all.length > 0) world.send('counts', { count: all.length, version: 1 })
  }
  const windows: Handler = (_, world) => world.add('views', Math.floor(world.now / 2e6), 1)
  const batches: Handler = ({ n, fault }, world) => (world.memory.push(n), fault ?? flush(world, true))
  const cached: Handler = ({ n, fault }, world) => (
    world.memory.push(n),
    fault ?? world.send('counts', world.memory.length, 'all')
  )

  it.each<[string, Model, readonly Delivery[], object]>([
    ['windows', { handle: windows }, SIX, { method: 'sums', compared: ['total'] }],
    ['batches', { handle: batches, end: flush }, withFault(2, 'batch'), { method: 'sums', reason: 'batched' }],
    [
      'a cache of its counts',
      { handle: cached, end: world => world.send('counts', world.memory.length, 'all') },
      withFault(2, 'batch'),
      { method: 'latest' },
    ],
    [
      'random routing',
      {
        handle: ({ id }, world) => world.send(`lane-${world.random() % 2}`, id),
        writes: [{ name: 'lane-0' }, { name: 'lane-1' }],
        allowed: ['wrong-state'],
      },
      SIX,
      { reason: 'varies', compared: [] },
    ],
    [
      'rows that expire',
      {
        handle: ({ id }, world) => world.put('cache', { key: id, at: world.now / 7 }),
        end: world => world.expire('cache', ({ at }) => world.now - 7 * Number(at) > 2e6),
        sinks: { 'table cache': { allowed: ['wrong-state'] } },
      },
      SIX,
      { reason: 'varies', compared: [] },
    ],
    [
      'a periodic job',
      {
        handle: ({ id }, world) => world.send('events', id),
        end: world => upTo(world.now / 1e6).forEach(() => world.send('events', 'tick')),
      },
      SIX,
      { method: 'rows-with-ids' },
    ],
    [
      'a row for each start',
      { handle: deposits, start: world => world.put('arrivals', { key: world.random() }) },
      withFault(2, 'restart'),
      { reason: 'idle' },
    ],
    [
      'a record for each start',
      { handle: ({ id }, world) => world.send('events', id), start: world => world.send('events', 'up') },
      withFault(2, 'restart'),
      { method: 'rows' },
    ],
  ])('with %s passes, says what was compared, and still fails for a loss', async (_, model, deliveries, coverage) => {
    const { outcome, counts } = await verdictOf(model, deliveries)
    expect([outcome, counts.state?.[0]]).toMatchObject(['valid', coverage])
    expect(await outcomeOf(model, [...deliveries, [6, 'drop']])).toMatch(/never-handled|wrong-state/)
  })

  it('has its times and random keys listed as not compared', async () => {
    const { counts } = await verdictOf({ handle: deposits }, SIX)
    const uncompared = ['at', 'serial'].map(column => ({ column, reason: 'varies' }))
    expect(counts.state).toMatchObject([
      { compared: ['key', 'total'] },
      { sink: 'table ledger', compared: ['key'], uncompared },
    ])
  })

  it('may have a random value for a kind of record that the baseline lacks', async () => {
    const handle: Handler = ({ id, n }, world) => world.put('bills', { key: id, token: n > 20 ? world.random() : null })
    expect(await outcomeOf({ handle }, [0, 21])).toBe('valid')
  })

  it('may finish its work late', async () => {
    const handle: Handler = ({ id, fault }, world) => world.put('jobs', { key: id, status: fault ?? 'done' })
    const end: Model['end'] = (world, isLate) =>
      isLate && world.get('jobs', idOf(2)) && handle({ id: idOf(2), n: 2, fault: undefined }, world)
    expect(await outcomeOf({ handle, end }, withFault(2, 'pending'))).toBe('valid')
  })

  it('fails for a wrong total, although it creates that row at its start', async () => {
    const start: Model['start'] = world => world.add('totals', 'all', 0)
    const model: Model = {
      start,
      handle: ({ id }, world) => (world.claim('seen', id), world.memory.push(id)),
      end: world => world.add('totals', 'all', world.memory.length),
    }
    expect(await outcomeOf(model, [...SIX, 1])).toBe('wrong-state')
  })
})

describe('a failed step, which need not have an effect,', () => {
  const sinks = { 'topic later': { role: 'dead-letter' } } as const
  const readings =
    (isAtomic: boolean): Handler =>
    ({ id, n, fault }, world) => {
      if (isAtomic) world.transaction = id
      if (fault !== 'down') world.put('readings', { key: id })
      if (fault === undefined || fault === 'timeout') world.add('meters', 'all', 2 ** n)
      if (fault !== undefined) world.send('later', id)
    }

  it.each(['down', 'timeout'])(
    'passes after the fault %s, but does not excuse the repeat of another step',
    async fault => {
      const model = { handle: readings(true), sinks }
      expect(await outcomeOf(model, withFault(2, fault))).toBe('valid')
      expect(await outcomeOf(model, [...withFault(2, fault), 3])).toBe('wrong-state')
    },
  )

  it('may have written its own row without adding to a total', async () => {
    expect(await outcomeOf({ handle: readings(false), sinks }, withFault(2, 'between'))).toBe('valid')
  })

  it('leaves a wrong total unknown if it may have written there', async () => {
    const { outcome, state } = await verdictOf({ handle: readings(false), sinks }, [...withFault(2, 'between'), 3])
    expect([outcome, state?.unknown?.code]).toEqual(['unknown', 'indeterminate-step'])
  })

  it.each([500, undefined])('may be a request with the status %s', async status => {
    const model: Model = {
      hasRequests: true,
      handle: ({ n }, world) => world.add('totals', n % 2, 1),
      step: n => n === 2 && requestOf(n, status),
    }
    const outcomes = [SIX, withFault(2, 'drop'), withFault(3, 'drop')].map(deliveries => outcomeOf(model, deliveries))
    expect(await Promise.all(outcomes)).toEqual(['valid', 'valid', 'wrong-state'])
  })
})

it.each<[string, Partial<Model>]>([
  ['reference-failed', { reference: { isStuck: true } }],
  [
    'work-pending',
    { trial: { realTime: { faultFree: new Set(), uncommitted: new Set([idOf(4)]), unknownReason: undefined } } },
  ],
])('the state comparison is unknown with the code %s if a run has not finished', async (code, model) => {
  const verdict = await verdictOf({ handle: deposits, ...model }, withFault(4, 'crash'))
  expect(verdict).toMatchObject({ outcome: 'unknown', state: { unknown: { code } } })
})

describe('no valid verdict is given for', () => {
  it('a feed that is dropped beside one that writes without ids', async () => {
    const model: Model = {
      feeds: [{ name: 'orders' }, { name: 'refunds' }],
      handle: (one, world) => one.n % 2 === 0 && deposits(one, world),
    }
    expect(await outcomeOf(model, SIX)).toBe('never-handled')
  })

  it('a feed whose updates never find their rows', async () => {
    const handle: Handler = (one, world) =>
      one.n % 2 === 0
        ? deposits(one, world)
        : world.writes.push({ sink: 'table ledger', ids: new Set([one.id]), hasChanged: false, time: ++world.now })
    expect(await outcomeOf({ feeds: [{ name: 'orders' }, { name: 'payments' }], handle }, SIX)).toBe('never-handled')
  })

  it('half of a transfer', async () => {
    const handle: Handler = ({ fault }, world) => (
      world.add('accounts', 'a', -1),
      fault ?? world.add('accounts', 'b', 1)
    )
    expect(
      await outcomeOf(
        { handle, hasRequests: true, step: n => n === 2 && requestOf(n, undefined) },
        withFault(2, 'crash'),
      ),
    ).toBe('unknown')
  })

  it('records that are dropped whenever the service is busy', async () => {
    const handle: Handler = ({ id, n, fault }, world) => (
      world.claim('orders', id),
      fault ?? world.send('mails', `to ${n}`)
    )
    expect(await outcomeOf({ handle }, withFault(2, 'batch'))).toBe('never-handled')
  })

  it('a wrong total whose last writer is not checked', async () => {
    const handle: Handler = ({ id }, world) =>
      world.put('accounts', { key: 'a', last: id, total: Number(world.get('accounts', 'a')?.['total'] ?? 0) + 1 })
    expect(await outcomeOf({ handle, step: n => n === 5 && { checks: 'none' } }, [0, ...SIX])).toBe('wrong-state')
  })
})
