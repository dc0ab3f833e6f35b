/**
 * Tasks: generator functions that the kernel runs, with futures and locks to wait for.
 *
 * A task yields a `Future`, and the kernel resumes it with the future's value; promises are not involved. Futures and
 * locks do not depend on the kernel: they hold listeners. The kernel's listener puts the task into the run queue of its
 * node, so completing a future never runs a waiting task on the same stack.
 */
import { InvariantError } from './assert.ts'

/** A cooperative task. Call one from another with `yield* other()`. */
export type Task<T> = Generator<Future<unknown>, T, unknown>

type Listener = () => void

const PENDING = 0
const DONE = 1
const FAILED = 2

/** A single-assignment value. Only the first `complete` or `fail` has an effect; later calls return false. */
export class Future<T> {
  private state = PENDING
  private value: T | undefined = undefined
  private failure: unknown = undefined
  private first: Listener | undefined = undefined
  private rest: Listener[] | undefined = undefined

  static completed<T>(value: T): Future<T> {
    const future = new Future<T>()
    future.complete(value)
    return future
  }

  get isSettled(): boolean {
    return this.state !== PENDING
  }

  get isFailed(): boolean {
    return this.state === FAILED
  }

  complete(value: T): boolean {
    if (this.state !== PENDING) return false
    this.state = DONE
    this.value = value
    this.notify()
    return true
  }

  fail(error: unknown): boolean {
    if (this.state !== PENDING) return false
    this.state = FAILED
    this.failure = error
    this.notify()
    return true
  }

  /** Returns the value, or throws the failure. Throws InvariantError while the future is pending. */
  result(): T {
    if (this.state === DONE) return this.value as T
    if (this.state === FAILED) throw this.failure
    throw new InvariantError('result of a pending future')
  }

  /**
   * Calls `listener` once when the future settles, or at once if it already has. Listeners run in registration order.
   */
  onSettled(listener: Listener): void {
    if (this.state !== PENDING) listener()
    else if (this.first === undefined) this.first = listener
    else (this.rest ??= []).push(listener)
  }

  /** Waits inside a task: `const x = yield* future.wait()`. */
  *wait(): Task<T> {
    if (this.state === PENDING) yield this as Future<unknown>
    return this.result()
  }

  private notify(): void {
    const { first, rest } = this
    this.first = undefined
    this.rest = undefined
    first?.()
    if (rest !== undefined) for (const listener of rest) listener()
  }
}

/** Waits for the futures one after another, and returns their values. Throws at the first that failed. */
export function* all<T>(futures: readonly Future<T>[]): Task<T[]> {
  const values: T[] = []
  for (const future of futures) values.push(yield* future.wait())
  return values
}

/**
 * The future for a task that waits only for its turn, for instance at a lock. The task that had its turn before is not
 * the cause of what the waiting task does next. So the waiting task keeps the cause that it had before (Kernel#wake).
 */
export class Turn extends Future<void> {}

/** A mutex that serves tasks in order of arrival. Not reentrant: a task that holds it must not acquire it again. */
export class Lock {
  private held = false
  private readonly waiting: Turn[] = []

  get isHeld(): boolean {
    return this.held
  }

  *acquire(): Task<void> {
    if (!this.held) {
      this.held = true
      return
    }
    const turn = new Turn()
    this.waiting.push(turn)
    yield* turn.wait()
  }

  /** Passes the lock to the task that has waited longest. That task holds it even before it runs. */
  release(): void {
    if (!this.held) throw new InvariantError('release of a lock that is not held')
    const next = this.waiting.shift()
    if (next === undefined) this.held = false
    else next.complete()
  }

  /** Runs `body` under the lock. */
  *holding<T>(body: () => Task<T>): Task<T> {
    yield* this.acquire()
    try {
      return yield* body()
    } finally {
      this.release()
    }
  }
}

/** Wakes tasks that wait for "something changed": `notifyAll` completes the future of the current round. */
export class Signal {
  private round: Future<void> | undefined = undefined

  notifyAll(): void {
    const round = this.round
    this.round = undefined
    round?.complete()
  }

  *wait(): Task<void> {
    this.round ??= new Future<void>()
    yield* this.round.wait()
  }
}

/** Runs a task beside the caller's. @returns completes when that task has ended */
export function spawned(env: { spawn(name: string, task: Task<void>): void }, name: string, task: Task<void>) {
  const done = new Future<void>()
  function* run(): Task<void> {
    yield* task
    done.complete()
  }
  env.spawn(name, run())
  return done
}
