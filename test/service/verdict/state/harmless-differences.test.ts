/** Tests that each harmless explanation of a difference excuses only what it explains. */
import { afterEach, describe, expect, it } from 'vitest'
import { addSecret, forgetSecrets, masked } from '../../../../src/base/secrets/secrets.ts'
import { RunCredentials } from '../../../../src/service/hosting/secrets/run-credentials.ts'
import { learnEndpoints } from '../../../../src/service/verdict/baseline/endpoints.ts'
import { withoutFaults } from '../../../../src/service/verdict/observation/notes.ts'
import { type Delivery, type Handler, idOf, type Model, outcomeOf, upTo, verdictOf } from '../model-service.ts'
import { newServiceState, serviceRecordOf } from '../../records.ts'

const SIX = upTo(6)
const withFault = (at: number, fault: string): readonly Delivery[] => SIX.map(n => (n === at ? [n, fault] : n))
const allWith = (fault: string): readonly Delivery[] => SIX.map(n => [n, fault])

describe('a write that the service also makes without input', () => {
  const feeds = [{ name: 'orders' }, { name: 'refunds' }]
  const heartbeat: Model['end'] = world => world.put('heartbeats', { key: 'billing', at: world.now })
  const billsOrders =
    (refund: Handler): Handler =>
    (record, world) =>
      record.n % 2 === 0 ? world.claim('bills', record.id) : refund(record, world)

  it('does not count as the result of a feed that the service drops', async () => {
    expect(await outcomeOf({ feeds, handle: billsOrders(() => {}), end: heartbeat }, SIX)).toBe('never-handled')
  })

  it('does not count as a result even if it happens during a step', async () => {
    const model: Model = {
      feeds,
      handle: billsOrders(({ n }, world) => n === 1 && heartbeat(world, true)),
      end: world => world.get('heartbeats', 'billing') ?? heartbeat(world, true),
    }
    expect(await outcomeOf(model, SIX)).toBe('never-handled')
  })

  it('does not keep a total that is created at the start from counting as a result', async () => {
    const handle = billsOrders((_, world) => world.add('refunded', 'all', 5))
    const start: Model['start'] = world => world.add('refunded', 'all', 0)
    expect(await outcomeOf({ feeds, handle, start, end: heartbeat }, SIX)).toBe('valid')
  })

  it.each([
    ['at its start', 0, [false]],
    ['after five seconds', 5e6, [false, true]],
  ])('needs an idle run as long as the trial only if it comes late: %s', async (_, dueUs, expected) => {
    const areLong: boolean[] = []
    const model: Model = {
      start: world => world.memory.push(1),
      handle: ({ id }, world) => world.claim('bills', id),
      end(world) {
        // Every run with records lasts long enough for the timer.
        const isDue = world.now >= dueUs || world.rows.length > 0
        if (isDue) world.memory.forEach(() => world.send('instances', 'up'))
      },
      onIdle: durationUs => areLong.push(durationUs > 6e6),
    }
    expect([await outcomeOf(model, withFault(2, 'restart')), areLong]).toEqual(['valid', expected])
  })

  it('does not excuse a leftover row if that write has changed nothing', async () => {
    const model: Model = {
      start: world => world.writes.push({ sink: 'table holds', ids: new Set(), hasChanged: false, time: 0 }),
      handle({ id, n, fault }, world) {
        world.claim('orders', id)
        world.put('holds', { key: `seat ${n}` })
        if (fault === undefined) world.expire('holds', ({ key }) => key === `seat ${n}`)
      },
    }
    expect(await outcomeOf(model, withFault(2, 'crash'))).toBe('wrong-state')
  })
})

describe('the comparison of batches', () => {
  /** Without a fault, each record is a batch of its own. */
  const inBatches =
    (write: (ids: readonly number[], ...given: Parameters<Handler>) => void): Handler =>
    (record, world) => {
      world.memory.push(record.id)
      if (record.fault !== undefined && world.memory.length < 3) return
      const ids = world.memory.splice(0)
      world.transaction = ids
      for (const id of ids) world.claim('processed', id)
      write(ids, record, world)
    }

  it('is unknown if batches without ids have another sum than single rows', async () => {
    const handle = inBatches((ids, _, world) => world.put('payouts', { cents: ids.length === 1 ? 10 : 1_000 }))
    expect(await verdictOf({ handle }, allWith('batch'))).toMatchObject({
      outcome: 'unknown',
      state: { unknown: { code: 'batch-unknown' } },
    })
  })

  it.each([
    ['batch', 'valid'],
    ['down', 'wrong-state'],
  ])('compares the items of a list, and after the fault %s gives %s', async (fault, outcome) => {
    const handle = inBatches((ids, record, world) => {
      const items = ids.map(id => ({ id, status: record.fault === 'down' ? 'UNKNOWN' : 'OK' }))
      world.call('http://shop.test/bulk', { items })
    })
    const { state, ...verdict } = await verdictOf({ handle }, allWith(fault))
    expect([verdict.outcome, state?.coverage[0]]).toMatchObject([outcome, { method: 'items' }])
  })

  it('does not take records without a key for older values of one key', async () => {
    const handle: Handler = ({ id, n, fault }, world) => {
      world.claim('seen', id)
      if (n === 0) world.send('alerts', 'first', 'status')
      else if (fault === undefined || n === 5) world.send('alerts', `alert ${n}`)
    }
    expect(await outcomeOf({ handle }, allWith('batch'))).toBe('never-handled')
  })

  it('is unknown for a column that counts batches, and still reports a wrong total', async () => {
    const handle = inBatches((ids, { fault }, world) => {
      const { total = 0, version = 0 } = world.get('totals', 'all') ?? {}
      const added = fault === 'down' ? 1 : ids.length
      world.put('totals', { key: 'all', total: Number(total) + added, version: Number(version) + 1 })
    })
    expect((await verdictOf({ handle }, allWith('batch'))).state?.unknown?.code).toBe('batch-unknown')
    expect(await outcomeOf({ handle }, allWith('down'))).toBe('wrong-state')
    expect(await outcomeOf({ handle, sinks: { 'table totals': { ignore: ['version'] } } }, allWith('batch'))).toBe(
      'valid',
    )
  })
})

describe('a write that fails without faults', () => {
  it.each<[string, Handler, string]>([
    [
      'has no id, and only some records try it',
      ({ n }, world) => n % 3 || world.refuse('table x', undefined),
      'unknown',
    ],
    [
      'is followed by a call to another resource',
      ({ id }, world) => (world.refuse('POST http://pay.test/charges', id), world.call('http://pay.test/events', id)),
      'unknown',
    ],
    [
      'is retried with another method',
      ({ id }, world) => (world.refuse('PUT http://pay.test/users/{id}', id), world.call('http://pay.test/users', id)),
      'valid',
    ],
  ])('makes the trial unknown unless a retry succeeds: it %s', async (_, more, outcome) => {
    const handle: Handler = (record, world) => (world.claim('orders', record.id), more(record, world))
    expect(await outcomeOf({ handle }, SIX)).toBe(outcome)
  })

  it('in an unknown table makes the trial unknown', async () => {
    const handle: Handler = ({ id }, world) => (world.refuse('table ', id), world.claim('orders', id))
    expect(await outcomeOf({ handle }, SIX)).toBe('unknown')
  })
})

it('the suggested entry of `sinks` names only the endpoint with the repeat, not its host', async () => {
  const handle: Handler = ({ id, fault }, world) => {
    if (fault === undefined) world.call('http://pay.test/charges', { id })
    world.call('http://pay.test/receipts', { id })
  }
  const { evidence } = await verdictOf({ handle, sinks: { 'host pay.test': {} } }, [...SIX, [2, 'mail']])
  expect(evidence).toMatchObject({ accept: "'POST http://pay.test/receipts': { allowed: ['handled-twice'] }" })
})

it('a repeat in a topic that the baseline does not reach is reported', async () => {
  const handle: Handler = ({ id, n }, world) => (world.claim('seen', id), n === 20 && world.send('fraud-alerts', id))
  const model = { handle, sinks: { 'topic fraud-alerts': { optional: true } } }
  expect(await outcomeOf(model, [0, 20, 20])).toBe('handled-twice')
})

it('rows that also hold the id of the previous record pass, but a repeat among them does not', async () => {
  const handle: Handler = ({ id }, world) => {
    world.put('chain', { id, previous: world.memory.at(-1) ?? null })
    world.memory.push(id)
  }
  expect(await outcomeOf({ handle }, SIX)).toBe('valid')
  expect(await outcomeOf({ handle }, [...SIX, 5])).not.toBe('valid')
})

it.each([
  ['large integers', '{"account":9007199254740992}', '{"account":9007199254740993}'],
  ['an empty list and null', '{"tags":[]}', '{"tags":null}'],
  ['an empty object and null', '{"address":{}}', '{"address":null}'],
])('the state comparison tells %s apart', async (_, right, wrong) => {
  const handle: Handler = ({ id, fault }, world) => world.put('orders', { key: id, data: fault ? wrong : right })
  expect(await outcomeOf({ handle }, withFault(2, 'down'))).toBe('wrong-state')
})

it('a redelivered PUT does not pass if it restores a resource that was deleted', async () => {
  const handle: Handler = ({ id, n }, world) => {
    world.claim('seen', id)
    world.call('http://crm.test/users/ada', { name: 'Ada' }, {}, n === 4 ? 'DELETE' : 'PUT')
  }
  expect(await outcomeOf({ handle }, [0, 2, 4])).toBe('valid')
  expect(await outcomeOf({ handle }, [0, 2, 4, 2])).not.toBe('valid')
})

describe('a secret in an address', () => {
  afterEach(forgetSecrets)

  it.each(['Qx7+fakeZr9Lm2Vb8Kp4+Tw6', 'Qx7%2FfakeZr9Lm2Vb8Kp4%3D'])('%s is not in the diff', async key => {
    addSecret({ name: 'API_KEY', value: key, source: 'environment' })
    const handle: Handler = ({ id, fault }, world) =>
      world.call(`http://pay.test/?key=${key}`, { id, tax: fault ?? 19 })
    const { outcome, findings } = await verdictOf({ handle }, withFault(2, 'none'))
    expect(outcome).toBe('wrong-state')
    expect(JSON.stringify(masked(findings))).not.toContain('fakeZr9')
  })

  it('is not in the list of what was compared', async () => {
    const url = 'https://chat.test/hooks/fakeXk29Lq8Zp3'
    new RunCredentials().calls({ method: 'POST', url, headers: {}, body: '' })
    const { counts } = await verdictOf({ handle: ({ id }, world) => world.call(url, { id }) }, SIX)
    expect(masked(counts.state)).toMatchObject([{ sink: 'POST https://chat.test/hooks/[path]' }])
  })
})

describe('fields that are named after windows of the clock', () => {
  const handle: Handler = ({ id, n }, world) => {
    const row = world.get('usage', n % 2) ?? { key: n % 2, unit: 'call' }
    const window = `t${Math.floor(world.now / 2e6)}`
    world.claim('seen', id)
    world.put('usage', { ...row, [window]: Number(row[window] ?? 0) + 5 })
  }

  it('are compared as their sum', async () => {
    const { outcome, state } = await verdictOf({ handle }, SIX)
    expect([outcome, state?.coverage[1]?.compared]).toEqual(['valid', ['key', 'unit', '*']])
    expect((await verdictOf({ handle }, [...SIX, 2])).evidence).toMatchObject({
      values: [{ column: '*', expected: '15', actual: '20' }],
    })
  })

  it('may have a sum that is too large, if the sink allows repeats', async () => {
    const model = { handle, sinks: { 'table usage': { allowed: ['handled-twice'] } } } as const
    const counts = { allowed: { 'table usage': ['handled-twice'] } }
    expect(await verdictOf(model, [...SIX, 2])).toMatchObject({ outcome: 'valid', counts })
  })
})

describe('a primary key that the database could generate', () => {
  const storing = (keyOf: (...given: Parameters<Handler>) => number): Model => ({
    numbered: ['table prices'],
    handle: (record, world) => (world.claim('seen', record.id), world.put('prices', { key: keyOf(record, world) })),
  })

  it('is compared if the service chooses it', async () => {
    const model = storing(({ n, fault }) => (fault === undefined ? 5_000 + n : n))
    expect(await outcomeOf(model, withFault(2, 'down'))).not.toBe('valid')
  })

  it('may have gaps if it counts up', async () => {
    const model = storing(({ fault }, world) => (fault && world.memory.push(0), world.memory.push(0)))
    expect(await outcomeOf(model, withFault(2, 'rollback'))).toBe('valid')
  })
})

it('the finding for one of several equal rows names all records that write such a row', async () => {
  const handle: Handler = ({ id, fault }, world) =>
    world.claim('invoices', id) && fault === undefined && world.put('lines', { cents: 12, invoice: world.random() })
  const { evidence } = await verdictOf({ handle }, [0, [1, 'crash'], 1, 2, 3])
  expect(evidence).toMatchObject({ id: idOf(1), writers: { length: 4 } })
})

describe('a wrong total for a record that a real process has not committed', () => {
  const handle: Handler = ({ id, fault }, world) => world.claim('seen', id) && (fault ?? world.add('totals', 'all', 5))
  const without = (records: readonly number[]) => ({
    realTime: { faultFree: new Set<number>(), uncommitted: new Set(records.map(idOf)), unknownReason: undefined },
  })

  it.each([
    ['is unknown, because the process may still work on it', [], 'unknown'],
    ['is reported if the process never commits, and has written for the record', SIX, 'wrong-state'],
  ])('%s', async (_, inReference, outcome) => {
    const model = { handle, trial: without(SIX), reference: without(inReference) }
    expect(await outcomeOf(model, withFault(2, 'crash'))).toBe(outcome)
  })
})

it.each([
  ['full', 'wrong-state', true],
  ['unconfirmed', 'wrong-state', false],
  ['none', 'valid', false],
] as const)(
  'the state check %s gives %s for a wrong total (uses a run with the timing of the trial: %s)',
  async (stateCheck, ...expected) => {
    const handle: Handler = ({ id }, world) => (world.claim('seen', id), world.add('totals', 'all', 5))
    const { outcome, paces } = await verdictOf({ handle, stateCheck }, [...SIX, 2])
    expect([outcome, paces.includes('as-trial')]).toEqual(expected)
  },
)

it('a sum of floating-point numbers passes if only its last digits differ', async () => {
  const handle: Handler = ({ id, fault }, world) => world.put('sums', { key: id, sum: fault ? 0.1 + 0.2 : 0.3 })
  expect(await outcomeOf({ handle }, withFault(2, 'reordered'))).toBe('valid')
})

it('learnEndpoints keeps two paths apart if a single run calls each of them often', () => {
  const sinks = ['charges', 'refunds'].map(path => `POST http://pay.test/${path}`)
  const state = sinks.flatMap(sink => upTo(4).map(() => ({ sink, text: '' })))
  expect(learnEndpoints([{ state }])).toEqual(sinks)
})

it('a crash without any fault is a failure only beyond `limits.crashes`', () => {
  const runState = newServiceState()

  runState.activity.crashes.ends('client-3', 'billing', 'exit code 1', 5)
  const run = { ...serviceRecordOf(runState), traffic: { firstFetchAt: 0, arrivals: [] } as never }
  const anomalies = (crashes: number) =>
    withoutFaults(run, Infinity, { crashes }).findings.map(({ anomaly }) => anomaly)
  expect([anomalies(0), anomalies(1)]).toEqual([['consumer-crashed'], []])
})
