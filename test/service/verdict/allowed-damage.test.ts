/** Tests the risks and limits for damage that is no violation by itself, such as dead letters and allowed losses. */
import { describe, expect, it } from 'vitest'
import { OperationLog } from '../../../src/service/hosting/operation-log.ts'
import { addSinkCounts, sentParts } from '../../../src/trial/users/sink-counts.ts'
import { type Handler, idOf, type Model, requestOf, worstReportOf, upTo, verdictOf } from './model-service.ts'
import {
  BATCHING,
  billing,
  bills,
  billsOrElse,
  DEAD,
  DOWN,
  DROP,
  faultAtRecord2,
  rejects20,
  requests,
  SIX,
  TWICE,
} from './billing-services.ts'

it('a record without an acknowledgement must take effect if it is in the log', async () => {
  expect(await worstReportOf([billing({ isAcknowledged: false }), DROP])).toBe('never-handled')
})

it('a request that is rejected on purpose may leave a part of the usual results', async () => {
  expect(await worstReportOf([{ ...requests(422), invalid: 2, refusals: { orders: [422] } }, DOWN])).toBe('nothing')
})

it('a request with a 4xx that is accepted without faults must not take effect', async () => {
  const outcomes = await Promise.all([DROP, DOWN, SIX].map(deliveries => worstReportOf([requests(409), deliveries])))
  expect(outcomes).toEqual(['nothing', 'exceeds partialRequests', 'exceeds partialRequests'])
})

it('the repeat of a request that took effect may get a 4xx', async () => {
  const model = { ...billing({ ...requestOf(2, 409), repeatedBy: 'caller' }), hasRequests: true }
  expect(await worstReportOf([model, SIX])).toBe('nothing')
})

it.each([503, 409])('a request with %i that has changed a total without its id fails', async status => {
  const handle: Handler = (one, world) => (world.add('accounts', 'ada', -8), one.fault ?? bills(one, world))
  const model = { ...requests(status), handle }
  expect([await worstReportOf([model, DROP]), await worstReportOf([model, DOWN])]).toEqual([
    'nothing',
    'exceeds partialRequests',
  ])
})

it('a dead letter that has changed a total without its id fails', async () => {
  const handle: Handler = (one, world) => {
    if (one.fault !== 'early') world.add('accounts', 'ada', -8)
    rejects20(one, world)
  }
  const model = { ...DEAD, handle, limits: { deadLetters: 1 } }
  expect([await worstReportOf([model, faultAtRecord2('early')]), await worstReportOf([model, DOWN])]).toEqual([
    'nothing',
    'exceeds partialDeadLetters',
  ])
  expect(await worstReportOf([{ ...model, limits: { deadLetters: 1, partialDeadLetters: Infinity } }, DOWN])).toBe(
    'nothing',
  )
})

it('a surplus that equals a dead letter is not blamed on it, because a repeat looks the same', async () => {
  const handle: Handler = (one, world) => (one.fault ? world.send('dlq', one.id) : world.add('totals', 'views', 1))
  const { findings } = await verdictOf({ ...DEAD, handle }, [...DOWN, 4])
  expect(findings).toMatchObject([{ title: expect.stringContaining('or another took effect twice'), records: [] }])
  expect(findings[0]!.title).not.toContain(String(idOf(2)))
})

it.each<[string, Handler]>([
  ['its row, but not its total', (one, world) => (bills(one, world), one.fault ?? world.add('totals', 'all', 1))],
  [
    'one of its two totals',
    (one, world) => (world.add('stock', 'all', -1), one.fault ?? world.add('totals', 'all', 1)),
  ],
])('a failed request may not have %s', async (_, handle) => {
  const model = { ...requests(503), handle }
  const reports = await Promise.all([DROP, SIX, DOWN].map(deliveries => worstReportOf([model, deliveries])))
  expect(reports).toEqual(['nothing', 'nothing', 'exceeds partialRequests'])
})

it('a timer that repeats its late work after the end of the trial gives a warning or an unknown verdict', async () => {
  const retrying = (isEmptied: boolean): Model => ({
    handle: billsOrElse(({ id }, world) => world.memory.push(id)),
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

describe('a record that the service gives up only after the end of the trial', () => {
  const givingUp = (entry: (id: number) => unknown): Model => ({
    handle: billsOrElse(({ id }, world) => world.memory.push(id)),
    end: (world, isLate) => isLate && world.memory.forEach(id => world.send('dlq', entry(id))),
  })
  const keeps = givingUp(id => ({ id }))

  it('counts as a dead letter', async () => {
    const model = { ...keeps, sinks: DEAD.sinks }
    expect(await verdictOf(model, DOWN)).toMatchObject({
      outcome: 'valid',
      risks: [{ limit: 'deadLetters', amount: 1 }],
      counts: { steps: { checked: 5, 'dead-letter': 1 } },
    })
    expect(await worstReportOf([{ ...model, limits: { deadLetters: 0 } }, DOWN])).toBe('exceeds deadLetters')
  })

  it('is not excused by an alert', async () => {
    expect(await worstReportOf([givingUp(id => `gave up on order ${id}`), DOWN])).toBe('never-handled')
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
  ])('of %s is a risk, and fails beyond `limits.lostRecords`', async (_, model) => {
    expect(await worstReportOf([model, SIX])).toBe('nothing')
    expect(await verdictOf(model, DOWN)).toMatchObject({ risks: [{ limit: 'lostRecords', amount: 1 }] })
    expect(await worstReportOf([{ ...model, limits: { lostRecords: 0 } }, DOWN])).toBe('exceeds lostRecords')
  })

  it('is counted once if both the ids and the state show it', async () => {
    const model = { handle: billsOrElse(), sinks: { 'table bills': { allowed } } }
    expect((await verdictOf(model, DOWN)).risks).toMatchObject([{ amount: 1 }])
    expect((await verdictOf({ handle: counts, allowed }, DROP)).risks).toMatchObject([{ amount: 1 }])
  })

  it('is not assumed where batches explain the missing rows', async () => {
    const model = { ...BATCHING, allowed, limits: { lostRecords: 0 } }
    expect(await worstReportOf([model, faultAtRecord2('batch')])).toBe('nothing')
  })
})

it('`limits.deadLetters` accepts that many dead letters, and fails for more', async () => {
  const model = { ...DEAD, limits: { deadLetters: 1 } }
  expect(await worstReportOf([model, DOWN])).toBe('nothing')
  expect(await verdictOf(model, [...DOWN, [6, 'down'], 20])).toMatchObject({
    outcome: 'limit-exceeded',
    evidence: { limit: 'deadLetters', amount: 2, id: idOf(2) },
    risks: [],
  })
})

it('the step counts of a campaign are the sums of those of its trials', async () => {
  const refused = await verdictOf(requests(503), DROP)
  const plain = await verdictOf({ handle: bills }, SIX)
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
      risks: [
        { limit: 'rewoundOffsets', amount: 9, rewind: { group: 'shop', partition: 'orders-0', from: 11, to: 2 } },
      ],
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
