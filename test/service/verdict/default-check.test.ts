import { describe, expect, it } from 'vitest'
import type { Operation } from '../../../src/history/operation.ts'
import { findUnhandled, type LeftTraces } from '../../../src/service/verdict/default-check.ts'
import { intermediateTopics } from '../../../src/service/verdict/left-traces.ts'
import { idsIn, type Trace } from '../../../src/service/traces.ts'

const sent = (id: number, type: 'ok' | 'info'): Operation[] => {
  const common = { index: 0, time: 0, process: 0, f: 'send' }
  return [
    { ...common, type: 'invoke', value: [['send', 'orders', id]] },
    type === 'ok'
      ? { ...common, type, value: [['send', 'orders-0', [id, id]]] }
      : { ...common, type, value: [['send', 'orders', id]] },
  ]
}

/** Three records were fed: 0 and 1 are acknowledged and in the log, 2 is not. */
function anomalies(traces: readonly Trace[], given: Partial<LeftTraces> = {}): string[] {
  const log = { 'orders-0': [0, 1].map(id => ({ offset: id, id, value: `${1_000_000 + id}` })) }
  const history = [...sent(0, 'ok'), ...sent(1, 'ok'), ...sent(2, 'info')]
  const fed = new Set(['orders'])
  const left: LeftTraces = { log, history, traces, fed, isKept: true, beginnings: new Map(), undeclared: [] }
  return [...findUnhandled({ ...left, ...given })].map(
    ({ anomaly, evidence }) => `${anomaly} ${(evidence as { readonly id: number }).id}`,
  )
}

const bill = (text: string): Trace => ({ place: 'table bills', text })
const mail = (text: string): Trace => ({ place: 'POST https://mail.example', text })

describe('the default check of services', () => {
  it('accepts a trace of each record, wherever it is', () => {
    expect(anomalies([bill('1000000 5 EUR'), mail('{"order":"o-1000001"}')])).toEqual([])
    expect(anomalies([bill('1000000'), bill('1000001'), mail('1000001')])).toEqual([])
  })

  it('takes a dead-letter topic as the end of a record only if its reader owes no side effect', () => {
    const feeds = [{ name: 'a.DLT', checked: false }, { name: 'b.DLT' }, { name: 'paid', checked: false }]
    const read = new Set(['a.DLT', 'b.DLT', 'c.DLT', 'paid'])
    expect([...intermediateTopics(feeds, read)]).toEqual(['b.DLT', 'c.DLT', 'paid'])
  })

  it('finds a record without a trace', () => {
    expect(anomalies([bill('1000000')])).toEqual(['never-handled 1000001'])
  })

  it('does not call records lost that still wait for a service that is stuck', () => {
    expect(anomalies([], { stuckAt: new Map([['orders-0', 1]]) })).toEqual(['never-handled 1000000'])
    expect(anomalies([], { stuckAt: new Map() })).toEqual([])
  })

  it('finds a record that is twice in one place, but not one that is twice in one row', () => {
    expect(anomalies([bill('1000000 {"id":1000000}'), bill('1000001'), bill('1000001')])).toEqual([
      'handled-twice 1000001',
    ])
  })

  it('finds a trace of a record that was never committed', () => {
    const traces = [bill('1000000'), bill('1000001'), bill('1000002')]
    expect(anomalies(traces)).toEqual(['handled-uncommitted 1000002'])
    expect(anomalies(traces, { isKept: false })).toEqual([])
  })

  it('does not miss a record that nobody acknowledged', () => {
    const log = { 'orders-0': [0, 1, 2].map(id => ({ offset: id, id, value: `${1_000_000 + id}` })) }
    expect(anomalies([bill('1000000'), bill('1000001')], { log })).toEqual([])
  })

  it('does not miss a record from before the services began to read, but one that they skipped later', () => {
    expect(anomalies([], { beginnings: new Map([['orders-0', 1]]) })).toEqual(['never-handled 1000001'])
    expect(anomalies([], { beginnings: new Map([['orders-0', 2]]) })).toEqual([])
  })

  it('does not miss a record whose bill lies before the first one that the next service read', () => {
    const orders = [0, 1].map(id => ({ offset: id, id, value: `${1_000_000 + id}` }))
    const log = { 'orders-0': orders, 'bills-0': [{ offset: 0, id: 'no id header', key: null, value: 'of 1000000' }] }
    const beginnings = new Map([
      ['orders-0', 0],
      ['bills-0', 1],
    ])
    expect(anomalies([bill('1000001')], { log, beginnings })).toEqual([])
  })

  it('takes no other numbers of seven digits for ids', () => {
    expect(anomalies([bill('1000000, ttl 1800000'), bill('1000001, ttl 1800000')])).toEqual([])
  })

  it('takes only whole numbers for ids', () => {
    expect([...idsIn('at 1766352000000, 1000001 and "1000002", not 11000003')]).toEqual([1_000_001, 1_000_002])
  })
})
