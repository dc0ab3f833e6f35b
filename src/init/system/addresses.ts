/** Reads the address in the value of a variable. */
import { isKafkaPort } from '../../service/runtime/routes.ts'

const DEFAULT_BROKER_PORT = 9092

export interface NamedAddress {
  /** Without `jdbc:` and the like. Undefined: the value is no URL. */
  readonly scheme: string | undefined
  readonly host: string
  readonly port: number | undefined
  /** Without its slash. In the URL of a database it is the name. */
  readonly path: string
}

/** @returns the first of several. A single word counts as a host, so the caller must know that host. */
export function addressIn(value: string): NamedAddress | undefined {
  const pairs = new Map(value.split(' ').map(pair => pair.split('=', 2) as [string, string]))
  // The forms of libpq, and of Go's driver for MySQL.
  if (pairs.has('host') && pairs.size > 1)
    return addressIn(`postgres://${pairs.get('host')}:${pairs.get('port') ?? ''}/${pairs.get('dbname') ?? ''}`)
  if (value.includes('@tcp(')) return addressIn(`mysql://${value.split('@tcp(')[1]!.replace(')', '')}`)
  const [before, rest = before!] = value.split('://', 2)
  const scheme = value.includes('://') ? before!.split(':').at(-1)!.toLowerCase() : undefined
  const [hosts = '', ...path] = rest.slice(rest.lastIndexOf('@') + 1).split('/')
  const text = `any://${hosts.split(',')[0]}/${path.join('/')}`
  if (!URL.canParse(text)) return undefined
  const { hostname, port, pathname } = new URL(text)
  return hostname === ''
    ? undefined
    : { scheme, host: hostname, port: Number(port) || undefined, path: pathname.slice(1) }
}

export const isHttp = ({ scheme }: NamedAddress): boolean => scheme === 'http' || scheme === 'https'

/**
 * Kafka's clients ignore the scheme of a broker, so some projects write `http://`. Other servers, such as Prometheus'
 * Alertmanager, use the ports above 9092 too, so with these the name or the container must stand for Kafka.
 */
export function isBrokerWithHttp(value: string, isOfKafka: boolean): boolean {
  const address = addressIn(value)
  if (address?.port === undefined || !isHttp(address) || address.path !== '') return false
  return address.port === DEFAULT_BROKER_PORT || (isOfKafka && isKafkaPort(address.port))
}
