/**
 * One TCP connection of a client outside: turns its bytes into requests of a simulated connection, and the responses
 * into bytes. The simulated connection begins with the first request, because its header names the client.
 */
import type { Connection, Frame } from '../../simulator/api/network.ts'
import { apiDescription, ApiKey } from '../protocol/api-keys.ts'
import { ErrorCode } from '../protocol/errors.ts'
import { decodeRequest, encodeFrame } from '../protocol/frame-bytes.ts'
import { DecodeError } from '../protocol/wire.ts'
import { type AddressOf, withAddresses } from './addresses.ts'
import { FrameSplitter } from './frame-splitter.ts'
import type { ConnectionTap } from './tap/tap.ts'
import { type UnsupportedVersion, unsupportedVersion } from './unsupported-version.ts'

/** The client's end. Absent in a replay: then no response is encoded. */
export interface ClientSocket {
  /** The simulated connection is open. */
  opened?(): void
  write(bytes: Uint8Array): void
  /** `reason`: why the connection ended, for people. */
  end(reason: string): void
}

/** What a connection needs of the simulation once it knows its client. */
export interface Inside {
  readonly connection: Connection
  readonly tap: ConnectionTap
}

export interface GatewayConnectionOptions {
  /** Connects the client with this client id to the broker. */
  readonly connect: (clientId: string | null) => Inside
  readonly addressOf: AddressOf
  /** In ZooKeeper mode brokers also serve versions that Kafka 4.0 removed. */
  readonly readsOldVersions?: boolean
  readonly socket: ClientSocket | undefined
  /** Called with each request before the tap sees it. */
  readonly onRequest?: ((frame: Frame) => void) | undefined
  /** Called before the connection is closed for such a request. */
  readonly onUnsupported?: ((request: UnsupportedVersion) => void) | undefined
}

export class GatewayConnection {
  private readonly options: GatewayConnectionOptions
  private readonly splitter = new FrameSplitter()
  private inside: Inside | undefined = undefined
  /** Requests that came before the simulated connection was open. */
  private early: Frame[] | undefined = []
  private isClosed = false

  constructor(options: GatewayConnectionOptions) {
    this.options = options
  }

  /** Connects before the first request, if the client's machine can be found without the client id. */
  open(clientId: string | null): void {
    this.inside ??= this.connect(clientId)
  }

  push(chunk: Uint8Array): void {
    if (this.isClosed) return
    try {
      for (const bytes of this.splitter.push(chunk)) this.request(bytes)
    } catch (error) {
      if (!isBadRequest(error)) throw error
      // Kafka closes the connection of a client that sends what is no request.
      this.end(error.message)
    }
  }

  /** The client has closed its end. */
  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    this.inside?.connection.close()
    this.inside?.tap.closed()
  }

  private end(reason: string): void {
    this.close()
    this.options.socket?.end(reason)
  }

  private request(bytes: Uint8Array): void {
    const header = new DataView(bytes.buffer, bytes.byteOffset)
    const apiKey = header.getInt16(4)
    const apiVersion = header.getInt16(6)
    const correlationId = header.getInt32(8)
    if (apiKey === ApiKey.ApiVersions && apiVersion > apiDescription(apiKey).max)
      return this.respond(unknownApiVersions(correlationId))
    const { readsOldVersions = false, onUnsupported } = this.options
    const unsupported = unsupportedVersion(apiKey, apiVersion, readsOldVersions)
    if (unsupported !== undefined) onUnsupported?.(unsupported)
    const frame = decodeRequest(bytes.slice(), readsOldVersions)
    this.inside ??= this.connect(frame.clientId)
    if (this.early === undefined) this.send(frame)
    else this.early.push(frame)
  }

  private connect(clientId: string | null): Inside {
    const inside = this.options.connect(clientId)
    const { connection, tap } = inside
    connection.onOpen = () => {
      const { early = [] } = this
      this.early = undefined
      for (const frame of early) this.send(frame)
      this.options.socket?.opened?.()
    }
    connection.onFrame = frame => this.respond(tap.response(frame))
    connection.onClose = reason => {
      this.isClosed = true
      tap.closed()
      this.options.socket?.end(reason)
    }
    return inside
  }

  private send(frame: Frame): void {
    const { tap, connection } = this.inside!
    this.options.onRequest?.(frame)
    connection.send(tap.request(frame))
    tap.sent()
  }

  private respond(frame: Frame): void {
    const { socket, addressOf } = this.options
    socket?.write(encodeFrame({ ...frame, body: withAddresses(frame.apiKey, frame.body, addressOf) }))
  }
}

/** Was the error thrown for bytes that are no request? All others are mistakes of this program. */
export const isBadRequest = (error: unknown): error is DecodeError | RangeError =>
  error instanceof DecodeError || error instanceof RangeError

/** An unknown version of ApiVersions is answered in version 0, with the versions that the client may use (KIP-511). */
function unknownApiVersions(correlationId: number): Frame {
  const { key: apiKey, min, max } = apiDescription(ApiKey.ApiVersions)
  const body = { errorCode: ErrorCode.UNSUPPORTED_VERSION, apiKeys: [{ apiKey, minVersion: min, maxVersion: max }] }
  return { apiKey, apiVersion: 0, isResponse: true, correlationId, clientId: null, body }
}
