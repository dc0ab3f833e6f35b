/** Chooses the environment variables of a service in a trial. */
import { isHarmless, isSecretName } from '../../base/env-file.ts'
import { placeholderOf } from './placeholder.ts'
import type { Place } from './project.ts'
import type { ReadVariable } from './find-reads.ts'
import type { FoundService } from './survey.ts'

export type Role = 'kafka' | 'postgres' | 'other'

export interface SetVariable {
  readonly name: string
  readonly value: string
  readonly role: Role
  /** Where the program reads it, or where its value was found. */
  readonly place: Place
  /** No file has a value, and the program needs one. */
  readonly isGuess: boolean
  /** It is made up, because the value in the file may be confidential. */
  readonly isPlaceholder?: boolean
}

const KAFKA = /KAFKA|REDPANDA|BROKER|BOOTSTRAP/
const ADDRESS =
  /BROKERS?(?:_?(?:URLS?|URIS?|LIST|HOSTS?|ADDRESS(?:ES)?|ENDPOINTS?))?$|BOOTSTRAP|SERVERS?$|HOSTS?$|URLS?$|ADDRESS(?:ES)?$|ENDPOINTS?$|NODES$/
const SQL = /^(?:PG|POSTGRES|POSTGRESQL|DB|DATABASE|SQL|TYPEORM)(?=[A-Z_]|$)|_(?:PG|POSTGRES|DB|DATABASE)(?:_|$)/
const URL = /^postgres(?:ql)?:\/\//
/** Name and password in an address. */
const LOGIN = /\/\/[^/@\s]+@/g
/** What the program does by itself when they are missing is what it does in production. */
const LEFT_OUT = /^(?:NODE_ENV|TZ|HOME|PATH|PWD|CI|HOSTNAME|USER|DEBUG|NO_COLOR|FORCE_COLOR|npm_.*)$/
const TLS = /SSL|TLS|SASL|MECHANISM|CERT|_CA$|(?:KAFKA|REDPANDA|BROKER|BOOTSTRAP).*(?:USER|PASS|API_?(?:KEY|SECRET))/

/** Parts of the address of the database, as the trial has it. */
const DATABASE_PARTS: readonly (readonly [RegExp, string])[] = [
  [/HOST(?:NAME)?$|SERVER$/, 'postgres'],
  [/PORT$/, '5432'],
  [/USER(?:NAME)?$/, 'postgres'],
  [/PASS(?:WORD|WD)?$/, 'postgres'],
  [/(?:DATABASE|NAME|DB)$/, 'postgres'],
]

/** For SASL. SCRAM takes only this password in a trial. */
const LOGIN_PARTS: readonly (readonly [RegExp, string])[] = [
  [/(?:PASS(?:WORD)?|SECRET)$/, 'secret'],
  [/(?:USER(?:NAME)?|API_?KEY)$/, 'trial'],
  [/MECHANISM$/, 'plain'],
]

export function environmentOf(service: FoundService): readonly SetVariable[] {
  const set = [...service.reads.flatMap(read => variableOf(read, service) ?? []), ...namedBySettings(service)]
  const given = Object.entries(service.entry.variables)
    .filter(([name]) => !LEFT_OUT.test(name) && !set.some(one => one.name === name))
    .map(([name, value]) => ({
      name,
      value,
      role: 'other' as const,
      place: service.entry.place ?? { file: service.entry.file, line: 1 },
      isGuess: false,
    }))
  return [...set, ...given, ...unnamedDatabase(service, set), ...development(service)]
}

const namedBySettings = ({ database, reads }: FoundService): readonly SetVariable[] =>
  (database?.urlVariables ?? [])
    .filter(name => !reads.some(read => read.name === name))
    .map(name => ({ name, value: '{postgres}', role: 'postgres', place: database!.place, isGuess: false }))

/** A trial sets NODE_ENV to `production`, for which these settings have nothing. */
const development = ({ database }: FoundService): readonly SetVariable[] =>
  database?.isForDevelopment === true
    ? [{ name: 'NODE_ENV', value: 'development', role: 'other', place: database.place, isGuess: false }]
    : []

/** `new Pool()` reads PGHOST and its like by itself. */
function unnamedDatabase({ database, addresses }: FoundService, set: readonly SetVariable[]): readonly SetVariable[] {
  if (database === undefined || set.some(({ role }) => role === 'postgres')) return []
  if (addresses.fixed.some(({ system }) => system === 'postgres')) return []
  return Object.entries({ PGHOST: 'postgres', PGUSER: 'postgres', PGPASSWORD: 'postgres', PGDATABASE: 'postgres' }).map(
    ([name, value]) => ({ name, value, role: 'postgres', place: database.place, isGuess: false }),
  )
}

function variableOf(read: ReadVariable, service: FoundService): SetVariable | undefined {
  const { variables, database, reads, addresses } = service
  const { name, place, isList, isNeeded } = read
  const text = variables.texts(name)[0]?.text
  const as = (role: Role, value: string): SetVariable => ({ name, value, role, place, isGuess: false })
  if (LEFT_OUT.test(name)) return undefined
  const hasBrokers = addresses.brokerVariables.has(name)
  if ((hasBrokers || KAFKA.test(name)) && !TLS.test(name) && !isSecretName(name)) {
    const hasPort = reads.some(other => other.name === name.replace(/HOST(?:NAME)?$/, 'PORT') && other.name !== name)
    if (name.endsWith('PORT')) return as('kafka', '9092')
    if (hasPort) return as('kafka', ONE_BROKER.replace(/:.*/, ''))
    if (hasBrokers || ADDRESS.test(name)) return as('kafka', isList || /,/.test(text ?? '') ? '{kafka}' : ONE_BROKER)
  }
  if (
    database !== undefined &&
    (URL.test(text ?? '') || (SQL.test(name) && /(?:URL|URI|DSN|CONNECTION(?:_STRING)?|^DATABASE)$/.test(name)))
  )
    return as('postgres', '{postgres}')
  const part =
    database !== undefined && SQL.test(name) && !TLS.test(name) && DATABASE_PARTS.find(([ending]) => ending.test(name))
  if (part) return as('postgres', part[1])
  // Programs that can do without TLS and SASL get neither.
  const login = isNeeded ? LOGIN_PARTS.find(([pattern]) => pattern.test(name)) : undefined
  if (TLS.test(name)) return login && as('other', login[1])
  if (variables.values(name).length > 0) return fromFiles(name, service)
  return isNeeded ? { ...as('other', guess(name)), isGuess: true } : undefined
}

/** People commit the config file, so it gets no value that may be confidential. */
function fromFiles(name: string, { variables, traffic }: FoundService): SetVariable {
  const given = variables.values(name)
  const names = [...traffic.reads, ...traffic.writes, ...traffic.groups].filter(({ variable }) => variable === name)
  const isTopicOrGroup = (value: string): boolean =>
    value.split(',').every(part => names.some(({ text }) => text.includes(part.trim())))
  const open = given.find(
    ({ value, isPrivate }) => isHarmless(name, value) || isTopicOrGroup(value) || !(isPrivate || isSecretName(name)),
  )
  const { file, line, value } = open ?? given[0]!
  const shown = open === undefined ? placeholderOf(name, value) : value.replace(LOGIN, '//')
  return { name, value: shown, role: 'other', place: { file, line }, isGuess: false, isPlaceholder: open === undefined }
}

/** For programs that take a single address. */
const ONE_BROKER = 'broker-1:9092'

function guess(name: string): string {
  if (name.endsWith('PORT')) return '3000'
  if (/URL$|URI$|ENDPOINT$/.test(name)) return 'http://localhost:3000'
  if (name.endsWith('HOST')) return 'localhost'
  return /(?:_MS|SECONDS|TIMEOUT|SIZE|LIMIT|COUNT|MAX|MIN|INTERVAL|CONCURRENCY)$/.test(name) ? '100' : 'trial'
}
