/** Tells for how long a worker has shown no progress. That only decides when to look at it, and is no limit. */

export class Progress {
  /** Shared with the worker, which raises it. */
  readonly steps = new Int32Array(new SharedArrayBuffer(4))
  /** A worker that waits for this thread does not hang. */
  isWaiting = false
  private seen = 0
  private since = Date.now()

  begin(): void {
    Atomics.add(this.steps, 0, 1)
  }

  waitsFor<T>(response: Promise<T>): Promise<T> {
    this.isWaiting = true
    return response.finally(() => {
      this.isWaiting = false
      Atomics.add(this.steps, 0, 1)
    })
  }

  /** Wall time since `begin` or the last advance of virtual time. It is 0 at the first call after either. */
  stillMs(): number {
    const now = Date.now()
    const steps = Atomics.load(this.steps, 0)
    if (steps !== this.seen || this.isWaiting) this.since = now
    this.seen = steps
    return now - this.since
  }
}
