/**
 * Holds requests that wait for a change of one of several partitions, or for their timeout (Kafka:
 * DelayedOperationPurgatory). Code that changes a partition must call `checkAndComplete` with its key.
 *
 * An operation completes exactly once, by a check or by its timer.
 */
import type { Millis } from '../../base/time.ts'
import { msToUs } from '../../base/time.ts'
import type { Env, Timer } from '../../simulator/api/env.ts'

export interface DelayedOperation {
  /**
   * Returns whether the operation can complete now. Called repeatedly; may change only the operation's own state.
   */
  isSatisfied(): boolean
  /** Sends the response. Called once. */
  onComplete(): void
}

interface Waiting {
  readonly operation: DelayedOperation
  readonly keys: readonly string[]
  timer: Timer | undefined
  isCompleted: boolean
}

export class Purgatory {
  private readonly env: Env
  private readonly watchers = new Map<string, Set<Waiting>>()

  constructor(env: Env) {
    this.env = env
  }

  /** Number of operations that wait for this key. */
  watching(key: string): number {
    return this.watchers.get(key)?.size ?? 0
  }

  /**
   * Completes the operation at once if it is satisfied. Otherwise it waits for a check of one of the keys, or for the
   * timeout.
   */
  completeElseWatch(operation: DelayedOperation, keys: readonly string[], timeoutMs: Millis): void {
    const waiting: Waiting = { operation, keys, timer: undefined, isCompleted: false }
    if (operation.isSatisfied()) {
      operation.onComplete()
      return
    }
    for (const key of keys) {
      const watchers = this.watchers.get(key)
      if (watchers === undefined) this.watchers.set(key, new Set([waiting]))
      else watchers.add(waiting)
    }
    waiting.timer = this.env.timer(msToUs(Math.max(0, timeoutMs)), () => this.complete(waiting))
  }

  /** Completes the satisfied operations that wait for this key. Returns their number. */
  checkAndComplete(key: string): number {
    const watchers = this.watchers.get(key)
    if (watchers === undefined) return 0
    let completed = 0
    // Completing an operation sends a response, after which the next request of that connection may be handled. This
    // may add watchers during the loop.
    for (const waiting of watchers) {
      if (!waiting.isCompleted && waiting.operation.isSatisfied()) {
        this.complete(waiting)
        completed++
      }
    }
    return completed
  }

  private complete(waiting: Waiting): void {
    if (waiting.isCompleted) return
    waiting.isCompleted = true
    waiting.timer?.cancel()
    for (const key of waiting.keys) {
      const watchers = this.watchers.get(key)
      watchers?.delete(waiting)
      if (watchers?.size === 0) this.watchers.delete(key)
    }
    waiting.operation.onComplete()
  }
}
