/**
 * The `Env` of code that works in one log directory: the broker's `Env` with another disk. If the directory fails, its
 * running tasks and timers end silently. In Kafka, KafkaScheduler logs and ignores such exceptions.
 */
import type { RandomCause } from '../../../base/random.ts'
import type { Future, Task } from '../../../base/task.ts'
import type { Micros, Millis } from '../../../base/time.ts'
import type { Buggify } from '../../../config/buggify.ts'
import type { Defects } from '../../../catalogue/defects.ts'
import type { Fixes } from '../../../catalogue/known-issues/known-issues.ts'
import type { Disk } from '../../../simulator/api/disk.ts'
import type { Env, Timer } from '../../../simulator/api/env.ts'
import type { Network } from '../../../simulator/api/network.ts'
import type { Observation } from '../../../simulator/api/observation.ts'
import type { StallPoint } from '../../../simulator/api/pause-points.ts'
import { isStorageError } from './guarded-disk.ts'

export class LogDirectoryEnv implements Env {
  readonly node: string
  readonly incarnation: number
  readonly network: Network
  readonly disk: Disk
  readonly disks: readonly Disk[]
  readonly defects: Defects
  readonly fixes: Fixes
  readonly newestRequests: Map<string, number>
  readonly buggify: Buggify
  readonly forcing: Env['forcing']
  private readonly env: Env

  constructor(env: Env, disk: Disk) {
    this.env = env
    this.disk = disk
    this.disks = [disk]
    this.node = env.node
    this.incarnation = env.incarnation
    this.network = env.network
    this.defects = env.defects
    this.fixes = env.fixes
    this.newestRequests = env.newestRequests
    this.buggify = env.buggify
    this.forcing = env.forcing
  }

  get isAlive(): boolean {
    return this.env.isAlive
  }

  get isTraced(): boolean {
    return this.env.isTraced
  }

  get cause(): number {
    return this.env.cause
  }

  set cause(cause: number) {
    this.env.cause = cause
  }

  peekNow(): Micros {
    return this.env.peekNow()
  }

  now(): Micros {
    return this.env.now()
  }

  wallClock(): Millis {
    return this.env.wallClock()
  }

  timer(delay: Micros, callback: () => void): Timer {
    return this.env.timer(delay, () => {
      try {
        callback()
      } catch (error) {
        if (!isStorageError(error)) throw error
      }
    })
  }

  sleep(delay: Micros): Future<void> {
    return this.env.sleep(delay)
  }

  spawn(name: string, task: Task<void>): void {
    this.env.spawn(name, untilOffline(task))
  }

  pause(label: StallPoint): Task<void> {
    return this.env.pause(label)
  }

  draw(purpose: string, a?: RandomCause, b?: RandomCause): number {
    return this.env.draw(purpose, a, b)
  }

  nextDrawIndex(series: string): number {
    return this.env.nextDrawIndex(series)
  }

  observe(event: Observation): number {
    return this.env.observe(event)
  }

  halt(reason: string): void {
    this.env.halt(reason)
  }
}

/** Runs a task, and ends it silently when its log directory goes offline. */
export function* untilOffline(task: Task<void>): Task<void> {
  try {
    yield* task
  } catch (error) {
    if (!isStorageError(error)) throw error
  }
}
