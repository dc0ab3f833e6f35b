/**
 * Lays out the programs of a service's definition for a trial: the simulated machines on which their instances run, the
 * options with which they start, and the host names by which they reach each other.
 */
import { resolve } from 'node:path'
import { clientHost } from '../../../workloads/draft-parts.ts'
import type { PortProtocol, ProgramDefinition, ServiceDefinition } from './definition.ts'
import { REGISTRY_URL } from '../hosting/registry/addresses.ts'
import { ownDatabaseOf } from './own-databases.ts'
import { isStoreName, STORES, storeUrl } from './stores.ts'

/** The placeholder `{postgres}` becomes this URL, followed by the name of a database. */
const POSTGRES_SERVER = 'postgres://postgres:postgres@postgres:5432'
const DEFAULT_INSTANCES = 2
const MAX_SPARES = 2

export interface Program {
  /** The program's name, which is also its host name. */
  readonly name: string
  readonly definition: ProgramDefinition
  /** A machine for each instance. */
  readonly hosts: readonly string[]
  /** Machines for the instances that deploys add. There are none if the number of instances is fixed. */
  readonly spares: readonly string[]
}

export const programOn = (programs: readonly Program[], host: string): Program | undefined =>
  programs.find(({ hosts, spares }) => hosts.includes(host) || spares.includes(host))

/** @param feeders number of machines that are taken by reference producers */
export function programsOf(definition: ServiceDefinition, feeders: number): readonly Program[] {
  const programs: Omit<Program, 'spares'>[] = []
  let next = feeders
  for (const [name, program] of [
    [definition.name, definition] as const,
    ...Object.entries(definition.services ?? {}),
  ]) {
    const { instances = DEFAULT_INSTANCES } = program
    const first = next
    programs.push({
      name,
      definition: program,
      hosts: Array.from({ length: instances }, (_, index) => clientHost(first + index)),
    })
    next += instances
  }
  // Spare machines come last, so that the others keep the names that plans of earlier releases use.
  return programs.map(program => {
    const count = scales(program, definition) ? Math.min(program.hosts.length, MAX_SPARES) : 0
    return { ...program, spares: Array.from({ length: count }, () => clientHost(next++)) }
  })
}

/**
 * Whether deploys may add instances. By default they may not for a single instance, which may rely on being alone, for
 * SQLite, whose data a new machine lacks, or for a job, which must not run twice. The clients of a generator are fixed.
 */
function scales({ name, definition, hosts }: Omit<Program, 'spares'>, service: ServiceDefinition): boolean {
  const { sqlite, generator } = service
  if (generator !== undefined && name === service.name) return false
  const { restart = 'always' } = definition
  return definition.scales ?? (hosts.length > 1 && sqlite === undefined && restart === 'always')
}

/** What the process is started with. */
export interface StartOptions {
  readonly entry: string
  readonly folder: string
  readonly args: readonly string[]
  readonly preload: readonly string[]
  readonly environment: Readonly<Record<string, string>>
  readonly locale?: string | undefined
  /** The files of stubs, by the names of the modules that they replace. */
  readonly standIns?: ReadonlyMap<string, string>
}

/**
 * Returns the variables that a simulated process gets besides `env`.
 * @param databases the hosts of the trial's databases
 */
export const defaultVariables = (databases: readonly string[], hasRegistry: boolean): Record<string, string> => ({
  KAFKA_BROKERS: '{kafka}',
  ...Object.fromEntries(databases.filter(isStoreName).map(store => [STORES[store].variable, `{${store}}`])),
  ...(databases.includes('postgres') ? { DATABASE_URL: '{postgres}' } : {}),
  ...(hasRegistry ? { SCHEMA_REGISTRY_URL: '{registry}' } : {}),
})

/**
 * @param folder the folder of the file with the definition
 * @param databases the hosts of the trial's databases; `true` stands for PostgreSQL alone
 */
export function startOptions(
  { entry = '', args = [], preload = [], env = {}, cwd = '.', database, locale }: ProgramDefinition,
  folder: string,
  brokers: readonly string[],
  databases: boolean | readonly string[],
  hasRegistry = false,
): StartOptions {
  const kafka = brokers.map(host => `${host}:9092`).join(',')
  const hosts = databases === true ? ['postgres'] : databases || []
  const given = { ...defaultVariables(hosts, hasRegistry), ...env }
  return {
    entry: resolve(folder, entry),
    folder: resolve(folder, cwd),
    args,
    preload,
    locale,
    environment: Object.fromEntries(
      Object.entries(given).map(([key, value]) => [
        key,
        value
          .replaceAll('{kafka}', kafka)
          .replaceAll('{postgres}', `${POSTGRES_SERVER}/${ownDatabaseOf({ database })?.name ?? 'postgres'}`)
          .replace(/\{(\w+)\}/g, (all, name: string) => (isStoreName(name) ? storeUrl(name) : all))
          .replaceAll('{registry}', REGISTRY_URL),
      ]),
    ),
  }
}

/** Resolves a program's host name to a machine. Its instances take turns, as behind a load balancer. */
export class HostNames {
  private readonly turns = new Map<string, number>()
  private readonly programs: readonly Program[]
  private readonly isServing: (host: string) => boolean

  /** @param isServing false for a machine that a deploy has taken out, or has not put in */
  constructor(programs: readonly Program[], isServing: (host: string) => boolean = () => false) {
    this.programs = programs
    this.isServing = isServing
  }

  /** Returns the protocol that `ports` gives this port, for the program on the machine `node`. */
  protocolAt(node: string, port: number): PortProtocol | undefined {
    return programOn(this.programs, node)?.definition.ports?.[port]
  }

  has(name: string): boolean {
    return this.programs.some(program => program.name === name)
  }

  /** @returns undefined if no program has this name */
  find(name: string): string | undefined {
    const { hosts: own = [], spares = [] } = this.programs.find(program => program.name === name) ?? {}
    const serving = [...own, ...spares].filter(this.isServing)
    const hosts = serving.length > 0 ? serving : own
    const turn = this.turns.get(name) ?? 0
    this.turns.set(name, turn + 1)
    return hosts[turn % hosts.length]
  }
}
