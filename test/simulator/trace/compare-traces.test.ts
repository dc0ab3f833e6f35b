/** Tests that traces are compared to the last field, and that the field is named. */
import { describe, expect, it } from 'vitest'
import { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import { differenceOf, firstDifferentEvent } from '../../../src/simulator/trace/compare-traces.ts'
import { request } from '../kernel/world.ts'

function trace(...bodies: readonly object[]): ColumnarTrace {
  const sent = new ColumnarTrace()
  bodies.forEach((body, id) => {
    const frame = { ...request('x'), body }
    sent.frame('sent', id, { id, connection: 1, from: 'client-1', to: 'broker-1', frame, size: 9 })
  })
  return sent
}

describe('two traces', () => {
  const LONG = 'x'.repeat(1_000)

  it('differ at the first event with another field, however late in its body', () => {
    const a = trace({ n: 1 }, { LONG, list: [{ n: 1 }] })
    const b = trace({ n: 1 }, { LONG, list: [{ n: 2 }] })
    expect(firstDifferentEvent(a, b)).toBe(1)
    expect(differenceOf(a.at(1), b.at(1))).toEqual({ field: 'frame.body.list.0.n', left: 1, right: 2 })
  })

  it('differ in bytes, and in fields that only one of them has', () => {
    const bytes = trace({ v: Uint8Array.of(1, 2) })
    const others = trace({ v: Uint8Array.of(1, 3) })
    expect(firstDifferentEvent(bytes, others)).toBe(0)
    expect(firstDifferentEvent(bytes, trace({ v: Uint8Array.of(1, 2) }))).toBeUndefined()
    expect(differenceOf(trace({}).at(0), trace({ more: 1 }).at(0))).toMatchObject({
      field: 'frame.body.more',
      right: 1,
    })
  })

  it('differ where the shorter one ends', () => {
    expect(firstDifferentEvent(trace({}, {}), trace({}))).toBe(1)
    expect(firstDifferentEvent(trace({}, {}), trace({}, {}))).toBeUndefined()
  })
})
