/** Makes Node's real `net.Server` and its subclasses listen on a port of the service's simulated machine. */
import { errorMonitor } from 'node:events'
import { Server as HttpServer } from 'node:http'
import * as net from 'node:net'
import type { Connection } from '../../../../../simulator/api/network.ts'
import type { Incarnation } from '../../incarnation.ts'
import { callable } from '../../../../../simulator/api/node/callable.ts'
import { refuse } from '../refuse.ts'
import { statusOf, withLinuxErrno } from '../system-error.ts'
import type { Timers } from '../../../../../simulator/api/node/timers.ts'
import { ServiceSocket } from './socket.ts'
import { TcpHandle } from './tcp-handle.ts'

const FIRST_FREE_PORT = 49_152
/** For each process, the ports in use and the next port to assign. */
const ports = new WeakMap<Incarnation, { readonly used: Set<number>; next: number }>()

/** Numbers the sockets in the order in which servers accepted them. */
const places = new WeakMap<object, number>()
let accepted = 0

export const inOrderOfAccept = (one: object, other: object): number => (places.get(one) ?? 0) - (places.get(other) ?? 0)

/** Replaces the libuv handle through which a server of Node listens. */
class ListenHandle {
  private readonly incarnation: Incarnation
  private port: number
  /** The address is only reported back to the program. Every server listens on all addresses of its machine. */
  private readonly address: string
  private readonly accept: (connection: Connection, port: number) => void
  private readonly isHttp: boolean
  private release: (() => void) | undefined = undefined
  private stop: (() => void) | undefined = undefined

  constructor(
    incarnation: Incarnation,
    port: number,
    address = '::',
    isHttp: boolean,
    accept: (connection: Connection, port: number) => void,
  ) {
    this.isHttp = isHttp
    this.incarnation = incarnation
    this.port = port
    this.address = address
    this.accept = accept
  }

  /** @returns 0, or the number of an error of the operating system */
  listen(): number {
    const { incarnation, accept } = this
    let known = ports.get(incarnation)
    if (known === undefined) ports.set(incarnation, (known = { used: new Set(), next: FIRST_FREE_PORT }))
    const { used } = known
    if (used.has(this.port)) return statusOf('EADDRINUSE')
    while (this.port === 0 || used.has(this.port)) this.port = known.next++
    const { port } = this
    used.add(port)
    const unlisten = incarnation.env.network.listen(port, connection => accept(connection, port))
    incarnation.surroundings.binds?.(port)
    const closed = this.isHttp ? incarnation.surroundings.listens?.(port) : undefined
    this.stop = () => {
      closed?.()
      unlisten()
      used.delete(port)
    }
    this.ref()
    return 0
  }

  getsockname(out: object): number {
    const { address, port } = this
    Object.assign(out, { address, family: net.isIPv4(address) ? 'IPv4' : 'IPv6', port })
    return 0
  }

  close(done?: () => void): void {
    this.stop?.()
    this.stop = undefined
    this.unref()
    if (done !== undefined) this.incarnation.later(done)
  }

  ref(): void {
    if (this.stop !== undefined) this.release ??= this.incarnation.handles.hold()
  }

  unref(): void {
    this.release?.()
    this.release = undefined
  }

  hasRef(): boolean {
    return this.release !== undefined
  }
}

interface ServerInternals extends net.Server {
  _handle: ListenHandle | null
  _connections: number
  _listen2(address: string | null, port: number, ...rest: readonly unknown[]): void
  readonly allowHalfOpen: boolean
  readonly pauseOnConnect: boolean
}

type AnyServer = new (...given: never[]) => net.Server

/** Makes a server class of Node listen inside the simulation. */
export function simulated<T extends AnyServer>(incarnation: Incarnation, timers: Timers, Base: T): T {
  const prototype = Base.prototype as ServerInternals
  const hosts = new WeakMap<object, string>()
  const methods = {
    listen(this: ServerInternals, ...given: readonly unknown[]): unknown {
      const [options, done] = (
        net as unknown as { _normalizeArgs(given: readonly unknown[]): [net.ListenOptions, unknown] }
      )._normalizeArgs(given)
      if (options.path !== undefined) refuse(incarnation, `the Unix socket ${options.path}`, 'listen on a port')
      // The host is left out, because Node would resolve it with real DNS.
      const { host, ...rest } = options
      if (host !== undefined) hosts.set(this, host === 'localhost' ? '127.0.0.1' : host)
      return prototype.listen.call(this, { ...rest, port: options.port ?? 0, exclusive: true }, done as () => void)
    },
    /** Node calls this method to create the listening handle, unless the server already has one. */
    _listen2(this: ServerInternals, address: string | null, port: number, ...rest: readonly unknown[]): void {
      this._handle = new ListenHandle(
        incarnation,
        port,
        hosts.get(this),
        this instanceof HttpServer,
        (connection, at) => accept(this, connection, at),
      )
      if (this.listenerCount(errorMonitor) === 0) (this as NodeJS.EventEmitter).on(errorMonitor, withLinuxErrno)
      prototype._listen2.call(this, address, port, ...rest)
    },
  }
  const accept = (server: ServerInternals, connection: Connection, port: number): void => {
    const handle = new TcpHandle(incarnation)
    handle.accept(connection, port)
    incarnation.enter(() => {
      if (server.maxConnections > 0 && server._connections >= server.maxConnections) {
        server.emit('drop')
        return handle.close()
      }
      const { allowHalfOpen, pauseOnConnect } = server
      const socket = new ServiceSocket(incarnation, timers, { handle, allowHalfOpen, pauseOnCreate: pauseOnConnect })
      places.set(socket, ++accepted)
      server._connections++
      Object.assign(socket, { server, _server: server })
      server.emit('connection', socket)
    })
  }
  class Simulated extends (Base as unknown as new (...given: unknown[]) => net.Server) {}
  Object.defineProperty(Simulated, 'name', { value: Base.name })
  Object.assign(Simulated.prototype, methods)
  return callable(Simulated as unknown as T)
}
