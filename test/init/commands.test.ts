/** Tests what `trial init` reads from projects in other languages, and what it makes of its tries. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { inspect } from 'node:util'
import { afterAll, afterEach, expect, it } from 'vitest'
import { forgetSecrets } from '../../src/base/secrets/secrets.ts'
import { CommandStart } from '../../src/init/command/command-start.ts'
import { findCommands } from '../../src/init/command/find-commands.ts'
import { learnCommand, surmiseCommand } from '../../src/init/command/learn-command.ts'
import { subscribedTopics } from '../../src/init/command/subscribed-topics.ts'
import { configText } from '../../src/init/config-text.ts'
import type { Draft } from '../../src/init/draft.ts'
import { NO_INPUT } from '../../src/init/given/given-input.ts'
import { openProject } from '../../src/init/project/project.ts'
import { feedOf } from '../../src/init/records/record-plan.ts'
import type { CommandSurvey } from '../../src/trial/process/survey-result.ts'
import { noRequestedTopics } from '../../src/service/hosting/traffic/requested-topics.ts'
import { emptyFolder, removeFolders } from '../cli/run-cli.ts'
import { DJANGO, FASTAPI, GO, PLAIN_JAVA, SCRIPT, SPRING } from './other-languages.ts'
import { type Files, surveyed } from './projects.ts'
import { newServiceState, serviceRecordOf } from '../service/records.ts'

afterEach(forgetSecrets)
afterAll(removeFolders)

function foundIn(files: Readonly<Record<string, string | Buffer>>) {
  const root = emptyFolder()
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, file)), { recursive: true })
    writeFileSync(join(root, file), text, { mode: file.startsWith('bin/') ? 0o755 : 0o644 })
  }
  return findCommands({ root, project: openProject(root) })[0]!
}

/** Its tries are made up: `surveyOf` gets the draft once for each kind of record, and says what the process does. */
function learnerOf(files: Files, canIsolate = true, canSharePorts = true) {
  const start = new CommandStart(foundIn(files), { canIsolate, canSharePorts })
  async function learn(surveyOf: (draft: Draft) => Promise<CommandSurvey>) {
    let tries = 0
    const run = async (draft: Draft) => {
      tries++
      const { topic, records: plan } = draft.feeds[0]!
      const alone = plan!.kinds.map(kind => ({ ...draft, feeds: [feedOf(topic, { ...plan!, kinds: [kind] })] }))
      const surveys = await Promise.all(alone.map(surveyOf))
      const records = surveys.flatMap(({ reads, sinks }, id) =>
        reads.includes(topic) ? { id, topic, sideEffects: sinks.map(sink => ({ sink, text: '' })) } : [],
      )
      return { ...surveyed(surveys.find(one => one.verdict !== 'valid') ?? surveys[0]!, draft), records }
    }
    const { draft, observed, ...rest } = await learnCommand(start, { run, given: NO_INPUT })
    return { ...rest, draft, survey: observed!.process, tries }
  }
  return { foreignAddress: start.foreignAddress, surmise: () => surmiseCommand(start, NO_INPUT), learn }
}
const draftOf = (files: Files): Draft => learnerOf(files).surmise().draft

const recordOf = ({ feeds: [feed] }: Draft): unknown =>
  new Function('uuidOf', `return (${feed!.fields['value']})(7)`)((id: number) => `uuid-${id}`)

it.each<[string, Files, string]>([
  ['a jar of Spring Boot', SPRING, 'java -jar target/stock-1.jar'],
  ['the consumer among the main classes', PLAIN_JAVA, 'java -cp build/install/audit/lib/* audit.Auditor'],
  ['an application of uvicorn', FASTAPI, '.venv/bin/python -m uvicorn mails.main:app --port {port}'],
  ['the consumer among the scripts', SCRIPT, 'venv/bin/python consumer.py'],
  [
    'a worker of Faust',
    { 'requirements.txt': 'faust-streaming', 'main.py': 'import faust\napp = faust.App("a")\n' },
    'python3 -m faust -A main:app --datadir={disk} worker --without-web',
  ],
  ['a command of Django', DJANGO, 'python3 manage.py consume'],
  [
    'a binary of any name',
    { ...GO, 'bin/a': 'path\texample.com/ledger/cmd/worker\n', 'bin/b': 'path\texample.com/ledger/cmd/api\n' },
    './bin/a',
  ],
])('starts %s', (_, files, command) => {
  expect(foundIn(files)).toMatchObject({ command: command.split(' '), isBuilt: true })
})

/** Its manifest has `Main-Class: Totals`, and `Class-Path: lib/kafka-streams.jar` on two lines. */
const JAR = Buffer.from(
  'UEsDBBQAAAAIAMSsIV4AAAAAAgAAAAAAAAAJAAAATUVUQS1JTkYvAwBQSwMEFAAAAAgAxKwhXtST7oQ6AAAAPAAAABQAAABNRVRBLUlORi9N' +
    'QU5JRkVTVC5NRnPOSSwu1g1ILMmwUsjJTNLPTkzLTtQtLini5VJITcwt1stKBDJ9EzPzdJ1BSq0UQvJLEnOKebl4uQBQSwECFAMUAAAACADE' +
    'rCFeAAAAAAIAAAAAAAAACQAAAAAAAAAAABAA/UEAAAAATUVUQS1JTkYvUEsBAhQDFAAAAAgAxKwhXtST7oQ6AAAAPAAAABQAAAAAAAAAAAAA' +
    'AIABKQAAAE1FVEEtSU5GL01BTklGRVNULk1GUEsFBgAAAAACAAIAeQAAAJUAAAAAAA==',
  'base64',
)

it.each([
  ['is runnable', 'Totals', 'lib', JAR, '-jar target/totals.jar'],
  ['starts another class', 'Other', 'lib', JAR, '-cp target/classes:target/lib/* Other'],
  ['lacks its libraries', 'Totals', 'libs', JAR, '-cp target/classes:target/libs/* Totals'],
  ['is damaged', 'Totals', 'lib', JAR.subarray(9), '-cp target/classes:target/lib/* Totals'],
])('chooses the command beside a jar that %s', (_, main, libraries, jar, words) => {
  const { command } = foundIn({
    'pom.xml': '<project><dependency><artifactId>kafka-streams</artifactId></dependency></project>',
    [`src/main/java/${main}.java`]: `class ${main} { public static void main(String[] args) {} }`,
    [`target/${libraries}/kafka-streams.jar`]: '',
    'target/totals.jar': jar,
  })
  expect(command).toEqual(['java', ...words.split(' ')])
})

it('guesses no value for a variable that is read only if it is set', () => {
  const { env } = draftOf({
    'pom.xml': '<project><dependency><artifactId>kafka-streams</artifactId></dependency></project>',
    'src/main/java/Totals.java': `class Totals { public static void main(String[] args) {
      if (!env.getOrDefault("COMMIT_MS", "").isEmpty()) use(env.get("COMMIT_MS"));
      use(env.get("WINDOW_MS")); } }`,
  })
  expect(Object.keys(env)).toEqual(['WINDOW_MS'])
})

it.each<[Files, string]>([
  [GO, 'go build -o bin/worker ./cmd/worker'],
  [{ ...SPRING, 'stock/target/stock-1.jar': 'a jar without its dependencies' }, 'mvn -DskipTests package'],
])('names the command that builds what is not built (%#)', (files, command) => {
  expect(foundIn(files)).toMatchObject({ isBuilt: false, build: { command: expect.stringContaining(command) } })
})

it('tells a jar without its libraries from a program that was never built', () => {
  const { 'stock/target/stock-1.jar': _, ...sources } = SPRING
  expect(foundIn(sources)).toMatchObject({ isBuilt: false, jarWithoutLibraries: undefined })
  expect(foundIn({ ...sources, 'stock/target/stock-1.jar': 'only its own classes' })).toMatchObject({
    isBuilt: false,
    jarWithoutLibraries: 'stock/target/stock-1.jar',
  })
})

it.each<[string, Files, Partial<Draft>]>([
  [
    "Spring's properties and Flyway's files",
    SPRING,
    {
      env: { APP_BROKERS: '{kafka}', APP_PRICES_URL: 'http://prices:8080/api', SPRING_FLYWAY_ENABLED: 'false' },
      postgres: { migrations: ['stock/src/main/resources/db/migration'], extensions: [] },
    },
  ],
  [
    "pydantic's settings",
    FASTAPI,
    {
      env: {
        KAFKA_SERVERS: '["{kafka.host}:{kafka.port}"]',
        DATABASE_DSN: 'postgresql+asyncpg://postgres/{postgres.database}',
      },
    },
  ],
  [
    "Django's settings",
    DJANGO,
    { env: { SQL_HOST: '{postgres.host}', SQL_PORT: '{postgres.port}', BROKER_URL: '{kafka}' } },
  ],
  [
    "Go's tags",
    GO,
    {
      env: {
        PG_DSN: '{postgres}',
        KAFKA_ADDR: '{kafka.host}:{kafka.port}',
        HTTP_ADDR: '127.0.0.1:{port}',
        CONFIG_PATH: 'config/local.yaml',
      },
    },
  ],
])('leads %s to the trial, without a fixed port or a secret', (_, files, expected) => {
  const draft = draftOf(files)
  expect(draft).toMatchObject(expected)
  expect(draft.ports).toEqual({})
  expect(configText(draft, './')).not.toContain('hunter2')
})

it('listens at the addresses in the code, and knows one that is not local', () => {
  expect(draftOf(SCRIPT).ports).toEqual({ 9092: 'kafka', 5433: 'postgres' })
  const remote = { ...SCRIPT, 'consumer.py': SCRIPT['consumer.py']!.replace('localhost:9092', 'kafka.example:9092') }
  expect([SCRIPT, remote].map(files => learnerOf(files, false).foreignAddress?.host)).toEqual([
    undefined,
    'kafka.example',
  ])
})

it.each<[string, Files, object]>([
  [
    'orders.placed',
    SPRING,
    {
      eventId: 'uuid-7',
      order_id: 7,
      lines: [{ sku: 'sku-7', price: 12 }],
      placedAt: '2026-01-01T00:00:00',
      status: 'NEW',
    },
  ],
  ['logins', PLAIN_JAVA, { userId: 7, device: { name: 'name-7' } }],
  ['signups', FASTAPI, { user_id: 'uuid-7', email: 'user7@example.com', plan: 'free', tags: ['tag-7'], age: 12 }],
  ['orders', SCRIPT, { type: 'order.paid', sale: { order_id: 7, lines: [{ sku: 'sku-7', net: 12 }] } }],
  ['payments', GO, { type: 'payment.made', at: '2026-01-01T00:00:00.000Z', payload: { id: 'uuid-7', cents: 12 } }],
])('makes the records of %s', (topic, files, record) => {
  const draft = draftOf(files)
  expect([draft.feeds[0]!.topic, recordOf(draft)]).toEqual([topic, record])
})

it("names a record's class as Spring's mapping does", () => {
  expect(draftOf(SPRING).feeds[0]!.fields['headers']).toBe("{ __TypeId__: 'placed' }")
})

const withListener = (parameter: string, body = ''): Files => ({
  ...SPRING,
  'stock/src/main/java/shop/Listener.java': `package shop;
    class Listener {
      @KafkaListener(topics = "sales") void on(${parameter}, OrderPlaced event) { ${body} }
    }`,
})

const headersOf = ({ feeds: [feed] }: Draft): Record<string, string> =>
  new Function('uuidOf', `return (${feed!.fields['headers']})(7)`)((id: number) => `uuid-${id}`)

it.each([
  ['@Header("x-once") String eventId', 'seen(UUID.fromString(eventId));', { 'x-once': 'uuid-7' }],
  ['@Header(name = "x-once") UUID once', '', { 'x-once': 'uuid-7' }],
  ['@Header String tenant', '', { tenant: 'tenant-7' }],
  ['@Header("x-kind") String type', 'if (type.equals("sold")) sell();', { 'x-kind': 'sold' }],
  ['@Header("x-shop") String name', '', { 'x-shop': 'x-shop-7' }],
])('gives the header of the parameter %s a value that the listener can read', (parameter, body, headers) => {
  const files = withListener(`${parameter}, @Header("x-other") String other`, body)
  expect(headersOf(draftOf(files))).toEqual({ __TypeId__: 'placed', 'x-other': 'x-other-7', ...headers })
})

const idle: CommandSurvey = {
  verdict: 'unknown',
  reason: '',
  anomaly: undefined,
  idle: [],
  reads: ['sales'],
  writes: [],
  sinks: [],
  instances: 2,
  output: [],
}

function withoutTable(): CommandSurvey {
  const runState = newServiceState()
  const error = { code: '42P01', message: 'relation "lines" does not exist', isConflict: false }
  runState.rowWrites.fail([], new Set(), error, 0)
  const topics = { ...noRequestedTopics(), reads: new Set(idle.reads) }
  return { ...idle, run: { record: serviceRecordOf(runState, { isDrained: false }), runState, topics } }
}

it('corrects topic, tables and records by what its tries show', async () => {
  const files = {
    ...SCRIPT,
    'consumer.py': `${SCRIPT['consumer.py']}\ncursor.execute("CREATE TABLE log (line text)")`,
    'init.sql': 'CREATE TABLE lines (sku TEXT)',
  }
  const { draft, survey, tries } = await learnerOf(files).learn(async tried => {
    if (tried.feeds[0]!.topic !== 'sales') return idle
    if (tried.postgres!.migrations.length === 0) return withoutTable()
    if (!JSON.stringify(recordOf(tried)).includes('uuid-7')) return idle
    return { ...idle, verdict: 'valid', writes: ['receipts'], sinks: ['table lines', 'topic receipts'] }
  })
  expect(survey!.verdict).toBe('valid')
  // Start, topic, tables, all other guesses at once, the one that works, and different amounts.
  expect(tries).toBeLessThanOrEqual(6)
  expect(draft).toMatchObject({ writes: ['receipts'], postgres: { migrations: ['init.sql'] } })
  expect(recordOf(draft)).toMatchObject({ sale: { order_id: 'uuid-7' } })
})

it('tries a UUID in a header whose use the source does not show', async () => {
  const { draft } = await learnerOf(withListener('@Header("x-once") String once')).learn(async tried =>
    headersOf(tried)['x-once'] === 'uuid-7' ? { ...idle, verdict: 'valid', sinks: ['table stock'] } : idle,
  )
  expect(headersOf(draft)).toMatchObject({ 'x-once': 'uuid-7' })
})

it('names a topic on whose records the service fails, with the error that it has logged', async () => {
  const files = withListener('String key', '} @KafkaListener(topics = "refunds") void off(OrderPlaced event) {')
  const reads = ['sales', 'refunds']
  const { draft, failingTopics, assumes } = await learnerOf(files).learn(async () => {
    const runState = newServiceState()
    const text = 'ERROR Invalid UUID string'
    runState.activity.loggedErrors.push({ text, time: 1 }, { text, time: 2 })
    const history = [{ f: 'send', time: 0 }] as never
    const topics = { ...noRequestedTopics(), reads: new Set(reads) }
    const run = { record: serviceRecordOf(runState, { history }), runState, topics }
    return { ...idle, verdict: 'valid', reads, idle: ['refunds'], sinks: ['table stock'], run }
  })
  expect([draft.feeds.map(({ topic }) => topic), failingTopics]).toEqual([['sales'], ['refunds']])
  expect(assumes.filter(line => line.includes('Invalid UUID string'))).toHaveLength(1)
})

it('gives a record the columns of the model that gets it whole', () => {
  const draft = draftOf({
    ...DJANGO,
    'shop/models.py': `class Cart(models.Model):
    source = models.BigIntegerField(unique=True)
    owner = models.CharField(unique=True)
    seen = models.DateTimeField(auto_now=True)\n`,
    'shop/management/commands/consume.py': `${DJANGO['shop/management/commands/consume.py']}
    cart = json.loads(msg.value())
    number = cart.pop("id")
    Cart.objects.update_or_create(source=number, defaults=cart)`,
  })
  expect(recordOf(draft)).toEqual({ id: 7, owner: 'owner-7' })
})

it('keeps a text within the width of its column', () => {
  const draft = draftOf({ ...SCRIPT, 'init.sql': 'CREATE TABLE lines (sku VARCHAR(8))' })
  expect(recordOf(draft)).toMatchObject({ sale: { lines: [{ sku: '7' }] } })
})

it('starts the subcommand that the source or the usage text names', async () => {
  const declared = { ...SCRIPT, 'consumer.py': `${SCRIPT['consumer.py']}\nparsers.add_parser("consumer")` }
  expect(draftOf(declared).command!.at(-1)).toBe('consumer')
  const { draft } = await learnerOf(SCRIPT).learn(async ({ command }) =>
    command!.includes('worker')
      ? { ...idle, reads: ['orders'], verdict: 'valid', sinks: ['table lines'] }
      : { ...idle, reads: [], output: ['usage: shop [-h] {serve,worker} ...'] },
  )
  expect(draft.command!.at(-1)).toBe('worker')
})

it('corrects a record by the errors that a validator prints', async () => {
  const issuesOf = ({ event }: { event?: { verdict?: string } }): readonly object[] => {
    if (event === undefined) return [{ code: 'invalid_type', expected: 'object', path: ['event'] }]
    if (event.verdict === undefined)
      return [{ code: 'invalid_type', expected: "'yes' | 'no'", path: ['event', 'verdict'] }]
    return event.verdict === 'yes' ? [{ code: 'custom', path: ['event'] }] : []
  }
  const { draft } = await learnerOf(SCRIPT).learn(async tried => {
    const issues = issuesOf(recordOf(tried) as object)
    const output = inspect({ message: `invalid: ${JSON.stringify(issues, null, 2)}` }).split('\n')
    const outcome = issues.length > 0 ? { idle: ['orders'], output } : { verdict: 'valid' as const, sinks: ['table a'] }
    return { ...idle, reads: ['orders'], ...outcome }
  })
  expect(recordOf(draft)).toMatchObject({ event: { verdict: 'no' } })
})

it('keeps one instance where instances cannot share a port', () => {
  const fields = [true, false].map(canShare => learnerOf(SCRIPT, false, canShare).surmise().draft.fields)
  expect(fields).toEqual([{}, { instances: '1' }])
})

it('guesses a migration command only with isolation', () => {
  const migrates = (canIsolate: boolean): boolean =>
    learnerOf({ ...SCRIPT, 'alembic.ini': '' }, canIsolate)
      .surmise()
      .draft.setup!.join()
      .includes('alembic')
  expect([true, false].map(migrates)).toEqual([true, false])
})

it('offers HTTP at a refused port of localhost, unless that port has another protocol', async () => {
  const refused = [4000, 5672].map(port => ({ host: 'localhost', port }))
  const { draft } = await learnerOf(SCRIPT).learn(async () => ({ ...idle, reads: ['orders'], refused }))
  expect(draft.ports).toEqual({ 9092: 'kafka', 5433: 'postgres', 4000: 'http' })
})

it('finds the topic that an agent of Faust reads', () => {
  const main =
    'import faust\napp = faust.App("a")\nnotes = app.topic("notes")\n@app.agent(notes)\ndef copy(all):\n  pass\n'
  expect(subscribedTopics(foundIn({ 'requirements.txt': 'faust', 'main.py': main }), [], {})).toEqual(['notes'])
})
