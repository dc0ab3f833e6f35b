/** Tests that a cause is not reported if the trace or a control run contradicts what it predicts. */
import { describe, expect, it } from 'vitest'
import { MISTAKES } from '../../../checkers/catalogue/mistakes.ts'
import { COMMIT_REQUEST } from '../../../src/simulator/api/observations/service.ts'
import {
  A,
  B,
  batch,
  commit,
  controlRun,
  crash,
  delivered,
  explain,
  failedBill,
  ID,
  insert,
  missing,
  observe,
  read,
  request,
  SECOND,
  sql,
  type Step,
} from './cause-traces.ts'

describe('a cause whose prediction fails', () => {
  const codesOf = (...given: Parameters<typeof explain>) => explain(...given).causes.map(({ code }) => code)
  const fails =
    (error: string): Step =>
    (trace, time) =>
      trace.fail(time, A, error)
  const throws = observe({ kind: 'service-threw', error: 'Error: no', source: 'a.js:1' })
  const stall = { anomaly: 'no-progress', evidence: { unread: [{ partition: 'orders-0', offset: 0 }] } }
  const serial = [...delivered, insert('bills', 1), commit]
  const forwards: Step = (trace, time) => trace.bill(time, A, 0, `{"id":${ID}}`).confirm(time + 2_000, A, 0)

  it('is no swallowed error if the record went to a topic for failed records', () => {
    const steps = [...delivered, ...failedBill, forwards, commit]
    expect(codesOf(missing('table bills'), steps, { serial })).not.toContain('swallowed-error')
    const usual = [...delivered, insert('bills', 1), forwards, commit]
    expect(codesOf(missing('table bills'), steps, { serial: usual })).toEqual(['swallowed-error'])
  })

  it('is the early commit of the copy in a retry topic, and not the first error', () => {
    const readsCopy: Step = (trace, time) => trace.read(time, A, 0, 0, 'bills')
    const offsets = [{ topic: 'bills', partition: 0, offset: 1 }]
    const commitsCopy = [
      observe({ kind: 'service-commits', groupId: 'billing', offsets, transactionalId: null, source: 'a.js:3' }),
      observe({ kind: 'offset-committed', groupId: 'billing', memberId: A, producerId: -1, offsets }, 'broker-1'),
    ]
    const steps = [...delivered, ...failedBill, forwards, commit, readsCopy, ...commitsCopy, ...crash]
    expect(explain(missing('table bills'), steps, { serial }).causes).toMatchObject([
      { code: 'commit-before-work', source: 'a.js:3', evidence: { partition: 'bills-0' } },
    ])
  })

  it.each([
    ['commit-before-work', [...delivered, commit]],
    [
      'response-before-write',
      [request(ID), observe({ kind: 'service-responded', id: ID, status: 202, phase: 'accepted', source: null })],
    ],
  ])('is no %s if the process writes nothing without the crash either', (code, before) => {
    const codesWith = (...later: Step[]) =>
      codesOf(missing('table bills'), [...before, ...crash], { control: () => controlRun([...before, ...later]) })
    expect([codesWith(insert('bills', 1)), codesWith()]).toEqual([[code], []])
  })

  it('is no poison record if the errors began with a refused request', () => {
    const refused = observe({ kind: 'service-refused', request: COMMIT_REQUEST, error: 'FENCED', source: null })
    expect(codesOf(stall, [...delivered, refused, throws, read(), throws, read(), throws])).toEqual([])
  })

  it('is no poison record if its INSERT succeeded before the redelivery', () => {
    const round = [read(), insert('bills', null), fails('23505 duplicate key'), throws]
    const codesAfter = (...first: Step[]) => codesOf(stall, [...delivered, ...first, ...round, ...round, ...round])
    expect([codesAfter(), codesAfter(insert('bills', 1))]).toEqual([['poison-record'], []])
  })

  it('is no poison record if no other record succeeds either', () => {
    const round = [read(), throws]
    const codesWith = (hasCommitted: boolean, ...first: Step[]) =>
      codesOf(stall, [...first, ...delivered, throws, ...round, ...round], {
        control: () => ({ ...controlRun([], true), hasCommitted }),
      })
    expect([codesWith(true), codesWith(false, commit), codesWith(false)]).toEqual([
      ['poison-record'],
      ['poison-record'],
      [],
    ])
  })

  it('is no missing timeout if an open transaction has locked the table, or if no fault has hit the request', () => {
    const locks: Step = (trace, time) => trace.query(time, B, 'UPDATE bills SET n = 1', 'UPDATE 1', true)
    const later: Step = trace => trace.observe(60e6, A, { kind: 'service-wrote', line: '' })
    const fault = (host: string) =>
      observe({ kind: 'fault', phase: 'start', id: 0, fault: 'half-open', text: `silence ${host}` }, '')
    const hasUsualFix = (...first: Step[]) =>
      explain(stall, [...delivered, ...first, insert('bills', null), later]).causes.map(
        ({ fix }) => fix && fix === MISTAKES['never-returns'].fix,
      )
    expect([hasUsualFix(fault(A)), hasUsualFix(locks), hasUsualFix(), hasUsualFix(fault('broker-1'))]).toEqual([
      [true],
      [false],
      [undefined],
      [undefined],
    ])
  })

  it('is no concurrency if the earlier record had failed before the later one began', () => {
    const order = { anomaly: 'out-of-order', evidence: { id: ID, later: { id: SECOND }, place: 'table bills' } }
    const codesAfter = (...first: Step[]) =>
      codesOf(order, [...batch, read(2), ...first, insert('bills', 1, SECOND), insert('bills', 1)])
    const lookup = [sql(`SELECT ${ID}`, null), fails('57014 timeout')]
    expect([codesAfter(), codesAfter(...lookup)]).toEqual([['key-in-parallel'], []])
  })

  const twice = (more = {}) => ({
    anomaly: 'handled-twice',
    evidence: { id: ID, place: 'table bills', copies: [], ...more },
  })

  it('is no missing commit if the service seeks', () => {
    const control = { kind: 'service-controls-fetch', groupId: 'billing', topic: 'orders', source: null } as const
    const seeks = observe({ ...control, call: 'seek', partitions: [0], offset: 0 })
    const codesAfter = (...start: Step[]) =>
      codesOf(twice(), [...delivered, insert('bills', 1), ...crash, ...start, read(), insert('bills', 1)])
    expect([codesAfter(), codesAfter(seeks)]).toEqual([['never-commits'], ['not-idempotent']])
  })

  it('is no repeated input if one delivery has made both copies', () => {
    const codesWith = (...between: Step[]) =>
      codesOf(twice({ repeatedBy: 'caller' }), [request(ID), insert('bills', 1), ...between, insert('bills', 1)])
    expect([codesWith(request(ID)), codesWith()]).toEqual([['repeated-input'], []])
  })
})
