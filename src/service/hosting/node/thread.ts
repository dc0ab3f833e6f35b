/**
 * Separates simulated services from the harness, which runs in the same thread. It tracks which simulated process is
 * running, and routes thread-wide things to that process: unhandled rejections, `nextTick` errors and warnings. It also
 * gives each process its time zone and locale, blocks real sockets, and restores built-in prototypes between trials.
 */
import { Socket } from 'node:net'
import { isUserPath } from '../../../../workloads/user/scripts/user-place.ts'
import { changeUntilReturn, onThreadReturn, setUntilReturn } from '../../../base/runtime/borrowed-thread.ts'
import { catchRejections, type RejectionHandler } from '../../../base/runtime/rejections.ts'
import type { Surroundings } from '../runtime.ts'
import { oldStyle } from '../../../simulator/api/node/callable.ts'
import { followProcessLocales } from '../../../simulator/api/node/locale.ts'
import { type TimeZone, ZONE_SOURCES } from '../../../simulator/api/node/time-zone.ts'
import { Pristine } from './pristine.ts'
import {
  catchingPackage,
  isCalledByService,
  giveStackSettings,
  prepareStacks,
  type StackOwner,
  type StackReader,
} from './stacks.ts'

export interface Runner extends StackOwner {
  readonly isOver: boolean
  readonly locale: string
  readonly timeZone: TimeZone
  readonly env: { peekNow(): number }
  readonly surroundings: Pick<Surroundings, 'trial' | 'threw'>
  /** The global object of the process. */
  readonly scope: Record<PropertyKey, unknown> | undefined
  readonly signals: { emit(event: string, ...given: readonly unknown[]): boolean }
  enter(code: () => void): void
  fail(error: unknown): void
  failRejected(reason: unknown, promise: Promise<unknown>): void
}

/** The process whose code or promise jobs are running. Promise jobs run directly after the code that queued them. */
let running: Runner | undefined

export const runningProcess = (): Runner | undefined => running
export const noteRunning = (runner: Runner): void => void (running = runner)
export const noteDrained = (): void => void (running = undefined)

/** Reports an error whose stack includes the user's code. Other errors are internal to libraries. */
const noteThrown: StackReader = (title, frames) => {
  const threw = running?.surroundings.threw
  const frame = threw && frames.find(one => isUserPath(one.getFileName() ?? ''))
  if (frame !== undefined)
    threw!(title, { path: frame.getFileName()!, line: frame.getLineNumber() ?? 0 }, catchingPackage(frames))
}

interface Process extends Runner {
  /** Undoes what the process has changed in the thread. */
  readonly cleanups: readonly (() => void)[]
}

const processes = new Set<Process>()
/** From the first process of a trial to its end. A test may change the prototypes between two trials. */
let pristine: Pristine | undefined
let isThreadPrepared = false
let stackFormatter: unknown

/** Other code may have replaced or wrapped the formatter since the last trial, as Babel does when it compiles a config. */
function takeOverStacks(): void {
  if (stackFormatter !== undefined && Error.prepareStackTrace === stackFormatter) return
  changeUntilReturn(Error, 'prepareStackTrace', () => prepareStacks(runningProcess, noteThrown))
  stackFormatter = Error.prepareStackTrace
}

function prepareThread(): void {
  isThreadPrepared = true
  followProcessLocales(() => running?.locale)
  ZONE_SOURCES.process = () => running?.timeZone
  catchWarnings()
  catchErrors()
  catchConnections()
  catchLoaders()
  catchBlobs()
  onThreadReturn(() => {
    forgetProcesses()
    isThreadPrepared = false
  })
}

/** Registers a process that is about to start, and cleans up after the processes that have ended. */
export function enlist(process: Process): void {
  if (!isThreadPrepared) prepareThread()
  catchRejections(REJECTIONS)
  for (const known of processes) {
    // Processes of an earlier trial may never have ended.
    if (!known.isOver && known.surroundings.trial === process.surroundings.trial) continue
    for (const cleanup of known.cleanups) cleanup()
    processes.delete(known)
  }
  // Prototypes are restored only when no process is alive, because a live process may rely on its changes.
  if (processes.size === 0) {
    pristine?.restore()
    takeOverStacks()
  }
  pristine ??= new Pristine()
  if (processes.size === 0) giveStackSettings(runningProcess)
  processes.add(process)
}

/** Undoes the changes that a trial's processes made in the thread, so the harness and later trials do not see them. */
export function forgetProcesses(): void {
  running = undefined
  for (const { cleanups } of processes) for (const cleanup of cleanups) cleanup()
  processes.clear()
  pristine?.restore()
  pristine = undefined
}

/** The process in which each unhandled rejection occurred. */
const owners = new WeakMap<object, Runner>()

/** A service's rejection ends that service only. */
const REJECTIONS: RejectionHandler = {
  unhandled(error, promise) {
    if (running === undefined) return false
    owners.set(promise, running)
    running.failRejected(error, promise)
    return true
  },
  handled(promise) {
    const owner = owners.get(promise)
    owner?.enter(() => void owner.signals.emit('rejectionHandled', promise))
    return owner !== undefined
  },
}

/**
 * Guards the real `process.nextTick`, in which Node's streams emit their events. An error in such a callback ends the
 * service instead of the harness, and the callbacks of a process that has ended are dropped.
 */
function catchErrors(): void {
  let nextTick = process.nextTick as (...given: readonly unknown[]) => void
  const guarded = (code: (...given: readonly unknown[]) => void, ...given: readonly unknown[]): void => {
    const runner = running
    if (runner === undefined) return nextTick(code, ...given)
    nextTick(() => {
      if (runner.isOver) return
      try {
        code(...given)
      } catch (error) {
        runner.fail(error)
      }
    })
  }
  // Test runners put their own function in place for a while, and then put back what they found.
  Object.defineProperty(process, 'nextTick', {
    configurable: true,
    enumerable: true,
    get: () => guarded,
    set(value: typeof nextTick) {
      if (value !== guarded) nextTick = value
    },
  })
  onThreadReturn(() => Object.defineProperty(process, 'nextTick', { value: nextTick, writable: true }))
}

/**
 * Blocks real connections while a service runs, however it got hold of Node's real sockets. Otherwise a trial would
 * depend on the network, and have real side effects there.
 */
function catchConnections(): void {
  const prototype = Socket.prototype as { connect: (this: Socket, ...given: readonly unknown[]) => Socket }
  const { connect } = prototype
  setUntilReturn(prototype, 'connect', function (this: Socket, ...given: readonly unknown[]) {
    if (running === undefined || this instanceof SimulatedSocket) return Reflect.apply(connect, this, given)
    const error = Object.assign(new Error('the simulation offers no real sockets'), { code: 'ERR_NOT_SIMULATED' })
    return this.destroy(error)
  })
}

/**
 * In non-strict code, `this` in a plain call is the harness's global object, which has the real `process`. If a service
 * asks that object for modules or native code, the call is redirected to its simulated `process`.
 */
function catchLoaders(): void {
  for (const name of ['getBuiltinModule', 'binding', '_linkedBinding', 'dlopen']) {
    const real = Reflect.get(process, name) as Function | undefined
    const caught = (...given: readonly unknown[]): unknown =>
      running !== undefined && isCalledByService(caught)
        ? Reflect.apply(Reflect.get(running.signals, name) as Function, running.signals, given)
        : Reflect.apply(real!, process, given)
    if (real !== undefined) setUntilReturn(process, name, caught)
  }
}

/** Node 24 reads blobs piece by piece in real time, also for `fetch`. Services get them whole, at once. */
function catchBlobs(): void {
  const { stream } = Blob.prototype
  setUntilReturn(Blob.prototype, 'stream', function (this: Blob) {
    if (running === undefined) return stream.call(this)
    const pull = async (controller: { enqueue(bytes: Uint8Array): void; close(): void }): Promise<void> => {
      const bytes = new Uint8Array(await this.arrayBuffer())
      if (bytes.length > 0) controller.enqueue(bytes)
      controller.close()
    }
    return new ReadableStream({ pull }) as ReturnType<typeof stream>
  })
}

/** The base class of simulated sockets, which `catchConnections` lets through. */
export class SimulatedSocket extends oldStyle(Socket) {}

/** Routes the warnings that Node raises about a service, such as too many listeners, to that service. */
function catchWarnings(): void {
  const emitWarning = process.emitWarning.bind(process) as (...given: readonly unknown[]) => void
  setUntilReturn(process, 'emitWarning', (...given: readonly unknown[]) => {
    if (running === undefined || running.isOver) emitWarning(...given)
    else (running.signals as unknown as { emitWarning: typeof emitWarning }).emitWarning(...given)
  })
}
