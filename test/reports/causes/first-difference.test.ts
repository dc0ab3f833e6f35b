/** Tests how a run is compared with its reference runs, and which cause and story follow from the difference. */
import { describe, expect, it } from 'vitest'
import type { Finding } from '../../../checkers/contract.ts'
import type { StateEvidence } from '../../../checkers/sinks.ts'
import { findCauses } from '../../../reports/causes/find-causes.ts'
import { referenceHtml } from '../../../reports/page/sections/side-by-side-html.ts'
import { recordsSideBySide, sideBySide } from '../../../reports/side-by-side.ts'
import { buildStory } from '../../../reports/story/build-story.ts'
import { RunComparison } from '../../../reports/story/service/compare-runs.ts'
import { firstDifference } from '../../../reports/story/service/first-difference.ts'
import { attemptLog } from '../../../reports/story/service/attempt-log.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import { model } from '../model.ts'
import { SMALL } from '../../plan/fixture.ts'
import { ServiceTrace } from '../story/service-trace.ts'
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { isConfirmed } from '../../../reports/causes/service-predictions.ts'
import type { DetectorContext } from '../../../reports/causes/detector.ts'
import { LONG } from '../../long.ts'

const A = 'client-3'
const B = 'client-4'
const FIRST = 1_000_000
const SECOND = 1_000_001

/**
 * An offset is a fetch, up to the offset in `result`. A text is a statement with its result, and `…` after it leaves
 * its transaction open.
 */
type Step = readonly [host: string, what: number | string, result?: string | null]

function runOf(steps: readonly Step[], records = 2) {
  const service = new ServiceTrace()
  for (let offset = 0; offset < records; offset++)
    service.write(offset * 2_000, 'client-1', 'orders', offset, `{"id":${FIRST + offset}}`)
  steps.forEach(([host, what, result = 'UPDATE 1'], nth) => {
    const time = (records + nth) * 10_000
    if (typeof what === 'number') service.read(time, host, what, Number(result) || what)
    else if (what.startsWith('offset')) service.commit(time, host, Number(what.slice(7)), null)
    else if (what === 'idle') service.observe(time + 60e6, host, { kind: 'service-wrote', line: '' })
    else if (what.startsWith('EVAL')) service.script(time, host, what, 'key seen:*', result!)
    else service.query(time, host, what.replace(/…$/, ''), result, what.endsWith('…'))
  })
  const { trace } = service
  return { trace, timeline: buildTimeline(trace, { servers: [], faults: [] }), nameOf: String }
}

function explain(finding: Partial<Finding>, steps: readonly Step[], serial: (variant: number) => Step[], records = 2) {
  const common = { checker: SMALL.workload, status: 'bad', guarantee: null, steps: [], isUsers: true, isBuiltIn: true }
  const run = { ...runOf(steps, records), finding: { title: '', ...common, ...finding } as Finding }
  const logOf = (variant: number) => attemptLog(runOf(serial(variant), records), { isSerial: true })
  const difference = firstDifference(run, [logOf(1), logOf(2)])
  const found = findCauses({ ...run, difference }, () => undefined)
  expect(
    findCauses(
      { ...run, difference },
      () => undefined,
      all => all.toReversed(),
    ),
  ).toEqual(found)
  const [cause] = found.map(one => one.cause)
  const story = buildStory({ ...run, plan: SMALL, history: [], causes: found, difference })
  const outline = story.map(({ code, event }) => `${code} ${run.timeline.events[event ?? -1]?.host ?? ''}`.trim())
  return { difference, cause, story, outline }
}

const wrongRow = (sink: string, row: StateEvidence['row'], actual: string, ids: readonly number[]) => ({
  anomaly: 'wrong-state',
  evidence: {
    place: sink,
    difference: 'changed',
    row,
    values: [{ column: 'value', expected: '', actual }],
    writers: ids.map(id => ({ id, topic: 'orders', partition: 0, offset: id - FIRST, deliveries: 1 })),
    diff: [],
  },
})

const missing = (id: number, sink: string) => ({ anomaly: 'never-handled', evidence: { id, missed: [sink] } })

it('a write without a response stands beside the one that succeeds in the reference run', () => {
  const insert = `INSERT INTO bills VALUES (${FIRST}, 'due')`
  const steps = (result: string | null): Step[] => [
    [A, 0],
    [A, insert, result],
  ]
  const reference = attemptLog(runOf(steps('INSERT 0 1')), { isSerial: true })
  const comparison = new RunComparison(attemptLog(runOf(steps(null))), [reference, reference])
  const marked = (result: string) => ({ rows: [{ fields: { statement: insert, result }, isDifferent: true }] })
  expect(recordsSideBySide(comparison, [String(FIRST)], String)).toMatchObject({
    failing: marked('no response'),
    reference: marked('INSERT 0 1'),
  })
  expect(recordsSideBySide(comparison, [String(SECOND)], String)).toBeUndefined()
})

describe('two handlers that check the stock without a lock', () => {
  const checks = (host: string, offset: number, left: number): Step[] => [
    [host, offset],
    [host, 'BEGIN…', 'BEGIN'],
    [host, `INSERT INTO orders VALUES (${FIRST + offset}, 'reserved')…`, 'INSERT 0 1'],
    [host, "SELECT left FROM stock WHERE sku = 'lamp'…", `SELECT 1 {"left":${left}}`],
  ]
  const ends = (host: string, sql: string): Step[] => [
    [host, `${sql}…`],
    [host, 'COMMIT', 'COMMIT'],
  ]
  const TAKE = "UPDATE stock SET left = left - 1 WHERE sku = 'lamp'"
  const refuse = `UPDATE orders SET value = 'refused' WHERE id = ${SECOND}`
  const serial = () => [...checks(A, 0, 1), ...ends(A, TAKE), ...checks(A, 1, 0), ...ends(A, refuse)]
  const finding = wrongRow('table orders', { id: String(SECOND) }, 'reserved', [SECOND])
  const race = () =>
    explain(finding, [...checks(A, 0, 1), ...checks(B, 1, 1), ...ends(A, TAKE), ...ends(B, TAKE)], serial)

  it('diverge from the reference run at the read, and the story has both readers', () => {
    const { cause, difference, story, outline } = race()
    expect(cause).toBeUndefined()
    expect(story.find(({ isDecisive }) => isDecisive)!.text).toMatch(
      /"left":1.*without faults, it returns \{"left":0\}/,
    )
    expect(difference!.reason!.racingWrite).toMatchObject({
      isVisible: false,
      own: { sink: 'table stock', event: { host: A } },
    })
    expect(outline).toEqual(expect.arrayContaining([`row-read ${A}`, `row-read ${B}`]))
    expect(outline[story.findIndex(({ isDecisive }) => isDecisive)]).toBe(`row-read ${B}`)
  })

  it('contradict the loss of a write by the second reader, and no other cause', () => {
    const context = { difference: race().difference } as DetectorContext
    const causes = [
      causeOf('commit-before-work', '', { id: SECOND }),
      causeOf('commit-before-work', '', { id: FIRST }),
      causeOf('not-idempotent', '', { id: SECOND }),
    ]
    expect(causes.map(cause => !isConfirmed(cause, context))).toEqual([true, false, false])
  })

  it('have a column each beside the reference run', () => {
    const runs = sideBySide(race().difference!, String)
    expect(runs.failing.rows.map(({ column }) => column)).toEqual([0, 0, 1, 1, 0, 0, 1, 1])
    expect(runs.reference.rows.filter(({ isDifferent }) => isDifferent)).toHaveLength(2)
    expect(referenceHtml({ ...model(), sideBySide: runs })).not.toContain('{"left"')
  })

  it('do not differ if they take turns', () => {
    expect(explain(finding, serial(), serial)).toMatchObject({ difference: undefined, cause: undefined })
  })
})

it.each([
  ['u-3', 'gold', undefined],
  ['u/3', 'gold', undefined],
  ['u-3', 'none', 'changed'],
  ['u-3', '金', 'changed'],
])('a write of %s and %s, whose first value varies between reference runs, is %s', (uuid, tier, kind) => {
  const writes = (...values: string[]): Step[] => [
    [A, 0],
    [A, `INSERT INTO users VALUES (${FIRST}, '${values.join("', '")}')`, 'INSERT 0 1'],
  ]
  const finding = wrongRow('table users', { id: String(FIRST) }, tier, [FIRST])
  expect(explain(finding, writes(uuid, tier), variant => writes(`u-${variant}`, 'gold')).difference?.kind).toBe(kind)
})

describe('a redelivery', () => {
  const issues = (host: string, offset: number, next: number, rows = 1): Step[] => [
    [host, offset],
    [host, 'SELECT last + 1 FROM series…', `SELECT 1 {"next":${next}}`],
    [host, `INSERT INTO invoices VALUES (${next}, ${FIRST + offset}) ON CONFLICT DO NOTHING…`, `INSERT 0 ${rows}`],
    [host, `UPDATE series SET last = ${next}…`],
    [host, 'COMMIT', 'COMMIT'],
  ]

  it('that uses up a number is the cause of the wrong number of the next record', () => {
    const steps = [...issues(A, 0, 1), ...issues(B, 0, 2, 0), ...issues(B, 1, 3)]
    const finding = wrongRow('table invoices', { id: String(SECOND) }, '3', [SECOND])
    const { cause } = explain(finding, steps, () => [...issues(A, 0, 1), ...issues(A, 1, 2)])
    expect(cause).toMatchObject({ code: 'applied-twice', evidence: { id: FIRST } })
  })

  const stores = (host: string, offset: number): Step[] => [
    [host, offset],
    [host, `INSERT INTO reviews VALUES (${FIRST + offset}) ON CONFLICT DO UPDATE SET n = 4`, 'INSERT 0 1'],
  ]
  const total = wrongRow('table ratings', { product: '7' }, '2', [FIRST])

  it('of an upsert is the cause of a total that only a trigger writes', () => {
    expect(explain(total, [...stores(A, 0), ...stores(B, 0)], () => stores(A, 0)).cause?.code).toBe('applied-twice')
  })

  it('of a Redis script does not blame the first key of the script', () => {
    const runs = (host: string, result: string): Step[] => [
      [host, 0],
      [host, `EVAL ab169538 seen:${FIRST} top`, result],
    ]
    const score = wrongRow('key top', { value: '7' }, '2', [FIRST])
    const { cause } = explain(score, [...runs(A, '1'), ...runs(B, '0')], () => runs(A, '1'))
    expect(cause?.code).toBe('applied-twice')
    expect(cause?.text).toContain(`${B} ran it a second time.`)
  })

  it('that decides anew by its own earlier write is not applied twice', () => {
    const decides = (host: string, left: number): Step[] => [
      [host, 0],
      [host, "SELECT left FROM stock WHERE sku = 'lamp'", `SELECT 1 {"left":${left}}`],
      [host, "UPDATE stock SET left = 0 WHERE sku = 'lamp' AND left > 0", `UPDATE ${left}`],
      [host, `UPDATE orders SET value = '${left ? 'taken' : 'refused'}' WHERE id = ${FIRST}`],
    ]
    const finding = wrongRow('table orders', { id: String(FIRST) }, 'refused', [FIRST])
    expect(explain(finding, [...decides(A, 1), ...decides(B, 0)], () => decides(A, 1))).toMatchObject({
      cause: undefined,
      difference: { kind: 'surplus' },
    })
  })

  it('of a time stamp does not explain another table', () => {
    const rates: Step = [A, 'UPDATE ratings SET value = 1 WHERE product = 7']
    const stamps = (host: string, at: number): Step[] => [
      [host, 0],
      [host, `UPDATE seen SET at = ${at} WHERE id = ${FIRST}`],
    ]
    expect(
      explain(total, [...stamps(A, 5), rates, ...stamps(B, 6)], at => [...stamps(A, at), rates]).cause,
    ).toBeUndefined()
  })

  it('of an upsert does not explain a table that statements write', () => {
    const rates: Step = [A, 'UPDATE ratings SET value = 1 WHERE product = 7']
    const steps = [...stores(A, 0), rates, ...stores(B, 0)]
    expect(explain(total, steps, () => [...stores(A, 0), rates]).cause).toBeUndefined()
  })
})

it('says which DELETE has removed a stored record, if the query that should find it never does', () => {
  const stores: Step[] = [
    [A, 0],
    [A, `INSERT INTO outbox VALUES (${FIRST})`, 'INSERT 0 1'],
    [A, 'offset 1'],
  ]
  const finds: Step = [B, 'SELECT * FROM outbox', `SELECT 1 {"id":${FIRST}}`]
  const serial = (): Step[] => [...stores, finds, [B, `INSERT INTO mails VALUES (${FIRST})`, 'INSERT 0 1']]
  const deletes: Step = [B, 'DELETE FROM outbox WHERE n <= 5', 'DELETE 2']
  const after = (...steps: Step[]) => explain(missing(FIRST, 'table mails'), [...stores, deletes, ...steps], serial)
  const isBlamed = ({ story }: ReturnType<typeof after>) =>
    story.find(({ isDecisive }) => isDecisive)!.text.includes('DELETE')
  expect([after([B, 'SELECT * FROM outbox', 'SELECT 0']), after(finds)].map(isBlamed)).toEqual([true, false])
})

it.each([
  [1, 'key-in-parallel'],
  [0, 'stale-write'],
])('a late write, with the offsets up to %i in one fetch, is %s', (lastOffset, code) => {
  const sets = (host: string, id: number): Step => [host, `UPDATE users SET value = ${id} WHERE name = 'ann'`]
  const serial = (): Step[] => [[A, 0], sets(A, FIRST), [A, 1], sets(A, SECOND)]
  const reads: Step[] =
    lastOffset === 1
      ? [[A, 0, '1']]
      : [
          [A, 0],
          [B, 1],
        ]
  const steps = [...reads, sets(lastOffset === 1 ? A : B, SECOND), sets(A, FIRST)]
  const { cause, difference } = explain(
    wrongRow('table users', { name: 'ann' }, String(FIRST), [FIRST, SECOND]),
    steps,
    serial,
  )
  expect([cause?.code, difference?.kind]).toEqual([code, 'late'])
})

it('blames the stale write of a paused instance, and not an assignment that its successor has repeated', () => {
  const ids = [FIRST, SECOND, SECOND + 1]
  const sets = (host: string, id: number): Step => [host, `UPDATE users SET value = ${id} WHERE name = 'ann'`]
  const serial = (): Step[] => ids.flatMap((id, offset): Step[] => [[B, offset], sets(B, id)])
  const steps: Step[] = [[A, 0, '2'], sets(A, FIRST), ...serial(), sets(A, SECOND)]
  const { cause, story } = explain(wrongRow('table users', { name: 'ann' }, String(SECOND), ids), steps, serial, 3)
  expect(cause).toMatchObject({ code: 'stale-write', evidence: { id: SECOND, laterId: SECOND + 1 } })
  expect(new Set(story.map(({ text }) => text)).size).toBe(story.length)
})

it('names the statement that has ended the work, and not an earlier read that differs too', () => {
  const begins = (host: string, rows: number): Step[] => [
    [host, 0],
    [host, `SELECT count(*) FROM logins WHERE id = ${FIRST}`, `SELECT 1 {"count":${rows}}`],
    [host, `UPDATE jobs SET taken = true WHERE id = ${FIRST} AND NOT taken`, `UPDATE ${rows}`],
  ]
  const serial = (): Step[] => [...begins(A, 1), [A, `INSERT INTO mails VALUES (${FIRST})`, 'INSERT 0 1']]
  const { story } = explain(missing(FIRST, 'table mails'), begins(A, 0), serial)
  expect(story.find(({ isDecisive }) => isDecisive)!.text).toMatch(/UPDATE jobs.*changes no row.*it takes effect/)
  expect(story.at(-1)!.text).toMatch(/^No process runs `INSERT INTO mails.* In a serial run without faults, one does/)
})

describe('a guard without an id, in a batch of two records', () => {
  const stores = (host: string, id: number, rows = 1): Step => [
    host,
    `INSERT INTO orders VALUES (${id})`,
    `INSERT 0 ${rows}`,
  ]
  const marks = (host: string, shop: string, rows = 1): Step => [
    host,
    `INSERT INTO greeted VALUES ('${shop}')`,
    `INSERT 0 ${rows}`,
  ]
  const mails = (host: string, id: number): Step => [host, `INSERT INTO mails VALUES (${id})`, 'INSERT 0 1']
  const handles = (host: string, id: number, shop: string) => [stores(host, id), marks(host, shop), mails(host, id)]
  const serial = (): Step[] => [[A, 0], ...handles(A, FIRST, 'ann'), [A, 1], ...handles(A, SECOND, 'bob')]
  const causeAfter = (...again: Step[]) =>
    explain(
      missing(FIRST, 'table mails'),
      [[A, 0, '1'], stores(A, FIRST), marks(A, 'ann'), [B, 0, '1'], ...again, [B, 'offset 2']],
      serial,
    ).cause

  it('belongs to the record that the process has reached', () => {
    expect(causeAfter(stores(B, FIRST, 0), marks(B, 'ann', 0), ...handles(B, SECOND, 'bob'))).toMatchObject({
      code: 'marked-done-before-work',
      evidence: { place: 'table greeted' },
    })
  })

  it('names no cause if the records are handled together', () => {
    const cause = causeAfter(
      stores(B, SECOND),
      stores(B, FIRST, 0),
      marks(B, 'bob'),
      marks(B, 'ann', 0),
      mails(B, SECOND),
    )
    expect(cause).toBeUndefined()
  })
})

it('shows the attempt at a missing write, and does not say that the service has left it out', () => {
  const mails = `INSERT INTO mails VALUES (${FIRST})`
  const steps = (sql: string): Step[] => [
    [A, 0],
    [A, sql, 'INSERT 0 1'],
  ]
  const undone: Step[] = [...steps(`${mails}…`), [A, 'ROLLBACK', 'ROLLBACK']]
  const { story } = explain(missing(FIRST, 'table mails'), undone, () => steps(mails))
  expect(story.map(({ code }) => code)).not.toContain('not-written')
  expect(story.find(({ isDecisive }) => isDecisive)?.code).toBe('written')
})

it('keeps the cause that the protocol traffic has shown', () => {
  const causes = [causeOf('shared-instance-id', '', {})]
  const serial = (): Step[] => [
    [A, 0],
    [A, `INSERT INTO mails VALUES (${FIRST})`],
  ]
  expect(explain({ ...missing(FIRST, 'table mails'), causes }, [[A, 0]], serial).cause).toEqual(causes[0])
})

it('explains a row that a thousand records have written with the write that differs', LONG, () => {
  const adds = (offset: number, cents = 1): Step[] => [
    [A, offset],
    [A, `UPDATE totals SET value = value + ${cents} WHERE shop = 7`],
    [A, `offset ${offset + 1}`],
  ]
  const offsets = Array.from({ length: 1_000 }, (_, offset) => offset)
  const ids = offsets.map(offset => FIRST + offset)
  const steps = offsets.flatMap(offset => adds(offset, offset === 600 ? 5 : 1))
  const serial = () => offsets.flatMap(offset => adds(offset))
  const { story } = explain(wrongRow('table totals', { shop: '7' }, '1004', ids), steps, serial, 1_000)
  expect(story.find(({ isDecisive }) => isDecisive)!.text).toContain('it has 1 instead of 5')
  expect(story.length).toBeLessThanOrEqual(25)
})

it('says for a stall what each instance waits for or repeats', () => {
  const polls = Array<Step>(6).fill([B, `SELECT 1 FROM parents WHERE id = ${SECOND}`, 'SELECT 0'])
  const steps: Step[] = [[A, 0], [A, `UPDATE a SET b = ${FIRST}`, null], [B, 1], ...polls, [A, 'idle']]
  const { story } = explain({ anomaly: 'no-progress', evidence: {} }, steps, () => [])
  expect(story.map(({ text }) => text).join()).toMatch(/UPDATE a.*no response in \d.*FROM parents.*6 times in all/)
})

it.each([
  [true, 'write-not-awaited'],
  [false, 'commit-before-work'],
])('a real process that sends after its commits, with a second commit before a send: %s, has %s', (isPassed, code) => {
  const service = new ServiceTrace()
  service.lineOfSends = null
  for (const offset of [0, 1, 2])
    service.write(offset * 2_000, 'client-1', 'orders', offset, `{"id":${FIRST + offset}}`)
  const bills = (time: number, offset: number) =>
    service.bill(time, A, offset, `{"id":${FIRST + offset}}`).confirm(time + 2_000, A, offset)
  service.read(10_000, A, 0).commit(12_000, A, 1, null)
  if (!isPassed) bills(15_000, 0)
  service.read(20_000, A, 1).commit(22_000, A, 2, null)
  if (isPassed) bills(25_000, 0)
  bills(30_000, 1).read(40_000, A, 2).commit(42_000, A, 3, null)
  const { trace } = service.observe(45_000, A, { kind: 'process-stopped', how: 'crash', reason: 'killed' })
  const finding = { ...missing(FIRST + 2, 'topic bills'), guarantee: null, isUsers: true, isBuiltIn: true }
  const timeline = buildTimeline(trace, { servers: [], faults: [] })
  const run = { finding: finding as unknown as Finding, trace, timeline, nameOf: String, isReal: true }
  expect(findCauses(run, () => undefined).map(({ cause }) => cause.code)).toEqual([code])
})
