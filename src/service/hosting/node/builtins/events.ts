/** Runs web events in virtual time for a service: `AbortSignal.timeout`, event timestamps and message channels. */
import { EventEmitter } from 'node:events'
import type { Incarnation } from '../incarnation.ts'
import { timeoutSignal, type Timers } from '../../../../simulator/api/node/timers.ts'
import { instancesOf } from '../../../../simulator/api/node/callable.ts'
import { guarded } from './process.ts'
import { validateFunction } from '../../../../simulator/api/node/validate.ts'

export function abortSignalOf(timers: Timers): typeof AbortSignal {
  const timeout = (ms: number): AbortSignal => timeoutSignal(timers, ms)
  return new Proxy(AbortSignal, {
    get: (target, name) => (name === 'timeout' ? timeout : (Reflect.get(target, name, target) as unknown)),
  })
}

/** Returns `Event` and `CustomEvent` classes whose `timeStamp` is in virtual time. */
export function eventsOf(now: () => number): Readonly<Record<'Event' | 'CustomEvent', unknown>> {
  const timed = <T extends typeof Event>(Base: T): T => {
    const Timed = class extends (Base as typeof Event) {
      readonly #at = now()

      override get timeStamp(): number {
        return this.#at
      }
    }
    Object.defineProperties(Timed, {
      name: { value: Base.name },
      // Events that Node itself creates must also pass `instanceof`.
      [Symbol.hasInstance]: instancesOf(Base),
    })
    return Timed as unknown as T
  }
  return { Event: timed(Event), CustomEvent: timed(CustomEvent as unknown as typeof Event) }
}

type Listener = (value: unknown) => void

/** One end of a `MessageChannel`, with the methods of an event target and of an emitter. */
class Port extends EventEmitter {
  peer: Port | undefined = undefined
  private readonly incarnation: Incarnation
  private readonly clone: typeof structuredClone
  private handler: Listener | null = null
  /** For each listener of `addEventListener`, the function that gives it an event. */
  private readonly wrappers = new Map<string, Map<object, Listener>>()
  private isStarted = false
  private readonly waiting: unknown[] = []

  constructor(incarnation: Incarnation, clone: typeof structuredClone) {
    super()
    this.clone = clone
    this.incarnation = incarnation
    this.on('newListener', name => {
      if (name === 'message') incarnation.later(() => this.start())
    })
  }

  set onmessage(handler: Listener | null) {
    this.handler = handler
    if (handler !== null) this.start()
  }

  get onmessage(): Listener | null {
    return this.handler
  }

  postMessage(value: unknown, transfer?: unknown): void {
    const { peer } = this
    const copy = this.clone(value, (Array.isArray(transfer) ? { transfer } : transfer) as { transfer?: [] })
    if (peer !== undefined) this.incarnation.later(() => peer.take(copy))
  }

  start(): void {
    this.isStarted = true
    for (const value of this.waiting.splice(0)) this.take(value)
  }

  take(data: unknown): void {
    if (!this.isStarted) return void this.waiting.push(data)
    this.handler?.({ type: 'message', data, target: this })
    this.emit('message', data)
  }

  /** Implements `receiveMessageOnPort` of `node:worker_threads`. */
  receive(): { readonly message: unknown } | undefined {
    return this.waiting.length === 0 ? undefined : { message: this.waiting.shift() }
  }

  close(): void {
    for (const port of [this, this.peer]) if (port !== undefined) this.incarnation.later(() => port.emit('close'))
    if (this.peer !== undefined) this.peer.peer = undefined
    this.peer = undefined
  }

  addEventListener(name: string, listener: Listener | { handleEvent: Listener }): void {
    const call = typeof listener === 'function' ? listener : listener.handleEvent.bind(listener)
    const wrappers = this.wrappers.get(name) ?? new Map<object, Listener>()
    if (wrappers.has(listener)) return
    const wrapper: Listener = data => call({ type: name, data, target: this })
    this.wrappers.set(name, wrappers.set(listener, wrapper))
    this.on(name, wrapper)
  }

  removeEventListener(name: string, listener: object): void {
    const wrapper = this.wrappers.get(name)?.get(listener)
    this.wrappers.get(name)?.delete(listener)
    if (wrapper !== undefined) this.off(name, wrapper)
  }

  ref(): this {
    return this
  }

  unref(): this {
    return this
  }
}

export function messagesOf(
  incarnation: Incarnation,
  clone: typeof structuredClone,
): Readonly<Record<'MessageChannel' | 'MessagePort' | 'BroadcastChannel', unknown>> {
  class MessageChannel {
    readonly port1 = new Port(incarnation, clone)
    readonly port2 = new Port(incarnation, clone)

    constructor() {
      this.port1.peer = this.port2
      this.port2.peer = this.port1
    }
  }
  /** Only code of this process can listen, because there are no threads. */
  class BroadcastChannel extends Port {
    readonly name: string

    constructor(name: string) {
      super(incarnation, clone)
      this.name = name
      const others = channels.get(name) ?? new Set()
      channels.set(name, others.add(this))
    }

    override postMessage(value: unknown): void {
      for (const other of channels.get(this.name)!)
        if (other !== this) incarnation.later(() => other.take(clone(value)))
    }

    override close(): void {
      channels.get(this.name)!.delete(this)
    }
  }
  const channels = new Map<string, Set<Port>>()
  return { MessageChannel, MessagePort: Port, BroadcastChannel }
}

export const queueMicrotaskOf = (incarnation: Incarnation) => (code: () => void) => {
  validateFunction(code)
  queueMicrotask(guarded(incarnation, code))
}
