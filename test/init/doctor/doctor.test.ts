/** Tests `trial doctor`, and the same diagnosis in `trial init` and `trial run`, with services that do not work yet. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import type { Diagnosis } from '../../../src/init/doctor/diagnose.ts'
import { removeFolders, trial } from '../../cli/run-cli.ts'
import { configIn, type Files, installed, program } from '../projects.ts'
import { GUARD, LONG } from '../../long.ts'
import { givenEnv, givenSetup } from '../../../src/init/given/given-input.ts'

afterAll(removeFolders)

const CALL = "await fetch('http://labels.example/', { method: 'POST', body: String(record.parcelId) })"
const POOL = "const pool = new (require('pg').Pool)({ connectionString: process.env.DATABASE_URL })"
const INSERT = "await pool.query('INSERT INTO parcels VALUES ($1) ON CONFLICT DO NOTHING', [record.parcelId])"
const PARCELS = 'CREATE TABLE parcels (id int PRIMARY KEY);'
const BROKERS = "process.env.KAFKA_BROKERS.split(',')"

const project = (main: Parameters<typeof program>[0], fields = "entry: './main.js'", files: Files = {}) =>
  installed({
    'main.js': program({ brokers: BROKERS, ...main }),
    'trial.config.ts': `import { defineConfig, defineService } from 'kafka-trial'
      const feeds = [{ name: 'parcels', value: id => ({ parcelId: id }) }]
      export default defineConfig({ workloads: [defineService({ name: 'parcels', feeds, sinks: {}, ${fields} })] })`,
    ...files,
  })

async function doctor(cwd: string) {
  const { code, stdout, stderr } = await trial(cwd, 'doctor', '--json')
  expect(stdout, stderr).not.toBe('')
  const diagnosis = JSON.parse(stdout) as Diagnosis & { log: string }
  const failed = diagnosis.stages.find(({ state }) => state === 'failed')?.stage
  return { ...diagnosis, code, failed, lines: diagnosis.advice.map(({ line }) => line), all: stdout + stderr }
}

const NEEDS_LICENCE = "if (!process.env.LICENCE_CODE) throw new Error('LICENCE_CODE is not set')"

it('names the variable at which a service ends, and masks its log', GUARD, async () => {
  const before = `console.log(process.env.API_TOKEN); ${NEEDS_LICENCE}`
  const cwd = project({ before }, "entry: './main.js', envFile: './local.txt'", {
    'local.txt': 'API_TOKEN=hunter2-of-us',
  })
  const result = await doctor(cwd)
  expect(result).toMatchObject({ code: 2, failed: 'started', lines: ["env: { LICENCE_CODE: 'VALUE' },"] })
  const log = readFileSync(join(cwd, result.log), 'utf8')
  expect(log).toContain('LICENCE_CODE is not set')
  expect(log + result.all).not.toContain('hunter2')
})

it('names the variables whose defaults an idle service has used', LONG, async () => {
  const before = "if ((process.env.APP_ROLE ?? 'web') === 'web') return setInterval(() => {}, 1000)"
  expect(await doctor(project({ before }))).toMatchObject({ code: 2, failed: 'connected', defaulted: ['APP_ROLE'] })
})

it.each(['for (;;);', 'for (;;) await JSON.parse("1")'])(
  'stops the loop %s, and names its line',
  LONG,
  async handler => {
    const cwd = project({ handler })
    const line = readFileSync(join(cwd, 'main.js'), 'utf8').split(handler)[0]!.split('\n').length
    expect(await doctor(cwd)).toMatchObject({ code: 2, loopsAt: expect.stringMatching(`main.js:${line}$`) })
  },
)

const WITH_TABLES = (more: string) => `entry: './main.js', postgres: { migrations: '${PARCELS} ${more}' }`

it.each<[string, Parameters<typeof project>, string, string]>([
  [
    'a consumer that is off',
    [
      { before: "if (process.env.KAFKA_ENABLED !== 'true') return" },
      undefined,
      { '.env.example': 'KAFKA_ENABLED=false' },
    ],
    'started',
    "env: { KAFKA_ENABLED: 'true' },",
  ],
  [
    'another topic',
    [{ topics: "['letters']", before: 'await new Promise(done => setTimeout(done, 10))' }],
    'started',
    'letters',
  ],
  ['a missing table', [{ before: POOL, handler: INSERT }, "entry: './main.js', postgres: true"], 'wrote', 'setup:'],
  ['a missing database', [{ before: POOL, handler: INSERT }], 'wrote', 'postgres: true'],
  [
    'a missing row',
    [
      {
        before: POOL,
        handler: `if ((await pool.query('SELECT 1 FROM labels WHERE id = $1', [record.parcelId])).rowCount) ${INSERT}`,
      },
      WITH_TABLES('CREATE TABLE labels (id int PRIMARY KEY)'),
    ],
    'wrote',
    'seed: id => ({ labels: { id } })',
  ],
])('names the line for %s', LONG, async (_, given, failed, line) => {
  const result = await doctor(project(...given))
  expect(result, result.all).toMatchObject({ code: 2, failed })
  expect(result.lines[0]).toContain(line)
})

it('lists empty tables, unset variables and repeated errors of a service that works', LONG, async () => {
  const handler =
    `await pool.query('SELECT count(*) FROM limits'); ` +
    `console.error('ERROR no limit for', record.parcelId); ${INSERT}`
  const tables = WITH_TABLES('CREATE TABLE limits (n int); CREATE TABLE warnings (n int)')
  expect(await doctor(project({ before: POOL, handler }, tables, { '.env.example': 'SMTP_HOST=' }))).toMatchObject({
    code: 0,
    failed: undefined,
    unset: ['SMTP_HOST'],
    readWhileEmpty: ['limits'],
    neverWritten: ['warnings'],
    errorsOfEveryRecord: [expect.stringContaining('no limit')],
  })
})

it('does not wait for the second crash of a real process that starts slowly', LONG, async () => {
  const before = `await new Promise(done => setTimeout(done, 6000)); ${NEEDS_LICENCE}`
  const cwd = project({ before }, "command: ['node', 'main.js']")
  const result = await doctor(cwd)
  expect(result).toMatchObject({ code: 2, failed: 'started', lines: ["env: { LICENCE_CODE: 'VALUE' },"] })
  expect(readFileSync(join(cwd, result.log), 'utf8').match(/^== exit code/gm)).toHaveLength(2)
})

it.each(["entry: './main.js'", "command: ['node', 'main.js']"])(
  'is printed by a run whose baseline fails: %s',
  LONG,
  async fields => {
    const { code, stdout } = await trial(project({ before: NEEDS_LICENCE }, fields), 'run', '--jobs', '1')
    expect([code, stdout]).toEqual([2, expect.stringContaining("env: { LICENCE_CODE: 'VALUE' },")])
  },
)

it('ends init with 2 for a sample without an effect, although other input works', LONG, async () => {
  const cwd = installed({
    'a.json': '{"parcelId":1}',
    'main.js': program({ topics: "['parcels', 'letters']", handler: `if (topic === 'letters') ${CALL}` }),
  })
  const { code, stdout } = await trial(cwd, 'init', '--record', 'parcels=a.json')
  expect([code, configIn(cwd)], stdout).toEqual([2, expect.stringContaining("file: './a.json'")])
})

it.each([
  ['after the migrations that it needs', 'INSERT INTO parcels VALUES (1)', true],
  ['in place of migrations that would make it fail', PARCELS, false],
])('lets init run a setup command %s', LONG, async (_, sql, hasMigrations) => {
  const cwd = installed({
    'schema.sql': PARCELS,
    'vars.txt': 'LICENCE_CODE=hunter2-of-us',
    'prepare.js': `${POOL}; pool.query(process.argv[2]).then(() => pool.end())`,
    'main.js': program({ before: `${NEEDS_LICENCE}; ${POOL}`, handler: INSERT }),
  })
  const { code, stdout } = await trial(cwd, 'init', '--env-file', 'vars.txt', '--setup', `node prepare.js "${sql}"`)
  const config = configIn(cwd)
  expect([code, config.includes('migrations:'), config.includes('LICENCE')], stdout).toEqual([0, hasMigrations, false])
})

it.each([
  ['flyway -password=hunter2-of-us migrate', false],
  ['migrate -database "postgres://app:hunter2-of-us@localhost/app" up', false],
  ['flyway -password={postgres.password} -url=$DB_URL migrate', true],
])('takes a setup command only without a credential: %s', (line, isTaken) => {
  if (isTaken) expect(givenSetup(line)).toBe(line)
  else expect(() => givenSetup(line)).toThrow(expect.objectContaining({ code: 'usage' }))
})

it('refuses a secret in --env', () => {
  expect(() => givenEnv({ API_TOKEN: 'tok_9Fq2Zx8LmW4vR7' })).toThrow(expect.objectContaining({ code: 'usage' }))
  expect(givenEnv({ JWT_SECRET: 'test' })).toEqual({ JWT_SECRET: 'test' })
})

it('provides the database that only a setup command has asked for', LONG, async () => {
  const connect = "const pool = new (require('p' + 'g').Pool)({ host: 'db', user: 'me' })"
  const cwd = installed({
    'prepare.js': `${connect}; pool.query('${PARCELS}').then(() => pool.end())`,
    'main.js': program({ before: connect, handler: INSERT }),
  })
  const { code, stdout } = await trial(cwd, 'init', '--setup', 'node prepare.js')
  expect([code, configIn(cwd)], stdout).toEqual([0, expect.stringContaining('postgres: true')])
})

it('takes no mask for the name of a missing variable', LONG, async () => {
  const fields = "entry: './main.js', envFile: './local.txt'"
  const cwd = project({ handler: 'console.log(process.env.PAY_KEY)' }, fields, { 'local.txt': 'PAY_KEY=hunter2-of-us' })
  expect((await doctor(cwd)).advice.map(({ field }) => field)).toEqual(['samples'])
})

it('gives only the entry for a field that the config has, and never offers a file for production', LONG, async () => {
  const files = { '.env.production': 'MODE=live' }
  const cwd = project(
    { before: 'if (!process.env.MODE) process.exit(1)' },
    "entry: './main.js', env: { A: '1' }",
    files,
  )
  expect((await doctor(cwd)).advice).toMatchObject([{ into: 'env', line: "NAME: 'VALUE'," }])
})

it('does not call a service working that only writes dead letters', LONG, async () => {
  const before = 'const producer = kafka.producer(); await producer.connect()'
  const handler = "await producer.send({ topic: 'parcels-dlq', messages: [{ value: message.value }] })"
  expect(await doctor(project({ before, handler }))).toMatchObject({ code: 2, failed: 'wrote' })
})

it('says that the feed of an unfinished config is a placeholder', LONG, async () => {
  const result = await doctor(
    project({}, "entry: './main.js', feeds: [{ name: 'YOUR_TOPIC' }], writes: [{ name: 'parcels' }]"),
  )
  expect(result).toMatchObject({ code: 2, failed: 'subscribed', reason: expect.stringContaining('placeholder') })
})

it('names the program that has ended at a removed request version', LONG, async () => {
  // This is CreateTopics in version 1, without topics.
  const legacy = `const [host, port] = ${BROKERS}[0].split(':')
    require('net').connect(+port, host).on('close', () => process.exit(1)).resume()
      .write(Buffer.from('000000130013000100000001ffff00000000000003e800', 'hex'))`
  const fields = "command: ['node', 'main.js'], services: { legacy: { command: ['node', 'legacy.js'] } }"
  const result = await doctor(project({ handler: CALL }, fields, { 'legacy.js': legacy }))
  expect(result).toMatchObject({ code: 2, reason: expect.stringContaining('legacy'), advice: [{ field: 'metadata' }] })
})

it('leaves a text of a missing row to the user, since the service may read it as an enum', LONG, async () => {
  const handler = `if ((await pool.query('SELECT * FROM labels WHERE id = $1', [record.parcelId])).rowCount) ${INSERT}`
  const tables = WITH_TABLES('CREATE TABLE labels (id int PRIMARY KEY, status text NOT NULL)')
  expect((await doctor(project({ before: POOL, handler }, tables))).lines[0]).toContain("status: 'VALUE'")
})
