/** Tests the id check, the roles of sinks, and how the entries of `sinks` match them. */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type Mistake, MISTAKES } from '../../../checkers/catalogue/mistakes.ts'
import { resolveService } from '../../../src/service/definition/resolve-service.ts'
import { Sinks } from '../../../src/service/definition/sinks.ts'
import type { ObservedStep } from '../../../src/service/verdict/observation/observation.ts'
import { intermediateTopics } from '../../../src/service/verdict/observation/observe-run.ts'
import { idsIn } from '../../../src/service/side-effects.ts'
import { defineService } from '../../../src/service/hosting/workload/define-service.ts'
import { type Delivery, type Handler, idOf, type Model, outcomeOf, requestOf, verdictOf } from './model-service.ts'
import { ON_PURPOSE } from '../../../src/service/service-finding.ts'
import { GUARD } from '../../long.ts'

const bills: Handler = ({ id }, world) => world.put('bills', { id, copy: id, ttl: 1_800_000 })
const FAULT: readonly Delivery[] = [0, 1, [2, 'down'], 3]
const DROP: readonly Delivery[] = [0, 1, [2, 'drop'], 3]

/** Marks each record as seen and charges it. After a fault, it does this instead of the charge. */
const charges =
  (instead: Handler): Handler =>
  (record, world) => {
    world.claim('seen', record.id)
    if (record.fault === undefined) world.call('http://pay.test/charges', record.id)
    else instead(record, world)
  }

describe('the id check', () => {
  it.each([true, false])('reports a lost and a repeated step (steps are requests: %s)', async hasRequests => {
    const outcomes = [[0, 1], DROP, [0, 1, 1], [[0, 'drop'] as const]].map(one =>
      outcomeOf({ handle: bills, hasRequests }, one),
    )
    expect(await Promise.all(outcomes)).toEqual(['valid', 'never-handled', 'handled-twice', 'never-handled'])
  })

  it('reports both a lost request and a lost record of one service', async () => {
    const model: Model = { handle: bills, hasRequests: n => n % 2 === 1 }
    expect((await verdictOf(model, [0, 1, [2, 'drop'], [3, 'drop']])).findings).toMatchObject([
      { anomaly: 'never-handled', evidence: { id: idOf(2), topic: 'orders' } },
      { anomaly: 'never-handled', evidence: { id: idOf(3), request: 'POST /' } },
    ])
  })

  it('reports a record that is dropped or repeated without any fault', async () => {
    expect(await outcomeOf({ handle: (one, world) => one.n !== 2 && bills(one, world) }, [1, 2])).toBe('never-handled')
    const twice: Handler = ({ id }, world) => [1, 2].forEach(() => world.send('bills', { id, at: world.random() }))
    expect(await outcomeOf({ handle: twice }, [1, 2])).toBe('handled-twice')
  })

  it.each([true, false])(
    'suggests `checked: false` only for a feed without any result (trial without faults: %s)',
    async isFaultFree => {
      const handle: Handler = (one, world) => one.n % 2 === 0 && bills(one, world)
      const feeds = [{ name: 'orders' }, { name: 'rates' }]
      const { findings } = await verdictOf({ handle, feeds, isFaultFree }, [0, 1])
      expect(findings).toMatchObject([{ evidence: { accept: '' } }])
      expect(findings[0]!.because!.includes(ON_PURPOSE)).toBe(isFaultFree)
    },
  )

  it('reports and counts a lost call, although the record is marked as seen', async () => {
    expect(await verdictOf({ handle: charges(() => {}) }, FAULT)).toMatchObject({
      evidence: {
        id: idOf(2),
        missed: ['POST http://pay.test/charges'],
        accept: '',
      },
      counts: { records: 4, places: [{ place: 'host pay.test', reached: 3, absent: { lost: 1 } }, { reached: 4 }] },
    })
  })

  it.each<[Partial<ObservedStep>, string]>([
    [{ missedBy: 'all' }, 'valid'],
    [{ missedBy: 'some' }, 'never-handled'],
    [{ checks: 'none' }, 'valid'],
    [{ record: undefined, isAcknowledged: false }, 'valid'],
    [{ resetTo: 5 }, 'skipped-by-new-group'],
  ])('gives a record with %j and no side effect the outcome %s', async (step, expected) => {
    expect(await outcomeOf({ handle: bills, step: n => n === 2 && step }, DROP)).toBe(expected)
  })

  it('does not report a record as lost while it waits for a stuck service', async () => {
    const model = (from: number): Model => ({
      handle: bills,
      trial: { isStuck: true },
      step: n => ({ isWaiting: n >= from }),
    })
    expect([await outcomeOf(model(2), DROP), await outcomeOf(model(3), DROP)]).toEqual(['valid', 'never-handled'])
  })

  it('is unknown for a missing record that a real process has not committed', async () => {
    const model = (n: number): Model => ({
      handle: bills,
      trial: { realTime: { faultFree: new Set(), uncommitted: new Set([idOf(n)]), unknownReason: undefined } },
    })
    expect([await outcomeOf(model(2), DROP), await outcomeOf(model(3), DROP)]).toEqual(['unknown', 'never-handled'])
  })

  it('reports the result of a record that Kafka never committed, unless the record may have expired', async () => {
    const model: Model = { handle: bills, step: n => n === 1 && { record: undefined, isAcknowledged: false } }
    const feeds = [{ name: 'orders', configs: { 'retention.ms': '1' } }]
    expect([await outcomeOf(model, [0, 1]), await outcomeOf({ ...model, feeds }, [0, 1])]).toEqual([
      'handled-uncommitted',
      'valid',
    ])
  })

  it('reports a request without a response that has written only its row or only its record', async () => {
    const handle: Handler = ({ id, fault }, world) => (
      fault !== 'row' && world.claim('orders', id),
      fault !== 'record' && world.send('events', id)
    )
    const model: Model = { handle, hasRequests: true, step: n => n === 2 && requestOf(n, undefined) }
    const outcomes = ['row', 'record', 'drop'].map(fault => outcomeOf(model, [0, [2, fault]]))
    expect(await Promise.all(outcomes)).toEqual(['never-handled', 'never-handled', 'valid'])
  })

  it('suggests no fix for an accepted request with a row and no record, since it cannot know the cause', async () => {
    const handle: Handler = ({ id, fault }, world) => (world.claim('orders', id), fault ?? world.send('events', id))
    const model: Model = { handle, hasRequests: true, sinks: { 'topic events': {} } }
    const [finding] = (await verdictOf(model, [0, [2, 'down']])).findings
    expect(finding).toMatchObject({
      anomaly: 'never-handled',
      evidence: { id: idOf(2), reached: ['table orders'], missed: ['topic events'] },
    })
    const text = JSON.stringify(finding)
    const fixes = Object.values<Mistake>(MISTAKES).flatMap(({ fix }) => fix ?? [])
    expect(fixes.filter(fix => text.includes(fix))).toEqual([])
    expect(text).not.toMatch(/outbox|dual write|await/i)
  })

  it('accepts a result that comes late', async () => {
    const end: Model['end'] = (world, isLate) =>
      isLate && world.memory.forEach(id => world.call('http://pay.test/charges', id))
    const late = await verdictOf({ handle: charges(({ id }, world) => world.memory.push(id)), end }, FAULT)
    expect([late.outcome, late.counts.places[0]!.absent]).toEqual(['valid', { late: 1 }])
  })

  it('accepts a repeated call only if it keeps its idempotency key', async () => {
    const model = (isStable: boolean): Model => ({
      handle: ({ id }, world) =>
        world.call('http://pay.test/', id, { 'idempotency-key': `k${isStable ? id : world.random()}` }),
    })
    expect([await outcomeOf(model(true), [0, 1, 1]), await outcomeOf(model(false), [0, 1, 1])]).toEqual([
      'valid',
      'handled-twice',
    ])
  })

  it('requires as many side effects in a sink as `times` says', async () => {
    const feeds = [{ name: 'orders', times: { 'table bills': 2 } }]
    const model: Model = { feeds, handle: (one, world) => (bills(one, world), one.fault ?? bills(one, world)) }
    const outcomes = [[0, 1], FAULT, [...FAULT, 2]].map(deliveries => outcomeOf(model, deliveries))
    expect(await Promise.all(outcomes)).toEqual(['valid', 'never-handled', 'handled-twice'])
  })
})

describe('the default check with `sinks`', () => {
  it('accepts two different rows of one record in a table, but not their repeat', async () => {
    const handle: Handler = ({ id }, world) => [-5, 5].forEach(cents => world.put('entries', { id, cents }))
    expect([await outcomeOf({ handle }, [0, 1]), await outcomeOf({ handle }, [0, 1, 1])]).toEqual([
      'valid',
      'handled-twice',
    ])
  })

  it('reports a loss in a sink that only some records reach', async () => {
    const handle: Handler = ({ id, n, fault }, world) => (
      world.claim('seen', id),
      n === 2 && !fault && world.send('mails', id)
    )
    expect(await outcomeOf({ handle }, FAULT)).toBe('never-handled')
  })

  it('reports a repeated call although its path is random', async () => {
    const handle: Handler = ({ id }, world) => world.call(`http://pay.test/charges/${world.random()}`, id)
    expect(await verdictOf({ handle }, [0, 1, 1])).toMatchObject({
      evidence: { place: 'POST http://pay.test/charges/*' },
    })
  })

  it('applies the `allowed` of a sink to that sink only', async () => {
    const sinks = { 'table log': { allowed: ['handled-twice', 'never-handled'] } } as const
    const handle: Handler = ({ id, fault }, world) => (fault ?? world.put('log', { id }), world.claim('seen', id))
    expect(await outcomeOf({ handle, sinks }, [...FAULT, 1])).toBe('valid')
    expect(await outcomeOf({ handle, sinks }, DROP)).toBe('never-handled')
    expect(await outcomeOf({ handle: (one, world) => (handle(one, world), bills(one, world)), sinks }, [0, 0])).toBe(
      'handled-twice',
    )
  })

  it('does not take a sink that an input variant leaves empty for a misspelled one', async () => {
    const sinks = { 'table bills': {}, 'table refunds': {} }
    expect(await outcomeOf({ handle: bills, sinks, origin: () => ({ isVaried: true }) }, [0])).toBe('valid')
  })

  const WORDS = ['dlq', 'dead-letters', 'error_log', 'spark-metrics', 'parked', 'failed', 'outbox', 'audit', 'retry']
  const name = fc.oneof(fc.constantFrom(...WORDS), fc.stringMatching(/^[a-z]{1,8}$/))
  const sink = fc.record({
    kind: fc.constantFrom('table', 'topic', 'host'),
    role: fc.constantFrom(undefined, 'result', 'dead-letter', 'bookkeeping' as const),
  })
  const names = fc.uniqueArray(name, { minLength: 4, maxLength: 4 })
  const deliveries = fc.array(fc.oneof(fc.nat(5), fc.tuple(fc.nat(5), fc.constantFrom('down', 'drop'))), {
    minLength: 1,
    maxLength: 4,
  })

  it('gives the same verdict whatever the sinks are named, unless it asks for the role of a sink', GUARD, async () => {
    const seen = new Set<string>()
    const property = fc.asyncProperty(
      fc.tuple(sink, sink, sink),
      names,
      deliveries,
      fc.boolean(),
      async (all, renamed, trial, hasRequests) => {
        const modelWith = (own: readonly string[]): Model => ({
          hasRequests,
          step: n => hasRequests && n === 1 && requestOf(n, undefined),
          feeds: [{ name: own[3]! }],
          sinks: Object.fromEntries(
            all.flatMap(({ kind, role }, at) => (role ? [[`${kind} ${own[at]}`, { role }]] : [])),
          ),
          handle({ id, fault }, world) {
            for (const at of [0, fault === undefined ? 1 : 2]) {
              if (all[at]!.kind === 'table') world.claim(own[at]!, id)
              else if (all[at]!.kind === 'topic') world.send(own[at]!, id)
              else world.call(`http://${own[at]}/${own[at]}`, id)
            }
          },
        })
        const expected = await outcomeOf(modelWith(['a', 'b', 'c', 'd']), trial)
        seen.add(expected)
        const { outcome, baseline } = await verdictOf(modelWith(renamed), trial)
        const asksForRole = baseline.problem?.code === 'sink-role-needed' && outcome === 'unknown'
        if (asksForRole) expect(all).toContainEqual({ kind: expect.stringMatching(/topic|table/), role: undefined })
        else expect(outcome).toBe(expected)
      },
    )
    await fc.assert(property, { seed: 1, numRuns: 100 })
    expect([...seen]).toEqual(expect.arrayContaining(['valid', 'unknown', 'never-handled', 'handled-twice']))
  })
})

it.each<[string, Handler]>([
  ['topic later', ({ id }, world) => world.send('later', id)],
  ['table error_log', ({ id }, world) => world.claim('error_log', id)],
  ['POST http://chat.test/alerts', ({ id }, world) => world.call('http://chat.test/alerts', id)],
])('a record that ends in %s passes only if the definition makes that a dead-letter sink', async (sink, instead) => {
  const handle = charges(instead)
  const accept = `'${sink}': { role: 'dead-letter' }`
  expect(await verdictOf({ handle }, FAULT)).toMatchObject(
    sink.startsWith('topic')
      ? { outcome: 'unknown', whyPartlyChecked: { reason: expect.stringContaining(accept) } }
      : { outcome: 'never-handled', evidence: { accept } },
  )
  expect(await outcomeOf({ handle, sinks: { [sink]: { role: 'bookkeeping' } } }, FAULT)).toBe('never-handled')
  const declared = await verdictOf({ handle, sinks: { [sink]: { role: 'dead-letter' } } }, [...FAULT, [2, 'down']])
  expect(declared.outcome).toBe('valid')
  expect(declared.counts.places).toContainEqual(expect.objectContaining({ absent: { 'dead-lettered': 1 } }))
})

it.each([
  ['table bills', 'table shop."Bills"', true],
  ['table bills', 'table bills in app.db', true],
  ['table old.bills', 'table shop.bills', false],
  ['table bills', 'topic bills', false],
  ['topic bills', 'topic shop.bills', false],
  ['host pay.test', 'POST https://pay.test/a', true],
  ['POST http://pay.test/*/a', 'POST http://pay.test/7/a', true],
  ['POST http://pay.test/*', 'POST http://pay.test/7/a', false],
  ['POST http://pay.test/a', 'POST http://pay.test/b', false],
])('whether the entry %s of `sinks` matches the sink %s is %s', (entry, sink, isMatch) => {
  expect(new Sinks({ sinks: { [entry]: { role: 'result' } }, writes: [] }).of(sink).entry).toBe(
    isMatch ? entry : undefined,
  )
})

it.each<unknown>(
  [
    null,
    ['table a'],
    { bills: {} },
    { 'table a': true },
    { 'table a': { role: 'dlq' } },
    { 'table a': { ignore: 'at' } },
    { 'table a': { optional: 'yes' } },
    { 'table a': { allowed: ['twice'] } },
    { 'key a:*': {} },
  ].map(one => [one]),
)('defineService rejects the invalid `sinks` %j', sinks => {
  const options = { name: 'a', entry: '../programs/permits.cjs', feeds: [{ name: 'orders' }] }
  expect(() => defineService({ ...options, sinks: {} })).not.toThrow()
  expect(() => defineService({ ...options, sinks: sinks as never })).toThrow(
    expect.objectContaining({ code: 'config' }),
  )
})

it('a topic that the service reads is intermediate, unless `sinks` lists it', () => {
  const definition = resolveService({ name: 'a', feeds: [], sinks: { 'topic paid': {} } })
  expect(intermediateTopics(definition, new Set(['orders.DLT', 'paid']))).toEqual(['orders.DLT'])
})

it('idsIn finds no id inside a longer number', () => {
  expect([...idsIn('at 1766352000000, 1000001 and "1000002", not 11000003')]).toEqual([1_000_001, 1_000_002])
})
