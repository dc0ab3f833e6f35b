/**
 * What Node has once for a whole thread, and services share with the harness: unhandled rejections, warnings, the time
 * zone, and the prototypes of the language.
 */
import { Socket } from 'node:net'
import { isUserPath } from '../../../../workloads/user/scripts/user-place.ts'
import type { Surroundings } from '../runtime.ts'
import { oldStyle } from './builtins/callable.ts'
import { Pristine } from './pristine.ts'
import { isCalledByService, prepareStacks, type StackReader } from './stacks.ts'

export interface Runner {
  readonly isOver: boolean
  readonly env: { now(): number }
  readonly surroundings: Pick<Surroundings, 'trial' | 'threw'>
  /** Its global object. */
  readonly scope: Record<PropertyKey, unknown> | undefined
  readonly signals: { emit(event: string, ...given: readonly unknown[]): boolean }
  enter(code: () => void): void
  fail(error: unknown): void
  failRejected(reason: unknown, promise: Promise<unknown>): void
}

/** Code or promise jobs of this process run now. The jobs run directly after the code that caused them. */
let running: Runner | undefined

export const runningProcess = (): Runner | undefined => running
export const noteRunning = (runner: Runner): void => void (running = runner)
export const noteDrained = (): void => void (running = undefined)

/** Errors of libraries that never passed through the user's code are theirs to handle. */
const noteThrown: StackReader = (title, frames) => {
  const threw = running?.surroundings.threw
  const frame = threw && frames.find(one => isUserPath(one.getFileName() ?? ''))
  if (frame !== undefined) threw!(title, { path: frame.getFileName()!, line: frame.getLineNumber() ?? 0 })
}

interface Process extends Runner {
  /** Undoes what the process has changed in the thread. */
  readonly cleanups: readonly (() => void)[]
}

const processes = new Set<Process>()
let pristine: Pristine | undefined

/** Before a process starts: removes what those that have ended left behind in the thread. */
export function enlist(process: Process, timeZone: string): void {
  if (pristine === undefined) {
    prepareStacks(() => running && noteThrown)
    pristine = new Pristine()
    catchWarnings()
    catchErrors()
    catchConnections()
    catchLoaders()
    catchBlobs()
  }
  catchRejections()
  for (const known of processes) {
    // Processes of an earlier trial may never have ended.
    if (!known.isOver && known.surroundings.trial === process.surroundings.trial) continue
    for (const cleanup of known.cleanups) cleanup()
    processes.delete(known)
  }
  // Processes that run may rely on their changes.
  if (processes.size === 0) pristine.restore()
  processes.add(process)
  setTimeZone(timeZone)
}

/** After a trial: neither the harness nor later trials see what its processes have changed in the thread. */
export function forgetProcesses(): void {
  running = undefined
  for (const { cleanups } of processes) for (const cleanup of cleanups) cleanup()
  processes.clear()
  pristine?.restore()
}

/** The process in which each unhandled rejection occurred. */
const owners = new WeakMap<object, Runner>()
let ownEmit: unknown

/**
 * Node reports rejections for the whole thread. A service's rejection ends that service only. A listener would not do:
 * test runners have their own, which would fail the test, and Jest removes all others before each test file.
 */
function catchRejections(): void {
  // Libraries such as signal-exit, which Jest uses, put back the function that they found when they were loaded.
  if (process.emit === ownEmit) return
  const emit = process.emit.bind(process) as (...given: readonly unknown[]) => boolean
  ownEmit = (event: string, ...given: readonly unknown[]): boolean => {
    const promise = given.at(-1) as Promise<unknown>
    if (event === 'unhandledRejection' && running !== undefined) {
      owners.set(promise, running)
      running.failRejected(given[0], promise)
      return true
    }
    const owner = event === 'rejectionHandled' ? owners.get(promise) : undefined
    if (owner === undefined) return emit(event, ...given)
    owner.enter(() => void owner.signals.emit('rejectionHandled', promise))
    return true
  }
  Reflect.set(process, 'emit', ownEmit)
}

/**
 * Streams of Node emit their events in callbacks of `process.nextTick`. An error in one ends the service and not the
 * harness, and a process that has ended gets no more of them.
 */
function catchErrors(): void {
  let nextTick = process.nextTick.bind(process) as (...given: readonly unknown[]) => void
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
}

/**
 * Whatever way a program finds to the real sockets of Node, it must not get out: a trial would depend on the network,
 * and do real things there.
 */
function catchConnections(): void {
  const prototype = Socket.prototype as { connect: (this: Socket, ...given: readonly unknown[]) => Socket }
  const { connect } = prototype
  prototype.connect = function (...given) {
    if (running === undefined || this instanceof SimulatedSocket) return Reflect.apply(connect, this, given)
    const error = Object.assign(new Error('the simulation offers no real sockets'), { code: 'ERR_NOT_SIMULATED' })
    return this.destroy(error)
  }
}

/**
 * In code that is not strict, `this` of a plain call is the global object of the harness, with the real `process`.
 * A service that asks it for modules or native code gets the answer of its own.
 */
function catchLoaders(): void {
  for (const name of ['getBuiltinModule', 'binding', '_linkedBinding', 'dlopen']) {
    const real = Reflect.get(process, name) as Function | undefined
    const caught = (...given: readonly unknown[]): unknown =>
      running !== undefined && isCalledByService(caught)
        ? Reflect.apply(Reflect.get(running.signals, name) as Function, running.signals, given)
        : Reflect.apply(real!, process, given)
    if (real !== undefined) Reflect.set(process, name, caught)
  }
}

/** Node 24 reads blobs piece by piece in real time, also for `fetch`. Services get them whole, at once. */
function catchBlobs(): void {
  const { stream } = Blob.prototype
  Blob.prototype.stream = function (this: Blob) {
    if (running === undefined) return stream.call(this)
    const pull = async (controller: { enqueue(bytes: Uint8Array): void; close(): void }): Promise<void> => {
      const bytes = new Uint8Array(await this.arrayBuffer())
      if (bytes.length > 0) controller.enqueue(bytes)
      controller.close()
    }
    return new ReadableStream({ pull }) as ReturnType<typeof stream>
  }
}

/** Sockets over connections of the simulation. */
export class SimulatedSocket extends oldStyle(Socket) {}

/** Node itself warns of what a service does, such as too many listeners. */
function catchWarnings(): void {
  const emitWarning = process.emitWarning.bind(process) as (...given: readonly unknown[]) => void
  process.emitWarning = (...given: readonly unknown[]) => {
    if (running === undefined || running.isOver) emitWarning(...given)
    else (running.signals as unknown as { emitWarning: typeof emitWarning }).emitWarning(...given)
  }
}

/** The time zone that this thread has set last. */
let zone: string | undefined

/**
 * Services run in the time zone of containers, unless they name one, and not in that of this machine. Threads of a
 * campaign share the variable, but each must set it: only then does its `Date` follow.
 */
function setTimeZone(timeZone: string): void {
  if (zone === timeZone && process.env['TZ'] === timeZone) return
  process.env['TZ'] = zone = timeZone
}
