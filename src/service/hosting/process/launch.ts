/**
 * Builds the command line and the environment variables with which the real processes of a program start. Addresses are
 * first written as placeholders such as `{kafka}`, which are filled in once an instance has its ports.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { LOOPBACK } from '../../../backend/served/broker-port.ts'
import { PACKAGE } from '../../../base/package-folder.ts'
import { BROKER_PORT } from '../../../config/cluster.ts'
import type { ProgramDefinition, ServiceDefinition } from '../../definition/definition.ts'
import { variablesOfFolder, variablesOfProgram } from '../env-files.ts'
import { addressText, passThroughOf } from '../../definition/isolation.ts'
import { ownDatabaseOf } from '../../definition/own-databases.ts'
import { defaultVariables } from '../../definition/programs.ts'
import { hasRegistry } from '../registry/addresses.ts'
import type { Authority } from './certificates.ts'
import { ANY_DATABASE, DATABASE_NAMES, type DatabaseName, DATABASES } from '../../../config/databases.ts'
import { type BareHosts, NO_HOST, SECOND_LOOPBACK } from './network/bare-hosts.ts'
import { usualPorts } from './network/usual-addresses.ts'
import type { Routes } from './node-preload.ts'
import type { CommandOptions } from '../../../backend/processes/process-group.ts'
import { overUsual, redirected, type Target, targetAt } from './redirect.ts'
import {
  datasource,
  inheritedVariables,
  jvmOptions,
  noProxy,
  usualVariables,
  type Variables,
} from './usual-variables.ts'

/** The ports and files of one instance. Its ports form one range, from `brokers` to `registry`. */
export interface InstanceAddresses {
  readonly host: string
  /** The number of the instance, counted from 1. */
  readonly instance: number
  readonly disk: string
  readonly authority: Pick<Authority, 'file' | 'trustStore'>
  readonly brokers: readonly number[]
  readonly databases: Readonly<Record<DatabaseName, number>>
  readonly http: number
  readonly registry: number
  /** The port for the service's own HTTP server. */
  readonly own: number
  /** A port at which nothing listens. */
  readonly nowhere: number
  /** A port for each entry of `Launch#origins`, in that order. */
  readonly origins: readonly number[]
}

/** This origin names the calls to `{http}` in verdicts and `responses`. It is never resolved or connected to. */
export const HTTP_ORIGIN = 'http://outside'

const ADDRESS_PART = new RegExp(`\\{(kafka|${ANY_DATABASE})\\.(\\w+)\\}`, 'g')
const PRELOAD = pathToFileURL(join(PACKAGE, 'dist/src/service/hosting/process/node-preload.js'))

export interface LaunchOptions {
  readonly isIsolated?: boolean
  readonly bareHosts?: BareHosts | undefined
  readonly shell?: NodeJS.ProcessEnv
}

export class Launch {
  /** The hosts that variables name in HTTP URLs. Each gets a local port, so clients that ignore proxies work too. */
  readonly origins: string[] = []
  /** The environment variables, with their placeholders not yet filled in. */
  readonly variables: Variables
  /** The words of the command, and `envFile` and `env` as `NAME=VALUE`, with the known addresses replaced. */
  readonly givenSettings: readonly string[]
  private readonly cwd: string
  private readonly ownDatabase: string | undefined
  private readonly command: readonly string[]
  private readonly passThrough: readonly string[]
  /** Maps usual ports, such as 9092 and 5432, to the server of the trial that they stand for. */
  private readonly targets = new Map<number, Target>()

  /** @param folder the folder of the file with the definition */
  constructor(definition: ServiceDefinition, program: ProgramDefinition, folder: string, given: LaunchOptions = {}) {
    const { isIsolated = false, bareHosts, shell = process.env } = given
    const { command = [], cwd = '.', ports = {} } = program
    const origin = (named: string): string => {
      if (!this.origins.includes(named)) this.origins.push(named)
      return `{origin.${this.origins.indexOf(named)}}`
    }
    const passThrough = passThroughOf(definition)
    const database = DATABASE_NAMES.find(name => definition[name] !== undefined)
    const options = { ports, origin, database, passThrough, isIsolated, hasOwnDatabase: program.database !== undefined }
    this.passThrough = passThrough.map(addressText)
    this.cwd = resolve(folder, cwd)
    this.ownDatabase = ownDatabaseOf(program)?.name
    this.command = bareHosts?.inCommand(command) ?? command
    for (const port of [...usualPorts().keys(), ...Object.keys(ports).map(Number)]) {
      const target = targetAt(port, options)
      if (target !== undefined) this.targets.set(port, target)
    }
    const usual = usualVariables(definition)
    const ofFiles = variablesOfFolder(this.cwd)
    // In a namespace, `localhost` is the instance itself. Elsewhere the proxy keeps calls away from the user's servers.
    const direct = [
      LOOPBACK,
      ...(isIsolated ? ['localhost'] : bareHosts?.usesSecondLoopback === true ? [SECOND_LOOPBACK] : []),
    ]
    const own = program.env ?? {}
    const resources = datasourceOfResources(this.cwd)
    const ofEnvFile = variablesOfProgram(program, folder)
    const replaced = redirected(ofFiles, options)
    const env = {
      ...overUsual(ofEnvFile, { ...noProxy(direct), ...resources, ...usual }, options),
      ...own,
      ...redirected(own, options),
    }
    const variables: Variables = {
      ...noProxy(direct),
      ...inheritedVariables(shell),
      // As in a container. Some servers listen at this name, which resolves only in a namespace.
      ...(isIsolated && { HOSTNAME: '{instance.name}' }),
      ...resources,
      ...withOneMongoAddress(usual, env, this.cwd),
      ...replaced,
      ...env,
      ...(!isIsolated && {
        NODE_OPTIONS: `--import=${PRELOAD.href} ${env['NODE_OPTIONS'] ?? ''}`.trim(),
        KAFKA_TRIAL_ROUTES: '{routes}',
      }),
      JAVA_TOOL_OPTIONS: jvmOptions(env['JAVA_TOOL_OPTIONS'] ?? shell['JAVA_TOOL_OPTIONS'], direct),
    }
    this.variables = bareHosts?.inVariables(variables) ?? variables
    this.givenSettings = [...command, ...Object.entries(env).map(([name, value]) => `${name}=${value}`)]
  }

  optionsFor(addresses: InstanceAddresses, command = this.command): CommandOptions {
    const { brokers, databases, http, registry } = addresses
    const known = [...this.targets].map(([port, to]) => [port, to === 'kafka' ? brokers[0]! : databases[to]] as const)
    const routes: Routes = {
      known: Object.fromEntries(known),
      http,
      own: [brokers[0]!, registry],
      hosts: [SECOND_LOOPBACK, NO_HOST],
      passThrough: this.passThrough,
    }
    const values = placeholders(addresses, this.ownDatabase).set('routes', JSON.stringify(routes))
    const fill = (text: string): string => text.replace(/\{([\w.]+)\}/g, (all, name: string) => values.get(name) ?? all)
    const env = Object.entries(this.variables).map(([name, value]) => [name, fill(value)] as const)
    return { cwd: this.cwd, command: command.map(fill), env: { ...Object.fromEntries(env), PWD: this.cwd } }
  }
}

/**
 * Resolves `envFile` for programs that run inside the simulation, as the migrations of a `command` also do.
 * @returns the definition with the variables of each `envFile` in `env`
 */
export function withEnvFiles(definition: ServiceDefinition, folder: string): ServiceDefinition {
  const database = DATABASE_NAMES.find(name => definition[name] !== undefined)
  const resolved = <Program extends ProgramDefinition>(program: Program): Program => {
    if (program.envFile === undefined) return program
    const hasOwnDatabase = program.database !== undefined
    // The simulation intercepts calls to all hosts, so HTTP URLs stay as they are.
    const options = { database, ports: program.ports ?? {}, origin: String, isIsolated: true, hasOwnDatabase }
    const usual = defaultVariables(
      DATABASE_NAMES.filter(name => definition[name] !== undefined),
      hasRegistry(definition),
    )
    const fill = (all: string, name: Target, part: 'host' | 'port' | 'user' | 'password' | 'database'): string => {
      if (name === 'kafka') return part === 'host' ? 'broker-1' : String(BROKER_PORT)
      const own = part === 'database' ? ownDatabaseOf(program)?.name : undefined
      return own ?? String({ ...DATABASES[name], host: name }[part] ?? all)
    }
    const variables = Object.entries(overUsual(variablesOfProgram(program, folder), usual, options))
    const filled = variables.map(([name, value]) => [name, value.replace(ADDRESS_PART, fill)])
    return { ...program, env: { ...Object.fromEntries(filled), ...program.env } }
  }
  const services = Object.entries(definition.services ?? {}).map(([name, program]) => [name, resolved(program)])
  return { ...resolved(definition), services: Object.fromEntries(services) }
}

function placeholders(addresses: InstanceAddresses, ownDatabase: string | undefined): Map<string, string> {
  const { brokers, databases, http, origins } = addresses
  const at = (port: number): string => `${LOOPBACK}:${port}`
  const values: Record<string, string | number> = {
    kafka: brokers.map(at).join(),
    registry: `http://${at(addresses.registry)}`,
    http: `http://${at(http)}`,
    proxy: `http://${at(http)}`,
    'trust.pem': addresses.authority.file,
    'trust.jks': addresses.authority.trustStore,
    port: addresses.own,
    disk: addresses.disk,
    instance: addresses.instance,
    'instance.name': addresses.host,
    nowhere: at(addresses.nowhere),
    ...Object.fromEntries(origins.map((port, index) => [`origin.${index}`, `http://${at(port)}`])),
  }
  for (const [name, port] of Object.entries({ ...databases, kafka: brokers[0]!, http, proxy: http }))
    Object.assign(values, { [`${name}.host`]: LOOPBACK, [`${name}.port`]: port })
  for (const name of DATABASE_NAMES) {
    const { user, password, holds, urlOptions, database: shared } = DATABASES[name]
    const database = holds === 'keys' ? shared : (ownDatabase ?? shared)
    const place = `${at(databases[name])}/${database}`
    // PostgreSQL gets its option from PGSSLMODE instead, because some drivers refuse URL options that they do not know.
    const query = urlOptions === undefined || name === 'postgres' ? '' : `?${urlOptions}`
    const scheme = name === 'postgres' ? 'postgresql' : name
    values[name] = `${scheme}://${user === '' ? '' : `${user}:${password}@`}${place}${query}`
    // The JDBC URL disables TLS, because on a busy machine the driver would time out waiting for the refusal of TLS.
    const ofJdbc = urlOptions === undefined ? '' : `?${urlOptions}`
    if (user !== '') values[`${name}.jdbc`] = `jdbc:${scheme}://${place}${ofJdbc}`
    Object.assign(values, { [`${name}.user`]: user, [`${name}.password`]: password, [`${name}.database`]: database })
  }
  return new Map(Object.entries(values).map(([name, value]) => [name, String(value)]))
}

/** The names do not depend on the addresses, so any will do. */
export function placeholderNames(): readonly string[] {
  const databases = Object.fromEntries(DATABASE_NAMES.map(name => [name, 0])) as InstanceAddresses['databases']
  const ports = { brokers: [0], databases, http: 0, registry: 0, own: 0, nowhere: 0, origins: [] }
  const files = { disk: '', authority: { file: '', trustStore: '' } }
  return [...placeholders({ host: '', instance: 1, ...ports, ...files }, undefined).keys()]
}

/** Returns the joined text of the Spring configuration files whose names match. */
function resourcesIn(cwd: string, names: RegExp): string {
  const texts = ['.', 'config', 'src/main/resources'].flatMap(name => {
    const folder = join(cwd, name)
    try {
      return readdirSync(folder).flatMap(one => (names.test(one) ? readFileSync(join(folder, one), 'utf8') : []))
    } catch {
      // The folder is missing, as in projects that are not for the JVM.
      return []
    }
  })
  return texts.join('\n')
}

/** Overrides Spring's datasource if its files name a database server. An embedded datasource is left alone. */
function datasourceOfResources(cwd: string): Variables {
  const text = resourcesIn(cwd, /^application\.(?:properties|ya?ml)$/)
  const [, kind] = /^[^#\n]*jdbc:(postgres|mysql)/m.exec(text) ?? []
  return kind === undefined ? {} : datasource(kind as 'postgres' | 'mysql')
}

/**
 * Gives Spring either a host or a URI for MongoDB, because Spring Boot 2 refuses both together. A URI in the project's
 * files must still be overridden, since it leads to a real server.
 */
function withOneMongoAddress(usual: Variables, env: Variables, cwd: string): Variables {
  const text = resourcesIn(cwd, /^application.*\.(?:properties|ya?ml)$/)
  const hasHost = /^spring\.data\.mongodb\.host\b|^( *)mongodb: *\r?\n(?:\1 .*\r?\n)*?\1 +host:/m.test(text)
  if (
    !(hasHost || 'SPRING_DATA_MONGODB_HOST' in env) ||
    /^[^#\n]*(?:mongodb(?:\+srv)?:\/\/|mongodb\.uri|\suri:)/m.test(text)
  )
    return usual
  const { SPRING_DATA_MONGODB_URI: _uri, ...others } = usual
  return { ...others, SPRING_DATA_MONGODB_PORT: '{mongodb.port}', SPRING_DATA_MONGODB_HOST: '{mongodb.host}' }
}
