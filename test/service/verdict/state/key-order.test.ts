/** Tests the check of the order within a key, with side effects that the tests provide directly. */
import { expect, it } from 'vitest'
import type { Operation } from '../../../../src/history/operation.ts'
import type { WithFeeds } from '../../../../src/service/definition/feeds/options.ts'
import { ServiceFiles } from '../../../../src/service/hosting/service-files.ts'
import type { SideEffect } from '../../../../src/service/side-effects.ts'
import { checkKeyOrder } from '../../../../src/service/verdict/order/key-order.ts'
import type { DrainedLog } from '../../../../workloads/user/scripts/finished-trial.ts'
import { newServiceState, serviceRecordOf } from '../../records.ts'

/**
 * Returns the offsets of each overtaken record and of the one that overtook it. Only the records 1 to 3 share a key.
 */
function reordered(effects: readonly SideEffect[], upserts: readonly number[] = []) {
  return orderOf(effects, upserts).findings.map(({ records: both }) => both!.map(record => record!.offset))
}

function orderOf(
  effects: readonly SideEffect[],
  upserts: readonly number[],
  fields: object = { ordered: true },
  conditions = {},
) {
  const runState = newServiceState()
  const records = {
    'steps-0': [1, 2, 3, 4].map(id => ({ id, offset: id, key: id < 4 ? 'a' : 'b' })),
    'other-0': [5, 6].map(id => ({ id, offset: id, key: `key ${id}` })),
  }
  runState.drainedLog = { records } as unknown as DrainedLog
  runState.sideEffects = [...effects]
  for (const id of upserts)
    runState.rowWrites.committed.push({
      table: 'parcels',
      ids: new Set([1_000_000 + id]),
      transactionIds: new Set([1_000_000 + id]),
      hasChanged: true,
      overwrites: true,
      time: 0,
    })
  return checkKeyOrder({ feeds: [{ name: 'steps' }], ...fields }, serviceRecordOf(runState, { facts: { conditions } }))
}

const calls = (...ids: number[]): SideEffect[] => ids.map(id => ({ sink: 'POST http://a', text: `100000${id}` }))
const sent = (id: number, partition: number): SideEffect => ({
  sink: 'topic out',
  name: `out-${partition} at offset 0`,
  text: `100000${id}`,
})
const row = (id: number): SideEffect => ({ sink: 'table parcels', text: `100000${id}`, row: {} })

it('the order check passes a redelivery and an earlier record of another key, but reports a swap', () => {
  expect(reordered(calls(4, 1, 2, 3, 2, 3))).toEqual([])
  expect(reordered(calls(1, 3, 2, 3))).toEqual([[2, 3]])
})

it('the order check compares output records only within one partition', () => {
  expect(reordered([sent(2, 0), sent(1, 1)])).toEqual([])
  expect(reordered([sent(2, 0), sent(1, 0)])).toEqual([[1, 2]])
  expect(reordered([sent(2, 0), sent(1, 0), sent(1, 1)])).toEqual([])
})

it('the order check compares lines only within one file, and not the whole files of real processes', () => {
  const left = (...given: readonly (readonly [name: string, text: string])[]) => {
    const files = new ServiceFiles()
    for (const [name, text] of given) files.left({ name, sink: 'file *', isListed: true, base64: btoa(text) }, 0)
    return reordered(files.effects('listed'))
  }
  expect(left(['ledger', '1000002 a\n1000001 a'])).toEqual([[1, 2]])
  expect(left(['ledger', '1000001 a\n1000003 a'], ['ledger', '1000002 a'])).toEqual([])
  expect(left(['1000002', 'a'], ['1000001', 'a'])).toEqual([])
})

it.each([
  [{}, 'a', 0, [{ limit: 'ordered', amount: 1 }]],
  [{ ordered: true }, 'a', 1, []],
  [{ ordered: ['other'], feeds: [{ name: 'steps' }, { name: 'other' }] }, 'a', 0, [{ ordered: ['other', 'steps'] }]],
  [{ conditions: { ordered: false } }, 'a', 0, []],
  [{}, undefined, 0, []],
])(
  'a reordering under %j with the output key %s gives %i failures, and the expected risks',
  (fields, key, failures, risks) => {
    const position = { partition: 'out-0', offset: 0 }
    const outputs = [2, 1].map(id => ({ ...sent(id, 0), position, fields: { key: key ?? String(id) } }))
    const order = orderOf(outputs, [], fields)
    expect([order.findings.length, order.risks]).toMatchObject([failures, risks])
  },
)

const output = (id: number, key: string | null): SideEffect => ({
  ...sent(id, 0),
  position: { partition: 'out-0', offset: 0 },
  fields: { key },
})

it.each<[string, (ids: number[]) => [SideEffect[], number[]]]>([
  ['POST http://a', ids => [calls(...ids), []]],
  ['table parcels', ids => [ids.map(row), ids]],
  ['topic out', ids => [ids.map(id => output(id, null)), []]],
])('the order check compares results in %s even if they do not contain the key', (sink, resultsOf) => {
  const wrong = resultsOf([3, 1, 2])
  const right = resultsOf([4, 1, 2, 3, 2])
  expect(orderOf(...wrong, {})).toMatchObject({ findings: [], risks: [{ limit: 'ordered', amount: 2 }] })
  expect(orderOf(...wrong, {}, { ordered: 1 }).findings).toHaveLength(2)
  expect(orderOf(...right, {})).toMatchObject({ findings: [], risks: [], pairsBySink: { [sink]: 2 } })
})

it('the order check counts no pair for lookups, or for outputs with different keys', () => {
  const feeds = [{ name: 'steps' }, { name: 'other' }]
  const lookups = ['1000005 1000002', '1000006 1000001'].map(text => ({ sink: 'POST http://b', text }))
  const order = orderOf([...lookups, output(2, 'x'), output(1, 'y'), ...calls(1, 4)], [], { feeds })
  expect([order.risks, order.pairsBySink]).toEqual([[], { 'POST http://a': 0, 'POST http://b': 0, 'topic out': 0 }])
})

it('the order check reports an upsert that leaves an older record in the row', () => {
  expect(reordered([row(3)], [1, 2, 3, 2, 3])).toEqual([])
  expect(reordered([row(2)], [1, 2, 3, 2])).toEqual([[2, 3]])
})

const ROUTE = 'POST /changes'
const ROUTES: WithFeeds = { feeds: [], requests: [{ path: '/changes', vary: true }] }

/**
 * @param events `1` sends request 1, `-1` acknowledges it. Requests 1 to 3 share an account, and 4 has another.
 * @param written the requests whose records are in the topic, in its order
 */
function orderOfRequests(events: number[], written: number[], definition = ROUTES, keyOf = (_id: number) => 'a') {
  const runState = newServiceState()
  const history = events.map((event, index): Operation => {
    const value = [ROUTE, 1_000_000 + Math.abs(event)]
    return { index, time: 0, process: 0, f: 'request', type: event > 0 ? 'invoke' : 'ok', value }
  })
  for (const id of events.filter(event => event > 0)) {
    const body = JSON.stringify({ change: 1_000_000 + id, account: `a-${id < 4 ? 8_000_000 : 8_000_001}` })
    const message = { method: 'POST', path: '/changes', headers: {}, body, host: 'client-1', response: undefined }
    runState.sentRequests.set(id, { id: 1_000_000 + id, route: ROUTE, ...message })
  }

  const position = { partition: 'out-0', offset: 0 }
  runState.sideEffects = written.map(id => ({ ...sent(id, 0), position, fields: { key: keyOf(id) } }))
  const { findings, risks, pairs } = checkKeyOrder(definition, serviceRecordOf(runState, { history }))
  return { failures: findings.length, risks: risks.length, pairs }
}

it.each<[string, number[], number[], number, number]>([
  ['a request that was sent after a response', [1, -1, 2, -2], [2, 1], 1, 1],
  ['an overtaking request without a response', [1, -1, 2], [2, 1], 1, 1],
  ['overtaking despite a concurrent request', [1, 2, -1, 3, -2, -3], [3, 2, 1], 1, 1],
  ['concurrent requests', [1, 2, -1, -2], [2, 1], 0, 0],
  ['an earlier request without a 2xx', [1, 2, -2], [2, 1], 0, 0],
  ['a late copy', [1, -1, 2, -2], [1, 2, 1], 0, 1],
  ['another entity', [1, -1, 4, -4], [4, 1], 0, 0],
])(
  'two requests are ordered only if one was acknowledged before the other was sent: %s',
  (_, events, written, risks, pairs) => {
    expect(orderOfRequests(events, written)).toEqual({ failures: 0, risks, pairs })
  },
)

it('requests are not compared if their output records have different keys', () => {
  expect(orderOfRequests([1, -1, 2, -2], [2, 1], ROUTES, String)).toEqual({ failures: 0, risks: 0, pairs: 0 })
})

it('reordered requests fail only if `ordered` names their route, and then need no known entity', () => {
  const overtaken = (more: Partial<WithFeeds>) => orderOfRequests([1, -1, 2, -2], [2, 1], { ...ROUTES, ...more })
  const requests = [{ path: '/changes' }]
  expect(overtaken({ ordered: [ROUTE] })).toMatchObject({ failures: 1, risks: 0 })
  expect(overtaken({ ordered: true })).toMatchObject({ failures: 0, risks: 1 })
  expect(overtaken({ requests })).toEqual({ failures: 0, risks: 0, pairs: 0 })
  expect(overtaken({ requests, ordered: [ROUTE] })).toMatchObject({ failures: 1 })
})

it('pairs of requests do not count as checked if `ordered` names only other feeds or routes', () => {
  const pairsWith = (more: Partial<WithFeeds>) => orderOfRequests([1, -1, 2, -2], [1, 2], { ...ROUTES, ...more }).pairs
  expect(pairsWith({ feeds: [{ name: 'steps' }], ordered: true })).toBe(0)
  expect(pairsWith({ ordered: ['POST /other'] })).toBe(0)
  expect(pairsWith({ ordered: [ROUTE] })).toBe(1)
})

it('a step has overwritten no other step whose row is still there', () => {
  const overwrites = (rows: readonly SideEffect[]) =>
    orderOf(rows, [2, 1]).findings.filter(({ title }) => title.includes('overwrote')).length
  expect([overwrites([row(1)]), overwrites([row(1), row(2)])]).toEqual([1, 0])
})
