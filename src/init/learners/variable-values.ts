/**
 * Chooses the value that `trial init` gives to an environment variable of a service. The value is the address of one of
 * the trial's servers, a value from the project's files, or a guess from the name or from an error message.
 */
import { isSecretName } from '../../base/secrets/env-file.ts'
import type { StoreName } from '../../service/definition/stores.ts'
import { storeValue } from '../project/find-stores.ts'
import { placeholderOf } from '../placeholder.ts'
import { isBrokerWithHttp } from '../system/addresses.ts'
import type { VariableUses } from '../project/variable-uses.ts'
import type { GivenValue } from '../project/variables.ts'
import { isConfidential, withoutUser } from '../written-values.ts'

const KAFKA = /KAFKA|REDPANDA|BROKER|BOOTSTRAP/
const NOT_KAFKA = /REGISTRY|ZOOKEEPER|_UI_|CONNECT_|REST_|MQTT|AMQP|RABBIT|REDIS|TOPIC|GROUP|LISTENER/
const ADDRESS =
  /(?:BROKERS?(?:_?LIST)?|BOOTSTRAP|SERVERS?|HOSTS?|HOSTNAME|UR[LI]S?|ADDR(?:ESS(?:ES)?)?|ENDPOINTS?|NODES|CONNECTION(?:_STRING)?)(?:_?\d)?$/
const ADDRESSES = /[\w.-]+:\d{2,5}(?:\s*,\s*[\w.-]+:\d{2,5})*/
const SQL =
  /^(?:PG|POSTGRES|POSTGRESQL|DB|DATABASE|SQL|TYPEORM|RDS)(?=[A-Z_]|$)|_(?:PG|POSTGRES|POSTGRESQL|DB|DATABASE|SQL)(?:_|$)/
const NOT_SQL = /MONGO|REDIS|MYSQL|DYNAMO|INFLUX|CLICKHOUSE|TABLE|SCHEMA|COLLECTION|APPNAME/
/** Matches the variables for TLS and SASL. They stay unset if the program can do without them. */
export const TLS =
  /SSL|TLS|SASL|MECHANISM|CERT(?:IFICATE)?(?:_PATH|_FILE)?$|_CA$|(?:KAFKA|REDPANDA|BROKER|BOOTSTRAP).*(?:USER|PASS|API_?(?:KEY|SECRET))/
/** This address is for programs that do not accept a list of brokers. */
export const ONE_BROKER = 'broker-1:9092'

type ByName = readonly (readonly [RegExp, string])[]

const byName = (values: ByName, name: string): string | undefined => values.find(([pattern]) => pattern.test(name))?.[1]

const DATABASE_PARTS: ByName = [
  [/(?:URL|URI|DSN|CONN(?:ECTION)?_?STRING)$/, '{postgres}'],
  [/HOST(?:NAME)?$|SERVER$/, 'postgres'],
  [/PORT$/, '5432'],
  [/(?:USER(?:_?NAME)?|PASS(?:WORD|WD)?|PWD|DATABASE|NAME|DB|TYPE|DIALECT)$/, 'postgres'],
]

export interface Surrounding {
  readonly uses: VariableUses
  readonly hasPostgres: boolean
  readonly stores?: readonly StoreName[]
}

/** Returns the value that points a variable at a server of the trial, or undefined if it is not for a server. */
export function serverValue(variable: string, given: GivenValue | undefined, surrounding: Surrounding) {
  const { uses, hasPostgres, stores = [] } = surrounding
  const name = variable.toUpperCase()
  const text = given?.value ?? ''
  if (/SCHEMA_?REGISTRY(?:_(?:URL|URI|HOST|ENDPOINT))?$/.test(name)) return '{registry}'
  if (/^postgres(?:ql)?:\/\//.test(text)) return '{postgres}'
  if (isBrokerWithHttp(text, KAFKA.test(name) && !NOT_KAFKA.test(name))) return `http://${ONE_BROKER}`
  const isOfDatabase = !hasPostgres && SQL.test(name) && !NOT_SQL.test(name)
  const ofStore = TLS.test(name) ? undefined : storeValue(variable, text, { uses, stores }, isOfDatabase)
  if (ofStore !== undefined) return ofStore
  if (TLS.test(name) || /^(?:https?|mongodb|mysql|redis|amqp|file|sqlite)[a-z+]*:/.test(text)) return undefined
  if (KAFKA.test(name) && !NOT_KAFKA.test(name) && !isSecretName(name)) {
    if (name.endsWith('PORT')) return '9092'
    const port = variable.replace(/(?:_HOST(?:NAME)?|_URL|_SERVER)?$/, '_PORT')
    if (ADDRESS.test(name) && !text.includes(':') && uses.names.has(port)) return 'broker-1'
    if (ADDRESS.test(name)) {
      const isList = text.includes(',') || uses.isList(variable)
      // A value that is a JSON array must remain one.
      if (/^\[.*\]$/.test(text)) return JSON.stringify([ONE_BROKER])
      return given?.isPrivate === false && /^\w+:\/\//.test(text)
        ? text.replace(/\/\/.*/, `//${ONE_BROKER}`)
        : isList && (text === '' || ADDRESSES.test(text))
          ? '{kafka}'
          : ONE_BROKER
    }
  }
  return hasPostgres && SQL.test(name) && !NOT_SQL.test(name) ? byName(DATABASE_PARTS, name) : undefined
}

/** Returns the first value that is not confidential, because people commit the config file. */
export function openValue(name: string, given: readonly GivenValue[]): string | undefined {
  const values = given.map(({ value, isPrivate }) => ({
    name,
    value: isPrivate ? value : withoutUser(value),
    isPrivate,
  }))
  return values.find(one => !isConfidential(one))?.value
}

export const fileValue = (name: string, given: readonly GivenValue[]): string | undefined =>
  openValue(name, given) ?? (given[0] && placeholderOf(name, given[0].value))

const GUESSES: ByName = [
  // SCRAM takes only this password in a trial.
  [/(?:KAFKA|SASL|BROKER).*(?:PASS(?:WORD)?|SECRET)$/, 'secret'],
  [/MECHANISM$/, 'plain'],
  [/_(?:PATH|FILE|LOCATION)$/, 'package.json'],
  [/TOPICS?(?:_|$)|GROUP|CONSUMER_ID/, '{name}'],
  [/REDIS.*UR[LI]$/, 'redis://localhost:6379'],
  [/MONGO.*UR[LI]$/, 'mongodb://localhost:27017'],
  [/(?:AMQP|RABBIT).*UR[LI]$/, 'amqp://localhost:5672'],
  [/REDIS.*PORT$/, '6379'],
  [/(?:SMTP|MAIL).*PORT$/, '587'],
  [/PORT$/, '3000'],
  [/(?:URL|URI|ENDPOINT|ORIGINS?)$/, 'http://{name}.test'],
  [/(?:HOST(?:NAME)?|DOMAIN)$/, '{name}.test'],
  [/(?:_MS|MILLIS|TIMEOUT|INTERVAL|DELAY|TTL)$/, '10000'],
  [/(?:SECONDS|SIZE|LIMIT|COUNT|MAX|MIN|RETRIES|ATTEMPTS|CONCURRENCY|PARTITIONS|FACTOR)$/, '3'],
  [/(?:^|_)(?:ENABLED?|DISABLED?|USE|IS|SSL|TLS|DEBUG)(?:_|$)/, 'false'],
  [/LEVEL$/, 'info'],
  [/(?:^|_)(?:ENV|ENVIRONMENT|STAGE)$/, 'development'],
  [/REGION$/, 'us-east-1'],
  [/(?:EMAIL|_FROM)$/, 'trial@example.com'],
  [/CRON/, '* * * * *'],
  [/EXPIR/, '1h'],
  [/SECRET|KEY$/, 'a'.repeat(32)],
]

export const guessedValue = (name: string): string =>
  (byName(GUESSES, name.toUpperCase()) ?? 'trial').replace('{name}', name.toLowerCase().replace(/[^a-z\d]+/g, '-'))

const KINDS: ByName = [
  [/number|\bnan\b|integer|\b(?:is)?int\b|numeric/i, '1000'],
  [/\bport\b/, '3000'],
  [/bool/i, 'false'],
  [/\bur[li]\b/, 'http://service.test'],
  [/e-?mail/, 'trial@example.com'],
  [/uuid|guid/i, '00000000-0000-4000-8000-000000000000'],
  [/json/i, '{}'],
  [/\bhex/i, 'a'.repeat(64)],
]

/** Returns a key of this many bytes in each usual encoding, starting with the encoding that the error message names. */
export function keysOf(bytes: number, complaint = ''): readonly string[] {
  const key = Buffer.alloc(bytes, 'a')
  const named = /base64url|base64|hex/.exec(complaint.toLowerCase().replace(/base.64/, 'base64'))?.[0] ?? 'utf8'
  return [...new Set([named, 'utf8', 'hex', 'base64'])].map(encoding => key.toString(encoding as BufferEncoding))
}

/** Returns values of the size that an error message asks for, such as `32 bytes`, `256-bit` or `64 hex characters`. */
function ofSize(complaint: string): readonly string[] {
  const sizes = [...complaint.matchAll(/\b(\d{1,3})[ -](?:hex\w* )?(byte|bit|char|digit)/gi)]
  const values = sizes.flatMap(([, count, unit]) =>
    /^b/i.test(unit!) ? keysOf(Number(count) >> (/bit/i.test(unit!) ? 3 : 0), complaint) : 'a'.repeat(Number(count)),
  )
  return values.length === 0 && /base.?64/i.test(complaint) ? keysOf(32, complaint) : values
}

/** Returns the values that an error message of zod, joi, envalid, convict or class-validator suggests. */
export function suggestedValues(name: string, complaint: string): readonly string[] {
  const text = complaint.replaceAll(name, '')
  const list =
    /(?:one of(?: the (?:following|possible) values)?|options"?|values"?|choices|expected(?= ['"][^'"]*['"] ?\|))[:\s]*\[?([^\]]+)/i.exec(
      text,
    )?.[1]
  const choices = (list?.split(/received|, got/)[0] ?? '').match(/[\w.-]+/g)?.slice(0, 3) ?? []
  const length = /(?:at least|>=|longer than or equal to|length must be) ?(\d{1,3})/.exec(text)?.[1]
  const start = /(?:start|begin)s? with \W?([\w:/-]+)/i.exec(text)?.[1]
  return [
    ...choices,
    ...(start === undefined ? [] : [start + 'a'.repeat(32)]),
    ...(length === undefined ? [] : [/char/.test(text) ? 'a'.repeat(Number(length)) : length]),
    ...ofSize(text),
    ...KINDS.flatMap(([pattern, value]) => (pattern.test(text) ? value : [])),
  ]
}
