/**
 * Takes the HTTP calls of a real process, as the host that they are meant for or as its proxy. None is forwarded: the
 * simulation responds, as it does to a service for Node.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { masked } from '../../base/secrets.ts'
import type { OutsideAnswer } from '../runtime.ts'
import { type Caller, reset } from './relay.ts'

/** They describe one connection, or would differ between instances. */
const HOP_HEADERS = /^(?:host|connection|keep-alive|proxy-.*|upgrade|http2-settings|transfer-encoding)$/

export class Calls {
  private readonly caller: Caller
  private readonly nextId: () => number
  private readonly isRegistry: (url: URL) => boolean
  private readonly origins = new WeakMap<Socket, string>()
  private readonly waiting = new Map<number, (response: OutsideAnswer | undefined) => void>()
  /** It never listens. */
  private readonly server: Server

  constructor(caller: Caller, nextId: () => number, isRegistry: (url: URL) => boolean) {
    this.caller = caller
    this.nextId = nextId
    this.isRegistry = isRegistry
    // A paused process must not lose its idle connections.
    this.server = createServer({ keepAliveTimeout: 0, requestTimeout: 0 }, (request, response) => {
      const pieces: Buffer[] = []
      request.on('data', (piece: Buffer) => pieces.push(piece))
      request.on('end', () => {
        this.call(request, response, Buffer.concat(pieces)).catch((error: unknown) => caller.session.fail(error))
      })
    })
    this.server.on('connect', (request: IncomingMessage, socket: Socket, head: Buffer) =>
      this.tunnel(request.url!, socket, head),
    )
  }

  /** @param origin stands for this port in the URLs of calls */
  accept(socket: Socket, origin: string): void {
    this.origins.set(socket, origin)
    this.server.emit('connection', socket)
  }

  /** @param response undefined: the connection is reset instead */
  respond(id: number, response: OutsideAnswer | undefined): void {
    this.waiting.get(id)?.(response)
  }

  /** Some clients ask their proxy for a tunnel also for plain HTTP. */
  private tunnel(address: string, socket: Socket, head: Buffer): void {
    socket.on('error', () => {})
    if (/:\d?443$/.test(address)) {
      this.caller.tell(`The trial refused a call to https://${address}. Give the service that URL in a variable.`)
      return void socket.end('HTTP/1.1 502 Bad Gateway\r\nconnection: close\r\n\r\n')
    }
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
    socket.unshift(head)
    this.accept(socket, `http://${address.replace(/:80$/, '')}`)
  }

  private async call(request: IncomingMessage, response: ServerResponse, bytes: Buffer): Promise<void> {
    const { caller } = this
    const { socket, method = 'GET', url: target = '/' } = request
    const url = target.startsWith('/') ? this.origins.get(socket) + target : target
    if (!URL.canParse(url)) return void response.writeHead(400).end()
    const kept = Object.entries(request.headers).filter(([name]) => !HOP_HEADERS.test(name))
    const headers = masked(Object.fromEntries(kept.map(([name, value]) => [name, String(value)])))
    const call = { method, url, headers, bytes, body: bytes.toString() }
    const cut = (): void => reset(socket)
    const gate = this.isRegistry(new URL(url)) ? undefined : caller.session.callGate(caller.host, call, cut)
    await gate?.request()
    if (socket.destroyed) return
    const id = this.nextId()
    const responded = new Promise<OutsideAnswer | undefined>(resolve => this.waiting.set(id, resolve))
    response.on('close', () => {
      if (this.waiting.delete(id)) caller.enter({ kind: 'close', id })
    })
    caller.enter({ kind: 'call', id, method, url, headers, bytes: bytes.toString('base64') })
    const given = await responded
    this.waiting.delete(id)
    if (given === undefined) return cut()
    await gate?.response()
    const { status = 200, body = '{}' } = given
    const length = Buffer.byteLength(body)
    response.writeHead(status, { 'content-type': 'application/json', 'content-length': length, ...given.headers })
    response.end(body)
  }
}
