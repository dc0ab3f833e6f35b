/**
 * Chooses values for the settings of a program that name a server or a port, in the config that `trial init` writes.
 * The values contain placeholders such as `{kafka}`, `{postgres.host}` or `{port}`, which a trial fills in with the
 * addresses of its servers and with a separate port for each instance.
 */
import { databasePatterns, DATABASES } from '../../config/databases.ts'
import type { PortProtocol } from '../../service/definition/definition.ts'
import { isBrokerWithHttp } from '../system/addresses.ts'
import { withoutUserAndQuery } from '../written-values.ts'
import type { Setting } from './settings.ts'

export type Database = Exclude<PortProtocol, 'kafka' | 'http'>
export type System = Database | 'kafka'

export interface Surrounding {
  readonly databases: readonly Database[]
  /** The names of all settings of the program. */
  readonly names: readonly string[]
  /** Whether the program accepts a list of brokers in one string. */
  readonly takesList: boolean
}

type ByPattern<T> = readonly (readonly [RegExp, T])[]

const firstOf = <T>(table: ByPattern<T>, text: string): T | undefined =>
  table.find(([pattern]) => pattern.test(text))?.[1]

const BY_NAME: ByPattern<System> = [
  ...databasePatterns(({ inVariables }) => inVariables),
  [
    /^(?!.*(?:ZOOKEEPER|_UI_|CONNECT_|REST_|MQTT|AMQP|RABBIT|CELERY|LISTENER)).*(?:KAFKA|REDPANDA|BROKER|BOOTSTRAP)/,
    'kafka',
  ],
]
const BY_ADDRESS: ByPattern<System> = [
  [/\bdbname=|:543\d\b/, 'postgres'],
  ...databasePatterns(({ products, port }) => new RegExp(`^(?:\\w+:)?(?:${products.join('|')})[\\w+]*://|:${port}\\b`)),
  [/@tcp\(/, 'mysql'],
  [/^(?!http).*:\d?909[2-9]\b/, 'kafka'],
]
const SQL = /(?:^|(?<!SENTRY)_)(?:DB|DATABASE|DATASOURCE|SQL|SQLALCHEMY|DSN)(?:_|$)|^DB(?:HOST|PORT|USER|PASS|NAME)/
const PARTS: ByPattern<string> = [
  [/(?:URL|URI|DSN|CONN(?:ECTION)?(?:_?STR(?:ING)?)?|SOURCE)$/, 'url'],
  [/HOST(?:NAME)?$/, 'host'],
  [/(?:BROKERS?(?:_?LIST)?|BOOTSTRAP|SERVERS?|HOSTS|URLS|ADDRS?|ADDRESS(?:ES)?)(?:_?\d)?$/, 'address'],
  [/(?:ENDPOINTS?|NODES|SEEDS|PEERS)(?:_?\d)?$/, 'address'],
  [/PORT$/, 'port'],
  [/USER(?:_?NAME)?$/, 'user'],
  [/(?:PASS(?:WORD|WD)?|PWD)$/, 'password'],
  [/(?:DATABASE|(?<!CLASS|POOL|TABLE|APP|APPLICATION|SCHEMA)_NAME|DBNAME|DB)$/, 'database'],
  [/SSL_?MODE$/, 'tls'],
]

const asVariable = (name: string): string => name.replace(/^-+/, '').replaceAll('-', '_').toUpperCase()

export const systemAt = (address: string): System | undefined => firstOf(BY_ADDRESS, address)

/** Returns the server that a setting refers to, or `database` if the setting does not say which, as with `DB_HOST`. */
export const serverOfSetting = (name: string, value: string): System | 'database' | undefined =>
  systemAt(value) ?? firstOf(BY_NAME, asVariable(name)) ?? (SQL.test(asVariable(name)) ? 'database' : undefined)

/**
 * Rewrites a database URL for a trial, whose runtime adds the port and login. Most options are dropped, because they
 * may hold secrets.
 */
function withoutLogin(url: string, system: Database): string {
  if (url.includes('@tcp(')) return 'root@tcp(mysql)/app?parseTime=true'
  if (!url.includes('://')) return 'host=postgres dbname=postgres'
  const scheme = url.slice(0, url.indexOf('://'))
  // These options are kept because they change the meaning of statements.
  const options = (url.split('?')[1] ?? '').split('&').filter(one => /^(?:currentSchema|stringtype)=[\w,-]+$/.test(one))
  return scheme.startsWith('jdbc:')
    ? [`{${system}.jdbc}`, ...(system === 'postgres' ? options : [])].join('&')
    : scheme.includes('+') || scheme.includes(':')
      ? `${scheme}://${system}/{${system}.database}`
      : `{${system}}`
}

/**
 * @param known the value of the setting in the project's files or source, or an empty string
 * @returns the value for a trial, or undefined if the setting is not about a server
 */
export function serverValue(setting: Setting, known: string, surrounding: Surrounding): string | undefined {
  const { databases, names, takesList } = surrounding
  const name = asVariable(setting.name)
  if (/SCHEMA_?REGISTRY(?:_(?:URL|URI|HOST|ENDPOINT))?$/.test(name)) return '{registry}'
  if (name.endsWith('SECURITY_PROTOCOL')) return /^plaintext$/i.test(known) ? undefined : 'PLAINTEXT'
  if (name.endsWith('STATE_DIR')) return '{disk}'
  if (isBrokerWithHttp(known, firstOf(BY_NAME, name) === 'kafka')) return 'http://{kafka.host}:{kafka.port}'
  if (/^https?:\/\//.test(known)) return /ORIGIN/.test(name) ? undefined : withoutUserAndQuery(known)
  if (/^(?:sqlite|jdbc:h2|jdbc:sqlite|file):?/.test(known) && !databases.includes('postgres')) return undefined
  const system =
    systemAt(known) ??
    firstOf(BY_NAME, name) ??
    (SQL.test(name) ? databases.find(one => DATABASES[one].holds !== 'keys') : undefined)
  const part =
    systemAt(known) !== undefined && /:\/\/|dbname=|@tcp/.test(known)
      ? 'url'
      : systemAt(known)
        ? 'address'
        : firstOf(PARTS, name)
  if (system === undefined) return listeningAddress(name, known)
  if (part === undefined || (part !== 'port' && /^(?:\d+|true|false)$/i.test(known))) return undefined
  const hasPort = names.includes(setting.name.replace(/(?:_(?:HOST(?:NAME)?|SERVER|URL|ADDR(?:ESS)?))?$/, '_PORT'))
  const address = `{${system}.host}:{${system}.port}`
  if (part === 'port') return `{${system}.port}`
  if (
    (part === 'host' || part === 'address') &&
    !known.includes(':') &&
    (hasPort || (part === 'host' && system !== 'kafka'))
  )
    return `{${system}.host}`
  if (system === 'kafka') {
    if (!['url', 'host', 'address'].includes(part)) return undefined
    if (setting.isJsonList) return JSON.stringify([address])
    return (/^\w+:\/\//.exec(known)?.[0] ?? '') + (takesList && !known.includes('://') ? '{kafka}' : address)
  }
  if (part === 'url') return systemAt(known) === undefined ? `{${system}}` : withoutLogin(known, system)
  if (part === 'host' || part === 'address') return address
  if (DATABASES[system].holds !== 'tables') return part === 'user' || part === 'password' ? '' : undefined
  return part === 'tls' ? 'disable' : `{${system}.${part}}`
}

const ANY_PORT = '127.0.0.1:0'
/** Matches the settings of a secondary server in the program, such as one for metrics. */
const SIDE_SERVER = /(?:METRICS|PROMETHEUS|HEALTH\w*|GRPC|ADMIN|MANAGEMENT|PPROF)(?:_SERVER)?_[A-Z]+$/

/** Returns the value for a setting that says where the program itself listens. */
function listeningAddress(name: string, known: string): string | undefined {
  if (/^(?:(?:APP|API|HTTP|WEB|SERVER|SERVICE|HTTP_SERVER)_)?PORT$/.test(name))
    return known.startsWith(':') ? ':{port}' : '{port}'
  if (SIDE_SERVER.test(name) && name.endsWith('_PORT')) return known.startsWith(':') ? ':0' : '0'
  const isListened = /^(?:0\.0\.0\.0)?:\d+$/.test(known) || /^(?:HTTP|LISTEN|SERVER|METRICS)_ADDR(?:ESS)?$/.test(name)
  return isListened ? ANY_PORT : undefined
}

/**
 * A trial sends its requests to `{port}`. Unless something uses that placeholder already, the first listening address
 * that is not for a secondary server gets it.
 * @param values the values of variables and flags, by name
 */
export function withServedPort(values: ReadonlyMap<string, string>, command: readonly string[]) {
  if ([...values.values(), ...command].some(text => text.includes('{port}'))) return values
  const [served] = [...values].find(([name, value]) => value === ANY_PORT && !SIDE_SERVER.test(asVariable(name))) ?? []
  return served === undefined ? values : new Map([...values, [served, '127.0.0.1:{port}']])
}
