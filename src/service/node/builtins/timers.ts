/** Timers of a service, in virtual time: `setTimeout`, `setInterval`, `setImmediate`, and `node:timers/promises`. */
import { promisify } from 'node:util'
import { msToUs } from '../../../base/time.ts'
import type { Timer } from '../../../env/env.ts'
import type { Incarnation } from '../incarnation.ts'
import { immediate, shortTimer } from '../pace.ts'

/** Node takes longer delays, and those below 1, as 1. */
const LONGEST_MS = 2 ** 31 - 1

type Callback = (...args: readonly unknown[]) => void

interface Signalled {
  readonly signal?: AbortSignal
  readonly ref?: boolean
}

export class Timeout {
  private readonly incarnation: Incarnation
  private readonly ms: number
  private readonly callback: () => void
  private readonly repeats: boolean
  private timer: Timer | undefined = undefined
  private release: (() => void) | undefined = undefined
  private isReferenced = true
  private isCleared = false

  constructor(incarnation: Incarnation, callback: () => void, ms: unknown, repeats: boolean) {
    this.incarnation = incarnation
    this.callback = incarnation.inContext(callback)
    const given = Number(ms)
    this.ms = given >= 1 && given <= LONGEST_MS ? Math.trunc(given) : 1
    this.repeats = repeats
    this.start()
  }

  private start(): void {
    const { incarnation } = this
    this.timer?.cancel()
    const isShort = this.ms === 1 && !this.repeats
    const polls = isShort ? incarnation.polls + 1 : 0
    this.timer = incarnation.env.timer(isShort ? shortTimer(polls) : msToUs(this.ms), () => this.fire(polls))
    if (this.isReferenced) this.release ??= incarnation.handles.hold()
  }

  private fire(polls: number): void {
    const { incarnation } = this
    const fired = this.timer
    incarnation.enter(this.callback, polls)
    // The callback may have refreshed or closed this timer.
    if (this.timer !== fired) return
    if (this.repeats) this.start()
    else this.stop()
  }

  ref(): this {
    this.isReferenced = true
    if (this.timer !== undefined) this.release ??= this.incarnation.handles.hold()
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

  /** Starts a timer again that has fired, but not one that was cleared. */
  refresh(): this {
    if (!this.isCleared) this.start()
    return this
  }

  close(): this {
    this.isCleared = true
    this.stop()
    return this
  }

  private stop(): void {
    this.timer?.cancel()
    this.timer = undefined
    this.letGo()
  }

  private letGo(): void {
    this.release?.()
    this.release = undefined
  }
}

/** Some libraries keep timers as numbers. */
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

/** The functions that a service finds as globals, in `node:timers` and in `node:timers/promises`. */
export function timersOf(incarnation: Incarnation) {
  const numbers = new TimerNumbers()
  const start = (callback: () => void, ms: unknown, repeats: boolean): Timeout => {
    const timeout = new Timeout(incarnation, callback, ms, repeats)
    numbers.give(timeout)
    return timeout
  }
  const clear = (timer: unknown): void => {
    if (timer instanceof Timeout) timer.close()
    else if (timer !== undefined && timer !== null) numbers.find(timer)?.close()
  }
  const setTimeout = (callback: Callback, ms?: number, ...args: readonly unknown[]): Timeout =>
    start(() => callback(...args), ms, false)
  const setInterval = (callback: Callback, ms?: number, ...args: readonly unknown[]): Timeout =>
    start(() => callback(...args), ms, true)
  const setImmediate = (callback: Callback, ...args: readonly unknown[]): Immediate =>
    new Immediate(incarnation, () => callback(...args))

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
        reject(Object.assign(new Error('The operation was aborted'), { name: 'AbortError', code: 'ABORT_ERR' }))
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
    async *setInterval<T>(ms?: number, value?: T, given?: Signalled) {
      for (;;) yield await promises.setTimeout(ms, value, given)
    },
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

class Immediate {
  private readonly timer: Timer
  private release: (() => void) | undefined

  constructor(incarnation: Incarnation, callback: () => void) {
    this.release = incarnation.handles.hold()
    const polls = incarnation.polls + 1
    const bound = incarnation.inContext(callback)
    this.timer = incarnation.env.timer(immediate(polls), () => {
      incarnation.enter(bound, polls)
      this.unref()
    })
  }

  ref(): this {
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

  close(): void {
    this.timer.cancel()
    this.unref()
  }
}

/** `setTimeout` and its kin, in virtual time. */
export type Timers = ReturnType<typeof timersOf>['globals']
