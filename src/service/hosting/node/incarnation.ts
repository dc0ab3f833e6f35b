/**
 * Models one incarnation of a simulated service: a process from its start until it exits or is killed. It runs the
 * service's callbacks, and handles exit, signals and uncaught errors as Node does. All replaced parts of Node reach the
 * simulation through it.
 */
import { AsyncResource } from 'node:async_hooks'
import { EventEmitter } from 'node:events'
import { inspect } from 'node:util'
import { CLEAN_EXIT } from '../../../base/exit-reason.ts'
import type { Micros } from '../../../base/time.ts'
import { DEFAULT_LOCALE } from '../../../simulator/api/node/locale.ts'
import { DEFAULT_TIME_ZONE, TimeZone } from '../../../simulator/api/node/time-zone.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { Handles } from './handles.ts'
import type { Mounts } from './mounts.ts'
import type { StackFormatter } from './stacks.ts'
import { NO_CHAIN } from '../../../simulator/api/node/pace.ts'
import type { Timeout } from '../../../simulator/api/node/timers.ts'
import { ProgramTimers } from './program-timers.ts'
import { lineOfTimer } from './user-lines.ts'
import { noteDrained, noteRunning, type Runner } from './thread.ts'
import type { CodeLine, Surroundings } from '../runtime.ts'

/** Signals that do nothing in a process without a listener. */
const IGNORED: ReadonlySet<string> = new Set(['SIGCHLD', 'SIGCONT', 'SIGURG', 'SIGWINCH'])

/** Node exits with this code when a top-level `await` can never settle. */
const UNSETTLED_AWAIT = 13

/** With this option, an `AsyncResource` needs no garbage collection hook. */
const MANUAL = { requireManualDestroy: true }

/** Unwinds the stack of code whose process has ended, because `process.exit` must not return. */
class ExitSignal extends Error {
  override readonly name = 'ExitSignal'
}

export class Incarnation implements Runner {
  readonly surroundings: Surroundings
  readonly env: Env
  readonly handles: Handles
  readonly mounts: Mounts
  readonly programTimers: ProgramTimers
  /** The service's `Error.prepareStackTrace`. */
  formatStack: StackFormatter | undefined = undefined
  /** The `process` of the service, with its listeners. */
  readonly signals = new EventEmitter({ captureRejections: false }).setMaxListeners(0)
  /** Whether callbacks keep their `AsyncLocalStorage` context. It is slow, so loading `async_hooks` turns it on. */
  keepsContext = false
  locale = DEFAULT_LOCALE
  timeZone = TimeZone.of(DEFAULT_TIME_ZONE)
  private hasEnded = false
  private isFailing = false
  /** The last error that the service did not catch. Its listener for such errors may exit later. */
  private lastUncaught: { readonly uncaught: unknown } | undefined = undefined
  /** The trial has asked the service to stop, so its exit counts as a shutdown, not a crash. */
  isStopping = false
  /** Releases the handle of a process that waits for calls of its entry. */
  stopWaiting: () => void = () => {}
  scope: Record<PropertyKey, unknown> | undefined = undefined
  /** These functions undo what the process has changed in the harness's thread. */
  readonly cleanups: (() => void)[] = []
  /** In a traced run, this maps each pending timer to the line of the user's code that set it. */
  readonly userTimers = new Map<object, CodeLine>()
  /** The program's modules are still being evaluated, and may be waiting in a top-level `await`. */
  isStarting = false
  /** The listeners of `exit` have been called. */
  isExiting = false
  /** See `process.setUncaughtExceptionCaptureCallback`. */
  capture: ((error: unknown) => void) | null = null
  /** Logs output that does not yet end in a newline. */
  flush: () => void = () => {}
  /** Backs `process.exitCode`. */
  exitCode: number | undefined = undefined
  /** Counts the short timers that led to the running code; see pace.ts. */
  chain = NO_CHAIN
  private draws = 0

  constructor(surroundings: Surroundings, mounts: Mounts) {
    this.mounts = mounts
    this.surroundings = surroundings
    this.env = surroundings.env
    this.programTimers = new ProgramTimers(surroundings)
    this.handles = new Handles(this.env, () => this.endIdle())
  }

  /** Nothing that a process does after its end may have an effect, even if promise jobs still run. */
  get isOver(): boolean {
    return this.hasEnded || !this.env.isAlive
  }

  /** Calls code of the service after some virtual time. Until then the process does not end by itself. */
  later(code: () => void, delay: Micros = 0): void {
    const bound = this.inContext(code)
    const release = this.handles.hold()
    this.env.timer(delay, () => {
      this.enter(bound)
      release()
    })
  }

  /** Tells the run of a timer, and keeps the line of the user's code that starts it for the trace. */
  noteTimer(timer: Timeout): void {
    this.programTimers.note(timer)
    const line = this.env.isTraced ? lineOfTimer() : undefined
    if (line !== undefined) this.userTimers.set(timer, line)
  }

  /** Binds a function to the current asynchronous context. */
  inContext<T extends (...args: never[]) => unknown>(code: T): T {
    if (!this.keepsContext) return code
    // `AsyncResource.bind` would be several times slower, because it also defines properties on the function.
    const resource = new AsyncResource('bound-anonymous-fn', MANUAL)
    return function (this: unknown, ...given: never[]) {
      return resource.runInAsyncScope(code as () => unknown, this, ...given)
    } as T
  }

  /** Throws if the process has ended, so that leftover promise jobs cannot cause side effects. */
  requireAlive(): void {
    if (this.isOver) throw new ExitSignal()
  }

  /**
   * Runs code of the service as a callback of the event loop.
   * @param chain the short timers that led to it, see `pace.ts`
   */
  enter(code: () => void, chain = NO_CHAIN): void {
    if (this.isOver) return
    this.chain = chain
    noteRunning(this)
    this.surroundings.touched(noteDrained)
    try {
      code()
    } catch (error) {
      this.fail(error)
    }
  }

  /** Virtual time is paused until Node has finished this work, see `Surroundings`. */
  hold<T>(work: Promise<T>): Promise<T> {
    return this.surroundings.hold(work).then(
      value => {
        noteRunning(this)
        return value
      },
      (error: unknown) => {
        noteRunning(this)
        throw error
      },
    )
  }

  /** Returns a 32-bit pseudo-random number that depends only on the trial's plan. */
  draw(): number {
    return this.env.draw('service', this.env.incarnation, ++this.draws)
  }

  /** Implements `process.exit`. */
  exit(code?: number | string | null, how?: string): never {
    if (code !== undefined && code !== null) this.exitCode = Number(code)
    if (!this.isOver && !this.isExiting) {
      this.isExiting = true
      this.signals.emit('exit', this.exitCode ?? 0)
    }
    this.end(`exit code ${this.exitCode ?? 0}`, how ?? `process.exit(${code ?? ''})`)
    throw new ExitSignal()
  }

  /** Ends the process without calling its `exit` listeners. */
  die(reason: string): never {
    this.end(reason)
    throw new ExitSignal()
  }

  /** Handles a promise rejection that the service did not handle. */
  failRejected(reason: unknown, promise: Promise<unknown>): void {
    this.lastUncaught = { uncaught: reason }
    if (this.signals.listenerCount('unhandledRejection') === 0) this.fail(asError(reason), 'unhandledRejection')
    else this.enter(() => void this.signals.emit('unhandledRejection', reason, promise))
  }

  /** Handles an error that the service did not catch. */
  fail(error: unknown, origin = 'uncaughtException'): void {
    if (this.isOver || error instanceof ExitSignal) return
    const { signals } = this
    this.lastUncaught = { uncaught: error }
    // An error thrown by the `uncaughtException` handler itself ends the process.
    if (!this.isFailing && !this.isExiting) {
      signals.emit('uncaughtExceptionMonitor', error, origin)
      const { capture } = this
      if (capture !== null || signals.listenerCount('uncaughtException') > 0) {
        this.isFailing = true
        this.enter(() => void (capture === null ? signals.emit('uncaughtException', error, origin) : capture(error)))
        this.isFailing = false
        return
      }
    }
    this.endFailed(error)
  }

  private endFailed(error: unknown): void {
    const { signals, surroundings } = this
    surroundings.wrote(`Uncaught ${error instanceof Error ? (error.stack ?? error.message) : inspect(error)}`)
    const text = error instanceof Error ? `${error.name}: ${error.message}` : inspect(error)
    this.exitCode = 1
    if (!this.isExiting) {
      this.isExiting = true
      this.enter(() => void signals.emit('exit', 1))
    }
    this.end(`exit code 1, ${text}`)
  }

  /** Sends a signal, as `kill` does. */
  kill(signal: string): void {
    if (signal === 'SIGKILL' || (this.signals.listenerCount(signal) === 0 && !IGNORED.has(signal)))
      this.end(`killed by ${signal}`)
    else this.enter(() => void this.signals.emit(signal, signal))
  }

  /** Emits `beforeExit` when no handle is left, and exits unless a listener adds one. */
  private endIdle(): void {
    if (this.isOver) return
    this.enter(() => void this.signals.emit('beforeExit', this.exitCode ?? 0))
    this.env.timer(0, () => {
      if (this.isOver || !this.handles.isIdle) return
      if (this.isStarting) {
        this.surroundings.wrote('Warning: Detected unsettled top-level await')
        this.exitCode ??= UNSETTLED_AWAIT
      }
      this.enter(() => this.exit(undefined, 'nothing left to do'))
    })
  }

  private end(reason: string, how = `the status '${reason}'`): void {
    if (this.isOver) return
    this.flush()
    this.hasEnded = true
    if (!this.isStopping) this.surroundings.crashed?.(this.lastUncaught ?? how, reason === CLEAN_EXIT)
    if (this.isStopping) this.surroundings.stopped?.(reason)
    else this.surroundings.ended?.(reason)
    this.env.halt(this.isStopping ? 'shutdown' : reason)
  }
}

/** Wraps a rejection reason that is not an error, as Node does. */
function asError(reason: unknown): unknown {
  if (typeof reason === 'object' && reason !== null && Object.hasOwn(reason, 'stack')) return reason
  const message =
    'This error originated either by throwing inside of an async function without a catch block, or by rejecting a ' +
    'promise which was not handled with .catch(). The promise rejected with the reason ' +
    `"${typeof reason === 'string' ? reason : inspect(reason)}".`
  return Object.assign(new Error(message), { name: 'UnhandledPromiseRejection', code: 'ERR_UNHANDLED_REJECTION' })
}
