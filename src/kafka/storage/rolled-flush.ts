/**
 * After a new segment is rolled, flushes the producer snapshot and the previous segments in the background
 * (UnifiedLog#roll schedules "flush-log").
 *
 * Unlike Kafka, where up to `background.threads` such flushes run at once, each log runs one flush at a time, and the
 * next flush covers all segments rolled meanwhile. A flush begins where the last finished flush ended, so flushes that
 * run at once would all write the same segments to disk. That would take long for a log that rolls at every batch, for
 * example because of distant timestamps.
 */
import type { Task } from '../../base/task.ts'
import type { File } from '../../simulator/api/disk.ts'
import type { Env } from '../../simulator/api/env.ts'
import { forcedStall } from '../../simulator/api/force.ts'

/** About the longest time for which the buggify site `slow-flush` keeps the background threads busy. */
const BUSY_MS = 2_000

export class RolledFlush {
  private readonly env: Env
  private readonly topic: string
  private readonly flush: (upTo: number) => Task<void>
  private upTo = 0
  private snapshots: File[] = []
  private isDue = false
  private isUnderWay = false

  constructor(env: Env, topic: string, flush: (upTo: number) => Task<void>) {
    this.env = env
    this.topic = topic
    this.flush = flush
  }

  /** Called when a segment begins at `baseOffset`. `snapshot` contains the producer state at that offset. */
  rolled(baseOffset: number, snapshot: File | undefined): void {
    this.upTo = baseOffset
    this.isDue = true
    if (snapshot !== undefined) this.snapshots.push(snapshot)
    if (!this.isUnderWay) this.env.spawn('log-flush', this.run())
    this.isUnderWay = true
  }

  private *run(): Task<void> {
    while (this.isDue) {
      yield* this.env.pause('log.flush')
      const stall = forcedStall(this.env, 'slow-flush', this.topic, BUSY_MS)
      if (stall !== undefined) yield* stall
      this.isDue = false
      const { upTo, snapshots } = this
      this.snapshots = []
      for (const snapshot of snapshots) yield* snapshot.fsync()
      yield* this.flush(upTo)
    }
    this.isUnderWay = false
  }
}
