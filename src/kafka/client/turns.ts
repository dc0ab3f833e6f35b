/**
 * Makes a client's task take virtual time when it loops without waiting. In Kafka every iteration takes real time. Here
 * computing takes no virtual time, so a loop that never waits, for instance with a backoff of 0, would stop the
 * virtual clock. The first 1 000 iterations in a row are free; each later one takes a millisecond.
 */
import { type Micros, US_PER_MS } from '../../base/time.ts'
import type { Env } from '../../simulator/api/env.ts'

const FREE_TURNS = 1_000
/** The wait of each later iteration. After a longer time without an iteration, counting begins again. */
const BUSY_US = US_PER_MS

export class Turns {
  private readonly env: Env
  private last: Micros = 0
  private count = 0

  constructor(env: Env) {
    this.env = env
  }

  /** Time that the next iteration must wait; mostly 0. */
  next(): Micros {
    const now = this.env.now()
    if (now - this.last > BUSY_US) this.count = 0
    this.last = now
    return ++this.count > FREE_TURNS ? BUSY_US : 0
  }

  /** The task has waited, so counting begins again. */
  rest(): void {
    this.count = 0
  }
}
