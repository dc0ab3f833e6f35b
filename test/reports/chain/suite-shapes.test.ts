/** Tests the causes that property suites get for races, caches, job queues and a user's own check. */
// @module-tag long
import { describe, expect, it } from 'vitest'
import { SuiteTrace } from './suite-trace.ts'

const COUNTER = { name: 'linearizable', model: 'counter' }
const REGISTER = { name: 'linearizable', model: 'register' }

describe('a job that two dequeues return', () => {
  const NEXT = 'SELECT id, v FROM jobs LIMIT 1'
  const JOB = 'SELECT 1 {"id":1,"v":12}'
  const DELETE = 'DELETE FROM jobs WHERE id = 1'
  const queued = (): SuiteTrace =>
    new SuiteTrace().invoke(1, 'enqueue', 12).sql(1, 'INSERT INTO jobs (v) VALUES (12)', 'INSERT 0 1').end(1)
  const causeOf = (trace: SuiteTrace) => trace.invoke(1, 'drain').end(1, []).checkedBy({ name: 'total-queue' }).cause

  it('is a race if both read it before it was deleted', () => {
    const trace = queued().invoke(1, 'dequeue').invoke(2, 'dequeue').sql(1, NEXT, JOB).sql(2, NEXT, JOB)
    expect(causeOf(trace.sql(2, DELETE, 'DELETE 1').sql(1, DELETE, 'DELETE 0').end(1, 12).end(2, 12))).toBe(
      'check-then-act',
    )
  })

  it('is no race if the second read it after the write of the first', () => {
    const trace = queued()
    for (const client of [1, 2])
      trace
        .invoke(client, 'dequeue')
        .sql(client, NEXT, JOB)
        .sql(client, 'UPDATE jobs SET done = true WHERE id = 1', 'UPDATE 1')
        .end(client, 12)
    expect(causeOf(trace)).toBeUndefined()
  })
})

describe('a lost update under a lock is blamed on the line', () => {
  const LOCK = 'SET lock me PX 2000 NX'
  const locked = (): SuiteTrace => new SuiteTrace().invoke(1, 'add', 3).invoke(2, 'add', 4).redis(1, LOCK, 'OK', 'lock')
  const scripted = new SuiteTrace().invoke(1, 'add', 3).invoke(2, 'add', 4)
  for (const client of [1, 2]) scripted.redis(client, 'EVAL script lock', 'nil', 'lock')
  const raced = (trace: SuiteTrace) => {
    trace.redis(1, 'GET n', '0').redis(2, 'GET n', '0').redis(1, 'SET n 3', 'OK', 'n').redis(2, 'SET n 4', 'OK', 'n')
    return trace.end(1).end(2).invoke(1, 'read').redis(1, 'GET n', '4').end(1, 4).checkedBy(COUNTER)
  }

  it.each([
    ['that took a lock which then expired', locked().redis(2, LOCK, 'OK', 'lock'), 0],
    ['that ignored a refusal', locked().redis(2, LOCK, 'nil', 'lock'), 1],
    ['that released it early', locked().redis(1, 'DEL lock', '1', 'lock').redis(2, LOCK, 'OK', 'lock'), 1],
    [
      'that took it, if only the second released it early',
      locked().redis(2, LOCK, 'OK', 'lock').redis(2, 'DEL lock', '1', 'lock'),
      0,
    ],
    ['of the read, if the result of a script says nothing', scripted, 3],
    ['of the read, if the locks differ', locked().redis(2, 'SET other me NX', 'OK', 'other'), 3],
  ])('%s', (_, trace, line) => {
    expect(raced(trace)).toMatchObject({ cause: 'lost-update', line: `redis.js:${line}` })
  })
})

describe('a stale read', () => {
  const written = (): SuiteTrace =>
    new SuiteTrace().invoke(1, 'write', 15).redis(1, 'SET source 15', 'OK', 'source').end(1)
  const write = (trace: SuiteTrace): SuiteTrace =>
    trace.invoke(1, 'write', 16).redis(1, 'SET source 16', 'OK', 'source')

  it('comes from a cache that was filled after its invalidation, which is no unchecked write', () => {
    const trace = write(written().invoke(2, 'read').redis(2, 'GET source', '15'))
      .redis(1, 'DEL copy', '0', 'copy')
      .end(1)
    trace.redis(2, 'SET copy 15', 'OK', 'copy').end(2, 15).invoke(2, 'read').redis(2, 'GET copy', '15').end(2, 15)
    expect(trace.checkedBy(REGISTER)).toMatchObject({ cause: 'stale-cache', line: 'redis.js:4' })
  })

  it.each([
    ['15', 'stale-cache'],
    ['nil', undefined],
  ])('from the memory of a process that has read %s is %s', (read, cause) => {
    const trace = write(written().redis(2, 'GET source', read)).end(1)
    expect(trace.invoke(2, 'read').end(2, 15).checkedBy(REGISTER).cause).toBe(cause)
  })
})

it.each([
  ['DELETE FROM jobs RETURNING v', 'commit-before-work'],
  ['UPDATE jobs SET leased = true RETURNING v', undefined],
])('a worker that crashes after `%s` is %s', (take, cause) => {
  const trace = new SuiteTrace().invoke(1, 'add', 7).sql(1, 'INSERT INTO jobs VALUES (7)', 'INSERT 0 1').end(1)
  trace.sql(3, take, `${take.split(' ')[0]} 1 {"v":7}`)
  trace.run.observe(trace.now, 'client-3', { kind: 'process-stopped', how: 'crash', reason: 'killed' })
  trace.invoke(2, 'read').sql(2, 'SELECT v FROM done', 'SELECT 0').end(2, [])
  expect(trace.checkedBy({ name: 'set' }).cause).toBe(cause)
})

it('shows a statement that the database ran after a later one', () => {
  const ADD = 'UPDATE counter SET n = n + 3'
  const READ = 'SELECT n FROM counter'
  const trace = new SuiteTrace().invoke(1, 'add', 3).sql(1, ADD, null)
  trace.invoke(2, 'add', 4).sql(2, READ, 'SELECT 1 {"n":0}').end(2).ran(1, ADD)
  expect(trace.refused().story.at(-1)!.text).toMatch(/^postgres runs the UPDATE of client-1/)
})

it('shows a statement that has waited for a lock after the one that releases it at the same time', () => {
  const TAKE = 'UPDATE locks SET owner = 3'
  const RELEASE = 'DELETE FROM locks WHERE owner = 4'
  const trace = new SuiteTrace().invoke(1, 'add', 3).sql(1, TAKE, null).invoke(2, 'add', 4).sql(2, RELEASE, null)
  const time = trace.now
  const { story } = trace.ran(2, RELEASE, time).ran(1, TAKE, time).refused()
  expect(story.flatMap(({ text }) => /^postgres runs the (\w+)/.exec(text)?.[1] ?? [])).toEqual(['DELETE', 'UPDATE'])
})

describe("the cause of a finding of the user's check", () => {
  const race = (read: string, rows: string, write: (client: number) => string): SuiteTrace => {
    const trace = new SuiteTrace().invoke(1, 'book', 5).invoke(2, 'book', 6).sql(1, read, rows).sql(2, read, rows)
    for (const client of [1, 2])
      trace.sql(client, write(client), write(1).startsWith('INSERT') ? 'INSERT 0 1' : 'UPDATE 1').end(client)
    return trace
  }
  const READ = 'SELECT n FROM seats'
  const ROW = 'SELECT 1 {"n":100}'

  it.each([
    ['check-then-insert', race(READ, 'SELECT 0', () => 'INSERT INTO seats VALUES (23)')],
    ['lost-update', race(READ, ROW, () => 'UPDATE seats SET n = 99 WHERE id = 9')],
    ['check-then-act', race(READ, ROW, client => `UPDATE seats SET n = 99 WHERE id = ${client}`)],
    ['check-then-act', race(READ, ROW, () => 'UPDATE seats SET n = n - 60')],
  ])('is %s for race %#, unless the operations also fail one at a time', (cause, trace) => {
    expect([trace.refused().cause, trace.refused(false).cause]).toEqual([cause, undefined])
  })

  const DEBIT = 'UPDATE a SET n = n - 1'
  const CREDIT = 'UPDATE b SET n = n + 1'
  const interrupted = (): SuiteTrace =>
    new SuiteTrace()
      .invoke(2, 'move')
      .sql(2, DEBIT, 'UPDATE 1')
      .sql(2, CREDIT, 'UPDATE 1')
      .end(2)
      .invoke(1, 'move')
      .sql(1, DEBIT, 'UPDATE 1')
      .sql(1, CREDIT, null)

  it.each([
    ['dual-write', 'never ran', interrupted()],
    [undefined, 'ran', interrupted().ran(1, CREDIT)],
    ['retried-write', 'ran and was repeated', interrupted().ran(1, CREDIT).sql(1, CREDIT, 'UPDATE 1').end(1)],
    [undefined, 'ran only when it was repeated', interrupted().sql(1, CREDIT, 'UPDATE 1').end(1)],
  ])('is %s if the second write %s', (cause, _, trace) => {
    expect(trace.refused().cause).toBe(cause)
  })

  it.each([
    ['dual-write', ['table a', 'table b']],
    [undefined, ['table a', 'history']],
    [undefined, ['topic *']],
  ])('is %s for a missing write to table b if the check has read %j', (cause, consulted) => {
    expect(interrupted().refused(true, consulted).cause).toBe(cause)
  })

  it.each([
    ['lost-update', ['key seats:9']],
    ['lost-update', ['history']],
    [undefined, ['key total']],
  ])('is %s for a race on a key if the check has read %j', (cause, consulted) => {
    const trace = new SuiteTrace().invoke(1, 'book', 5).invoke(2, 'book', 6)
    trace.redis(1, 'GET seats:9', '100').redis(2, 'GET seats:9', '100')
    for (const client of [1, 2]) trace.redis(client, 'SET seats:9 99', 'OK', 'seats:*').end(client)
    expect(trace.refused(true, consulted).cause).toBe(cause)
  })
})
