/** Provides `net.Socket` to a service: a subclass of Node's real socket that uses a simulated connection. */
import * as net from 'node:net'
import type { Incarnation } from '../../incarnation.ts'
import { SimulatedSocket } from '../../thread.ts'
import { refuse } from '../refuse.ts'
import { withLinuxErrno } from '../system-error.ts'
import type { Timeout, Timers } from '../../../../../simulator/api/node/timers.ts'
import { lookupFor } from './dns.ts'
import { TcpHandle } from './tcp-handle.ts'
import { validateNumber } from '../../../../../simulator/api/node/validate.ts'

/** The value is fixed, because the defaults of Node 20 and 22 differ, which would change how writes are split. */
const HIGH_WATER_MARK = 2 ** 16

type Done = (error?: Error | null) => void

interface Piece {
  readonly chunk: string | Uint8Array
  readonly encoding: BufferEncoding
}

/** These members of `net.Socket` are missing from its public type. */
interface Internals {
  new (options: object): net.Socket
  readonly prototype: {
    _handle: TcpHandle | null
    _writeGeneric(isMany: boolean, data: unknown, encoding: string, done: Done): void
    _destroy(error: Error | null, done: Done): void
    _undestroy(): void
  }
}

const RealSocket = net.Socket as unknown as Internals
/** Node finds the socket of a handle by this symbol. */
let owner: symbol | undefined

function ownerSymbol(): symbol {
  if (owner !== undefined) return owner
  const probe = { readStart: () => 0, close() {} }
  new RealSocket({ handle: probe, manualStart: true }).destroy()
  owner = Object.getOwnPropertySymbols(probe).find(({ description }) => description === 'owner_symbol')
  if (owner === undefined) throw new Error(`the simulation does not know the sockets of Node ${process.versions.node}`)
  return owner
}

export class ServiceSocket extends SimulatedSocket {
  declare private readonly incarnation: Incarnation
  declare private readonly timers: Timers
  declare private idle: Timeout | undefined

  constructor(incarnation: Incarnation, timers: Timers, given: unknown) {
    const options = typeof given === 'number' ? { fd: given } : { ...(given as object | undefined) }
    if (Reflect.get(options, 'fd') !== undefined) refuse(incarnation, 'a socket of a file descriptor')
    const { handle } = options as { readonly handle?: TcpHandle }
    super({ highWaterMark: HIGH_WATER_MARK, ...options } as unknown as net.SocketConstructorOpts)
    this.incarnation = incarnation
    this.timers = timers
    if (handle !== undefined) handle.owner = this
  }

  get _handle(): TcpHandle | null {
    return Reflect.get(RealSocket.prototype, '_handle', this) as TcpHandle | null
  }

  set _handle(handle: TcpHandle | null) {
    Reflect.set(RealSocket.prototype, '_handle', handle, this)
  }

  /** Node resets a destroyed socket only when it creates the next handle itself, and that handle would be real. */
  private reset(): void {
    Object.assign(this, { _handle: null, _peername: null, _sockname: null })
    RealSocket.prototype._undestroy.call(this)
  }

  private newHandle(): TcpHandle {
    const handle = new TcpHandle(this.incarnation)
    this.own(handle)
    return handle
  }

  /** Makes the handle deliver incoming data to this socket. */
  own(handle: TcpHandle): void {
    Reflect.set(handle, ownerSymbol(), this)
    handle.owner = this
  }

  override connect(...given: readonly unknown[]): this {
    this.incarnation.requireAlive()
    const normalized = (
      net as unknown as { _normalizeArgs(given: readonly unknown[]): [object, unknown] }
    )._normalizeArgs(Array.isArray(given[0]) ? (given[0] as unknown[]) : given)
    // Without a `lookup` function Node would use real DNS. Some clients set the option to undefined.
    normalized[0] = { ...normalized[0], lookup: Reflect.get(normalized[0], 'lookup') ?? lookupFor(this.incarnation) }
    if (this.destroyed) this.reset()
    this._handle ??= this.newHandle()
    return super.connect(normalized as never)
  }

  /** Node calls this method for both `_write` and `_writev`. */
  _writeGeneric(isMany: boolean, data: unknown, encoding: BufferEncoding, done: Done): void {
    const handle = this._handle
    if (this.connecting || handle === null)
      return RealSocket.prototype._writeGeneric.call(this, isMany, data, encoding, done)
    this._unrefTimer()
    const bytes = isMany
      ? Buffer.concat((data as readonly Piece[]).map(({ chunk, encoding: of }) => bytesOf(chunk, of)))
      : bytesOf(data as string | Uint8Array, encoding)
    handle.write(bytes, done)
  }

  override destroy(error?: Error, ...rest: readonly []): this {
    return super.destroy(withLinuxErrno(error), ...rest)
  }

  override _destroy(error: Error | null, done: Done): void {
    this.idle?.close()
    super._destroy(error, done)
  }

  /** Emits `timeout` after `ms` of virtual time without traffic. Zero turns the timeout off. */
  override setTimeout(ms: number, listener?: () => void): this {
    if (this.destroyed) return this
    Object.assign(this, { timeout: ms })
    validateNumber(ms, 'msecs', 0, Number.MAX_VALUE)
    this.idle?.close()
    this.idle = undefined
    if (ms > 0) {
      this.idle = this.timers.setTimeout(() => void this.emit('timeout'), ms).unref()
      if (listener !== undefined) this.once('timeout', listener)
    } else if (listener !== undefined) this.removeListener('timeout', listener)
    return this
  }

  _unrefTimer(): void {
    this.idle?.refresh()
  }

  override resetAndDestroy(): this {
    this._handle?.link.reset()
    return this.destroy()
  }
}

const bytesOf = (data: string | Uint8Array, encoding: BufferEncoding): Uint8Array =>
  typeof data === 'string' ? Buffer.from(data, encoding) : data
