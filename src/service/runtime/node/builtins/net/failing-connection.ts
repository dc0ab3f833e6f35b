/**
 * Wraps a service's connection to a broker or database, so that a fault can delay or drop single messages. Observers
 * (taps) see a request before it gets here, so a report shows a delayed request with the line that sent it. Delayed
 * messages are lost when the process ends.
 */
import type { Micros } from '../../../../../base/time.ts'
import type { Env } from '../../../../../sim-api/env.ts'
import type { CloseReason, Connection, Frame } from '../../../../../sim-api/network.ts'
import type { MessageGate } from '../../../runtime.ts'

/** While one message is delayed, later messages in the same direction queue up behind it. */
interface Direction {
  held: (() => void)[] | undefined
}

export class FailingConnection implements Connection {
  onOpen: Connection['onOpen'] = undefined
  onFrame: Connection['onFrame'] = undefined
  onClose: Connection['onClose'] = undefined
  private readonly env: Env
  private readonly inner: Connection
  private readonly gate: Partial<MessageGate>
  private readonly requests: Direction = { held: undefined }
  private readonly responses: Direction = { held: undefined }
  /** The service has closed the connection, or has been told that it is closed. */
  private isClosed = false
  private isReset = false

  constructor(env: Env, inner: Connection, gate: Partial<MessageGate>) {
    this.env = env
    this.inner = inner
    this.gate = gate
    inner.onOpen = () => this.onOpen?.()
    inner.onFrame = frame => {
      gate.response?.(frame)
      this.pass(this.responses, () => this.onFrame?.(frame))
    }
    inner.onClose = reason => {
      if (this.responses.held === undefined) this.end(reason)
      else this.responses.held.push(() => this.end(reason))
    }
  }

  get id(): number {
    return this.inner.id
  }

  get peer(): string {
    return this.inner.peer
  }

  get isOpen(): boolean {
    return this.inner.isOpen || (!this.isClosed && (this.isReset || this.responses.held !== undefined))
  }

  send(frame: Frame): void {
    if (!this.inner.isOpen) return this.inner.send(frame)
    this.gate.request?.(frame)
    this.pass(this.requests, () => this.inner.send(frame))
  }

  keepAlive(idleUs: Micros): void {
    this.inner.keepAlive?.(idleUs)
  }

  close(): void {
    this.isClosed = true
    this.inner.close()
  }

  private pass(direction: Direction, deliver: () => void): void {
    const injected = this.env.injectedErrors?.take(['message'], '')
    if (injected?.error === 'dropped') return this.reset()
    if (injected !== undefined && direction.held === undefined) this.hold(direction, injected.delayUs ?? 0)
    if (direction.held === undefined) deliver()
    else direction.held.push(deliver)
  }

  private hold(direction: Direction, delayUs: Micros): void {
    const held = (direction.held = [] as (() => void)[])
    this.env.timer(delayUs, () => {
      direction.held = undefined
      for (const deliver of held) if (!this.isClosed && !this.isReset) deliver()
    })
  }

  private reset(): void {
    this.isReset = true
    this.inner.close()
    this.env.timer(0, () => this.end('reset'))
  }

  private end(reason: CloseReason): void {
    if (this.isClosed) return
    this.isClosed = true
    this.onClose?.(reason)
  }
}
