/** Supplies one PostgreSQL process with the simulation's virtual time, seeded random bytes and timers. */
import { msToUs } from '../../../base/time.ts'
import type { Env, Timer } from '../../../simulator/api/env.ts'
import type { Outside } from './process.ts'

export class ServerOutside implements Outside {
  private readonly env: Env
  private readonly index: number
  private readonly onAlarm: () => void
  private draws = 0
  /** The latest reading of the clock. */
  latest = 0
  private readings = 0
  /** How long the running statement has slept, in milliseconds. */
  private slept = 0
  private timer: Timer | undefined = undefined

  constructor(env: Env, index: number, onAlarm: () => void) {
    this.env = env
    this.index = index
    this.onAlarm = onAlarm
  }

  clock(): number {
    const now = this.env.wallClock() + this.slept
    this.readings = now === this.latest ? this.readings + 1 : 0
    this.latest = now
    // Each reading takes a microsecond, so that code which waits for time to pass comes to an end.
    return now + this.readings / 1_000
  }

  /** For a statement that runs later than it has arrived. It neither sleeps nor draws random bytes. */
  withClockAt(ms: number): Outside {
    return { clock: () => ms, byte: () => 0, sleep() {}, alarm: afterMs => this.alarm(afterMs) }
  }

  byte(): number {
    return this.env.draw(`postgres-${this.index}`, this.env.incarnation, ++this.draws) & 255
  }

  sleep(ms: number): void {
    this.slept += ms
  }

  /** Resets the time slept. @returns that time in microseconds, by which the response must be delayed */
  takeSleep(): number {
    const { slept } = this
    this.slept = 0
    return msToUs(slept)
  }

  alarm(ms: number): void {
    this.timer?.cancel()
    this.timer = ms === 0 ? undefined : this.env.timer(msToUs(ms), this.onAlarm)
  }
}
