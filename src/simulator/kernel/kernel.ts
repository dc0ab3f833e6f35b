/**
 * The core of the simulation: virtual time, the event queue, the run queue of tasks, the digest and the observers.
 *
 * Total order: events run by (time, order of scheduling). After each event, the tasks that it woke run in the order in
 * which they were woken, at the same virtual time, before the next event. Nothing else runs, except users' `async`
 * code, which async-edge.ts runs between two events.
 */
import { InvariantError, invariant } from '../../base/assert.ts'
import { Fifo } from '../../base/fifo.ts'
import { draw32, type RootKey } from '../../base/random.ts'
import { TimerWheel, WheelEntry } from '../../base/timer-wheel.ts'
import type { Micros } from '../../base/time.ts'
import type { Timer } from '../api/env.ts'
import type { Exchange, Stage, Wiretap } from '../api/exchange.ts'
import type { Observation, ObservationKind, Observer } from '../api/observation.ts'
import { Choices } from './choices.ts'
import { Digest, DigestKind } from './digest.ts'
import type { ProcessCrash, SimulationOptions } from './options.ts'
import type { RunningTask } from './running-task.ts'
import type { TraceSink } from '../trace/trace.ts'
import { ForcedChoices } from './forced-choices.ts'

/**
 * Maximum number of steps at one instant. More steps mean an endless loop. The largest trials, with 10 000 partitions,
 * need a tenth of it; a loop reaches it within a second.
 */
const MAX_STEPS_AT_ONCE = 300_000

/** An event at a virtual time. */
export abstract class KernelEvent extends WheelEntry {
  /** Row of the trace that causes what the event does; see Kernel#cause. */
  cause: number

  constructor(cause: number) {
    super()
    this.cause = cause
  }

  abstract run(): void
}

/** A callback outside of all simulated processes: of a disk, a machine, a fault or the trial. */
class HarnessTimer extends KernelEvent implements Timer {
  private readonly kernel: Kernel
  private readonly callback: () => void

  constructor(kernel: Kernel, callback: () => void) {
    super(kernel.cause)
    this.kernel = kernel
    this.callback = callback
  }

  run(): void {
    this.kernel.digest.event(DigestKind.Kernel, this.time, 0)
    this.callback()
  }

  cancel(): void {
    this.kernel.cancel(this)
  }
}

export class Kernel {
  now: Micros = 0
  readonly rootKey: RootKey
  readonly options: SimulationOptions
  readonly digest: Digest
  readonly choices: Choices
  readonly forcing: ForcedChoices = new ForcedChoices(this)
  readonly trace: TraceSink | undefined
  readonly wiretaps: readonly Wiretap[]
  readonly crashes: ProcessCrash[] = []
  /** See `Env`. */
  readonly newestRequests = new Map<string, number>()
  /** A service has run in this event, and its promise jobs have not: see async-edge.ts. */
  hasJobs = false
  /** By host: when the last fsync ends that a fault has slowed down. It may outlast that fault. */
  readonly slowSyncsEndAt = new Map<string, Micros>()
  private readonly observers: readonly Observer[]
  private readonly byKind = new Map<ObservationKind, readonly Observer[]>()
  private readonly wheel = new TimerWheel<KernelEvent>()
  private readonly ready = new Fifo<RunningTask>()
  private tasks = 0
  private frames = 0
  private eventsAtOnce = 0
  private pausesAtOnce = 0
  private clockReadsAtOnce = 0
  /**
   * An error thrown by an observer. It belongs to the harness, so `runReady` throws it instead of ending the node's
   * process.
   */
  private harnessError: { readonly error: unknown } | undefined = undefined

  constructor(options: SimulationOptions) {
    this.options = options
    this.rootKey = options.rootKey
    this.digest = new Digest(options.flip)
    this.trace = options.trace
    this.choices = new Choices(options.choices, options.trace)
    this.observers = options.observers
    this.wiretaps = options.observers.flatMap(({ wiretap }) => wiretap ?? [])
  }

  /**
   * Row of the trace that causes what happens now; -1: none, or no trace. Timers, messages and tasks keep the value
   * with which they were made or woken, and restore it when they run.
   */
  get cause(): number {
    return this.trace === undefined ? -1 : this.trace.cause
  }

  set cause(row: number) {
    if (this.trace !== undefined) this.trace.cause = row
  }

  /** The newest row of the trace; -1 without a trace. */
  get lastRow(): number {
    return this.trace === undefined ? -1 : this.trace.length - 1
  }

  /** Runs code that the newest row of the trace causes. */
  asConsequence<T>(code: () => T): T {
    const { cause } = this
    this.cause = this.lastRow
    try {
      return code()
    } finally {
      this.cause = cause
    }
  }

  /** No event comes before this time. */
  get nextEvent(): Micros {
    return this.wheel.earliest
  }

  /** Queues an event. Events with the same time run in the order in which they were queued. */
  at(time: Micros, event: KernelEvent): void {
    this.wheel.insert(event, time)
  }

  cancel(event: KernelEvent): void {
    this.wheel.remove(event)
  }

  schedule(delay: Micros, callback: () => void): Timer {
    const timer = new HarnessTimer(this, callback)
    this.at(this.now + wholeDelay(delay), timer)
    return timer
  }

  /** Counts pause points without a delay, to detect a task that loops over pause points without waiting. */
  freePause(): void {
    if (++this.pausesAtOnce > MAX_STEPS_AT_ONCE) {
      this.pausesAtOnce = 0
      throw new InvariantError(`a task pauses without end at ${this.now} us`)
    }
  }

  /**
   * Counts clock reads of processes, to detect code that reads the clock in a loop without waiting. Virtual time would
   * never advance.
   */
  clockRead(): void {
    if (++this.clockReadsAtOnce > MAX_STEPS_AT_ONCE) {
      this.clockReadsAtOnce = 0
      throw new InvariantError(
        `it goes round without end at ${this.now} us: time is paused until it waits for something`,
      )
    }
  }

  /**
   * Queues a task at the end of its wait. What ends the wait is the cause of what the task does next. A task that
   * waited only for its turn, as at a lock, keeps its own cause (see `Turn`).
   */
  wake(task: RunningTask): void {
    if (this.trace !== undefined && !task.awaitsTurn) task.cause = this.trace.cause
    this.ready.push(task)
  }

  nextTaskId(): number {
    return ++this.tasks
  }

  nextFrameId(): number {
    return ++this.frames
  }

  /** A draw that influences the run, so it is part of the digest. */
  draw(key: number, purpose: string, a: string | number, b: string | number): number {
    let value = draw32(key, purpose, a, b)
    if (this.digest.isFlipped('draw')) value = (value ^ 0x80000000) >>> 0
    this.digest.add(value)
    return value
  }

  fire(key: string, value: number): void {
    this.choices.fire(key, value, this.now)
    this.digest.event(DigestKind.Choice, this.now, value)
  }

  /** Whether an observer or the trace uses this kind. */
  isObserved(kind: ObservationKind): boolean {
    return this.trace !== undefined || this.observersOf(kind).length > 0
  }

  /** Returns the row of the observation in the trace; -1 without a trace. */
  observe(event: Observation, node: string, incarnation: number): number {
    if (this.trace === undefined) {
      this.tellObservers(event, node, incarnation)
      return -1
    }
    this.trace.observation(this.now, node, incarnation, event)
    const row = this.lastRow
    this.asConsequence(() => this.tellObservers(event, node, incarnation))
    return row
  }

  overhear(stage: Stage, exchange: Exchange): void {
    try {
      for (const wiretap of this.wiretaps) if (wiretap.follows(exchange.apiKey)) wiretap.hear(stage, exchange, this.now)
    } catch (error) {
      this.harnessError ??= { error }
    }
  }

  private tellObservers(event: Observation, node: string, incarnation: number): void {
    const observers = this.observersOf(event.kind)
    try {
      for (let i = 0; i < observers.length; i++) observers[i]!.observe(event, node, incarnation, this.now)
    } catch (error) {
      this.harnessError ??= { error }
    }
  }

  private observersOf(kind: ObservationKind): readonly Observer[] {
    let observers = this.byKind.get(kind)
    if (observers === undefined)
      this.byKind.set(kind, (observers = this.observers.filter(observer => observer.wants?.(kind) ?? true)))
    return observers
  }

  /**
   * Runs the next event, if it is not after `until`, and the tasks that it wakes. Otherwise sets the time to `until`
   * and returns false. Throws errors of harness callbacks and observers.
   */
  step(until: Micros): boolean {
    const event = this.wheel.pop(until)
    if (event === undefined) {
      if (until > this.now) this.now = until
      return false
    }
    if (event.time !== this.now) {
      invariant(event.time > this.now, 'an event of the past')
      this.now = event.time
      this.eventsAtOnce = 0
    } else if (++this.eventsAtOnce > MAX_STEPS_AT_ONCE) {
      throw new InvariantError(`events without end at ${this.now} us`)
    }
    this.pausesAtOnce = 0
    this.clockReadsAtOnce = 0
    this.cause = event.cause
    event.run()
    this.runReady()
    return true
  }

  /** Runs the tasks that are ready, and those that they wake. */
  runReady(): void {
    const { ready } = this
    let steps = 0
    while (ready.length > 0) {
      const task = ready.shift()!
      if (++steps > MAX_STEPS_AT_ONCE)
        task.process.fail(new InvariantError(`task ${task.name} runs without end at one instant`))
      else {
        this.cause = task.cause
        task.run()
      }
    }
    // What the trial does between two events has no cause.
    this.cause = -1
    if (this.harnessError !== undefined) {
      const { error } = this.harnessError
      this.harnessError = undefined
      throw error
    }
  }
}

/** Rounds a delay to whole, non-negative microseconds. */
export function wholeDelay(delay: Micros): Micros {
  invariant(!Number.isNaN(delay), 'a delay is not a number')
  return delay > 0 ? Math.ceil(delay) : 0
}
