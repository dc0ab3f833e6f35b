/**
 * Detects the protocol that a service speaks on each port to which it connects, from the first bytes that it sends.
 * `trial init` adds non-standard ports to the config's `ports`, so that the right server answers there.
 */
import type { PortProtocol } from '../../service/definition/definition.ts'
import { protocolOf as detectedProtocolOf } from '../../service/hosting/process/network/detect-protocol.ts'
import { isKafkaPort, isPostgresPort, OTHER_PROTOCOLS } from '../../service/hosting/routes.ts'
import { isStoreName, storeAt } from '../../service/definition/stores.ts'
import type { WatchedConnection } from '../../service/hosting/watch.ts'
import type { Draft, Learner, Observed } from '../draft.ts'

/** A PostgreSQL client starts with one of these codes: protocol version 3.0, or a request for TLS or GSSAPI. */
const POSTGRES_CODES: ReadonlySet<number> = new Set([196_608, 80_877_103, 80_877_104])
/** All API keys and API versions of Kafka are below this number. */
const MAX_KAFKA_KEY = 100

/**
 * Returns a `PortProtocol`, the name of a system that a trial does not have, or undefined if the protocol is unknown.
 */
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
  if (text.startsWith('AMQP')) return 'RabbitMQ'
  if (POSTGRES_CODES.has(bytes.readInt32BE(4))) return 'postgres'
  const detected = detectedProtocolOf(bytes) ?? ''
  if (isStoreName(detected)) return detected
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
      // The client has sent nothing, because nothing listens on the port. An HTTP server is put there, so that the next
      // try shows the protocol. A client that still stays silent may be MySQL's, which waits for the server to speak.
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
