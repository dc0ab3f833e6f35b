/** ZooKeeper's client: one session over changing connections (ClientCnxn). */
import { invariant } from '../../../../base/assert.ts'
import { Future } from '../../../../base/task.ts'
import { msToUs, type Micros } from '../../../../base/time.ts'
import { ZOOKEEPER_CLIENT_PORT } from '../../../../config/zookeeper.ts'
import type { Env, Timer } from '../../../../simulator/api/env.ts'
import type { Connection } from '../../../../simulator/api/network.ts'
import { ZkKey } from '../../../protocol/zookeeper/keys.ts'
import {
  NOTHING,
  type Reply,
  sendRequest,
  type ZkFrame,
  type ZkResponses,
} from '../../../protocol/zookeeper/messages.ts'
import type { Code, Request, Response, Session, SessionOptions, SessionState, WatchEvent } from '../session.ts'
import { ClientWatches } from './client-watches.ts'
import { HostProvider } from './host-provider.ts'

interface Packet {
  readonly xid: number
  readonly request: Request | { readonly op: 'closeSession' }
  readonly response: Future<Response>
  readonly cause: number
}

/** Begins to connect. No callback of `options` is called before this function returns. */
export function openSession(env: Env, options: SessionOptions): Session {
  return new ClientSession(env, options)
}

class ClientSession implements Session {
  id = 0
  state: SessionState = 'connecting'
  private readonly env: Env
  private readonly options: SessionOptions
  private readonly hosts: HostProvider
  private readonly watches = new ClientWatches()
  /** Requests without a response. While the session is connected, all of them are sent. */
  private readonly packets: Packet[] = []
  private lastXid = 0
  /** The newest write that this session has seen. No server that is behind it takes the session. */
  private lastZxid = 0
  private timeoutUs: Micros
  private connection: Connection | undefined = undefined
  private server = ''
  private heardAt: Micros = 0
  private sentAt: Micros = 0
  private timer: Timer | undefined = undefined
  private closing: Future<void> | undefined = undefined

  constructor(env: Env, options: SessionOptions) {
    this.env = env
    this.options = options
    this.hosts = new HostProvider(env, options)
    this.timeoutUs = msToUs(options.sessionTimeoutMs)
    this.tryNextServer()
  }

  submit(request: Request): Future<Response> {
    if (this.hasEnded) return Future.completed({ code: 'SESSIONEXPIRED' })
    return this.closing === undefined ? this.enqueue(request) : Future.completed({ code: 'CONNECTIONLOSS' })
  }

  close(): Future<void> {
    if (this.closing !== undefined) return this.closing
    if (this.hasEnded) return Future.completed(undefined)
    this.closing = new Future()
    this.enqueue({ op: 'closeSession' })
    return this.closing
  }

  private get hasEnded(): boolean {
    return this.state === 'expired' || this.state === 'closed'
  }

  private enqueue(request: Packet['request']): Future<Response> {
    const packet: Packet = { xid: ++this.lastXid, request, response: new Future(), cause: this.env.cause }
    this.packets.push(packet)
    if (this.state === 'connected') this.send(this.connection!, packet)
    return packet.response
  }

  private send(connection: Connection, { xid, request }: Packet): void {
    this.sentAt = this.env.now()
    if (request.op === 'closeSession') sendRequest(connection, ZkKey.ZkCloseSession, NOTHING, xid)
    else if ('watch' in request) sendRequest(connection, ZkKey.ZkRead, request, xid)
    else sendRequest(connection, ZkKey.ZkWrite, request, xid)
  }

  private tryNextServer(): void {
    const { host, delayUs } = this.hosts.next()
    this.timer = this.env.timer(delayUs, () => this.connect(host))
  }

  private connect(host: string): void {
    const { env, options } = this
    const connection = env.network.connect(host, ZOOKEEPER_CLIENT_PORT)
    this.connection = connection
    this.server = host
    connection.onOpen = () => {
      const request = { sessionId: this.id, timeoutMs: options.sessionTimeoutMs, lastZxid: this.lastZxid }
      sendRequest(connection, ZkKey.ZkConnect, request)
    }
    connection.onFrame = frame => this.receive(connection, frame as ZkFrame)
    connection.onClose = () => this.disconnect()
    this.timer = env.timer(Math.ceil(this.timeoutUs / options.servers.length), () => this.disconnect())
  }

  private receive(connection: Connection, frame: ZkFrame): void {
    this.heardAt = this.env.now()
    if (frame.apiKey === ZkKey.ZkWatchEvent) this.deliver(frame.body)
    else if (!frame.isResponse || frame.apiKey === ZkKey.ZkPing) return
    else if (frame.apiKey === ZkKey.ZkConnect) this.onConnected(connection, frame.body)
    else if (frame.apiKey === ZkKey.ZkSetWatches) this.lastZxid = frame.body.zxid
    else this.complete(frame.correlationId, frame.body as Reply)
  }

  private onConnected(connection: Connection, { sessionId, timeoutMs }: ZkResponses['ZkConnect']): void {
    const { env } = this
    if (timeoutMs === 0) return this.end('expired')
    this.id = sessionId
    this.timeoutUs = msToUs(timeoutMs)
    this.state = 'connected'
    this.sentAt = env.now()
    this.hosts.onConnected()
    this.timer?.cancel()
    this.keepAlive()
    const cause = this.observe('connected')
    const watches = this.watches.toRequest(this.lastZxid)
    if (watches !== undefined) sendRequest(connection, ZkKey.ZkSetWatches, watches, ++this.lastXid)
    for (const packet of this.packets) {
      env.cause = packet.cause
      this.send(connection, packet)
    }
    env.cause = cause
    this.options.onState('connected')
  }

  /** Pings after a third of the session's timeout without a request, and gives the server up after two thirds. */
  private readonly keepAlive = (): void => {
    const now = this.env.now()
    const third = Math.ceil(this.timeoutUs / 3)
    if (now >= this.heardAt + 2 * third) return this.disconnect()
    if (now >= this.sentAt + third) {
      this.sentAt = now
      sendRequest(this.connection!, ZkKey.ZkPing, NOTHING)
    }
    this.timer = this.env.timer(Math.min(this.heardAt + 2 * third, this.sentAt + third) - now, this.keepAlive)
  }

  private deliver(event: WatchEvent): void {
    if (!this.watches.take(event)) return
    this.env.cause = this.env.observe({ kind: 'zk-watch-fired', type: event.type, path: event.path })
    this.options.onWatch(event)
  }

  private complete(xid: number, { zxid, response }: Reply): void {
    const packet = this.packets.shift()
    invariant(packet?.xid === xid, 'a ZooKeeper server responded out of order')
    const { request } = packet
    this.lastZxid = zxid
    if (request.op === 'closeSession') return this.end('closed')
    if ('watch' in request && request.watch) this.watches.add(request, response.code)
    packet.response.complete(response)
  }

  /** Every request without a response fails, also one that was never sent. */
  private disconnect(): void {
    if (this.closing !== undefined) return this.end('closed')
    const wasConnected = this.state === 'connected'
    this.state = 'connecting'
    this.dropConnection()
    if (wasConnected) this.env.cause = this.observe('disconnected')
    this.tryNextServer()
    this.failPackets('CONNECTIONLOSS')
    if (wasConnected) this.options.onState('connecting')
  }

  private end(state: 'expired' | 'closed'): void {
    this.state = state
    this.dropConnection()
    this.env.cause = this.observe(state)
    this.options.onState(state)
    this.failPackets(state === 'expired' ? 'SESSIONEXPIRED' : 'CONNECTIONLOSS')
    this.closing?.complete()
  }

  private dropConnection(): void {
    this.timer?.cancel()
    this.connection?.close()
    this.connection = undefined
  }

  private failPackets(code: Code): void {
    for (const { response } of this.packets.splice(0)) response.complete({ code })
  }

  private observe(state: 'connected' | 'disconnected' | 'expired' | 'closed'): number {
    return this.env.observe({ kind: 'zk-session-state', state, sessionId: this.id, server: this.server })
  }
}
