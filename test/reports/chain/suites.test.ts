/** Tests the chains of property suites: which steps their stories have, and which causes their checkers confirm. */
import { describe, expect, it } from 'vitest'
import { LONG } from '../../long.ts'
import { SuiteTrace } from './suite-trace.ts'

const COUNTER = { name: 'linearizable', model: 'counter' }
const REGISTER = { name: 'linearizable', model: 'register' }
const SET = { name: 'set' }
const READ = 'SELECT n FROM counter'
const row = (n: number): string => `SELECT 1 {"n":${n}}`

describe('an addition whose record is stored twice', () => {
  const wallet = (balance: number) =>
    new SuiteTrace()
      .invoke(2, 'add', 5)
      .send(2, 'a: 5', 0, false)
      .send(2, 'a: 5', 1)
      .end(2)
      .fetch(2, 0, 1)
      .fetch(1, 0, 1)
      .invoke(1, 'read')
      .send(1, 'b: 0', 2)
      .fetch(1, 2)
      .end(1, balance)
      .checkedBy(COUNTER)

  it('marks both sends and the fetch of the reader, but not the fetch of another client', () => {
    const { outline, cause } = wallet(10)
    expect(outline).toEqual([
      'client-2 written',
      'client-2 written',
      'client-1 polled',
      'client-1 written',
      'client-1 returned',
    ])
    expect(cause).toBe('retried-write')
  })

  it('is no cause of a sum that the copy does not explain', () => {
    expect(wallet(7).cause).toBeUndefined()
  })
})

describe('two additions that read the same value', () => {
  const race = (update: (value: number) => string, result: number) =>
    new SuiteTrace()
      .sql(1, 'CREATE TABLE counter (n int)', 'CREATE TABLE')
      .invoke(1, 'add', 3)
      .invoke(2, 'add', 4)
      .sql(1, READ, row(0))
      .sql(2, READ, row(0))
      .sql(1, update(3), 'UPDATE 1')
      .sql(2, update(4), 'UPDATE 1')
      .end(1)
      .end(2)
      .invoke(1, 'read')
      .sql(1, READ, row(result))
      .end(1, result)
      .checkedBy(COUNTER)
  const set = (value: number): string => `UPDATE counter SET n = ${value}`

  it('lose an update, and the story has their statements without the migration', () => {
    expect(race(set, 4)).toMatchObject({ cause: 'lost-update', statements: [READ, READ, set(3), set(4), READ] })
  })

  it('are no cause if the server computes the sum, or if the result is not that of the second', () => {
    expect(race(value => `UPDATE counter SET n = n + ${value}`, 4).cause).toBeUndefined()
    expect(race(set, 9).cause).toBeUndefined()
  })
})

describe('the cause of a wrong result', () => {
  const added = (): SuiteTrace => new SuiteTrace().invoke(1, 'add', 8)
  const causeOfLoss = (trace: SuiteTrace) => trace.invoke(2, 'read').end(2, []).checkedBy(SET).cause
  const INSERT = 'INSERT INTO items VALUES (8)'

  it.each([
    ['swallowed-error', added().sql(1, INSERT, null, '57P01 terminated').end(1)],
    ['unchecked-write', added().sql(1, 'UPDATE items SET last = 8 WHERE version = 2', 'UPDATE 0').end(1)],
    ['response-before-write', added().end(1).send(1, '8', null)],
    ['begins-at-end', added().send(1, '8', 0).end(1).beginAtEnd(2, 1)],
    [undefined, added().sql(1, INSERT, null, '57P01 terminated').sql(1, INSERT, 'INSERT 0 1').end(1)],
    [undefined, added().send(1, '8', 0).end(1).beginAtEnd(1, 1)],
  ])('is %s for lost element %#', (cause, trace) => {
    expect(causeOfLoss(trace)).toBe(cause)
  })

  it('is the operation that wrote a list back without the element', () => {
    const LIST = 'SELECT items FROM lists'
    const set = (value: number | string) => `UPDATE lists SET items = '[${value}]'`
    const trace = added()
      .invoke(2, 'add', 9)
      .sql(1, LIST, 'SELECT 1 {"items":"[]"}')
      .sql(2, LIST, 'SELECT 1 {"items":"[]"}')
    trace.sql(1, set(8), 'UPDATE 1').end(1).sql(2, set(9), 'UPDATE 1').end(2)
    trace.invoke(1, 'add', 10).sql(1, LIST, 'SELECT 1 {"items":"[9]"}').sql(1, set('9,10'), 'UPDATE 1').end(1)
    trace.invoke(1, 'read').sql(1, LIST, 'SELECT 1 {"items":"[9,10]"}')
    expect(trace.end(1, [9, 10]).checkedBy(SET)).toMatchObject({
      cause: 'lost-update',
      statements: [LIST, LIST, set(8), set(9), LIST],
    })
  })

  const commits = (trace: SuiteTrace): SuiteTrace => {
    const commit = { groupId: 'g', offsets: [{ topic: 'bills', partition: 0, offset: 1 }] }
    trace.run
      .observe(trace.now, 'client-3', { kind: 'service-commits', ...commit, transactionalId: null, source: null })
      .observe(trace.now, 'client-3', { kind: 'client-committed', ...commit, memberId: 'm', generationId: 1 })
    return trace
  }
  const fetched = (): SuiteTrace => added().send(1, '8', 0).end(1).fetch(3, 0)

  it.each([
    ['swallowed-error', commits(fetched().sql(3, INSERT, null, '53100 full'))],
    ['write-not-awaited', commits(fetched().sql(3, INSERT, null))],
    ['commit-before-work', commits(fetched()).sql(3, INSERT, null, '53100 full')],
    [undefined, commits(fetched().sql(3, INSERT, 'INSERT 0 1'))],
    [undefined, commits(fetched())],
  ])('is %s for commit %# of a consumer', (cause, trace) => {
    trace.invoke(2, 'read').sql(2, 'SELECT * FROM items', 'SELECT 0')
    expect(trace.end(2, []).checkedBy(SET).cause).toBe(cause)
  })

  it('is a reused sequence number, and the story has the batch that had it first', () => {
    const trace = new SuiteTrace().invoke(1, 'add', 5).send(1, '5', 0).end(1)
    trace.run.duplicatesBelow = 1
    const { cause, outline } = trace
      .invoke(1, 'add', 8)
      .send(1, '8', 0)
      .end(1)
      .invoke(1, 'read')
      .end(1, [5])
      .checkedBy(SET)
    expect([cause, outline]).toEqual([
      'client-reuses-sequence',
      ['client-1 written', 'client-1 written', 'client-1 returned'],
    ])
  })

  it.each([
    [12, 'failed-but-applied'],
    [13, undefined],
  ])('after a failed write of 12 and a read of %d is %s', (read, cause) => {
    const trace = new SuiteTrace().invoke(1, 'write', 12).end(1, 12, 'fail').invoke(1, 'read').end(1, read)
    expect(trace.checkedBy(REGISTER).cause).toBe(cause)
  })

  it('is a write that took effect only after its operation had returned', () => {
    const trace = new SuiteTrace().invoke(1, 'add', 3).end(1).invoke(2, 'read').sql(2, READ, row(0)).end(2, 0)
    expect(trace.sql(1, 'UPDATE counter SET n = n + 3', 'UPDATE 1').checkedBy(COUNTER).cause).toBe(
      'response-before-write',
    )
  })

  it('is a view that had not fetched the record yet', () => {
    const trace = added().send(1, '8', 0).end(1).invoke(2, 'read').end(2, 0).fetch(2, 0)
    expect(trace.checkedBy(COUNTER).cause).toBe('stale-view')
  })

  it('is no stale view if the record was appended only after the read', () => {
    const trace = added().send(1, '8', null).end(1).invoke(2, 'read').end(2, 0).send(1, '8', 0).fetch(2, 0)
    expect(trace.checkedBy(COUNTER).cause).not.toBe('stale-view')
  })

  it('is a record that the reader fetched twice', () => {
    const trace = added().send(1, '8', 0).end(1).fetch(2, 0).fetch(2, 0).invoke(2, 'read').end(2, 16)
    expect(trace.checkedBy(COUNTER).cause).toBe('not-idempotent')
  })

  it.each([
    [true, 'check-then-act'],
    [false, undefined],
  ])('of a ticket that two single statements return, if they overlap (%s), is %s', (overlaps, cause) => {
    const TAKE = 'INSERT INTO tickets SELECT max(n) + 1 FROM tickets RETURNING n'
    const trace = new SuiteTrace().invoke(1, 'generate').invoke(2, 'generate').sql(1, TAKE, null)
    const end = {
      kind: 'service-query-ended',
      id: 0,
      result: 'INSERT 0 1 {"n":7}',
      error: null,
      isOpen: false,
    } as const
    const ends = (client: string) => trace.run.observe(trace.now, client, { ...end, source: null })
    if (!overlaps) ends('client-1')
    trace.sql(2, TAKE, null)
    if (overlaps) ends('client-1')
    ends('client-2')
    expect(trace.end(1, 7).end(2, 7).checkedBy({ name: 'unique-ids' }).cause).toBe(cause)
  })

  it('is a counter that two operations read before either wrote it', () => {
    const trace = new SuiteTrace().invoke(1, 'generate').invoke(2, 'generate').sql(1, READ, row(0)).sql(2, READ, row(0))
    for (const client of [1, 2]) trace.sql(client, 'UPDATE counter SET n = 1', 'UPDATE 1').end(client, 1)
    expect(trace.checkedBy({ name: 'unique-ids' }).cause).toBe('check-then-act')
  })
})

it('follows a job from its operation through the worker that takes it, and leaves out polls and other jobs', () => {
  const TAKE = "UPDATE jobs SET state = 'active' WHERE state = 'new' RETURNING id, value"
  const trace = new SuiteTrace()
  for (const value of [75, 76])
    trace.invoke(1, 'add', value).sql(1, `INSERT INTO jobs (value) VALUES (${value})`, 'INSERT 0 1').end(1)
  const { statements, cause } = trace
    .sql(2, TAKE, 'UPDATE 2 {"id":1,"value":75} {"id":2,"value":76}')
    .sql(2, 'INSERT INTO done VALUES (75)', 'INSERT 0 1')
    .sql(2, 'DELETE FROM jobs WHERE id = 1', 'DELETE 1')
    .sql(2, 'DELETE FROM jobs WHERE id = 2', 'DELETE 1')
    .sql(2, TAKE, 'UPDATE 0')
    .invoke(1, 'read')
    .sql(1, 'SELECT value FROM done', 'SELECT 1 {"value":75}')
    .end(1, [75])
    .sql(2, 'INSERT INTO done VALUES (76)', 'INSERT 0 1')
    .checkedBy(SET)
  expect(statements).toEqual([
    'INSERT INTO jobs (value) VALUES (76)',
    TAKE,
    'DELETE FROM jobs WHERE id = 2',
    'SELECT value FROM done',
    'INSERT INTO done VALUES (76)',
  ])
  expect(cause).toBe('commit-before-work')
})

describe('an operation that never ends', () => {
  const failed = (): SuiteTrace =>
    new SuiteTrace()
      .invoke(1, 'add', 1)
      .sql(1, 'INSERT INTO items VALUES (1)', null, '57P01 terminated')
      .end(1, 1, 'info')

  it('and makes no request has the last error of its process in its story', () => {
    expect(failed().invoke(1, 'add', 2).stalled()).toMatchObject({
      cause: undefined,
      outline: ['client-1 written', 'client-1 invoked', 'run waiting'],
    })
  })

  it('has no cause while its statement is in progress', () => {
    expect(failed().invoke(1, 'add', 2).sql(1, 'INSERT INTO items VALUES (2)', null).stalled().cause).toBeUndefined()
  })

  const asked = (): SuiteTrace => failed().invoke(1, 'ask').send(1, 'request a1b2c3d4', 0).fetch(2, 0)

  it('has no cause if its request was read and the reply is missing, but shows who read it', () => {
    expect(asked().stalled()).toMatchObject({
      cause: undefined,
      outline: ['client-1 written', 'client-2 polled', 'run waiting'],
    })
  })

  it('has skipped its reply if its consumer began after it', () => {
    expect(asked().send(2, 'reply a1b2c3d4', 1).fetch(1, 0).beginAtEnd(1, 2).stalled().cause).toBe('begins-at-end')
  })

  it.each([
    [0, 'begins-at-end'],
    [1_000_000, undefined],
  ])('that has fetched its reply, and lost the partition %d µs later, has the cause %s', (afterUs, cause) => {
    const fetched = asked().send(2, 'reply a1b2c3d4', 1).fetch(1, 0, 1)
    expect(fetched.lose(1, afterUs).beginAtEnd(1, 2).stalled().cause).toBe(cause)
  })
})

it('builds the story of a history of 2000 operations in seconds, although no cause fits it', LONG, () => {
  const trace = new SuiteTrace()
  for (let nth = 0; nth < 1_000; nth++) {
    trace.invoke(1, 'add', 1).send(1, `k${nth}: 1`, nth).end(1)
    trace
      .fetch(1, nth)
      .fetch(2, nth)
      .invoke(2, 'read')
      .end(2, nth + 1)
  }
  const before = process.cpuUsage()
  expect(trace.invoke(2, 'read').end(2, 5_000).checkedBy(COUNTER).cause).toBeUndefined()
  expect(process.cpuUsage(before).user).toBeLessThan(30e6)
})
