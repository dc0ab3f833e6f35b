/** Supplies one PostgreSQL process with the server's clock, seeded random bytes and timers. */
import { msToUs } from '../../../../base/time.ts'
import type { Env, Timer } from '../../../../simulator/api/env.ts'
import type { ServerClock } from '../../server-clock.ts'
import type { Outside } from './process.ts'

export class ServerOutside implements Outside {
  private readonly env: Env
  private readonly serverClock: ServerClock
  private readonly index: number
  private readonly onAlarm: () => void
  private draws = 0
  private timer: Timer | undefined = undefined

  constructor(env: Env, clock: ServerClock, index: number, onAlarm: () => void) {
    this.env = env
    this.serverClock = clock
    this.index = index
    this.onAlarm = onAlarm
  }

  clock(): number {
    return this.serverClock.read()
  }

  /** For a statement that runs later than it has arrived. It neither sleeps nor draws random bytes. */
  withClockAt(ms: number): Outside {
    return { clock: () => ms, byte: () => 0, sleep() {}, alarm: afterMs => this.alarm(afterMs) }
  }

  byte(): number {
    return this.env.draw(`postgres-${this.index}`, this.env.incarnation, ++this.draws) & 255
  }

  sleep(ms: number): void {
    this.serverClock.skip(ms)
  }

  alarm(ms: number): void {
    this.timer?.cancel()
    this.timer = ms === 0 ? undefined : this.env.timer(msToUs(ms), this.onAlarm)
  }
}
