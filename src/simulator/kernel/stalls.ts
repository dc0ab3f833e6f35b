/** Holds the tasks of one machine at pause points, for as long as a fault says. A stall outlasts restarts. */
import { Future } from '../../base/task.ts'
import type { Micros } from '../../base/time.ts'
import type { SimProcess } from './process.ts'

interface Stall {
  readonly point: string
  readonly eachUs: Micros | undefined
  readonly held: Future<void>[]
  /** See Kernel#cause. */
  readonly cause: number
}

export class Stalls {
  private stalls: readonly Stall[] = []
  private readonly watchers = new Map<string, () => void>()

  /** Calls back whenever a task reaches `point`. A stall that the callback begins holds this task. */
  watch(point: string, reached: () => void): void {
    this.watchers.set(point, reached)
  }

  /**
   * Holds the next task that reaches `point`; with `eachUs` every task, each for that long at most. Returns the
   * function that ends the stall and lets all held tasks go on.
   */
  begin(point: string, eachUs: Micros | undefined, cause: number): () => void {
    const stall: Stall = { point, eachUs, held: [], cause }
    this.stalls = [...this.stalls, stall]
    return () => {
      this.stalls = this.stalls.filter(other => other !== stall)
      for (const task of stall.held) task.complete()
    }
  }

  /** The stall that would hold a task at this point. */
  find(point: string): Stall | undefined {
    return this.stalls.find(one => one.point === point && (one.eachUs !== undefined || one.held.length === 0))
  }

  /** What a task of `process` must wait for at this point; undefined: nothing. */
  hold(process: SimProcess, point: string): Future<void> | undefined {
    const { cause } = process
    this.watchers.get(point)?.()
    process.cause = cause
    const stall = this.find(point)
    if (stall === undefined) return undefined
    const goesOn = stall.eachUs === undefined ? new Future<void>() : process.sleep(stall.eachUs)
    stall.held.push(goesOn)
    process.cause = stall.cause
    process.observe({ kind: 'thread-stalled', point })
    process.cause = cause
    return goesOn
  }
}
