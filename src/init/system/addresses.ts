/**
 * Parses the server address in the value of a variable, so that `trial init` can tell which server a program means. The
 * value may be a URL, `host:port`, or a connection string of PostgreSQL or MySQL.
 */
import { isKafkaPort } from '../../service/hosting/routes.ts'

const DEFAULT_BROKER_PORT = 9092

export interface NamedAddress {
  /** The URL's scheme, without a prefix such as `jdbc:`. It is undefined if the value is not a URL. */
  readonly scheme: string | undefined
  readonly host: string
  readonly port: number | undefined
  /** The path without its leading slash. In the URL of a database, this is the database's name. */
  readonly path: string
}

/** Returns the first address in a value. Any single word counts as a host, so the caller must check that host. */
export function addressIn(value: string): NamedAddress | undefined {
  const pairs = new Map(value.split(' ').map(pair => pair.split('=', 2) as [string, string]))
  // libpq writes `host=a port=1`, and Go's MySQL driver writes `user@tcp(a:1)/name`.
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
 * Returns whether an `http://` address means a Kafka broker, as it does in some projects whose clients ignore the
 * scheme. Other servers, such as Alertmanager, use the ports above 9092 too, so those ports count only with
 * `isOfKafka`.
 * @param isOfKafka whether the name of the variable, or the container at the address, suggests Kafka
 */
export function isBrokerWithHttp(value: string, isOfKafka: boolean): boolean {
  const address = addressIn(value)
  if (address?.port === undefined || !isHttp(address) || address.path !== '') return false
  return address.port === DEFAULT_BROKER_PORT || (isOfKafka && isKafkaPort(address.port))
}
