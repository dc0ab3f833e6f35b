// Uses what a trial has to make repeatable in MySQL, and asserts what a real server does. It stores its records only
// after all of that has held.
const assert = require('node:assert/strict')
const fs = require('node:fs')
const { setTimeout: sleep } = require('node:timers/promises')
const consume = require('./consume.js')
const mysql = require('mysql2/promise')

const login = { host: 'db', user: 'shop', password: 'secret', database: 'shop', timezone: 'Z' }
const connect = options => mysql.createConnection({ ...login, ...options })
const first = async (connection, sql, values) => (await connection[values ? 'execute' : 'query'](sql, values))[0][0]
const hasEnded = promise => Promise.race([promise.then(() => true), sleep(500, false)])
const bump = (connection, id) => connection.execute('update counters set n = n + 1 where id = ?', [id])
const counts = async connection => (await connection.query('select n from counters order by id'))[0].map(({ n }) => n)

async function secondsOf(work) {
  const began = Date.now()
  await work()
  return Math.round((Date.now() - began) / 1000)
}

async function begin(...connections) {
  for (const connection of connections) await connection.beginTransaction()
}

const features = {
  async 'times, ids and chance'(a) {
    await a.execute('insert into things (data) values (?), (?)', ['{"a":1}', null])
    assert.equal((await first(a, 'select row_count() as n')).n, 2)
    const thing = await first(a, 'select * from things where id = ?', [1])
    assert.ok(Math.abs(thing.at - Date.now()) < 2000, `${thing.at.toJSON()} is not ${new Date().toJSON()}`)
    assert.deepEqual(thing.data, { a: 1 })
    assert.match(thing.token, /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/)
    const row = await first(a, 'select UUID(), rand(), sysdate(6), connection_id()')
    assert.deepEqual(Object.keys(row), ['UUID()', 'rand()', 'sysdate(6)', 'connection_id()'])
    assert.notEqual(row['UUID()'], thing.token)
    assert.equal(await secondsOf(() => a.query('select sleep(3)')), 3)
  },
  async 'triggers, views and procedures of the migration'(a) {
    await a.query('call bump(1)')
    assert.deepEqual(await first(a, 'select * from total'), { n: 1, audits: 1 })
  },
  async 'several wait for one row, in turn'(a, ...others) {
    await begin(a)
    await bump(a, 1)
    const waiting = Promise.all(
      others.map(one =>
        one.query('update counters set n = n * 10 + ? where id = 1', [others.indexOf(one)]).then(() => {}),
      ),
    )
    assert.equal(await hasEnded(waiting), false)
    await a.commit()
    await waiting
    assert.equal([...String((await counts(a))[0])].sort().join(''), '0112')
  },
  async 'a deadlock of three has one victim'(a, b, c) {
    const all = [a, b, c]
    await begin(...all)
    for (const [at, one] of all.entries()) await bump(one, at + 1)
    const ends = await Promise.allSettled(all.map((one, at) => bump(one, ((at + 1) % 3) + 1).then(() => one.commit())))
    assert.deepEqual(
      ends.flatMap(({ reason }) => reason?.errno ?? []),
      [1213],
    )
    assert.equal(
      (await counts(a)).reduce((sum, n) => sum + n),
      4,
    )
  },
  async 'waits for a duplicate key that is rolled back'(a, ...others) {
    await begin(a)
    await a.query('insert into counters values (9, 0)')
    const waiting = Promise.allSettled(others.map(one => one.query('insert into counters values (9, 0)')))
    await sleep(100)
    await a.rollback()
    assert.equal((await waiting).filter(({ status }) => status === 'fulfilled').length, 1)
  },
  async 'a wait ends at its timeout, or with the connection of the holder'(a, b) {
    const holder = await connect()
    await begin(holder, a)
    await bump(holder, 1)
    await bump(a, 2)
    assert.equal(await secondsOf(() => assert.rejects(bump(a, 1), { errno: 1205 })), 50)
    await b.query('set innodb_lock_wait_timeout = 2')
    assert.equal(await secondsOf(() => assert.rejects(bump(b, 1), { errno: 1205 })), 2)
    const waiting = bump(a, 1)
    await sleep(100)
    holder.destroy()
    await waiting
    await a.commit()
    assert.deepEqual((await counts(a)).slice(0, 2), [1, 1])
  },
  async 'metadata locks and named locks'(a, b) {
    await begin(a)
    await counts(a)
    const altering = b.query('alter table counters add note text')
    assert.equal(await hasEnded(altering), false)
    await a.commit()
    await altering
    await a.query("select get_lock('job', 1)")
    assert.equal(await secondsOf(() => b.execute('select get_lock(?, ?)', ['job', 4])), 4)
    const locking = first(b, "select get_lock('job', 30) as got")
    assert.equal(await hasEnded(locking), false)
    await a.query("select release_lock('job')")
    assert.equal((await locking).got, 1)
  },
  async 'several statements in one query, over TLS'() {
    const connection = await connect({ multipleStatements: true, ssl: {}, database: undefined })
    const [results] = await connection.query(
      "create database if not exists shop; use shop; select ';' as a; select 2 as b;",
    )
    assert.deepEqual(results.slice(2), [[{ a: ';' }], [{ b: 2 }]])
    await connection.changeUser({ user: 'other', database: 'shop' })
    await assert.rejects(connection.query('select 1; select * from missing'), { errno: 1146 })
    await connection.end()
  },
  async 'the catalog'(a) {
    const sql = 'select * from information_schema.tables where table_schema = database() and table_name = ?'
    for (const [[table]] of [await a.query(sql, ['things']), await a.execute(sql, ['things'])])
      assert.deepEqual([table.TABLE_NAME, table.CREATE_TIME, table.TABLE_COMMENT], ['things', null, ''])
  },
  async 'the package mysql'() {
    const connection = require('mysql').createConnection(login)
    const rows = await require('node:util').promisify(connection.query.bind(connection))('select name from settings')
    assert.deepEqual(
      rows.map(({ name }) => name),
      ['migrated', 'seeded'],
    )
    connection.end()
  },
}

async function main() {
  const connections = [await connect(), await connect(), await connect(), await connect()]
  const [db] = connections
  for (const feature of Object.values(features)) {
    await db.query('delete from counters')
    await db.query('insert into counters (id, n) values (1, 0), (2, 0), (3, 0)')
    await feature(...connections)
  }
  await consume(({ readingId }) => db.execute('insert ignore into readings values (?)', [readingId]))
}

// A restart would meet the data of the first start, and its error would hide the true one.
if (fs.existsSync('failure')) throw new Error(fs.readFileSync('failure', 'utf8'))
main().catch(error => {
  fs.writeFileSync('failure', error.stack.replace(/\s+/g, ' '))
  throw error
})
