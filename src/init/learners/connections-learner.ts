/** Learns what a service expects at the ports to which it connects, from the first bytes that it sends there. */
import type { PortProtocol } from '../../service/definition/definition.ts'
import { isKafkaPort, isPostgresPort, OTHER_PROTOCOLS } from '../../service/runtime/routes.ts'
import { isStoreName, storeAt } from '../../service/definition/stores.ts'
import type { WatchedConnection } from '../../service/watch.ts'
import type { Draft, Learner, Observed } from '../draft.ts'

/** Version 3.0, and the requests for TLS and GSSAPI. */
const POSTGRES_CODES: ReadonlySet<number> = new Set([196_608, 80_877_103, 80_877_104])
/** Above all keys of Kafka's requests, and all their versions. */
const MAX_KAFKA_KEY = 100
const MONGO_CODES: ReadonlySet<number> = new Set([2004, 2013])

/** A `PortProtocol`, or the name of a system that a trial does not have. Undefined: nothing shows it. */
export function protocolOf({ port, greeting }: WatchedConnection): string | undefined {
  const usual = isPostgresPort(port)
    ? 'postgres'
    : isKafkaPort(port)
      ? 'kafka'
      : (storeAt(port) ?? OTHER_PROTOCOLS.get(port))
  if (greeting === undefined) return usual
  const bytes = Buffer.concat([greeting], 16)
  const text = bytes.toString('latin1')
  if (text.startsWith('PRI * HTTP/2')) return 'gRPC'
  if (/^[A-Z]{3,7} (?:\/|\*|http)/.test(text)) return 'http'
  if (/^\*\d+\r\n/.test(text)) return 'redis'
  if (text.startsWith('AMQP')) return 'RabbitMQ'
  if (POSTGRES_CODES.has(bytes.readInt32BE(4))) return 'postgres'
  if (bytes.readInt32LE(0) === greeting.length && MONGO_CODES.has(bytes.readInt32LE(12))) return 'mongodb'
  return bytes[0] === 0 && [4, 6].every(at => bytes.readUInt16BE(at) < MAX_KAFKA_KEY) ? 'kafka' : usual
}

export const isServed = (protocol: string): protocol is PortProtocol =>
  /^(?:kafka|postgres|http)$/.test(protocol) || isStoreName(protocol)

export const connectionsLearner: Learner = {
  propose(draft: Draft, { connections }: Observed) {
    const ports = { ...draft.ports }
    for (const connection of connections) {
      const { port } = connection
      const protocol = protocolOf(connection)
      const isSilent = connections.every(other => other.port !== port || other.greeting === undefined)
      // Nothing listens there. Once something accepts the connection, the next try shows what is spoken.
      // A client of MySQL waits for its server to speak first.
      const waits = draft.ports[port] === 'http' && draft.stores?.mysql !== undefined
      if (protocol === undefined && isSilent) ports[port] = waits ? 'mysql' : (ports[port] ?? 'http')
      if (protocol !== undefined && isStoreName(protocol) && storeAt(port) !== protocol) ports[port] = protocol
      if ((protocol === 'kafka' && !isKafkaPort(port)) || (protocol === 'postgres' && !isPostgresPort(port)))
        ports[port] = protocol
    }
    const changed = Object.keys(ports).filter(port => ports[Number(port)] !== draft.ports[Number(port)])
    return changed.length === 0 ? undefined : { draft: { ...draft, ports }, because: `with port ${changed.join(', ')}` }
  },
}
