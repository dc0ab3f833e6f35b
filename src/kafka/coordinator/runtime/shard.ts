/**
 * One state partition that a coordinator leads, for one leader epoch. It holds two copies of the state: `state`
 * includes all appended records and is used by operations; `committed()` includes only records below the high watermark
 * and is used by reads. Kafka keeps one copy with snapshots (SnapshotRegistry, TimelineHashMap), with the same results.
 *
 * Records are appended first and replayed afterwards, so a rejected append needs no rollback. Records that were
 * appended but never commit disappear with the shard when leadership is lost.
 */
import { Fifo } from '../../../base/fifo.ts'
import type { Env, Timer } from '../../../simulator/api/env.ts'
import { msToUs } from '../../../base/time.ts'
import type { Millis } from '../../../base/time.ts'
import type { CoordinatorRecord } from '../coordinator-record.ts'
import type { RecordPosition } from '../load-state.ts'
import type { StateLog } from '../state-logs.ts'

/**
 * State that is built from records. Only these two methods change it, and the result depends only on their arguments.
 */
export interface CoordinatorState {
  replay(record: CoordinatorRecord, at: RecordPosition): void
  /** The producer's transaction has ended. Its pending records take effect or are dropped. */
  replayEndTransaction(producerId: number, producerEpoch: number, commit: boolean, offset: number): void
}

/** A timer that has fired; its operation waits in the queue. */
export interface DueTimer {
  readonly name: string
  readonly operation: () => readonly CoordinatorRecord[]
  readonly retries: boolean
  /** Call when the operation runs. Returns false when the timer was replaced or cancelled in the meantime. */
  take(): boolean
}

interface Scheduled {
  readonly retries: boolean
  readonly timer: Timer
  readonly operation: DueTimer['operation']
}

interface Step {
  readonly offset: number
  readonly apply: (state: CoordinatorState) => void
}

export class Shard<S extends CoordinatorState> {
  readonly env: Env
  readonly partition: number
  /** Leader epoch of the state partition. */
  readonly coordinatorEpoch: number
  readonly state: S
  private readonly log: () => StateLog | undefined
  private readonly committedState: S
  /** Changes that `state` includes and `committedState` does not, in order of offsets. */
  private readonly ahead = new Fifo<Step>()
  private readonly timers = new Map<string, Scheduled>()
  private readonly runTimer: (shard: Shard<S>, timer: DueTimer) => void
  private readonly onCommitted: ((state: S, offset: number) => void) | undefined
  private lastWritten = -1
  /** Offset of the last record when loading finished; -1: none. */
  private lastLoaded = -1

  constructor(o: {
    readonly env: Env
    readonly partition: number
    readonly coordinatorEpoch: number
    readonly createState: () => S
    readonly log: () => StateLog | undefined
    /** Runs a timer's operation in the shard's queue. */
    readonly runTimer: (shard: Shard<S>, timer: DueTimer) => void
    /** Called when the committed state has advanced. It then includes the records up to `offset`. */
    readonly onCommitted?: ((state: S, offset: number) => void) | undefined
  }) {
    this.env = o.env
    this.partition = o.partition
    this.coordinatorEpoch = o.coordinatorEpoch
    this.state = o.createState()
    this.committedState = o.createState()
    this.log = o.log
    this.runTimer = o.runTimer
    this.onCommitted = o.onCommitted
  }

  /** Offset of the last record applied to `state`; -1: none. */
  get lastWrittenOffset(): number {
    return this.lastWritten
  }

  get loadedOffset(): number {
    return this.lastLoaded
  }

  /** Call when the whole log has been replayed. */
  loaded(): void {
    this.lastLoaded = this.lastWritten
  }

  /** The state up to the current high watermark. It does not advance while the log is in another leader epoch. */
  committed(): S {
    const log = this.log()
    const highWatermark = log?.leaderEpoch === this.coordinatorEpoch ? log.highWatermark : 0
    let reached = -1
    for (let next = this.ahead.peek(); next !== undefined && next.offset < highWatermark; next = this.ahead.peek()) {
      next.apply(this.committedState)
      reached = next.offset
      this.ahead.shift()
    }
    if (reached !== -1) this.onCommitted?.(this.committedState, reached)
    return this.committedState
  }

  record(record: CoordinatorRecord, at: RecordPosition): void {
    this.apply(at.offset, state => state.replay(record, at))
  }

  endTransaction(producerId: number, producerEpoch: number, commit: boolean, offset: number): void {
    this.apply(offset, state => state.replayEndTransaction(producerId, producerEpoch, commit, offset))
  }

  /**
   * Queues the operation after `delayMs` and appends its records. Replaces a timer with the same name. With `retries`
   * the operation runs again if the log refuses its records (CoordinatorTimer#schedule).
   */
  schedule(
    name: string,
    delayMs: Millis,
    operation: () => readonly CoordinatorRecord[],
    { retries = true } = {},
  ): void {
    this.cancel(name)
    const timer = this.env.timer(msToUs(delayMs), () => {
      const take = (): boolean => this.timers.get(name)?.timer === timer && this.timers.delete(name)
      this.runTimer(this, { name, operation, retries, take })
    })
    this.timers.set(name, { timer, operation, retries })
  }

  /** Lets the timer with this name fire now, if there is one. */
  fireEarly(name: string): void {
    const scheduled = this.timers.get(name)
    if (scheduled !== undefined) this.schedule(name, 0, scheduled.operation, { retries: scheduled.retries })
  }

  cancel(name: string): void {
    this.timers.get(name)?.timer.cancel()
    this.timers.delete(name)
  }

  cancelAll(): void {
    for (const { timer } of this.timers.values()) timer.cancel()
    this.timers.clear()
  }

  private apply(offset: number, apply: (state: CoordinatorState) => void): void {
    apply(this.state)
    this.ahead.push({ offset, apply })
    this.lastWritten = offset
  }
}
