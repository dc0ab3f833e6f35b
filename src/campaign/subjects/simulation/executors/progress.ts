/** Measures for how long the virtual time of a worker has stood still. */

/** A longer gap between two looks means that this thread was busy, and the worker may have been waiting for it. */
const LONGEST_GAP_MS = 1_000

export class Progress {
  /** Shared with the worker, which raises it. */
  readonly steps = new Int32Array(new SharedArrayBuffer(4))
  private seen = 0
  private isWaiting = false
  private started = Date.now()
  private since = Date.now()
  private lookedAt = Date.now()

  begin(): void {
    this.started = this.since = this.lookedAt = Date.now()
  }

  /** A worker that waits for this thread does not hang. */
  waitsFor<T>(response: Promise<T>): Promise<T> {
    this.isWaiting = true
    return response.finally(() => {
      this.isWaiting = false
      this.since = this.lookedAt = Date.now()
    })
  }

  /** Wall time from `begin` to the last advance of virtual time. */
  get ranMs(): number {
    return this.since - this.started
  }

  /** Wall time since `begin` or the last advance of virtual time. */
  stillMs(): number {
    const now = Date.now()
    const steps = Atomics.load(this.steps, 0)
    const isStill = steps === this.seen && !this.isWaiting
    this.since = isStill ? this.since + Math.max(0, now - this.lookedAt - LONGEST_GAP_MS) : now
    this.seen = steps
    this.lookedAt = now
    return now - this.since
  }
}
