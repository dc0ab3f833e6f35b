/** Decides which simulated host answers when the service under test connects to a host name and port. */
import { DATABASES } from '../../config/databases.ts'
import { BROKER_PORT } from '../../config/cluster.ts'
import type { HostNames } from '../definition/programs.ts'
import { plainName, portOf } from './registry/addresses.ts'
import type { Address } from './runtime.ts'
import { storeAt, type StoreName, STORES } from '../definition/stores.ts'

const LOCAL: ReadonlySet<string> = new Set(['localhost', '127.0.0.1', '::1', '0.0.0.0'])
const HOSTS = /^(?:broker|controller|client)-\d+$|^postgres$/
/** Matches the ports that Kafka's documentation and common container images use, such as 9092 and 29092. */
export const isKafkaPort = (port: number): boolean => /^[1-4]?909[2-4]$/.test(String(port))
export const isPostgresPort = (port: number): boolean => DATABASES.postgres.usualPorts.test(String(port))
export const POSTGRES: Address = { host: 'postgres', port: DATABASES.postgres.port }

/** These well-known ports do not speak HTTP, so the simulation refuses a connection to an external host on them. */
export const OTHER_PROTOCOLS = new Map<number, string>([
  [22, 'SSH'],
  [25, 'SMTP'],
  [465, 'SMTP'],
  [587, 'SMTP'],
  [1433, 'SQL Server'],
  [1521, 'Oracle'],
  [2181, 'ZooKeeper'],
  [4222, 'NATS'],
  [5672, 'RabbitMQ'],
  [9042, 'Cassandra'],
  [9092, 'Kafka'],
  [11211, 'memcached'],
  ...Object.values(DATABASES).map(({ port, title }) => [port, title] as const),
])

interface Places {
  readonly node: string
  readonly programs: HostNames
  readonly brokers: readonly string[]
  readonly stores?: readonly StoreName[]
  /** Whether this port of `localhost` stands for an external host. */
  readonly isLocalApi?: (port: number) => boolean
}

/**
 * Returns the ports of `localhost` that variables name in HTTP URLs. Such an API only runs on the same machine in
 * development. `PORT` is the program's own, even before it listens.
 */
export function localApiPorts(environment: Readonly<Record<string, string>>): ReadonlySet<number> {
  const urls = Object.values(environment).flatMap(value => value.match(/\bhttps?:\/\/[^\s/,;"']+/g) ?? [])
  const local = urls.flatMap(text => URL.parse(text) ?? []).filter(url => plainName(url.hostname) === 'localhost')
  return new Set(local.map(portOf).filter(port => port !== Number(environment['PORT'])))
}

/**
 * Returns the simulated address for a host name and port, or undefined for an external host. An address in the
 * service's code, such as `kafka:9092` or `localhost:5432`, leads to the trial's cluster or database.
 */
export function routeOf(
  name: string,
  port: number,
  { node, programs, brokers, stores = [], isLocalApi }: Places,
): Address | undefined {
  const [broker] = brokers
  const protocol = programs.protocolAt(node, port)
  if (protocol === 'postgres') return POSTGRES
  if (protocol === 'kafka' && broker !== undefined) return { host: broker, port: BROKER_PORT }
  if (protocol === 'http' && LOCAL.has(name)) return undefined
  // Compose files often give their containers the same names as the simulated hosts, but other ports.
  if (name === POSTGRES.host && isPostgresPort(port)) return POSTGRES
  if (brokers.includes(name) && isKafkaPort(port)) return { host: name, port: BROKER_PORT }
  const store = stores.find(one => one === (protocol ?? storeAt(port)))
  if (store !== undefined && (protocol !== undefined || !programs.has(name)))
    return { host: store, port: STORES[store].port }
  if (HOSTS.test(name)) return { host: name, port }
  const program = programs.find(name)
  if (program !== undefined) return { host: program, port }
  if (isKafkaPort(port) && broker !== undefined) return { host: broker, port: BROKER_PORT }
  if (isPostgresPort(port)) return POSTGRES
  return LOCAL.has(name) && isLocalApi?.(port) !== true ? { host: node, port } : undefined
}
