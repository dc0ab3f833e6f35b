/**
 * Lists the servers and containers that the programs of a system use but that a trial does not provide, such as
 * Elasticsearch. `trial init` tells the user about them before it starts anything.
 */
import { posix } from 'node:path'
import { groupBy } from '../../base/group-by.ts'
import type { FoundCommand } from '../command/found-command.ts'
import { goModuleIn } from '../parsers/go-module.ts'
import { JVM_BUILD_FILES, jvmBuildOf } from '../parsers/jvm-builds.ts'
import { pythonPackageOf } from '../parsers/python-packages.ts'
import { dependenciesOf } from '../project/survey.ts'
import { type Container, productOf } from './containers.ts'
import type { FoundSystem, SystemProgram } from './find-system.ts'
import { standsFor } from './members.ts'
import { serverOf } from './program-variables.ts'

export interface Unprovided {
  /** The name of a product, such as `Elasticsearch`, or of a container. */
  readonly what: string
  readonly programs: readonly string[]
  /** The variable or dependency that shows the need. */
  readonly evidence: string
  /** Whether the container is built from the project, so that the user could give a command to start it. */
  readonly isOwn: boolean
}

/** Lists the words that identify a product in the names of libraries and images. Other images keep their own name. */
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
  // OpenTelemetry exports traces by gRPC, but a program works without that.
  if (words.includes('opentelemetry')) return undefined
  return Object.keys(TITLES).find(title => TITLES[title]!.some(word => words.includes(word)))
}

/** Returns the direct dependencies of a program, as its manifests name them. */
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

/** Returns the containers that nothing in a trial replaces. They may still matter, as a Kafka Connect worker does. */
export function notStarted({ containers, programs, file }: FoundSystem): readonly string[] {
  const isReplaced = (container: Container): boolean =>
    container.server !== undefined && ![...container.values.keys()].some(name => name.endsWith('BOOTSTRAP_SERVERS'))
  const isOfKafka = ({ image }: Container): boolean => productOf(image).includes('zookeeper')
  return containers
    .filter(one => !isReplaced(one) && !isOfKafka(one) && !programs.some(program => standsFor(program, one)))
    .filter(({ build }) => file !== undefined || build === undefined)
    .map(({ name }) => name)
}

/** Returns the Redis containers that the programs use. A trial replaces them all with a single Redis server. */
export const sharedRedis = ({ programs }: FoundSystem): readonly string[] => [
  ...new Set(
    programs.flatMap(({ references }) => references.flatMap(one => (serverOf(one) === 'redis' ? one.target.name : []))),
  ),
]
