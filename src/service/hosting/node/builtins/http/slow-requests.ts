/**
 * Enforces `headersTimeout` and `requestTimeout` of a service's HTTP server in virtual time, because Node's check reads
 * the real clock.
 */
import type { IncomingMessage, Server } from 'node:http'
import type { Socket } from 'node:net'
import { type Micros, msToUs } from '../../../../../base/time.ts'
import type { Env } from '../../../../../simulator/api/env.ts'
import type { Timeout, Timers } from '../../../../../simulator/api/node/timers.ts'

interface ParsedSocket extends Socket {
  /** The parser is null after a protocol upgrade. */
  readonly parser: { readonly incoming: IncomingMessage | null } | null
}

/** @param isActive whether a request on the socket has begun and is not complete */
export function limitSlowRequests(server: Server, env: Env, timers: Timers, isActive: (one: object) => boolean): void {
  const begun = new Map<ParsedSocket, Micros>()
  let interval: Timeout | undefined
  const check = (): void => {
    for (const [socket, since] of begun) {
      if (!socket.parser || !isActive(socket)) continue
      const hasHeaders = socket.parser.incoming?.complete === false
      const limits = [server.requestTimeout, hasHeaders ? 0 : server.headersTimeout]
      if (!limits.some(ms => ms > 0 && env.now() - since > msToUs(ms))) continue
      // The server's listener responds with 408.
      socket.emit('error', Object.assign(new Error('Request timeout'), { code: 'ERR_HTTP_REQUEST_TIMEOUT' }))
    }
  }
  server.on('connection', (socket: ParsedSocket) => {
    interval ??= timers.setInterval(check, Number(Reflect.get(server, 'connectionsCheckingInterval'))).unref()
    begun.set(socket, env.now())
    socket.prependListener('data', () => void (isActive(socket) || begun.set(socket, env.now())))
    socket.once('close', () => begun.delete(socket))
  })
  server.on('close', () => {
    interval?.close()
    interval = undefined
  })
}
