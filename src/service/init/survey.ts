/** Looks for services with a Kafka client in a project, and finds out what a trial needs to know of them. */
import { posix } from 'node:path'
import type { Entry } from './find-entries.ts'
import { entriesIn, findPrograms, type Program } from './find-programs.ts'
import { findAddresses, type FoundAddresses } from './find-addresses.ts'
import { type FoundDatabase, findDatabase } from './find-database.ts'
import { findMissing, type MissingSystem } from './find-missing.ts'
import { findReads, type ReadVariable } from './find-reads.ts'
import { findSqlite, type FoundSqlite } from './find-sqlite.ts'
import { findTraffic, type Traffic } from './find-topics.ts'
import { nearestFolder, packagesOf } from './packages.ts'
import { checkManifest, lineOf, type Place, type Project, readJson } from './project.ts'
import { findRecordShape, type RecordShape } from './record-shape.ts'
import { columnsIn, insertedFields, schemaFiles } from './sql-columns.ts'
import { Sources } from './sources.ts'
import { Values } from './values.ts'
import { Variables } from './variables.ts'

export interface FoundService {
  readonly name: string
  readonly entry: Entry
  /** Of its package, in which `npm start` starts it. */
  readonly folder: string
  readonly client: { readonly name: string; readonly place: Place }
  readonly traffic: Traffic
  readonly reads: readonly ReadVariable[]
  readonly variables: Variables
  readonly database: FoundDatabase | undefined
  readonly sqlite: FoundSqlite | undefined
  readonly addresses: FoundAddresses
  readonly missing: readonly MissingSystem[]
  readonly record: RecordShape | undefined
  /** By the name of a field: the type of the column that takes it. */
  readonly inserted: ReadonlyMap<string, string>
}

/** Packages that speak to Kafka; those that are native cannot run in a simulation. */
export const CLIENTS: Readonly<Record<string, 'plain' | 'native'>> = {
  kafkajs: 'plain',
  '@platformatic/kafka': 'plain',
  'kafka-ts': 'plain',
  'kafka-node': 'plain',
  '@nestjs/microservices': 'plain',
  '@confluentinc/kafka-javascript': 'native',
  'node-rdkafka': 'native',
}

/** @returns the most likely service first; empty for a project without a Kafka client */
export function findServices(project: Project): readonly FoundService[] {
  checkManifest(project, '')
  const sources = new Sources(project)
  const services = findPrograms(sources, Object.keys(CLIENTS)).flatMap(program => {
    const client = clientIn(sources, sources.reachable(program.entry.file))
    return client === undefined ? [] : [serviceAt(sources, program, client)]
  })
  return services.sort((a, b) => likelihood(b) - likelihood(a))
}

const NO_ENTRY: Entry = { file: '', args: [], variables: {}, because: 'no script or main file was found' }

/**
 * For a project that depends on a client which none of its programs is seen to load: its main program, which may load
 * it through another package. `entry.file` is empty if there is none.
 */
export function presumedService(project: Project): FoundService | undefined {
  for (const { folder, name = folder } of packagesOf(project)) {
    const file = posix.join(folder, 'package.json')
    const { dependencies, devDependencies } = readJson(project, file) ?? {}
    // NestJS has other transports, too, and needs kafkajs for this one.
    const client = Object.keys({ ...(dependencies as object), ...(devDependencies as object) }).find(
      one => Object.hasOwn(CLIENTS, one) && one !== '@nestjs/microservices',
    )
    if (client === undefined) continue
    const place = { file, line: lineOf(project.text(file) ?? '', `"${client}"`) }
    const [entry = NO_ENTRY] = entriesIn(project, folder)
    return serviceAt(new Sources(project), { entry, folder, name }, { name: client, place })
  }
  return undefined
}

/** A trial feeds topics, so a consumer comes first, even with unknown topics, and then one that leaves something. */
const likelihood = ({ traffic, database, sqlite }: FoundService): number =>
  (traffic.reads.length > 0 || (traffic.groups.length > 0 && traffic.unknown.length > 0) ? 4 : 0) +
  ((database ?? sqlite) === undefined ? 0 : 2) +
  (traffic.writes.length > 0 ? 1 : 0)

function serviceAt(sources: Sources, { entry, folder, name }: Program, client: FoundService['client']): FoundService {
  const files = entry.file === '' ? [] : sources.reachable(entry.file)
  const { project } = sources
  checkManifest(project, nearestFolder(new Set(project.files), entry.file, 'package.json') ?? '')
  const variables = new Variables(project, folder)
  const values = new Values(sources, variables, files)
  const database = findDatabase(sources, files, folder)
  // A layer such as knex speaks to PostgreSQL if that is there: SQLite is then for tests.
  const found = findSqlite(sources, values, files, folder)
  const sqlite = found?.client === database?.client ? undefined : found
  const migrating = ((database ?? sqlite)?.command?.files ?? []).flatMap(file => sources.reachable(file))
  const reads = findReads(sources, values, variables, [...new Set([...files, ...migrating])])
  const statements = [...schemaFiles(project), ...files].map(file => project.text(file) ?? '')
  return {
    name,
    entry,
    folder,
    client,
    traffic: findTraffic(sources, values, files),
    reads,
    variables,
    database,
    sqlite,
    addresses: findAddresses(sources, values, files),
    missing: findMissing(sources, files),
    record: findRecordShape(sources, values, files),
    inserted: insertedFields(sources, files, columnsIn(statements)),
  }
}

function clientIn(sources: Sources, files: readonly string[]): FoundService['client'] | undefined {
  for (const file of files) {
    const name = sources.importsOf(file).find(one => Object.hasOwn(CLIENTS, one))
    // Only a NestJS application that uses this transport has to do with Kafka.
    const text = sources.project.text(file) ?? ''
    if (
      name !== undefined &&
      (name !== '@nestjs/microservices' || /Transport\.KAFKA|ClientKafka|KafkaContext/.test(text))
    )
      return { name, place: { file, line: lineOf(text, new RegExp(`['"]${name}['"]`)) } }
  }
  return undefined
}
