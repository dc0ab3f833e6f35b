/** The programs of a service definition, on which machines they run, and how they reach each other. */
import { resolve } from 'node:path'
import { clientHost } from '../../workloads/draft-parts.ts'
import type { PortProtocol, ProgramDefinition, ServiceDefinition } from './definition.ts'
import { REGISTRY_URL } from './registry/addresses.ts'

/** Host, user and name of the database that stands for `{postgres}`. */
export const POSTGRES_URL = 'postgres://postgres:postgres@postgres:5432/postgres'
const DEFAULT_INSTANCES = 2

export interface Program {
  /** Also its host name. */
  readonly name: string
  readonly definition: ProgramDefinition
  /** A machine for each instance. */
  readonly hosts: readonly string[]
}

/** @param feeders number of machines that are taken by reference producers */
export function programsOf(definition: ServiceDefinition, feeders: number): readonly Program[] {
  const programs: Program[] = []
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
  return programs
}

/** What the process is started with. */
export interface StartOptions {
  readonly entry: string
  readonly folder: string
  readonly args: readonly string[]
  readonly preload: readonly string[]
  readonly environment: Readonly<Record<string, string>>
  /** Files of modules that replace others, by the names of these. */
  readonly standIns?: ReadonlyMap<string, string>
}

/**
 * @param folder of the file with the definition
 * @param hasDatabase whether the trial has a PostgreSQL database
 */
export function startOptions(
  { entry, args = [], preload = [], env = {}, cwd = '.' }: ProgramDefinition,
  folder: string,
  brokers: readonly string[],
  hasDatabase: boolean,
  hasRegistry = false,
): StartOptions {
  const kafka = brokers.map(host => `${host}:9092`).join(',')
  const given = {
    KAFKA_BROKERS: '{kafka}',
    ...(hasDatabase ? { DATABASE_URL: '{postgres}' } : {}),
    ...(hasRegistry ? { SCHEMA_REGISTRY_URL: '{registry}' } : {}),
    ...env,
  }
  return {
    entry: resolve(folder, entry),
    folder: resolve(folder, cwd),
    args,
    preload,
    environment: Object.fromEntries(
      Object.entries(given).map(([key, value]) => [
        key,
        value
          .replaceAll('{kafka}', kafka)
          .replaceAll('{postgres}', POSTGRES_URL)
          .replaceAll('{registry}', REGISTRY_URL),
      ]),
    ),
  }
}

/**
 * Finds the machine that a host name stands for. Several instances behind one name take turns, as behind a balancer.
 */
export class HostNames {
  private readonly turns = new Map<string, number>()
  private readonly hosts: ReadonlyMap<string, readonly string[]>
  private readonly programs: readonly Program[]

  constructor(programs: readonly Program[]) {
    this.programs = programs
    this.hosts = new Map(programs.map(({ name, hosts }) => [name, hosts]))
  }

  /** What `ports` says to the program on the machine `node`. */
  protocolAt(node: string, port: number): PortProtocol | undefined {
    return this.programs.find(({ hosts }) => hosts.includes(node))?.definition.ports?.[port]
  }

  /** @returns undefined for a name of no program */
  find(name: string): string | undefined {
    const hosts = this.hosts.get(name) ?? []
    const turn = this.turns.get(name) ?? 0
    this.turns.set(name, turn + 1)
    return hosts[turn % hosts.length]
  }
}
