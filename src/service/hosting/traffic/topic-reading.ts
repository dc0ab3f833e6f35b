/**
 * Follows how one process reads one topic. A load begins when the process asks for the ends or fetches, and is complete
 * when it has got all records before the ends that it saw. Another one begins when it goes back, or reads towards a
 * later end that it has asked for. A process may instead read up to a barrier (barriers.ts).
 * Partitions are named as `topic-partition`.
 */
import { type Micros, msToUs } from '../../../base/time.ts'
import type { Barriers } from './barriers.ts'
import type { LogShapes } from './log-shapes.ts'

/** A consumer that works fetches each of its partitions more often than this. */
export const FETCH_WITHIN_US = msToUs(6_000)

export type Shapes = Pick<LogShapes, 'startOf' | 'nextRecord'>

export class TopicReading {
  /** The partitions that had records when the process first asked for the topic. */
  readonly filled: readonly string[]
  firstFetchAt: Micros | undefined = undefined
  /** When it last fetched, or first asked for an end. A process need not fetch a topic that it finds empty. */
  lastAt: Micros
  hasAskedForEnd = false
  readonly barriers: Barriers
  private readonly shapes: Shapes
  /** The number of the present load, and those that have got records although they had nothing to load. */
  private load = 0
  private readonly withoutBacklog = new Set<number>()
  private hasStayedAtEnd = false
  /** When its consumer last got records, and for each earlier consumer the time from then until its end. */
  private gotAt: Micros | undefined = undefined
  private readonly endings: (readonly [from: Micros, until: Micros])[] = []
  /** The end of the latest load, and the offset that this load has reached. */
  private readonly ends = new Map<string, number>()
  private readonly reached = new Map<string, number>()
  /** The latest end that it has asked for since its last fetch, and the offset of that fetch. */
  private readonly nextEnds = new Map<string, number>()
  private readonly positions = new Map<string, number>()
  /** The offset after the records that the latest load has got, and what it has committed since it got some. */
  private readonly got = new Map<string, number>()
  private readonly committed = new Map<string, number>()
  /** Its present series of fetches has begun before an end. */
  private hasBacklog = false
  private atEndSince: Micros | undefined = undefined
  private respondedAt: Micros = 0

  constructor(shapes: Shapes, filled: readonly string[], now: Micros, barriers: Barriers) {
    this.shapes = shapes
    this.barriers = barriers
    this.filled = filled
    this.lastAt = now
  }

  isToldEnd(partition: string, end: number): void {
    if (end < 0) return
    this.hasAskedForEnd = true
    this.nextEnds.set(partition, end)
    if (!this.ends.has(partition)) this.ends.set(partition, end)
  }

  fetches(offsets: ReadonlyMap<string, number>, now: Micros): void {
    const hasPaused = now - Math.max(this.lastAt, this.respondedAt) > FETCH_WITHIN_US && this.isLoaded
    if (hasPaused) [this.hasBacklog, this.atEndSince] = [false, undefined]
    if (hasPaused) this.load++
    this.barriers.fetches()
    for (const [partition, offset] of offsets) {
      const end = this.nextEnds.get(partition)
      const goesBack = offset < ((hasPaused ? this.reached : this.positions).get(partition) ?? 0)
      if (!this.positions.has(partition) && this.filled.includes(partition))
        this.hasBacklog ||= offset < (this.ends.get(partition) ?? Infinity)
      if (goesBack || (end !== undefined && offset < end && this.hasReachedEnd(partition))) {
        if (end !== undefined) this.ends.set(partition, end)
        for (const ofLoad of [this.reached, this.got, this.committed]) ofLoad.delete(partition)
        this.load++
        this.hasBacklog = true
        this.atEndSince = undefined
      }
      this.nextEnds.delete(partition)
      this.positions.set(partition, offset)
      this.reaches(partition, offset)
    }
    this.firstFetchAt ??= now
    this.lastAt = now
    this.atEndSince = this.isLoaded ? (this.atEndSince ?? now) : undefined
    this.hasStayedAtEnd ||= now - (this.atEndSince ?? now) > FETCH_WITHIN_US
  }

  responds(now: Micros): void {
    this.respondedAt = now
  }

  /** @param next the offset after the records */
  getsRecords(partition: string, next: number, highWatermark: number): void {
    if (!this.ends.has(partition) && highWatermark >= 0) this.ends.set(partition, highWatermark)
    this.reaches(partition, next)
    this.got.set(partition, next)
    this.gotAt = this.respondedAt
    if (!this.hasBacklog) this.withoutBacklog.add(this.load)
    this.barriers.getsRecords(partition, next, this.load)
  }

  endsConsumer(now: Micros): void {
    if (this.gotAt === undefined) return
    this.endings.push([this.gotAt, now])
    this.gotAt = undefined
    this.load++
  }

  /** A consumer that crashes leaves its group like one that is done, and only its log tells them apart. */
  hasEndedBy(errors: readonly { readonly time: Micros }[]): boolean {
    return this.endings.some(([from, until]) => errors.some(({ time }) => from <= time && time <= until))
  }

  get hasReadBarrier(): boolean {
    return this.barriers.loads.size > 0
  }

  /** It has kept fetching at the end, or has got records without a barrier although it had nothing to load. */
  get hasWaitedForRecords(): boolean {
    if (this.hasStayedAtEnd || this.withoutBacklog.size === 0) return this.hasStayedAtEnd
    const { loads } = this.barriers
    return [...this.withoutBacklog].some(load => !loads.has(load))
  }

  commits(partition: string, offset: number): void {
    if (this.got.has(partition)) this.committed.set(partition, offset)
  }

  /** It commits, but not all that it has got. A consumer that crashes at a record leaves its group in this state. */
  get hasCommittedPart(): boolean {
    const isBehind = ([partition, next]: readonly [string, number]): boolean =>
      this.shapes.nextRecord(partition, this.committed.get(partition) ?? 0) < next
    return this.committed.size > 0 && [...this.got].some(isBehind)
  }

  get isLoaded(): boolean {
    return [...this.ends.keys()].every(partition => this.hasReachedEnd(partition))
  }

  hasAskedFor(partition: string): boolean {
    return this.ends.has(partition) || this.reached.has(partition)
  }

  private hasReachedEnd(partition: string): boolean {
    const offset = this.reached.get(partition) ?? this.shapes.startOf(partition)
    return this.shapes.nextRecord(partition, offset) >= (this.ends.get(partition) ?? 0)
  }

  private reaches(partition: string, offset: number): void {
    this.reached.set(partition, Math.max(offset, this.reached.get(partition) ?? 0))
  }
}
