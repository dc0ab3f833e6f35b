/**
 * The counterpart of `Selector.poll(timeout)` and `wakeup()` in a Java client's I/O thread: one task waits for a
 * wake-up or a time. A wake-up without a waiting task is kept, so it is never lost. `Turns` delays a task that never
 * waits, because its loop would stop virtual time.
 */
import { invariant } from '../../base/assert.ts'
import { Future } from '../../base/task.ts'
import type { Task } from '../../base/task.ts'
import type { Micros } from '../../base/time.ts'
import type { Env } from '../../simulator/api/env.ts'
import { Turns } from './turns.ts'

export class Wakeup {
  private readonly env: Env
  private readonly turns: Turns
  private pending = false
  private waiting: Future<void> | undefined = undefined

  constructor(env: Env) {
    this.env = env
    this.turns = new Turns(env)
  }

  wake(): void {
    const waiting = this.waiting
    if (waiting === undefined) this.pending = true
    else {
      this.waiting = undefined
      waiting.complete()
    }
  }

  /** Waits for `wake` or for the monotonic time `until` (Infinity: for `wake` only). One waiter at a time. */
  *waitUntil(until: Micros): Task<void> {
    invariant(this.waiting === undefined, 'two tasks wait for one wake-up')
    const isDue = this.pending || until <= this.env.now()
    this.pending = false
    const delay = isDue ? this.turns.next() : until - this.env.now()
    if (delay === 0) return
    if (!isDue) this.turns.rest()
    const future = new Future<void>()
    this.waiting = future
    const timer = delay === Infinity ? undefined : this.env.timer(delay, () => this.wake())
    yield* future.wait()
    timer?.cancel()
  }
}
