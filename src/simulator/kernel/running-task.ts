/**
 * A running task: executes a generator until it has to wait. A settled future resumes it at once, in the same step. A
 * pending future gets a listener that puts the task into the run queue. Tasks of a dead process are dropped without
 * running their `finally` blocks. Tasks of a paused machine wait until it resumes.
 */
import { type Future, type Task, Turn } from '../../base/task.ts'
import { DigestKind } from './digest.ts'
import type { Deferrable } from './machine.ts'
import type { SimProcess } from './process.ts'

export class RunningTask implements Deferrable {
  readonly process: SimProcess
  readonly name: string
  /** What woke the task, see Kernel#cause. */
  cause = -1
  private readonly id: number
  private readonly generator: Task<void>
  private awaited: Future<unknown> | undefined = undefined
  private readonly wake: () => void

  constructor(process: SimProcess, name: string, generator: Task<void>) {
    const { kernel } = process
    this.process = process
    this.name = name
    this.generator = generator
    this.id = kernel.nextTaskId()
    this.wake = () => kernel.wake(this)
    kernel.wake(this)
  }

  /** True if the task waits until another task releases a lock. The release is not the cause of what it does next. */
  get awaitsTurn(): boolean {
    return this.awaited instanceof Turn
  }

  /** Called by the run queue. A paused machine keeps the task, and calls `perform` when it has resumed. */
  run(): void {
    const { process } = this
    if (!process.isAlive) return
    if (process.machine.isDeferring) process.machine.defer(this)
    else this.perform()
  }

  /** Executes the generator until it waits for a pending future or ends. */
  perform(): void {
    const { process, generator } = this
    if (!process.isAlive) return
    process.kernel.digest.event(DigestKind.Task, process.kernel.now, this.id)
    try {
      for (;;) {
        const step = resume(generator, this.awaited)
        if (step.done === true) return
        const future = step.value
        this.awaited = future
        if (future.isSettled) continue
        // The generator may have ended its own process.
        if (process.isAlive) future.onSettled(this.wake)
        return
      }
    } catch (error) {
      process.fail(error)
    }
  }
}

function resume(generator: Task<void>, awaited: Future<unknown> | undefined): IteratorResult<Future<unknown>, void> {
  if (awaited === undefined) return generator.next(undefined)
  if (!awaited.isFailed) return generator.next(awaited.result())
  let failure: unknown
  try {
    awaited.result()
  } catch (error) {
    failure = error
  }
  return generator.throw(failure)
}
