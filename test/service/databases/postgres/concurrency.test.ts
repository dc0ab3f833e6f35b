/** Concurrent transactions behave as in PostgreSQL. */
import { beforeAll, describe, expect, it } from 'vitest'
import type { PostgresDatabase } from '../../../../src/service/databases/postgres/database.ts'
import { createDatabase, Sessions } from './sessions.ts'

let database: PostgresDatabase
beforeAll(async () => {
  database = await createDatabase(`
    create table jobs (id int primary key, worker text);
    insert into jobs select n, null from generate_series(1, 3) n;
    create table accounts (id int primary key, balance int);
    insert into accounts values (1, 100), (2, 100)`)
}, 120_000)

const take = (worker: string): string =>
  `update jobs set worker = coalesce(worker, '') || '${worker}'
   where id = (select min(id) from jobs where worker is null) returning id, worker`
const takeSkipping = (worker: string): string =>
  `update jobs set worker = '${worker}' where id =
   (select id from jobs where worker is null order by id limit 1 for update skip locked) returning id, worker`

describe('two workers', () => {
  it('get the same job from a sub-select without a lock', () => {
    const sessions = new Sessions(database)
    sessions.run(0, 'begin')
    expect(sessions.run(0, take('a'))).toEqual([{ id: 1, worker: 'a' }])
    expect(sessions.run(1, take('b'))).toBe('waits')
    expect(sessions.run(2, take('c'))).toBe('waits')
    sessions.run(0, 'commit')
    expect(sessions.later).toEqual([
      [1, [{ id: 1, worker: 'ab' }]],
      [2, [{ id: 1, worker: 'abc' }]],
    ])
  })

  it('get different jobs with SKIP LOCKED', () => {
    const sessions = new Sessions(database)
    sessions.run(0, 'begin')
    expect(sessions.run(0, takeSkipping('a'))).toEqual([{ id: 1, worker: 'a' }])
    expect(sessions.run(1, takeSkipping('b'))).toEqual([{ id: 2, worker: 'b' }])
  })
})

describe('two transactions', () => {
  const deposit = 'update accounts set balance = 110 where id = 1'

  it('lose an update in READ COMMITTED', () => {
    const sessions = new Sessions(database)
    for (const session of [0, 1]) {
      sessions.run(session, 'begin')
      expect(sessions.run(session, 'select balance from accounts where id = 1')).toEqual([{ balance: 100 }])
    }
    sessions.run(0, deposit)
    expect(sessions.run(1, deposit)).toBe('waits')
    for (const session of [0, 1]) sessions.run(session, 'commit')
    expect(database.query('select balance from accounts where id = 1')).toEqual([{ balance: 110 }])
  })

  it('get error 40001 in REPEATABLE READ', () => {
    const sessions = new Sessions(database)
    sessions.run(0, 'begin isolation level repeatable read')
    sessions.run(0, 'select * from accounts')
    sessions.run(1, deposit)
    expect(sessions.run(0, deposit)).toBe('40001')
  })

  it('get error 40P01 when each waits for the other', () => {
    const sessions = new Sessions(database)
    const change = (id: number): string => `update accounts set balance = 0 where id = ${id}`
    for (const session of [0, 1]) {
      sessions.run(session, 'begin')
      sessions.run(session, change(session + 1))
    }
    expect(sessions.run(0, change(2))).toBe('waits')
    expect(sessions.run(1, change(1))).toBe('waits')
    expect(sessions.signal(0, 'alarm')).toBe('40P01')
    expect(sessions.later).toEqual([[1, []]])
  })

  it('wait no longer when the client cancels the statement', () => {
    const sessions = new Sessions(database)
    sessions.run(0, 'begin')
    sessions.run(0, deposit)
    expect(sessions.run(1, deposit)).toBe('waits')
    expect(sessions.signal(1, 'cancel')).toBe('57014')
    sessions.run(0, 'commit')
    expect(sessions.later).toEqual([])
  })
})
