/**
 * Replaces the addresses in a service's environment variables by placeholders for the trial's addresses, such as
 * `{postgres.host}`. Libraries that read `.env` do not override a variable that is already set, so the service does not
 * reach the real systems that its files name.
 */
import { BROKER_PORT } from '../../../config/cluster.ts'
import { includesAddress } from '../../definition/isolation.ts'
import { portOf } from '../registry/addresses.ts'
import { isKafkaPort, isPostgresPort } from '../routes.ts'
import type { Address } from '../runtime.ts'
import { storeAt } from '../../definition/stores.ts'
import type { PortProtocol } from '../../definition/definition.ts'
import {
  ANY_DATABASE,
  DATABASE_NAMES,
  type DatabaseName,
  databasePatterns,
  DATABASES,
} from '../../../config/databases.ts'
import type { Variables } from './usual-variables.ts'

export type Target = 'kafka' | DatabaseName

const URL_PARTS =
  /^((?:jdbc:|r2dbc:(?:pool:)?|vertx-reactive:)?)([a-z][\w+]*):\/\/(?:(.*)@)?([^/?;]+)([^?]*)(?:\?(.*))?$/i
const ADDRESSES = /^[\w.-]*[a-z.][\w.-]*:(\d{2,5})(?:\s*,\s*[\w.-]+:\d+)*$/i
/** The DSN of Go's driver for MySQL. */
const GO_MYSQL = /^.*@tcp\([^)]*\)(\/[^?]*)(?:\?(.*))?$/
const DROPPED_OPTION = /^[^=]*(?:ssl|tls|auth|user|password|host|port|replicaSet|directConnection|channel_binding)/i
const HOST_NAME = /^(.*?)HOST(?:NAME)?$/i

const SCHEMES: readonly (readonly [RegExp, Target])[] = [
  ...databasePatterns(({ products }) => new RegExp(`^(?:${products.join('|')})`, 'i')),
  [/^(?:kafka|plaintext|sasl_\w+|ssl)$/i, 'kafka'],
]
const NAMES: readonly (readonly [RegExp, Target])[] = [
  ...databasePatterns(({ inVariables }) => new RegExp(inVariables, 'i')),
  [/^(?!.*(?:REGISTRY|CONNECT_|ZOOKEEPER|_UI|REST)).*(?:KAFKA|BOOTSTRAP)/i, 'kafka'],
]
/** The URL schemes of servers that a trial does not simulate. */
const OTHER_SCHEME = /^(?:amqps?|nats|mqtts?|smtps?|sqlserver|mssql|oracle|clickhouse|cassandra|neo4j|bolt|wss?)\b/i

const firstOf = (table: typeof NAMES, text: string): Target | undefined =>
  table.find(([pattern]) => pattern.test(text))?.[1]

export interface RedirectOptions {
  /** The database that a generic name such as `DB_HOST` stands for. */
  readonly database: DatabaseName | undefined
  readonly ports: Readonly<Record<number, PortProtocol>>
  /** @returns the placeholder for a host that speaks HTTP */
  readonly origin: (origin: string) => string
  /** The real servers whose addresses stay as they are. */
  readonly passThrough?: readonly Address[]
  /** With isolation, addresses of unsupported servers stay, because the namespace refuses and reports them. */
  readonly isIsolated?: boolean
  /** Whether URLs must name the program's `database`. In production, two servers may have databases of one name. */
  readonly hasOwnDatabase?: boolean
}

/** @returns only the variables that change */
export function redirected(variables: Variables, options: RedirectOptions): Variables {
  const changed: Record<string, string> = {}
  for (const [name, value] of Object.entries(variables)) {
    if (/^\{[\w.]+\}/.test(value) || /_proxy$/i.test(name)) continue
    const address = redirectedAddress(name, value, options)
    const replacements = address === undefined ? redirectedHost(name, variables, options) : { [name]: address }
    if (!isPassedThrough(value, replacements, variables, options)) Object.assign(changed, replacements)
  }
  return changed
}

/**
 * An `envFile` cannot override these variables: the trial's proxy must get all calls, and its PostgreSQL has no TLS.
 */
const HOW_TO_CONNECT = /^(?:no_proxy|PGSSLMODE)$/i
/**
 * Matches the values of those default variables (see `usual-variables.ts`) that hold an address or path of the trial.
 */
const ADDRESS = new RegExp(
  `\\{(?:kafka|registry|proxy|port|${ANY_DATABASE}|disk|trust)(?:\\.(?:host|port|jdbc|pem))?\\}`,
)

/**
 * Returns the variables of an `envFile` that may override the trial's defaults (`usual`), with the trial's addresses. A
 * default stays if the file's value is empty, or is an address in an unknown form, which may lead to a real server.
 */
export function overUsual(variables: Variables, usual: Variables, options: RedirectOptions): Variables {
  const known = redirected(variables, { ...options, passThrough: [] })
  const isKept = (name: string, own = usual[name]): boolean =>
    own !== undefined &&
    (variables[name] === '' ||
      own === '{registry}' ||
      HOW_TO_CONNECT.test(name) ||
      (options.hasOwnDatabase === true && own.endsWith('.database}')) ||
      (ADDRESS.test(own) && !(name in known)))
  const all = Object.entries({ ...variables, ...redirected(variables, options) })
  return Object.fromEntries(all.filter(([name]) => !isKept(name)))
}

function isPassedThrough(value: string, replaced: Variables, variables: Variables, options: RedirectOptions): boolean {
  const { passThrough = [] } = options
  const url = `any://${URL_PARTS.exec(value)?.[4] ?? value}`
  if (passThrough.length === 0 || !URL.canParse(url)) return false
  const { hostname, port: inValue } = new URL(url)
  if (/^https?:/i.test(value) && URL.canParse(value))
    return includesAddress(passThrough, hostname, portOf(new URL(value)))
  const [[, placeholders = ''] = [], [portName = ''] = []] = Object.entries(replaced)
  const database = DATABASE_NAMES.find(name => placeholders.includes(`{${name}.host}`))
  const byDefault = placeholders.includes('{kafka') ? BROKER_PORT : database && DATABASES[database].port
  return includesAddress(passThrough, hostname, Number(inValue || variables[portName]) || byDefault)
}

export function targetAt(port: number, { ports }: Pick<RedirectOptions, 'ports'>): Target | undefined {
  const named = ports[port]
  if (named !== undefined) return named === 'http' ? undefined : named
  return isKafkaPort(port) ? 'kafka' : isPostgresPort(port) ? 'postgres' : storeAt(port)
}

const addressOf = (target: Target): string => `{${target}.host}:{${target}.port}`

const pathTo = (database: DatabaseName, given: string, { hasOwnDatabase }: RedirectOptions): string =>
  hasOwnDatabase === true && DATABASES[database].holds !== 'keys' ? `/{${database}.database}` : given

function redirectedAddress(name: string, value: string, options: RedirectOptions): string | undefined {
  const [, path, query] = GO_MYSQL.exec(value) ?? []
  if (path !== undefined)
    return `{mysql.user}:{mysql.password}@tcp(${addressOf('mysql')})${pathTo('mysql', path, options)}${queryOf(query)}`
  if (/(?:^|\s)host=/.test(value) && /(?:^|\s)(?:dbname|user)=/.test(value))
    return ['host', 'port', 'user', 'password']
      .map(part => `${part}={postgres.${part}}`)
      .concat('dbname={postgres.database}', DATABASES.postgres.urlOptions!)
      .join(' ')
  const [, port] = ADDRESSES.exec(value) ?? []
  if (port === undefined) return redirectedUrl(value, options)
  const target = firstOf(NAMES, name) ?? targetAt(Number(port), options)
  return target && (target === 'kafka' && value.includes(',') ? '{kafka}' : addressOf(target))
}

function redirectedUrl(value: string, options: RedirectOptions): string | undefined {
  const [, prefix, scheme, , hosts, path, query] = URL_PARTS.exec(value) ?? []
  if (scheme === undefined || hosts!.startsWith('{')) return undefined
  if (/^https?$/i.test(scheme)) {
    const [base] = /^[^/]*\/\/[^/?#]*/.exec(value)!
    return URL.canParse(base) ? options.origin(new URL(base).origin) + value.slice(base.length) : undefined
  }
  const target = firstOf(SCHEMES, scheme)
  if (target === undefined)
    return OTHER_SCHEME.test(scheme) && options.isIsolated !== true
      ? `${prefix}${scheme}://{nowhere}${path}`
      : undefined
  if (target === 'kafka') return `${scheme}://${addressOf(target)}`
  const plain = scheme.replace(/\+srv$/i, '').replace(/^(redis|valkey)s$/i, '$1')
  const login = DATABASES[target].user === '' || prefix === 'jdbc:' ? '' : `{${target}.user}:{${target}.password}@`
  // Drivers behind SQLAlchemy get the options as arguments, and asyncpg has no `sslmode`.
  const needed = target === 'postgres' && plain.includes('+') ? undefined : DATABASES[target].urlOptions
  const database = pathTo(target, path!, options) || (needed ? '/' : '')
  return `${prefix}${plain}://${login}${addressOf(target)}${database}${queryOf(query, needed)}`
}

function queryOf(query = '', needed?: string): string {
  const kept = query.split('&').filter(option => option !== '' && !DROPPED_OPTION.test(option))
  const options = needed === undefined ? kept : [...kept, needed]
  return options.length === 0 ? '' : `?${options.join('&')}`
}

/** Redirects a host variable such as `ORDERS_DB_HOST`, together with its port variable `ORDERS_DB_PORT`. */
function redirectedHost(name: string, variables: Variables, options: RedirectOptions): Variables {
  const [, prefix] = HOST_NAME.exec(name) ?? []
  if (!prefix) return {}
  const portName = prefix + (/[a-z]/.test(name) ? 'port' : 'PORT')
  const target =
    firstOf(NAMES, prefix) ??
    targetAt(Number(variables[portName]), options) ??
    (/(?:DB|DATABASE|SQL)_?$/i.test(prefix) ? (options.database ?? 'postgres') : undefined)
  return target === undefined ? {} : { [name]: `{${target}.host}`, [portName]: `{${target}.port}` }
}
