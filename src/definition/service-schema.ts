/**
 * The argument of `defineService`. Its types document the fields, and a test keeps both in step. What depends on other
 * fields, on files or on the results of the user's functions is checked in `src/service`.
 */
import * as z from 'zod/mini'
import { DATABASE_NAMES } from '../config/databases.ts'
import { USUAL_DAMAGE } from '../../checkers/exemptions.ts'
import { WRONG_STATE } from '../../checkers/sinks.ts'
import { isFields } from '../base/kinds.ts'
import { isRegExp } from '../base/runtime/built-ins.ts'
import { count, type Schema, text, wholeWithin } from '../base/schema.ts'
import { BROKEN_KINDS } from '../config/feeding.ts'
import { CATALOGUE } from '../plan/conditions/catalogue.ts'
import { isSupportedLocale } from '../simulator/api/node/locale.ts'
import { byName, checkedByUse, COMMON_FIELDS, fields, filled, OPERATION_FIELDS, texts } from './common-fields.ts'
import { api, entity, fedTopic, request, topicSchema, writtenTopic } from './input-schemas.ts'
import { unshown } from './refusal.ts'

const REFUSALS_HINT = "give statuses by route: { 'POST /orders': [409] }"
const MAX_INSTANCES = 100
/** A process that ignores SIGTERM must be gone well within the time that a trial gives its services to finish. */
const MAX_GRACE_PERIOD_MS = 120_000
const MAX_BACKLOG = 10_000
const MAX_WAIT_MS = 3_600_000

/** Such a name needs no escaping in a URL or a statement, and is within PostgreSQL's limit of 63 bytes. */
export const DATABASE_NAME = /^\w[\w-]{0,62}$/

export const ENTRY_HINT =
  "name the file that `node` starts: entry: './src/main.js', or any program: command: ['python', 'main.py']"
export const FEEDS_EXAMPLE = "feeds: [{ name: 'orders', partitions: 3 }]"
export const REQUESTS_EXAMPLE = "requests: [{ path: '/orders', body: id => ({ orderId: id }) }]"
export const ENTITIES_EXAMPLE =
  "entities: [{ name: 'order', steps: [{ topic: 'orders', value: (id, key) => ({ id, key }) }] }]"
export const RESPONSES_HINT =
  "give bodies or functions by `[METHOD] host[/path]`: { 'GET rates.example.com/eur': { rate: 1.1 } }"
export const ISOLATE_EXAMPLE = "{ passThrough: ['localhost:5672'] }"

const trueOr = <S extends Schema>(options: S) =>
  z.union([z.literal(true), options], '`true`, or an object with options')
const eachOf = <Name extends string, S extends Schema>(names: readonly Name[], value: S) =>
  Object.fromEntries(names.map(name => [name, value])) as Record<Name, S>
const DAMAGE = Object.keys(USUAL_DAMAGE) as (keyof typeof USUAL_DAMAGE)[]
const LIMITS = eachOf(['crashes', ...DAMAGE], z.union([count, z.literal(Infinity)]))

const MIGRATION = "a path, or a command such as { entry: 'knex/bin/cli.js', args: ['migrate:latest'] }"
const migrationCommand = fields({ entry: z.string(MIGRATION) }, { args: texts("a list such as ['migrate:latest']") })
const migrations = z.union(
  [z.string(), migrationCommand, z.array(z.union([z.string(), migrationCommand], MIGRATION))],
  `${MIGRATION}, or a list of them`,
)

const isCommand = (words: unknown): boolean =>
  Array.isArray(words) && words.every(word => typeof word === 'string') && Boolean(words[0])

function isLocale(tag: string): boolean {
  try {
    return isSupportedLocale(tag)
  } catch {
    return false
  }
}

const ENV =
  "environment variables are texts: { PORT: '3000', BROKERS: '{kafka}' }; set any that it takes from process.env"
const PROTOCOLS = ['kafka', ...DATABASE_NAMES, 'http'] as const
const isPort = (key: string): boolean => Number.isInteger(Number(key)) && Number(key) >= 1 && Number(key) <= 65_535
const READY = "a text or a pattern that a line of its output has, such as 'Started'"
const DATABASE = "a name of letters, digits, _ and -, or { name: 'orders', migrations }"
const databaseName = z.string(DATABASE).check(z.regex(DATABASE_NAME))
const ownDatabase = fields({ name: databaseName }, { migrations })

const PROGRAM_FIELDS = {
  entry: filled(ENTRY_HINT),
  command: z.custom(isCommand, "a program and its arguments, such as ['java', '-jar', 'app.jar']"),
  args: texts("a list of texts, such as ['--verbose']"),
  preload: texts("a list of modules, such as ['dotenv/config']"),
  locale: z.string("a language tag that Node knows, such as 'de-DE'").check(z.refine(isLocale)),
  cwd: z.string('the path of a folder'),
  env: z.pipe(unshown('object', isFields, ENV), byName(z.string(ENV), ENV)),
  envFile: unshown(
    'path',
    files => [files].flat().every(file => typeof file === 'string'),
    "for example envFile: '.env'",
  ),
  setup: unshown(
    'list of commands',
    commands => [commands].flat().every(one => isCommand(typeof one === 'string' ? [one.trim()] : one)),
    "for example ['alembic upgrade head', ['node', 'seed.js']]",
  ),
  ports: byName(z.enum(PROTOCOLS), `one of ${PROTOCOLS.join(', ')} for each port: { 9097: 'kafka' }`).check(
    z.refine(ports => Object.keys(ports).every(isPort)),
  ),
  database: z.union([databaseName, ownDatabase], DATABASE),
  instances: wholeWithin(1, MAX_INSTANCES),
  restart: z.enum(['always', 'on-failure', 'never']),
  gracePeriodMs: wholeWithin(1, MAX_GRACE_PERIOD_MS),
  scales: z.boolean(),
  ready: z.union([filled(READY), z.custom(isRegExp)], READY),
}
const program = fields({}, PROGRAM_FIELDS)

const server = (hint: string) =>
  unshown('program', name => typeof name === 'string' && name !== '' && !name.includes('://'), hint)

const postgres = fields(
  {},
  {
    server: server("a trial starts its own server: server: 'postgres'"),
    migrations,
    extensions: texts("a list of extensions, such as ['pgcrypto']"),
  },
)

const STORE_FIELDS = { server: server('a trial starts its own server: name its file'), migrations }
const store = fields({}, STORE_FIELDS)
const redis = fields(
  {},
  {
    ...STORE_FIELDS,
    results: texts("a list of patterns for keys, such as ['invoice:*']"),
    appendfsync: z.enum(['always', 'everysec']),
  },
)

const SQLITE = "give `true`, or { file: './data/app.db', migrations: './migrations' }"
const sqlite = fields({ file: filled(SQLITE).check(z.refine(file => file !== ':memory:')) }, { migrations })

const SINK_ANOMALIES = ['handled-twice', 'never-handled', WRONG_STATE]
const COLUMNS = "a list of columns, such as ['attempts']"
const sink = fields(
  {},
  {
    role: z.enum(['result', 'dead-letter', 'bookkeeping']),
    optional: z.boolean(),
    ignore: z.array(filled(COLUMNS), COLUMNS),
    delivery: z.enum(['exactly-once', 'at-least-once']),
    allowed: z.array(z.enum(SINK_ANOMALIES), `a list of: ${SINK_ANOMALIES.join(', ')}`),
  },
)

const registry = fields(
  {},
  {
    subjects: byName(topicSchema, "give { 'taxi.Fare': './fare.avsc' }"),
    url: unshown(
      'URL',
      url => typeof url === 'string' && /^https?:\/\//.test(url) && URL.canParse(url),
      "such as 'http://localhost:8085'",
    ),
  },
)

const LATE_TOPICS = "a list of feeds, or of new topics such as { name: 'late', like: 'FEED' }"
const BROKEN = `true, or a list of: ${BROKEN_KINDS.join(', ')}`
const STAND_INS = "give files by the names of the modules that they replace: { ioredis: './test/redis.js' }"
const waitMs = z.int('a whole number of milliseconds from 1000 to 900000').check(z.gte(1_000), z.lte(900_000))

export const serviceSchema = fields(
  { name: z.string() },
  {
    ...COMMON_FIELDS,
    ...PROGRAM_FIELDS,
    services: byName(program, "give programs by their host names: { prices: { entry: 'prices.js' } }"),
    isolate: z.union(
      [z.boolean(), fields({}, { passThrough: checkedByUse, writable: checkedByUse })],
      `give \`false\`, or ${ISOLATE_EXAMPLE}`,
    ),
    outageMs: waitMs,
    recoveryMs: waitMs,
    feeds: z.array(fedTopic, `give a list: ${FEEDS_EXAMPLE}`),
    requests: z.array(request, `give a list: ${REQUESTS_EXAMPLE}`),
    entities: z.array(entity, `give a list: ${ENTITIES_EXAMPLE}`),
    api,
    ...OPERATION_FIELDS,
    writes: z.array(writtenTopic, "give a list such as [{ name: 'bills' }]"),
    sinks: byName(sink, "give settings by sink: { 'topic orders-dlq': { role: 'dead-letter' } }"),
    failureResponses: checkedByUse,
    refusals: byName(z.array(wholeWithin(300, 599), REFUSALS_HINT), REFUSALS_HINT),
    strict: z.literal(true, 'remove it, because every definition is strict; `sinks` says what may differ'),
    postgres: trueOr(postgres),
    mysql: trueOr(store),
    mongodb: trueOr(store),
    redis: trueOr(redis),
    sqlite: z.union([z.literal(true), sqlite], SQLITE),
    seed: checkedByUse,
    variants: checkedByUse,
    registry: trueOr(registry),
    responses: byName(checkedByUse, RESPONSES_HINT),
    standIns: byName(filled(STAND_INS), STAND_INS),
    defaultCheck: z.boolean(),
    ordered: checkedByUse,
    brokenRecords: z.union([z.boolean(), z.array(z.enum(BROKEN_KINDS), BROKEN).check(z.minLength(1))], BROKEN),
    lateTopics: z.array(z.union([z.string(), fields({ name: text, like: text }, {})], LATE_TOPICS), LATE_TOPICS),
    backlog: z.int(`a number of records, up to ${MAX_BACKLOG}`).check(z.gte(0), z.lte(MAX_BACKLOG)),
    limits: fields({}, { waitMs: wholeWithin(1, MAX_WAIT_MS), ...LIMITS }),
    conditions: fields(
      {},
      eachOf(
        CATALOGUE.map(({ name }) => name),
        checkedByUse,
      ),
    ),
  },
)
