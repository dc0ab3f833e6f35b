/**
 * The boundary between users' `async` code and the synchronous simulation; the only place with promises. After each
 * event that touched this boundary, all promise jobs run before virtual time advances. The order of events is therefore
 * a pure function of the plan, as long as users' code awaits only the simulation.
 *
 * A real timer or socket resumes users' code while the simulation is paused. The simulation detects this when that
 * code calls it or returns, and ends the run with an error, because a second run of the plan would differ. Files may be
 * read, because modules are loaded from them: virtual time is paused until the file has been read.
 *
 * `process._tickCallback` drains all promise jobs when called from a macrotask (and only there). If it is missing, the
 * loop continues in a new macrotask instead. Awaiting null a few times would not drain a longer chain.
 */
import { Future } from '../../base/task.ts'
import { type Micros, US_PER_MS } from '../../base/time.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { Env } from '../api/env.ts'
import type { Kernel } from './kernel.ts'

/**
 * After this many promises have settled at one instant, each further promise takes BUSY_US. This models the processor
 * time of a loop that polls without waiting.
 */
const FREE_PROMISES = 1_000
const BUSY_US = 100 * US_PER_MS

/** Longest wait for files, in milliseconds. */
const MAX_FILE_TURNS = 5_000

// oxlint-disable-next-line no-restricted-globals
const macrotask = (code: () => void): unknown => setImmediate(code)
// oxlint-disable-next-line no-restricted-globals
const afterFiles = (code: () => void): unknown => setTimeout(code, 1)
/** True while the process reads a file. A read ends with a request to close the file, which has a type of its own. */
const readsFile = (): boolean => process.getActiveResourcesInfo().some(kind => /^(FSReq|CloseReq)/.test(kind))

function drainer(): (() => void) | undefined {
  const drain: unknown = Reflect.get(process, '_tickCallback')
  return typeof drain === 'function' ? () => void drain.call(process) : undefined
}

/** Work of Node in other threads. */
interface Held {
  /** Settles the promise of the waiting code; undefined: the work is not done. */
  deliver: (() => void) | undefined
}

export class AsyncEdge {
  /** Promises of the simulation that users' code waits for. */
  private waiting = 0
  /** Functions of users' code that have not ended. */
  private running = 0
  /** True when promise jobs may be waiting to run. */
  private isTouched = false
  /** Called after promise jobs have run. */
  private drained: (() => void) | undefined = undefined
  /** Time of the last settled promise, and the number of promises settled at that time. */
  private instant: Micros = -1
  private settledAtOnce = 0
  /** True between runs: users' code that runs now was resumed by something outside the simulation. */
  private isStill = false
  /** Number of consecutive waits for files, one millisecond each. */
  private fileTurns = 0
  /** Names the users' code that something outside the simulation has resumed. */
  private woken: string | undefined = undefined
  /** Work of Node that virtual time waits for, in the order of the calls of `hold`. */
  private readonly held: Held[] = []
  /** Functions that return true while a user's script has not ended and awaits nothing of the simulation. */
  private readonly idle = new Set<() => boolean>()
  private readonly kernel: Kernel

  constructor(kernel: Kernel) {
    this.kernel = kernel
  }

  get pending(): number {
    return this.waiting + this.running
  }

  /** Users' code is still running, but waits for nothing from the simulation. */
  get isStuck(): boolean {
    return this.running > 0 && this.waiting === 0
  }

  /** Virtual time is paused while a file is read and `isIdle` returns true. */
  watch(isIdle: () => boolean): void {
    this.idle.add(isIdle)
  }

  /**
   * Users' code has run outside of `wrap`, for example in a callback of a socket, and may have left promise jobs.
   * `drained` is called when they have run.
   */
  touched(drained?: () => void): void {
    this.isTouched = true
    if (drained === undefined) return
    this.drained = drained
    this.kernel.hasJobs = true
  }

  private noteDrained(): void {
    this.kernel.hasJobs = false
    this.drained?.()
  }

  /**
   * Virtual time is paused until Node has finished this work, whose result must not depend on time or randomness, such
   * as a hash. The results come in the order of the calls, each when the code that got the last one has run.
   */
  hold<T>(work: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const { kernel } = this
      const { cause } = kernel
      const held: Held = { deliver: undefined }
      this.held.push(held)
      const keep = (settle: () => void): void => {
        held.deliver = () => {
          kernel.cause = cause
          settle()
        }
      }
      work.then(
        value => keep(() => resolve(value)),
        (error: unknown) => keep(() => reject(error)),
      )
    })
  }

  /** Delivers the result of the earliest held work, if it is there. */
  private deliverHeld(): boolean {
    const deliver = this.held[0]?.deliver
    if (deliver === undefined) return false
    this.held.shift()
    deliver()
    this.isTouched = true
    return true
  }

  /** Converts a future into a promise, for code of the process that owns `env`. */
  toPromise<T>(future: Future<T>, env: Env): Promise<T> {
    this.waiting++
    if (this.isStill) this.woken ??= `the client on ${env.node}`
    const { kernel } = this
    let cause = -1
    const promise = new Promise<T>((resolve, reject) => {
      const settle = (): void => {
        cause = kernel.cause
        this.waiting--
        this.isTouched = true
        try {
          resolve(future.result())
        } catch (error) {
          reject(error)
        }
      }
      future.onSettled(() => {
        if (this.isSpinning()) env.timer(BUSY_US, settle)
        else settle()
      })
    })
    // Runs before users' code continues: what settled the promise causes what that code does next. It also handles a
    // rejection, because users' code need not await the promise, and an unhandled rejection must not end the harness.
    const restoreCause = (): void => {
      kernel.cause = cause
    }
    promise.then(restoreCause, restoreCause)
    return promise
  }

  /** Whether code polls in a loop without waiting. Such a loop must take time, or virtual time would never advance. */
  private isSpinning(): boolean {
    const { now } = this.kernel
    if (now !== this.instant) this.settledAtOnce = 0
    this.instant = now
    return ++this.settledAtOnce > FREE_PROMISES
  }

  /** Runs a function of users' code. The future gets the result of its promise, so that tasks can wait for it. */
  wrap<T>(code: () => Promise<T>): Future<T> {
    const future = new Future<T>()
    const { kernel } = this
    const { cause } = kernel
    const beginsStill = this.isStill
    this.running++
    this.isTouched = true
    const settle = (finish: () => void): void => {
      if (this.isStill && !beginsStill) this.woken ??= 'a client'
      this.running--
      this.isTouched = true
      finish()
    }
    Promise.resolve()
      .then(() => {
        kernel.cause = cause
        return code()
      })
      .then(
        value => settle(() => future.complete(value)),
        (error: unknown) => settle(() => future.fail(error)),
      )
    return future
  }

  private get waitsForFiles(): boolean {
    if (![...this.idle].some(isIdle => isIdle()) || !readsFile()) this.fileTurns = 0
    else if (++this.fileTurns <= MAX_FILE_TURNS) return true
    return false
  }

  /** The event loop, which drains promise jobs. Rejects with the error of a harness callback. */
  run(until: Micros, stop: () => boolean): Promise<void> {
    return new Promise((resolve, reject) => {
      const { kernel } = this
      const drain = drainer()
      /**
       * Runs events until the end of the run. Returns true if it stopped to wait for a macrotask, which calls `loop`
       * again.
       */
      const runOn = (): boolean => {
        kernel.runReady()
        for (;;) {
          let hasRun = false
          while (this.isTouched) {
            this.isTouched = false
            hasRun = true
            if (drain === undefined) {
              macrotask(loop)
              return true
            }
            drain()
            this.noteDrained()
            kernel.runReady()
          }
          if (this.deliverHeld()) continue
          if (this.held.length > 0 || (hasRun && this.waitsForFiles)) {
            this.isTouched = true
            afterFiles(loop)
            return true
          }
          if (stop() || !kernel.step(until)) return false
        }
      }
      const loop = (): void => {
        try {
          // All promise jobs have run since the last event, also without `drain`.
          this.noteDrained()
          if (this.woken !== undefined) throw wokenOutside(this.woken)
          this.isStill = false
          if (runOn()) return
          this.isStill = true
          resolve()
        } catch (error) {
          // No process runs any more.
          this.noteDrained()
          reject(error)
        }
      }
      macrotask(loop)
    })
  }
}

function wokenOutside(who: string): TrialError {
  return new TrialError(
    'input',
    `${who} was woken by something outside the simulation`,
    'await only timers and what the context gives: no sockets, child processes or threads',
  )
}
