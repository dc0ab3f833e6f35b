/**
 * Counts what keeps a process of Node alive: timers, connections and listening servers. When nothing is left, and no
 * promise can add anything, the process ends by itself.
 */
import type { Env } from '../../../sim-api/env.ts'

export class Handles {
  private readonly env: Env
  private readonly onIdle: () => void
  private count = 0
  private isChecking = false

  constructor(env: Env, onIdle: () => void) {
    this.env = env
    this.onIdle = onIdle
  }

  get isIdle(): boolean {
    return this.count === 0
  }

  /** @returns a function that gives the handle back; further calls do nothing */
  hold(): () => void {
    this.count++
    let isHeld = true
    return () => {
      if (!isHeld) return
      isHeld = false
      this.count--
      this.check()
    }
  }

  /** Promise jobs run before the timer, so code that continues in them can still add a handle. */
  check(): void {
    if (this.count > 0 || this.isChecking) return
    this.isChecking = true
    this.env.timer(0, () => {
      this.isChecking = false
      if (this.count === 0) this.onIdle()
    })
  }
}
