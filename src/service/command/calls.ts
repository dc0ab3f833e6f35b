/**
 * Takes the HTTP calls of a real process, as the host that they are meant for or as its proxy. None leaves the trial:
 * the simulation responds, as it does to a service for Node, or another program of the definition.
 */
import { createServer, type IncomingMessage, request as send, type Server, type ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import { LOOPBACK } from '../../backend/served/broker-port.ts'
import { masked } from '../../base/secrets.ts'
import type { OutsideAnswer } from '../runtime.ts'
import type { Authority } from './certificates.ts'
import { type Caller, reset } from './relay.ts'

/** They describe one connection, or would differ between instances. */
const HOP_HEADERS = /^(?:host|connection|keep-alive|proxy-.*|upgrade|http2-settings|transfer-encoding)$/

export interface Hosts {
  readonly authority: Authority
  /** They are replaced by their names before a call is recorded. */
  readonly secrets: ReadonlyMap<string, string>
  isRegistry(url: URL): boolean
  /** The port of an instance, if a program of the trial has this name. */
  portOfProgram(name: string): number | undefined
}

export class Calls {
  private readonly caller: Caller
  private readonly nextId: () => number
  private readonly hosts: Hosts
  private readonly origins = new WeakMap<Socket, string>()
  private readonly waiting = new Map<number, (response: OutsideAnswer | undefined) => void>()
  /** It never listens. */
  private readonly server: Server

  constructor(caller: Caller, nextId: () => number, hosts: Hosts) {
    this.caller = caller
    this.nextId = nextId
    this.hosts = hosts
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

  private tunnel(address: string, socket: Socket, head: Buffer): void {
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
    socket.unshift(head)
    this.hosts.authority.unwrap(socket, address.replace(/:\d+$/, ''), plain => this.accept(plain, `http://${address}`))
    socket.resume()
  }

  private urlOf({ socket, url = '/', headers: { host = LOOPBACK } }: IncomingMessage): string {
    if (!url.startsWith('/')) return url
    const isForPort = host === LOOPBACK || host === `${LOOPBACK}:${socket.localPort}`
    return isForPort
      ? this.origins.get(socket) + url
      : `${socket instanceof TLSSocket ? 'https' : 'http'}://${host}${url}`
  }

  private withoutSecrets(text: string): string {
    return [...this.hosts.secrets].reduce(
      (rest, [name, value]) => rest.replaceAll(value, name).replaceAll(encodeURIComponent(value), name),
      text,
    )
  }

  private async call(request: IncomingMessage, response: ServerResponse, sent: Buffer): Promise<void> {
    const { caller } = this
    const { socket, method = 'GET' } = request
    const target = this.urlOf(request)
    if (!URL.canParse(target)) return void response.writeHead(400).end()
    const port = this.hosts.portOfProgram(new URL(target).hostname)
    if (port !== undefined) return forward(request, response, sent, new URL(target), port)
    const url = target.replace(/(?<=\/\/[^/]+)\/.*/, path => this.withoutSecrets(path))
    const bytes = Buffer.from(this.withoutSecrets(sent.toString('latin1')), 'latin1')
    const kept = Object.entries(request.headers).filter(([name]) => !HOP_HEADERS.test(name))
    const headers = masked(Object.fromEntries(kept.map(([name, value]) => [name, String(value)])))
    const call = { method, url, headers, bytes, body: bytes.toString() }
    const cut = (): void => reset(socket)
    const gate = this.hosts.isRegistry(new URL(url)) ? undefined : caller.session.callGate(caller.host, call, cut)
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

function forward(request: IncomingMessage, response: ServerResponse, body: Buffer, url: URL, port: number): void {
  const { method, headers, socket } = request
  const options = { host: LOOPBACK, port, method, headers, path: url.pathname + url.search, agent: false }
  const forwarded = send(options, got =>
    got.on('error', () => reset(socket)).pipe(response.writeHead(got.statusCode!, got.headers)),
  )
  forwarded.on('error', () => reset(socket)).end(body)
  response.on('close', () => forwarded.destroy())
}
