/** Tests the server's clock, the order of commits, and that nothing waits in vain. `as-postgres.test.ts` runs them. */
import { describe, expect, it } from 'vitest'
import type { PostgresDatabase } from '../../../../src/service/databases/postgres/database.ts'
import { LONG } from '../../../long.ts'

export const STAMPS = `
  create table stamps (at timestamptz default now());
  insert into stamps default values;
  create table outbox (id serial primary key);
  create table scratch (n int primary key);
  create materialized view counted as select count(*) from scratch`

/** These remove or replace a file, or wait for other processes. Each must end as on a real server. */
const MAINTENANCE = [
  'truncate scratch',
  'create table gone (n text primary key); drop table gone',
  'begin; create table undone (n int); rollback',
  'create temp table own (n int) on commit drop',
  'alter table scratch alter n type bigint',
  'alter table scratch set unlogged; alter table scratch set logged',
  'reindex table scratch',
  'reindex table concurrently scratch',
  'cluster scratch using scratch_pkey',
  'vacuum full scratch',
  'vacuum (freeze, analyze) scratch',
  'refresh materialized view counted',
  'alter sequence outbox_id_seq restart',
  'checkpoint',
  'select pg_switch_wal()',
  'create database other',
  'drop database other',
]

export function describeTimesAndWaits(run: (source: string) => Promise<string>, database: () => PostgresDatabase) {
  describe('the clock', () => {
    it('advances from one holder of a row lock to the next', LONG, async () => {
      const source = `
        const update = () => one(pool, 'update stamps set at = clock_timestamp() returning at::text')
        print(new Set(await Promise.all(Array.from({ length: 60 }, update))).size)`
      expect(await run(source)).toBe('60')
    })

    it('advances with each reading, and is never ahead of a client that has the response', async () => {
      const source = `
        const { rows } = await a.query('select count(distinct at)::int, max(at) from' +
          ' (select clock_timestamp() as at from generate_series(1, 5000)) readings')
        print(rows[0].count, rows[0].max <= new Date())`
      expect(await run(source)).toBe('5000 true')
    })

    it('has microseconds, which a Date loses, also in a migration', async () => {
      const source = `
        for (let n = 0; n < 20; n++) await a.query('insert into stamps default values')
        const dates = (await a.query('select at from stamps')).rows.map(({ at }) => at)
        print(dates.length, await one(a, 'select count(*) from stamps where at = any($1)', [dates]))`
      expect(await run(source)).toBe('21 0')
    })
  })

  it.each(['insert into outbox default values', 'begin; insert into outbox default values; commit; select 1'])(
    'shows a row before one with a lower id: %s',
    async insert => {
      const source = `
        let gaps = 0
        for (let round = 0; round < 20; round++) {
          let isWriting = true
          Promise.all([1, 2, 3].map(() => pool.query('${insert}'))).then(() => (isWriting = false))
          while (isWriting) gaps += await one(a, 'select (max(id) > count(*))::int from outbox')
          await sleep(round % 3)
        }
        print(gaps > 0)`
      expect(await run(source)).toBe('true')
    },
  )

  it.each([0, 2, 8])('ends all maintenance beside %i open transactions', async count => {
    const source = `
      for (let n = 0; n < ${count}; n++) await (await connect()).query('begin')
      for (const sql of ${JSON.stringify(MAINTENANCE)}) {
        const result = await code(a.query(sql))
        if (result !== 'ok') print(sql, result)
      }
      print('ended')`
    expect(await run(source)).toBe('ended')
  })

  it('ends the losers of a race to create a table', async () => {
    const source = `
      for (const client of [a, b]) await client.query('begin')
      const thrice = sql => Promise.all([1, 2, 3].map(() => code(pool.query(sql))))
      await thrice('select 1')
      print((await thrice('create table if not exists seen (id int)')).sort())`
    expect(await run(source)).toBe('["23505","23505","ok"]')
  })

  it('builds an index concurrently beside a transaction that has read another table', async () => {
    const source = `
      await a.query('begin')
      await a.query('select at from stamps where at < now() order by 1')
      print(await code(b.query('create index concurrently on scratch (n)')))`
    expect(await run(source)).toBe('ok')
  })

  it('refuses a statement that polls without end', LONG, async () => {
    const source = `await a.query('do $$ begin loop perform pg_sleep(0.001); end loop; end $$')`
    await expect(run(source)).rejects.toMatchObject({ code: 'config', message: expect.stringContaining('has waited') })
  })

  it.each([
    ['listen news', 'begin; notify news; commit and chain'],
    ['listen news', 'begin; notify news; commit; begin'],
    ['listen news', 'begin; notify news; commit; select pg_sleep(5)'],
    ['listen news', 'do $$ begin notify news; commit; perform pg_sleep(5); end $$'],
    ['do $$ begin listen news; end $$', 'notify news'],
  ])('after %s, delivers a notification at the commit in: %s', async (listen, notify) => {
    const source = `
      a.on('notification', ({ channel }) => print(channel))
      await a.query('${listen}')
      await sleep(10)
      void b.query('${notify}')
      await sleep(100)`
    expect(await run(source)).toBe('news')
  })

  it.each(['end', 'destroy'])('runs the queries that a client has sent before the %s of its socket', async how => {
    await run(`
      for (const n of [1, 2, 3]) a.connection.query('insert into scratch values (' + n + ')')
      await sleep(0)
      a.connection.stream.removeAllListeners('data').${how}()
      await sleep(100)`)
    expect(database().query('select count(*) from scratch')).toEqual([{ count: 3 }])
  })
}
