/** Tests the records that `trial init` writes for running services. */
import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, expect, it } from 'vitest'
import { removeFolders, sharedProcess } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'
import { configIn, installed, program } from '../projects.ts'

afterAll(removeFolders)
const trial = sharedProcess()

const POST = "fetch('http://post.test/labels', { method: 'POST', body: JSON.stringify(data) })"

it('learns types from PostgreSQL, and seeds only the rows that a result needs', LONG, async () => {
  const cwd = installed({
    'schema.sql': `CREATE TYPE speed AS ENUM ('slow', 'fast');
      CREATE TABLE senders (id uuid PRIMARY KEY, email text NOT NULL UNIQUE);
      CREATE TABLE parcels (bin integer, sender uuid REFERENCES senders, speed speed, floor smallint CHECK (floor >= 20));
      CREATE TABLE loans (id text PRIMARY KEY, status text NOT NULL DEFAULT 'new', returned boolean DEFAULT false);
      CREATE TABLE rebates (bin integer PRIMARY KEY);
      CREATE TABLE seen (id text PRIMARY KEY);`,
    'main.js': program({
      topics: "['parcels', 'returns']",
      before: "const pool = new (require('pg').Pool)({ connectionString: process.env.DATABASE_URL })",
      handler: `if (topic === 'parcels') {
          if ((await pool.query('SELECT 1 FROM seen WHERE id = $1', [record.eventId])).rowCount > 0) return
          const values = [record.binId, record.from, record.pace, record.level]
          const { rows: [rebate] } = await pool.query('SELECT * FROM rebates WHERE bin = $1', [record.binId])
          if (rebate) { ${'if (values.length > 0) Math.max(values.length, String(rebate.bin).length);'.repeat(12)} }
          return pool.query('INSERT INTO parcels (bin, sender, speed, floor) VALUES ($1, $2, $3, $4)', values)
        }
        const { rows: [loan] } = await pool.query('SELECT * FROM loans WHERE id = $1', [record.loanId])
        if (loan?.status === 'lent') await pool.query('UPDATE loans SET returned = true WHERE id = $1', [loan.id])`,
    }),
  })
  const { code } = await trial(cwd, 'init')
  const config = configIn(cwd)
  expect(config).toContain("binId: id, from: uuidOf(id), pace: 'slow', level: 21")
  expect(config).toContain('seed: id => ({ senders: { id: uuidOf(id), email: `user${id}@example.com` } })')
  expect(config).toContain("seed: id => ({ loans: { id: `loan-${id}`, status: 'lent' } })")
  expect(config).not.toContain('checked: false')
  expect(code).toBe(0)
})

it('seeds numbers and flags by what the service does with them, whatever their names are', LONG, async () => {
  const cwd = installed({
    'schema.sql': `CREATE TABLE wards (id text PRIMARY KEY, beds int NOT NULL DEFAULT 0, taken int NOT NULL,
        admits boolean DEFAULT false, shut boolean DEFAULT false);
      CREATE TABLE stays (ward text);`,
    'main.js': program({
      before: "const pool = new (require('pg').Pool)({ connectionString: process.env.DATABASE_URL })",
      handler: `const { rows: [ward] } = await pool.query('SELECT * FROM wards WHERE id = $1', [record.wardId])
        if (!ward || ward.shut || !ward.admits || ward.beds - ward.taken < 2) return
        await pool.query('INSERT INTO stays VALUES ($1)', [ward.id])`,
    }),
  })
  const { code } = await trial(cwd, 'init')
  expect(configIn(cwd)).toContain('beds: 1000, taken: 0, admits: true')
  expect(code).toBe(0)
})

it('seeds reference data and full rows, and goes on when failed records have used up the pool', LONG, async () => {
  const cwd = installed({
    'schema.sql': `CREATE TABLE users (id integer GENERATED ALWAYS AS IDENTITY PRIMARY KEY, wants boolean DEFAULT false);
      CREATE TABLE texts (code text PRIMARY KEY, body text NOT NULL);
      CREATE TABLE notes (owner integer, a uuid, b uuid, c uuid, d uuid);`,
    'main.js': program({
      before: "const pool = new (require('pg').Pool)({ connectionString: process.env.DATABASE_URL, max: 4 })",
      handler: `const { rows: [user] } = await pool.query('SELECT * FROM users WHERE id = $1', [record.userId])
        if (!user?.wants) return
        if ((await pool.query("SELECT * FROM texts WHERE code = 'hello'")).rowCount === 0) return
        const client = await pool.connect()
        await client.query('INSERT INTO notes VALUES ($1, $2, $3, $4, $5)', [user.id, record.a, record.b, record.c, record.d])
        client.release()`,
    }),
  })
  const { code } = await trial(cwd, 'init')
  expect(configIn(cwd)).toContain('seed: id => ({ users: { id, wants: true } })')
  expect(configIn(cwd)).toContain("seed: { texts: { code: 'hello'")
  expect(code).toBe(0)
})

it('learns headers, responses and late batches, and leaves a topic unchecked that only fails', LONG, async () => {
  const cwd = installed({
    'main.js': program({
      topics: "['quotes', 'batches', 'signed']",
      before: `const producer = kafka.producer(), waiting = []
        await producer.connect()
        const send = (topic, data) => producer.send({ topic, messages: [{ value: JSON.stringify(data) }] })
        setInterval(() => waiting.splice(0).forEach(data => ${POST}), 3000).unref()`,
      handler: `if (topic === 'signed') return send('signed.failed', record)
        if (topic === 'batches') return record.kind === 'big' && waiting.push(record.parcelId)
        const { user } = await (await fetch('http://users.test/users/' + record.userId)).json()
        if (user.role === 'buyer') await send(message.headers.replyTo.toString(), record.userId)`,
    }),
  })
  const { stdout } = await trial(cwd, 'init')
  const config = configIn(cwd)
  expect(config).toContain("headers: { replyTo: 'replies' }, value: id => ({ userId: `user-${id}` })")
  expect(config).toContain("responses: { 'GET users.test/users/*': { user: { role: 'buyer' } } }")
  expect(config).toContain("{ name: 'batches', value: id => ({ kind: 'big', parcelId: `parcel-${id}` }), vary: true")
  expect(config).not.toContain("name: 'signed',")
  expect(stdout).toMatch(/\n +left out .*\bsigned\b/)
  expect(stdout).toContain('topic signed.failed')
})

it('gives a token to a service that reads one, although it also works without', LONG, async () => {
  const cwd = installed({
    'main.js': program({
      before: 'let token',
      handler: `token ??= (await (await fetch('http://login.test/jwt', { method: 'POST' })).json()).access_token
        const headers = { authorization: 'Bearer ' + token }
        await fetch('http://events.test/', { method: 'POST', headers, body: record.eventId })`,
    }),
  })
  const { code, stdout } = await trial(cwd, 'init')
  expect(code, stdout).toBe(0)
  expect(configIn(cwd)).toContain("'POST http://login.test/jwt': { role: 'bookkeeping' }")
  expect(configIn(cwd)).toMatch(/responses: \{ 'POST login.test\/jwt': \{ access_token: '/)
})

it("encodes records with the project's schema, and makes the topic that they lead to", LONG, async () => {
  const fields = [
    { name: 'tripId', type: 'string' },
    { name: 'metres', type: 'int' },
  ]
  const cwd = installed({
    'trip.avsc': JSON.stringify({ type: 'record', name: 'Trip', fields }),
    'main.js': program({
      before:
        "const producer = kafka.producer({ allowAutoTopicCreation: false }); await producer.connect(); const type = require('avsc').Type.forSchema(JSON.parse(require('fs').readFileSync('trip.avsc', 'utf8')))",
      handler: `const data = type.fromBuffer(message.value); if (data.metres > 100) await producer.send({ topic: 'fares', messages: [{ value: data.tripId }] })`,
    }).replace(/const record = .*/, ''),
  })
  symlinkSync(fileURLToPath(new URL('../../../node_modules/avsc', import.meta.url)), join(cwd, 'node_modules/avsc'))
  const { code } = await trial(cwd, 'init')
  expect(configIn(cwd)).toContain("writes: [{ name: 'fares' }]")
  expect(configIn(cwd)).toContain(
    "schema: { file: './trip.avsc', registry: false }, value: id => ({ tripId: `trip-${id}`, metres: 101 })",
  )
  expect(code).toBe(0)
})
