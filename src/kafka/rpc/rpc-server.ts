/**
 * The server side of Kafka's request protocol: accepts connections on a port and passes on one request per connection
 * at a time. Like Kafka's SocketServer, it mutes a connection until the response is sent, so the requests of a
 * connection are handled in order.
 */
import { invariant } from '../../base/assert.ts'
import { msToUs } from '../../base/time.ts'
import type { Micros, Millis } from '../../base/time.ts'
import type { Env } from '../../simulator/api/env.ts'
import type { Connection, Frame } from '../../simulator/api/network.ts'
import type { ApiKey, ApiName, KeyOf, RequestOf, ResponseOf } from '../protocol/api-keys.ts'
import type { Draft } from '../protocol/codec.ts'

/** A request of one of the APIs named by `Api`. */
export interface RpcRequest<Api extends ApiName = ApiName> {
  readonly apiKey: KeyOf<Api>
  readonly apiVersion: number
  readonly clientId: string | null
  /** See `Frame`. */
  readonly sendOrder: number
  readonly body: RequestOf<KeyOf<Api>>
  readonly connectionId: number
  /** Host of the sender. */
  readonly peer: string
  readonly isConnected: boolean
  /**
   * Sends a draft body in the request's version, then reads the next request of this connection after `mutedForMs`
   * (KIP-219).
   */
  respond(body: Draft<ResponseOf<KeyOf<Api>>>, mutedForMs?: Millis): void
  /** For acks=0: sends no response, and reads the next request of this connection after `mutedForMs`. */
  noResponse(mutedForMs?: Millis): void
  /** Closes the connection without a response. */
  close(): void
}

/** A comparison of `apiKey` narrows this type to one API. */
export type AnyRequest = { [Api in ApiName]: RpcRequest<Api> }[ApiName]

/** A new connection; the server reads no request from it until `accept`. */
export interface ArrivingConnection {
  /** Host of the client. */
  readonly peer: string
  accept(): void
  close(): void
}

/** Decides whether and when to accept or close each new connection. */
export interface Acceptor {
  arrived(connection: ArrivingConnection): void
}

class ServerChannel implements ArrivingConnection {
  readonly connection: Connection
  private readonly env: Env
  private readonly handle: (request: AnyRequest) => void
  private readonly onDisconnect: (connectionId: number) => void
  /** Requests that have arrived, each with its `Env#cause`. */
  private readonly waiting: { readonly frame: Frame; readonly cause: number }[] = []
  /** True until the connection is accepted, and while a request is handled. */
  private busy = true
  private activeAt: Micros = 0
  connected = true

  constructor(
    env: Env,
    connection: Connection,
    handle: (request: AnyRequest) => void,
    onDisconnect: (connectionId: number) => void,
  ) {
    this.env = env
    this.connection = connection
    this.handle = handle
    this.onDisconnect = onDisconnect
    connection.onFrame = frame => {
      this.waiting.push({ frame, cause: env.cause })
      this.next()
    }
    connection.onClose = reason => {
      this.connected = false
      // After an orderly close the server still reads the requests that have arrived; a reset discards the socket's
      // buffer.
      if (reason !== 'closed-by-peer') this.waiting.length = 0
      onDisconnect(connection.id)
    }
  }

  get peer(): string {
    return this.connection.peer
  }

  accept(): void {
    this.unmute(0)
  }

  /** Follows Selector#maybeCloseOldestConnection. */
  closeWhenIdle(maxIdleUs: Micros): void {
    if (!this.connected) return
    const leftUs = this.busy ? maxIdleUs : this.activeAt + maxIdleUs - this.env.now()
    if (leftUs > 0) this.env.timer(leftUs, () => this.closeWhenIdle(maxIdleUs))
    else this.close()
  }

  private next(): void {
    if (this.busy) return
    const arrived = this.waiting.shift()
    if (arrived === undefined) return
    this.busy = true
    const { cause } = this.env
    this.env.cause = arrived.cause
    this.connection.note?.('read', arrived.frame.correlationId)
    this.handle(new ChannelRequest(this, arrived.frame) as AnyRequest)
    this.env.cause = cause
  }

  unmute(afterMs: Millis): void {
    if (afterMs > 0) {
      this.env.timer(msToUs(afterMs), () => this.unmute(0))
      return
    }
    this.busy = false
    this.activeAt = this.env.now()
    this.next()
  }

  close(): void {
    const wasConnected = this.connected
    this.connected = false
    this.waiting.length = 0
    this.connection.close()
    if (wasConnected) this.onDisconnect(this.connection.id)
  }
}

class ChannelRequest implements RpcRequest {
  readonly apiKey: ApiKey
  readonly apiVersion: number
  readonly clientId: string | null
  readonly sendOrder: number
  readonly body: RequestOf<ApiKey>
  private readonly correlationId: number
  private readonly channel: ServerChannel
  private isCompleted = false

  constructor(channel: ServerChannel, frame: Frame) {
    this.channel = channel
    this.apiKey = frame.apiKey as ApiKey
    this.apiVersion = frame.apiVersion
    this.clientId = frame.clientId
    this.correlationId = frame.correlationId
    this.sendOrder = frame.sendOrder ?? 0
    this.body = frame.body as RequestOf<ApiKey>
  }

  get connectionId(): number {
    return this.channel.connection.id
  }

  get peer(): string {
    return this.channel.peer
  }

  get isConnected(): boolean {
    return this.channel.connected
  }

  respond(body: object, mutedForMs: Millis = 0): void {
    this.markCompleted()
    if (this.channel.connected) {
      this.channel.connection.send({
        apiKey: this.apiKey,
        apiVersion: this.apiVersion,
        isResponse: true,
        correlationId: this.correlationId,
        clientId: null,
        body,
      })
    }
    this.channel.unmute(mutedForMs)
  }

  noResponse(mutedForMs: Millis = 0): void {
    this.markCompleted()
    this.channel.unmute(mutedForMs)
  }

  close(): void {
    this.markCompleted()
    this.channel.close()
  }

  private markCompleted(): void {
    invariant(!this.isCompleted, `request of API ${this.apiKey} got two responses`)
    this.isCompleted = true
    this.channel.connection.note?.('completed', this.correlationId)
  }
}

export class RpcServer {
  /**
   * `onDisconnect`: called once when either side has closed a connection, or it was lost. Without an acceptor,
   * every connection is accepted.
   */
  constructor(
    env: Env,
    port: number,
    handle: (request: AnyRequest) => void,
    o: {
      readonly onDisconnect?: (connectionId: number) => void
      readonly acceptor?: Acceptor
      readonly maxIdleMs?: Millis | undefined
    } = {},
  ) {
    env.network.listen(port, connection => {
      const channel = new ServerChannel(env, connection, handle, o.onDisconnect ?? (() => {}))
      if (o.maxIdleMs !== undefined) channel.closeWhenIdle(msToUs(o.maxIdleMs))
      if (o.acceptor === undefined) channel.accept()
      else o.acceptor.arrived(channel)
    })
  }
}
