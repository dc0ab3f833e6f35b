/** Tests the `sinks` that `trial init` proposes. */
import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { suggestsDeadLetters } from '../../src/base/names/dead-letter-names.ts'
import type { Draft, Observed } from '../../src/init/draft.ts'
import { finalDraft, surmiseService } from '../../src/init/learn-service.ts'
import { noRequestedTopics } from '../../src/service/hosting/traffic/requested-topics.ts'
import { removeFolders, sharedProcess } from '../cli/run-cli.ts'
import { LONG } from '../long.ts'
import { configIn, CONSUMER, type Files, installed, observed, program, proposedIn, serviceOf } from './projects.ts'

afterAll(removeFolders)
const trial = sharedProcess()

function proposed(seen: Partial<Observed>, draft: Partial<Draft> = {}, files: Files = {}, hasSideEffects = true) {
  const first = surmiseService(serviceOf({ 'index.js': CONSUMER, ...files }))
  const learned = { ...first, draft: { ...first.draft, ...draft }, observed: observed(seen), hasSideEffects }
  const { sinks, proposedSinks = {} } = finalDraft(learned)
  const roles = Object.entries(proposedSinks).map(([sink, { settings }]) => [sink, `proposed ${settings.role}`])
  return { ...sinks, ...Object.fromEntries(roles) }
}

it('reads names as whole words', () => {
  const suggestive = ['orders.DLT', 'ordersDLQ', 'dead_letters', 'deadletter', 'FailedEvents', 'orders-errors']
  const others = ['spark-metrics', 'deadlines', 'terrors', 'failover', 'parking_tickets', 'cache-invalidations']
  expect([...suggestive, ...others].filter(suggestsDeadLetters)).toEqual(suggestive)
})

it('lists results by names that hold in every trial', () => {
  const written = ['table bills in a.db', 'POST http://pay.example/7f3a', 'topic replies-1000004']
  expect(proposed({ written })).toEqual({ 'table bills': 'result', 'host pay.example': 'result' })
})

it('proposes empty sinks for dead letters, from the source, the migrations and the database', () => {
  const files = {
    'index.js': `${CONSUMER}; send({ topic: 'orders.rejected' }); send({ topic: topic + '-dlq' })`,
    'sql/1.sql': 'CREATE TABLE IF NOT EXISTS shop.failed_orders (); CREATE TABLE errors (); CREATE TABLE rates ()',
  }
  const seen = { written: ['table bills', 'table shop.errors'], tables: ['table parked', 'table rates'] }
  expect(proposed(seen, { postgres: { migrations: ['sql'], extensions: [] } }, files)).toEqual({
    'table bills': 'result',
    'table shop.errors': 'result',
    'table failed_orders': 'proposed dead-letter',
    'table parked': 'proposed dead-letter',
    'topic orders-dlq': 'dead-letter',
    'topic orders.rejected': 'proposed dead-letter',
  })
})

it('lists no table of rejections as a result if every record reaches it', () => {
  const records = [
    { sideEffects: [{ sink: 'table rejected_records', text: '1000001' }] },
  ] as unknown as Observed['records']
  const written = ['table progress', 'table rejected_records']
  expect(proposed({ records, written })).toEqual({
    'table progress': 'result',
    'table rejected_records': 'proposed dead-letter',
  })
})

it('takes dead-letter topics from where a topic stands, in the source, the settings and the requests', () => {
  const files = {
    'index.js': `${CONSUMER}; const EVENT_TYPE_DEAD_LETTER = 'dead_letter_event', STAT_DLQ = 'dead_lettered'
      const PARKED = process.env.PARKED ?? 'orders.parked'; send({ topic: PARKED }); redis.incr(STAT_DLQ)`,
    'config.yaml': 'kafka:\n  topics:\n    letters: dead-letter-events\n  group: dlq-readers',
  }
  const topics = { ...noRequestedTopics(), lookedUp: new Set(['orders.dlq']) }
  expect(Object.keys(proposed({ topics }, {}, files)!)).toEqual([
    'topic dead-letter-events',
    'topic orders.dlq',
    'topic orders.parked',
  ])
})

it('does not take the failure path for the result of a service that rejects all records', () => {
  expect(proposed({ written: ['topic orders.failed'] }, {}, {}, false)).toEqual({
    'topic orders.failed': 'proposed dead-letter',
  })
})

it('lists no topic that the service reads, except its dead-letter topic', () => {
  const writes = ['orders-retry', 'payment.failed', 'orders-dlq']
  const seen = {
    written: ['table bills', 'topic orders-retry'],
    topics: { ...noRequestedTopics(), reads: new Set(writes) },
  }
  expect(proposed(seen, { writes })).toEqual({ 'table bills': 'result', 'topic orders-dlq': 'dead-letter' })
})

it('proposes to take an unused topic out of the check', () => {
  const writes = ['mails', 'bills']
  expect(proposed({ written: ['topic bills'] }, { writes })).toEqual({
    'topic bills': 'result',
    'topic mails': 'proposed bookkeeping',
  })
  expect(proposed({ written: ['table bills'] }, { writes })).toMatchObject({ 'topic mails': 'proposed bookkeeping' })
})

it('takes a topic of rejections for a result only beside another one', () => {
  const written = ['topic usage.rejected']
  expect(proposed({ written })).toEqual({ 'topic usage.rejected': 'proposed dead-letter' })
  expect(proposed({ written: [...written, 'topic usage'] })).toMatchObject({ 'topic usage.rejected': 'result' })
})

const withTables = (schema: string, handler: string): string =>
  installed({
    'schema.sql': schema,
    'main.js': program({ before: "const pool = new (require('pg').Pool)({ host: 'db', user: 'me' })", handler }),
  })

it('writes a working config for a service that keeps no ids', LONG, async () => {
  const cwd = withTables(
    'CREATE TABLE visits (hash text PRIMARY KEY); CREATE TABLE t (id text); ALTER TABLE t RENAME TO failed_visits',
    "await pool.query('INSERT INTO visits VALUES ($1) ON CONFLICT DO NOTHING', [btoa(record.visitId)])",
  )
  const { code, stdout } = await trial(cwd, 'init')
  expect([code, proposedIn(cwd)], stdout).toEqual([2, ["'table failed_visits': { role: 'dead-letter' }"]])
  expect(stdout).toContain('it passes with the lines')
  expect(configIn(cwd)).toContain("sinks: { 'table visits': {},")
})

it('ends with exit code 2 and the error if one of two writes always fails', LONG, async () => {
  const cwd = withTables(
    'CREATE TABLE parcels (id text PRIMARY KEY); CREATE TABLE scans (id text) PARTITION BY LIST (id)',
    `await pool.query('INSERT INTO parcels VALUES ($1) ON CONFLICT DO NOTHING', [record.parcelId])
    await pool.query('INSERT INTO scans VALUES ($1)', [record.parcelId]).catch(() => {})`,
  )
  expect(await trial(cwd, 'init')).toMatchObject({ code: 2, stdout: expect.stringContaining('23514') })
})

it.each([
  ['a simulated service', []],
  ['a real process', ['--', 'node', 'main.js']],
])('proposes to allow duplicates only in the sink that has them without faults, for %s', LONG, async (_, command) => {
  const cwd = installed({
    'a.json': '{"id":1}',
    'package.json': JSON.stringify({ scripts: { start: 'node main.js' }, dependencies: { kafkajs: '2', pg: '8' } }),
    'schema.sql': 'CREATE TABLE bills (id int); CREATE TABLE steps (id int)',
    'main.js': program({
      brokers: "process.env.KAFKA_BROKERS.split(',')",
      before: "const pool = new (require('pg').Pool)({ connectionString: process.env.DATABASE_URL })",
      handler: `await pool.query('INSERT INTO bills VALUES ($1)', [record.id])
        await pool.query('INSERT INTO steps VALUES ($1), ($1)', [record.id])`,
    }),
  })
  const { code, stdout } = await trial(cwd, 'init', '--record', 'parcels=a.json', ...command)
  expect([code, proposedIn(cwd)], stdout).toEqual([2, ["allowed: ['handled-twice']"]])
  expect(stdout).toContain('it passes with the lines')
  expect(configIn(cwd)).toContain("sinks: { 'table bills': {}, 'table steps': { // To decide")
})

for (const [runtime, command, tier] of [
  ['a simulated service', [], LONG],
  ['a real process', ['--', 'node', 'main.js'], LONG],
] as const)
  it(`accepts copies only in the topic of a relay, for ${runtime}`, tier, async () => {
    const cwd = installed({
      'a.json': '{"id":1}',
      'package.json': JSON.stringify({ scripts: { start: 'node main.js' }, dependencies: { kafkajs: '2', pg: '8' } }),
      'schema.sql': 'CREATE TABLE outbox (id int)',
      'main.js': program({
        brokers: "process.env.KAFKA_BROKERS.split(',')",
        before: `const pool = new (require('pg').Pool)({ connectionString: process.env.DATABASE_URL })
          const relay = new (require('kafkajs').Kafka)({ brokers: process.env.KAFKA_BROKERS.split(',') }).producer()
          relay.connect().then(async () => {
            for (const db = await pool.connect(); ; await new Promise(done => setTimeout(done, 200))) {
              await db.query('BEGIN')
              for (const { id } of (await db.query('SELECT id FROM outbox FOR UPDATE SKIP LOCKED')).rows) {
                await relay.send({ topic: 'billed', messages: [{ value: String(id) }] })
                await db.query('DELETE FROM outbox WHERE id = $1', [id])
              }
              await db.query('COMMIT')
            }
          });`,
        handler: `await pool.query('INSERT INTO outbox VALUES ($1)', [record.id])
          await relay.send({ topic: 'seen', messages: [{ value: String(record.id) }] })`,
      }),
    })
    const { code, stdout } = await trial(cwd, 'init', '--record', 'parcels=a.json', ...command)
    expect(code, stdout).toBe(0)
    expect(configIn(cwd)).toContain("'topic billed': { delivery: 'at-least-once' }")
    expect(configIn(cwd)).toContain("'topic seen': {}")
  })

it('proposes a role for each Redis key and file that the input changes, but not for a lock', LONG, async () => {
  const handler = `await redis.set('lock:' + record.id, 1, 'NX'); await redis.incr('rate:' + Math.floor(Date.now() / 1000))
    await fetch('http://pay.example/bills', { method: 'POST', body: message.value })
    require('node:fs').appendFileSync('service.log', 'billed ' + record.id + '\\n'); await redis.del('lock:' + record.id)`
  const cwd = installed({
    'a.json': '{"id": 17}\n',
    'main.js': program({ before: "const redis = new (require('ioredis'))(process.env.REDIS_URL)", handler }),
  })
  symlinkSync(join(cwd, 'node_modules/kafka-trial/node_modules/ioredis'), join(cwd, 'node_modules/ioredis'))
  const { stdout } = await trial(cwd, 'init', '--record', 'a.json')
  expect(proposedIn(cwd), stdout).toEqual([
    "'file service.log': { role: 'bookkeeping' }",
    "'key rate:*': { role: 'bookkeeping' }",
  ])
})
