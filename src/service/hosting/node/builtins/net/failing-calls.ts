/**
 * Injects faults into a service's outgoing HTTP calls, as a proxy between the socket and its pipe. It works on bytes,
 * so it covers every HTTP client, and both external hosts and other programs of the trial. If a call must fail without
 * an effect, its last bytes never reach the server.
 */
import type { CloseReason } from '../../../../../simulator/api/network.ts'
import { RequestReader } from '../../../dependencies/http-requests.ts'
import type { Address, CallFate } from '../../../runtime.ts'
import type { Incarnation } from '../../incarnation.ts'
import { originOf, type OwnedEnd } from './outside.ts'
import type { Pipe, PipeEnd } from './pipe.ts'
import { refusalResponse } from '../../../dependencies/refusal-response.ts'

const RESPONDS_AFTER_US = 5_000

export class FailingCalls implements Pipe, PipeEnd {
  private readonly incarnation: Incarnation
  private readonly address: Address
  private readonly end: OwnedEnd
  private readonly inner: Pipe
  private readonly reader = new RequestReader()
  /** The fault of the call that is waiting for its response. */
  private fate: CallFate | undefined = undefined
  /** The events that are held back while a response is delayed. */
  private held: (() => void)[] | undefined = undefined
  /** The connection to the server is closed, but the client has not been told. */
  private isCut = false
  private isClosed = false

  /** @param address the host and port that the service asked for, before routing */
  constructor(incarnation: Incarnation, address: Address, end: OwnedEnd, open: (end: OwnedEnd) => Pipe) {
    this.incarnation = incarnation
    this.address = address
    this.end = end
    this.inner = open(this)
  }

  get owner(): object | undefined {
    return this.end.owner
  }

  get id(): number | undefined {
    return this.inner.id
  }

  get isOpen(): boolean {
    return this.isCut ? !this.isClosed : this.inner.isOpen
  }

  write(bytes: Uint8Array): void {
    if (this.isCut) return
    for (const { path, ...request } of this.reader.read(bytes)) {
      const url = originOf(this.address, this.end) + path
      this.fate ??= this.incarnation.surroundings.calls?.({ ...request, url, body: request.bytes.toString() })
    }
    const { fate } = this
    if (fate?.error === 'late' && this.held === undefined) this.hold(fate)
    if (fate === undefined || fate.error === 'late' || fate.error === 'reset-after') return this.inner.write(bytes)
    this.cut()
    if (fate.error !== 'no-response') this.incarnation.env.timer(RESPONDS_AFTER_US, () => this.refuse(fate))
  }

  finish(): void {
    if (!this.isCut) this.inner.finish()
  }

  close(): void {
    this.isClosed = true
    this.fate?.ended()
    this.inner.close()
  }

  keepAlive(idleUs: number): void {
    this.inner.keepAlive?.(idleUs)
  }

  opened(): void {
    this.end.opened()
  }

  received(bytes: Uint8Array): void {
    if (this.fate?.error !== 'reset-after' || this.isCut) return this.pass(() => this.end.received(bytes))
    this.cut()
    this.end.ended('reset')
  }

  finished(): void {
    this.pass(() => this.end.finished())
  }

  ended(reason: CloseReason): void {
    this.pass(() => this.end.ended(reason))
  }

  private pass(event: () => void): void {
    if (this.held !== undefined) this.held.push(event)
    else if (!this.isCut) event()
  }

  private cut(): void {
    this.isCut = true
    this.inner.close()
  }

  private hold(fate: CallFate): void {
    const held = (this.held = [] as (() => void)[])
    this.incarnation.env.timer(fate.delayUs ?? 0, () => {
      this.fate = this.held = undefined
      fate.ended()
      for (const event of held) if (!this.isClosed) event()
    })
  }

  private refuse({ response }: CallFate): void {
    if (this.isClosed) return
    if (response === undefined) return this.end.ended('reset')
    const { status, reason, headers, body } = refusalResponse(response)
    const head = [
      `HTTP/1.1 ${status} ${reason}`,
      ...Object.entries(headers).map(([name, value]) => `${name}: ${value}`),
      'connection: close',
    ]
    this.end.received(Buffer.from(`${head.join('\r\n')}\r\n\r\n${body}`))
    if (!this.isClosed) this.end.finished()
  }
}
