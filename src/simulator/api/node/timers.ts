/**
 * Implements `setTimeout`, `setInterval`, `setImmediate` and `node:timers/promises` in virtual time for a simulated
 * process. pace.ts slows down loops of very short timers.
 */
import { promisify } from 'node:util'
import { type Micros, msToUs, US_PER_MS } from '../../../base/time.ts'
import type { Env, Timer } from '../env.ts'
import { type TimerChain, immediateDelay, isIdle, NO_CHAIN, shortDelay, TimerOrder } from './pace.ts'
import { validateFunction } from './validate.ts'

/** Node treats a longer delay, or a delay below 1 ms, as 1 ms. */
const LONGEST_MS = 2 ** 31 - 1
const LONGEST_SIGNAL_MS = 2 ** 32 - 1
/** The global function is replaced after this module has loaded. */
const REAL_TIMEOUT = AbortSignal.timeout.bind(AbortSignal)

type Callback = (this: unknown, ...args: readonly unknown[]) => void

interface Signalled {
  readonly signal?: AbortSignal
  readonly ref?: boolean
}

/** The process in which timers run: a service, or a client or the nemesis of a workload. */
export interface TimerOwner {
  readonly env: Pick<Env, 'now' | 'timer'>
  readonly chain: TimerChain
  /** A referenced timer holds a handle, until it calls the returned function. */
  readonly handles: { hold(): () => void }
  /** The timers that `noteTimer` has kept. A timer removes itself when it ends. */
  readonly userTimers?: { delete(timer: object): unknown }
  noteTimer?(timer: Timeout): void
  /** Binds a function to the current asynchronous context. */
  inContext(code: () => void): () => void
  /** Runs a callback as code of the process. */
  enter(code: () => void, chain: TimerChain): void
}

/** What the timers of one process share. */
interface TimerContext {
  readonly owner: TimerOwner
  readonly order: TimerOrder
}

export class Timeout {
  private readonly owner: TimerOwner
  private readonly order: TimerOrder
  /** The delay that the program asked for, before it is limited to the valid range. */
  private readonly ms: number
  private readonly callback: () => void
  private readonly repeats: boolean
  private timer: Timer | undefined = undefined
  private fires: (() => void) | undefined = undefined
  private release: (() => void) | undefined = undefined
  private isReferenced = true
  private isCleared = false

  constructor({ owner, order }: TimerContext, callback: (self: unknown) => void, ms: unknown, repeats: boolean) {
    this.owner = owner
    this.order = order
    this.callback = owner.inContext(() => callback(this))
    this.ms = Number(ms)
    this.repeats = repeats
    owner.noteTimer?.(this)
    this.start()
  }

  get delayUs(): Micros {
    return msToUs(this.validMs)
  }

  /** Is another value after each start, and undefined while the timer is not pending. */
  get turn(): unknown {
    return this.timer
  }

  private get validMs(): number {
    return this.ms >= 1 && this.ms <= LONGEST_MS ? Math.trunc(this.ms) : 1
  }

  private start(): void {
    const { owner, order, validMs: ms } = this
    this.cancel()
    const isShort = ms === 1 && !this.repeats
    const chain = isShort ? { timers: owner.chain.timers + 1, immediates: 0 } : NO_CHAIN
    const delay = isShort ? shortDelay(this.ms, chain) : msToUs(ms)
    const fires = (): void => void (this.fires === fires && this.fire(chain))
    this.fires = fires
    this.timer = owner.env.timer(delay, () => order.due(fires))
    if (isShort && delay > US_PER_MS && !isIdle(this.ms)) order.slows(fires)
    if (this.isReferenced) this.release ??= owner.handles.hold()
  }

  private fire(chain: TimerChain): void {
    const fired = this.timer
    if (!this.repeats) this.owner.userTimers?.delete(this)
    this.owner.enter(this.callback, chain)
    // The callback may have refreshed or closed this timer.
    if (this.timer !== fired) return
    if (this.repeats) this.start()
    else this.stop()
  }

  private cancel(): void {
    this.timer?.cancel()
    if (this.fires !== undefined) this.order.forget(this.fires)
    this.timer = this.fires = undefined
  }

  [Symbol.dispose](): void {
    this.close()
  }

  ref(): this {
    this.isReferenced = true
    if (this.timer !== undefined) this.release ??= this.owner.handles.hold()
    return this
  }

  unref(): this {
    this.isReferenced = false
    this.letGo()
    return this
  }

  hasRef(): boolean {
    return this.isReferenced
  }

  /** Restarts the timer, even if it has already fired, unless it was cleared. */
  refresh(): this {
    if (!this.isCleared) this.start()
    return this
  }

  close(): this {
    this.isCleared = true
    this.owner.userTimers?.delete(this)
    this.stop()
    return this
  }

  private stop(): void {
    this.cancel()
    this.letGo()
  }

  private letGo(): void {
    this.release?.()
    this.release = undefined
  }
}

/** Lets a timer be converted to a number and cleared by that number, as some libraries do. */
class TimerNumbers {
  private readonly used = new Map<number, Timeout>()
  private last = 0

  give(timeout: Timeout): void {
    const number = ++this.last
    const value = (): number => {
      this.used.set(number, timeout)
      return number
    }
    Object.defineProperty(timeout, Symbol.toPrimitive, { value })
  }

  find(number: unknown): Timeout | undefined {
    return this.used.get(Number(number))
  }
}

/** Creates the timer functions of one process, for its globals, `node:timers` and `node:timers/promises`. */
export function timersOf(owner: TimerOwner) {
  const numbers = new TimerNumbers()
  const context = { owner, order: new TimerOrder(owner.env) }
  const start = (callback: (self: unknown) => void, ms: unknown, repeats: boolean): Timeout => {
    const timeout = new Timeout(context, callback, ms, repeats)
    numbers.give(timeout)
    return timeout
  }
  const clear = (timer: unknown): void => {
    if (timer instanceof Timeout) timer.close()
    else if (timer !== undefined && timer !== null) numbers.find(timer)?.close()
  }
  const setTimeout = (callback: Callback, ms?: number, ...args: readonly unknown[]): Timeout =>
    start(called(callback, args), ms, false)
  const setInterval = (callback: Callback, ms?: number, ...args: readonly unknown[]): Timeout =>
    start(called(callback, args), ms, true)
  const setImmediate = (callback: Callback, ...args: readonly unknown[]): Immediate =>
    new Immediate(owner, called(callback, args))

  /** Resolves with `value`, or rejects when the signal aborts. */
  const wait = <T>(
    begin: (done: () => void) => { close(): unknown; unref(): unknown },
    value: T,
    given: Signalled = {},
  ) =>
    new Promise<T>((resolve, reject) => {
      const { signal, ref = true } = given
      const abort = (): void => {
        timer.close()
        reject(abortError(signal!))
      }
      const timer = begin(() => {
        signal?.removeEventListener('abort', abort)
        resolve(value)
      })
      if (!ref) timer.unref()
      if (signal?.aborted === true) abort()
      else signal?.addEventListener('abort', abort, { once: true })
    })
  const promises = {
    setTimeout: <T>(ms?: number, value?: T, given?: Signalled) => wait(done => setTimeout(done, ms), value, given),
    setImmediate: <T>(value?: T, given?: Signalled) => wait(done => setImmediate(done), value, given),
    setInterval: <T>(ms?: number, value?: T, given?: Signalled) => ticks(tick => setInterval(tick, ms), value, given),
    scheduler: {
      wait: (ms: number, given?: Signalled) => promises.setTimeout(ms, undefined, given),
      yield: () => promises.setImmediate(),
    },
  }
  Object.defineProperty(setTimeout, promisify.custom, { value: promises.setTimeout })
  Object.defineProperty(setImmediate, promisify.custom, { value: promises.setImmediate })
  return {
    globals: {
      setTimeout,
      setInterval,
      setImmediate,
      clearTimeout: clear,
      clearInterval: clear,
      clearImmediate: (immediate: unknown): void => void (immediate instanceof Immediate && immediate.close()),
    },
    promises,
  }
}

/** Validates a callback as Node does, and wraps it so that it gets its timer as `this`. */
function called(callback: Callback, args: readonly unknown[]): (self: unknown) => void {
  validateFunction(callback)
  return self => callback.call(self, ...args)
}

const abortError = ({ reason }: AbortSignal): Error =>
  Object.assign(new Error('The operation was aborted', { cause: reason }), { name: 'AbortError', code: 'ABORT_ERR' })

/** Implements the promise form of `setInterval`. Ticks that occur while the consumer is busy are queued. */
async function* ticks<T>(begin: (tick: () => void) => Timeout, value: T, { signal, ref = true }: Signalled = {}) {
  let missed = 0
  let wake = (): void => {}
  const timer = begin(() => (missed++, wake()))
  const abort = (): void => (timer.close(), wake())
  if (!ref) timer.unref()
  signal?.addEventListener('abort', abort, { once: true })
  try {
    while (signal?.aborted !== true) {
      if (missed === 0) await new Promise<void>(resolve => void (wake = resolve))
      for (; missed > 0; missed--) yield value
    }
    throw abortError(signal)
  } finally {
    timer.close()
    signal?.removeEventListener('abort', abort)
  }
}

export class Immediate {
  private readonly timer: Timer
  private readonly owner: TimerOwner
  private release: (() => void) | undefined
  private hasEnded = false

  constructor(owner: TimerOwner, callback: (self: unknown) => void) {
    this.owner = owner
    this.release = owner.handles.hold()
    const chain = { timers: owner.chain.timers, immediates: owner.chain.immediates + 1 }
    const bound = owner.inContext(() => callback(this))
    this.timer = owner.env.timer(immediateDelay(chain), () => {
      this.hasEnded = true
      owner.enter(bound, chain)
      this.unref()
    })
  }

  ref(): this {
    if (!this.hasEnded) this.release ??= this.owner.handles.hold()
    return this
  }

  unref(): this {
    this.release?.()
    this.release = undefined
    return this
  }

  hasRef(): boolean {
    return this.release !== undefined
  }

  [Symbol.dispose](): void {
    this.close()
  }

  close(): void {
    this.hasEnded = true
    this.timer.cancel()
    this.unref()
  }
}

export type Timers = ReturnType<typeof timersOf>['globals']

/** Implements `AbortSignal.timeout`. */
export function timeoutSignal(timers: Timers, ms: number): AbortSignal {
  // Node's function throws the error for an invalid delay.
  if (!Number.isInteger(ms) || ms < 0 || ms > LONGEST_SIGNAL_MS) return REAL_TIMEOUT(ms)
  const controller = new AbortController()
  const abort = (): void =>
    controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'))
  timers.setTimeout(abort, ms).unref()
  return controller.signal
}
