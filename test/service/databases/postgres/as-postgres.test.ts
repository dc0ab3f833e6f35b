/** Sessions get what a real server gives them, or the trial says why not. */
import { beforeAll, describe, expect, it } from 'vitest'
import type { Observation } from '../../../../src/simulator/api/observation.ts'
import type { PostgresDatabase } from '../../../../src/service/databases/postgres/database.ts'
import { LONG } from '../../../long.ts'
import { createDatabase } from './sessions.ts'
import { describeTimesAndWaits, STAMPS } from './times-and-waits.ts'
import { runWithDatabase, type WorldOptions } from './world.ts'

const HELPERS = `
  const connect = async more => {
    const client = new Client({ host: 'postgres', user: 'app', ...more })
    client.on('error', error => { client.ended ??= error.code })
    await client.connect()
    return client
  }
  const one = async (client, sql, values) => Object.values((await client.query(sql, values)).rows[0])[0]
  const code = query => query.then(() => 'ok', error => error.code ?? 'closed')
  const crowd = async () => { for (let n = 0; n < 8; n++) await (await connect()).query('select 1') }
  const [a, b] = [await connect(), await connect()]
  const start = Date.now()
  const seconds = () => Math.round((Date.now() - start) / 1000)`

let database: PostgresDatabase
const run = async (source: string, options?: WorldOptions): Promise<string> =>
  (await runWithDatabase(database, `${HELPERS}\n${source}`, options)).lines.join(' ')

const durable = (event: Observation): boolean => event.kind === 'database-commit' && event.phase === 'durable'

describe('PostgreSQL', LONG, () => {
  beforeAll(async () => {
    database = await createDatabase(`
      create table t (id serial primary key, n int);
      insert into t (n) values (0);
      create unlogged table cache (id int);
      create function announce() returns void language sql as $$ select pg_notify('jobs', 'x') $$;
      create function add_row() returns void language sql as $$ insert into t (n) values (1) $$;
      create role reader login;
      grant select on t to reader;
      alter role reader set app.tenant = 'acme';
      alter table t enable row level security;
      create policy nothing on t using (n > 0);
      ${STAMPS}`)
  })

  describeTimesAndWaits(run, () => database)

  it.each([
    [
      'ends a session that is idle in its transaction, and frees its locks',
      `const c = await connect({ idle_in_transaction_session_timeout: 200 })
      await c.query('begin; select pg_advisory_xact_lock(9)')
      await sleep(800)
      print(await one(b, 'select pg_try_advisory_xact_lock(9)'), c.ended)
      await crowd()`,
      'true 25P03',
    ],
    [
      'lets a busy transaction outlast the timeout for idle ones',
      `await a.query('set idle_in_transaction_session_timeout = 200; begin')
      for (let n = 0; n < 5; n++) { await sleep(150); await a.query('select 1') }
      await a.query('select pg_sleep(1)')
      print(await code(a.query('commit')))`,
      'ok',
    ],
    [
      'ends an idle session',
      `await a.query('set idle_session_timeout = 100'); await sleep(300); print(a.ended)`,
      '57P05',
    ],
    [
      'ends a transaction that takes too long',
      `await a.query('set transaction_timeout = 1000')
      print(await code(a.query('select pg_sleep(5)')), seconds())
      await crowd()`,
      '25P04 1',
    ],
    [
      'delivers what a function notifies, with the id of its session',
      `a.on('notification', ({ payload, processId }) => print(payload, processId === b.processID))
      await a.query('listen jobs')
      await sleep(50)
      await b.query('select announce()')
      await sleep(50)`,
      'x true',
    ],
    [
      'frees a session that has unlocked',
      `await Promise.all(Array.from({ length: 9 }, async (_, n) => {
        const client = await connect()
        for (const verb of ['lock', 'unlock']) await client.query('select pg_advisory_' + verb + '($1)', [n])
      }))
      print(seconds())`,
      '0',
    ],
    [
      'keeps the lock of a session that has not',
      `await a.query('select pg_advisory_lock(1)')
      await crowd()
      print(await one(b, 'select pg_try_advisory_lock(1)'))`,
      'false',
    ],
    [
      'answers beside six transactions',
      `for (let n = 0; n < 6; n++) await (await connect()).query('begin')
      void b.query('begin')
      await sleep(10)
      print(await one(a, 'select 1'), seconds())`,
      '1 0',
    ],
    [
      'keeps a setting that follows a comment',
      `await a.query("/* orm */ set application_name = 'mine'")
      await crowd()
      print(await one(a, 'show application_name'))`,
      'mine',
    ],
    [
      'returns to the settings of the connection at DISCARD ALL',
      `const c = await connect({ application_name: 'first' })
      for (const sql of ["set application_name = 'mine'; set work_mem = '9MB'", 'discard all']) await c.query(sql)
      await crowd()
      print(await one(c, 'show application_name'), await one(c, 'show work_mem'))`,
      'first 4MB',
    ],
    [
      'knows a session by the id of its greeting',
      `await a.query('select 1')
      await crowd()
      const own = 'select count(*)::int from pg_stat_activity where pid = pg_backend_pid() and pid = $1'
      print(await one(a, own, [a.processID]))`,
      '1',
    ],
    [
      'cancels a statement of another session',
      `const sleeping = code(a.query('select pg_sleep(5)'))
      await sleep(100)
      print(await one(b, 'select pg_cancel_backend($1)', [a.processID]), await sleeping, seconds())
      print(await one(b, 'select pg_cancel_backend(999)'))`,
      'true 57014 0 false',
    ],
    [
      'terminates another session',
      `await a.query('begin; update t set n = 5')
      print(await one(b, 'select pg_terminate_backend($1)', [a.processID]))
      print((await b.query('update t set n = n + 1 returning n')).rows[0].n, a.ended)`,
      'true 1 57P01',
    ],
    [
      'ends a sleep at the timeout of the statement',
      `print(await code((await connect({ statement_timeout: 1000 })).query('select pg_sleep(5)')), seconds())`,
      '57014 1',
    ],
    [
      'holds locks during a sleep',
      `const sleeping = a.query('select pg_advisory_xact_lock(7), pg_sleep(2)')
      await sleep(150)
      print(await one(b, 'select pg_try_advisory_xact_lock(7)'))
      await sleeping
      print(seconds())`,
      'false 2',
    ],
    [
      'applies privileges, row security and settings of a role',
      `const c = await connect({ user: 'reader' })
      const look = async () => print(await code(c.query('delete from t')), await one(c, 'select count(*) from t'),
        await one(c, 'show app.tenant'))
      await look()
      await c.query('discard all')
      await look()
      await crowd()
      await look()`,
      '42501 0 acme 42501 0 acme 42501 0 acme',
    ],
  ])('%s', async (_, source, expected) => expect(await run(source)).toBe(expected))

  it('can crash after the commit of a function that writes', async () => {
    expect(await run(`print(await code(a.query('select add_row()')))`, { crashAt: durable })).toBe('ECONNRESET')
    expect(database.query('select count(*) from t')).toEqual([{ count: 2 }])
  })

  it('loses the rows of unlogged tables in a crash', async () => {
    const source = `await code(a.query('insert into cache values (1)'))
      await sleep(2000)
      print(await one(await connect(), 'select count(*) from cache'))`
    expect([await run(source), await run(source, { crashAt: durable })]).toEqual(['1', '0'])
  })

  it('refuses a crash that could lose a commit', async () => {
    const source = `await a.query('set synchronous_commit = off')
      await code(a.query('update t set n = 1'))
      await sleep(2000)`
    await expect(run(source, { crashAt: durable })).rejects.toMatchObject({ code: 'config' })
    expect(await run(source)).toBe('')
  })

  it('refuses a currval that it has forgotten', async () => {
    const source = (between: string): string => `await a.query('insert into t (n) values (1)')
      ${between}
      print(await one(a, "select currval('t_id_seq')"))`
    await expect(run(source('await crowd()'))).rejects.toMatchObject({ code: 'config' })
    expect(await run(source(''))).toBe('2')
  })
})
