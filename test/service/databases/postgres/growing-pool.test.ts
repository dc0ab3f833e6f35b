/** The pool of processes grows within a trial, so that many sessions behave as on a real server. */
import { beforeAll, describe, expect, it } from 'vitest'
import { PostgresDatabase } from '../../../../src/service/databases/postgres/database.ts'
import { loadPglite } from '../../../../src/service/databases/postgres/pglite/pglite-package.ts'
import { FIRST_PROCESSES, MAX_PROCESSES } from '../../../../src/service/databases/postgres/process-pool.ts'
import { LONG } from '../../../long.ts'
import { runWithDatabase, type WorldOptions } from './world.ts'

const SCHEMA = `create extension citext; create extension pgcrypto;
  create table t (id int primary key, n int); insert into t values (1, 0), (2, 0)`
const HELPERS = `
  const open = (count, first = '') => Promise.all(Array.from({ length: count }, async () => {
    const client = new Client({ host: 'postgres', user: 'app' }).on('error', () => {})
    await client.connect()
    await client.query(first)
    const last = result => Object.values([result].flat().at(-1).rows[0] ?? ['ok'])[0]
    return Object.assign(sql => client.query(sql).then(last, error => error.code), { client })
  }))
  const add = id => 'update t set n = n + 1 where id = ' + id
  const read = 'select n from t where id = 1';`

describe('the pool of processes', LONG, () => {
  let database: PostgresDatabase
  beforeAll(async () => {
    const pglite = await loadPglite(import.meta.dirname)
    database = await PostgresDatabase.create(pglite, async empty => empty.execute(SCHEMA), ['citext', 'pgcrypto'])
  }, 120_000)
  const run = (source: string, options?: WorldOptions) => runWithDatabase(database, HELPERS + source, options)

  it('gives a trial the same digest and values, whatever earlier trials have added', async () => {
    const source = (count: number): string => `for (const one of await open(${count}, 'begin'))
      print(await one('select (random(), gen_random_uuid(), clock_timestamp(), txid_current(), pg_backend_pid())'))`
    const before = [await run(source(3)), await run(source(10))]
    expect(before[1]!.lines).toHaveLength(10)
    await run(`await open(14, 'create temp table x as select generate_series(1, 9000); listen news')`)
    expect([await run(source(3)), await run(source(10))]).toEqual(before)
  })

  it('gives busy processes engines of their own, in which a trial has the same digest and values', async () => {
    const engines = (): number => new Set(database.forClients.map(({ memory }) => memory)).size
    const source = `await Promise.all((await open(7, 'listen news')).map(async one => {
      await one('begin;' + add(1) + "; do $$ begin perform pg_notify('news', 'A'::citext); end $$")
      print(await one('select (random(), gen_random_bytes(4), clock_timestamp(), txid_current(), pg_backend_pid())'))
      await one('commit')
    }))`
    const before = await run(source)
    expect(new Set(before.lines).size).toBe(7)
    await database.addEngines()
    expect(engines()).toBe(3)
    for (let turn = 0; turn < 500; turn++) void database.forClients[3 + (turn % 2)]!.memory
    await database.addEngines()
    expect(engines()).toBe(5)
    expect(await run(source)).toEqual(before)
  })

  it.each([
    [
      'runs a second transaction for each of six open ones',
      `await open(6, 'begin')
      for (const one of await open(6, 'begin')) await one(add(1) + '; commit')
      print(await (await open(1))[0](read))`,
      ['6'],
    ],
    [
      'loses an update beside listeners',
      `await open(8, 'listen news')
      const both = await open(2)
      await Promise.all(both.map(async one => {
        const n = await one('begin;' + read)
        await one('update t set n = ' + (n + 1) + '; commit')
      }))
      print(await both[0](read))`,
      ['1'],
    ],
    [
      'answers a read while twelve statements wait for a row',
      `const [holder] = await open(1, 'begin;' + add(1))
      const [reader, ...writers] = await open(13)
      const writes = writers.map(one => one(add(1)))
      await sleep(50)
      print(await reader(read), await reader('select count(distinct pid)::int from pg_locks where not granted'))
      await holder('commit')
      await Promise.all(writes)
      print(await reader(read))`,
      ['0 12', '13'],
    ],
    [
      'finds deadlocks and write skew between added processes',
      `await open(7, 'begin')
      const [a, b] = await open(2, 'begin')
      await a(add(1)), await b(add(2))
      print(...await Promise.all([a(add(2)), sleep(300).then(() => b(add(1)))]))
      for (const one of [a, b]) await one('rollback; begin isolation level serializable; select sum(n) from t')
      print(await a(add(1)), await b(add(2)), await a('commit'), await b('commit'))`,
      ['40P01 ok', 'ok ok ok 40001'],
    ],
    [
      'has notifications, PL/pgSQL and extensions in added processes',
      `await open(7, 'listen other')
      const [a, b] = await open(2, 'listen news')
      a.client.on('notification', ({ payload }) => print(payload))
      for (const one of [a, b])
        await one("do $$ begin " +
          "perform pg_notify('news', ('A'::citext = 'a') || '-' || length(digest('a', 'sha1'))); end $$")
      await sleep(100)`,
      ['true-20', 'true-20'],
    ],
  ])('%s', async (_, source, lines) => {
    expect(await run(source)).toMatchObject({ lines, wasExhausted: false })
  })

  it('rolls back the transactions of added processes at a crash', async () => {
    const { lines } = await run(
      `const all = await open(10, 'begin; insert into t values (100 + pg_backend_pid(), 0)')
      await all[9]('commit')
      await sleep(3000)
      print(await (await open(12, 'begin'))[11]('lock t; select count(*)::int from t'))`,
      { crashAt: event => event.kind === 'database-commit' && event.phase === 'durable' },
    )
    expect(lines).toEqual(['3'])
  })

  it('does not grow for a burst of short statements', async () => {
    expect(await run(`await open(50, read); print('done')`)).toMatchObject({ lines: ['done'], wasExhausted: false })
    expect(database.forClients).toHaveLength(FIRST_PROCESSES)
  })

  it.each([
    [MAX_PROCESSES, { lines: ['open'], wasExhausted: false }],
    [MAX_PROCESSES + 1, { lines: [], wasExhausted: true }],
  ])('says whether %i transactions are beyond its limit', async (count, outcome) => {
    expect(await run(`await open(${count}, 'begin'); print('open')`)).toMatchObject(outcome)
  })
})
