/**
 * `Env`: everything that a node can access. Node code (brokers, controllers, clients) uses only this interface and does
 * not know that it is simulated. An Env belongs to one incarnation of one process. When the process dies, its tasks,
 * timers and connections end, and the Env must not be used again.
 */
import type { RandomCause } from '../../base/random.ts'
import type { Future, Task } from '../../base/task.ts'
import type { Micros, Millis } from '../../base/time.ts'
import type { Buggify } from '../../config/buggify.ts'
import type { Defects } from '../../catalogue/defects.ts'
import type { Fixes } from '../../catalogue/known-issues/known-issues.ts'
import type { Disk } from './disk.ts'
import type { InjectedErrors } from './injected-errors.ts'
import type { Network } from './network.ts'
import type { Observation } from './observation.ts'
import type { StallPoint } from './pause-points.ts'

export interface Timer {
  /** Idempotent; a cancelled timer never fires. */
  cancel(): void
}

/** Decides when intermittent buggify sites act. Node code uses it through force.ts. */
export interface Forcing {
  /** True once the faults have healed. */
  readonly isOver: boolean
  /** Returns one of `amounts` if the site acts at this visit. Visits are counted for each subject, such as an API. */
  visit(node: string, site: string, subject: string, amounts: readonly number[]): number | undefined
}

export interface Env {
  /** Host name of the machine, also its network address: `broker-1`, `controller-101`, `client-2`. */
  readonly node: string
  /** 0 for the first process on this machine, then 1, 2, ... */
  readonly incarnation: number
  readonly network: Network
  readonly disk: Disk
  /** False when the process has ended. Code of users can still run then, in promise jobs. */
  readonly isAlive: boolean
  /** True while a fault has frozen the process. Only code outside of it can see that. */
  readonly isPaused?: boolean
  /** All disks of the machine; `disk` is the first. */
  readonly disks: readonly Disk[]
  /** Historical bugs of Kafka that this trial brings back (`--defect`). */
  readonly defects: Defects
  /** Known issues of Kafka that this trial corrects (`--fix`). */
  readonly fixes: Fixes
  /**
   * The send order of the newest accepted request of each series (coordinator/late-requests.ts), or the epoch in it
   * (raise-epoch.ts). All processes of a trial share it, which no real servers could, so it serves only observations
   * and fixes.
   */
  readonly newestRequests: Map<string, number>
  /** Enabled buggify sites: rare but legal choices that are forced in this trial. */
  readonly buggify: Buggify
  readonly forcing?: Forcing | undefined
  /** What faults make the dependencies of services return on this machine. */
  readonly injectedErrors?: InjectedErrors

  /**
   * The event that causes what this code does now, for the trace. Tasks and timers keep it by themselves. Code that
   * takes work from a queue sets it to the value that it had when the work was queued.
   */
  cause: number

  /** Whether the run has a trace. Some observations are made only for it, because they are frequent. */
  readonly isTraced: boolean
  /** The newest row of the trace. Rows order the events of all machines, whatever their clocks show. */
  readonly lastRow?: number

  /** Monotonic clock of this machine in microseconds; never steps back. */
  now(): Micros
  /** The same for observers, which must not change a run. It does not count towards the limit of reads at one instant. */
  peekNow(): Micros
  /** Wall clock of this machine in milliseconds since the epoch. The nemesis can add an offset, drift and steps. */
  wallClock(): Millis
  /** Calls back once after `delay` microseconds of this machine's monotonic clock. */
  timer(delay: Micros, callback: () => void): Timer
  /** A future completed after `delay` microseconds: `yield* env.sleep(d).wait()`. */
  sleep(delay: Micros): Future<void>
  /**
   * Starts a task (a thread of the process). An error that the task does not catch ends the process. `name` is for the
   * trace.
   */
  spawn(name: string, task: Task<void>): void
  /**
   * A point where a thread could be descheduled. With interleaving, the scheduler may run other tasks and events of
   * this node first. The fault `stall` holds the task here for long (pause-points.ts).
   */
  pause(label: StallPoint): Task<void>
  /** Whether a fault now holds tasks at this pause point: for steps that are only worth taking apart then. */
  stallsAt?(label: StallPoint): boolean
  /**
   * Draws a uniform unsigned 32-bit number. It depends only on the plan's root key, this node and the arguments, not on
   * how many numbers were drawn before.
   */
  draw(purpose: string, a?: RandomCause, b?: RandomCause): number
  /**
   * Counts 0, 1, 2, ... for each series, across all processes of this machine. Use it only as an argument of `draw`,
   * for random ids that a restarted process must not draw again.
   */
  nextDrawIndex(series: string): number
  /**
   * Publishes an observation. Trace, white-box invariants, coverage and fault triggers depend on it. Returns its row in
   * the trace, for `cause`; -1 without a trace.
   */
  observe(event: Observation): number
  /** Stops this process now, as `System.exit` or a fatal fault handler does. The machine keeps running. */
  halt(reason: string): void
}
