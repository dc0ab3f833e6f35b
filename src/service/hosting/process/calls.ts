/**
 * Handles the outgoing HTTP calls of a real process, acting as the called host or as a proxy. The simulation or another
 * program of the definition responds. Only calls to the servers in `passThrough` leave the trial.
 */
import { createServer, type IncomingMessage, request as send, type Server, type ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import { LOOPBACK } from '../../../backend/served/broker-port.ts'
import type { Responses } from '../../definition/feeds/responses.ts'
import { parseAddress } from '../../definition/isolation.ts'
import { portOf, REGISTRY_URL } from '../registry/addresses.ts'
import { credentialsOfSession } from '../secrets/run-credentials.ts'
import type { Address, OutsideAnswer } from '../runtime.ts'
import { type Authority, NEEDS_HTTP2 } from './certificates.ts'
import { SECOND_LOOPBACK } from './network/bare-hosts.ts'
import { joinSockets } from './network/sockets.ts'
import { type Caller, reset } from './relay.ts'
import { type Call, maskedCall } from './secrets/masked-call.ts'

/** These headers are not recorded, because they describe one connection or would differ between instances. */
const HOP_HEADERS = /^(?:host|connection|keep-alive|proxy-.*|upgrade|http2-settings|transfer-encoding)$/

/** So much of a forwarded response is searched for credentials. */
const MAX_LOGIN_BYTES = 16_384

export const NO_HTTP2 =
  'the service has tried a call with HTTP/2, as gRPC does. ' +
  'A trial only responds to HTTP/1.1, so that call fails and is not checked'

export interface Hosts {
  readonly authority: Authority
  readonly responses: Responses
  isRegistry(url: URL): boolean
  isPassedThrough(address: Address): boolean
  isProgram(host: string): boolean
  /** Connects to a program of the trial, or to a real server in `passThrough`. Other addresses give undefined. */
  connectToServer(address: Address): Promise<Socket> | undefined
}

export class Calls {
  private readonly caller: Caller
  private readonly nextId: () => number
  private readonly hosts: Hosts
  private readonly origins = new WeakMap<Socket, string>()
  private readonly waiting = new Map<number, (response: OutsideAnswer | undefined) => void>()
  /** This server only parses HTTP. It never listens, and gets its sockets from `accept`. */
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
    this.server.on('clientError', ({ code }: NodeJS.ErrnoException, socket: Socket) => {
      if (code === 'HPE_PAUSED_H2_UPGRADE') caller.tell(NO_HTTP2)
      if (socket.writable) socket.write('HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n')
      socket.destroy()
    })
    this.server.on('connect', (request: IncomingMessage, socket: Socket, head: Buffer) =>
      this.tunnel(request.url!, socket, head),
    )
  }

  /** @param origin replaces the local address of this socket in the URLs of calls */
  accept(socket: Socket, origin: string): void {
    this.origins.set(socket, origin)
    socket.once(NEEDS_HTTP2, () => this.caller.tell(NO_HTTP2))
    this.server.emit('connection', socket)
  }

  /** @param response if it is undefined, the connection is reset instead */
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

  /**
   * Masks a call for the recording, and finds its answer. Only the user's `responses` sees the unmasked call.
   * @returns no `answer` if the schema registry responds, whose state is in the simulation
   */
  private admit(sent: Call): { readonly call: Call; readonly answer?: OutsideAnswer } {
    const url = new URL(sent.url)
    const answer = this.hosts.responses.to(sent, url)
    const call = this.masked(sent)
    if (answer !== undefined) credentialsOfSession(this.caller.session).gets(sent, answer)
    if (answer !== undefined || !this.hosts.isRegistry(url)) return { call, answer: answer ?? {} }
    // The service reads its schemas and subjects back, so they stay as they are.
    return { call: { ...sent, url: REGISTRY_URL + url.pathname + url.search, headers: call.headers } }
  }

  private masked(sent: Call): Call {
    const { secrets, session } = this.caller
    return maskedCall(sent, secrets.masks, credentialsOfSession(session).ofLogins)
  }

  /** Forwards a call to a real server or another program. A call to a program is an injection point, too. */
  private async passOn(
    request: IncomingMessage,
    response: ServerResponse,
    sent: Call,
    address: Address,
  ): Promise<void> {
    const { caller, hosts } = this
    const { socket, method, headers } = request
    const cut = (): void => reset(socket)
    const call = hosts.isPassedThrough(address) ? undefined : this.masked(sent)
    const gate = call && caller.session.callGate(caller.host, { ...call, original: sent }, cut, address.host)
    await gate?.request()
    if (socket.destroyed) return
    const server = await hosts.connectToServer(address)!.catch(cut)
    if (server === undefined) return
    const { pathname, search } = new URL(sent.url)
    const forwarded = send({ method, headers, path: pathname + search, createConnection: () => server }, async got => {
      got.on('error', cut)
      if (got.statusCode! < 300) await gate?.response()
      if (socket.destroyed) return
      let start = Buffer.alloc(0)
      // The credentials are registered before the process gets them, so that it cannot print them earlier.
      got.on('data', (piece: Buffer) => {
        if (start.length >= MAX_LOGIN_BYTES) return
        start = Buffer.concat([start, piece])
        credentialsOfSession(caller.session).gets(sent, { headers: got.headers, body: start })
      })
      got.pipe(response.writeHead(got.statusCode!, got.headers))
    })
    forwarded.on('error', cut).end(sent.bytes)
    response.on('close', () => server.destroy())
  }

  private async call(request: IncomingMessage, response: ServerResponse, sent: Buffer): Promise<void> {
    const { caller } = this
    const { socket, method = 'GET' } = request
    const target = this.urlOf(request)
    if (!URL.canParse(target)) return void response.writeHead(400).end()
    const parsed = new URL(target)
    const kept = Object.entries(request.headers).filter(([name]) => !HOP_HEADERS.test(name))
    const headers = Object.fromEntries(kept.map(([name, value]) => [name, String(value)]))
    const asSent = { method, url: target, headers, bytes: sent, body: sent.toString() }
    credentialsOfSession(caller.session).calls(asSent)
    const address = { host: parsed.hostname, port: portOf(parsed) }
    if (this.hosts.isPassedThrough(address) || this.hosts.isProgram(address.host))
      return this.passOn(request, response, asSent, address)
    const { call, answer } = this.admit(asSent)
    const cut = (): void => reset(socket)
    const gate = this.hosts.isRegistry(parsed)
      ? undefined
      : caller.session.callGate(caller.host, { ...call, original: asSent }, cut)
    await gate?.request()
    if (socket.destroyed) return
    const id = this.nextId()
    const responded = new Promise<OutsideAnswer | undefined>(resolve => this.waiting.set(id, resolve))
    response.on('close', () => {
      if (this.waiting.delete(id)) caller.enter({ kind: 'close', id })
    })
    caller.enter({
      kind: 'call',
      id,
      method,
      url: call.url,
      headers: call.headers,
      bytes: call.bytes.toString('base64'),
      hasListedTokens: true,
      ...(answer && { status: answer.status ?? 200 }),
    })
    const simulated = await responded
    this.waiting.delete(id)
    if (simulated === undefined) return cut()
    const { isRefused = false } = simulated
    const given = isRefused ? simulated : (answer ?? simulated)
    if (!isRefused) await gate?.response()
    const { status = 200, body = '{}' } = given
    const length = Buffer.byteLength(body)
    response.writeHead(status, { 'content-type': 'application/json', 'content-length': length, ...given.headers })
    response.end(body)
  }
}
