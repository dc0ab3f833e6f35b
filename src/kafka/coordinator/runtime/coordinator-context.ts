/**
 * One partition of a coordinator's state topic, from the time when this broker becomes its leader until it is unloaded
 * (Kafka: CoordinatorRuntime.CoordinatorContext). Runs the operations of the partition one after the other, and keeps
 * the responses that wait for the high watermark.
 */
import { Fifo } from '../../../base/fifo.ts'
import type { Future, Task } from '../../../base/task.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { coordinatorError } from '../coordinator-errors.ts'
import type { CoordinatorState, Shard } from './shard.ts'

export class CoordinatorContext<S extends CoordinatorState> {
  readonly shard: Shard<S>
  phase: 'loading' | 'active' | 'failed' | 'unloaded' = 'loading'
  private readonly env: Env
  private readonly queue = new Fifo<() => void>()
  /** Futures of responses that wait for the high watermark. */
  private readonly pendingResponses = new Set<Future<unknown>>()
  private isRunning = false

  constructor(env: Env, shard: Shard<S>) {
    this.env = env
    this.shard = shard
  }

  /** @throws ApiError when the partition cannot run operations now */
  checkActive(): void {
    if (this.phase === 'unloaded' || this.phase === 'failed') throw new ApiError(ErrorCode.NOT_COORDINATOR)
    if (this.phase === 'loading') throw new ApiError(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS)
  }

  /**
   * Queues `event`. If it throws an ApiError, `response` fails with that error. If the partition is unloaded first,
   * `response` fails with NOT_COORDINATOR.
   */
  enqueue(response: Future<never> | Future<unknown>, event: (context: this) => void): void {
    const { cause } = this.env
    this.queue.push(() => {
      this.env.cause = cause
      try {
        if (this.phase !== 'active') throw new ApiError(ErrorCode.NOT_COORDINATOR)
        event(this)
      } catch (error) {
        if (!(error instanceof ApiError)) throw error
        response.fail(error)
      }
    })
    if (this.isRunning) return
    this.isRunning = true
    this.env.spawn('coordinator-event', this.runQueue())
  }

  private *runQueue(): Task<void> {
    for (let event = this.queue.shift(); event !== undefined; event = this.queue.shift()) {
      yield* this.env.pause('coordinator-event')
      event()
    }
    this.isRunning = false
  }

  /** Completes `response` with `value` when `committed` has completed with NONE, and otherwise fails it. */
  respondWhen<T>(committed: Future<number>, operation: string, response: Future<T>, value: T): void {
    this.pendingResponses.add(response)
    committed.onSettled(() => {
      this.pendingResponses.delete(response)
      if (response.isSettled) return
      const code = committed.result()
      if (code === ErrorCode.NONE) {
        // Moves the committed state forward, which also calls the coordinator's `onCommitted`.
        this.shard.committed()
        response.complete(value)
        return
      }
      if (code === ErrorCode.REQUEST_TIMED_OUT)
        this.env.observe({ kind: 'mark', name: `coordinator-write-timeout-${operation}` })
      response.fail(new ApiError(coordinatorError(code)))
    })
  }

  /** Stops timers and fails waiting responses. Queued operations will fail, too. */
  unload(): void {
    this.phase = 'unloaded'
    this.shard.cancelAll()
    for (const response of this.pendingResponses) response.fail(new ApiError(ErrorCode.NOT_COORDINATOR))
    this.pendingResponses.clear()
  }
}
