/**
 * The wall clock that all sessions of a database server share. It has microseconds, as a real one, and each reading
 * takes one, so that no two readings are equal, although virtual time is paused while a statement runs.
 */
import { type Micros, msToUs, US_PER_MS, usToMs } from '../../base/time.ts'
import type { Env } from '../../simulator/api/env.ts'

export class ServerClock {
  private readonly env: Env
  /** The machine's monotonic time at the latest reading, so that a fault can still step the wall clock back. */
  private latest: Micros = -1

  constructor(env: Env) {
    this.env = env
  }

  /** @returns milliseconds since the epoch, with a fraction */
  read(): number {
    const now = this.env.now()
    this.latest = Math.max(this.latest + 1, now)
    return this.env.wallClock() - usToMs(now) + this.latest / US_PER_MS
  }

  /** Lets time pass within a statement that cannot wait for virtual time. */
  skip(ms: number): void {
    this.latest = Math.max(this.latest, this.env.now()) + msToUs(ms)
  }

  /** How long a response must wait, so that its client gets no time from the future. */
  get aheadUs(): Micros {
    return Math.max(0, this.latest - this.env.now())
  }
}

/** Such a clock for migrations and seeds, which run outside of virtual time. */
export function clockFrom(startMs: number): () => number {
  let readings = 0
  return () => startMs + ++readings / US_PER_MS
}
