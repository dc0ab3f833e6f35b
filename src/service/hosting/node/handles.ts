/**
 * Counts the handles that keep a simulated Node process alive: timers, connections and listening servers. As in Node,
 * the process exits when no handle is left and no promise job adds another.
 */
import type { Env } from '../../../simulator/api/env.ts'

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

  /** Adds a handle. Returns a function that releases it, and does nothing if called again. */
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

  /** Checks for idleness from a timer, so that pending promise jobs can still add a handle first. */
  check(): void {
    if (this.count > 0 || this.isChecking) return
    this.isChecking = true
    this.env.timer(0, () => {
      this.isChecking = false
      if (this.count === 0) this.onIdle()
    })
  }
}
