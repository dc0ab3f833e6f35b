/**
 * Decides how long a trial waits for work that comes after the offsets are committed: a timer, the relay of an outbox,
 * or a batch that is flushed later. A record makes progress when its id first reaches a destination (a "way": a topic,
 * the database or an HTTP endpoint). A heartbeat or an endless retry is therefore no progress.
 */
import type { Micros } from '../../../base/time.ts'
import type { ByteTap } from '../runtime.ts'
import { idsIn } from '../../side-effects.ts'
import { type RowWrite, TIMER_US } from '../../record/writes.ts'
import { LONG_QUIET_US, QUIET_US } from './quiet-periods.ts'
import type { TimerWait } from './timer-wait.ts'

/** Writes without an id may be work on records too. After this time without progress they count as background work. */
const OWN_WRITES_US = 2 * LONG_QUIET_US
/** The part of a plan's time for recovery that is meant for late work. */
export const LATE_WORK_MS = 600_000

export interface LateWorkOptions {
  /** The services get `LONG_QUIET_US` even if each record has had a side effect. */
  readonly waitsLong: boolean
  /** They also get it once a timer has written a result, because its next tick may write that result again. */
  readonly waitsForTimers?: boolean
  /** Absent for real processes, whose timers are not seen. */
  readonly timers?: TimerWait | undefined
  /** A record is only done when its id has been sent to a topic. */
  readonly expectsRecords: boolean
  /** With a backlog or slow calls, a worker may need minutes to move all records from one table to the next. */
  readonly rows?: { readonly committed: readonly Pick<RowWrite, 'table' | 'ids' | 'time'>[] } | undefined
}

export class LateWork {
  private readonly now: () => Micros
  private readonly options: LateWorkOptions
  /** For the id of each fetched record, the destinations to which the services have sent it. */
  private readonly ways = new Map<number, Set<string>>()
  /** When each id was last fetched. */
  private readonly fetchedAt = new Map<number, Micros>()
  private lastFetchAt: Micros = 0
  private hasTimer = false
  private readonly onWrite: ((id: number) => void) | undefined
  /** When an id was last fetched for the first time, or reached a new destination. */
  progressAt: Micros = 0
  /** The trial ended after only `QUIET_US`, or before a timer, so more work may have been pending. */
  wasShort = false
  /** True while a store holds work on records that is still to be done. */
  isQueued: () => boolean = () => false
  firstFetchAt: Micros | undefined = undefined
  /** Has an entry for each time that an id reached a new destination. */
  readonly arrivals: (readonly [id: number, time: Micros])[] = []

  constructor(now: () => Micros, options: LateWorkOptions, onWrite?: (id: number) => void) {
    this.onWrite = onWrite
    this.now = now
    this.options = options
  }

  fetched(ids: Iterable<number>): void {
    for (const id of ids) {
      this.fetchedAt.set(id, (this.lastFetchAt = this.now()))
      if (this.ways.has(id)) continue
      this.ways.set(id, new Set())
      this.firstFetchAt ??= this.now()
      this.progressAt = this.now()
    }
  }

  /** Stops waiting for an HTTP request that the service did not accept, unless it has had a side effect already. */
  mayNeverLeave(id: number): void {
    if (this.ways.get(id)?.size === 0) this.ways.delete(id)
  }

  /** Notes that a service has sent these ids to a destination: `topic NAME`, `database` or an HTTP endpoint. */
  left(way: string, ids: Iterable<number>): void {
    for (const id of ids) {
      this.onWrite?.(id)
      this.hasTimer ||= this.now() - (this.fetchedAt.get(id) ?? Infinity) > TIMER_US
      const ways = this.ways.get(id)
      if (ways === undefined || ways.has(way)) continue
      ways.add(way)
      this.arrivals.push([id, this.now()])
      this.progressAt = this.now()
    }
  }

  /** Follows a connection to a database. @param writes picks the messages of writes out of what the client sends */
  followStatements(inner: ByteTap | undefined, writes: { read(bytes: Uint8Array): readonly Uint8Array[] }): ByteTap {
    return {
      sends: (bytes, send) => {
        const texts = writes.read(bytes).map(message => Buffer.from(message).toString('latin1', 5))
        this.left('database', idsIn(texts.join(' ')))
        if (inner === undefined) send()
        else inner.sends(bytes, send)
      },
      received: bytes => inner?.received(bytes),
    }
  }

  /** @param workedAt when a service last changed anything */
  isOver(workedAt: Micros): boolean {
    if (!this.isQuiet(workedAt)) return false
    const { timers } = this.options
    if (this.isQueued() || timers?.isWaiting(this.now(), Math.max(this.progressAt, this.lastFetchAt))) {
      this.wasShort = false
      return false
    }
    this.wasShort ||= timers?.skipsSome === true
    return true
  }

  private isQuiet(workedAt: Micros): boolean {
    const sinceProgress = this.now() - this.progressAt
    if (this.now() - workedAt >= LONG_QUIET_US) return true
    if (sinceProgress >= OWN_WRITES_US && this.now() - this.rowProgressAt >= OWN_WRITES_US) return true
    const { waitsLong, waitsForTimers = false } = this.options
    this.wasShort = !waitsLong && !(waitsForTimers && this.hasTimer) && sinceProgress >= QUIET_US && this.haveAllLeft
    return this.wasShort
  }

  /** When an id was last written to a table for the first time, or for the second, which may mark it as done. */
  private get rowProgressAt(): Micros {
    const counts = new Map<string, number>()
    let last = 0
    for (const { table, ids, time } of this.options.rows?.committed ?? [])
      for (const id of ids) {
        const earlier = counts.get(`${table} ${id}`) ?? 0
        counts.set(`${table} ${id}`, earlier + 1)
        if (earlier < 2 && this.ways.has(id)) last = time
      }
    return last
  }

  private get haveAllLeft(): boolean {
    const counts = (way: string): boolean => !this.options.expectsRecords || way.startsWith('topic ')
    return this.ways.size > 0 && [...this.ways.values()].every(ways => [...ways].some(counts))
  }
}
