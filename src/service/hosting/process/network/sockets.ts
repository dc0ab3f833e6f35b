/** Opens and joins real TCP connections, which the harness uses to forward a process's traffic to another server. */
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { PassThrough } from 'node:stream'
import type { Address } from '../../runtime.ts'
import { reset } from '../relay.ts'

export async function connectTo(address: Address): Promise<Socket> {
  const socket = connect({ ...address, noDelay: true }).on('error', () => {})
  await once(socket, 'connect')
  return socket
}

/** Copies bytes in both directions. The client is reset if the server cannot be reached. */
export function joinSockets(client: Socket, connecting: Promise<Socket>): void {
  // A client may end its request and still wait for the response.
  client.allowHalfOpen = true
  // The client's bytes may already be flowing, and must be buffered until the server has accepted.
  const requests = client.pipe(new PassThrough())
  connecting.then(
    server => {
      if (client.destroyed) return void server.destroy()
      server.allowHalfOpen = true
      server.on('error', () => reset(client))
      client.on('close', () => {
        if (!client.readableEnded || !client.writableFinished) server.destroy()
      })
      requests.pipe(server).pipe(client)
    },
    () => reset(client),
  )
}
