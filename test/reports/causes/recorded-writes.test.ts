/** Tests that causes take from the record of a run which writes have taken effect, where the trace cannot show it. */
import { describe, expect, it } from 'vitest'
import type { RecordedWrite } from '../../../reports/story/service/recorded-writes.ts'
import { attemptLog, tookEffect } from '../../../reports/story/service/attempt-log.ts'
import {
  A,
  B,
  crash,
  delivered,
  explain,
  ID,
  missing,
  observe,
  read,
  request,
  runOf,
  SECOND,
  send,
  sql,
  type Step,
} from './cause-traces.ts'

const ids = new Set([ID])

/** A step that is run with the record, to which it may add writes. */
type RecordingStep = (...all: [...Parameters<Step>, writes: RecordedWrite[]]) => unknown
type Statement = Extract<RecordedWrite, { kind: 'statement' }>

function recording(steps: readonly RecordingStep[], writes: RecordedWrite[] = []) {
  return {
    writes,
    steps: steps.map(
      (step): Step =>
        (trace, time) =>
          step(trace, time, writes),
    ),
  }
}

function codesOf(finding: Parameters<typeof explain>[0], given: readonly RecordingStep[], drained?: RecordedWrite[]) {
  const { steps, writes } = recording(given, drained)
  return explain(finding, steps, { writes }).causes.map(({ code }) => code)
}

const causesOf = (place: string, steps: readonly RecordingStep[], drained?: RecordedWrite[]) =>
  codesOf({ anomaly: 'handled-twice', evidence: { id: ID, place, copies: 2 } }, steps, drained)

function attemptsOf(given: readonly RecordingStep[]) {
  const { steps, writes } = recording(given)
  return attemptLog({ ...runOf(steps), writes }).attempts
}

/** The database runs a statement now. */
const ran =
  (more: Partial<Statement> = {}): RecordingStep =>
  ({ trace }, _time, writes) =>
    writes.push({ kind: 'statement', ids, sink: 'table bills', fate: 'kept', row: trace.length - 1, ...more })
/** The host accepts the latest call. */
const accepted: RecordingStep = ({ trace }, _time, writes) => writes.push({ kind: 'call', ids, row: trace.length - 1 })
const twice = (first: RecordingStep[], second: RecordingStep[]) => [
  ...delivered,
  ...first,
  ...crash,
  read(0, B),
  ...second,
]
const INSERT = `INSERT INTO bills VALUES (${ID})`

describe('a statement without a response', () => {
  const again = [sql(INSERT, 'INSERT 0 1', B), ran()]

  it('is the first of two writes only if the database has committed it', () => {
    expect(causesOf('table bills', twice([sql(INSERT, null), ran()], again))).toEqual(['never-commits'])
    expect(causesOf('table bills', twice([sql(INSERT, null)], [...again, ran()]))).toEqual([])
  })

  it('is said to have taken effect before its retry only if the record has it', () => {
    const retry = [sql(INSERT, 'INSERT 0 1'), ran()]
    expect(causesOf('table bills', [...delivered, sql(INSERT, null), ran(), ...retry])).toEqual(['retried-write'])
    expect(causesOf('table bills', twice([sql(INSERT, null), ...retry], again))).toEqual(['never-commits'])
  })

  it('is counted by the record if it has no id', () => {
    const add = (result: string | null, host = A) => sql('UPDATE totals SET n = n + 5 WHERE account = 7', result, host)
    const added = ran({ sink: 'table totals', ids: new Set() })
    const evidence = {
      place: 'table totals',
      difference: 'changed',
      drift: 'surplus',
      row: { account: '7' },
      values: [{ column: 'n', expected: '5', actual: '10' }],
      writers: [{ id: ID, deliveries: 2 }],
      diff: [],
    }
    const codesAfter = (...first: RecordingStep[]) =>
      codesOf({ anomaly: 'wrong-state', evidence }, twice(first, [add('UPDATE 1', B), added]))
    expect([codesAfter(add(null), added), codesAfter(add(null))]).toEqual([['applied-twice'], []])
  })

  it('is the first half of a request if the database has committed it', () => {
    const steps = [request(ID), sql(INSERT, null), ran(), ...crash]
    expect(codesOf(missing('topic mails'), steps)).toEqual(['dual-write'])
  })
})

describe('statements that are in progress together', () => {
  const sent = (id: number, link: number): Step =>
    observe({ kind: 'service-queried', id, connection: link, link, sql: 'UPDATE bills SET n = n + 1', source: null })
  const confirmed = (id: number): Step =>
    observe({ kind: 'service-query-ended', id, result: 'UPDATE 1', error: null, isOpen: false, source: null })
  const effectsOf = (...steps: RecordingStep[]) => attemptsOf(steps).map(({ effect }) => effect)

  it('are told apart by their connections', () => {
    expect(effectsOf(sent(1, 1), sent(2, 2), ran({ link: 1 }))).toEqual(['unknown', 'none'])
    expect(effectsOf(sent(1, 1), sent(2, 2), ran({ link: 2 }))).toEqual(['none', 'unknown'])
  })

  it('run in their order on one connection', () => {
    const steps = [sent(1, 1), sent(2, 1), sent(3, 1), ran({ link: 1, fate: 'unchanged' }), ran({ link: 1 })]
    expect(effectsOf(...steps)).toEqual(['none', 'unknown', 'none'])
  })

  it('have no effect if they are confirmed, but not committed', () => {
    expect(effectsOf(sent(1, 1), ran({ link: 1 }), confirmed(1), sent(2, 1), confirmed(2))).toEqual(['done', 'none'])
  })
})

describe('the commands of a Redis transaction whose responses are missing', () => {
  const COMMANDS = [
    ['MULTI', null],
    ['SET a 1', 'key a'],
    ['INCR b', 'key b'],
    ['EXEC', null],
  ] as const
  const sent = COMMANDS.map(([sql, place], id) =>
    observe({ kind: 'service-queried', id, connection: 1, link: 1, sql, place, source: null }),
  )
  const queued = (id: number): Step =>
    observe({ kind: 'service-query-ended', id, result: 'QUEUED', error: null, isOpen: true, source: null })
  const executed: RecordingStep = (...all) => ['key a', 'key b'].map(sink => ran({ link: 1, sink })(...all))

  it.each([0, 1, 2])('have taken effect if the record has them, after %i responses', responses => {
    const attempts = attemptsOf([...sent, ...[0, 1].slice(0, responses).map(queued), executed])
    const writes = attempts.filter(({ isWrite }) => isWrite)
    expect(writes.map(tookEffect)).toEqual([true, true])
    for (const { outcome } of writes) expect(outcome).toContain('no response')
  })
})

it('attributes a write to the inputs that the verdict has found', () => {
  const both = [send(0, { id: ID }), send(1, { id: SECOND }), read(1), sql('UPDATE bills SET n = n + 1', 'UPDATE 1')]
  const inputsWith = (origin: Statement['origin']) =>
    attemptsOf([...both, ran({ origin })])[0]!.deliveries.map(({ input }) => Number(input.id))
  expect(inputsWith(undefined)).toEqual([ID, SECOND])
  expect(inputsWith({ by: 'id', inputs: [SECOND] })).toEqual([SECOND])
  expect(inputsWith({ by: 'nothing', inputs: [] })).toEqual([])
})

describe('a call that a fault has hit', () => {
  const url = 'https://bank/pay'
  const sink = `POST ${url}`
  const call = (status: number | null, host = A): Step =>
    observe({ kind: 'service-called', method: 'POST', url, body: `${ID}`, status, source: null }, host)
  const hit = (error: 'no-response' | 'reset-after'): Step =>
    observe({ kind: 'dependency-failed', client: A, operation: 'call', subject: sink, ids: [ID], error })
  const again = [call(200, B), accepted]

  it('is not said to have taken effect if it has not arrived', () => {
    const first = [hit('no-response'), call(null), call(200), accepted]
    expect(causesOf(sink, twice(first, again))).toEqual(['never-commits'])
  })

  it('counts if its host has accepted it', () => {
    expect(causesOf(sink, twice([hit('reset-after'), call(200), accepted], again))).toEqual(['never-commits'])
  })
})

it('does not deny the effect of a send whose transaction has committed without a response', () => {
  const begin = {
    kind: 'client-transaction',
    phase: 'begin',
    transactionalId: 't',
    producerId: 1,
    producerEpoch: 0,
  } as const
  const bill: Step = (trace, time) => trace.bill(time, A, 0, `${ID}`).confirm(time + 2_000, A, 0)
  const effectWith = (writes: readonly RecordedWrite[]) =>
    attemptLog({ ...runOf([...delivered, observe(begin), bill, ...crash]), writes }).attempts[0]!.effect
  expect(effectWith([])).toBe('none')
  expect(effectWith([{ kind: 'send', ids, partition: 'bills-0', offset: 0 }])).toBe('unknown')
})

it('finds the sends whose id only the record shows', () => {
  const bill =
    (host: string, offset: number): Step =>
    (trace, time) =>
      trace.bill(time, host, offset, 'binary').confirm(time + 2_000, host, offset)
  const steps = twice([bill(A, 0)], [bill(B, 1)])
  const drained = (offset: number): RecordedWrite => ({ kind: 'send', ids, partition: 'bills-0', offset })
  expect(causesOf('topic bills', steps, [0, 1].map(drained))).toEqual(['never-commits'])
  expect(causesOf('topic bills', steps, [0, 2].map(drained))).toEqual([])
})

it('finds the calls whose id only the record shows', () => {
  const call = { kind: 'service-called', method: 'POST', url: 'https://bank/pay', body: 'gzip', source: null } as const
  const sink = 'POST https://bank/pay'
  expect(causesOf(sink, twice([observe(call), accepted], [observe(call, B), accepted]))).toEqual(['never-commits'])
  expect(causesOf(sink, twice([observe(call), accepted], [observe(call, B)]))).toEqual([])
})
