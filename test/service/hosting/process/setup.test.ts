/** `envFile` and `setup`, on a machine whose decoy databases the project's files name. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { PACKAGE } from '../../../../src/base/package-folder.ts'
import { forgetSecrets, masked } from '../../../../src/base/secrets/secrets.ts'
import type { ServiceDefinition, ServiceOptions } from '../../../../src/service/definition/definition.ts'
import { Launch, withEnvFiles } from '../../../../src/service/hosting/process/launch.ts'
import { serviceIn } from '../../../../src/service/hosting/workload/define-service.ts'
import { emptyFolder, ENTRY, filesIn, realFolder, removeFolders } from '../../../cli/run-cli.ts'
import { GUARD, LONG } from '../../../long.ts'
import { requireNamespaces, trialOn } from './decoys.ts'

afterAll(removeFolders)
afterEach(forgetSecrets)

const SECRET = 'zq8Kx2vLp9Rt4Wm7'
const DECOYS = [3306, 5432, 6379, 7001, 7002, 7003, 27017]
const VARIABLES =
  `SHOP_DB=postgres://shop:${SECRET}@localhost:7001/shop?sslmode=require\n` + `PARTNER=${SECRET}\nKAFKA_BROKERS=\n`

/** It needs a row of the setup for each record, and changes that row. */
const MAIN = `const db = new (require('pg').Pool)({ connectionString: process.env.SHOP_DB })
const kafka = new (require('kafkajs').Kafka)({ brokers: process.env.KAFKA_BROKERS.split(',') })
const consumer = kafka.consumer({ groupId: 'a' })
console.log('partner', process.env.PARTNER)
async function eachMessage({ message }) {
  await db.query('insert into seen select $1, id from rules on conflict do nothing', [JSON.parse(message.value).id])
  await db.query('update rules set uses = uses + 1')
}
consumer.subscribe({ topic: 'orders', fromBeginning: true }).then(() => consumer.run({ eachMessage }))`
/** The runs of `setup` are counted outside the project, where a process can still write. */
const COUNTS = realFolder()
/** It sends back a key that the server has generated. */
const SEED = `require('fs').appendFileSync('${COUNTS}/' + require('path').basename(process.cwd()), 'x')
const db = new (require('pg').Pool)({ connectionString: process.argv[2] })
db.query('insert into kinds default values returning id')
  .then(({ rows }) => db.query('insert into rules values ($1, 0)', [rows[0].id]))
  .then(() => db.end())`
const SCHEMA = `create table kinds (id uuid primary key default gen_random_uuid());
create table rules (id uuid references kinds, uses int); create table seen (id int primary key, rule uuid)`
const SERVICE = {
  name: 'shop',
  entry: 'main.cjs',
  envFile: 'settings.txt',
  feeds: [{ name: 'orders' }],
  records: [4, 4],
  instances: 1,
  postgres: { migrations: 'schema.sql' },
  setup: [[process.execPath, 'seed.cjs', 'postgres://shop@localhost:7002/shop']],
} as const satisfies ServiceOptions
/** For a service that the test itself prepares, without the command line's TRIAL_WRITABLE. */
const COUNTED = { ...SERVICE, isolate: { writable: [COUNTS] } }
const AS_COMMAND = { entry: undefined, command: [process.execPath, 'main.cjs'] }
/** A `command` must list them if it has a table that no input reaches. */
const RESULTS = { 'table seen': {}, 'table rules': {} }

/** @param more further fields of the definition, as source */
function project(fields: object = {}, files: Readonly<Record<string, string>> = {}, more = ''): string {
  const folder = emptyFolder()
  const config = `import { defineService } from ${JSON.stringify(ENTRY)}
    export default { workloads: [defineService({ ...${JSON.stringify({ ...SERVICE, ...fields })}, ${more} })] }`
  const usual = { 'main.cjs': MAIN, 'seed.cjs': SEED, 'schema.sql': SCHEMA, 'settings.txt': VARIABLES }
  symlinkSync(join(PACKAGE, 'node_modules'), join(folder, 'node_modules'))
  for (const [name, text] of Object.entries({ ...usual, 'trial.config.mjs': config, ...files })) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), text)
  }
  return folder
}

const RUN = ['run', '--seed', 'a', '--faults', 'none']
const ONE = [...RUN, '--seeds', '1', '--jobs', '1']
const runsIn = (folder: string): number =>
  existsSync(join(COUNTS, basename(folder))) ? readFileSync(join(COUNTS, basename(folder))).length : 0
/** A check that fails unless the expression is true. */
const checking = (expression: string): string => `check: trial => ${expression}`

async function expectValid(folder: string, ...args: readonly string[]): Promise<void> {
  const outcome = await trialOn({ decoys: DECOYS }, folder, ...args)
  expect(outcome, outcome.output).toMatchObject({ code: 0, reached: [] })
}

describe('envFile', () => {
  const files = {
    first:
      `MODE=1\nLEVEL=info\nPARTNER=${SECRET}\nDB_NAME=shop\nDB_PORT=7001\n` +
      `NO_PROXY=*\nDATABASE_URL=sqlite:///own.db\n`,
    'last.example':
      'MODE=0\nLEVEL=warn\nKAFKA_BROKERS=\nEVENTS=kafka://queue:7000\nURL=postgres://a:b@db:7001/${DB_NAME}',
  }
  const fields = { envFile: Object.keys(files), env: { LEVEL: 'error' } }
  const definition: ServiceDefinition = { ...SERVICE, ...fields }

  it('wins over the usual variables of a real process, apart from their addresses', () => {
    expect(new Launch(definition, definition, project(fields, files)).variables).toMatchObject({
      MODE: '0',
      LEVEL: 'error',
      DB_NAME: 'shop',
      DB_PORT: '{postgres.port}',
      NO_PROXY: '127.0.0.1',
      DATABASE_URL: '{postgres}',
      KAFKA_BROKERS: '{kafka}',
      URL: 'postgres://{postgres.user}:{postgres.password}@{postgres.host}:{postgres.port}/shop?sslmode=disable',
    })
  })

  it('gives a simulated process the addresses of the simulation, and is masked', () => {
    expect(withEnvFiles(definition, project(fields, files)).env).toEqual({
      MODE: '0',
      LEVEL: 'error',
      PARTNER: SECRET,
      DB_NAME: 'shop',
      DB_PORT: '7001',
      NO_PROXY: '*',
      EVENTS: 'kafka://broker-1:9092',
      URL: 'postgres://postgres:postgres@postgres:5432/shop?sslmode=disable',
    })
    expect(masked(`key ${SECRET}`)).toBe('key [PARTNER]')
  })
})

it.each<[string, object]>([
  ['envFile', { envFile: 'missing' }],
  ['envFile', { envFile: [1] }],
  ['setup', { setup: [[]] }],
  ['sqlite', { sqlite: true }],
])('a definition is refused for its %s: %j', (field, fields) => {
  expect(() => serviceIn(project(), { ...SERVICE, ...fields })).toThrow(
    expect.objectContaining({ code: 'config', message: expect.stringContaining(field), hint: expect.any(String) }),
  )
})

describe.skipIf(process.platform !== 'linux')('setup', LONG, () => {
  beforeAll(requireNamespaces)

  it('runs once for all threads and reaches no decoy, and each trial starts from its result', GUARD, async () => {
    const folder = project({}, {}, checking(`trial.sql('select sum(uses)::int as n from rules')[0].n === 4`))
    await expectValid(folder, ...RUN, '--seeds', '4', '--jobs', '2')
    expect(runsIn(folder)).toBe(1)
  })

  it('starts nothing without a namespace, even if no server is in sight', GUARD, async () => {
    const folder = project()
    const outcome = await trialOn({ decoys: [], without: 'unshare' }, folder, ...ONE, '--allow-unisolated')
    expect(outcome).toMatchObject({ code: 64, reached: [], output: expect.stringContaining('--allow-real-servers') })
    expect(runsIn(folder)).toBe(0)
  })

  it('a failing command has its masked output in the error', GUARD, async () => {
    const setup = ['true', 'echo "key $PARTNER"; exit 3', `touch ${COUNTS}/$(basename $PWD)`]
    const folder = project()
    await expect(serviceIn(folder, { ...COUNTED, setup }).prepare!()).rejects.toMatchObject({
      code: 'config',
      message: expect.stringContaining('exit code 3'),
      hint: expect.stringContaining('key [PARTNER]'),
      setup: { command: setup[1], output: ['key [PARTNER]'] },
    })
    expect(runsIn(folder)).toBe(0)
  })

  it('runs once for equal definitions, and again for other variables', async () => {
    const folder = project()
    for (const env of [{}, {}, { MODE: '1' }]) await serviceIn(folder, { ...COUNTED, env }).prepare!()
    expect(runsIn(folder)).toBe(2)
  })

  it('without a namespace, the flag starts it in a run and in the replay of a token', async () => {
    const folder = project({ setup: 'node seed.cjs "$SHOP_DB"' }, {}, checking('false'))
    const on = (...args: readonly string[]) => trialOn({ decoys: [7001], without: 'unshare' }, folder, ...args)
    const run = await on(...ONE, '--no-shrink', '--allow-real-servers', '--add-reporter', 'json=result')
    expect(run, run.output).toMatchObject({ code: 1, reached: [] })
    const { token } = JSON.parse(readFileSync(join(folder, 'result'), 'utf8')).failures[0]
    expect(await on('replay', token)).toMatchObject({ code: 64 })
    const replay = await on('replay', token, '--exact', '--allow-real-servers')
    expect(replay, replay.output).toMatchObject({ code: 1, reached: [] })
    for (const { output } of [run, replay])
      expect(output.match(/^warning.*/gm)).toEqual([expect.stringContaining('run in a copy of')])
    expect(runsIn(folder)).toBe(2)
  })

  it('ends a command that waits for Kafka', { timeout: 120_000 }, async () => {
    const code =
      `setInterval(() => require('net').connect(process.env.KAFKA_BROKERS.split(':')[1])` +
      `.on('error', () => {}), 500)`
    const workload = serviceIn(project(), { ...SERVICE, setup: [[process.execPath, '-e', code]] })
    await expect(workload.prepare!()).rejects.toMatchObject({
      code: 'config',
      setup: { output: [expect.stringContaining('Kafka')] },
    })
  })

  it.each([
    ['PGlite', {}, 2],
    ['a real server', { server: 'postgres' }, 1],
  ])('prepares %s for real processes, and no result has a secret', async (_, server, runs) => {
    const fields = { ...AS_COMMAND, postgres: { ...SERVICE.postgres, ...server } }
    const main = MAIN.replace('await db', 'await fetch(`http://partner.test/${process.env.PARTNER}`); await db')
    const folder = project(fields, { 'main.cjs': main }, checking(`trial.sql('select from seen').length === 0`))
    const run = await trialOn({ decoys: DECOYS }, folder, ...RUN, '--jobs', '1', '--out', 'out')
    expect(run, run.output).toMatchObject({ code: 1, reached: [] })
    const files = filesIn(join(folder, 'out')).map(name => join(folder, 'out', name))
    const texts = files.map(file => (file.endsWith('.gz') ? gunzipSync(readFileSync(file)) : readFileSync(file)))
    expect([run.output, ...texts].join()).toContain('[PARTNER]')
    expect([run.output, ...texts].join()).not.toContain(SECRET)
    const replay = await trialOn(
      { decoys: DECOYS },
      folder,
      'replay',
      dirname(files.find(file => file.endsWith('session.jsonl.gz'))!),
    )
    expect(replay, replay.output).toMatchObject({ code: 1, reached: [] })
    expect(runsIn(folder)).toBe(runs)
  })

  it('prepares MySQL, MongoDB and Redis in one command, at unusual ports', { timeout: 300_000 }, async () => {
    const seed = `import pymongo, pymysql, redis
redis.Redis(port=7001, password='own').set('limit', 7)
pymongo.MongoClient('mongodb://127.0.0.1:7002/?directConnection=true').shop.limits.insert_one({'n': 7})
with pymysql.connect(host='127.0.0.1', port=7003, user='shop', password='own', database='shop', autocommit=True) as db:
    db.cursor().execute('create table limits select 7 as n')`
    const fields = {
      redis: true,
      mongodb: true,
      mysql: true,
      setup: [...SERVICE.setup, 'PYTHONPATH=lib python3 seed.py'],
    }
    const found =
      `[trial.redis('get', 'limit'), trial.mongodb('shop.limits')[0].n, ` + `trial.mysql('select n from limits')[0].n]`
    const folder = project(fields, { 'seed.py': seed }, checking(`${found}.join() === '7,7,7'`))
    install(folder, 'pymongo==4.10.1', 'pymysql==1.1.1', 'redis==5.2.1')
    await expectValid(folder, ...RUN, '--seeds', '2', '--jobs', '2')
    expect(runsIn(folder)).toBe(1)
  })

  it('works with Alembic', { timeout: 300_000 }, async () => {
    const folder = project(
      { postgres: true, setup: ['PYTHONPATH=lib python3 -m alembic upgrade head', ...SERVICE.setup] },
      {
        'alembic.ini': '[alembic]\nscript_location = db\nsqlalchemy.url = postgresql://shop:own@127.0.0.1:7003/shop',
        'db/env.py': `from alembic import context
from sqlalchemy import create_engine
with create_engine(context.config.get_main_option('sqlalchemy.url')).begin() as connection:
    context.configure(connection=connection)
    context.run_migrations()`,
        'db/versions/one.py': `from alembic import op
revision, down_revision = 'one', None
def upgrade():
    op.execute("""${SCHEMA}""")`,
      },
      checking(`trial.sql('select * from alembic_version')[0].version_num === 'one'`),
    )
    install(folder, 'alembic==1.14.0', 'sqlalchemy==2.0.36', 'psycopg2-binary==2.9.10')
    await expectValid(folder, ...RUN, '--seeds', '2', '--jobs', '2')
  })

  it.each([
    ['PGlite', { postgres: true }, ['--seeds', '2', '--jobs', '2']],
    ['a real server', { ...AS_COMMAND, postgres: { server: 'postgres' }, sinks: RESULTS }, ['--jobs', '1']],
  ])('works with Flyway on %s', { timeout: 300_000 }, async (_, fields, flags) => {
    const jars = [
      'org.flywaydb:flyway-core:10.22.0',
      'org.flywaydb:flyway-database-postgresql:10.22.0',
      'org.postgresql:postgresql:42.7.4',
    ].map(one =>
      one.replace(
        /(.*):(.*):(.*)/,
        '<dependency><groupId>$1</groupId><artifactId>$2</artifactId><version>$3</version></dependency>',
      ),
    )
    const folder = project(
      { ...fields, setup: [['java', '-cp', 'lib/*', 'Migrate.java'], ...SERVICE.setup] },
      {
        'pom.xml': `<project><modelVersion>4.0.0</modelVersion><groupId>shop</groupId><artifactId>shop</artifactId>
          <version>1</version><dependencies>${jars.join('')}</dependencies></project>`,
        'flyway.conf':
          `flyway.url=jdbc:postgresql://localhost:7003/shop\n` +
          `flyway.user=shop\nflyway.password=own\nflyway.locations=filesystem:db`,
        'db/V1__tables.sql': SCHEMA,
        'Migrate.java': `class Migrate { public static void main(String[] args) throws Exception {
          var settings = new java.util.Properties();
          settings.load(new java.io.FileReader("flyway.conf"));
          org.flywaydb.core.Flyway.configure().configuration(settings).load().migrate();
        } }`,
      },
      checking(`trial.sql('select from flyway_schema_history where success').length === 1`),
    )
    execFileSync('mvn', ['-q', '-B', 'dependency:copy-dependencies', '-DoutputDirectory=lib'], { cwd: folder })
    await expectValid(folder, ...RUN, ...flags)
  })
})

function install(folder: string, ...packages: readonly string[]): void {
  execFileSync('python3', ['-m', 'venv', '.venv'], { cwd: folder })
  execFileSync(join(folder, '.venv/bin/pip'), ['install', '-q', '--target', 'lib', ...packages], { cwd: folder })
}
