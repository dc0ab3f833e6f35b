/**
 * The network as a process sees it: listening ports, and connections that behave like TCP. Frames of a connection
 * arrive in order or not at all. There is no order between connections. After a connection was cut, frames that were
 * already sent may still arrive.
 */
import type { Micros } from '../../base/time.ts'

/** One request or response. `body` is a complete message of the negotiated version; never change it after sending. */
export interface Frame {
  readonly apiKey: number
  readonly apiVersion: number
  readonly isResponse: boolean
  readonly correlationId: number
  /** null in responses */
  readonly clientId: string | null
  readonly body: object
  /** Set by the network: increases with each frame that any process sends. It is not part of the message. */
  readonly sendOrder?: number
}

/** Selects frames by their hosts and their API, for a fault that holds up one of them. */
export interface MessageFilter {
  readonly from: readonly string[]
  readonly to: readonly string[]
  readonly apiKeys: readonly number[]
  readonly isResponse: boolean
  /** Only connections to this port; absent: all. */
  readonly port?: number
  /** Holds up such a frame on every connection, also on those that are opened later. */
  readonly isOnAllConnections?: true
}

/** `timed-out`: the operating system gave up, because the other end confirmed nothing. */
export type CloseReason = 'refused' | 'reset' | 'timed-out' | 'closed-by-peer'

/** `apiKey` of a frame that is a piece of another protocol, such as HTTP. Its body is a `Chunk`. */
export const CHUNK = 125

/**
 * Bytes as a process wrote them to its socket. The receiver may get them in other pieces than a real one would. No
 * bytes: the sender has ended its direction (TCP's FIN), and still reads.
 */
export interface Chunk {
  readonly bytes: Uint8Array
  /** What the bytes say, for the trace: `GET /health`. */
  readonly text?: string
}

export function chunkFrame(bytes: Uint8Array, text?: string): Frame {
  const body: Chunk = text === undefined ? { bytes } : { bytes, text }
  return { apiKey: CHUNK, apiVersion: 0, isResponse: false, correlationId: 0, clientId: null, body }
}

export interface Connection {
  readonly id: number
  /** Host name of the other end. */
  readonly peer: string
  readonly isOpen: boolean
  /** The owner must set the handlers within the same event in which the connection was created or accepted. */
  onOpen: (() => void) | undefined
  onFrame: ((frame: Frame) => void) | undefined
  /**
   * Called once when the peer closes, when the connection is reset, or when a connect is refused. Not called after the
   * owner's close().
   */
  onClose: ((reason: CloseReason) => void) | undefined
  /** `body` may be a draft: absent fields take the version's defaults, and everything is copied. No-op when closed. */
  send(frame: Frame): void
  /** Asks the operating system to probe the other end after this time without traffic, instead of after two hours. */
  keepAlive?(idleUs: Micros): void
  /** Tells monitors how far a server is with a request. Changes nothing in the run. */
  note?(stage: 'read' | 'completed', correlationId: number): void
  /** Closes this end. Frames that were already sent may or may not arrive. */
  close(): void
}

export interface Network {
  /**
   * Accepts connections on a port of this machine until the process dies, or until the returned function is called.
   */
  listen(port: number, accept: (connection: Connection) => void): () => void
  /**
   * Starts to connect. `onOpen` follows after a round trip, or `onClose('refused')` when no process listens.
   * While the path is blocked, neither is called.
   */
  connect(host: string, port: number): Connection
  /** Whether a machine has this name. */
  resolves(host: string): boolean
}
