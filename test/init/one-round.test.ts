/** Tests that one `trial init` or `trial doctor` names all that a definition lacks. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import type { Diagnosis } from '../../src/init/doctor/diagnose.ts'
import { withLinesAccepted } from '../../src/init/proposed-lines.ts'
import { removeFolders, trial } from '../cli/run-cli.ts'
import { GUARD, LONG } from '../long.ts'
import { configIn, type Files, installed, program, proposedIn } from './projects.ts'

afterAll(removeFolders)

const BROKERS = "process.env.KAFKA_BROKERS.split(',')"
const PRODUCER = 'const producer = kafka.producer({ allowAutoTopicCreation: false }); await producer.connect()'
const ONE_TRIAL = [
  'run',
  '--seed',
  '1',
  '--seeds',
  '1',
  '--jobs',
  '1',
  '--conditions',
  'none',
  '--no-risks',
  '--no-report',
]

const configWith = (fields: string): Files => ({
  'trial.config.ts': `import { defineConfig, defineService } from 'kafka-trial'
    const feeds = [{ name: 'parcels', value: id => ({ id }) }]
    export default defineConfig({ workloads: [defineService({ name: 'parcels', feeds, ${fields} })] })`,
})

async function doctor(cwd: string) {
  const { code, stdout, stderr } = await trial(cwd, 'doctor', '--json')
  expect(stdout, stderr).not.toBe('')
  return { ...(JSON.parse(stdout) as Diagnosis), code }
}

/** The relay deletes what it has sent, and its producer creates no topics. */
const outbox = (everyMs: number, more = ''): Files => ({
  'schema.sql': `CREATE TABLE parcels (id text PRIMARY KEY); CREATE TABLE outbox (id text PRIMARY KEY);
    CREATE TABLE quotas (name text PRIMARY KEY, used int);`,
  'main.js': program({
    brokers: BROKERS,
    before: `${PRODUCER}
      const pool = new (require('pg').Pool)({ connectionString: process.env.DATABASE_URL }).on('error', console.error)
      const relay = async () => {
        for (const { id } of (await pool.query('SELECT id FROM outbox')).rows) {
          await producer.send({ topic: 'accepted', messages: [{ key: id, value: JSON.stringify({ id }) }] })
          await pool.query('DELETE FROM outbox WHERE id = $1', [id])
        }
      }
      const poll = () => setTimeout(() => relay().catch(error => console.error(error.message)).then(poll), ${everyMs})
      poll()`,
    handler: `await pool.query(
      'WITH p AS (INSERT INTO parcels VALUES ($1) ON CONFLICT DO NOTHING RETURNING id) INSERT INTO outbox SELECT id FROM p',
      [record.id]); ${more}`,
  }),
})

const RELAYED = "'topic accepted': { delivery: 'at-least-once' }"

it('finishes the config of an outbox that deletes its rows, which then passes a crash of its relay', LONG, async () => {
  const cwd = installed(outbox(1_000))
  const init = await trial(cwd, 'init')
  expect([init.code, configIn(cwd)], init.stdout).toEqual([
    0,
    expect.stringContaining("writes: [{ name: 'accepted' }]"),
  ])
  expect(configIn(cwd)).toContain(RELAYED)
  const run = await trial(cwd, ...ONE_TRIAL, '--scenario', 'kill after Produce accepted')
  expect(run.code, run.stdout + run.stderr).toBe(0)
})

it('writes `delivery` once for the relay of a real process', LONG, async () => {
  const cwd = installed(outbox(1_000))
  const { code, stdout } = await trial(cwd, 'init', '--', 'node', 'main.js')
  expect([code, configIn(cwd)], stdout).toEqual([0, expect.stringContaining(RELAYED)])
})

const UNTIDY = outbox(
  45_000,
  `await pool.query("UPDATE quotas SET used = 1 WHERE name = 'none' AND used > 5")
  for (const _ of [1, 2]) await fetch('http://audit.example/events', { method: 'POST', body: String(record.id) })`,
)
const HIDING = [
  "'POST http://audit.example/events': { allowed: ['handled-twice'] }",
  "'table quotas': { role: 'bookkeeping' }",
]

it('waits for a slow relay, and proposes the lines of a finding and of an unknown verdict together', LONG, async () => {
  const cwd = installed(UNTIDY)
  const { code, stdout } = await trial(cwd, 'init')
  expect([code, proposedIn(cwd).toSorted()], stdout).toEqual([2, HIDING])
  expect(configIn(cwd)).toContain(RELAYED)
  const file = join(cwd, 'trial.config.ts')
  writeFileSync(file, withLinesAccepted(readFileSync(file, 'utf8')))
  const after = await doctor(cwd)
  expect([after.code, after.proposals]).toEqual([0, undefined])
})

it('proposes the same lines for a config that was written by hand', LONG, async () => {
  const cwd = installed({ ...UNTIDY, ...configWith("entry: './main.js', postgres: { migrations: './schema.sql' }") })
  const { code, proposals } = await doctor(cwd)
  expect(code).not.toBe(0)
  expect(proposals?.lines.map(({ line }) => line).toSorted()).toEqual(
    [...HIDING, RELAYED, "{ name: 'accepted' }"].map(line => `${line},`),
  )
  expect(proposals?.verdict).toBe('valid')
})

/** The service swallows the error of its call. */
const charges = (url: string, fields: string, before = ''): Files => ({
  '.env.example': 'PAYMENTS_URL=http://localhost:8081',
  'main.js': program({
    brokers: BROKERS,
    before: `${PRODUCER}; ${before}`,
    handler: `await fetch(${url} + '/charges', { method: 'PUT', body: message.value })
      .catch(() => producer.send({ topic: 'parcels.dlq', messages: [{ value: message.value }] }))`,
  }),
  ...configWith(
    `writes: [{ name: 'parcels.dlq' }], sinks: { 'topic parcels.dlq': { role: 'dead-letter' } }, ${fields}`,
  ),
})

it.each(["envFile: '.env.example'", "env: { PAYMENTS_URL: 'http://localhost:4000' }"])(
  'responds to the calls to a local API: %s',
  LONG,
  async fields => {
    const cwd = installed(charges('process.env.PAYMENTS_URL', `entry: './main.js', ${fields}`))
    expect(await doctor(cwd)).toMatchObject({ code: 0 })
  },
)

it("leaves a local URL to the service's own server", LONG, async () => {
  const server = `require('node:http').createServer(async (request, response) => {
    await fetch('http://pay.example/', { method: 'PUT', body: await require('node:stream/consumers').text(request) })
    response.end()
  }).listen(8081)`
  const fields = "entry: './main.js', envFile: '.env.example'"
  const { code, stdout } = await trial(
    installed(charges('process.env.PAYMENTS_URL', fields, server)),
    ...ONE_TRIAL,
    '--scenario',
    'no fault',
  )
  expect([code, stdout]).toEqual([0, expect.stringContaining('host pay.example')])
})

it('passes no service whose own server a stub has stood in for', GUARD, async () => {
  const server = `const warmUp = fetch(process.env.PAYMENTS_URL).catch(() => {})
    warmUp.then(() => require('node:http').createServer((_, response) => response.end()).listen(8081))`
  const run = (env: string) => {
    const files = charges(
      "'http://pay.example'",
      `entry: './main.js', envFile: '.env.example', env: { ${env} }`,
      server,
    )
    return trial(installed(files), ...ONE_TRIAL, '--scenario', 'no fault')
  }
  const { code, stdout, stderr } = await run('')
  expect([code, stdout + stderr]).toEqual([2, expect.stringContaining("add `PORT: '8081'`")])
  expect(await run("PORT: '8081'")).toMatchObject({ code: 0 })
})

it('lets no stub take the place of another program of the trial', LONG, async () => {
  const fields = "entry: './main.js', envFile: '.env.example', services: { payments: { entry: './payments.js' } }"
  const payments = "require('node:http').createServer((_, response) => response.end()).listen(8081)"
  const { code, advice } = await doctor(
    installed({ ...charges('process.env.PAYMENTS_URL', fields), 'payments.js': payments }),
  )
  expect([code, advice[0]?.text]).toEqual([2, expect.stringContaining('must call payments:8081')])
})

for (const [start, tier] of [
  ["entry: './main.js'", LONG],
  ["command: ['node', 'main.js'], isolate: true", LONG],
] as const)
  it(`names a refused connection, and does not blame the payload: ${start}`, tier, async () => {
    const cwd = installed(charges("'http://localhost:4000'", start))
    const { code, reason, advice } = await doctor(cwd)
    expect([code, reason]).toEqual([2, expect.stringContaining('localhost:4000 was refused')])
    expect(advice[0]?.line).toBe("ports: { 4000: 'http' },")
    expect(advice.map(({ field }) => field)).not.toContain('samples')
    const { stdout, stderr } = await trial(cwd, ...ONE_TRIAL, '--scenario', 'no fault')
    expect(stdout + stderr).toContain("`ports: { 4000: 'http' }`")
    expect(reason + stdout + stderr).not.toMatch(/Set `feeds|SAMPLE/)
  })
