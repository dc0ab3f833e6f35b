/** Tests each exception of the verdict with two model services: one needs it and passes, and one exceeds its limit. */
// @module-tag guard
import { expect, it } from 'vitest'
import type { StepExemption } from '../../../checkers/exemptions.ts'
import type { UncomparedReason } from '../../../checkers/sinks.ts'
import { EPOCH_MS } from '../../../src/base/time.ts'
import { sideEffectOfRow } from '../../../src/service/side-effects.ts'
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
import {
  BATCHING,
  billing,
  bills,
  billsOrElse,
  CHANGED,
  claims,
  DEAD,
  DOWN,
  DROP,
  faultAtRecord2,
  requests,
  SIX,
  TWICE,
} from './billing-services.ts'

type Trial = Parameters<typeof verdictOf>
type Pair = readonly [within: Trial, beyond: Trial, report: string]

const sameModel = (model: Model, within: readonly Delivery[], beyond: readonly Delivery[], report: string): Pair => [
  [model, within],
  [model, beyond],
  report,
]
const forwarding = (handle: Handler): Model => ({
  reads: ['work'],
  handle: (one, world) => (one.fault === 'down' || world.send('work', one.id), handle(one, world)),
})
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

const STEPS: Record<StepExemption, Pair> = {
  overtaking: [
    [MEMBERS, OVERTAKEN],
    [{ ...MEMBERS, step: () => ({ committedAt: 0 }) }, [0, 1, 2, [3, 'drop']]],
    'wrong-state',
  ],
  filtered: [[ignoring(false), [...upTo(5), 20]], [ignoring(true), [...SIX, 20]], 'never-handled'],
  'incomplete-entity': sameModel(CREDITS, [0, 1, 2, [3, 'drop'], 4, [5, 'drop']], DOWN, 'unknown'),
  'racing-steps': sameModel(RACING, [0, 1, 3, 2, 4, 5, 6, 7], [...upTo(8), 0], 'unknown'),
  unchecked: [
    [{ handle: (one, world) => one.n !== 2 && bills(one, world), step: n => n === 2 && { checks: 'repeats' } }, SIX],
    [billing({ checks: 'repeats' }), TWICE],
    'handled-twice',
  ],
  'not-stored': sameModel(billing({ record: undefined, isAcknowledged: false }), DROP, SIX, 'handled-uncommitted'),
  refused: sameModel(requests(503), DROP, DOWN, 'exceeds partialRequests'),
  'no-response': sameModel(requests(), DROP, DOWN, 'exceeds partialRequests'),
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
  'dead-letter': sameModel(DEAD, [...upTo(5), 20], DOWN, 'deadLetters'),
  'own-check': [
    [{ handle: bills, check: () => {}, defaultCheck: false }, DROP],
    [{ handle: bills, check: () => {} }, DROP],
    'never-handled',
  ],
  'allowed-loss': [
    [
      { handle: billsOrElse(), sinks: { 'table bills': { allowed: ['never-handled'] } }, limits: { lostRecords: 1 } },
      DOWN,
    ],
    [{ handle: bills, allowed: ['never-handled'] }, DROP],
    'lostRecords',
  ],
  late: sameModel(
    {
      handle: billsOrElse(({ id, fault }, world) => fault === 'down' && world.memory.push(id)),
      end: (world, isLate) => isLate && world.memory.forEach(id => world.put('bills', { id })),
    },
    DOWN,
    faultAtRecord2('forgets'),
    'never-handled',
  ),
  'without-id': sameModel({ handle: (_, world) => world.add('totals', 'all', 5) }, SIX, DROP, 'wrong-state'),
  'not-expected': sameModel(
    {
      handle: (one, world) => billsOrElse()(one.n === 20 ? { ...one, fault: 'filter' } : one, world),
      sinks: { 'table bills': { optional: true } },
    },
    [...upTo(5), 20],
    [...DOWN, 20],
    'never-handled',
  ),
  'allowed-repeat': sameModel(
    { handle: bills, allowed: ['handled-twice'] },
    [...SIX, ...Array(10).fill(2)],
    [...SIX, ...Array(11).fill(2)],
    'copies',
  ),
  'equal-copy': sameModel(
    {
      handle: ({ id, fault }, world) => world.send('bills', { id, event: fault ?? 'first' }),
      sinks: { 'topic bills': { delivery: 'at-least-once' } },
    },
    TWICE,
    CHANGED,
    'handled-twice',
  ),
  'intermediate-repeat': [[forwarding(claims), TWICE], [forwarding(bills), TWICE], 'handled-twice'],
  'idempotent-repeat': sameModel(
    { handle: ({ id, fault }, world) => world.call('http://pay.test/', id, { 'idempotency-key': `${id}${fault}` }) },
    TWICE,
    CHANGED,
    'handled-twice',
  ),
}

it.each(Object.entries(STEPS))(
  'the exception %s passes and counts its steps, and does not excuse a service beyond its limit',
  async (code, pair) => {
    const { outcome, risks, counts } = await verdictOf(...pair[0])
    const steps = COUNTS[code] ?? { checked: 5, [code]: 1 }
    expect([outcome, risks, counts.steps]).toEqual(['valid', [], steps])
    expect(await worstReportOf(pair[1])).toBe(pair[2])
  },
)

const jobs = (row: (...given: Parameters<Handler>) => Record<string, string | number | null>): Model => ({
  handle: (one, world) => world.put('jobs', { key: one.id, ...row(one, world) }),
})
const numbered = (keyOf: (...given: Parameters<Handler>) => number): Trial => [
  { numbered: ['table prices'], handle: (one, world) => world.put('prices', { key: keyOf(one, world), id: one.id }) },
  DOWN,
]
const inOwnFiles = SIX.map(n => ({ ...sideEffectOfRow('table bills', { id: idOf(n) }), host: `client-${n % 2}` }))

const VALUES: Record<UncomparedReason, Pair> = {
  varies: sameModel(
    jobs(({ fault }, world) => ({ uuid: fault ? null : world.random() })),
    SIX,
    DOWN,
    'wrong-state',
  ),
  ignored: sameModel(
    {
      ...jobs(({ fault }) => ({ error: fault ?? '', tax: fault === 'down' ? 0 : 19 })),
      sinks: { 'table jobs': { ignore: ['error'] } },
    },
    faultAtRecord2('retry'),
    DOWN,
    'wrong-state',
  ),
  generated: [
    numbered(({ fault }, world) => (fault && world.memory.push(0), world.memory.push(0))),
    numbered(({ n, fault }) => (fault === undefined ? 5_000 + n : n)),
    'wrong-state',
  ],
  batched: sameModel(BATCHING, faultAtRecord2('batch'), [0, [1, 'batch'], 2, [3, 'drop'], 4], 'wrong-state'),
  idle: sameModel(
    { handle: bills, start: world => world.send('starts', 'up') },
    faultAtRecord2('restart'),
    DROP,
    'never-handled',
  ),
  intermediate: sameModel(forwarding(claims), TWICE, DOWN, 'never-handled'),
  'per-instance': sameModel({ handle: bills, trial: { state: inOwnFiles } }, SIX, TWICE, 'handled-twice'),
}

it.each(Object.entries(VALUES))(
  'a value that is not compared because it is %s is listed, and other damage is still reported',
  async (code, pair) => {
    const { outcome, counts } = await verdictOf(...pair[0])
    const reasons = counts.state!.flatMap(sink => [sink, ...sink.uncompared]).map(({ reason }) => reason)
    expect([outcome, reasons]).toEqual(['valid', expect.arrayContaining([code])])
    expect(await worstReportOf(pair[1])).toBe(pair[2])
  },
)

const taxed = jobs(({ fault }) => ({ tax: fault ? 0 : 19 }))
const HOUR_MS = 3_600_000
const subscribed = { trial: { subscribedTopics: ['orders', 'work'] } }

/** These cases concern whole sinks. cached-topics.test.ts has the limits for the cache of Kafka Streams. */
const GENERAL: Record<string, Pair> = {
  bookkeeping: sameModel(
    {
      handle: (one, world) => (world.put('log', { id: one.id }), one.fault ?? claims(one, world)),
      sinks: { 'table log': { role: 'bookkeeping' } },
    },
    TWICE,
    DOWN,
    'never-handled',
  ),
  'allowed-state': sameModel(
    { ...taxed, sinks: { 'table jobs': { allowed: ['wrong-state'] } } },
    DOWN,
    DROP,
    'never-handled',
  ),
  'other-order': sameModel(
    { handle: ({ id }, world) => world.put('latest', { key: 1, id }) },
    [...SIX, 4],
    TWICE,
    'wrong-state',
  ),
  'clock-time': sameModel(
    {
      ...jobs(({ fault = 0 }, { now }) => ({ at: EPOCH_MS + Math.floor(now / 1000) + Number(fault) * HOUR_MS })),
    },
    faultAtRecord2('0.01'),
    faultAtRecord2('0.2'),
    'exceeds shiftedTimes',
  ),
  'unfed-topic': [
    [{ ...forwarding(bills), ...subscribed }, SIX],
    [{ handle: bills, ...subscribed }, SIX],
    'not checked',
  ],
}

it.each(Object.entries(GENERAL))(
  'the exception %s passes a correct service, and does not excuse one beyond its limit',
  async (_, [within, beyond, expected]) => {
    expect([await worstReportOf(within), await worstReportOf(beyond)]).toEqual(['nothing', expected])
  },
)
