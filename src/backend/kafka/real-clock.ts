/**
 * Lets virtual time follow real time, for a trial with real servers. Their timers do not wait for this process, so
 * unlike the clock of `trial serve` this one never slips: when it is late it catches up. Nothing is then sent before
 * its virtual time or received before its real time, and each operation of the history spans what really happened.
 */
import { type Micros, US_PER_MS } from '../../base/time.ts'
import type { Env } from '../../sim-api/env.ts'
import type { Simulation } from '../../sim/simulation.ts'

/** Longest virtual time without a look at the sockets. */
const SLICE_US = 50 * US_PER_MS

export class RealClock {
  /** The furthest that virtual time was behind. Set it to 0 to measure from now on. */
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

  /** Makes something that has come from outside an event of this process, unless that has ended. */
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
      if (due > this.now) await this.sleep((due - this.now) / US_PER_MS)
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
