/**
 * Keeps virtual time in step with real time. If this process is starved of CPU or cannot keep up, the lost time is
 * skipped, so that the cluster's timeouts do not expire while requests of real clients wait to be read.
 *
 * To keep responses fast, an event that is due within `HOP_US` of the previous one runs at once, without a timer, as
 * long as virtual time stays at most `LEAD_US` ahead.
 */
import type { Micros } from '../../base/time.ts'
import type { Simulation } from '../../simulator/kernel/simulation.ts'

/** The most that virtual time advances before the sockets are read again. */
const SLICE_US = 50_000
const LEAD_US = 5_000
const HOP_US = 1_000
/** Without traffic, events are run in batches at this interval, because waking up costs more than most events. */
const IDLE_MS = 20
/** For this long after traffic, events are run on time instead of in batches. */
const BUSY_MS = 20

export interface ClockListener {
  /** Virtual time has advanced. */
  turned(): void
  /** The simulation itself has failed, and the clock has stopped. */
  failed(error: unknown): void
}

export class LiveClock {
  private readonly simulation: Simulation
  private readonly listener: ClockListener
  /** When real time was read last, in ms. */
  private readAt = 0
  /** The virtual time that corresponds to `readAt`. */
  private due: Micros = 0
  private busyUntil = 0
  private isStopped = true
  private timer: NodeJS.Timeout | undefined = undefined
  private isAnswering = false
  /** The real time that virtual time has not followed, because the process was starved of CPU. */
  slippedUs: Micros = 0

  constructor(simulation: Simulation, listener: ClockListener) {
    this.simulation = simulation
    this.listener = listener
  }

  start(): void {
    this.readAt = performance.now()
    this.due = this.simulation.now
    this.isStopped = false
    this.wait()
  }

  stop(): void {
    // The events that the last input has triggered are still part of the run.
    this.guard(() => this.simulation.run(this.simulation.now))
    this.isStopped = true
    clearTimeout(this.timer)
  }

  /** Brings virtual time up to date, and applies an external input. Does nothing once the clock has stopped. */
  enter(input: () => void): void {
    this.guard(() => {
      this.catchUp()
      input()
      this.busyUntil = this.readAt + BUSY_MS
      if (this.isAnswering) return
      this.isAnswering = true
      // Processing is deferred, because more input may have arrived at the same time.
      setImmediate(() => {
        this.isAnswering = false
        this.turn()
      })
    })
  }

  private turn(): void {
    this.guard(() => this.answer())
    if (!this.isStopped) this.listener.turned()
    this.wait()
  }

  private guard(action: () => void): void {
    if (this.isStopped) return
    try {
      action()
    } catch (error) {
      this.isStopped = true
      clearTimeout(this.timer)
      this.listener.failed(error)
    }
  }

  private catchUp(): void {
    const now = performance.now()
    const passed = Math.floor((now - this.readAt) * 1_000)
    const step = Math.min(passed, SLICE_US)
    this.readAt += passed / 1_000
    this.due += step
    this.slippedUs += passed - step
    // Even if no time has passed, the events of the last input must run before the next input, as in a replay.
    this.simulation.run(Math.max(this.due, this.simulation.now))
  }

  private answer(): void {
    const { simulation } = this
    this.catchUp()
    for (;;) {
      const next = simulation.nextEvent
      if (next > this.due + LEAD_US || next > simulation.now + HOP_US) return
      simulation.run(Math.max(next, simulation.now))
    }
  }

  private wait(): void {
    if (this.isStopped) return
    clearTimeout(this.timer)
    const untilNext = (this.simulation.nextEvent - this.due) / 1_000
    const delay = this.readAt < this.busyUntil ? Math.min(IDLE_MS, Math.max(1, untilNext)) : IDLE_MS
    this.timer = setTimeout(() => this.turn(), delay)
  }
}
