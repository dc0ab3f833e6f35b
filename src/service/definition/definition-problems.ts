/** Validates a service's definition before any trial begins, and names the wrong field if it cannot run. */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { GUARANTEES } from '../../../checkers/guarantees.ts'
import { shownValue as shown } from '../../base/shown-value.ts'
import { TrialError } from '../../base/trial-error.ts'
import {
  checkName,
  checkRecordCount,
  checkTopics,
  isCount,
  type Refuse,
} from '../../../workloads/user/scripts/definition-problems.ts'
import {
  EXTENSIONS,
  type PostgresDefinition,
  type ProgramDefinition,
  type RedisDefinition,
  type ServiceDefinition,
} from './definition.ts'
import { checkCommands, checkEnvFiles, checkSetup } from './command-problems.ts'
import { checkFeedOptions, OPTION_FIELDS } from '../feeds/option-problems.ts'
import { checkRecords, checkSurroundings } from '../feeds/problems.ts'
import { TopicSchemas } from '../registry/topic-schemas.ts'
import { checkVariantOptions } from '../feeds/variant-options.ts'
import { checkRequests, REQUESTS_EXAMPLE } from '../requests/problems.ts'
import { STORE_NAMES, STORES, storesOf } from './stores.ts'
import { checkFields } from './unknown-fields.ts'
import { checkEntities } from '../input/entity-problems.ts'
import { checkOwnDatabases, withOwnDatabase } from './own-databases.ts'
import { checkSinks } from './sink-problems.ts'
import { checkApi } from '../api/problems.ts'
import { resolveService, usesDefaultCheck } from './resolve-service.ts'
import { ALWAYS_MEASURED, USUAL_DAMAGE } from '../../../checkers/exemptions.ts'
import { checkFailureResponses } from './failure-responses.ts'
import { isSupportedLocale } from '../../simulator/api/node/locale.ts'
import { checkOperationOptions, OPERATION_FIELDS } from '../operations/definition.ts'

const PROGRAM_FIELDS = [
  'entry',
  'command',
  'args',
  'preload',
  'locale',
  'cwd',
  'env',
  'envFile',
  'setup',
  'ports',
  'database',
  'instances',
  'restart',
  'gracePeriodMs',
  'scales',
  'ready',
]
const FIELDS = [
  'name',
  'describes',
  'cluster',
  'services',
  'isolate',
  'outageMs',
  'recoveryMs',
  'feeds',
  'requests',
  'entities',
  'api',
  'writes',
  'sinks',
  'failureResponses',
  'strict',
  'records',
  'postgres',
  ...STORE_NAMES,
  'sqlite',
  'seed',
  'variants',
  'registry',
  'responses',
  'standIns',
  'check',
  'defaultCheck',
  'requires',
  'allowed',
  ...OPTION_FIELDS,
  ...OPERATION_FIELDS,
  ...PROGRAM_FIELDS,
]
const TOPIC_FIELDS = ['name', 'partitions', 'replicationFactor', 'configs', 'schema', 'keySchema']
const FEED_FIELDS = [
  ...TOPIC_FIELDS,
  'value',
  'samples',
  'key',
  'headers',
  'seed',
  'vary',
  'checked',
  'filtered',
  'times',
]
const PROTOCOLS = ['kafka', 'postgres', ...STORE_NAMES, 'http']
const RESTARTS = ['always', 'on-failure', 'never']
const MAX_INSTANCES = 100
/** A process that ignores SIGTERM must be gone well within the time that a trial gives its services to finish. */
const MAX_GRACE_PERIOD_MS = 120_000
/** Names that other machines of a trial have. */
const TAKEN = /^(?:localhost|postgres|drain|(?:broker|controller|client)-\d+)$/

/**
 * @param folder the folder of the file with the definition
 * @returns the definition's schemas, which validation has to read anyway
 * @throws TrialError('config')
 */
export function checkServiceDefinition(definition: ServiceDefinition, folder: string): TopicSchemas {
  const { name, services = {}, feeds, writes = [], records, standIns = {} } = definition
  checkName(name)
  const refuse: Refuse = (what, hint) => {
    throw new TrialError('config', `service '${name}' ${what}`, hint)
  }
  checkFields(definition, FIELDS, '', refuse)
  checkProgram(definition, folder, '', refuse)
  if (typeof services !== 'object' || services === null || Array.isArray(services))
    refuse(`has services: ${shown(services)}`, "give programs by their host names: { prices: { entry: 'prices.js' } }")
  for (const [host, program] of Object.entries(services)) checkOther(host, program, { name, folder, refuse })
  checkCommands(definition, refuse)
  checkSetup(definition, refuse)
  checkRequests(definition, refuse)
  checkApi(definition, refuse)
  // The topics of a command are learned from a run without faults.
  const needsTopics = definition.command === undefined
  if (
    !Array.isArray(feeds) ||
    (needsTopics &&
      (definition.api ?? definition.generator ?? definition.checkers) === undefined &&
      ![feeds, definition.requests, definition.entities].some(one => one?.length))
  )
    refuse(
      'has no feeds and no requests',
      "name the topics that it reads: feeds: [{ name: 'orders', partitions: 3 }], or the HTTP requests that it " +
        `takes: ${REQUESTS_EXAMPLE}; \`trial init\` finds both`,
    )
  if (!Array.isArray(writes)) refuse(`has writes: ${shown(writes)}`, "give a list such as [{ name: 'bills' }]")
  for (const topic of feeds) checkFields(topic, FEED_FIELDS, ' in `feeds`', refuse)
  for (const topic of writes) checkFields(topic, TOPIC_FIELDS, ' in `writes`', refuse)
  // A topic may be fed and written.
  const topics = [...feeds, ...writes.filter(({ name: one }) => !feeds.some(fed => fed.name === one))]
  if (topics.length > 0)
    checkTopics(topics, refuse, index => {
      const topic = topics[index]!
      const position = feeds.indexOf(topic)
      return position < 0 ? `writes[${writes.indexOf(topic)}]` : `feeds[${position}]`
    })
  if (records !== undefined) checkRecordCount(records, refuse)
  checkOperationOptions(definition, refuse)
  checkStandIns(standIns, folder, refuse)
  checkPostgres(definition, refuse)
  checkOwnDatabases(definition, refuse)
  for (const { migrations } of withOwnDatabase(definition)) checkMigrations(migrations, refuse)
  checkSqlite(definition, refuse)
  checkStores(definition, refuse)
  checkVerdictOptions(definition, refuse)
  checkSinks(definition, refuse)
  checkFailureResponses(definition, refuse)
  checkSurroundings(definition, folder, refuse)
  const schemas = new TopicSchemas(definition, folder)
  for (const topic of feeds) checkRecords(topic, definition, schemas, refuse)
  checkFeedOptions(definition, refuse)
  checkVariantOptions(definition, refuse)
  checkEntities({ definition: resolveService(definition), schemas, folder }, refuse)
  return schemas
}

function checkVerdictOptions(definition: ServiceDefinition, refuse: Refuse): void {
  const { check, strict = true, defaultCheck = true, requires = [], allowed = [] } = definition
  if (check !== undefined && typeof check !== 'function')
    refuse(`has a check that is ${shown(check)}`, '`check` is a function of the finished trial')
  const guarantees = GUARANTEES.map(({ id }) => id as string)
  const wrong = Array.isArray(requires) ? requires.find(one => !guarantees.includes(one)) : requires
  if (wrong !== undefined) refuse(`has requires with ${shown(wrong)}`, `a list of: ${guarantees.join(', ')}`)
  if (!Array.isArray(allowed) || !allowed.every(one => typeof one === 'string'))
    refuse(`has allowed: ${shown(allowed)}`, "a list of anomalies, such as ['handled-twice']")
  if (strict !== true)
    refuse(`has strict: ${shown(strict)}, but every definition is strict`, 'remove it; `sinks` says what may differ')
  if (typeof defaultCheck !== 'boolean') refuse(`has defaultCheck: ${shown(defaultCheck)}`, 'true or false')
  const limit = Object.keys(definition.limits ?? {}).find(
    name => name in USUAL_DAMAGE && !ALWAYS_MEASURED.includes(name),
  )
  if (limit !== undefined && !usesDefaultCheck(definition))
    refuse(`has \`limits.${limit}\`, which only the default check measures`, 'remove it, or switch that check on')
  if (!defaultCheck && (check ?? definition.api ?? definition.generator) === undefined)
    refuse('has `defaultCheck: false` and no `check`', 'write a `check`, or nothing would be checked')
}

function checkSqlite({ sqlite }: ServiceDefinition, refuse: Refuse): void {
  if (sqlite === undefined || sqlite === true) return
  if (typeof sqlite?.file !== 'string' || sqlite.file === '' || sqlite.file === ':memory:')
    refuse('has `sqlite` without a file', "give `true`, or { file: './data/app.db', migrations: './migrations' }")
  checkFields(sqlite, ['file', 'migrations'], ' in `sqlite`', refuse)
  checkMigrations(sqlite.migrations, refuse)
}

function checkStores(definition: ServiceDefinition, refuse: Refuse): void {
  const stores = storesOf(definition)
  const programs = { ...definition.services, [definition.name]: definition }
  for (const store of STORE_NAMES) {
    const isNamed = ({ env = {}, ports = {} }: ProgramDefinition): boolean =>
      Object.values(env).includes(`{${store}}`) || Object.values(ports).includes(store)
    if (!stores.includes(store) && Object.values(programs).some(isNamed))
      refuse(`names ${store} in \`env\` or \`ports\`, but has no ${STORES[store].title}`, `add \`${store}: true\``)
  }
  for (const store of stores) {
    if (store in programs) refuse(`has both \`${store}\` and a program of that name`, 'give the program another name')
    const given = definition[store]!
    if (given === true) continue
    const own = store === 'redis' ? ['results', 'appendfsync'] : []
    checkFields(given, ['server', 'migrations', ...own], ` in \`${store}\``, refuse)
    const { server = store, migrations, results = [], appendfsync = 'always' }: RedisDefinition = given
    if (typeof server !== 'string' || server === '' || server.includes('://'))
      refuse(`has a \`server\` in \`${store}\` that is no program`, 'a trial starts its own server: name its file')
    checkMigrations(migrations, refuse)
    if (!Array.isArray(results) || !results.every(pattern => typeof pattern === 'string'))
      refuse(`has results: ${shown(results)}`, "a list of patterns for keys, such as ['invoice:*']")
    if (appendfsync !== 'always' && appendfsync !== 'everysec')
      refuse(`has appendfsync: ${shown(appendfsync)}`, 'one of: always, everysec')
  }
}

function checkOther(
  host: string,
  program: ProgramDefinition,
  { name, folder, refuse }: { readonly name: string; readonly folder: string; readonly refuse: Refuse },
): void {
  if (!/^[a-z][a-z0-9.-]*$/.test(host) || TAKEN.test(host) || host === name)
    refuse(
      `has another service with the host name ${shown(host)}, ${host === name ? 'which is its own' : 'which cannot be used'}`,
      'use lower-case letters, digits, dots and dashes; localhost, postgres and broker-1 are taken',
    )
  const place = ` in services.${host}`
  checkFields(program, PROGRAM_FIELDS, place, refuse)
  checkProgram(program, folder, place, refuse)
}

function isLocale(tag: unknown): boolean {
  try {
    return typeof tag === 'string' && isSupportedLocale(tag)
  } catch {
    return false
  }
}

function checkProgram(program: ProgramDefinition, folder: string, place: string, refuse: Refuse): void {
  const { entry, args = [], preload = [], cwd = '.', env = {}, instances = 1, restart = 'always' } = program
  if (program.command === undefined) checkEntry(entry, folder, place, refuse)
  if (!Array.isArray(args) || !args.every(arg => typeof arg === 'string'))
    refuse(`has args: ${shown(args)}${place}`, "a list of texts, such as ['--verbose']")
  if (!Array.isArray(preload) || !preload.every(id => typeof id === 'string'))
    refuse(`has preload: ${shown(preload)}${place}`, "a list of modules, such as ['dotenv/config']")
  if (typeof cwd !== 'string' || !existsSync(resolve(folder, cwd)))
    refuse(`has cwd: ${shown(cwd)}${place}`, 'a folder that exists; the path begins at the folder of the config file')
  const wrong = Object.entries(env ?? {}).find(([, value]) => typeof value !== 'string')
  if (typeof env !== 'object' || env === null || wrong !== undefined)
    refuse(
      `has env ${wrong === undefined ? shown(env) : `with ${wrong[0]}: ${shown(wrong[1])}`}${place}`,
      "environment variables are texts: { PORT: '3000', BROKERS: '{kafka}' }",
    )
  checkEnvFiles(program, folder, place, refuse)
  if (program.locale !== undefined && !isLocale(program.locale))
    refuse(`has locale: ${shown(program.locale)}${place}`, "a language tag that Node knows, such as 'de-DE'")
  const { ports = {} } = program
  const isPort = ([port, protocol]: readonly [string, unknown]): boolean =>
    isCount(Number(port), 1, 65_535) && PROTOCOLS.includes(protocol as string)
  if (typeof ports !== 'object' || ports === null || !Object.entries(ports).every(isPort))
    refuse(`has ports: ${shown(ports)}${place}`, `one of ${PROTOCOLS.join(', ')} for each port: { 9097: 'kafka' }`)
  if (!isCount(instances, 1, MAX_INSTANCES))
    refuse(`has instances: ${shown(instances)}${place}`, `a whole number from 1 to ${MAX_INSTANCES}`)
  if (!RESTARTS.includes(restart)) refuse(`has restart: ${shown(restart)}${place}`, `one of: ${RESTARTS.join(', ')}`)
  checkDeploys(program, place, refuse)
}

function checkEntry(entry: unknown, folder: string, place: string, refuse: Refuse): void {
  if (typeof entry !== 'string' || entry === '')
    return refuse(
      `has no entry${place}`,
      "name the file that `node` starts: entry: './src/main.js', or any program: command: ['python', 'main.py']",
    )
  if (!existsSync(resolve(folder, entry)))
    refuse(
      `has an entry that does not exist${place}: ${entry}`,
      'the path begins at the folder of the config file; a program that must be built needs its build first',
    )
}

function checkDeploys({ gracePeriodMs = 1, scales = true }: ProgramDefinition, place: string, refuse: Refuse): void {
  if (!isCount(gracePeriodMs, 1, MAX_GRACE_PERIOD_MS))
    refuse(`has gracePeriodMs: ${shown(gracePeriodMs)}${place}`, `a whole number from 1 to ${MAX_GRACE_PERIOD_MS}`)
  if (typeof scales !== 'boolean') refuse(`has scales: ${shown(scales)}${place}`, 'true or false')
}

function checkPostgres({ postgres, command }: ServiceDefinition, refuse: Refuse): void {
  if (postgres === undefined || postgres === true) return
  checkFields(postgres, ['server', 'migrations', 'extensions'], ' in `postgres`', refuse)
  const { server, migrations, extensions = [] } = postgres
  if (server !== undefined && (typeof server !== 'string' || server === '' || server.includes('://')))
    refuse('has a `server` in `postgres` that is no program', "a trial starts its own server: server: 'postgres'")
  if (server !== undefined && command === undefined)
    refuse('has `server` in `postgres`, but no `command`', 'leave out `server`: a simulated trial runs on PGlite')
  checkMigrations(migrations, refuse)
  // A real server has whatever is installed.
  const isKnown = (name: string): boolean =>
    server === undefined ? EXTENSIONS.includes(name) : typeof name === 'string'
  const wrong = Array.isArray(extensions) ? extensions.find(name => !isKnown(name)) : extensions
  if (wrong !== undefined) refuse(`has extensions with ${shown(wrong)}`, `a list of: ${EXTENSIONS.join(', ')}`)
}

function checkMigrations(migrations: PostgresDefinition['migrations'], refuse: Refuse): void {
  for (const one of [migrations ?? []].flat()) {
    if (typeof one === 'string') continue
    checkFields(one, ['entry', 'args'], ' in `migrations`', refuse)
    const { entry, args = [] } = one
    if (!Array.isArray(args) || [entry, ...args].some(word => typeof word !== 'string'))
      refuse(`has the migration ${shown(one)}`, "a command is { entry: 'knex/bin/cli.js', args: ['migrate:latest'] }")
  }
}

function checkStandIns(standIns: unknown, folder: string, refuse: Refuse): void {
  const hint = "give files by the names of the modules that they replace: { ioredis: './test/redis.js' }"
  if (typeof standIns !== 'object' || standIns === null || Array.isArray(standIns))
    return refuse(`has standIns: ${shown(standIns)}`, hint)
  for (const [module, path] of Object.entries(standIns)) {
    if (typeof path !== 'string' || path === '') refuse(`has standIns with ${module}: ${shown(path)}`, hint)
    if (!existsSync(resolve(folder, path as string)))
      refuse(
        `has a stub for ${module} that does not exist: ${path}`,
        'the path begins at the folder of the config file',
      )
  }
}
