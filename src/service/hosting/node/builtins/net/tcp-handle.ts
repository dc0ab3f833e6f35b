/**
 * Replaces the libuv TCP handle underneath a service's `net.Socket`, and sends its bytes through the simulated network.
 * The socket above it is Node's real code, so its events come in the same order as in production.
 */
import { executionAsyncId } from 'node:async_hooks'
import type { Socket } from 'node:net'
import { msToUs } from '../../../../../base/time.ts'
import type { CloseReason, Connection } from '../../../../../simulator/api/network.ts'
import type { Incarnation } from '../../incarnation.ts'
import { statusOf, systemError } from '../system-error.ts'
import { addressOf, nameOf } from './addresses.ts'
import { link, LinkEnd } from './link.ts'
import { ChunkPipe, openPipe, type Pipe, type PipeEnd } from './pipe.ts'
import { FailingCalls } from './failing-calls.ts'
import { connectOutside } from './outside.ts'
import type { Address } from '../../../runtime.ts'
import { slowPipe } from './slow-pipe.ts'

/** What Node passes to `connect` and `shutdown`. */
interface Request {
  oncomplete(status: number, handle?: TcpHandle, request?: Request, readable?: boolean, writable?: boolean): void
}

/** A `net.Socket` with the private method that restarts its idle timeout. */
interface ActiveSocket extends Socket {
  _unrefTimer(): void
}

type Done = (error?: Error | null) => void

/** For each reason, Node's error code while connecting, and its error code on an established connection. */
const CODES = {
  refused: ['ECONNREFUSED', 'ECONNRESET'],
  reset: ['ECONNREFUSED', 'ECONNRESET'],
  'timed-out': ['ETIMEDOUT', 'ETIMEDOUT'],
  'closed-by-peer': ['ECONNRESET', ''],
} as const satisfies Record<CloseReason, readonly [string, string]>

/** One read of libuv returns at most this many bytes. */
const MAX_READ_BYTES = 2 ** 16

/** A piece of incoming data, or undefined when the peer has half-closed the connection. */
type Arrived = Uint8Array | undefined

export class TcpHandle implements PipeEnd {
  reading = false
  bytesRead = 0
  bytesWritten = 0
  onread: unknown = undefined
  /** The socket that receives incoming data. A `TLSSocket` takes over when the connection is upgraded. */
  owner: ActiveSocket | undefined = undefined
  local: Address
  peer: Address | undefined = undefined
  readonly link = new LinkEnd()
  private readonly incarnation: Incarnation
  /** The callback of a write that waits for the peer to read. */
  private blocked: Done | undefined = undefined
  private pipe: Pipe | undefined = undefined
  private connecting: Request | undefined = undefined
  private release: (() => void) | undefined = undefined
  private greets: ((greeting: Uint8Array) => void) | undefined = undefined
  private isClosed = false
  private hasEnded = false
  /** Counts writes after the peer has gone. As with real TCP, the first is lost silently and later ones fail. */
  private writesAfterEnd = 0
  private readonly arrived: Arrived[] = []
  private readonly run: (code: () => void) => void

  constructor(incarnation: Incarnation) {
    this.incarnation = incarnation
    this.local = { host: incarnation.env.node, port: 0 }
    this.run = incarnation.inContext((code: () => void) => code())
  }

  /** Makes this handle the server's end of an accepted connection. */
  accept(connection: Connection, port: number): void {
    this.local = { host: this.incarnation.env.node, port }
    this.peer = { host: connection.peer, port: ephemeralPort(connection.id) }
    this.pipe = new ChunkPipe(connection, this, this.incarnation.surroundings.followAccepted?.(connection))
    link(this.incarnation, connection.id, this.link)
    this.ref()
  }

  connect(request: Request, address: string, port?: number): number {
    // A Unix socket has a path and no port. None exists in the simulation.
    if (port === undefined) return statusOf('ENOENT')
    const { incarnation } = this
    this.connecting = request
    this.peer = { host: address, port }
    this.ref()
    const name = nameOf(address)
    this.greets = incarnation.surroundings.connects?.(name, port)
    const target = incarnation.surroundings.route(name, port)
    const direct = (end: PipeEnd): Pipe =>
      target === undefined ? connectOutside(incarnation, { host: name, port }, end) : openPipe(incarnation, target, end)
    const delays = incarnation.surroundings.delaysOf?.(name, target)
    const open = (end: PipeEnd): Pipe =>
      delays ? slowPipe(incarnation, { delays, isOutside: target === undefined }, end, direct) : direct(end)
    const isLocal = target?.host === incarnation.env.node
    this.pipe = isLocal ? open(this) : new FailingCalls(incarnation, { host: name, port }, this, open)
    if (this.pipe.id !== undefined) link(incarnation, this.pipe.id, this.link)
    return 0
  }

  connect6(request: Request, address: string, port: number): number {
    return this.connect(request, address, port)
  }

  bind(_address: string, port: number): number {
    this.local = { ...this.local, port }
    return 0
  }

  bind6(address: string, port: number): number {
    return this.bind(address, port)
  }

  opened(): void {
    this.tell(false)
    this.complete(0)
  }

  received(bytes: Uint8Array): void {
    if (this.link.peer === undefined) return this.arrive(bytes)
    for (let at = 0; at < bytes.length; at += MAX_READ_BYTES) this.arrived.push(bytes.subarray(at, at + MAX_READ_BYTES))
    this.deliver()
  }

  finished(): void {
    this.hasEnded = true
    this.arrive(undefined)
  }

  ended(reason: CloseReason): void {
    if (this.isClosed) return
    if (reason === 'refused') this.tell(true)
    if (this.connecting !== undefined) return this.complete(statusOf(CODES[reason][0]))
    if (reason === 'closed-by-peer' && this.link.isReset) return this.ended('reset')
    if (reason === 'closed-by-peer') {
      this.unblock(systemError('EPIPE', 'write'))
      if (!this.hasEnded) this.finished()
      return
    }
    this.hasEnded = true
    this.enter(() => this.owner?.destroy(systemError(CODES[reason][1], 'read')))
  }

  readStart(): number {
    this.reading = true
    if (this.arrived.length > 0) this.incarnation.env.timer(0, () => this.deliver())
    return 0
  }

  readStop(): number {
    this.reading = false
    return 0
  }

  /** Half-closes the connection. Node emits `finish` when the request completes. */
  shutdown(request: Request): number {
    this.pipe?.finish()
    this.incarnation.later(() => request.oncomplete(0))
    return 0
  }

  write(bytes: Uint8Array, done: Done): void {
    if (this.incarnation.isOver) return
    if (this.bytesWritten === 0) this.greets?.(bytes)
    this.bytesWritten += bytes.length
    if (this.pipe?.isOpen === true) this.pipe.write(bytes)
    else if (++this.writesAfterEnd > 1) return done(systemError('EPIPE', 'write'))
    if (this.link.sends(bytes.length, () => this.unblock())) done()
    else this.blocked = done
  }

  private unblock(error?: Error): void {
    const done = this.blocked
    this.blocked = undefined
    if (done !== undefined && !this.incarnation.isOver) this.incarnation.later(() => this.run(() => done(error)))
  }

  close(done?: () => void): void {
    // After STARTTLS two sockets share this handle, and each waits for its callback.
    if (this.isClosed) return done && this.incarnation.later(done)
    this.isClosed = true
    this.connecting = undefined
    this.pipe?.close()
    if (this.blocked !== undefined) this.unblock(systemError('ECANCELED', 'write'))
    if (done !== undefined) this.incarnation.later(done)
    this.unref()
  }

  reset(done?: () => void): number {
    this.close(done)
    return 0
  }

  ref(): void {
    if (!this.isClosed) this.release ??= this.incarnation.handles.hold()
  }

  unref(): void {
    this.release?.()
    this.release = undefined
  }

  hasRef(): boolean {
    return this.release !== undefined
  }

  getsockname(out: object): number {
    Object.assign(out, { address: addressOf(this.local.host), family: 'IPv4', port: this.local.port })
    return 0
  }

  getpeername(out: object): number {
    const { peer } = this
    if (peer === undefined) return statusOf('ENOTCONN')
    Object.assign(out, { address: addressOf(peer.host), family: 'IPv4', port: peer.port })
    return 0
  }

  /** Node's async hooks need an id, and get that of the running code. */
  getAsyncId(): number {
    return executionAsyncId()
  }

  setNoDelay(): number {
    return 0
  }

  setKeepAlive(isOn: boolean, seconds: number): number {
    if (isOn && seconds > 0) this.pipe?.keepAlive?.(msToUs(seconds * 1_000))
    return 0
  }

  private tell(isRefused: boolean): void {
    const { peer } = this
    if (this.connecting !== undefined)
      this.incarnation.surroundings.connected?.(nameOf(peer!.host), peer!.port, isRefused)
  }

  private complete(status: number): void {
    const request = this.connecting
    this.connecting = undefined
    if (request !== undefined) this.enter(() => request.oncomplete(status, this, request, true, true))
  }

  private arrive(what: Arrived): void {
    this.arrived.push(what)
    this.deliver()
  }

  /** Delivers one piece per event, so that code that awaits a piece continues before the next arrives. */
  private deliver(): void {
    if (!this.reading || this.isClosed || this.arrived.length === 0) return
    const next = this.arrived.shift()
    this.enter(() => this.pass(next))
    if (this.arrived.length > 0) this.incarnation.env.timer(0, () => this.deliver())
  }

  /** Pushes data into the socket, as Node's `onStreamRead` does. */
  private pass(bytes: Arrived): void {
    const { owner } = this
    if (owner === undefined || owner.destroyed) return
    owner._unrefTimer()
    if (bytes === undefined) {
      owner.push(null)
      owner.read(0)
      return
    }
    this.bytesRead += bytes.length
    this.link.reads(bytes.length)
    if (!owner.push(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length))) this.reading = false
  }

  private enter(code: () => void): void {
    this.incarnation.enter(() => this.run(code))
  }
}

const FIRST_EPHEMERAL_PORT = 32_768
const EPHEMERAL_PORTS = 28_000

/** Gives each connection a client port that is derived from its id. */
const ephemeralPort = (id: number): number => FIRST_EPHEMERAL_PORT + (id % EPHEMERAL_PORTS)
