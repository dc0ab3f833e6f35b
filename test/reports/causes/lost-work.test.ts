/** Tests that a cause of lost work names the statement or the library that lost it. */
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it, onTestFinished } from 'vitest'
import type { Finding } from '../../../checkers/contract.ts'
import { findCauses } from '../../../reports/causes/find-causes.ts'
import { buildStory } from '../../../reports/story/build-story.ts'
import { firstDifference } from '../../../reports/story/service/first-difference.ts'
import { attemptLog } from '../../../reports/story/service/attempt-log.ts'
import { isLoggedError } from '../../../src/base/text/log-message.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import { LONG } from '../../long.ts'
import { SMALL } from '../../plan/fixture.ts'
import { run, SERVICE, service } from '../planted-mistakes.ts'
import { ServiceTrace } from '../story/service-trace.ts'

const A = 'client-3'
const B = 'client-4'
const RELAY = 'client-5'
const ID = 1_000_000
const OTHER = 1_000_001
type Step = (service: ServiceTrace, time: number) => unknown

const read: Step = (trace, time) => trace.read(time, A, 0)
const commit: Step = (trace, time) => trace.commit(time, A, 1, null)
const fails: Step = (trace, time) => trace.fail(time, A, '57014 timeout')
const kill: Step = (trace, time) => trace.observe(time, A, { kind: 'process-stopped', how: 'crash', reason: 'killed' })
const sql =
  (text: string, result: string | null, host = A, isOpen = false): Step =>
  (trace, time) =>
    trace.query(time, host, text, result, isOpen)
const fault =
  (kind: string): Step =>
  (trace, time) =>
    trace.observe(time, '', { kind: 'fault', phase: 'start', id: 0, fault: kind, text: `${kind} ${A}` })
const request =
  (id: number, host = A): Step =>
  (trace, time) =>
    trace.observe(time, host, { kind: 'service-requested', id, method: 'POST', path: '/', body: `${id}` })

function runOf(steps: readonly Step[]) {
  const made = new ServiceTrace()
  if (steps.includes(read)) made.write(0, 'client-1', 'orders', 0, `{"id":${ID}}`)
  steps.forEach((step, nth) => step(made, (nth + 1) * 10_000))
  return { trace: made.trace, timeline: buildTimeline(made.trace, { servers: [], faults: [] }), nameOf: String }
}

function explain(given: Pick<Finding, 'anomaly' | 'evidence'>, steps: readonly Step[], serial?: readonly Step[]) {
  const common = { checker: SMALL.workload, status: 'bad', guarantee: null, steps: [], isUsers: true, isBuiltIn: true }
  const seen = { ...runOf(steps), finding: { title: '', contradiction: '', ...common, ...given } as Finding }
  const reference = serial && attemptLog(runOf(serial), { isSerial: true })
  const difference = reference && firstDifference(seen, [reference, reference])
  const found = findCauses({ ...seen, difference }, () => undefined)
  const [cause] = found.map(one => one.cause)
  const story = buildStory({
    ...seen,
    plan: SMALL,
    history: [],
    causes: found,
  })
  return { cause, story, decisive: steps[(story.find(({ isDecisive }) => isDecisive)?.time ?? 0) / 10_000 - 1] }
}

const missing = (sink: string) => ({ anomaly: 'never-handled', evidence: { id: ID, missed: [sink] } })

it.each([
  ['DELETE 0', true],
  ['DELETE 1', false],
])('advises to store the id of a repeated update only if no cleanup has removed it: %s', (deleted, isAdvised) => {
  const work = [sql(`INSERT INTO seen VALUES (${ID})`, 'INSERT 0 1'), sql('UPDATE totals SET n = n + 5', 'UPDATE 1')]
  const values = [{ column: 'n', expected: '5', actual: '10' }]
  const writers = [{ id: ID, deliveries: 2 }]
  const evidence = {
    place: 'table totals',
    difference: 'changed',
    drift: 'surplus',
    row: {},
    values,
    writers,
    diff: [],
  }
  const steps = [read, ...work, sql('DELETE FROM seen WHERE is_old', deleted), kill, read, ...work, commit]
  expect(explain({ anomaly: 'wrong-state', evidence }, steps).cause?.code === 'applied-twice').toBe(isAdvised)
})

describe.each([true, false])('a marker that a record is done, with a reference run: %s', hasReference => {
  const insert = (table: string, rows: number | null) =>
    sql(`INSERT INTO ${table} VALUES (${ID}) ON CONFLICT DO NOTHING`, rows === null ? null : `INSERT 0 ${rows}`)
  const reference = (...steps: Step[]) => (hasReference ? [read, ...steps, commit] : undefined)

  it('is the one that ended the work, and not an earlier idempotent write', () => {
    const begun = [insert('customers', 1), insert('seen', 1)]
    const guard = insert('seen', 0)
    const steps = [read, ...begun, kill, read, insert('customers', 0), guard, commit]
    const { cause, decisive } = explain(missing('table bills'), steps, reference(...begun, insert('bills', 1)))
    expect(cause).toMatchObject({ code: 'marked-done-before-work', evidence: { place: 'table seen' } })
    expect(decisive).toBe(guard)
  })

  it.each([
    [B, true],
    [A, false],
  ])('is the cause unless the row in an outbox comes from a consumer of the record: %s', (host, isCause) => {
    const row = sql(`INSERT INTO events VALUES (${ID})`, 'INSERT 0 1', host)
    const poll = sql('SELECT * FROM events', `SELECT 1 {"order":${ID}}`, RELAY)
    const steps = [row, poll, read, insert('seen', 1), kill, read, insert('seen', 0), commit]
    const { cause } = explain(missing('table bills'), steps, reference(insert('seen', 1), insert('bills', 1)))
    expect(cause?.code === 'marked-done-before-work').toBe(isCause)
  })

  it('is no cause if its transaction has finished another branch of the work', () => {
    const write = (table: string, id = ID) =>
      sql(`INSERT INTO ${table} VALUES (${id}) ON CONFLICT DO NOTHING`, 'INSERT 0 1', A, true)
    const branch = (table: string, id = ID) => [write('seen', id), write(table, id), sql('COMMIT', 'COMMIT')]
    const other = [request(OTHER), ...branch('bills', OTHER)]
    const steps = [...other, read, ...branch('refusals'), kill, read, insert('seen', 0), commit]
    const { cause } = explain(missing('table bills'), steps, reference(...branch('bills')))
    expect(cause?.code).not.toBe('marked-done-before-work')
  })

  it('is not an idempotent write after which the work has failed', () => {
    const steps = [
      read,
      insert('customers', 1),
      kill,
      read,
      insert('customers', 0),
      insert('bills', null),
      fails,
      commit,
    ]
    const { cause } = explain(missing('table bills'), steps, reference(insert('customers', 1), insert('bills', 1)))
    expect(cause?.code).toBe('swallowed-error')
  })

  it('is not found by the poll of a timer that happens to run during a delivery', () => {
    const poll = (count: number) => sql('SELECT count(*) FROM seen', `SELECT 1 {"count":${count}}`)
    const begun = [poll(0), read, poll(0), insert('seen', 1), kill, read]
    const guard = insert('seen', 0)
    const serial = reference(insert('seen', 1), insert('bills', 1))
    const after = (...steps: Step[]) => explain(missing('table bills'), [...begun, ...steps, commit], serial)
    expect(after(guard, poll(1)).decisive).toBe(guard)
    expect(after(poll(1)).cause?.code).not.toBe('marked-done-before-work')
  })

  it('is found by a retry within one delivery', () => {
    const look = (result: string) => sql(`SELECT state FROM payments WHERE id = ${ID}`, result)
    const begun = [look('SELECT 0'), insert('payments', 1)]
    const guard = look('SELECT 1 {"state":"pending"}')
    const steps = [read, ...begun, insert('bills', null), fails, guard, commit]
    const { cause, decisive } = explain(missing('table bills'), steps, reference(...begun, insert('bills', 1)))
    expect(cause).toMatchObject({ code: 'marked-done-before-work', evidence: { place: 'table payments' } })
    expect(decisive).toBe(guard)
  })

  it('is found by a retry that leaves its row pending', () => {
    const pay = (result: string | null) => sql(`UPDATE payments SET state = 'paid' WHERE id = ${ID}`, result)
    const evidence = {
      place: 'table payments',
      difference: 'changed',
      row: { id: `${ID}` },
      values: [{ column: 'state', expected: 'paid', actual: 'pending' }],
      writers: [{ id: ID, topic: 'orders', partition: 0, offset: 0, deliveries: 1 }],
      diff: [],
    }
    const guard = insert('payments', 0)
    const steps = [read, insert('payments', 1), pay(null), fails, guard, commit]
    const serial = reference(insert('payments', 1), pay('UPDATE 1'))
    const { cause, decisive } = explain({ anomaly: 'wrong-state', evidence }, steps, serial)
    expect(cause?.code).toBe('marked-done-before-work')
    expect(decisive).toBe(guard)
  })
})

describe('a request whose row is never sent', () => {
  const store = (id: number, host: string, isOpen = false) =>
    sql(`INSERT INTO events VALUES (${id})`, 'INSERT 0 1', host, isOpen)
  const poll = (after: number, id?: number) =>
    sql(`SELECT * FROM events WHERE id > ${after}`, id ? `SELECT 1 {"order":${id}}` : 'SELECT 0', RELAY)
  const passing = poll(0, OTHER)
  const late = [request(ID), store(ID, A, true), request(OTHER, B), store(OTHER, B), passing, sql('COMMIT', 'COMMIT')]
  const causeOf = (...steps: Step[]) => explain(missing('topic bills'), steps).cause?.code

  it('is blamed on the read with which a cursor passed the uncommitted row', () => {
    const { cause, decisive } = explain(missing('topic bills'), [...late, kill, poll(2)])
    expect(cause).toMatchObject({ code: 'cursor-skips-row', evidence: { id: ID, place: 'table events' } })
    expect(decisive).toBe(passing)
  })

  it('is blamed on that read if its result is cut off, and the relay sends the later row before it reads again', () => {
    const cut = sql('SELECT * FROM events WHERE id > 0', `SELECT 9 {"order":${OTHER + 1}}`, RELAY)
    const send =
      (id: number, host = RELAY): Step =>
      (trace, time) =>
        trace.bill(time, host, id - OTHER, `{"order":${id}}`)
    const begun = [...late.map(step => (step === passing ? cut : step)), send(OTHER + 1)]
    expect(causeOf(...begun, send(OTHER), poll(10))).toBe('cursor-skips-row')
    expect(causeOf(...begun, poll(10), send(OTHER))).toBeUndefined()
    expect(causeOf(...begun, send(OTHER, B), poll(10))).toBeUndefined()
  })

  it('has no cause if the relay gets the row later, or has no cursor', () => {
    expect([causeOf(...late, poll(1, ID)), causeOf(...late, poll(0))]).toEqual([undefined, undefined])
  })

  it.each([
    ['DELETE FROM events WHERE id <= 2', 'DELETE 2'],
    ['UPDATE events SET sent = true WHERE id <= 2', 'UPDATE 2'],
  ])('is not blamed on a cursor if the next read comes after %s', (text, result) => {
    expect(causeOf(...late, sql(text, result, RELAY), poll(2))).toBeUndefined()
    expect(causeOf(...late, poll(2), sql(text, result, RELAY))).toBe('cursor-skips-row')
  })

  it.each([
    ['UPDATE events SET taken = true RETURNING *', 'UPDATE 1', undefined],
    ['DELETE FROM events RETURNING *', 'DELETE 1', undefined],
    [`INSERT INTO events VALUES (${OTHER + 1}) RETURNING *`, 'INSERT 0 1', 'dual-write'],
  ])('distinguishes a relay from a handler by %s', (text, tag, code) => {
    expect(causeOf(sql(text, `${tag} {"order":${OTHER}}`, B), request(ID), store(ID, A), kill)).toBe(code)
  })

  it('is a dual write only if the process ended, and no relay reads the table', () => {
    const stored = [request(ID), store(ID, A)]
    const codes = [causeOf(...stored, kill), causeOf(...stored), causeOf(poll(0, OTHER), ...stored, kill)]
    expect(codes).toEqual(['dual-write', undefined, undefined])
  })
})

it('names no swallowed error without a control run if a kill may have prevented a retry', () => {
  const passes: Step = (trace, time) =>
    trace
      .write(time, 'client-1', 'orders', 1, `{"id":${OTHER}}`)
      .read(time + 2_000, A, 1)
      .commit(time + 4_000, A, 2, null)
  const steps = [read, sql(`INSERT INTO bills VALUES (${ID})`, null), fails, passes]
  const causeOf = (...more: Step[]) => explain(missing('table bills'), [...steps, ...more]).cause?.code
  expect([causeOf(), causeOf(fault('crash'), kill)]).toEqual(['swallowed-error', undefined])
})

it('names a swallowed error without a control run only if the next record waited for the retries', () => {
  const readsNext: Step = (trace, time) =>
    trace.write(time, 'client-1', 'orders', 1, `{"id":${OTHER}}`).read(time + 2_000, A, 1)
  const commitsBoth: Step = (trace, time) => trace.commit(time, A, 2, null)
  const failed = [sql(`INSERT INTO bills VALUES (${ID})`, null), fails]
  const next = [sql(`INSERT INTO bills VALUES (${OTHER})`, null), fails]
  const causeOf = (...steps: Step[]) =>
    explain(missing('table bills'), [read, readsNext, ...failed, ...steps, commitsBoth, fault('crash'), kill]).cause
      ?.code
  expect([causeOf(...failed, ...next), causeOf(...next, ...failed)]).toEqual(['swallowed-error', undefined])
})

describe('a handler that makes no request', () => {
  const causeOf = (line: string | null, step: Step) => {
    const next: Step = (trace, time) => {
      trace.lineOfSends = line
      trace.write(time, 'client-1', 'orders', 1, `{"id":${OTHER}}`).read(time + 2_000, A, 1)
      trace.bill(time + 3_000, A, 0, `{"id":${OTHER}}`).confirm(time + 5_000, A, 0)
      trace.commit(time + 6_000, A, 2, null)
    }
    return explain(missing('topic bills'), [read, step, commit, next]).cause?.code
  }

  it('has swallowed the error of a reset only if the run cannot show all its requests', () => {
    expect([causeOf(null, fault('break')), causeOf('a.js:1', fault('break'))]).toEqual(['swallowed-error', undefined])
  })

  it.each([
    ['{"level":"info","msg":"retrying after TimeoutError: x"}', undefined],
    ['{"level":30,"msg":"ERROR count is 0"}', undefined],
    ['{"event":"TimeoutError: x","level":"debug"}', undefined],
    ['time=1 level=warn msg="TimeoutError: x"', undefined],
    ['12:00:00 [main] \u001b[32mINFO\u001b[0m retrying after TimeoutException: x', undefined],
    ['{"level":"error","msg":"INFO has failed"}', 'swallowed-error'],
    ['ReplyError: unknown command INFO', 'swallowed-error'],
  ])('gets its cause from the log level of %j', (line, code) => {
    expect(causeOf('a.js:1', (trace, time) => trace.observe(time, A, { kind: 'service-wrote', line }))).toBe(code)
    // Verdicts still count the line.
    expect(isLoggedError(line)).toBe(true)
  })
})

it.each([
  ['23505', true, true],
  ['SQLITE_CONSTRAINT_UNIQUE', true, true],
  ['1062', true, true],
  ['42601', false, true],
  ['42601', true, false],
  ['55P03', true, false],
  ['55P03', false, false],
  ['40001', true, false],
  ['SQLITE_BUSY', true, false],
])(
  'decides whether a record is poison if it always gets %s (after a fault: %s, poison: %s)',
  (code, hasFault, isPoison) => {
    const throws: Step = (trace, time) =>
      trace
        .fail(time, A, `${code} no`)
        .observe(time, A, { kind: 'service-threw', error: 'Error: no', source: 'a.js:1' })
    const round = [read, sql(`INSERT INTO bills VALUES (${ID})`, null), throws]
    const stall = { anomaly: 'no-progress', evidence: { unread: [{ partition: 'orders-0', offset: 0 }] } }
    const { cause } = explain(stall, [...(hasFault ? [fault('pause')] : []), ...round, ...round, ...round])
    expect(cause?.code).toBe(isPoison ? 'poison-record' : undefined)
  },
)

it('explains a wrong order with the read that took a later row before a failed write was retried', () => {
  const take = (id: number) => sql('SELECT * FROM outbox WHERE due LIMIT 1', `SELECT 1 {"order":${id}}`)
  const write = (id: number, result: string | null = 'INSERT 0 1') => sql(`INSERT INTO bills VALUES (${id})`, result)
  const stores = (id: number) => [request(id, B), sql(`INSERT INTO outbox VALUES (${id})`, 'INSERT 0 1', B)]
  const evidence = { id: ID, key: 'a', request: 'POST /', later: { id: OTHER }, place: 'table bills' }
  const begun = [...stores(ID), ...stores(OTHER), take(ID)]
  const passing = take(OTHER)
  const after = (...tries: Step[]) =>
    explain({ anomaly: 'out-of-order', evidence }, [...begun, ...tries, passing, write(OTHER), take(ID), write(ID)])
  const { cause, story } = after(write(ID, null), fails)
  expect(cause).toMatchObject({ code: 'row-overtaken', fix: expect.not.stringContaining('SKIP LOCKED') })
  // The failed write, the read of the later row, its write, and the retry.
  expect(story.map(({ time }) => time)).toEqual(expect.arrayContaining([60_000, 80_000, 90_000, 110_000]))
})

const FRAMEWORK = `
const { Kafka } = require('kafkajs')
exports.consume = async handler => {
  const consumer = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(',') }).consumer({ groupId: 'billing' })
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({ async eachMessage({ message }) {
    try { await handler(message.value) } catch (error) { console.error(error.stack) }
  } })
}`
const HANDLER = `
async function charge(body) {
  const { ok } = await fetch('http://bank.test/charges', { method: 'POST', body })
  if (!ok) throw new Error('refused')
}
require('frame').consume(process.env.CATCHES ? body => charge(body).catch(console.error) : charge)`

it('names the framework that drops what the handler throws, but not if the handler catches it', LONG, async () => {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'trial-framework-')))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  mkdirSync(join(folder, 'node_modules', 'frame'), { recursive: true })
  const kafkajs = fileURLToPath(new URL('../../../node_modules/kafkajs', import.meta.url))
  symlinkSync(kafkajs, join(folder, 'node_modules', 'kafkajs'), 'junction')
  writeFileSync(join(folder, 'node_modules', 'frame', 'index.js'), FRAMEWORK)
  writeFileSync(join(folder, 'main.cjs'), HANDLER)
  const refused = {
    when: { on: { kind: 'dependency-used', name: 'call' }, nth: 2, after: 0 },
    action: { kind: 'http-error', target: SERVICE, operation: 'call', error: '503', once: true, durationUs: 0 },
  } as const
  const causeWith = async (env: Record<string, string>) => {
    const [cause] = (await run('k', [refused], service({ entry: join(folder, 'main.cjs'), env }))).causes
    return [cause?.code, cause?.evidence['framework']]
  }
  expect(await causeWith({})).toEqual(['swallowed-error', 'frame'])
  expect(await causeWith({ CATCHES: '1' })).toEqual(['swallowed-error', undefined])
})
