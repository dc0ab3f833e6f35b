/**
 * One incarnation of a process: the `Env` for node code. When it dies, its tasks, timers, connections and listeners end
 * with it. An error that node code does not catch ends the process, but not the machine.
 */
import type { RandomCause } from '../../base/random.ts'
import { Future, type Task } from '../../base/task.ts'
import type { Micros, Millis } from '../../base/time.ts'
import { type Buggify, NO_BUGGIFY } from '../../config/buggify.ts'
import type { Defects } from '../../catalogue/defects.ts'
import type { Fixes } from '../../catalogue/known-issues/known-issues.ts'
import { type Disk, DiskError } from '../api/disk.ts'
import type { Env, Forcing, Timer } from '../api/env.ts'
import type { Observation } from '../api/observation.ts'
import { DigestKind } from './digest.ts'
import { type Kernel, KernelEvent, wholeDelay } from './kernel.ts'
import type { Deferrable, Machine } from './machine.ts'
import type { ProcessNetwork } from './network.ts'
import { RunningTask } from './running-task.ts'

class ProcessTimer extends KernelEvent implements Timer, Deferrable {
  private readonly process: SimProcess
  private readonly due: Micros
  private callback: (() => void) | undefined

  constructor(process: SimProcess, delay: Micros, callback: () => void) {
    super(process.kernel.cause)
    this.process = process
    this.callback = callback
    const { kernel, machine } = process
    this.due = machine.clock.now() + delay
    kernel.at(kernel.now + machine.clock.trueDelay(delay), this)
  }

  /** The kernel calls this at the time of the timer. While the process is paused, `perform` is deferred. */
  run(): void {
    const { process } = this
    if (!process.isAlive) return
    const { machine, kernel } = process
    // After a change of drift the timer may fire too early by the local clock. It then waits for the rest.
    if (machine.clock.hasDrifted) {
      const left = this.due - machine.clock.now()
      if (left > 0) {
        kernel.at(kernel.now + machine.clock.trueDelay(left), this)
        return
      }
    }
    if (machine.isDeferring) machine.defer(this)
    else this.perform()
  }

  /** Calls the callback of the timer. */
  perform(): void {
    const { process, callback } = this
    if (callback === undefined || !process.isAlive) return
    this.callback = undefined
    process.kernel.digest.event(DigestKind.Timer, process.kernel.now, process.machine.index)
    process.call(callback)
  }

  cancel(): void {
    this.callback = undefined
    this.process.kernel.cancel(this)
  }
}

const DEAD_TIMER: Timer = { cancel() {} }

/** A task that has already ended, for pause points without a delay. */
const NO_PAUSE = {
  next: () => ({ done: true, value: undefined }),
  [Symbol.iterator]() {
    return this
  },
} as unknown as Task<void>

export class SimProcess implements Env {
  readonly node: string
  readonly incarnation: number
  readonly network: ProcessNetwork
  readonly disk: Disk
  readonly disks: readonly Disk[]
  readonly defects: Defects
  readonly fixes: Fixes
  readonly newestRequests: Map<string, number>
  readonly buggify: Buggify
  readonly machine: Machine
  readonly kernel: Kernel
  isAlive = true

  constructor(machine: Machine, incarnation: number, network: (process: SimProcess) => ProcessNetwork) {
    this.machine = machine
    this.kernel = machine.kernel
    this.node = machine.host
    this.incarnation = incarnation
    this.disk = machine.disk
    this.disks = machine.disks
    this.defects = this.kernel.options.defects
    this.fixes = this.kernel.options.fixes
    this.newestRequests = this.kernel.newestRequests
    this.buggify = this.kernel.options.buggify ?? NO_BUGGIFY
    this.network = network(this)
  }

  now(): Micros {
    // The kernel counts clock reads and free pauses, to end code that loops without waiting.
    this.kernel.clockRead()
    return this.machine.clock.now()
  }

  peekNow(): Micros {
    return this.machine.clock.now()
  }

  wallClock(): Millis {
    this.kernel.clockRead()
    return this.machine.clock.wallClock()
  }

  get isPaused(): boolean {
    return this.isAlive && this.machine.isPaused
  }

  get isTraced(): boolean {
    return this.kernel.trace !== undefined
  }

  get lastRow(): number {
    return this.kernel.lastRow
  }

  get cause(): number {
    return this.kernel.cause
  }

  set cause(cause: number) {
    this.kernel.cause = cause
  }

  timer(delay: Micros, callback: () => void): Timer {
    return this.isAlive ? new ProcessTimer(this, wholeDelay(delay), callback) : DEAD_TIMER
  }

  sleep(delay: Micros): Future<void> {
    const future = new Future<void>()
    this.timer(delay, () => future.complete())
    return future
  }

  spawn(name: string, task: Task<void>): void {
    if (this.isAlive) new RunningTask(this, name, task)
  }

  pause(label: string): Task<void> {
    const { interleaver, stalls } = this.machine
    const stalled = stalls?.hold(this, label)
    if (stalled !== undefined) return stalled.wait()
    const delay = interleaver === undefined ? 0 : interleaver.delayAt(label)
    if (delay > 0) return this.sleep(delay).wait()
    this.kernel.freePause()
    return NO_PAUSE
  }

  get forcing(): Forcing {
    return this.kernel.forcing
  }

  get injectedErrors(): Machine['injectedErrors'] {
    return this.machine.injectedErrors
  }

  stallsAt(label: string): boolean {
    return this.machine.stalls?.find(label) !== undefined
  }

  draw(purpose: string, a: RandomCause = 0, b: RandomCause = 0): number {
    return this.kernel.draw(this.machine.drawKey, purpose, a, b)
  }

  nextDrawIndex(series: string): number {
    const index = this.machine.drawIndices.get(series) ?? 0
    this.machine.drawIndices.set(series, index + 1)
    return index
  }

  observe(event: Observation): number {
    return this.isAlive ? this.kernel.observe(event, this.node, this.incarnation) : -1
  }

  halt(reason: string): void {
    if (this.isAlive) this.machine.end(reason === 'shutdown' ? 'shutdown' : 'halt', reason)
  }

  /** Runs node code; an error ends the process. */
  call(code: () => void): void {
    try {
      code()
    } catch (error) {
      this.fail(error)
    }
  }

  /** Node code did not catch an error, so the process ends. */
  fail(error: unknown): void {
    if (!this.isAlive) return
    const { kernel } = this
    // A disk error is not a bug: Kafka halts a broker when its last log directory has failed
    // (ReplicaManager#handleLogDirFailure).
    if (!(error instanceof DiskError))
      kernel.crashes.push({ node: this.node, incarnation: this.incarnation, time: kernel.now, error })
    this.machine.end('halt', error instanceof Error ? `${error.name}: ${error.message}` : String(error))
  }
}
