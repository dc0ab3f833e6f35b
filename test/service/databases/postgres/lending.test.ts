/** More connections than processes: what a session has set, locked and not yet committed stays its own. */
import { beforeAll, describe, expect, it } from 'vitest'
import type { PostgresDatabase } from '../../../../src/service/databases/postgres/database.ts'
import { createDatabase } from './sessions.ts'
import { runWithDatabase } from './world.ts'
import { LONG } from '../../../long.ts'

let database: PostgresDatabase
beforeAll(async () => {
  database = await createDatabase(`
    create table accounts (id int primary key, balance int);
    insert into accounts values (1, 100), (2, 100);
    create function hidden_lock() returns void language plpgsql as 'begin perform pg_advisory_lock(7); end'`)
}, 120_000)

/** Makes every session lend its process at least once. */
const OTHERS = `
  const others = async () => {
    const clients = await Promise.all(Array.from({ length: 8 }, () => pool.connect()))
    for (const client of clients) await client.query('select 1')
    for (const client of clients) client.release()
  }`

describe('the harness', LONG, () => {
  it('sees no rows that a client has not committed', async () => {
    await runWithDatabase(
      database,
      `const client = await pool.connect()
      await client.query('begin')
      await client.query('insert into accounts values (3, 0)')
      await sleep(60000)`,
      { seconds: 5 },
    )
    expect(database.query('select count(*) from accounts')).toEqual([{ count: 2 }])
    expect(database.tables()[0]!.rows).toHaveLength(2)
  })
})

describe('a session', LONG, () => {
  it('waits for an advisory lock of another session', async () => {
    const { lines } = await runWithDatabase(
      database,
      `const [a, b] = [await pool.connect(), await pool.connect()]
      await a.query('select pg_advisory_lock(1)')
      const second = b.query('select pg_advisory_lock(1)').then(() => print('locked'))
      await sleep(100)
      print('unlocks')
      await a.query('select pg_advisory_unlock(1)')
      await second`,
    )
    expect(lines).toEqual(['unlocks', 'locked'])
  })

  it('waits for a lock that a function has taken', async () => {
    const { lines } = await runWithDatabase(
      database,
      `const [a, b] = [await pool.connect(), await pool.connect()]
      await a.query('select hidden_lock()')
      const second = b.query('select hidden_lock()').then(() => print('locked'))
      await sleep(100)
      print('unlocks')
      await a.query('select pg_advisory_unlock_all()')
      await second`,
    )
    expect(lines).toEqual(['unlocks', 'locked'])
  })

  it('keeps its settings, and runs nothing twice', async () => {
    const { lines } = await runWithDatabase(
      database,
      `${OTHERS}
      const client = new Client({ host: 'postgres', user: 'app' })
      await client.connect()
      await client.query("set app.tenant to 'a;b'; update accounts set balance = balance + 1 where id = 1")
      await client.query("select set_config('app.user', $1, false)", ["it's me"])
      await others()
      const { rows } = await client.query(\`select current_setting('app.tenant') as tenant,
        current_setting('app.user') as "user", balance from accounts where id = 1\`)
      print(rows)`,
    )
    expect(lines).toEqual([`[{"tenant":"a;b","user":"it's me","balance":101}]`])
  })

  it('keeps its prepared statements, also while their table is locked', async () => {
    const { lines } = await runWithDatabase(
      database,
      `${OTHERS}
      const client = new Client({ host: 'postgres', user: 'app' })
      await client.connect()
      const query = { name: 'balance', text: 'select balance from accounts where id = $1', values: [2] }
      print((await client.query(query)).rows)
      await others()
      const other = await pool.connect()
      await other.query('begin')
      await other.query('lock table accounts in access exclusive mode')
      const later = client.query(query).then(({ rows }) => print(rows))
      await sleep(100)
      print('commits')
      await other.query('commit')
      await later`,
    )
    expect(lines).toEqual(['[{"balance":100}]', 'commits', '[{"balance":100}]'])
  })

  it('waits for no lock of a prepared statement that it does not run, and can use the statement later', async () => {
    const { lines } = await runWithDatabase(
      database,
      `${OTHERS}
      const client = new Client({ host: 'postgres', user: 'app' })
      await client.connect()
      const ask = query => client.query(query).then(({ rowCount }) => rowCount, error => error.code)
      const [one, two, three] = ['one', 'two', 'three'].map(name => ({ name, text: 'select from accounts' }))
      for (const query of [one, two, three]) await client.query(query)
      await others()
      const other = await pool.connect()
      await other.query('begin; lock table accounts')
      print(await ask('select 1'), await ask('set lock_timeout = 50'), await ask(one))
      await other.query('commit')
      other.release()
      await others()
      print(await ask(one), await ask('deallocate two'), await ask(two), await ask('discard all'), await ask(three))`,
    )
    expect(lines).toEqual(['1 null 55P03', '2 null 26000 null 26000'])
  })

  it('forgets settings of a transaction that was rolled back', async () => {
    const { lines } = await runWithDatabase(
      database,
      `${OTHERS}
      const client = new Client({ host: 'postgres', user: 'app' })
      await client.connect()
      for (const [value, end] of [['kept', 'commit'], ['undone', 'rollback']])
        for (const sql of ['begin', "set app.tenant to '" + value + "'", end]) await client.query(sql)
      await others()
      print((await client.query("select current_setting('app.tenant') as tenant")).rows)`,
    )
    expect(lines).toEqual(['[{"tenant":"kept"}]'])
  })

  it('hears what was notified while it was busy', async () => {
    const { lines } = await runWithDatabase(
      database,
      `const listener = new Client({ host: 'postgres', user: 'app' })
      await listener.connect()
      listener.on('notification', ({ payload }) => print(payload))
      await listener.query('listen jobs')
      const busy = listener.query('select pg_sleep(1)')
      await sleep(100)
      await pool.query("notify jobs, 'first'")
      await busy
      await sleep(100)`,
    )
    expect(lines).toEqual(['first'])
  })
})

it('finds deadlocks also after a crash while one was pending', LONG, async () => {
  const { lines } = await runWithDatabase(
    database,
    `const deadlock = async () => {
      const clients = [await pool.connect(), await pool.connect()]
      for (const client of clients) client.on('error', () => {})
      const change = (client, id) => client.query('update accounts set balance = 0 where id = $1', [id])
      for (const [index, client] of clients.entries()) { await client.query('begin'); await change(client, index + 1) }
      const ends = await Promise.allSettled(clients.map((client, index) => change(client, 2 - index)))
      for (const client of clients) client.release(true)
      return ends.map(end => end.reason?.code ?? end.status).sort()
    }
    const first = deadlock()
    await sleep(500)
    await pool.query('insert into accounts values (9, 9)').catch(() => {})
    print(await first)
    await sleep(50)
    print(await deadlock())`,
    { crashAt: ({ kind }) => kind === 'database-commit', downUs: 10_000 },
  )
  expect(lines).toEqual(['["ECONNRESET","ECONNRESET"]', '["40P01","fulfilled"]'])
})
