/** Tests that causes take from the record of a run which writes have taken effect, where the trace cannot show it. */
import { describe, expect, it } from 'vitest'
import type { RecordedWrite } from '../../../reports/story/service/service-writes.ts'
import { attemptLog } from '../../../reports/story/service/attempt-log.ts'
import { A, B, crash, delivered, explain, ID, observe, read, runOf, sql, type Step } from './cause-traces.ts'

const ids = new Set([ID])

function causesOf(place: string, steps: readonly Step[], writes: readonly RecordedWrite[]): string[] {
  const finding = { anomaly: 'handled-twice', evidence: { id: ID, place, copies: 2 } }
  return explain(finding, steps, { writes }).causes.map(({ code }) => code)
}

/** The two attempts begin at 30 ms and at 70 ms. */
const twice = (first: Step, second: Step): Step[] => [...delivered, first, ...crash, read(0, B), second]

describe('a statement without a response', () => {
  const INSERT = `INSERT INTO bills VALUES (${ID})`
  const steps = twice(sql(INSERT, null), sql(INSERT, 'INSERT 0 1', B))
  const committed = (time: number): RecordedWrite => ({ kind: 'statement', ids, sink: 'table bills', time })

  it('is the first of two writes if the database has committed it', () => {
    expect(causesOf('table bills', steps, [committed(30_500), committed(70_500)])).toEqual(['never-commits'])
  })

  it('does not take the commits of a confirmed statement', () => {
    expect(causesOf('table bills', steps, [committed(70_500), committed(70_500)])).toEqual([])
  })

  it('has made a write that was committed after the response to its repetition', () => {
    expect(causesOf('table bills', steps, [committed(70_500), committed(90_000)])).toEqual(['never-commits'])
  })

  it('is not said to have taken effect if the confirmed statements explain all commits', () => {
    const retried = [...delivered, sql(INSERT, null), sql(INSERT, 'INSERT 0 1')]
    expect(causesOf('table bills', retried, [30_500, 40_500].map(committed))).toEqual(['retried-write'])
    const again = [...retried, ...crash, read(0, B), sql(INSERT, 'INSERT 0 1', B)]
    expect(causesOf('table bills', again, [40_500, 80_500].map(committed))).toEqual(['never-commits'])
  })
})

describe('a call that a fault has hit', () => {
  const url = 'https://bank/pay'
  const sink = `POST ${url}`
  const call = (status: number | null, host = A): Step =>
    observe({ kind: 'service-called', method: 'POST', url, body: `${ID}`, status, source: null }, host)
  const hit = (error: 'no-response' | 'reset-after'): Step =>
    observe({ kind: 'dependency-failed', client: A, operation: 'call', subject: sink, ids: [ID], error })
  const accepted = (host: string, time: number): RecordedWrite => ({ kind: 'call', ids, process: `${host} 0`, time })
  const again = [...crash, read(0, B), call(200, B)]

  it('is not said to have taken effect if it has not arrived', () => {
    const steps = [...delivered, hit('no-response'), call(null), call(200), ...again]
    expect(causesOf(sink, steps, [accepted(A, 50_000), accepted(B, 90_000)])).toEqual(['never-commits'])
  })

  it('counts if its host has accepted it, although the clock of the record has drifted', () => {
    const steps = [...delivered, hit('reset-after'), call(200), ...again]
    expect(causesOf(sink, steps, [accepted(A, 40_400), accepted(B, 80_800)])).toEqual(['never-commits'])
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
  const steps = twice(bill(A, 0), bill(B, 1))
  const drained = (offset: number): RecordedWrite => ({ kind: 'send', ids, partition: 'bills-0', offset })
  expect(causesOf('topic bills', steps, [0, 1].map(drained))).toEqual(['never-commits'])
  expect(causesOf('topic bills', steps, [0, 2].map(drained))).toEqual([])
})

it('finds the calls whose id only the record shows', () => {
  const call = { kind: 'service-called', method: 'POST', url: 'https://bank/pay', body: 'gzip', source: null } as const
  const steps = twice(observe(call), observe(call, B))
  const accepted = (host: string, time: number): RecordedWrite => ({ kind: 'call', ids, process: `${host} 0`, time })
  const sink = 'POST https://bank/pay'
  expect(causesOf(sink, steps, [accepted(A, 30_000), accepted(B, 70_000)])).toEqual(['never-commits'])
  expect(causesOf(sink, steps, [accepted(A, 30_000), accepted(A, 70_000)])).toEqual([])
})
