/** Tests the causes and stories of wrong values. Each cause has twins without its evidence, which must not get it. */
import { describe, expect, it } from 'vitest'
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import type { Finding } from '../../../checkers/contract.ts'
import type { StateEvidence } from '../../../checkers/sinks.ts'
import { findCauses } from '../../../reports/causes/find-causes.ts'
import { storyHtml } from '../../../reports/page/sections/story-html.ts'
import { verdictHtml } from '../../../reports/page/sections/verdict-html.ts'
import { buildStory } from '../../../reports/story/build-story.ts'
import { acceptingSetting } from '../../../reports/story/finding-fields.ts'
import { summaryMarkdown, terminalDigest } from '../../../reports/text/terminal-digest.ts'
import { counterexampleOf } from '../../../src/replay/counterexample.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import { SMALL } from '../../plan/fixture.ts'
import { model } from '../model.ts'
import { ServiceTrace } from '../story/service-trace.ts'

const A = 'client-3'
const B = 'client-4'
type Step = (run: ServiceTrace, time: number) => unknown

const read =
  (host: string, offset: number): Step =>
  (run, time) =>
    run.read(time, host, offset)
const commit =
  (host: string, offset: number): Step =>
  (run, time) =>
    run.commit(time, host, offset, null)
const kill =
  (host: string): Step =>
  (run, time) =>
    run.observe(time, host, { kind: 'process-stopped', how: 'crash', reason: 'killed' })
const sql =
  (host: string, text: string, result: string | null = 'UPDATE 1', isOpen = false): Step =>
  (run, time) =>
    run.query(time, host, text, result, isOpen)
const fails =
  (host: string, error: string): Step =>
  (run, time) =>
    run.fail(time, host, error)
const logs =
  (host: string, line: string): Step =>
  (run, time) =>
    run.observe(time, host, { kind: 'service-wrote', line })

const writer = (offset: number) => ({ id: 1_000_000 + offset, topic: 'orders', partition: 0, offset, deliveries: 1 })

function explain(evidence: Finding['evidence'], steps: readonly Step[], anomaly = 'wrong-state') {
  const service = new ServiceTrace()
  for (const offset of [0, 1, 2])
    service.write(offset * 2_000, 'client-1', 'orders', offset, `{"id":${writer(offset).id}}`)
  steps.forEach((step, nth) => step(service, (nth + 1) * 10_000))
  const finding: Finding = {
    anomaly,
    checker: SMALL.workload,
    status: 'bad',
    title: '',
    guarantee: null,
    evidence,
    steps: [],
    contradiction: '',
    isUsers: true,
    isBuiltIn: true,
  }
  const { trace } = service
  const run = { finding, trace, timeline: buildTimeline(trace, { servers: [], faults: [] }), nameOf: String }
  const found = findCauses(run, () => undefined)
  expect(
    findCauses(
      run,
      () => undefined,
      detectors => detectors.toReversed(),
    ),
  ).toEqual(found)
  const story = buildStory({ ...run, plan: SMALL, history: [], causes: found })
  return { finding, codes: found.map(({ cause }) => cause.code), evidence: found[0]?.cause.evidence, story }
}

const balance = (actual: number, more: Partial<StateEvidence> = {}): StateEvidence => ({
  place: 'table balances',
  difference: 'changed',
  row: { account: '7' },
  values: [{ column: 'cents', expected: '130', actual: String(actual) }],
  drift: actual > 130 ? 'surplus' : 'deficit',
  writers: [writer(0), writer(1)],
  diff: [],
  ...more,
})
const get = (host: string, cents: number, account = 7) =>
  sql(host, `SELECT cents FROM balances WHERE account = ${account}`, `SELECT 1 {"cents":${cents}}`)
const exists = (host: string) => sql(host, 'SELECT account FROM balances WHERE account = 7', 'SELECT 1 {"account":7}')
const set = (host: string, cents: number, account = 7) =>
  sql(host, `UPDATE balances SET cents = ${cents} WHERE account = ${account}`)
const add = (host: string, cents: number, result?: string | null, isOpen?: boolean) =>
  sql(host, `UPDATE balances SET cents = cents + ${cents} WHERE account = 7`, result, isOpen)
const BOTH = [read(A, 0), read(B, 1)]

it('shows the diff, the writers, the accepting entry and the warnings in every form of a report', () => {
  const diff = ['- cents: 130', '+ cents: 150']
  const { finding } = explain({ ...balance(150, { diff }), accept: 'the entry' }, [])
  const counterexample = counterexampleOf(SMALL, undefined, finding, [])!
  const verdict = { ...model().verdict, counterexample, accept: acceptingSetting(finding)!, warnings: ['the warning'] }
  const report = { ...model(), verdict }
  for (const text of [terminalDigest(report, ''), summaryMarkdown(report), verdictHtml(report) + storyHtml(report)])
    for (const part of [...diff, '1000000', '1000001', 'the entry', 'the warning']) expect(text).toContain(part)
})

it('shows only the ends of a text that recordSize has lengthened', () => {
  const { finding } = explain({ ...balance(150, { diff: [`note: ${'x'.repeat(9_000)} end`] }) }, [])
  const { diff } = counterexampleOf({ ...SMALL, conditions: { recordSize: 9_000 } }, undefined, finding, [])!
  expect(diff[1]).toMatch(/^note: .{1,200} end$/)
})

it('offers to ignore a column unless the cause is lost work', () => {
  const { finding } = explain({ ...balance(150), accept: 'the entry' }, [])
  expect(acceptingSetting(finding, [causeOf('applied-twice', '', {})])).toBe('the entry')
  expect(acceptingSetting(finding, [causeOf('commit-before-work', '', {})])).toBe('')
})

describe('a lost update', () => {
  it('is shown with both reads and both writes, although none has an id', () => {
    expect(explain(balance(120), [...BOTH, get(A, 100), get(B, 100), set(A, 110), set(B, 120)])).toMatchObject({
      codes: ['lost-update'],
      evidence: { ids: [1_000_000, 1_000_001] },
      story: ['polled', 'polled', 'row-read', 'row-read', 'written', 'written'].map(code => ({ code })),
    })
  })

  it.each([
    ['one handler follows the other', [...BOTH, get(A, 100), set(A, 100), get(B, 100), set(B, 120)]],
    ['the writes are increments', [...BOTH, get(A, 100), get(B, 100), add(A, 5), add(B, 15)]],
    ['the reads do not return the value', [...BOTH, exists(A), exists(B), set(A, 110), set(B, 120)]],
    ['the rows differ', [...BOTH, get(A, 100, 8), get(B, 100), set(A, 7, 8), set(B, 120)]],
    ['both have one record', [read(A, 1), read(B, 1), get(A, 100), get(B, 100), set(A, 120), set(B, 120)]],
  ])('is not named if %s', (_, steps) => {
    expect(explain(balance(120), steps).codes).toEqual([])
  })
})

describe('a value from the memory of a process', () => {
  const finding = balance(120, { writers: [writer(0), writer(1), writer(2)] })
  const first = [read(A, 0), get(A, 100), set(A, 110), commit(A, 1)]
  const other = [read(B, 1), get(B, 110), set(B, 125), commit(B, 2)]

  it('is shown with the write of the other process that it has overwritten', () => {
    const { codes, story } = explain(finding, [...first, ...other, read(A, 2), set(A, 120)])
    expect(codes).toEqual(['stale-cache'])
    expect(story.filter(({ code }) => code === 'written').map(({ time }) => time)).toEqual([30_000, 70_000, 100_000])
  })

  it('is named if the process has also fetched an old record, unless an old value has come back', () => {
    const steps = [...first, ...other, read(A, 1), read(A, 2)]
    expect(explain(finding, [...steps, set(A, 120)]).codes).toEqual(['stale-cache'])
    const old = balance(110, { writers: finding.writers })
    expect(explain(old, [...steps, set(A, 110)]).codes).not.toContain('stale-cache')
  })

  it('is not named if the record itself has the value', () => {
    const codesWith = (cents: number) => {
      const given: Step = (run, time) => run.write(time, 'client-1', 'orders', 3, `{"id":1000003,"cents":${cents}}`)
      const wrong = balance(120, { writers: [0, 1, 3].map(writer) })
      return explain(wrong, [...first, ...other, given, read(A, 3), set(A, 120)]).codes
    }
    expect([codesWith(10), codesWith(120)]).toEqual([['stale-cache'], []])
  })

  it.each([
    ['the process reads the row again', [...first, ...other, read(A, 2), get(A, 125), set(A, 120)]],
    ['the write is only late', [...first, read(A, 2), ...other, set(A, 120)]],
    ['the process never reads the row', [read(A, 0), set(A, 110), commit(A, 1), ...other, read(A, 2), set(A, 120)]],
  ])('is not named if %s', (_, steps) => {
    expect(explain(finding, steps).codes).not.toContain('stale-cache')
  })
})

describe('a check before an insert', () => {
  const user = (id: number): StateEvidence =>
    balance(0, { place: 'table users', difference: 'unexpected', row: { signup: `${id}` }, values: [], writers: [] })
  const check = (host: string, key = 'a') => sql(host, `SELECT 1 FROM users WHERE email = '${key}'`, 'SELECT 0')
  const insert = (host: string, id: number, key = 'a') =>
    sql(host, `INSERT INTO users VALUES ('${key}', ${id})`, 'INSERT 0 1')
  const first = insert(A, 1_000_000)
  const second = insert(B, 1_000_001)

  it.each([
    [['check-then-insert'], [check(A), check(B), first, second]],
    [[], [check(A), first, check(B), second]],
    [[], [check(A, 'b'), check(B), insert(A, 1_000_000, 'b'), second]],
    [[], [first, second]],
  ])('has the causes %j in interleaving %#', (codes, steps) => {
    expect(explain(user(1_000_001), [...BOTH, ...steps]).codes).toEqual(codes)
  })

  it('is also named for two deliveries of one record', () => {
    const steps = [read(A, 0), check(A), read(B, 0), check(B), insert(B, 1_000_000), first]
    const evidence = { id: 1_000_000, place: 'table users', copies: [] }
    expect(explain(evidence, steps, 'handled-twice').codes).toEqual(['check-then-insert'])
  })
})

describe('a value with too much work', () => {
  const done = [read(A, 0), add(A, 10), commit(A, 1), read(A, 1)]
  const again = [kill(A), read(B, 1), add(B, 20), commit(B, 2)]

  it('is blamed on the redelivery of the record that was written twice', () => {
    const { codes, evidence, story } = explain(balance(150), [...done, add(A, 20), ...again])
    expect({ codes, evidence }).toMatchObject({ codes: ['applied-twice'], evidence: { id: 1_000_001 } })
    expect(story.slice(-6).map(({ code }) => code)).toEqual([
      'polled',
      'written',
      'process-ended',
      'polled',
      'written',
      'committed',
    ])
  })

  it('has no cause if the first write was never committed, but its story has the writes', () => {
    const { codes, story } = explain(balance(150), [...done, add(A, 20, 'UPDATE 1', true), ...again])
    expect(codes).toEqual([])
    expect(story.filter(({ code }) => code === 'written').length).toBeGreaterThanOrEqual(2)
  })

  it('has no cause if both deliveries set the same value', () => {
    expect(explain(balance(150), [...done, set(A, 150), kill(A), read(B, 1), set(B, 150)]).codes).toEqual([])
  })
})

describe('a value with too little work', () => {
  const begun = [read(A, 0), add(A, 10), commit(A, 1), read(A, 1), add(A, 20, null)]
  const timeout = fails(A, '57014 timeout')

  it.each([
    [['swallowed-error'], [timeout, commit(A, 2)]],
    [['write-not-awaited'], [commit(A, 2), timeout]],
    [[], [timeout, add(A, 20), commit(A, 2)]],
  ])('has the causes %j', (codes, steps) => {
    expect(explain(balance(110), [...begun, ...steps]).codes).toEqual(codes)
  })
})

it('names the marker that has ended a redelivery, and not a harmless write before it', () => {
  const opens = (host: string, rows: number) =>
    sql(host, 'INSERT INTO balances (account) VALUES (7) ON CONFLICT DO NOTHING', `INSERT 0 ${rows}`)
  const marks = (host: string, rows: number) =>
    sql(host, 'INSERT INTO seen VALUES (1000000) ON CONFLICT DO NOTHING', `INSERT 0 ${rows}`)
  const steps = [read(A, 0), opens(A, 1), marks(A, 1), kill(A), read(B, 0), opens(B, 0), marks(B, 0), commit(B, 1)]
  const { codes, story } = explain(balance(0, { writers: [writer(0)] }), steps)
  expect(codes).toEqual(['marked-done-before-work'])
  expect(story.filter(({ isDecisive }) => isDecisive)).toMatchObject([{ code: 'written', time: 70_000 }])
})

describe('a lost record', () => {
  const lost = { id: 1_000_001, missed: ['table bills'] }
  const bill = (id: number, result: string | null, isOpen = false) =>
    sql(A, `UPDATE bills SET paid = true WHERE id = ${id}`, result, isOpen)
  const codesOf = (steps: readonly Step[], more = {}) =>
    explain(
      { ...lost, ...more },
      [read(A, 0), bill(1_000_000, 'UPDATE 1'), commit(A, 1), read(A, 1), ...steps],
      'never-handled',
    ).codes
  const audit = (id: number | string) => [
    sql(A, `INSERT INTO audit VALUES (${id})`, null),
    fails(A, '23514 no partition'),
    logs(A, 'error: no partition'),
  ]

  it('has the crash between its two writes in its story, and not the end of the trial', () => {
    const parent = (result: string) => sql(A, `INSERT INTO orders VALUES (${lost.id}) ON CONFLICT DO NOTHING`, result)
    const stop: Step = (run, time) =>
      run.observe(time, A, { kind: 'process-stopped', how: 'shutdown', reason: 'shutdown' })
    const first = [read(A, 1), parent('INSERT 0 1'), bill(lost.id, null), kill(A)]
    const { story } = explain(lost, [...first, read(A, 1), parent('INSERT 0 0'), commit(A, 2), stop], 'never-handled')
    expect(story.filter(({ code }) => code === 'process-ended')).toMatchObject([{ time: 40_000 }])
  })

  it('was not awaited if its COMMIT is pending, whatever failed before its write', () => {
    const steps = [...audit(3), bill(lost.id, 'UPDATE 1', true), sql(A, 'COMMIT', null), commit(A, 2), kill(A)]
    expect(codesOf(steps)).toEqual(['write-not-awaited'])
  })

  it('has a swallowed error if the service gave up waiting, and the error came after the commit', () => {
    const steps = [bill(lost.id, null), logs(A, 'Error: Query read timeout'), commit(A, 2), fails(A, '57014 timeout')]
    expect(codesOf(steps)).toEqual(['swallowed-error'])
  })

  it('has a swallowed error although another statement with its id follows the commit', () => {
    const later = sql(A, `UPDATE bills SET sent = true WHERE paid AND id = ${lost.id}`, 'UPDATE 0')
    expect(codesOf([bill(lost.id, null), fails(A, '57014 timeout'), commit(A, 2), later])).toEqual(['swallowed-error'])
  })

  it.each([lost.id, 3])('is not blamed on an error that the baseline has too, in a statement with %d', id => {
    const steps = [...audit(id), commit(A, 2)]
    expect(codesOf(steps, { baselineErrors: [{ place: 'table audit', code: '23505' }] })).toEqual(['swallowed-error'])
    expect(codesOf(steps, { baselineErrors: [{ place: 'table audit', code: '23514' }] })).toEqual([])
  })
})

it('shows the input of other keys only if shrinking has kept it', () => {
  const { finding } = explain(balance(150, { diff: [] }), [])
  const send = SMALL.operations.find(one => one.f === 'send')!
  const operations = [...'aaba'].map((key, id) => ({ ...send, f: 'send', id, key, input: { data: '{}', seed: 0 } }))
  const history = operations.map(({ id }) => ({ type: 'invoke', f: 'send', value: [['send', 'in-0', id]] }))
  const input = { describe: ({ id }: { id: number }) => `${id}`, keyOf: ({ key }: { key: string }) => key }
  const shown = (isShrunk: boolean) =>
    counterexampleOf({ ...SMALL, operations } as never, input as never, finding, history as never, {
      firstId: 1_000_000,
      isShrunk,
    })!.input
  expect(shown(false)).toEqual(['0', '1', '3', expect.stringContaining('1 more')])
  expect(shown(true)).toEqual(['0', '1', '2', '3'])
})
