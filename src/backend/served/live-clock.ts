/**
 * Lets virtual time follow real time. It slips when this process did not get the processor, or could not keep up: so
 * timeouts of the cluster do not expire while requests of real clients wait to be read.
 *
 * Answers need not wait for a timer: what a request leads to within `HOP_US` of the event before happens at once, as
 * long as virtual time is at most `LEAD_US` ahead.
 */
import type { Micros } from '../../base/time.ts'
import type { Simulation } from '../../sim/simulation.ts'

/** Longest virtual time without a look at the sockets. */
const SLICE_US = 50_000
const LEAD_US = 5_000
const HOP_US = 1_000
/** Without traffic, events wait for each other for this long, in ms: waking up costs more than most events. */
const IDLE_MS = 20
/** After traffic, events come at their times for this long. */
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
  /** Virtual time that was left out, because the process did not get the processor. */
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
    // What the last input has woken still belongs to the session.
    this.guard(() => this.simulation.run(this.simulation.now))
    this.isStopped = true
    clearTimeout(this.timer)
  }

  /** Passes on something from outside at the right time. No-op once the clock has stopped. */
  enter(input: () => void): void {
    this.guard(() => {
      this.catchUp()
      input()
      this.busyUntil = this.readAt + BUSY_MS
      if (this.isAnswering) return
      this.isAnswering = true
      // Later, because more may have come with it.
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
    // Also without a step: what the last input has woken runs before the next one, as in a replay.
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
