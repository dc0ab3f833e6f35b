/**
 * Clients of PostgreSQL work unmodified in the simulation, and crashes and concurrent transactions behave as in a real
 * one. All short tests that start PostgreSQL are in this file, so that only one worker has to start it.
 */
import { beforeAll, describe, expect, it } from 'vitest'
import type { PostgresDatabase } from '../../../../src/service/databases/postgres/database.ts'
import { LONG } from '../../../long.ts'
import { createDatabase, Sessions } from './sessions.ts'
import { describeEmptyPolls, POLLED } from './empty-polls.ts'
import { describeSingleStatements, TICKETS } from './single-statements.ts'
import { runWithDatabase } from './world.ts'

let database: PostgresDatabase
beforeAll(async () => {
  database = await createDatabase(`
    create table jobs (id int primary key, worker text);
    insert into jobs select n, null from generate_series(1, 3) n;
    create table accounts (id int primary key, balance int);
    insert into accounts values (1, 100), (2, 100);
    ${TICKETS};
    ${POLLED}`)
}, 120_000)

describeSingleStatements(() => database)
describeEmptyPolls(() => database)

describe('node-postgres', () => {
  it('connects with TLS, as settings for production demand', async () => {
    const { lines } = await runWithDatabase(
      database,
      `
      const client = new Client({ host: 'postgres', user: 'app', ssl: { rejectUnauthorized: false } })
      await client.connect()
      print((await client.query('select balance from accounts where id = $1', [1])).rows)
      await client.end()
      print('ended')`,
    )
    expect(lines).toEqual(['[{"balance":100}]', 'ended'])
  })

  it('runs transactions, prepared statements and errors', async () => {
    const { lines } = await runWithDatabase(
      database,
      `
      const client = await pool.connect()
      await client.query('begin')
      await client.query('update accounts set balance = balance - $1 where id = $2', [10, 1])
      await client.query('commit')
      const query = { name: 'balance', text: 'select balance from accounts where id = $1' }
      for (const id of [1, 2]) print((await client.query({ ...query, values: [id] })).rows)
      await client.query('insert into accounts values (1, 0)').catch(error => print(error.code))
      client.release()`,
    )
    expect(lines).toEqual(['[{"balance":90}]', '[{"balance":100}]', '23505'])
  })

  it('uses more connections than the database has processes', LONG, async () => {
    const { lines } = await runWithDatabase(
      database,
      `
      const clients = await Promise.all(Array.from({ length: 10 }, () => pool.connect()))
      await Promise.all(clients.map((client, index) => client.query("set application_name to 'app-" + index + "'")))
      const names = await Promise.all(clients.map(client => client.query('show application_name')))
      print(names.map(({ rows }) => rows[0].application_name))`,
    )
    expect(lines).toEqual([JSON.stringify(Array.from({ length: 10 }, (_, index) => `app-${index}`))])
  })

  it('learns of a deadlock after a second', LONG, async () => {
    const { lines } = await runWithDatabase(
      database,
      `
      const clients = [await pool.connect(), await pool.connect()]
      const change = (client, id) => client.query('update accounts set balance = 0 where id = $1', [id])
      for (const [index, client] of clients.entries()) { await client.query('begin'); await change(client, index + 1) }
      const ends = await Promise.allSettled(clients.map((client, index) => change(client, 2 - index)))
      print(ends.map(end => end.reason?.code ?? end.status).sort(), Math.floor(Date.now() / 1000) % 10)`,
    )
    expect(lines).toEqual(['["40P01","fulfilled"] 1'])
  })

  it('hears notifications', async () => {
    const { lines } = await runWithDatabase(
      database,
      `
      const listener = new Client({ host: 'postgres', user: 'app' })
      await listener.connect()
      listener.on('notification', ({ channel, payload }) => print(channel, payload))
      await listener.query('listen jobs')
      await pool.query("select pg_notify('jobs', 'first')")
      await pool.query("notify others, 'second'")
      await sleep(100)`,
    )
    expect(lines).toEqual(['jobs first'])
  })
})

describe('a crash of the database', () => {
  const pay = `
    await pool.query('update accounts set balance = 50 where id = 1').catch(error => print(error.code ?? error.message))
    await sleep(2000)
    print((await pool.query('select balance from accounts where id = 1')).rows[0].balance)`

  for (const [phase, balance] of [
    ['begun', 100],
    ['durable', 50],
  ] as const) {
    it(`leaves a balance of ${balance} when the commit was ${phase}`, async () => {
      const crashAt = (event: { readonly kind: string; readonly phase?: unknown }): boolean =>
        event.kind === 'database-commit' && event.phase === phase
      const { lines } = await runWithDatabase(database, pay, { crashAt })
      expect(lines).toEqual(['ECONNRESET', String(balance)])
    })
  }
})

describe('a commit', () => {
  const commitsOf = async (source: string): Promise<unknown[]> => {
    const phases: unknown[] = []
    const crashAt = (event: { readonly kind: string; readonly phase?: unknown }): boolean => {
      if (event.kind === 'database-commit') phases.push(event.phase)
      return false
    }
    const { lines } = await runWithDatabase(database, source, { crashAt })
    return [...phases, ...lines]
  }

  it('is durable only when its statement has succeeded', async () => {
    const source = `
      await pool.query('insert into accounts values (1, 0)').catch(error => print(error.code))
      await pool.query('update accounts set balance = 0')`
    expect(await commitsOf(source)).toEqual(['begun', 'durable', '23505'])
  })

  it('is none when its transaction has neither found nor changed a row', async () => {
    const poll = (least: number): string => `
      const client = await pool.connect()
      for (const sql of ['begin', 'select * from accounts where id > ${least} for update', 'commit'])
        await client.query(sql)
      client.release()`
    expect(await commitsOf(poll(1_000))).toEqual([])
    expect(await commitsOf(poll(0))).toEqual(['begun', 'durable'])
  })

  it('is seen when the client asks for a description before it runs the statement', async () => {
    const source = `
      const socket = require('net').connect(5432, 'postgres')
      const int = value => { const bytes = Buffer.alloc(4); bytes.writeInt32BE(value); return bytes }
      const send = (type, text) => socket.write(Buffer.concat([Buffer.from(type), int(text.length + 4), Buffer.from(text)]))
      socket.write(Buffer.concat([int(18), int(196608), Buffer.from('user\0app\0\0')]))
      await sleep(100)
      send('P', '\0update accounts set balance = 7\0\0\0')
      send('D', 'S\0')
      send('H', '')
      await sleep(100)
      send('B', '\0\0\0\0\0\0\0\0')
      send('E', '\0\0\0\0\0')
      send('S', '')
      await sleep(100)
      socket.end()`
    expect(await commitsOf(source)).toEqual(['begun', 'durable'])
    expect(database.query('select balance from accounts where id = 1')).toEqual([{ balance: 7 }])
  })
})

it('shows checks the time at the end of the trial', LONG, async () => {
  const { lines } = await runWithDatabase(
    database,
    `await sleep(5000); await pool.query('select 1'); print(Date.now())`,
  )
  const [row] = database.query('select extract(epoch from now())::float8 * 1000 as now')
  expect(Math.abs(Number(row!['now']) - Number(lines[0]))).toBeLessThan(1_000)
})

it('lists the tables again when a function has changed their definitions', () => {
  const sessions = new Sessions(database)
  const keyOfTickets = (): unknown => database.tables().find(({ name }) => name === 'tickets')?.primaryKey
  expect(keyOfTickets()).toEqual([])
  sessions.run(0, "do 'begin alter table tickets add primary key (n); end'")
  expect(keyOfTickets()).toEqual(['n'])
  sessions.run(0, 'alter table tickets rename to vouchers')
  expect(keyOfTickets()).toBeUndefined()
})

it('runs the same way each time', LONG, async () => {
  const source = `
    await Promise.all([1, 2, 1, 2, 1].map(async id => {
      await pool.query('update accounts set balance = balance + floor(random() * 10) where id = $1', [id])
    }))
    print((await pool.query('select *, now(), gen_random_uuid() from accounts order by id')).rows)`
  const first = await runWithDatabase(database, source)
  expect(first.lines).toHaveLength(1)
  expect(await runWithDatabase(database, source)).toEqual(first)
})

it('frees the locks of a client whose machine lost its power', async () => {
  const { lines } = await runWithDatabase(
    database,
    `print('starts')
    const client = await pool.connect()
    await client.query('begin')
    await client.query('lock table accounts in access exclusive mode')
    await sleep(600000)`,
    { seconds: 60, losesPowerUs: 5_000_000 },
  )
  expect(lines).toEqual(['starts'])
  expect(database.query('select count(*) from accounts')).toEqual([{ count: 2 }])
})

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

it('lets a relay that polls twice a second meet a single insert in its commit, under jitter', LONG, async () => {
  const source = `
    await pool.query('create table outbox (id serial primary key)')
    const write = async () => {
      for (let n = 0; n < 20; n++) await pool.query('insert into outbox default values').then(() => sleep(50))
    }
    void [write(), write()]
    const ids = [0]
    for (let poll = 0; poll < 16; poll++) {
      await sleep(500)
      const { rows } = await pool.query('select id from outbox where id > $1 order by id', [ids.at(-1)])
      ids.push(...rows.map(({ id }) => id))
    }
    print(ids.length - 1)`
  const relayedWith = async (jitterMs: number) =>
    Number((await runWithDatabase(database, source, { jitterMs })).lines[0])
  expect(await relayedWith(0)).toBe(40)
  expect(await relayedWith(20)).toBeLessThan(40)
})
