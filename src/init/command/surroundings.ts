/**
 * Works out from a program's files what it needs in order to run in a trial: environment variables, flags, databases,
 * and servers at the addresses that are hard-coded in it. `trial init` builds its first draft config from the result.
 */
import { ANY_DATABASE, DATABASE_NAMES, DATABASES, isDatabaseName } from '../../config/databases.ts'
import { fileValue, guessedValue, TLS } from '../learners/variable-values.ts'
import { ProgramCode } from '../parsers/code/program-code.ts'
import { dataSourceOf } from '../parsers/prisma.ts'
import { dependenciesOf } from '../project/survey.ts'
import { Variables } from '../project/variables.ts'
import { valuesOfCommand, WrittenValues } from '../written-values.ts'
import { filesIn, type FoundCommand, wayFrom } from './found-command.ts'
import { type Database, serverOfSetting, serverValue, type System, systemAt, withServedPort } from './setting-values.ts'
import { type Property, propertiesOf, resolved, type Setting, settingsOf, variableOf } from './settings.ts'

export interface FixedAddress {
  readonly system: System
  readonly host: string
  readonly port: number
  readonly file: string
}

export interface Surroundings {
  readonly env: Readonly<Record<string, string>>
  readonly flags: readonly string[]
  readonly databases: readonly Database[]
  /** Hard-coded addresses that no setting seems to override. */
  readonly fixed: readonly FixedAddress[]
  /** Addresses that seem to be only the default value of a setting. */
  readonly fallbacks: readonly FixedAddress[]
  /** Variables that have no value anywhere in the project, and that the program may or may not need. */
  readonly unset: readonly string[]
  readonly properties: readonly Property[]
  readonly written: WrittenValues
}

/** With these packages, Django reads `DATABASE_URL` although the source does not name it. */
const READS_DATABASE_URL = /^(?:dj_database_url|environ)$/
/** By dependency, the variables that switch off an integration which a trial lacks and a service can do without. */
const SWITCHED_OFF: readonly (readonly [RegExp, Readonly<Record<string, string>>])[] = [
  [/eureka-client/, { EUREKA_CLIENT_ENABLED: 'false' }],
  [/spring-cloud-(?:starter-config|config-client)/, { SPRING_CLOUD_CONFIG_ENABLED: 'false' }],
  [/spring-cloud-starter-consul/, { SPRING_CLOUD_CONSUL_ENABLED: 'false' }],
  [/opentelemetry/, { OTEL_SDK_DISABLED: 'true' }],
]
/** Matches variables that name a topic, group, table or database. A program cannot work while they are empty. */
const NAMES = /TOPIC|GROUP|COLLECTION|TABLE|(?:DB|DATABASE)(?:_NAME)?$/
const CONFIG_FILE = /^(?:--config|(?:\w+_)?CONFIG_(?:PATH|FILE))$/
const ADDRESS = /(?<![\w.:$-])([a-z][\w.-]*|127\.0\.0\.1|\d+\.\d+\.\d+\.\d+):(\d{4,5})\b/gi
const SYSTEM_IN_VALUE = new RegExp(`\\{(kafka|${ANY_DATABASE})(?:\\.(?:host|jdbc|database))?\\}|=(postgres)|\\((mysql)`)

const usualPortOf = (system: System): number => (system === 'kafka' ? 9092 : DATABASES[system].port)

export const isLoopback = (host: string): boolean => /^(?:localhost|127\.0\.0\.1|0\.0\.0\.0)$/.test(host)

const dataSourcesOf = ({ project, folder }: FoundCommand) =>
  filesIn(project, folder, /\.prisma$/).map(file => dataSourceOf(project, file))

const holdsOf = (server = '') => (isDatabaseName(server) ? DATABASES[server].holds : undefined)
const isSql = (server: string | undefined): boolean => holdsOf(server) === 'tables'

const databasesNamedBy = (names: readonly string[]): readonly Database[] =>
  DATABASE_NAMES.filter(database => names.some(name => DATABASES[database].drivers.test(name)))

/** Returns whether a program has SQL settings but names no driver in its source, so that a library must load one. */
function lacksSqlDriver(drivers: readonly Database[], servers: readonly (string | undefined)[]): boolean {
  if (drivers.some(isSql)) return false
  // A setting such as `DB_HOST` is for a store of documents, unless that has a setting of its own.
  const isOfDocuments = drivers.some(one => holdsOf(one) === 'documents' && !servers.includes(one))
  return servers.some(isSql) || (servers.includes('database') && !isOfDocuments)
}

/** @param variables the program's variables, with the values that they have in the project */
function databasesOf(
  found: FoundCommand,
  code: ProgramCode,
  variables: ReadonlyMap<string, string>,
  properties: readonly Property[],
): readonly Database[] {
  const { language, manifest, project, folder } = found
  // Java's frameworks bind their properties to variables, so `variables` already includes those properties.
  const own = language === 'jvm' ? [] : properties.map(({ key, value }) => [variableOf(key), value] as const)
  const settings = [...variables, ...own]
  const providers = code.mentions('PrismaClient') ? dataSourcesOf(found).map(({ provider }) => provider) : []
  // A URL or the name of a driver has no spaces, unlike a message.
  const named = [...code.modules, ...code.strings.filter(text => !text.includes(' ')), ...providers]
  const servers = settings.map(([name, value]) => serverOfSetting(name, value))
  if (code.imports(READS_DATABASE_URL)) servers.push('database')
  const loadsDriver = language === 'jvm' || lacksSqlDriver(databasesNamedBy(named), servers)
  const installed = !loadsDriver ? [] : language === 'node' ? dependenciesOf(project, folder) : [manifest]
  const drivers = databasesNamedBy([...named, ...installed])
  // Whoever deploys the program may choose the driver. The URL in its settings still names the database.
  const ofUrls = drivers.some(isSql) ? [] : settings.flatMap(([, value]) => systemAt(value) ?? []).filter(isSql)
  const used = [...new Set([...(ofUrls as Database[]), ...drivers])]
  const values = settings.map(([, value]) => value).join()
  const postgres = used.includes('postgres')
  const mysql = used.includes('mysql')
  const unused =
    postgres && mysql ? (/mysql|mariadb/.test(values) && !/postgres/.test(values) ? 'postgres' : 'mysql') : undefined
  return used.filter(database => database !== unused)
}

function needsValue({ name, file, fallback, isRequired = false }: Setting, settings: readonly Setting[]): boolean {
  if (fallback !== undefined) return isRequired
  // A read with a default often guards one without, and a guess would change how the service behaves.
  const isOptional = settings.some(other => other.name === name && other.file === file && other.fallback !== undefined)
  return (isRequired && !isOptional) || NAMES.test(name)
}

export function surroundingsOf(found: FoundCommand): Surroundings {
  const { project, files, language, manifest } = found
  const given = new Variables(project, found.folder)
  const { properties, profile } = propertiesOf(found)
  const code = new ProgramCode(project, files)
  const settings = allSettings(found, properties, given, code)
  const knownOf = (name: string): string => knownValue(name, settings, given)
  const names = settings.map(({ name }) => name)
  const databases = databasesOf(found, code, new Map(names.map(name => [name, knownOf(name)])), properties)
  const takesList = language === 'jvm' || code.imports(/confluent|rdkafka|aiokafka/) || code.commaSplits.length > 0
  const values = new Map<string, string>()
  const leading: { readonly system: string; readonly file: string }[] = []
  const unset = new Set<string>()
  for (const setting of settings) {
    const { name, file, fallback, isRequired } = setting
    const server = serverValue(setting, knownOf(name), { databases, names, takesList })
    const system = SYSTEM_IN_VALUE.exec(server ?? '')
      ?.slice(1)
      .find(Boolean)
    if (system !== undefined && !/^\{\w+\.database/.test(server!)) leading.push({ system, file })
    // A config path from a compose file is only valid inside a container, so the project's file is used.
    const ownFile =
      CONFIG_FILE.test(name) && !fallback && properties[0] ? wayFrom(found.folder, properties[0].file) : undefined
    const ofFiles =
      fallback === undefined && (isRequired || !TLS.test(name)) ? fileValue(name, given.values(name)) : undefined
    const value =
      server ??
      ownFile ??
      ofFiles ??
      (needsValue(setting, settings) ? guessedValue(name.replace(/^-+/, '').replaceAll('-', '_')) : undefined)
    if (value !== undefined && !values.has(name)) values.set(name, value)
    if (value === undefined && fallback === undefined && !name.startsWith('-')) unset.add(name)
  }
  if (language === 'jvm' && /spring/.test(manifest))
    for (const system of ['kafka', ...databases]) leading.push({ system, file: properties[0]?.file ?? '' })
  const addresses = addressesIn(found, properties, ['kafka', ...databases])
  const isSet = ({ system, file }: FixedAddress): boolean =>
    leading.some(
      one => one.system === system && (one.file === file || (!files.includes(file) && !files.includes(one.file))),
    )
  const unnamed = (['kafka', ...databases] as const).filter(
    system => ![...leading, ...addresses].some(one => one.system === system),
  )
  const usual = (system: System): FixedAddress => ({
    system,
    host: 'localhost',
    port: usualPortOf(system),
    file: found.main,
  })
  const pairs = [...withServedPort(values, found.command)]
  return {
    env: {
      ...(profile !== undefined && { SPRING_PROFILES_ACTIVE: profile }),
      ...Object.fromEntries(
        SWITCHED_OFF.flatMap(([pattern, env]) => (pattern.test(manifest) ? Object.entries(env) : [])),
      ),
      ...found.env,
      ...Object.fromEntries(pairs.filter(([name]) => !name.startsWith('-'))),
    },
    flags: pairs.flatMap(([name, value]) => (name.startsWith('-') ? `${name}=${value}` : [])),
    databases,
    fixed: [...addresses.filter(one => !isSet(one)), ...unnamed.map(usual)],
    fallbacks: [...addresses.filter(isSet), ...(['kafka', ...databases] as const).map(usual)],
    unset: [...unset].filter(name => !values.has(name) && !TLS.test(name)),
    properties,
    written: writtenValues(found, given, settings, properties),
  }
}

const writtenValues = (
  found: FoundCommand,
  given: Variables,
  settings: readonly Setting[],
  properties: readonly Property[],
): WrittenValues =>
  new WrittenValues([
    ...given.all,
    ...valuesOfCommand(found.command, found.env),
    ...settings.map(({ name, fallback = '' }) => ({ name, value: fallback, isPrivate: false })),
    ...properties.map(({ key, value }) => ({ name: key, value, isPrivate: false })),
  ])

/** Joins the strings of a file, and the numbers that it assigns to ports, into a text to search for addresses. */
function addressTextOf(code: ProgramCode): string {
  const ofCalls = code.calls.flatMap(({ items: [key, value] }) => (key?.text === 'port' && value) || [])
  const ports = [...code.valuesNamed(/^port$/i), ...ofCalls].map(({ text }) => `port=${text}`)
  return [...code.strings, ...ports].map(text => `"${text}"`).join('\n')
}

function addressesIn(
  { project, files }: FoundCommand,
  properties: readonly Property[],
  systems: readonly System[],
): readonly FixedAddress[] {
  const texts = [
    ...files.map(file => ({ file, text: addressTextOf(new ProgramCode(project, [file])) })),
    ...properties.map(({ file, key, value }) => ({
      file,
      text: `${key}="${value.includes('${') ? '' : resolved(value, properties)}"`,
    })),
  ]
  return texts.flatMap(({ file, text }) => {
    const whole = [...text.matchAll(ADDRESS)].map(([address, host, port]) => ({
      system: systemAt(address),
      host: host!,
      port: Number(port),
    }))
    // An address may also be given in parts, as in `host="localhost", port=5432`, or as a URL without a port.
    const parted = [...text.matchAll(/\bport\W{1,5}(\d{4,5})\b/gi)].map(([, port]) => ({
      system: systemAt(`:${port}`),
      host: 'localhost',
      port: Number(port),
    }))
    const bare = [...text.matchAll(/\b[a-z+\d]+:\/\/(?:[^\s"'@/]*@)?(localhost|127\.0\.0\.1)(?=[/"'])/g)].flatMap(
      ([url, host]) => {
        const system = systemAt(url)
        return system === undefined ? [] : { system, host: host!, port: usualPortOf(system) }
      },
    )
    return [...whole, ...parted, ...bare].flatMap(({ system, host, port }) =>
      system !== undefined && systems.includes(system) && !/^port$/i.test(host) ? { system, host, port, file } : [],
    )
  })
}

function allSettings(
  found: FoundCommand,
  properties: readonly Property[],
  given: Variables,
  code: ProgramCode,
): readonly Setting[] {
  const { language } = found
  const ofPrisma = language === 'node' ? dataSourcesOf(found).flatMap(({ variables }) => variables) : []
  const isReadInParts = code.mentions('AutomaticEnv', 'env_nested_delimiter') || code.imports(/envconfig|koanf/)
  const { strings } = code
  return [
    ...settingsOf(found, properties),
    ...ofPrisma.map(name => ({ name, file: '', fallback: undefined })),
    // A library may assemble a variable's name from parts, so the variables in the project's files count too.
    ...given.names
      .filter(name => language !== 'jvm' && (isReadInParts || strings.includes(name)))
      .map(name => ({ name, file: '', fallback: '' })),
  ]
}

/** Returns the most informative value that a setting has in the project, preferring the address of a server. */
function knownValue(name: string, settings: readonly Setting[], given: Variables): string {
  const fallbacks = settings.flatMap(one =>
    one.name === name && one.fallback && !one.fallback.includes('${') ? one.fallback : [],
  )
  const values = given.values(name).toSorted((a, b) => Number(a.isPrivate) - Number(b.isPrivate))
  const all = [...fallbacks, ...values.map(({ value }) => value)]
  return all.find(systemAt) ?? all[0] ?? ''
}
