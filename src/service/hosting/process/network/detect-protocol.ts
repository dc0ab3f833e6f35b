/**
 * Detects the protocol of a connection from the first bytes that a real process sends, so that the connection can be
 * routed to the right simulated server. MySQL cannot be detected this way, because its server speaks first.
 */
import type { Socket } from 'node:net'
import type { PortProtocol } from '../../../definition/definition.ts'

export type DetectedProtocol = PortProtocol | 'unknown'

/** SSLRequest, GSSENCRequest and CancelRequest have this in place of a major version. */
const POSTGRES_REQUEST = 1234
const POSTGRES_VERSION = 3
/** The opcodes OP_QUERY and OP_MSG. */
const MONGODB_OPERATIONS = [2004, 2013]
const KAFKA = { maxApiKey: 127, maxVersion: 31, headerBytes: 14 }

/** @returns undefined if more bytes are needed */
export function protocolOf(head: Buffer): DetectedProtocol | undefined {
  // A short line of text, such as an inline PING, is a whole request.
  if (head.length < 8) return /^[a-z ]+\r?\n/i.test(head.toString('latin1')) ? 'unknown' : undefined
  const text = head.toString('latin1', 0, 32)
  if (/^\*\d+\r\n\$/.test(text)) return 'redis'
  if (/^[A-Z]{3,9} (?:[/*]|https?:)/.test(text)) return 'http'
  if (head.readUInt16BE(0) === 0 && head.readUInt16BE(4) === POSTGRES_REQUEST) return 'postgres'
  // The remaining protocols begin with a small length.
  if (!head.subarray(0, 4).includes(0)) return /^[A-Z]+ ?$/.test(text) ? undefined : 'unknown'
  if (head.length < KAFKA.headerBytes) return undefined
  if (head.readUInt32LE(8) === 0 && MONGODB_OPERATIONS.includes(head.readUInt16LE(12))) return 'mongodb'
  const size = head.readUInt32BE(0)
  const apiKey = head.readUInt16BE(4)
  const version = head.readUInt16BE(6)
  // PostgreSQL's startup message begins like Kafka's Metadata request, but has a name in place of the correlation id.
  if (apiKey === POSTGRES_VERSION && /^[a-z_]{4}/i.test(text.slice(8))) return 'postgres'
  const clientIdBytes = head.readInt16BE(12)
  const isKafka = head[0] === 0 && apiKey <= KAFKA.maxApiKey && version <= KAFKA.maxVersion
  return isKafka && clientIdBytes >= -1 && clientIdBytes < size ? 'kafka' : 'unknown'
}

/** Calls `use` once the protocol is known. The inspected bytes are put back, so that `use` can read them too. */
export function detectProtocol(socket: Socket, use: (protocol: DetectedProtocol) => void): void {
  let head = Buffer.alloc(0)
  const read = (chunk: Buffer): void => {
    head = Buffer.concat([head, chunk])
    const protocol = protocolOf(head)
    if (protocol === undefined) return
    socket.off('data', read).pause().unshift(head)
    use(protocol)
    socket.resume()
  }
  socket.on('data', read)
}
