/**
 * Back pressure for one connection of a real client. Kafka reads the next request of a connection only when the last
 * response has left (SocketServer mutes the channel), so a client that does not read cannot fill the broker's memory.
 * The simulated broker does the same, but its responses leave at once: they would pile up in the real socket.
 */
import type { Socket } from 'node:net'
import { ApiKey } from '../../kafka/protocol/api-keys.ts'
import { decodeRequest, isRequest } from '../../kafka/protocol/frame-bytes.ts'
import { isBadRequest } from '../../kafka/wire/gateway-connection.ts'

/**
 * Requests that may be in the simulated network or await their response, as many as Java's producer pipelines. With
 * only one, no fault could hit several requests in flight.
 */
const MAX_IN_FLIGHT = 5

/** The API key follows the four-byte length of a request. */
const API_KEY_AT = 4

export class RequestGate {
  private readonly socket: Socket
  private readonly pass: (requests: readonly Uint8Array[]) => void
  private readonly waiting: { readonly bytes: Uint8Array; readonly hasResponse: boolean }[] = []
  /** Requests that were passed on, and whose responses have not left this process. */
  private inFlight = 0

  /** `pass` hands requests to the cluster. It is never called from within `respond`. */
  constructor(socket: Socket, pass: (requests: readonly Uint8Array[]) => void) {
    this.socket = socket
    this.pass = pass
    socket.on('drain', () => this.advance())
  }

  add(requests: readonly Uint8Array[]): void {
    for (const bytes of requests) this.waiting.push({ bytes, hasResponse: hasResponse(bytes) })
    this.advance()
  }

  respond(bytes: Uint8Array): void {
    this.socket.write(bytes, () => {
      this.inFlight--
      this.advance()
    })
  }

  private advance(): void {
    const { socket, waiting } = this
    if (socket.destroyed) return
    let count = 0
    for (const { hasResponse: counts } of waiting) {
      if (counts && this.inFlight >= MAX_IN_FLIGHT) break
      if (counts) this.inFlight++
      count++
    }
    if (count > 0) this.pass(waiting.splice(0, count).map(({ bytes }) => bytes))
    // Responses of SASL do not pass this gate, but they fill the socket, too.
    if (waiting.length > 0 || socket.writableNeedDrain) socket.pause()
    else socket.resume()
  }
}

/** Every request gets a response, except Produce with acks=0. */
function hasResponse(request: Uint8Array): boolean {
  try {
    if (new DataView(request.buffer, request.byteOffset).getInt16(API_KEY_AT) !== ApiKey.Produce) return true
    const frame = decodeRequest(request)
    return !isRequest(frame, ApiKey.Produce) || frame.body.acks !== 0
  } catch (error) {
    // The gateway closes the connection when it gets these bytes.
    if (isBadRequest(error)) return true
    throw error
  }
}
