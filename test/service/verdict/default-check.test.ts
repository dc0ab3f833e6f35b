/** Tests the check by ids, the roles of sinks, and what the baseline says about a service. */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type Mistake, MISTAKES } from '../../../checkers/catalogue/mistakes.ts'
import { Sinks } from '../../../src/service/definition/sinks.ts'
import type { ObservedStep } from '../../../src/service/observation/observation.ts'
import { intermediateTopics } from '../../../src/service/observation/observe-run.ts'
import { OperationLog } from '../../../src/service/operation-log.ts'
import { idsIn } from '../../../src/service/side-effects.ts'
import { defineService } from '../../../src/service/workload/define-service.ts'
import { type Delivery, type Handler, idOf, type Model, outcomeOf, requestOf, verdictOf } from './model-service.ts'
import { ON_PURPOSE } from '../../../src/service/service-finding.ts'
import { LONG } from '../../long.ts'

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

describe.each([true, false])('the ids, with `sinks`: %s,', hasSinks => {
  const outcome = (model: Model, deliveries: readonly Delivery[]) => outcomeOf(model, deliveries, hasSinks)

  it.each([true, false])('show a loss and a repeat, of requests: %s', async hasRequests => {
    const outcomes = [[0, 1], DROP, [0, 1, 1], [[0, 'drop'] as const]].map(one =>
      outcome({ handle: bills, hasRequests }, one),
    )
    expect(await Promise.all(outcomes)).toEqual(['valid', 'never-handled', 'handled-twice', 'never-handled'])
  })

  it('show a lost request and a lost record of a service that gets both', async () => {
    const model: Model = { handle: bills, hasRequests: n => n % 2 === 1 }
    expect((await verdictOf(model, [0, 1, [2, 'drop'], [3, 'drop']], hasSinks)).findings).toMatchObject([
      { anomaly: 'never-handled', evidence: { id: idOf(2), topic: 'orders' } },
      { anomaly: 'never-handled', evidence: { id: idOf(3), request: 'POST /' } },
    ])
  })

  it('show a record that is dropped or repeated without any fault', async () => {
    expect(await outcome({ handle: (one, world) => one.n !== 2 && bills(one, world) }, [1, 2])).toBe('never-handled')
    const twice: Handler = ({ id }, world) => [1, 2].forEach(() => world.send('bills', { id, at: world.random() }))
    expect(await outcome({ handle: twice }, [1, 2])).toBe('handled-twice')
  })

  it.each([true, false])('offer no entry that accepts a dropped record, without faults: %s', async isFaultFree => {
    const handle: Handler = (one, world) => one.fault === undefined && bills(one, world)
    const { findings } = await verdictOf({ handle, isFaultFree }, FAULT, hasSinks)
    expect(findings).toMatchObject([{ evidence: { accept: '' } }])
    expect(findings[0]!.because!.includes(ON_PURPOSE)).toBe(isFaultFree)
  })

  it('show a result that is lost behind a marker, and account for it', async () => {
    expect(await verdictOf({ handle: charges(() => {}) }, FAULT, hasSinks)).toMatchObject({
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
  ])('of a record with %j and no side effect: %s', async (step, expected) => {
    expect(await outcome({ handle: bills, step: n => n === 2 && step }, DROP)).toBe(expected)
  })

  it('do not call a record lost that waits for a service that is stuck', async () => {
    const model = (from: number): Model => ({
      handle: bills,
      trial: { isStuck: true },
      step: n => ({ isWaiting: n >= from }),
    })
    expect([await outcome(model(2), DROP), await outcome(model(3), DROP)]).toEqual(['valid', 'never-handled'])
  })

  it('do not call a record lost that a real process has not committed', async () => {
    const model = (n: number): Model => ({
      handle: bills,
      trial: { realTime: { faultFree: new Set(), uncommitted: new Set([idOf(n)]), unknownReason: undefined } },
    })
    expect([await outcome(model(2), DROP), await outcome(model(3), DROP)]).toEqual(['unknown', 'never-handled'])
  })

  it('show a record that Kafka never committed, unless it may have expired', async () => {
    const model: Model = { handle: bills, step: n => n === 1 && { record: undefined, isAcknowledged: false } }
    const feeds = [{ name: 'orders', configs: { 'retention.ms': '1' } }]
    expect([await outcome(model, [0, 1]), await outcome({ ...model, feeds }, [0, 1])]).toEqual([
      'handled-uncommitted',
      'valid',
    ])
  })

  it('show a dual write of a request without a response', async () => {
    const handle: Handler = ({ id, fault }, world) => (
      fault !== 'row' && world.claim('orders', id),
      fault !== 'record' && world.send('events', id)
    )
    const model: Model = { handle, hasRequests: true, step: n => n === 2 && requestOf(n, undefined) }
    const outcomes = ['row', 'record', 'drop'].map(fault => outcome(model, [0, [2, fault]]))
    expect(await Promise.all(outcomes)).toEqual(['never-handled', 'never-handled', 'valid'])
  })

  it('give no advice on an accepted request whose row has no record, since they do not know the mistake', async () => {
    const handle: Handler = ({ id, fault }, world) => (world.claim('orders', id), fault ?? world.send('events', id))
    const model: Model = { handle, hasRequests: true, ...(hasSinks && { sinks: { 'topic events': {} } }) }
    const [finding] = (await verdictOf(model, [0, [2, 'down']], hasSinks)).findings
    expect(finding).toMatchObject({
      anomaly: 'never-handled',
      evidence: { id: idOf(2), reached: ['table orders'], missed: ['topic events'] },
    })
    const text = JSON.stringify(finding)
    const fixes = Object.values<Mistake>(MISTAKES).flatMap(({ fix }) => fix ?? [])
    expect(fixes.filter(fix => text.includes(fix))).toEqual([])
    expect(text).not.toMatch(/outbox|dual write|await/i)
  })

  it('accept a filter that the baseline has not met, and late work', async () => {
    const filters: Handler = (one, world) =>
      charges(() => {})({ ...one, fault: one.n > 20 ? 'filter' : undefined }, world)
    expect(await outcome({ handle: filters }, [0, 21])).toBe('valid')
    const end: Model['end'] = (world, isLate) =>
      isLate && world.memory.forEach(id => world.call('http://pay.test/charges', id))
    const late = await verdictOf({ handle: charges(({ id }, world) => world.memory.push(id)), end }, FAULT, hasSinks)
    expect([late.outcome, late.counts.places[0]!.absent]).toEqual(['valid', { late: 1 }])
  })

  it('accept a call that is repeated with its idempotency key', async () => {
    const model = (isStable: boolean): Model => ({
      handle: ({ id }, world) =>
        world.call('http://pay.test/', id, { 'idempotency-key': `k${isStable ? id : world.random()}` }),
    })
    expect([await outcome(model(true), [0, 1, 1]), await outcome(model(false), [0, 1, 1])]).toEqual([
      'valid',
      'handled-twice',
    ])
  })

  it('must be there as often as `times` says', async () => {
    const feeds = [{ name: 'orders', times: { 'table bills': 2 } }]
    const model: Model = { feeds, handle: (one, world) => (bills(one, world), one.fault ?? bills(one, world)) }
    const outcomes = [[0, 1], FAULT, [...FAULT, 2]].map(deliveries => outcome(model, deliveries))
    expect(await Promise.all(outcomes)).toEqual(['valid', 'never-handled', 'handled-twice'])
  })
})

describe('with `sinks`', () => {
  it('a record may have two different rows in one table', async () => {
    const handle: Handler = ({ id }, world) => [-5, 5].forEach(cents => world.put('entries', { id, cents }))
    expect([await outcomeOf({ handle }, [0, 1]), await outcomeOf({ handle }, [0, 1, 1])]).toEqual([
      'valid',
      'handled-twice',
    ])
  })

  it('a sink that only some records reach is checked', async () => {
    const handle: Handler = ({ id, n, fault }, world) => (
      world.claim('seen', id),
      n === 2 && !fault && world.send('mails', id)
    )
    expect(await outcomeOf({ handle }, FAULT)).toBe('never-handled')
  })

  it('a random path hides no repeat', async () => {
    const handle: Handler = ({ id }, world) => world.call(`http://pay.test/charges/${world.random()}`, id)
    expect(await verdictOf({ handle }, [0, 1, 1])).toMatchObject({
      evidence: { place: 'POST http://pay.test/charges/*' },
    })
  })

  it('`allowed` holds for one sink', async () => {
    const sinks = { 'table log': { allowed: ['handled-twice', 'never-handled'] } } as const
    const handle: Handler = ({ id, fault }, world) => (fault ?? world.put('log', { id }), world.claim('seen', id))
    expect(await outcomeOf({ handle, sinks }, [...FAULT, 1])).toBe('valid')
    expect(await outcomeOf({ handle, sinks }, DROP)).toBe('never-handled')
    expect(await outcomeOf({ handle: (one, world) => (handle(one, world), bills(one, world)), sinks }, [0, 0])).toBe(
      'handled-twice',
    )
  })

  it('a misspelled result gets a warning', async () => {
    const { warnings } = await verdictOf({ handle: bills, sinks: { 'table bills': {}, 'table bils': {} } }, [0])
    expect(warnings).toMatchObject([{ kind: 'sink', sink: 'table bils' }])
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

  it('no name changes a verdict', LONG, async () => {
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
        expect(await outcomeOf(modelWith(renamed), trial)).toBe(expected)
      },
    )
    await fc.assert(property, { seed: 1, numRuns: 100 })
    expect([...seen]).toEqual(expect.arrayContaining(['valid', 'unknown', 'never-handled', 'handled-twice']))
  })
})

it.each<[string, Handler, string]>([
  ['topic later', ({ id }, world) => world.send('later', id), 'valid'],
  ['table error_log', ({ id }, world) => world.claim('error_log', id), 'valid'],
  ['table claims', ({ id }, world) => world.claim('claims', id), 'never-handled'],
  ['POST http://chat.test/alerts', ({ id }, world) => world.call('http://chat.test/alerts', id), 'valid'],
])('%s excuses a record if it is declared, and as released without `sinks`', async (sink, instead, released) => {
  const handle = charges(instead)
  const accept = `'${sink}': { role: 'dead-letter' }`
  expect(await verdictOf({ handle }, FAULT)).toMatchObject(
    sink.startsWith('topic')
      ? { outcome: 'unknown', incomplete: { reason: expect.stringContaining(accept) } }
      : { outcome: 'never-handled', evidence: { accept } },
  )
  expect(await outcomeOf({ handle, sinks: { [sink]: { role: 'bookkeeping' } } }, FAULT)).toBe('never-handled')
  const declared = await verdictOf({ handle, sinks: { [sink]: { role: 'dead-letter' } } }, [...FAULT, [2, 'down']])
  expect(declared.outcome).toBe('valid')
  expect(declared.counts.places).toContainEqual(expect.objectContaining({ absent: { 'dead-lettered': 1 } }))
  const warnings = released === 'valid' ? [{ kind: 'dead-letter', sink, amount: 1 }] : []
  expect(await verdictOf({ handle }, FAULT, false)).toMatchObject({ outcome: released, warnings })
})

it('guesses no dead letters where the baseline writes, nor a call in place of a record', async () => {
  const metrics: Handler = (one, world) => (charges(() => {})(one, world), world.send('spark-metrics', one.id))
  expect(await outcomeOf({ handle: metrics, writes: [{ name: 'spark-metrics' }] }, FAULT, false)).toBe('never-handled')
  const reports: Handler = ({ id, fault }, world) =>
    fault ? world.call('http://errors.test/', id) : world.send('bills', id)
  expect(await outcomeOf({ handle: reports }, FAULT, false)).toBe('never-handled')
})

describe('the baseline', () => {
  const [topics, dead] = [{ 'topic events': {} }, { 'topic events': { role: 'dead-letter' } } as const]
  const unchecked = { 'table cards': { role: 'bookkeeping' } } as const

  it.each<[string, Handler, Model['sinks'], string | undefined]>([
    ['a write that always fails', ({ id }, world) => world.refuse('table scans', id), {}, 'failing-write'],
    ['one without an id', (_, world) => world.refuse('table scans', undefined), {}, 'failing-write'],
    ['one of a rare kind', ({ id, n }, world) => n === 3 && world.refuse('table refunds', id), {}, 'failing-write'],
    ['an update that fails after its insert', ({ id }, world) => world.refuse('table bills', id), {}, 'failing-write'],
    ['a retry', ({ id }, world) => (world.refuse('table scans', id), world.claim('scans', id)), {}, undefined],
    ['a unique violation', ({ id }, world) => world.refuse('table scans', id, true), {}, undefined],
    ['an update that finds no row', ({ id }, world) => world.updateNothing('cards', id), {}, 'unchanged-table'],
    ['one before an insert', ({ id }, world) => world.updateNothing('bills', id), {}, undefined],
    ['one for some records', ({ id, n }, world) => n === 1 && world.updateNothing('cards', id), {}, undefined],
    ['one by a key that is no id', (_, world) => world.updateNothing('cards', undefined), {}, 'unchanged-table'],
    ['one that is intended', ({ id }, world) => world.updateNothing('cards', id), unchecked, undefined],
    ['an empty result topic', () => {}, topics, 'empty-topics'],
    ['an empty dead-letter topic', () => {}, dead, undefined],
    ['only dead letters', ({ id }, world) => world.send('events', id), dead, 'dead-lettered'],
  ])('with %s', async (_, more, sinks, code) => {
    const { outcome, baseline } = await verdictOf(
      { sinks: sinks!, handle: (one, world) => (bills(one, world), more(one, world)) },
      [0, 1],
    )
    expect([outcome, baseline.problem?.code]).toEqual([code === undefined ? 'valid' : 'unknown', code])
  })

  it.each<[string, NonNullable<Model['start']>, string | undefined]>([
    ['a row that was inserted at the start', world => world.put('cards', { key: 'house' }), 'unchanged-table'],
    ['the same update before any input, as from a timer', world => world.updateNothing('cards', undefined), undefined],
  ])('with updates that find no row, and %s', async (_, start, code) => {
    const handle: Handler = (one, world) => (bills(one, world), world.updateNothing('cards', undefined))
    expect((await verdictOf({ handle, start }, [0, 1])).baseline.problem?.code).toBe(code)
  })

  it('with updates that find no row has no problem if their feed is not checked', async () => {
    const handle: Handler = (one, world) => (one.n % 2 === 0 ? bills(one, world) : world.updateNothing('holds', one.id))
    const feeds = [{ name: 'orders' }, { name: 'cancellations', checked: false }]
    expect((await verdictOf({ handle, feeds }, [0, 1])).baseline.problem).toBeUndefined()
  })

  it('with updates that find no row passes without `sinks`, as it did in the releases', async () => {
    const handle: Handler = (one, world) => (bills(one, world), world.updateNothing('cards', one.id))
    expect(await outcomeOf({ handle }, [0, 1], false)).toBe('valid')
  })

  it.each<[string, Handler, boolean, string | undefined]>([
    ['an error for each record', (_, world) => world.logError('no skill'), true, 'rejected'],
    ['no error', () => {}, true, undefined],
    ['an error for some records', ({ n }, world) => n % 2 === 0 && world.logError('no skill'), true, undefined],
    ['errors and rows', (one, world) => (world.logError('no mail'), bills(one, world)), true, undefined],
    ['errors and no database', (_, world) => world.logError('no mail'), false, undefined],
  ])('with replies and %s', async (_, more, hasDatabase, code) => {
    const handle: Handler = (one, world) => (more(one, world), world.send('replies', one.id))
    const { outcome, baseline } = await verdictOf({ handle, ...(hasDatabase && { mongodb: {} }) }, [0, 1])
    expect([outcome, baseline.problem?.code]).toEqual([code === undefined ? 'valid' : 'unknown', code])
  })

  it.each<[readonly string[], string | undefined]>([
    [['work-0'], 'unread-partition'],
    [['work-0', 'work-1'], undefined],
    [['work-later-0'], undefined],
  ])('with records in two partitions, and fetches of %j', async (fetched, code) => {
    const log = new OperationLog()
    for (const partition of ['work-0', 'work-1']) {
      const stored = { partition, offset: 0, isTransactional: false }
      log.writes.push({ sink: 'topic work', ids: new Set(), hasChanged: true, time: 0, stored })
    }
    for (const partition of fetched) log.asksFor(partition)
    const run = { unreadPartitions: log.unreadIn('work') }
    const { outcome, baseline } = await verdictOf({ handle: bills, baseline: run }, [0, 1])
    expect([outcome, baseline.problem?.code]).toEqual([code === undefined ? 'valid' : 'unknown', code])
  })

  it('needs an error beside empty topics, if the definition has no `sinks`', async () => {
    const model = { handle: bills, writes: [{ name: 'events' }] }
    expect(await verdictOf(model, [0], false)).toMatchObject({ outcome: 'valid', warnings: [{ sink: 'topic events' }] })
    expect(await outcomeOf({ ...model, start: world => world.refuse(undefined, undefined) }, [0], false)).toBe(
      'unknown',
    )
    expect(await outcomeOf({ handle: ({ id }, world) => world.send('orders.DLT', id) }, [0], false)).toBe('unknown')
  })

  it('notes that the input cannot show a race, unless two records write one row', async () => {
    const notes = async (accounts: number) =>
      (await verdictOf({ handle: ({ n }, world) => world.add('balances', n % accounts, 1) }, [0])).baseline.notes
    expect([await notes(100), await notes(3)]).toMatchObject([[{ kind: 'race' }], []])
  })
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
])('the entry %s names %s: %s', (entry, sink, isMatch) => {
  expect(new Sinks({ sinks: { [entry]: { role: 'result' } }, writes: [], roles: 'declared' }).of(sink).entry).toBe(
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
    { 'table a': { allowed: ['twice'] } },
    { 'key a:*': {} },
  ].map(one => [one]),
)('refuses sinks: %j', sinks => {
  const options = { name: 'a', entry: '../programs/permits.cjs', feeds: [{ name: 'orders' }] }
  expect(() => defineService({ ...options, sinks: {} })).not.toThrow()
  expect(() => defineService({ ...options, sinks: sinks as never })).toThrow(
    expect.objectContaining({ code: 'config' }),
  )
})

it('takes a topic that a service reads for a sink only if it is listed, or holds unchecked dead letters', () => {
  const feeds = [{ name: 'a.DLT', checked: false }, { name: 'b.DLT' }, { name: 'paid', checked: false }]
  const read = new Set(['a.DLT', 'b.DLT', 'paid'])
  expect(intermediateTopics({ feeds, sinks: {}, roles: 'guessed' }, read)).toEqual(['b.DLT', 'paid'])
  expect(intermediateTopics({ feeds, sinks: { 'topic paid': { role: 'result' } }, roles: 'declared' }, read)).toEqual([
    'a.DLT',
    'b.DLT',
  ])
})

it('takes only whole numbers for ids', () => {
  expect([...idsIn('at 1766352000000, 1000001 and "1000002", not 11000003')]).toEqual([1_000_001, 1_000_002])
})
