/** Decides with which words and variables the processes of a program start, once their ports are known. */
import { readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { LOOPBACK } from '../../backend/served/broker-port.ts'
import type { ProgramDefinition, ServiceDefinition } from '../definition.ts'
import { variablesOfFolder } from '../env-files.ts'
import { DATABASE_NAMES, type DatabaseName, DATABASES, URL_OPTIONS } from './databases.ts'
import type { CommandOptions } from './process-group.ts'
import { redirected } from './redirect.ts'
import { datasource, inheritedVariables, jvmOptions, usualVariables, type Variables } from './usual-variables.ts'

/** What one instance has for itself. */
export interface InstanceAddresses {
  /** From 1. */
  readonly instance: number
  readonly disk: string
  readonly brokers: readonly number[]
  readonly databases: Readonly<Record<DatabaseName, number>>
  readonly http: number
  readonly registry: number
  /** For the server of the service. */
  readonly own: number
  /** Nothing listens there. */
  readonly nowhere: number
  /** In the order of `Launch#origins`. */
  readonly origins: readonly number[]
}

/** Nothing is looked up or connected to for it: it only names the calls to `{http}` in verdicts and `responses`. */
export const HTTP_ORIGIN = 'http://outside'

export class Launch {
  /** Hosts that variables name by an HTTP URL. Each gets a port, which also serves clients that know no proxy. */
  readonly origins: string[] = []
  private readonly cwd: string
  private readonly command: readonly string[]
  private readonly variables: Variables

  /** @param folder that of the file with the definition */
  constructor(definition: ServiceDefinition, program: ProgramDefinition, folder: string, shell = process.env) {
    const { command = [], env = {}, cwd = '.', ports = {} } = program
    const origin = (named: string): string => {
      if (!this.origins.includes(named)) this.origins.push(named)
      return `{origin.${this.origins.indexOf(named)}}`
    }
    const options = { ports, origin, database: DATABASE_NAMES.find(name => definition[name] !== undefined) }
    this.cwd = resolve(folder, cwd)
    this.command = command
    const [usual, ofFiles] = [usualVariables(definition), variablesOfFolder(this.cwd)]
    this.variables = {
      ...inheritedVariables(shell),
      ...datasourceOfResources(this.cwd),
      ...usual,
      ...redirected(ofFiles, options),
      ...env,
      ...redirected(env, options),
      JAVA_TOOL_OPTIONS: jvmOptions(env['JAVA_TOOL_OPTIONS'] ?? shell['JAVA_TOOL_OPTIONS']),
    }
  }

  optionsFor(addresses: InstanceAddresses): CommandOptions {
    const values = placeholders(addresses)
    const fill = (text: string): string => text.replace(/\{([\w.]+)\}/g, (all, name: string) => values.get(name) ?? all)
    const env = Object.entries(this.variables).map(([name, value]) => [name, fill(value)] as const)
    return { cwd: this.cwd, command: this.command.map(fill), env: { ...Object.fromEntries(env), PWD: this.cwd } }
  }
}

function placeholders(addresses: InstanceAddresses): ReadonlyMap<string, string> {
  const { brokers, databases, http, origins } = addresses
  const at = (port: number): string => `${LOOPBACK}:${port}`
  const values: Record<string, string | number> = {
    kafka: brokers.map(at).join(),
    registry: `http://${at(addresses.registry)}`,
    http: `http://${at(http)}`,
    proxy: `http://${at(http)}`,
    port: addresses.own,
    disk: addresses.disk,
    instance: addresses.instance,
    nowhere: at(addresses.nowhere),
    ...Object.fromEntries(origins.map((port, index) => [`origin.${index}`, `http://${at(port)}`])),
  }
  for (const [name, port] of Object.entries({ ...databases, kafka: brokers[0]!, http, proxy: http }))
    Object.assign(values, { [`${name}.host`]: LOOPBACK, [`${name}.port`]: port })
  for (const name of DATABASE_NAMES) {
    const { user, password, database } = DATABASES[name]
    const place = `${at(databases[name])}/${database}`
    // PGSSLMODE says it for PostgreSQL: some drivers refuse options that they do not know.
    const query = name === 'mongodb' ? `?${URL_OPTIONS[name]}` : ''
    const scheme = name === 'postgres' ? 'postgresql' : name
    values[name] = `${scheme}://${user === '' ? '' : `${user}:${password}@`}${place}${query}`
    if (user !== '') values[`${name}.jdbc`] = `jdbc:${scheme}://${place}`
    Object.assign(values, { [`${name}.user`]: user, [`${name}.password`]: password, [`${name}.database`]: database })
  }
  return new Map(Object.entries(values).map(([name, value]) => [name, String(value)]))
}

/** Without a database in the definition the datasource is left alone, as it may be embedded, unless it is a server. */
function datasourceOfResources(cwd: string): Variables {
  for (const folder of ['.', 'config', 'src/main/resources'].map(name => join(cwd, name))) {
    try {
      for (const name of readdirSync(folder).filter(one => /^application\.(?:properties|ya?ml)$/.test(one))) {
        const [, kind] = /^[^#\n]*jdbc:(postgres|mysql)/m.exec(readFileSync(join(folder, name), 'utf8')) ?? []
        if (kind !== undefined) return datasource(kind as 'postgres' | 'mysql')
      }
    } catch {
      // It is no project for the JVM.
    }
  }
  return {}
}
