/** Names what the programs of a system use and a trial does not have, before anything is started. */
import { posix } from 'node:path'
import { groupBy } from '../../base/group-by.ts'
import type { FoundCommand } from '../command/found-command.ts'
import { goModuleIn } from '../parsers/go-module.ts'
import { JVM_BUILD_FILES, jvmBuildOf } from '../parsers/jvm-builds.ts'
import { pythonPackageOf } from '../parsers/python-packages.ts'
import { dependenciesOf } from '../survey.ts'
import { type Container, productOf } from './containers.ts'
import type { FoundSystem, SystemProgram } from './find-system.ts'
import { standsFor } from './members.ts'
import { serverOf } from './program-variables.ts'

export interface Unprovided {
  /** Such as `Elasticsearch`, or the name of a container. */
  readonly what: string
  readonly programs: readonly string[]
  /** What shows it: a variable or a dependency. */
  readonly evidence: string
  /** It is built from the project, so a command would start it. */
  readonly isOwn: boolean
}

/** By words in the names of their client libraries and images. A container needs no entry to be named. */
const TITLES: Readonly<Record<string, readonly string[]>> = {
  gRPC: ['grpc', 'grpcio'],
  Elasticsearch: ['elasticsearch'],
  OpenSearch: ['opensearch'],
  Cassandra: ['cassandra', 'gocql'],
  RabbitMQ: ['rabbitmq', 'amqp', 'amqplib', 'amqp091', 'pika'],
  NATS: ['nats'],
  ClickHouse: ['clickhouse'],
  Neo4j: ['neo4j'],
  'SQL Server': ['mssql', 'pymssql'],
  DynamoDB: ['dynamodb'],
}
const PYTHON_MANIFESTS = ['requirements.txt', 'pyproject.toml', 'Pipfile']

function titleOf(name: string): string | undefined {
  const words = name.toLowerCase().split(/[^a-z\d]+/)
  // Traces are exported by gRPC, and a program works without them.
  if (words.includes('opentelemetry')) return undefined
  return Object.keys(TITLES).find(title => TITLES[title]!.some(word => words.includes(word)))
}

/** The direct ones, as its manifests name them. */
function librariesOf({ language, project, folder }: FoundCommand): readonly string[] {
  const among = (names: readonly string[]) =>
    names.map(name => posix.join(folder, name)).filter(file => project.text(file))
  if (language === 'jvm') return among(JVM_BUILD_FILES).flatMap(file => jvmBuildOf(project, file).uses)
  if (language === 'python') return among(PYTHON_MANIFESTS).flatMap(file => pythonPackageOf(project, file).dependencies)
  if (language === 'node') return dependenciesOf(project, folder)
  return among(['go.mod'])
    .flatMap(file => goModuleIn(project.text(file)!).requires)
    .flatMap(({ path, isIndirect }) => (isIndirect ? [] : path))
}

function needsOf({ name, found, references }: SystemProgram, { programs }: FoundSystem) {
  const isStarted = (container: Container): boolean => programs.some(one => standsFor(one, container))
  const ofVariables = references.flatMap(reference => {
    const { variable, target } = reference
    if (serverOf(reference) !== undefined || isStarted(target)) return []
    const isOwn = target.build !== undefined
    const what = isOwn ? target.name : (titleOf(target.image) ?? productOf(target.image))
    return { name, what, isOwn, evidence: variable }
  })
  const ofLibraries = librariesOf(found).flatMap(library => {
    const what = titleOf(library)
    return what === undefined ? [] : { name, what, isOwn: false, evidence: library.trim() }
  })
  return [...ofVariables, ...ofLibraries]
}

export function notProvided(system: FoundSystem): readonly Unprovided[] {
  const needs = system.programs.flatMap(program => needsOf(program, system))
  return [...groupBy(needs, ({ what }) => what).values()].map(same => {
    const { what, evidence, isOwn } = same[0]!
    return { what, evidence, isOwn, programs: [...new Set(same.map(({ name }) => name))] }
  })
}

/** The containers for which nothing runs. One of them may still matter, as a worker of Kafka Connect does. */
export function notStarted({ containers, programs, file }: FoundSystem): readonly string[] {
  const isReplaced = (container: Container): boolean =>
    container.server !== undefined && ![...container.values.keys()].some(name => name.endsWith('BOOTSTRAP_SERVERS'))
  const isOfKafka = ({ image }: Container): boolean => productOf(image).includes('zookeeper')
  return containers
    .filter(one => !isReplaced(one) && !isOfKafka(one) && !programs.some(program => standsFor(program, one)))
    .filter(({ build }) => file !== undefined || build === undefined)
    .map(({ name }) => name)
}

/** The containers with Redis that programs use. A trial has one. */
export const sharedRedis = ({ programs }: FoundSystem): readonly string[] => [
  ...new Set(
    programs.flatMap(({ references }) => references.flatMap(one => (serverOf(one) === 'redis' ? one.target.name : []))),
  ),
]
