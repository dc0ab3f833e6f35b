/**
 * Keeps virtual time in step with real time, for a trial with real servers. Their timers do not wait for this process,
 * so this clock catches up when it is late, unlike that of `trial serve`. No message is sent before its virtual time or
 * received before its real time, so the interval of each operation in the history contains its real execution.
 */
import { type Micros, US_PER_MS } from '../../base/time.ts'
import type { Env } from '../../simulator/api/env.ts'
import type { Simulation } from '../../simulator/kernel/simulation.ts'

/** The longest stretch of virtual time that is simulated in one step. */
const SLICE_US = 50 * US_PER_MS

export class RealClock {
  /** The largest lag of virtual time behind real time. Set it to 0 to restart the measurement. */
  lateUs: Micros = 0
  /** The wall clock at virtual time 0. */
  epochMs = 0
  private zero = 0
  private readonly inbox: (() => void)[] = []
  private wake = (): void => {}
  private failure: { readonly error: unknown } | undefined = undefined

  private get now(): Micros {
    return Math.floor((performance.now() - this.zero) * US_PER_MS)
  }

  /** Virtual time 0 is now. */
  start(): void {
    this.zero = performance.now()
    this.epochMs = Date.now()
  }

  /** Schedules an external event in a simulated process at its arrival time, unless the process has ended. */
  enter(env: Env, action: () => void): void {
    const arrived = this.now
    this.inbox.push(() => env.isAlive && env.timer(Math.max(0, arrived - env.now()), action))
    this.wake()
  }

  /** Ends the trial: `advance` throws this. */
  fail(error: unknown): void {
    this.failure ??= { error }
    this.wake()
  }

  async advance(simulation: Simulation, until: Micros): Promise<void> {
    while (simulation.now < until) {
      for (const schedule of this.inbox.splice(0)) schedule()
      const due = Math.min(simulation.nextEvent, until)
      // The clock is read once, because a second reading could be past `due`.
      const waitUs = due - this.now
      if (waitUs > 0) await this.sleep(waitUs / US_PER_MS)
      if (this.failure !== undefined) throw this.failure.error
      if (this.inbox.length > 0) continue
      this.lateUs = Math.max(this.lateUs, this.now - due)
      await simulation.runAsync(Math.max(simulation.now, Math.min(this.now, until, due + SLICE_US)))
    }
  }

  private sleep(ms: number): Promise<void> {
    return new Promise(resolve => {
      const timer = setTimeout(resolve, ms)
      this.wake = () => {
        clearTimeout(timer)
        resolve()
      }
    })
  }
}
