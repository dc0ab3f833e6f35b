/**
 * Wraps a user's connection to a broker or database, so that a fault can delay or drop single messages. Observers
 * (taps) see a request before it gets here, so a report shows a delayed request with the line that sent it. Delayed
 * messages are lost when the process ends.
 */
import type { Micros } from '../../src/base/time.ts'
import type { Env } from '../../src/simulator/api/env.ts'
import type { CloseReason, Connection, Frame } from '../../src/simulator/api/network.ts'
import type { InjectedError } from '../../src/simulator/api/injected-errors.ts'

/** Sees each message of one connection before a fault can refuse, delay or drop it. */
export interface MessageGate {
  readonly request: (frame: Frame) => void
  readonly response: (frame: Frame) => void
}

/** Calls back when a message that this error has delayed goes on. */
export function afterDelay(env: Env, { delayUs = 0, healed }: InjectedError, proceed: () => void): void {
  if (healed === undefined) env.timer(delayUs, proceed)
  else healed.onSettled(() => env.timer(0, proceed))
}

/** While one message is delayed, later messages in the same direction queue up behind it. */
interface Direction {
  held: (() => void)[] | undefined
  /** The held requests are on their way, so they arrive even if their sender gives up and closes the connection. */
  isUnderWay?: boolean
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
      if (this.isClosed) return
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
    if (this.isClosed && this.requests.isUnderWay) return false
    return this.inner.isOpen || (!this.isClosed && (this.isReset || this.responses.held !== undefined))
  }

  send(frame: Frame): void {
    if (!this.inner.isOpen) return this.inner.send(frame)
    if (this.isClosed) return
    this.gate.request?.(frame)
    this.pass(this.requests, () => this.inner.send(frame))
  }

  keepAlive(idleUs: Micros): void {
    this.inner.keepAlive?.(idleUs)
  }

  close(): void {
    this.isClosed = true
    if (this.requests.isUnderWay) this.requests.held!.push(() => this.inner.close())
    else this.inner.close()
  }

  private pass(direction: Direction, deliver: () => void): void {
    const injected = this.env.injectedErrors?.take(['message'], '')
    if (injected?.error === 'dropped') return this.reset()
    if (injected !== undefined && direction.held === undefined) this.hold(direction, injected)
    if (direction.held === undefined) deliver()
    else direction.held.push(deliver)
  }

  private hold(direction: Direction, injected: InjectedError): void {
    const held = (direction.held = [] as (() => void)[])
    const isUnderWay = (direction.isUnderWay = direction === this.requests && injected.healed !== undefined)
    afterDelay(this.env, injected, () => {
      direction.held = undefined
      direction.isUnderWay = false
      for (const deliver of held) if ((isUnderWay || !this.isClosed) && !this.isReset) deliver()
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
