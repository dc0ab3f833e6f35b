/** Raw requests to a server on loopback, typed by the name of their API. */
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { LOOPBACK } from '../../../src/backend/kafka/jvm/jvm-group.ts'
import { apiDescription, ApiKey, type ApiName, type KeyOf } from '../../../src/kafka/protocol/api-keys.ts'
import type { RequestOf, ResponseOf } from '../../../src/kafka/protocol/api-keys.ts'
import type { Draft } from '../../../src/kafka/protocol/codec.ts'
import { Connection, type Sockets } from '../../conformance/connection.ts'

const RESPONSE_MS = 60_000

export type Request<Api extends ApiName> = RequestOf<KeyOf<Api>>
export type Response<Api extends ApiName> = ResponseOf<KeyOf<Api>>

/** A server is down, has closed the connection, or is silent. */
export class NoResponse extends Error {}

/** Here a broker is named by its port. */
const SOCKETS: Sockets = {
  connect(port, events) {
    const socket = connect({ host: LOOPBACK, port, noDelay: true })
    // `close` follows every error.
    socket.on('error', () => {})
    socket.on('data', events.received).on('close', events.closed)
    return { write: bytes => void socket.write(bytes), close: () => void socket.destroy() }
  },
  async wait(ms, expected) {
    const timer = new AbortController()
    await Promise.race([sleep(ms, undefined, { signal: timer.signal }), expected?.done])
    timer.abort()
  },
}

/** One connection, with one request at a time. */
export class RawClient {
  private readonly connection: Connection

  constructor(port: number) {
    this.connection = new Connection(SOCKETS, port, 'scene')
  }

  /** @throws NoResponse */
  async ask<Api extends ApiName>(api: Api, body: Draft<Request<Api>>, version?: number): Promise<Response<Api>> {
    const apiKey = ApiKey[api]
    const request = { apiKey, apiVersion: version ?? apiDescription(apiKey).max, body: body as object }
    const { answer } = await this.connection.send(request, RESPONSE_MS)
    if (typeof answer === 'string') throw new NoResponse(`${api}: ${answer}`)
    return answer as Response<Api>
  }

  close(): void {
    this.connection.close()
  }
}
