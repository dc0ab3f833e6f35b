/**
 * Finds the Node.js programs of a project that have a Kafka client, and ranks them for `trial init`. The source code
 * only gives hints: `init` then runs a program to see what it really does.
 */
import { posix } from 'node:path'
import { ANY_DATABASE } from '../../config/databases.ts'
import { BUILT_IN_WORKLOADS } from '../../../workloads/index.ts'
import { type Entry, isStarted } from './find-entries.ts'
import { findPrograms, type Program, readsTopics } from './find-programs.ts'
import { isNamedLikeConsumer, NODE_CLIENT } from './kafka-clients.ts'
import { packagesOf } from './packages.ts'
import { ProgramCode } from '../parsers/code/program-code.ts'
import { calleeOf, dottedName } from '../parsers/code/syntax.ts'
import { insertsRows } from '../parsers/sql.ts'
import { type CandidateProgram, isUnused } from './program-choice.ts'
import { checkManifest, isBelow, type Project, readJson } from './project.ts'
import { Sources } from './sources.ts'

export interface FoundService {
  /** The name is a valid workload name, and is unique in the project. */
  readonly name: string
  readonly entry: Entry
  /** The folder of the service's package, where `npm start` runs. */
  readonly folder: string
  /** The folder of the application. It lies below `folder` if several applications share one package. */
  readonly home: string
  readonly client: string
  /** True if the source code seems to read topics. */
  readonly isConsumer: boolean
  /** The entry and the files of the project that it imports, the nearest first. */
  readonly files: readonly string[]
  readonly sources: Sources
}

export const NATIVE_CLIENT = /^(?:@confluentinc\/kafka-javascript|node-rdkafka)$/
const NEST = '@nestjs/microservices'
/** A service must not be named like a server, because its name is also its host name. */
const SERVERS = new RegExp(`^(?:kafka|broker|redpanda|${ANY_DATABASE}|postgresql|db|database|localhost)(?:-?\\d+)?$`)

/**
 * @param below only programs in this folder count
 * @returns the most likely service first; empty for a project without a Kafka client
 */
export function findServices(project: Project, below = ''): readonly FoundService[] {
  checkManifest(project, below)
  const sources = new Sources(project)
  const programs = findPrograms(sources, below)
  const found = programs.flatMap(program => {
    const client = clientIn(sources, sources.reachable(program.entry.file))
    return client === undefined ? [] : serviceAt(sources, program, client)
  })
  const services = found.length > 0 ? found : servicesByDependency(sources, programs, below)
  const all = services.map(candidateOf)
  const ranks = new Map(services.map(service => [service, likelihood(service, all)]))
  return withUniqueNames(services.toSorted((a, b) => ranks.get(b)! - ranks.get(a)!))
}

/** Describes the service whose entry file the user has named with `--service`. */
export function serviceOfFile(project: Project, file: string, folder: string): FoundService {
  const sources = new Sources(project)
  const entry = { file, args: [], variables: {}, because: '--service names it' }
  return serviceAt(sources, { entry, folder, name: '' }, clientIn(sources, sources.reachable(file)) ?? '')
}

const NO_ENTRY: Entry = { file: '', args: [], variables: {}, because: 'no script or main file was found' }

/** Falls back on package.json, since a package may load its Kafka client without a visible import. */
function servicesByDependency(sources: Sources, programs: readonly Program[], below: string): readonly FoundService[] {
  return packagesOf(sources.project).flatMap(({ folder, name = folder }) => {
    const client = dependenciesOf(sources.project, folder).find(one => NODE_CLIENT.test(one))
    if (client === undefined || !isBelow(below, folder)) return []
    const own = programs.filter(program => program.folder === folder)
    return (own.length > 0 ? own : [{ entry: NO_ENTRY, folder, name }]).map(one => serviceAt(sources, one, client))
  })
}

export function dependenciesOf(project: Project, folder: string): readonly string[] {
  const { dependencies, devDependencies } = readJson(project, posix.join(folder, 'package.json')) ?? {}
  return Object.keys({ ...(dependencies as object), ...(devDependencies as object) })
}

function serviceAt(sources: Sources, { entry, folder, name }: Program, client: string): FoundService {
  checkManifest(sources.project, folder)
  const files = entry.file === '' ? [] : sources.reachable(entry.file)
  const app = /^(.*\b(?:apps|services|microservices)\/[^/]+)\/(?:src\/)?[^/]+$/.exec(entry.file)?.[1]
  return {
    name: nameOf(name, entry.file),
    entry,
    folder,
    home: app !== undefined && isBelow(folder, app) ? app : folder,
    client,
    isConsumer: readsTopics(new ProgramCode(sources.project, files)),
    files,
    sources,
  }
}

/** Returns the service's files without shared libraries, which hold much code that the service does not use. */
export const ownFiles = ({ files, home }: FoundService): readonly string[] => files.filter(file => isBelow(home, file))

export const codeOf = (service: FoundService, files = service.files): ProgramCode =>
  new ProgramCode(service.sources.project, files)

/** Tells whether the code has an SQL INSERT, or calls `insert`, `save` or a function named in `calls`. */
export const writesData = (code: ProgramCode, ...calls: readonly string[]): boolean =>
  code.calls.some(call => ['insert', 'save', ...calls].includes(calleeOf(call).toLowerCase())) ||
  code.strings.some(insertsRows)

export const candidateOf = ({ entry, home, isConsumer }: FoundService): CandidateProgram => ({
  main: entry.file,
  folder: home,
  isConsumer,
  isStarted: isStarted(entry),
})

/** Scores a service. A trial fills topics, so consumers rank first, and programs that write data break a tie. */
function likelihood(service: FoundService, all: readonly CandidateProgram[]): number {
  const { isConsumer, entry, name } = service
  const own = codeOf(service, ownFiles(service))
  return (
    (isConsumer ? 32 : 0) +
    (isUnused(candidateOf(service), all) ? 0 : 16) +
    (entry.because.startsWith('no script') ? 0 : 4) +
    (readsTopics(own) || own.calls.some(call => /^(?:run|start|create)\w*Consumer/.test(calleeOf(call))) ? 8 : 0) +
    (isNamedLikeConsumer(`${name} ${posix.basename(entry.file)} ${entry.because}`) ? 2 : 0) +
    (writesData(own, 'upsert') ? 1 : 0)
  )
}

const usesKafkaOfNest = (code: ProgramCode): boolean =>
  code.mentions('ClientKafka', 'ClientKafkaProxy', 'ServerKafka', 'KafkaContext') || usesTransport(code, 'KAFKA')

export const usesTransport = (code: ProgramCode, name: string): boolean =>
  code.expressions.some(one => one.text === name && dottedName(one).endsWith(`Transport.${name}`))

function clientIn(sources: Sources, files: readonly string[]): string | undefined {
  const clients = files.flatMap(file =>
    sources
      .importsOf(file)
      .filter(name =>
        name === NEST
          ? usesKafkaOfNest(new ProgramCode(sources.project, [file]))
          : NODE_CLIENT.test(name) && sources.resolve(name, file) === undefined,
      ),
  )
  return clients.find(name => !NATIVE_CLIENT.test(name)) ?? clients[0]
}

function withUniqueNames(services: readonly FoundService[]): readonly FoundService[] {
  const taken = new Set<string>()
  return services.map(service => {
    const longer = nameOf(`${service.name}-${posix.parse(service.entry.file).name}`, '')
    const name =
      [service.name, nameOf('', service.entry.file.replace(/\/(?:index|main)\.\w+$/, '')), longer].find(
        one => !taken.has(one),
      ) ?? `${longer}-${taken.size}`
    taken.add(name)
    return { ...service, name }
  })
}

/** Makes a valid workload name that differs from the names of servers and of the built-in workloads. */
export function nameOf(name: string, file: string): string {
  const plain = posix
    .basename(name === '' ? file : name)
    .replace(/\.[cm]?[jt]s$/, '')
    .replace(/([a-z\d])([A-Z])/g, '$1-$2')
    .toLowerCase()
    .replace(/[^a-z\d]+/g, '-')
    .replace(/^[^a-z]+|-+$/g, '')
  const own = plain === '' ? 'service' : plain
  return SERVERS.test(own) || BUILT_IN_WORKLOADS.some(workload => workload.name === own) ? `${own}-service` : own
}
