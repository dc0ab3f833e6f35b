/** Tests the causes that follow from what a service wrote, rolled back, paused or sought. Each has twins without it. */
import { describe, expect, it } from 'vitest'
import type { Finding } from '../../checkers/contract.ts'
import type { RecordedWrite } from '../../reports/story/service/recorded-writes.ts'
import { findCauses } from '../../reports/causes/find-causes.ts'
import { failureConditions } from '../../reports/condition-sentence.ts'
import { buildStory } from '../../reports/story/build-story.ts'
import { acceptingSetting } from '../../reports/story/finding-fields.ts'
import type { Observation } from '../../src/simulator/api/observation.ts'
import { buildTimeline } from '../../reports/trace/timeline/build-timeline.ts'
import { riskFinding } from '../../src/trial/users/damage-risks.ts'
import { SMALL } from '../plan/fixture.ts'
import { ServiceTrace } from './story/service-trace.ts'

const A = 'client-3'
const B = 'client-4'
const ID = 1_000_000
const ORDERS = { topic: 'orders', partition: 0 }
const MEMBER = { groupId: 'billing', memberId: 'm', generationId: 1 }
type Step = (run: ServiceTrace, time: number) => unknown

const observe =
  (host: string, event: Observation, laterUs = 0): Step =>
  (run, time) =>
    run.observe(time + laterUs, host, event)
const read =
  (host: string, first: number, last = first): Step =>
  (run, time) =>
    run.read(time, host, first, last)
const sql =
  (host: string, text: string, result: string | null, isOpen = false): Step =>
  (run, time) =>
    run.query(time, host, text, result, isOpen)
const bill =
  (host: string, offset: number): Step =>
  (run, time) =>
    run.bill(time, host, offset, `{"id":${ID},"ticket":"t${offset}"}`).confirm(time + 2_000, host, offset)
const kill = observe(A, { kind: 'process-stopped', how: 'crash', reason: 'killed' })

function explain(
  anomaly: string,
  evidence: Finding['evidence'],
  steps: readonly Step[],
  writes?: readonly RecordedWrite[],
) {
  const service = new ServiceTrace()
  for (const offset of [0, 1, 2]) service.write(offset * 2_000, 'client-1', 'orders', offset, `{"id":${ID + offset}}`)
  steps.forEach((step, nth) => step(service, (nth + 1) * 10_000))
  const common = { checker: SMALL.workload, title: '', contradiction: '', guarantee: null, steps: [] }
  const finding: Finding = { ...common, anomaly, evidence, status: 'bad', isUsers: true, isBuiltIn: true }
  const { trace } = service
  const run = { finding, trace, timeline: buildTimeline(trace, { servers: [], faults: [] }), nameOf: String, writes }
  const found = findCauses(run, () => undefined)
  const cause = found[0]?.cause
  const story = buildStory({ ...run, plan: SMALL, history: [], causes: found })
  const outline = story.map(
    ({ code, event, isDecisive }) => `${code} ${run.timeline.events[event ?? -1]?.host}${isDecisive ? '!' : ''}`,
  )
  return { cause, outline, accept: acceptingSetting(finding, cause && [cause]) }
}

const lacks = (sink: string, row: Record<string, string>) => ({
  place: sink,
  difference: 'missing',
  row,
  values: [],
  diff: [],
  writers: [{ id: ID + 2, ...ORDERS, offset: 2, deliveries: 1 }],
})

describe('an item that an object lacks', () => {
  const put = (host: string, name: string, ids: number[]): Step =>
    observe(host, {
      kind: 'service-called',
      method: 'PUT',
      url: `http://s/${name}`,
      body: '[…',
      uncut: JSON.stringify(ids),
      source: `${host}.js:1`,
    })
  const after = (name: string) =>
    explain('never-handled', lacks('PUT http://s/*', { 'body[]': `${ID + 2}` }), [
      read(A, 0, 1),
      read(B, 0, 2),
      put(B, 'a', [ID, ID + 1, ID + 2]),
      put(A, name, [ID, ID + 1]),
    ])

  it('is explained by the later PUT to its URL, which does not contain its id', () => {
    const { cause, outline } = after('a')
    expect(cause).toMatchObject({ code: 'overwritten', source: `${A}.js:1`, evidence: { relation: 'other-batch' } })
    expect(outline.filter(step => step.startsWith('written'))).toEqual([`written ${B}`, `written ${A}!`])
  })

  it('is not explained by a PUT to another URL', () => expect(after('b').cause).toBeUndefined())
})

describe('a row that is created, deleted and created again', () => {
  const insert = sql(A, "INSERT INTO products VALUES ('lamp')", 'INSERT 0 1')
  const remove = (sku: string, isOpen = false) =>
    sql(A, `DELETE FROM products WHERE sku = '${sku}'`, 'DELETE 1', isOpen)
  const commit =
    (offset: number): Step =>
    (run, time) =>
      run.commit(time, A, offset, null)
  const causeOf = (...steps: Step[]) => explain('never-handled', lacks('table products', { sku: 'lamp' }), steps).cause

  it('is lost by a batch that deletes last', () => {
    expect(causeOf(read(A, 0, 2), insert, remove('lamp'))).toMatchObject({
      code: 'overwritten',
      evidence: { relation: 'same-batch' },
    })
  })

  it.each([
    ['deletes another row', [read(A, 0, 2), insert, remove('desk')]],
    ['is rolled back', [read(A, 0, 2), insert, remove('lamp', true), kill]],
    ['comes in its turn', [read(A, 0), insert, commit(1), read(A, 1), remove('lamp'), commit(2), read(A, 2)]],
  ])('is not lost by a DELETE that %s', (_, steps) => expect(causeOf(...steps)?.code).not.toBe('overwritten'))
})

it('blames a batch of a former owner for an old value', () => {
  const sets = (host: string, title: string) =>
    sql(host, `UPDATE products SET title = '${title}' WHERE sku = 'lamp'`, 'UPDATE 1')
  const evidence = {
    ...lacks('table products', { sku: 'lamp' }),
    difference: 'changed',
    values: [{ column: 'title', expected: 'new', actual: 'old' }],
  }
  const { cause, outline } = explain('wrong-state', evidence, [
    read(A, 0, 1),
    read(B, 0, 2),
    sets(B, 'new'),
    sets(A, 'old'),
  ])
  expect(cause).toMatchObject({ code: 'overwritten', evidence: { relation: 'older-record' } })
  expect(outline.at(-1)).toBe(`written ${A}!`)
})

const TWICE = {
  id: ID,
  ...ORDERS,
  offset: 0,
  place: 'topic bills',
  copies: [],
  accept: 'allowed',
  onlyBaselineCommits: true,
}

describe('a send within a database transaction', () => {
  const insert = sql(A, `INSERT INTO tickets VALUES (${ID})`, 'INSERT 0 1', true)
  const writes: RecordedWrite[] = []
  /** Puts the write of the latest statement into the record. */
  const durable: Step = ({ trace }) =>
    writes.push({ kind: 'statement', ids: new Set([ID]), sink: 'table tickets', fate: 'kept', row: trace.length - 1 })
  const again = [read(B, 0), sql(B, `INSERT INTO tickets VALUES (${ID})`, 'INSERT 0 1'), durable, bill(B, 1)]
  function after(steps: readonly Step[]) {
    writes.length = 0
    return explain('handled-twice', TWICE, [read(A, 0), sql(A, 'BEGIN', 'BEGIN', true), ...steps, ...again], writes)
  }

  it.each([
    ['a kill', [insert, bill(A, 0), kill]],
    ['a ROLLBACK', [insert, bill(A, 0), sql(A, 'ROLLBACK', 'ROLLBACK')]],
    ['a COMMIT that never arrives', [insert, bill(A, 0), sql(A, 'COMMIT', null), kill]],
    ['a late INSERT and a kill', [bill(A, 0), insert, kill]],
  ])('is the cause after %s', (_, steps) => {
    const { cause, accept } = after(steps)
    expect(cause).toMatchObject({
      code: 'output-before-commit',
      source: 'billing.js:12',
      evidence: { rolledBack: 'table tickets' },
    })
    expect(accept).toBe('')
  })

  it.each([
    ['changed no row', [sql(A, `INSERT INTO tickets VALUES (${ID})`, 'INSERT 0 0', true), bill(A, 0), kill]],
    ['was committed', [insert, bill(A, 0), sql(A, 'COMMIT', 'COMMIT'), kill]],
    ['was committed without a response', [insert, durable, bill(A, 0), sql(A, 'COMMIT', null), kill]],
    [
      'is that of an outbox relay',
      [sql(A, 'DELETE FROM outbox RETURNING id', `DELETE 1 ${ID}`, true), bill(A, 0), kill],
    ],
  ])('is not the cause if the transaction %s', (_, steps) => expect(after(steps).cause?.code).toBe('not-idempotent'))
})

const CONTROL = { kind: 'service-controls-fetch', groupId: 'billing', topic: 'orders', source: 'a.js:7' } as const

describe('a stall', () => {
  const calls = (call: 'pause' | 'resume', partitions: number[] | null = null) =>
    observe(A, { ...CONTROL, call, partitions })
  const after = (...steps: Step[]) =>
    explain('no-progress', { unread: [{ partition: 'orders-0', offset: 0 }] }, [
      observe(A, { kind: 'client-rebalance', change: 'assigned', ...MEMBER, partitions: [ORDERS] }),
      read(A, 0),
      ...steps,
      observe(A, { kind: 'service-wrote', line: '' }, 60e6),
    ])

  it('names the pause that no resume follows', () => {
    expect(after(calls('pause')).cause).toMatchObject({ code: 'never-resumed', source: 'a.js:7' })
  })

  it('does not blame a pause that has ended, is of another partition, or waits for a statement', () => {
    const twins = [
      [calls('pause'), calls('resume', [0])],
      [calls('pause', [1])],
      [calls('pause'), sql(A, `SELECT ${ID}`, null)],
    ]
    expect(twins.map(steps => after(...steps).cause?.code)).toEqual([undefined, undefined, 'never-returns'])
  })

  it('shows the last failed request, unless records have come since', () => {
    const fails = observe(A, { kind: 'service-refused', request: 'fetch', error: 'NO', source: null })
    expect(
      [after(fails), after(fails, read(A, 1))].map(({ outline }) =>
        outline.some(step => step.startsWith(`event ${A}`)),
      ),
    ).toEqual([true, false])
  })
})

const REWIND = { group: 'billing', partition: 'orders-0', from: 2, to: 0 }

it.each([
  ['partition', { partition: 1 }],
  ['group', { groupId: 'mail' }],
  ['offset', { to: 1 }],
])('the story of a risk does not mark a rewind of the same size with another %s', (_, other) => {
  const rewind = (host: string, { groupId = 'billing', partition = 0, to = 0 }) =>
    [to + 2, to].map(offset =>
      observe(host, { kind: 'client-committed', ...MEMBER, groupId, offsets: [{ ...ORDERS, partition, offset }] }),
    )
  const { evidence } = riskFinding('billing', { limit: 'rewoundOffsets', amount: 2, rewind: REWIND, text: 'back' })
  const { outline } = explain('limit-exceeded', evidence, [...rewind(B, other), ...rewind(A, {})])
  expect(outline.filter(step => step.endsWith('!'))).toEqual([expect.stringContaining(A)])
})

describe('a write that comes after that for a later record, by another process', () => {
  const REORDERED = { id: ID, key: 'k', ...ORDERS, offset: 0, later: { id: ID + 1, offset: 1 }, place: 'table bills' }
  const insert = (host: string, id: number, table = 'bills') =>
    sql(host, `INSERT INTO ${table} VALUES (${id})`, 'INSERT 0 1')
  const commit: Step = (run, time) => run.commit(time, A, 1, 'a.js:5')
  const overtaken = [read(B, 1), insert(B, ID + 1), insert(A, ID)]
  const causeOf = (steps: readonly Step[], more = {}) =>
    explain('out-of-order', { ...REORDERED, ...more }, [read(A, 0), ...steps]).cause

  it('is explained by the commit before it', () => {
    const cause = { code: 'commit-before-work', source: 'a.js:5', evidence: { id: ID, laterId: ID + 1, committed: 1 } }
    expect(causeOf([commit, ...overtaken])).toMatchObject(cause)
  })

  it.each([
    ['the commit follows the write', [...overtaken, commit], {}],
    ['the other process has got the record too', [commit, read(B, 0), ...overtaken], {}],
    ['a third process has got the record too', [commit, read('client-9', 0), ...overtaken], {}],
    ['the other process began before the commit', [overtaken[0]!, commit, ...overtaken.slice(1)], {}],
    ['the record was in an outbox before the commit', [insert(A, ID, 'outbox'), commit, ...overtaken], {}],
    [
      'it has overwritten the row, which a later commit would not prevent',
      [commit, ...overtaken],
      { isOverwrite: true },
    ],
  ])('is not explained by a commit if %s', (_, steps, more) => {
    expect(causeOf(steps, more)?.code).not.toBe('commit-before-work')
  })
})

describe('a seek', () => {
  const seek = observe(A, { ...CONTROL, call: 'seek', partitions: [0], offset: 0 })
  const commits = (offset: number) =>
    observe(A, { kind: 'client-committed', ...MEMBER, offsets: [{ ...ORDERS, offset }] })

  it('explains a duplicate only if the record was committed', () => {
    const after = (...steps: Step[]) =>
      explain('handled-twice', TWICE, [read(A, 0), bill(A, 0), ...steps, read(A, 0), bill(A, 1)]).cause
    expect(after(commits(1), seek)).toMatchObject({ code: 'seeks-back', source: 'a.js:7' })
    expect(after(seek)?.code).not.toBe('seeks-back')
  })

  it('is the decisive step of a rewind, which otherwise ends with its commit', () => {
    const evidence = { limit: 'rewoundOffsets', amount: 2, id: ID, rewind: REWIND }
    const after = (...steps: Step[]) =>
      explain('limit-exceeded', evidence, [read(A, 0, 1), commits(2), ...steps, commits(0)]).outline
    expect([after(seek), after()].map(outline => outline.map(step => step.endsWith('!')))).toEqual([
      [false, false, true, false],
      [false, false, true],
    ])
  })
})

it('offers to switch a condition off only after a run without it', () => {
  const plan = { ...SMALL, conditions: { backlog: 5 }, choices: { mode: 'explicit', fired: [] } } as const
  const offers = [false, true]
    .map(isNeeded => failureConditions(plan, isNeeded).when!)
    .map(({ text, off }) => text.includes(off))
  expect(offers).toEqual([false, true])
})

it('blames an early response for a request whose transaction was cut off', () => {
  const { cause } = explain('never-handled', { id: ID + 7, request: 'POST /' }, [
    observe(A, { kind: 'service-requested', id: ID + 7, method: 'POST', path: '/', body: '' }),
    observe(A, { kind: 'service-responded', id: ID + 7, status: 201, phase: 'accepted', source: 'a.js:3' }),
    sql(A, `INSERT INTO plans VALUES (${ID + 7})`, 'INSERT 0 1', true),
    sql(A, 'COMMIT', null),
    kill,
  ])
  expect(cause).toMatchObject({ code: 'response-before-write', source: 'a.js:3' })
})
