/** The controller's one thread and its queue (ControllerEventManager). Watches and requests only add events. */
import { Fifo } from '../../../base/fifo.ts'
import { Future, type Task, Turn } from '../../../base/task.ts'
import type { Env } from '../../../simulator/api/env.ts'

export type ControllerEventHandler = () => Task<void> | void

interface QueuedEvent {
  readonly handle: ControllerEventHandler
  /** Runs instead of `handle` if the queue is cleared. A request without it gets no response then. */
  readonly preempt: (() => void) | undefined
  readonly cause: number
}

export class EventManager {
  private readonly env: Env
  private readonly onError: (error: unknown) => Task<void>
  private readonly queue = new Fifo<QueuedEvent>()
  private readonly stopped = new Future<void>()
  private idle: Turn | undefined = undefined
  private isStarted = false
  private isClosed = false

  constructor(env: Env, onError: (error: unknown) => Task<void>) {
    this.env = env
    this.onError = onError
  }

  start(): void {
    this.isStarted = true
    this.env.spawn('controller-event-thread', this.run())
  }

  put(handle: ControllerEventHandler, preempt?: () => void): void {
    this.queue.push({ handle, preempt, cause: this.env.cause })
    this.idle?.complete()
  }

  clear(): void {
    for (let event = this.queue.shift(); event !== undefined; event = this.queue.shift()) event.preempt?.()
  }

  /** Waits for the event that is being handled. */
  *close(): Task<void> {
    this.isClosed = true
    this.clear()
    this.idle?.complete()
    if (this.isStarted) yield* this.stopped.wait()
  }

  private *run(): Task<void> {
    while (!this.isClosed) {
      const event = this.queue.shift()
      if (event === undefined) {
        this.idle = new Turn()
        yield* this.idle.wait()
        continue
      }
      this.env.cause = event.cause
      yield* this.env.pause('controller-event')
      try {
        const task = event.handle()
        if (task !== undefined) yield* task
      } catch (error) {
        yield* this.onError(error)
      }
    }
    this.stopped.complete()
  }
}
