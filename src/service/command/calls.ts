/**
 * Takes the HTTP calls of a real process, as the host that they are meant for or as its proxy. None leaves the trial:
 * the simulation responds, as it does to a service for Node, or another program of the definition.
 */
import { createServer, type IncomingMessage, request as send, type Server, type ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import { LOOPBACK } from '../../backend/served/broker-port.ts'
import { masked } from '../../base/secrets.ts'
import { parseAddress } from '../isolation.ts'
import { portOf } from '../registry/addresses.ts'
import type { Address, OutsideAnswer } from '../runtime.ts'
import type { Authority } from './certificates.ts'
import { SECOND_LOOPBACK } from './network/bare-hosts.ts'
import { joinSockets } from './network/sockets.ts'
import { type Caller, reset } from './relay.ts'

/** They describe one connection, or would differ between instances. */
const HOP_HEADERS = /^(?:host|connection|keep-alive|proxy-.*|upgrade|http2-settings|transfer-encoding)$/

export interface Hosts {
  readonly authority: Authority
  /** They are replaced by their names before a call is recorded. */
  readonly secrets: ReadonlyMap<string, string>
  isRegistry(url: URL): boolean
  isPassedThrough(address: Address): boolean
  /** Connects to a program of the trial, or to a real server of `passThrough`. Undefined for other addresses. */
  connectToServer(address: Address): Promise<Socket> | undefined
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
    const target = parseAddress(address)
    if (target !== undefined && this.hosts.isPassedThrough(target))
      return joinSockets(socket, this.hosts.connectToServer(target)!)
    this.hosts.authority.unwrap(socket, address.replace(/:\d+$/, ''), plain => this.accept(plain, `http://${address}`))
    socket.resume()
  }

  private urlOf({ socket, url = '/', headers: { host = LOOPBACK } }: IncomingMessage): string {
    if (!url.startsWith('/')) return url
    const isForPort =
      host === LOOPBACK || [LOOPBACK, SECOND_LOOPBACK].some(one => host === `${one}:${socket.localPort}`)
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
    const parsed = new URL(target)
    const server = this.hosts.connectToServer({ host: parsed.hostname, port: portOf(parsed) })
    if (server !== undefined)
      return server.then(
        connected => forward(request, response, sent, parsed, connected),
        () => reset(socket),
      )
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

function forward(request: IncomingMessage, response: ServerResponse, body: Buffer, url: URL, server: Socket): void {
  const { method, headers, socket } = request
  const options = { method, headers, path: url.pathname + url.search, createConnection: () => server }
  const forwarded = send(options, got =>
    got.on('error', () => reset(socket)).pipe(response.writeHead(got.statusCode!, got.headers)),
  )
  forwarded.on('error', () => reset(socket)).end(body)
  response.on('close', () => server.destroy())
}
