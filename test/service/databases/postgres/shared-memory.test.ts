/** Only the used parts of shared memory are copied between processes, and no process can tell. */
import { expect, it } from 'vitest'
import { SharedMemory } from '../../../../src/service/databases/postgres/pglite/shared-memory.ts'
import { LONG } from '../../../long.ts'
import { createDatabase, Sessions } from './sessions.ts'
import { carry } from '../../../../src/service/databases/postgres/pglite/memory-copies.ts'

it('gives the next process all of shared memory, also after it has grown', LONG, async () => {
  const database = await createDatabase('select 1')
  const sessions = new Sessions(database)
  const { processes } = database
  const [first, second] = processes.all
  processes.use(first!)
  const memory = new SharedMemory(first!)
  // Free pages may still hold what an earlier test has written.
  carry(first!.memory, second!.memory, memory.all)
  const size = (): number => memory.used(first!).reduce((sum, [, length]) => sum + length, 0)
  const before = size()
  // The table of channels gets a segment of dynamic shared memory.
  expect(sessions.run(0, 'listen orders')).toEqual([])
  expect(size()).toBeGreaterThan(before)
  processes.use(second!)
  for (const [at, length] of memory.all)
    expect(Buffer.from(second!.memory.buffer, at, length).equals(Buffer.from(first!.memory.buffer, at, length))).toBe(
      true,
    )
})

it('leaves out only empty pages of the caches, and constants that no statement changes', LONG, async () => {
  const database = await createDatabase('create table t (id int primary key); insert into t values (1)')
  const sessions = new Sessions(database)
  const { processes } = database
  const first = processes.all[0]!
  const second = processes.all[1]!
  const constants = (): Buffer => Buffer.from(new Uint8Array(first.memory.buffer, ...first.constants))
  const before = constants()
  processes.use(first)
  const memory = new SharedMemory(first)
  carry(first.memory, second.memory, memory.all)
  expect(memory.used(first).reduce((sum, [, length]) => sum + length, 0)).toBeLessThan(3_500_000)
  // These statements take pages for notifications, subtransactions and multixacts into use.
  sessions.run(1, 'listen orders')
  sessions.run(1, 'begin isolation level serializable; select * from t for share')
  const locks = 'begin; select * from t for share; savepoint s; insert into t values (2); notify orders; commit'
  expect(sessions.run(0, locks)).not.toBeTypeOf('string')
  expect(sessions.run(0, "select to_tsvector('english', 'orders')::text as v")).toEqual([{ v: "'order':1" }])
  expect(constants().equals(before)).toBe(true)
  processes.use(second)
  for (const range of memory.all)
    expect(Buffer.from(second.memory.buffer, ...range).equals(Buffer.from(first.memory.buffer, ...range))).toBe(true)
})

it('has all entries of its lock tables again after a reset', LONG, async () => {
  const database = await createDatabase('select 1')
  const lockAll = 'begin; select count(pg_advisory_xact_lock(n)) from generate_series(1, 2000) n'
  const held = "select count(*)::int as n from pg_locks where locktype = 'advisory' and granted"
  for (const [holder, waiter] of [
    [0, 1],
    [1, 0],
    [0, 1],
  ] as const) {
    const sessions = new Sessions(database)
    sessions.run(holder, 'begin; select pg_advisory_xact_lock(1000)')
    expect(sessions.run(waiter, lockAll)).toBe('waits')
    sessions.run(holder, 'commit')
    expect(sessions.run(holder, held)).toEqual([{ n: 2000 }])
  }
})

it('keeps the files that others create, replace and drop while a statement waits', LONG, async () => {
  const sessions = new Sessions(await createDatabase('create table t (id int); create table old (id int)'))
  sessions.run(0, 'begin; truncate t; insert into t values (1)')
  expect(sessions.run(1, 'select id from t')).toBe('waits')
  sessions.run(0, 'drop table old; create table new as select 2 as id; commit; checkpoint')
  expect(sessions.later).toEqual([[1, [{ id: 1 }]]])
  expect(sessions.run(1, 'select id from new')).toEqual([{ id: 2 }])
  expect(new Sessions(sessions.database).run(0, 'select id from t union select id from old')).toEqual([])
})
