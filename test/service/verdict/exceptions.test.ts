/** For each exception of the verdict, one model service needs it and passes, and another exceeds its limit. */
import { describe, expect, it } from 'vitest'
import type { GENERAL_EXCEPTIONS, StepException } from '../../../checkers/exceptions.ts'
import type { UncomparedReason } from '../../../checkers/sinks.ts'
import { EPOCH_MS } from '../../../src/base/time.ts'
import type { ObservedStep } from '../../../src/service/observation/observation.ts'
import { OperationLog } from '../../../src/service/operation-log.ts'
import { sideEffectOfRow } from '../../../src/service/side-effects.ts'
import { addSinkCounts, sentParts } from '../../../src/trial/users/sink-counts.ts'
import {
  type Delivery,
  type Handler,
  idOf,
  type Model,
  requestOf,
  worstReportOf,
  upTo,
  verdictOf,
} from './model-service.ts'
import { needsMember, memberService, OVERTAKEN } from './member-service.ts'

type Trial = Parameters<typeof verdictOf>
type Pair = readonly [within: Trial, beyond: Trial, worstReportOf: string]

const SIX = upTo(6)
const at2 = (fault: string): readonly Delivery[] => SIX.map(n => (n === 2 ? [n, fault] : n))
const [DROP, DOWN, TWICE] = [at2('drop'), at2('down'), [...SIX, 2]]
const CHANGED: readonly Delivery[] = [...SIX, [2, 'down']]

const bills: Handler = ({ id }, world) => world.put('bills', { id })
const billing = (step: Partial<ObservedStep>): Model => ({ handle: bills, step: n => n === 2 && step })
/** Marks each record as seen and bills it. After a fault, it does this instead of the bill. */
const orElse =
  (instead: Handler = () => {}): Handler =>
  (record, world) => (world.claim('seen', record.id), (record.fault === undefined ? bills : instead)(record, world))
const toDeadLetters: Handler = ({ id }, world) => world.send('dlq', { id })
const rejects20: Handler = (one, world) => (one.n === 20 || one.fault ? toDeadLetters : bills)(one, world)
const DEAD = { handle: rejects20, sinks: { 'topic dlq': { role: 'dead-letter' } } } as const
const requests = (status?: number): Model => ({ ...billing(requestOf(2, status)), handle: orElse(), hasRequests: true })
const logging = (entry: (id: number) => unknown): Trial => [
  {
    handle: orElse(({ id }, world) => world.send('error-log', entry(id))),
    value: 'an order',
    limits: { deadLetters: 1 },
  },
  DOWN,
  false,
]
const both = (model: Model, within: readonly Delivery[], beyond: readonly Delivery[], worstReportOf: string): Pair => [
  [model, within],
  [model, beyond],
  worstReportOf,
]
const forwarding = (handle: Handler): Model => ({
  reads: ['work'],
  handle: (one, world) => (one.fault === 'down' || world.send('work', one.id), handle(one, world)),
})
const REGISTRY = 'https://registry.test/instances'
/** Each process registers once, with its first record from number `from` on, and again after the fault `down`. */
const registering = (from = 0, body = 'billing', url = REGISTRY): Model => ({
  value: '{"customer":"ada"}',
  handle(one, world) {
    const isDue = one.fault === 'down' || (one.n >= from && !world.memory.includes(world.process))
    if (isDue) world.call(url, { name: body })
    if (isDue) world.memory.push(world.process)
    bills(one, world)
  },
})
const claims: Handler = ({ id }, world) => world.claim('bills', id)

const ignoring = (log: boolean): Model => ({
  handle: (one, world) => (one.n === 20 ? log && world.logError('unknown type') : bills(one, world)),
  origin: () => ({ isVaried: true }),
})
const ACCOUNT = 8_000_000
/** Four of the requests of one account get no response, and the writes do not show which of them have counted. */
const CREDITS: Model = {
  handle: ({ n, fault }, world) => world.add('accounts', ACCOUNT, fault === 'down' ? 100 : 2 ** n),
  hasRequests: true,
  origin: () => ({ entity: ACCOUNT }),
  step: n => n >= 2 && requestOf(n, undefined),
}
/** The last writer wins. Each of the two accounts has steps in both partitions, which are delivered together. */
const accountOf = (n: number): number => ACCOUNT + (n >> 2)
const RACING: Model = {
  handle: ({ n }, world) => world.put('accounts', { key: accountOf(n), name: `name ${n}` }),
  value: n => `name ${n}`,
  origin: n => ({ entity: accountOf(n), isUnnamed: true }),
  step: () => ({ deliveries: [0] }),
}

const COUNTS: Record<string, object> = {
  'without-id': { 'without-id': 6 },
  overtaking: { overtaking: 1, 'without-id': 5 },
  'own-check': { 'own-check': 6 },
  'incomplete-entity': { 'incomplete-entity': 2, 'no-response': 4 },
  'racing-steps': { 'racing-steps': 4, 'without-id': 4 },
}

const MEMBERS: Model = { ...memberService(needsMember), conditions: { overtakingSteps: false } }

const STEPS: Record<StepException, Pair> = {
  overtaking: [
    [MEMBERS, OVERTAKEN],
    [{ ...MEMBERS, step: () => ({ committedAt: 0 }) }, [0, 1, 2, [3, 'drop']]],
    'wrong-state',
  ],
  filtered: [[ignoring(false), [...upTo(5), 20]], [ignoring(true), [...SIX, 20]], 'never-handled'],
  'incomplete-entity': both(CREDITS, [0, 1, 2, [3, 'drop'], 4, [5, 'drop']], DOWN, 'unknown'),
  'racing-steps': both(RACING, [0, 1, 3, 2, 4, 5, 6, 7], [...upTo(8), 0], 'unknown'),
  unchecked: [
    [{ handle: (one, world) => one.n !== 2 && bills(one, world), step: n => n === 2 && { checks: 'repeats' } }, SIX],
    [billing({ checks: 'repeats' }), TWICE],
    'handled-twice',
  ],
  'not-stored': both(billing({ record: undefined, isAcknowledged: false }), DROP, SIX, 'handled-uncommitted'),
  refused: both(requests(503), DROP, DOWN, 'partialRequests'),
  'no-response': both(requests(), DROP, DOWN, 'partialRequests'),
  'before-first-fetch': [
    [billing({ missedBy: 'all', deliveries: [], resetTo: 2 }), DROP],
    [billing({ missedBy: 'all', deliveries: [] }), DROP],
    'skippedRecords',
  ],
  'consumer-lag': [
    [{ ...billing({ isWaiting: true }), trial: { isStuck: true } }, DROP],
    [{ handle: bills, trial: { isStuck: true } }, DROP],
    'never-handled',
  ],
  'dead-letter': both(DEAD, [...upTo(5), 20], DOWN, 'deadLetters'),
  'guessed-dead-letter': [logging(id => ({ id })), logging(id => `order ${id} was skipped`), 'unknown'],
  'own-check': both({ handle: bills, check: () => {}, defaultCheck: false }, TWICE, DROP, 'warning'),
  'allowed-loss': [
    [{ handle: orElse(), sinks: { 'table bills': { allowed: ['never-handled'] } }, limits: { lostRecords: 1 } }, DOWN],
    [{ handle: bills, allowed: ['never-handled'] }, DROP],
    'lostRecords',
  ],
  late: both(
    {
      handle: orElse(({ id, fault }, world) => fault === 'down' && world.memory.push(id)),
      end: (world, isLate) => isLate && world.memory.forEach(id => world.put('bills', { id })),
    },
    DOWN,
    at2('forgets'),
    'never-handled',
  ),
  'without-id': both({ handle: (_, world) => world.add('totals', 'all', 5) }, SIX, DROP, 'wrong-state'),
  'not-expected': both(
    { handle: (one, world) => orElse()(one.n === 20 ? { ...one, fault: 'filter' } : one, world) },
    [...upTo(5), 20],
    [...DOWN, 20],
    'never-handled',
  ),
  'allowed-repeat': both(
    { handle: bills, allowed: ['handled-twice'] },
    [...SIX, ...Array(10).fill(2)],
    [...SIX, ...Array(11).fill(2)],
    'copies',
  ),
  'equal-copy': both(
    {
      handle: ({ id, fault }, world) => world.send('bills', { id, event: fault ?? 'first' }),
      sinks: { 'topic bills': { delivery: 'at-least-once' } },
    },
    TWICE,
    CHANGED,
    'handled-twice',
  ),
  'intermediate-repeat': [[forwarding(claims), TWICE], [forwarding(bills), TWICE], 'handled-twice'],
  'idempotent-repeat': both(
    { handle: ({ id, fault }, world) => world.call('http://pay.test/', id, { 'idempotency-key': `${id}${fault}` }) },
    TWICE,
    CHANGED,
    'handled-twice',
  ),
}

it.each(Object.entries(STEPS))('the exception %s counts its steps, and has a limit', async (code, pair) => {
  const { outcome, risks, counts } = await verdictOf(...pair[0])
  const steps = COUNTS[code] ?? { checked: 5, [code]: 1 }
  expect([outcome, risks, counts.steps]).toEqual(['valid', [], steps])
  expect(await worstReportOf(pair[1])).toBe(pair[2])
})

const jobs = (row: (...given: Parameters<Handler>) => Record<string, string | number | null>): Model => ({
  handle: (one, world) => world.put('jobs', { key: one.id, ...row(one, world) }),
})
const numbered = (keyOf: (...given: Parameters<Handler>) => number): Trial => [
  { numbered: ['table prices'], handle: (one, world) => world.put('prices', { key: keyOf(one, world), id: one.id }) },
  DOWN,
]
const flush: NonNullable<Model['end']> = world => {
  const { length } = world.memory.splice(0)
  if (length > 0) world.send('counts', { count: length, version: 1 })
}
const inOwnFiles = SIX.map(n => ({ ...sideEffectOfRow('table bills', { id: idOf(n) }), host: `client-${n % 2}` }))

const VALUES: Record<UncomparedReason, Pair> = {
  varies: both(
    jobs(({ fault }, world) => ({ uuid: fault ? null : world.random() })),
    SIX,
    DOWN,
    'wrong-state',
  ),
  ignored: both(
    {
      ...jobs(({ fault }) => ({ error: fault ?? '', tax: fault === 'down' ? 0 : 19 })),
      sinks: { 'table jobs': { ignore: ['error'] } },
    },
    at2('retry'),
    DOWN,
    'wrong-state',
  ),
  generated: [
    numbered(({ fault }, world) => (fault && world.memory.push(0), world.memory.push(0))),
    numbered(({ n, fault }) => (fault === undefined ? 5_000 + n : n)),
    'wrong-state',
  ],
  batched: both(
    { handle: ({ n, fault }, world) => (world.memory.push(n), fault ?? flush(world, true)), end: flush },
    at2('batch'),
    [0, [1, 'batch'], 2, [3, 'drop'], 4],
    'wrong-state',
  ),
  idle: both({ handle: bills, start: world => world.send('starts', 'up') }, at2('restart'), DROP, 'never-handled'),
  'per-process': both(registering(), at2('restart'), at2('down'), 'handled-twice'),
  intermediate: both(forwarding(claims), TWICE, DOWN, 'never-handled'),
  'per-instance': both({ handle: bills, trial: { state: inOwnFiles } }, SIX, TWICE, 'handled-twice'),
  undeclared: both({ handle: bills, trial: { undeclared: ['key lock:*'] } }, SIX, DROP, 'never-handled'),
}

it.each(Object.entries(VALUES))('the exception %s is listed, and has a limit', async (code, pair) => {
  const { outcome, counts } = await verdictOf(...pair[0])
  const reasons = counts.state!.flatMap(sink => [sink, ...sink.uncompared]).map(({ reason }) => reason)
  expect([outcome, reasons]).toEqual(['valid', expect.arrayContaining([code])])
  expect(await worstReportOf(pair[1])).toBe(pair[2])
})

const taxed = jobs(({ fault }) => ({ tax: fault ? 0 : 19 }))
const HOUR_MS = 3_600_000
const subscribed = { trial: { subscribedTopics: ['orders', 'work'] } }

/** cached-topics.test.ts has the limits of `cached-topic`. */
const GENERAL: Record<Exclude<keyof typeof GENERAL_EXCEPTIONS, 'cached-topic'>, Pair> = {
  bookkeeping: both(
    {
      handle: (one, world) => (world.put('log', { id: one.id }), one.fault ?? claims(one, world)),
      sinks: { 'table log': { role: 'bookkeeping' } },
    },
    TWICE,
    DOWN,
    'never-handled',
  ),
  'allowed-state': both(
    { ...taxed, sinks: { 'table jobs': { allowed: ['wrong-state'] } } },
    DOWN,
    DROP,
    'never-handled',
  ),
  'other-order': both(
    { handle: ({ id }, world) => world.put('latest', { key: 1, id }) },
    [...SIX, 4],
    TWICE,
    'wrong-state',
  ),
  'clock-time': both(
    {
      ...jobs(({ fault = 0 }, { now }) => ({ at: EPOCH_MS + Math.floor(now / 1000) + Number(fault) * HOUR_MS })),
      strict: true,
    },
    at2('0.2'),
    at2('4'),
    'shiftedTimes',
  ),
  'not-strict': [[taxed, DOWN, false], [taxed, DROP, false], 'never-handled'],
  'unfed-topic': [
    [{ ...forwarding(bills), ...subscribed }, SIX],
    [{ handle: bills, ...subscribed }, SIX],
    'not checked',
  ],
}

it.each(Object.entries(GENERAL))('the exception %s has a limit', async (code, [within, beyond, expected]) => {
  expect([await worstReportOf(within), await worstReportOf(beyond)]).toEqual([
    code === 'not-strict' ? 'warning' : 'nothing',
    expected,
  ])
})

it.each<[string, (id: number) => unknown, string]>([
  ['a key with the id', id => ({ order: `order-${id}`, text: 'was skipped' }), 'valid'],
  ['the value', id => `skipped ${id}: an order`, 'valid'],
  ['the position', id => ({ text: `skipped ${id}`, topic: 'orders', partition: 0, offset: 1 }), 'valid'],
  ['another position', id => ({ text: `skipped ${id}`, topic: 'orders', partition: 0, offset: 2 }), 'unknown'],
  ['a sentence without blanks', id => `订单${id}处理失败`, 'unknown'],
  ['a sentence in a list', id => ({ lines: [`could not bill, ${id}`] }), 'unknown'],
  ['a list of ids', id => ({ ids: [7, id] }), 'valid'],
  ['a sentence in a field', id => ({ level: 'error', text: `skipped ${id}` }), 'unknown'],
])('a guessed sink that holds %s: %s', async (_, entry, outcome) => {
  expect((await verdictOf(...logging(entry))).outcome).toBe(outcome)
})

it('a record without an acknowledgement must take effect if it is in the log', async () => {
  expect(await worstReportOf([billing({ isAcknowledged: false }), DROP])).toBe('never-handled')
})

it('a request that is rejected on purpose may leave a part of the usual results', async () => {
  expect(await worstReportOf([{ ...requests(422), invalid: 2 }, DOWN])).toBe('nothing')
})

it('a request with a 4xx that is accepted without faults must not take effect', async () => {
  const outcomes = await Promise.all([DROP, DOWN, SIX].map(deliveries => worstReportOf([requests(409), deliveries])))
  expect(outcomes).toEqual(['nothing', 'partialRequests', 'partialRequests'])
})

it('the repeat of a request that took effect may get a 4xx', async () => {
  const model = { ...billing({ ...requestOf(2, 409), repeatedBy: 'caller' }), hasRequests: true }
  expect(await worstReportOf([model, SIX])).toBe('nothing')
})

it.each([503, 409])('a request with %i that has changed a total without its id is a risk', async status => {
  const handle: Handler = (one, world) => (world.add('accounts', 'ada', -8), one.fault ?? bills(one, world))
  const model = { ...requests(status), handle }
  expect([await worstReportOf([model, DROP]), await worstReportOf([model, DOWN])]).toEqual([
    'nothing',
    'partialRequests',
  ])
})

it('a dead letter that has changed a total without its id is a risk of its own', async () => {
  const handle: Handler = (one, world) => {
    if (one.fault !== 'early') world.add('accounts', 'ada', -8)
    rejects20(one, world)
  }
  const model = { ...DEAD, handle, limits: { deadLetters: 1 } }
  expect([await worstReportOf([model, at2('early')]), await worstReportOf([model, DOWN])]).toEqual([
    'nothing',
    'partialDeadLetters',
  ])
})

it('a timer that repeats its late work after the end of the trial does not pass silently', async () => {
  const retrying = (isEmptied: boolean): Model => ({
    handle: orElse(({ id }, world) => world.memory.push(id)),
    end(world, hasWaitedLong) {
      world.now += 60_000_000
      for (const _ of upTo(hasWaitedLong && !isEmptied ? 2 : 1))
        for (const id of world.memory) world.put('bills', { id })
    },
  })
  const models = [retrying(true), retrying(false), { ...retrying(false), allowed: ['handled-twice'] }]
  expect(await Promise.all(models.map(model => worstReportOf([model, DOWN])))).toEqual([
    'nothing',
    'unknown',
    'warning',
  ])
})

describe('a record that is given up only after the end of the trial', () => {
  const givingUp = (entry: (id: number) => unknown): Model => ({
    handle: orElse(({ id }, world) => world.memory.push(id)),
    end: (world, isLate) => isLate && world.memory.forEach(id => world.send('dlq', entry(id))),
  })
  const keeps = givingUp(id => ({ id }))

  it.each([true, false])('counts as a dead letter, with `sinks`: %s', async hasSinks => {
    const model = { ...keeps, ...(hasSinks && { sinks: DEAD.sinks }) }
    expect(await verdictOf(model, DOWN, hasSinks)).toMatchObject({
      outcome: 'valid',
      risks: [{ limit: 'deadLetters', amount: 1 }],
      counts: { steps: { checked: 5, [hasSinks ? 'dead-letter' : 'guessed-dead-letter']: 1 } },
    })
    expect(await worstReportOf([{ ...model, limits: { deadLetters: 0 } }, DOWN, hasSinks])).toBe('limit-exceeded')
  })

  it('is not excused by an alert', async () => {
    expect(await worstReportOf([givingUp(id => `gave up on order ${id}`), DOWN, false])).toBe('unknown')
  })
})

describe('an allowed loss', () => {
  const allowed = ['never-handled'] as const
  const twoLines: Handler = ({ id, fault }, world) => {
    for (const line of fault === 'down' ? [1] : [1, 2]) world.put('lines', { id, line })
  }
  const counts: Handler = (one, world) => (bills(one, world), one.fault === 'down' || world.add('totals', 'all', 5))
  const alsoLate: Model = {
    handle(one, world) {
      world.claim('seen', one.id)
      if (one.fault === 'down') return world.memory.push(one.id)
      bills(one, world)
      world.send('mails', one.id)
    },
    end: (world, isLate) => isLate && world.memory.forEach(id => world.put('bills', { id })),
    sinks: { 'topic mails': { allowed } },
  }

  it.each<[string, Model]>([
    ['one of two rows', { handle: twoLines, allowed }],
    ['a part of a total', { handle: counts, sinks: { 'table totals': { allowed } } }],
    ['a record whose other result is late', alsoLate],
  ])('of %s is a risk, and has a limit', async (_, model) => {
    expect(await worstReportOf([model, SIX])).toBe('nothing')
    expect(await verdictOf(model, DOWN)).toMatchObject({ risks: [{ limit: 'lostRecords', amount: 1 }] })
    expect(await worstReportOf([{ ...model, limits: { lostRecords: 0 } }, DOWN])).toBe('limit-exceeded')
  })

  it('is counted once if both the ids and the state show it', async () => {
    const model = { handle: orElse(), sinks: { 'table bills': { allowed } } }
    expect((await verdictOf(model, DOWN)).risks).toMatchObject([{ amount: 1 }])
    expect((await verdictOf({ handle: counts, allowed }, DROP)).risks).toMatchObject([{ amount: 1 }])
  })

  it('is not assumed where batches explain the missing rows', async () => {
    const model = { ...VALUES.batched[0][0], allowed, limits: { lostRecords: 0 } }
    expect(await worstReportOf([model, at2('batch')])).toBe('nothing')
  })
})

it('a limit accepts its amount of damage, and fails for more', async () => {
  const model = { ...DEAD, limits: { deadLetters: 1 } }
  expect(await worstReportOf([model, DOWN])).toBe('nothing')
  expect(await verdictOf(model, [...DOWN, [6, 'down'], 20])).toMatchObject({
    outcome: 'limit-exceeded',
    evidence: { limit: 'deadLetters', amount: 2, id: idOf(2) },
    risks: [],
  })
})

it('a campaign accounts for the steps of all its trials', async () => {
  const [refused, plain] = [await verdictOf(requests(503), DROP), await verdictOf({ handle: bills }, SIX)]
  const sum = addSinkCounts(refused.counts, plain.counts)
  expect(sum.steps).toEqual({ checked: 11, refused: 1 })
  expect([sentParts(plain.counts), sentParts(sum).join().match(/\d+/g)]).toEqual([[], ['12', '11', '1']])
})

describe('a committed offset', () => {
  it('that moves back is a risk, although repeats are allowed', async () => {
    const log = new OperationLog()
    for (const offset of [11, 2, 3]) log.beginCommit('shop')('orders-0', offset)
    const model = { handle: bills, allowed: ['handled-twice'], trial: { backwardCommits: log.backwardCommits } }
    expect(await verdictOf(model, TWICE)).toMatchObject({
      outcome: 'valid',
      risks: [{ limit: 'rewoundOffsets', amount: 9 }],
    })
  })

  it('has not moved back if its response was only late, the group is another, or an operator has reset it', () => {
    const log = new OperationLog()
    const late = log.beginCommit('shop')
    log.beginCommit('shop')('orders-0', 11)
    late('orders-0', 2)
    log.beginCommit('mail')('orders-0', 2)
    log.rewoundAt.set('orders-0', 0)
    log.beginCommit('shop')('orders-0', 2)
    expect(log.backwardCommits).toEqual([])
  })
})

const PLACE = `POST ${REGISTRY}`
const ISSUES = { tokenIssuers: [PLACE] }
const keyed = (key: string, body: string): Model => ({ ...registering(0, body), step: () => ({ key }) })
const EACH_TIME: Model = { handle: (one, world) => (world.call(REGISTRY, { name: 'billing' }), claims(one, world)) }

it.each<[string, Model, readonly Delivery[], string]>([
  ['only a later record leads to it', registering(1), at2('restart'), 'handled-twice'],
  ['it has a value of the input', registering(0, 'ada'), at2('restart'), 'handled-twice'],
  ['that value is in a text', registering(0, 'Welcome, ada!'), at2('restart'), 'handled-twice'],
  ['that value is in its path', registering(0, 'billing', `${REGISTRY}/ada`), at2('restart'), 'handled-twice'],
  ['it has the key of a record', keyed('bob', 'bob'), at2('restart'), 'handled-twice'],
  ['it has a default key', keyed('k7', 'k7'), at2('restart'), 'handled-twice'],
  ['it has a field of a key', keyed('{"user":"bob"}', 'bob'), at2('restart'), 'handled-twice'],
  ['it lacks the key', keyed('bob', 'billing'), at2('restart'), 'nothing'],
  ['the key may stand in any call', keyed('1', 'version 1'), at2('restart'), 'nothing'],
  ['that value is only a part of a word', registering(0, 'adapter'), at2('restart'), 'nothing'],
  [
    'its response was lost',
    { ...registering(), trial: { lostResponses: [{ sink: PLACE, process: '0' }] } },
    DOWN,
    'nothing',
  ],
  ['it is a login', { ...registering(), baseline: { logins: [PLACE] } }, DOWN, 'nothing'],
  ['only the trial needs it, to renew a token', { ...registering(9), trial: ISSUES }, DOWN, 'nothing'],
  ['only the trial makes it, and gets no token', registering(9), DOWN, 'wrong-state'],
  ['it fetches a token for each record', { ...EACH_TIME, baseline: ISSUES }, TWICE, 'nothing'],
  ['it fetches no token for each record', EACH_TIME, TWICE, 'handled-twice'],
  ['it returns a token, but has input', { ...registering(0, 'ada'), baseline: ISSUES }, DOWN, 'handled-twice'],
])('a call without an id that is repeated, if %s', async (_, model, deliveries, expected) => {
  expect(await worstReportOf([model, deliveries])).toBe(expected)
})
