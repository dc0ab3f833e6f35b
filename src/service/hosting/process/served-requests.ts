/** Carries the requests of a trial to the HTTP server of a real process, and records its responses. */
import type { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { decodeResponse, isCutOff, type ResponseMessage } from '../requests/http-messages.ts'
import type { InstanceNetwork } from './network/network.ts'
import type { Caller } from './relay.ts'
import { credentialsOfSession } from '../secrets/run-credentials.ts'
import { maskedCall } from './secrets/masked-call.ts'

/** This port number stands for the port in the variable PORT, which differs between instances and runs. */
export const OWN_PORT = 80
const PROBE_EVERY_MS = 100
/** These headers are not recorded, because they only describe how the body was transferred. */
const FRAMING = ['transfer-encoding', 'content-length', 'connection', 'keep-alive']
/** These headers stay readable, because they identify the resource, and a later request may need them. */
const OF_RESOURCE = ['location', 'content-location', 'etag']

export class ServedRequests {
  private readonly caller: Caller
  private readonly network: InstanceNetwork
  private readonly sockets = new Map<number, Promise<Socket | undefined>>()

  constructor(caller: Caller, network: InstanceNetwork) {
    this.caller = caller
    this.network = network
  }

  /** Tries to connect until the process listens, as the health check of a load balancer does. */
  async awaitListener(port: number, hasEnded: () => boolean): Promise<void> {
    for (; !hasEnded(); await sleep(PROBE_EVERY_MS)) {
      const socket = await this.connect(port)
      socket?.destroy()
      if (socket !== undefined) return this.caller.enter({ kind: 'listens', port })
    }
  }

  send(id: number, port: number, request: Uint8Array): void {
    // The bytes are copied, because the simulation may reuse its buffer.
    const bytes = Buffer.from(request)
    const connected = this.connect(port)
    this.sockets.set(id, connected)
    connected
      .then(socket => socket && this.exchange(socket, bytes))
      .then(response => {
        if (response !== undefined) this.caller.enter({ kind: 'data', id, bytes: this.recorded(response) })
        this.caller.enter({ kind: 'close', id })
        this.end(id)
      })
      .catch((error: unknown) => this.caller.session.fail(error))
  }

  end(id: number): void {
    void this.sockets.get(id)?.then(socket => socket?.destroy())
    this.sockets.delete(id)
  }

  private connect(port: number): Promise<Socket | undefined> {
    const { network } = this
    return network.connect(port === OWN_PORT ? network.own : port).then(
      socket => socket.on('error', () => {}),
      () => undefined,
    )
  }

  /** @returns undefined if the connection ends before the headers of the response are complete */
  private exchange(socket: Socket, request: Uint8Array): Promise<ResponseMessage | undefined> {
    const pieces: Buffer[] = []
    return new Promise(resolve => {
      socket.on('close', () => resolve(decodeResponse(pieces)))
      socket.on('data', (piece: Buffer) => {
        pieces.push(piece)
        const response = decodeResponse(pieces)
        if (response?.isComplete === true) resolve(response)
      })
      socket.resume().write(request)
    })
  }

  /** Returns the masked response in base64. A body that was cut off stays shorter than its `content-length`. */
  private recorded({ status, headers, body, isComplete }: ResponseMessage): string {
    const kept = Object.fromEntries(Object.entries(headers).filter(([name]) => !FRAMING.includes(name)))
    const sent = { method: '', url: '', headers: kept, bytes: Buffer.from(body), body }
    const { masks } = this.caller.secrets
    credentialsOfSession(this.caller.session).responds(sent)
    const { headers: masked, bytes } = maskedCall(sent, masks)
    const open = Object.fromEntries(
      OF_RESOURCE.flatMap(name => (name in kept ? [[name, masks.hide(kept[name]!)]] : [])),
    )
    const isCut = isCutOff({ isComplete, headers })
    const lines = Object.entries({ ...masked, ...open, 'content-length': bytes.length + Number(isCut) })
    const head = `HTTP/1.1 ${status} \r\n${lines.map(([name, value]) => `${name}: ${value}\r\n`).join('')}\r\n`
    return Buffer.concat([Buffer.from(head, 'latin1'), bytes]).toString('base64')
  }
}
