/** What `trial init` makes of the database errors and connections of real processes. The tries are made up. */
import { describe, expect, it } from 'vitest'
import { CommandStart } from '../../src/init/command/command-start.ts'
import { findCommands } from '../../src/init/command/find-commands.ts'
import { refusesTextKeys } from '../../src/init/command/language-types.ts'
import { learnCommand } from '../../src/init/command/learn-command.ts'
import { propertiesOf } from '../../src/init/command/settings.ts'
import { typedCommand } from '../../src/init/command/typed-command.ts'
import type { Draft } from '../../src/init/draft.ts'
import { type GivenInput, NO_INPUT } from '../../src/init/given/given-input.ts'
import { projectOf } from '../../src/init/project/project.ts'
import { findSystem } from '../../src/init/system/find-system.ts'
import { SystemStart } from '../../src/init/system/system-start.ts'
import type { CommandSurvey } from '../../src/trial/process/survey-result.ts'
import { noRequestedTopics } from '../../src/service/hosting/traffic/requested-topics.ts'
import { DJANGO, SCRIPT, SPRING } from './other-languages.ts'
import { type Files, surveyed } from './projects.ts'
import { newServiceState, serviceRecordOf } from '../service/records.ts'
import type { History } from '../../src/history/operation.ts'

const MACHINE = { canIsolate: true, canSharePorts: true, postgres: 'postgres' }
const checkoutOf = (files: Files) => ({ project: projectOf(files), root: '/nowhere' })
const startOf = (files: Files) => new CommandStart(findCommands(checkoutOf(files))[0]!, MACHINE)
const systemOf = (files: Files) => new SystemStart(findSystem(checkoutOf(files), '').programs, MACHINE, NO_INPUT)
const within = (folder: string, files: Files): Files =>
  Object.fromEntries(Object.entries(files).map(([file, text]) => [`${folder}/${file}`, text]))

const NOTHING = { idle: [], reads: [], writes: [], sinks: [], instances: 2, output: [], anomaly: undefined }
const VALID: CommandSurvey = { ...NOTHING, verdict: 'valid', reason: undefined, sinks: ['table lines'] }

type Failure = readonly [code: string, message: string]

/** The errors come at the times 0, 1 and so on. The writes come last. */
function failing(errors: readonly Failure[], { reason = '', written = '', inputAt = -1 } = {}): CommandSurvey {
  const runState = newServiceState()
  const rows = runState.rowWrites
  for (const [time, [code, message]] of errors.entries())
    rows.fail([], new Set(), { code, message, isConflict: false }, time)
  rows.commit([{ table: written, ids: new Set(), hasChanged: true, overwrites: false, isDelete: false }], errors.length)
  const history: History =
    inputAt < 0 ? [] : [{ index: 0, time: inputAt, process: 0, type: 'invoke', f: 'send', value: [] }]

  const topics = noRequestedTopics()
  const run = { record: serviceRecordOf(runState, { history, isDrained: false }), runState, topics }
  return { ...NOTHING, verdict: 'unknown', reason, output: errors.map(([, message]) => message), run }
}

const learned = (start: CommandStart, surveyOf: (draft: Draft) => CommandSurvey, given: GivenInput = NO_INPUT) =>
  learnCommand(start, { given, run: async draft => surveyed(surveyOf(draft), draft) })

const NO_SCHEMA = (name: string): Failure => ['3F000', `schema "${name}" does not exist`]
const NO_TABLE = (name: string): Failure => ['42P01', `relation "public.${name}" does not exist`]
const SCHEMAS = ['create schema if not exists "a"', 'create schema if not exists "b"']

describe('a database that only a refused connection shows', () => {
  const files = { ...SCRIPT, 'consumer.py': SCRIPT['consumer.py']!.replaceAll('psycopg2', 'driver') }
  const refused = (['postgres', 'redis'] as const).map(protocol => ({ host: 'localhost', port: 1, protocol }))

  it.each([startOf, systemOf])('is added with its tables (%#)', async starting => {
    const start = starting(files)
    expect(start.first().postgres).toBeUndefined()
    const { draft } = await learned(start, ({ postgres }) => (postgres ? VALID : { ...failing([]), refused }))
    expect(draft).toMatchObject({ postgres: { migrations: ['init.sql'] }, stores: { redis: {} } })
  })
})

describe('a missing schema', () => {
  const lacking = (migrations: readonly unknown[]): CommandSurvey =>
    SCHEMAS.every(one => migrations.includes(one)) ? VALID : failing([NO_SCHEMA('a'), NO_SCHEMA('b')])

  it('is created for one program', async () => {
    const { draft } = await learned(startOf(SCRIPT), ({ postgres }) => lacking(postgres!.migrations))
    expect(draft.postgres!.migrations).toEqual(['init.sql', ...SCHEMAS])
  })

  it('is created in each database of a system', async () => {
    const start = systemOf({ ...within('one', SCRIPT), ...within('two', SCRIPT) })
    const { draft } = await learned(start, ({ programs }) => lacking(programs![0]!.database!.migrations))
    expect([draft, ...draft.programs!].map(({ database }) => database!.migrations.slice(1))).toEqual([SCHEMAS, SCHEMAS])
  })
})

it('gives a program of a system the SQL that names a missing table', async () => {
  const own = { ...DJANGO, 'sql/init.sql': 'CREATE TABLE lines (sku TEXT)' }
  const sqlOf = (draft: Draft) => [draft, ...draft.programs!].flatMap(({ database }) => database!.migrations)
  const start = systemOf({ ...within('one', own), ...within('two', DJANGO) })
  expect(sqlOf(start.first())).toEqual([])
  const { draft } = await learned(start, tried => (sqlOf(tried).length > 0 ? VALID : failing([NO_TABLE('lines')])))
  expect(sqlOf(draft)).toEqual([expect.stringContaining('one/sql')])
})

describe('the next source of tables', () => {
  const files = { ...SCRIPT, 'consumer.py': `${SCRIPT['consumer.py']}\ncursor.execute("CREATE TABLE log (line text)")` }
  const tried = async (survey: CommandSurvey) => {
    const start = startOf(files)
    const { draft } = await learned(start, ({ postgres }) => (postgres!.migrations.length > 0 ? VALID : survey))
    return [draft.postgres!.migrations, start.tables!.migrations]
  }
  const crashed = (unusedDatabases: readonly string[]): CommandSurvey => {
    const survey = failing([])
    survey.run!.runState.activity.crashes.all.push({} as never)
    return { ...survey, unusedDatabases }
  }

  it.for<readonly [string, CommandSurvey, readonly string[]]>([
    [
      'an error code at the start',
      failing([['42P01', 'die Relation »lines« existiert nicht']], { inputAt: 9 }),
      ['init.sql'],
    ],
    ['a crash after a connection to the database', crashed([]), ['init.sql']],
    ['a crash without one', crashed(['postgres']), []],
    ['a line of output alone', { ...failing([]), output: ['migration of relation "a" does not exist'] }, []],
  ])('after %s', async ([, survey, migrations]) => {
    expect(await tried(survey)).toEqual([migrations, migrations])
  })

  it.for<readonly [string, boolean, readonly string[]]>([
    ['its migrations', true, []],
    ['something else', false, ['init.sql']],
  ])('after a refusal of %s', async ([, isOfMigrations, migrations]) => {
    const start = startOf(SCRIPT)
    const run = async (draft: Draft) => {
      const isRefused = !isOfMigrations || draft.postgres!.migrations.length > 0
      const refusal = isRefused ? { message: 'refused', hint: undefined } : undefined
      return { ...surveyed(isRefused ? failing([]) : VALID, draft), refusal }
    }
    const { draft } = await learnCommand(start, { given: NO_INPUT, run })
    expect([draft.postgres!.migrations, start.tables!.migrations]).toEqual([migrations, migrations])
  })

  it('is taken back if the process still ends', async () => {
    const start = startOf(files)
    const { draft } = await learned(start, () => crashed([]))
    expect([draft.postgres!.migrations, start.tables!.migrations]).toEqual([[], []])
  })
})

it.for<readonly [string, readonly string[]]>([
  ['import orm, os\nos.environ["DATABASE_URL"]', ['postgres']],
  ['import orm', []],
  ['import pymongo, os\nos.environ["DB_HOST"]', ['mongodb']],
  ['import orm, pymongo, os\nos.environ["DATABASE_URL"]\nos.environ["MONGO_URL"]', ['postgres', 'mongodb']],
  ['import orm, pymongo, os\nos.environ["POSTGRES_HOST"]', ['postgres', 'mongodb']],
  ['import dj_database_url\nDATABASES = {"default": dj_database_url.config(default="sqlite:///a.db")}', ['postgres']],
])('takes an installed driver for %j: %j', ([code, databases]) => {
  const main = `${code}\nimport kafka\nwhile True: kafka.KafkaConsumer("a")`
  expect(startOf({ 'requirements.txt': 'psycopg', 'main.py': main }).surroundings.databases).toEqual(databases)
})

it('provides the database of a URL that the program reads, although no driver is declared', () => {
  const main = 'import kafka, os\nos.environ["VISITS_URL"]\nwhile True: kafka.KafkaConsumer("a")'
  const files = { 'requirements.txt': 'kafka-python', 'main.py': main, '.env.example': 'VISITS_URL=postgresql://db/a' }
  expect(startOf(files).first().postgres).toBeDefined()
})

it('reads the source of a typed command whose client is not known', () => {
  const checkout = checkoutOf({ 'main.py': 'import bus, os\nwhile True: bus.read(os.environ["BROKERS"])' })
  expect(findCommands(checkout)).toEqual([])
  const start = new CommandStart(typedCommand(['python', 'main.py'], [], checkout, ''), MACHINE)
  expect(start.first().env).toEqual({ BROKERS: '{kafka.host}:{kafka.port}' })
})

it('reads a further resource as settings if the code names it or it has the address of a server', () => {
  const resources = { 'named.properties': 'a=1', 'bus.yml': 'at: localhost:9092', 'texts_de.properties': 'topic=Thema' }
  const java = { 'stock/src/main/java/shop/A.java': '@PropertySource("classpath:named.properties") class A {}' }
  const [found] = findCommands(checkoutOf({ ...SPRING, ...java, ...within('stock/src/main/resources', resources) }))
  const files = new Set(propertiesOf(found!).properties.map(({ file }) => file.split('/').at(-1)))
  expect([...files].sort()).toEqual(['application.yml', 'bus.yml', 'named.properties'])
})

it.for<readonly [string, boolean]>([
  ['org.apache.kafka.common.serialization.DoubleDeserializer', true],
  ['OrderKeyDeserializer', true],
  ['StringDeserializer', false],
  ['keyDeserializer', false],
])('gives %s no key: %s', ([name, expected]) => {
  expect(refusesTextKeys(name)).toBe(expected)
})

it.for<readonly [string, string, string]>([
  ['KAFKA_URL', 'http://localhost:9092', 'http://{kafka.host}:{kafka.port}'],
  ['BOOTSTRAP_SERVERS', 'http://kafka:29093', 'http://{kafka.host}:{kafka.port}'],
  ['KAFKA_REST_URL', 'http://kafka:8082', 'http://kafka:8082'],
  ['ALERTS_URL', 'http://alerts:9093', 'http://alerts:9093'],
])('gives %s=%s the value %s', ([name, value, expected]) => {
  const main = `import kafka, os\nwhile True: kafka.KafkaConsumer(os.getenv("${name}", "${value}"))`
  expect(startOf({ 'main.py': main }).first().env[name]).toBe(expected)
})

it.for<readonly [boolean, number | undefined]>([
  [true, 8123],
  [false, undefined],
])('sends requests to a fixed port of the source only with isolation (%s)', async ([canIsolate, port]) => {
  const files = { ...SCRIPT, 'consumer.py': `${SCRIPT['consumer.py']}\napp.run(port=8123)` }
  const start = new CommandStart(findCommands(checkoutOf(files))[0]!, { ...MACHINE, canIsolate })
  const plans = [{ from: 'a.json', kinds: [{ shape: new Map(), rows: [] }] }]
  const given = { records: [], routes: [{ method: 'POST', path: '/a', plans }] }
  const { draft } = await learned(
    start,
    ({ fields }) => (fields['requests']!.includes('port: 8123') ? VALID : failing([])),
    given,
  )
  expect(draft.requestPort).toBe(port)
})

describe('the errors of a try', () => {
  const RACE: Failure = ['42P07', 'relation "versions" already exists']
  const seen = (survey: CommandSurvey) => {
    const { failedStatements, process } = surveyed(survey, startOf(SCRIPT).first())
    return { codes: failedStatements.map(({ fields }) => fields.get('C')), lines: process!.output.length }
  }

  it('begin with the one that has ended the process, and leave out the probe of a migration tool', () => {
    const errors = [NO_TABLE('versions'), RACE, NO_SCHEMA('a')]
    const survey = failing(errors, { reason: `exit code 1: ${NO_SCHEMA('a')[1]}`, written: 'versions' })
    expect(seen(survey)).toEqual({ codes: ['3F000', '42P07'], lines: 2 })
  })

  it('are not blamed on records that came later', () => {
    expect(seen(failing([RACE, ['23502', 'null value']], { inputAt: 1 }))).toEqual({ codes: ['23502'], lines: 1 })
  })
})

it.each([
  ['python -u manage.py consume', 'python -u manage.py'],
  ['uv run python manage.py consume', 'uv run python manage.py'],
  ['./consume.sh', 'python3 manage.py'],
])("runs Django's migrations before %s", (typed, tool) => {
  const checkout = checkoutOf(DJANGO)
  const found = typedCommand(typed.split(' '), findCommands(checkout), checkout, '')
  expect(new CommandStart(found, MACHINE).tables?.setup?.join(' ')).toBe(`${tool} migrate --run-syncdb`)
})

it('runs a migration tool in only one of the programs that share it', () => {
  const containers = ['consume', 'audit'].map(name => `${name}: { build: ., command: python manage.py ${name} }`)
  const audit = { 'shop/management/commands/audit.py': DJANGO['shop/management/commands/consume.py']! }
  const draft = systemOf({ ...DJANGO, ...audit, 'compose.yaml': `services: { ${containers.join(', ')} }` }).first()
  expect([draft, ...draft.programs!].map(({ setup }) => setup!.join().includes('migrate'))).toEqual([true, false])
})

it("does not read a compose file among Spring's resources as settings", () => {
  const file = 'stock/src/main/resources/compose-kafka.yml'
  const [found] = findCommands(checkoutOf({ ...SPRING, [file]: 'services: { kafka: { image: kafka } }' }))
  expect(propertiesOf(found!).properties.map(one => one.file)).not.toContain(file)
})

it.each<[string, CommandSurvey['verdict'], readonly string[]]>([
  ['import redis', 'valid', []],
  ['import redis', 'unknown', ['redis']],
  ['import redis, os\nurl = os.environ["REDIS_URL"]', 'valid', ['redis']],
])('leaves out an unused database only if the try worked and no setting names it (%#)', async (code, verdict, kept) => {
  const start = startOf({ ...SCRIPT, 'consumer.py': `${code}\n${SCRIPT['consumer.py']}` })
  const { draft } = await learned(start, () => ({ ...VALID, verdict, unusedDatabases: ['redis'] }))
  expect(Object.keys(draft.stores!)).toEqual(kept)
  if (kept.length === 0) expect(Object.values(draft.ports)).not.toContain('redis')
})

it('tries no other records or topics while no server listens for the requests', async () => {
  const start = systemOf({ ...within('one', SCRIPT), ...within('two', SCRIPT) })
  const survey = failing([])
  const topics = { ...noRequestedTopics(), reads: new Set(['events']) }
  let tries = 0
  const run = async (draft: Draft) => {
    tries++
    return surveyed({ ...survey, run: { ...survey.run!, topics } }, draft)
  }
  await learnCommand(start, { given: NO_INPUT, run }, { ...start.first(), fields: { requests: '[]' } })
  expect(tries).toBe(1)
})

it('creates the topics in the settings of a system that does not work', () => {
  const settings = { 'two/config.yaml': 'topics: { output: shipments, partitions: 3 }' }
  const start = systemOf({ ...within('one', SCRIPT), ...within('two', SCRIPT), ...settings })
  const draft = { ...start.first(), feeds: [{ topic: 'orders', fields: {} }], writes: [] }
  const proposal = start.propose(draft, surveyed({ ...VALID, verdict: 'unknown', reads: ['orders'] }, draft))
  expect(proposal?.draft.writes).toEqual(expect.arrayContaining(['shipments']))
  expect(proposal?.draft.writes).not.toContain('3')
})
