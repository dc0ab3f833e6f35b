/** Only the used parts of shared memory are copied between processes, and no process can tell. */
import { expect, it } from 'vitest'
import { SharedMemory } from '../../../../src/service/databases/postgres/shared-memory.ts'
import { LONG } from '../../../long.ts'
import { createDatabase, Sessions } from './sessions.ts'

it('gives the next process all of shared memory, also after it has grown', LONG, async () => {
  const database = await createDatabase('select 1')
  const sessions = new Sessions(database)
  const { processes } = database
  const [first, second] = processes.all
  processes.use(first!)
  const memory = new SharedMemory(first!)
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
  const [first, second] = [processes.all[0]!, processes.all[1]!]
  const constants = (): Buffer => Buffer.from(new Uint8Array(first.memory.buffer, ...first.constants))
  const before = constants()
  processes.use(first)
  const memory = new SharedMemory(first)
  expect(memory.used(first).reduce((sum, [, length]) => sum + length, 0)).toBeLessThan(5_500_000)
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

it('keeps the files that others create, replace and drop while a statement waits', LONG, async () => {
  const sessions = new Sessions(await createDatabase('create table t (id int); create table old (id int)'))
  sessions.run(0, 'begin; truncate t; insert into t values (1)')
  expect(sessions.run(1, 'select id from t')).toBe('waits')
  sessions.run(0, 'drop table old; create table new as select 2 as id; commit; checkpoint')
  expect(sessions.later).toEqual([[1, [{ id: 1 }]]])
  expect(sessions.run(1, 'select id from new')).toEqual([{ id: 2 }])
  expect(new Sessions(sessions.database).run(0, 'select id from t union select id from old')).toEqual([])
})
