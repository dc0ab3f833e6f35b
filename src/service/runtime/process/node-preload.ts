/**
 * Runs first in each Node process that is not isolated, and leads its connections to the ports of its instance. Node's
 * `fetch` knows no proxy, and addresses in the code then mean what they mean inside the simulation. Add-ons are not
 * reached.
 */
import { Socket } from 'node:net'

/** In the variable KAFKA_TRIAL_ROUTES. */
export interface Routes {
  /** For the usual ports of Kafka and the databases. */
  readonly known: Readonly<Record<number, number>>
  readonly http: number
  /** The first and the last port of the instance. */
  readonly own: readonly [number, number]
  /** The hosts that the trial puts into variables. */
  readonly hosts: readonly string[]
  /** Real servers that may be reached, as `HOST:PORT`. */
  readonly passThrough: readonly string[]
}

const LOOPBACK = '127.0.0.1'
const { known, http, own, hosts, passThrough } = JSON.parse(process.env['KAFKA_TRIAL_ROUTES'] ?? '{}') as Routes
const connect = Socket.prototype.connect as (this: Socket, ...args: unknown[]) => Socket

function redirected(this: Socket, ...given: unknown[]): Socket {
  // `net.connect` passes its arguments as one list.
  const args = Array.isArray(given[0]) ? (given[0] as unknown[]) : given
  const [first, second] = args
  const options = (typeof first === 'object' ? first : { port: first, host: second }) as Record<string, unknown> | null
  const port = Number(options?.['port'])
  const host = typeof options?.['host'] === 'string' && options['host'] !== LOOPBACK ? options['host'] : 'localhost'
  if (!(port > 0) || options?.['path'] || passThrough.includes(`${host}:${port}`)) return connect.apply(this, given)
  const isOwn = (host === 'localhost' || hosts.includes(host)) && port >= own[0] && port <= own[1]
  if (isOwn && host === 'localhost') return connect.apply(this, given)
  const target = { ...options, host: LOOPBACK, port: isOwn ? port : (known[port] ?? http), localAddress: undefined }
  return connect.call(this, target, ...args.filter(one => typeof one === 'function'))
}

if (http !== undefined) Socket.prototype.connect = redirected as Socket['connect']
