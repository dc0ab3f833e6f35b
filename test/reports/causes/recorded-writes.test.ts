/** Tests that causes take from the record of a run which writes have taken effect, where the trace cannot show it. */
import { describe, expect, it } from 'vitest'
import type { RecordedWrite } from '../../../reports/story/service/service-writes.ts'
import { A, B, crash, delivered, explain, ID, observe, read, sql, type Step } from './cause-traces.ts'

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
