/** Tests chains that only resemble a known mistake. A checker would accept each of their predictions. */
import { describe, expect, it, onTestFinished } from 'vitest'
import { forgetSecrets } from '../../../src/base/secrets/secrets.ts'
import { RunCredentials } from '../../../src/service/hosting/secrets/run-credentials.ts'
import { SuiteTrace } from './suite-trace.ts'

const COUNTER = { name: 'linearizable', model: 'counter' }
const SET = { name: 'set' }
const SUM = 'SELECT n FROM counter'
const INSERT = 'INSERT INTO items VALUES (8)'

const causeOfSum = (trace: SuiteTrace, n: number) =>
  trace.invoke(2, 'read').sql(2, SUM, `SELECT 1 {"n":${n}}`).end(2, n).checkedBy(COUNTER).cause
const lossIn = (trace: SuiteTrace) =>
  trace.invoke(2, 'read').sql(2, 'SELECT * FROM items', 'SELECT 0').end(2, []).checkedBy(SET)
const added = (): SuiteTrace => new SuiteTrace().invoke(1, 'add', 8)

describe('a send', () => {
  it('is no retry of an earlier operation with an equal argument', () => {
    const trace = new SuiteTrace().invoke(1, 'add', 5).send(1, '5', 0).end(1).fetch(1, 0)
    trace.invoke(1, 'add', 5).send(1, '5', 1).end(1).fetch(1, 1)
    const { cause, story } = trace.invoke(1, 'read').end(1, 15).checkedBy(COUNTER)
    expect(cause).toBeUndefined()
    expect(story.filter(({ text }) => text.includes('again'))).toEqual([])
  })

  it('that a library retries late does not belong to the operation that is then in progress', () => {
    const trace = added().send(1, '8', null).end(1)
    trace.invoke(1, 'add', 3).send(1, '8', 0, false).send(1, '8', 1).send(1, '3', 2).end(1)
    expect(trace.fetch(2, 0, 2).invoke(2, 'read').end(2, 14).checkedBy(COUNTER).cause).toBeUndefined()
  })

  it('that was acknowledged is not said to be unstored', () => {
    const trace = added().send(1, '8', null)
    trace.run.confirm(trace.now, 'client-1', 0)
    expect(lossIn(trace.end(1)).story[0]!.text).not.toContain('no broker')
  })
})

describe('a lost write without a response', () => {
  const thrown = { kind: 'service-send-threw', partitions: ['bills-0'], error: 'Error: ECONNREFUSED' } as const
  const lossOf = (trace: SuiteTrace) => trace.invoke(2, 'read').end(2, []).checkedBy(SET)

  it('was awaited if its send threw before the operation returned', () => {
    const trace = added().send(1, '8', null)
    trace.run.observe(trace.now, 'client-1', thrown)
    const { cause, story } = lossOf(trace.end(1))
    expect(cause).toBe('swallowed-error')
    expect(story.find(({ text }) => text.includes('ECONNREFUSED'))?.isOnChain).toBe(true)
  })

  it('was not awaited if its send threw only afterwards', () => {
    const trace = added().send(1, '8', null).end(1)
    trace.run.observe(trace.now, 'client-1', thrown)
    expect(lossOf(trace).cause).toBe('response-before-write')
  })

  it.each([
    [true, undefined],
    [false, 'response-before-write'],
  ])('has, if other operations wait for theirs (%s), the cause %s', (waits, cause) => {
    const trace = new SuiteTrace().invoke(1, 'add', 3).send(1, '3', 0, waits).end(1)
    if (!waits) trace.run.confirm(trace.now, 'client-1', 0)
    trace.invoke(1, 'add', 8).send(1, '8', null)
    for (let step = 0; step < 20; step++) void trace.now
    expect(trace.end(1).fetch(2, 0).invoke(2, 'read').end(2, [3]).checkedBy(SET).cause).toBe(cause)
  })
})

describe('no cause rests on', () => {
  it('a cleanup that has changed no row', () => {
    const trace = added().sql(1, 'INSERT INTO outbox VALUES (8)', 'INSERT 0 1')
    expect(lossIn(trace.sql(1, 'DELETE FROM items WHERE expired', 'DELETE 0').end(1)).cause).toBeUndefined()
  })

  it('the audit row of an operation that has failed', () => {
    const trace = added().sql(1, "INSERT INTO audit VALUES ('refused')", 'INSERT 0 1').end(1, 8, 'fail')
    trace.invoke(1, 'add', 8).sql(1, 'UPDATE counter SET n = n + 8', 'UPDATE 1').end(1)
    expect(causeOfSum(trace, 16)).toBeUndefined()
  })

  it('what a worker in the same process writes after the operation has stored its job', () => {
    const trace = added().sql(1, 'INSERT INTO jobs VALUES (8)', 'INSERT 0 1').end(1)
    trace.invoke(2, 'read').sql(2, 'SELECT * FROM items', 'SELECT 0').end(2, [])
    expect(trace.sql(1, INSERT, 'INSERT 0 1').checkedBy(SET).cause).toBeUndefined()
  })

  it('a consumer that began at the end, if the element had reached the table that was read', () => {
    const { cause, outline } = lossIn(added().sql(1, INSERT, 'INSERT 0 1').send(1, '8', 0).end(1).beginAtEnd(2, 1))
    expect(cause).toBeUndefined()
    expect(outline).not.toContain('client-2 record-missed')
  })

  it('a late fetch, if the operation had written the table that was read', () => {
    const trace = added().sql(1, 'UPDATE counter SET n = n + 8', 'UPDATE 1').send(1, '8', 0).end(1)
    trace.invoke(2, 'read').sql(2, SUM, 'SELECT 1 {"n":0}').end(2, 0).fetch(2, 0)
    expect(trace.checkedBy(COUNTER).cause).toBeUndefined()
  })

  it('two inserts after the same read, if a sum lacks one of them', () => {
    const trace = added().invoke(3, 'add', 3)
    for (const client of [1, 3]) trace.sql(client, SUM, 'SELECT 0')
    trace.sql(1, 'INSERT INTO counter VALUES (8)', 'INSERT 0 1').sql(3, 'INSERT INTO counter VALUES (3)', 'INSERT 0 1')
    expect(causeOfSum(trace.end(1).end(3), 3)).toBeUndefined()
  })

  it('the commit of a consumer that went on to store later records before it crashed', () => {
    const trace = added().send(1, '8', 0).end(1).fetch(3, 0)
    const commit = { groupId: 'g', offsets: [{ topic: 'bills', partition: 0, offset: 1 }] }
    trace.run
      .observe(trace.now, 'client-3', { kind: 'service-commits', ...commit, transactionalId: null, source: null })
      .observe(trace.now, 'client-3', { kind: 'client-committed', ...commit, memberId: 'm', generationId: 1 })
    trace.fetch(3, 1).sql(3, 'INSERT INTO items VALUES (9)', 'INSERT 0 1')
    trace.run.observe(trace.now, 'client-3', { kind: 'process-stopped', how: 'crash', reason: 'killed' })
    expect(lossIn(trace).cause).toBeUndefined()
  })
})

describe('a job that two dequeues race for is not blamed on', () => {
  const ENQUEUE = 'INSERT INTO jobs VALUES (12)'
  const NEXT = 'SELECT * FROM jobs'
  const DELETE = 'DELETE FROM jobs WHERE id = 1'
  const enqueue = (): SuiteTrace => new SuiteTrace().invoke(1, 'enqueue', 12)
  function causeOfRace(trace: SuiteTrace) {
    trace.end(1).invoke(1, 'dequeue').invoke(2, 'dequeue')
    for (const client of [1, 2]) trace.sql(client, NEXT, 'SELECT 1 {"id":1,"v":12}')
    trace.sql(2, DELETE, 'DELETE 1').sql(1, DELETE, 'DELETE 0').end(1, 12).end(2, 12)
    return trace.invoke(1, 'drain').end(1, []).checkedBy({ name: 'total-queue' }).cause
  }

  it('the retry of an insert that the database never got', () => {
    const trace = enqueue().sql(1, ENQUEUE, null).sql(1, ENQUEUE, null).ran(1, ENQUEUE)
    const end = { id: 1, result: 'INSERT 0 1', error: null, isOpen: false, source: null }
    trace.run.observe(trace.now, 'client-1', { kind: 'service-query-ended', ...end })
    expect(causeOfRace(trace)).toBe('check-then-act')
  })

  it('the copy of a record that nobody reads', () => {
    const trace = enqueue().sql(1, ENQUEUE, 'INSERT 0 1').send(1, '12', 0, false).send(1, '12', 1)
    expect(causeOfRace(trace)).toBe('check-then-act')
  })
})

describe('a record that two processes get explains a doubled sum only if both add it', () => {
  const ADD = 'UPDATE counter SET n = n + 8'
  const AUDIT = 'INSERT INTO audit VALUES (8)'

  it.each([
    [[AUDIT], [ADD], undefined],
    [[AUDIT, ADD], [AUDIT], undefined],
    [[AUDIT, ADD], [AUDIT, ADD], 'not-idempotent'],
  ])('%j and %j', (first, second, cause) => {
    const trace = added().send(1, '8', 0).end(1)
    for (const [nth, statements] of [first, second].entries()) {
      trace.fetch(3 + nth, 0)
      for (const sql of statements) trace.sql(3 + nth, sql, sql === ADD ? 'UPDATE 1' : 'INSERT 0 1')
    }
    expect(causeOfSum(trace, 16)).toBe(cause)
  })
})

describe('a send without a response', () => {
  const retried = (waitUs: number, between?: (trace: SuiteTrace) => void) => {
    const trace = added().send(1, '8', 0, false).wait(waitUs)
    between?.(trace)
    return trace.send(1, '8', 1).end(1).fetch(2, 0, 1).invoke(2, 'read').end(2, 16).checkedBy(COUNTER)
  }
  const closed = (kind: 'closed' | 'reset') => (trace: SuiteTrace) =>
    trace.run.trace.connection(kind, trace.now, 1, 'client-1', 'broker-1')

  it.each([
    ['has timed out if the client repeats it by itself', 30e6, undefined, true],
    ['has timed out if the client closes the connection', 30e6, closed('closed'), true],
    ['has not timed out if it is repeated at once', 0, undefined, false],
    ['has not timed out if its connection is reset', 30e6, closed('reset'), false],
    [
      'has not timed out if its broker stops',
      30e6,
      (trace: SuiteTrace) => trace.run.trace.process('stopped', trace.now, 'broker-1', 0, 'crash'),
      false,
    ],
  ])('%s', (_, waitUs, between, hasTimedOut) => {
    const { story, text } = retried(waitUs, between)
    expect([story[0]!.text.includes('times out'), text!.includes('timed out')]).toEqual([hasTimedOut, hasTimedOut])
  })

  it('is stored twice because its producer is not idempotent', () => {
    expect(retried(0).text).toContain('not idempotent')
  })
})

describe('an operation that never ends is not said to wait within its process', () => {
  const failed = (): SuiteTrace => added().sql(1, INSERT, null, '57P01 terminated').end(1, 8, 'info')

  it('if it keeps retrying', () => {
    const trace = failed().invoke(1, 'add', 2)
    for (let nth = 0; nth < 5; nth++) trace.sql(1, 'INSERT INTO items VALUES (2)', null, '25P02 aborted')
    expect(trace.stalled().cause).toBeUndefined()
  })

  it('if it may be waiting for a record', () => {
    expect(failed().fetch(1, 0).invoke(1, 'dequeue').stalled().cause).toBeUndefined()
  })
})

it('names the copy that explains the sum, although many earlier copies were ignored', () => {
  const trace = new SuiteTrace()
  for (let nth = 0; nth < 10; nth++) {
    const value = nth < 9 ? 100 * (nth + 1) : 7
    trace
      .invoke(1, 'add', value)
      .send(1, `${value}`, 2 * nth, false)
      .send(1, `${value}`, 2 * nth + 1)
      .end(1)
  }
  const { story } = trace.fetch(2, 0, 19).invoke(2, 'read').end(2, 4_514).checkedBy(COUNTER)
  expect(story.find(({ isDecisive }) => isDecisive)!.text).toContain('add 7')
})

it.each([
  ['body', '', 'client_secret=Xk29fjQ8zLp4Vw7R'],
  ['query', '?client_secret=Xk29fjQ8zLp4Vw7R', ''],
])('masks a credential in the %s of a call', (_, query, body) => {
  const trace = added()
  const call = { method: 'POST', url: `https://login.example/token${query}`, source: null } as const
  onTestFinished(forgetSecrets)
  new RunCredentials().calls({ ...call, headers: {}, body })
  trace.run.observe(trace.now, 'client-1', { kind: 'service-called', ...call, body })
  const { text } = lossIn(trace.end(1)).story[0]!
  expect([text.includes('client_secret'), text.includes('Xk29fjQ8zLp4Vw7R')]).toEqual([true, false])
})
