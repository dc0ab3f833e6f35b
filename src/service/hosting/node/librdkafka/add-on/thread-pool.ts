/**
 * Models libuv's thread pool, on which the add-ons make their asynchronous calls, and the lock of a client. A consumer
 * that waits for records occupies a thread, so a few of them delay every other call of the process.
 */
import type { Host } from '../machine/host.ts'
import { type Threads, waitFor, type Work } from '../machine/threads.ts'

export class ThreadPool {
  private readonly host: Host
  private readonly threads: Threads
  private readonly queue: (() => void)[] = []
  private busy = 0

  constructor(host: Host, threads: Threads) {
    this.host = host
    this.threads = threads
  }

  /** Runs the work, and then gives its result to `done` in an event of its own. */
  run<T>(client: number, work: Work<T>, done: (result: T) => void): void {
    const release = this.host.hold()
    const context = this.host.context()
    const finish = (result: T): void => {
      this.busy--
      this.startNext()
      this.host.timer(0, () => {
        release()
        context(() => done(result))
      })
    }
    function* body(): Work {
      finish(yield* work)
    }
    this.queue.push(() => this.threads.spawn(client, body()))
    this.startNext()
  }

  private startNext(): void {
    if (this.busy >= this.host.poolSize || this.queue.length === 0) return
    this.busy++
    this.queue.shift()!()
  }
}

export class ReadWriteLock {
  private readonly threads: Threads
  private readers = 0
  private hasWriter = false

  constructor(threads: Threads) {
    this.threads = threads
  }

  *reading<T>(work: Work<T>): Work<T> {
    while (this.hasWriter) yield* waitFor(this)
    this.readers++
    const result = yield* work
    if (--this.readers === 0) this.threads.wake(this)
    return result
  }

  *writing<T>(work: Work<T>): Work<T> {
    while (this.hasWriter || this.readers > 0) yield* waitFor(this)
    this.hasWriter = true
    const result = yield* work
    this.hasWriter = false
    this.threads.wake(this)
    return result
  }
}
