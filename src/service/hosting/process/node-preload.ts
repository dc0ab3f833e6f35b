/**
 * This module is preloaded into each Node process of a service that is not isolated. It patches `Socket#connect` to
 * redirect connections to the trial's ports for that instance. This covers hard-coded addresses, and Node's `fetch`,
 * which ignores proxy variables. Connections of native add-ons are not redirected.
 */
import { Socket } from 'node:net'

/** The harness passes these routes as JSON in the variable KAFKA_TRIAL_ROUTES. */
export interface Routes {
  /** Maps the usual ports of Kafka and the databases to the ports of the instance. */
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
