/** Hands out the cases of one subject, counts their results, and decides when the subject has to stop. */
import { shapeOf } from '../../../base/text/text-shape.ts'
import { includesReason } from '../../../trial/same-failure.ts'
import { type CampaignShard, casesOfShard, indexInCampaign, WHOLE } from './shards.ts'
import type { Subject, SubjectEnding } from './subject.ts'
import type { UnknownReason } from '../../../../checkers/verdict.ts'

export interface CampaignLimits {
  /** No case begins after this time. 0 or absent: no limit. */
  readonly timeMs?: number | undefined
  /** 0 or absent: no limit. */
  readonly maxFailures?: number | undefined
  readonly shard?: CampaignShard | undefined
  readonly signal?: AbortSignal | undefined
  readonly onProgress?: ((line: string) => void) | undefined
  /** The clock, in milliseconds. */
  readonly now?: () => number
}

interface CountedFailure {
  /** Equal reasons mean equal failures. */
  readonly reason?: string | undefined
  /** A duplicate ends no subject before the first tier of cases, which looks for losses, has been taken. */
  readonly isDuplicate?: boolean
  /** The failure ends no subject before this many cases have been settled. */
  readonly countsFrom?: number
}

/** When this many first results of a deterministic subject are unknown for one reason, its setup is wrong. */
export const MAX_UNKNOWN_AT_START = 10
/** When most of at least this many results have one failure that needs no fault, later results would repeat it. */
export const MAX_FAILING_AT_START = 10
/** Other subjects run in real time, so they are given up after this many unknown results in all. */
const MAX_UNKNOWN = 2

export class Scheduler<Case> {
  /** The limits of this subject; Infinity: none. */
  readonly deadline: number
  readonly maxFailures: number
  readonly shard: CampaignShard
  /** The number of cases that were handed out, and not put back. */
  taken = 0
  /** The first reason that was given to `unknown`. */
  unknownReason: UnknownReason | undefined
  private readonly subject: Subject<Case>
  private readonly limits: CampaignLimits
  private readonly now: () => number
  private isPlanned = false
  private queue: Case[] = []
  /** Cases after `queue`, which are made only when they are taken. */
  private series: { next: number; end: number; readonly at: (nth: number) => Case } | undefined
  private firstTier = new Set<Case>()
  /** The cases of a deterministic subject that wait for `settle` or for earlier cases, in the order of `take`. */
  private readonly open = new Map<Case, ((isWanted: boolean) => void) | undefined>()
  /** A new iterator for each result would pass over all deleted entries, of which a fleet has thousands. */
  private readonly order = this.open.keys()
  private oldest: Case | undefined
  private settled = 0
  private resumedAt = 0
  private hasDropped = false
  private readonly found = new Set<CountedFailure>()
  private readonly reasons = new Set<string>()
  private unknowns = 0
  private isGivenUp = false
  private repeatsAfter = Infinity

  constructor(subject: Subject<Case>, limits: CampaignLimits) {
    this.subject = subject
    this.limits = limits
    this.now = limits.now ?? Date.now
    this.deadline = this.now() + (limits.timeMs || Infinity)
    this.maxFailures = limits.maxFailures || Infinity
    this.shard = limits.shard ?? WHOLE
  }

  /**
   * Sets the cases, in place of any earlier plan.
   * @param shardOf absent: the shards take turns
   * @returns the cases of this shard
   */
  plan(cases: readonly Case[], firstTier: readonly Case[] = [], shardOf?: (one: Case) => number): readonly Case[] {
    const own = cases.filter((one, at) => (shardOf?.(one) ?? at % this.shard.of) === this.shard.index)
    this.queue = [...own]
    this.firstTier = new Set(firstTier)
    this.taken = 0
    this.isPlanned = true
    return own
  }

  /**
   * Plans more cases than a list could hold.
   * @param block a shard takes this many cases in a row
   * @param done the number of this shard's first cases that ran before the campaign was resumed
   */
  planSeries(length: number, caseAt: (index: number) => Case, { block = 1, done = 0 } = {}): void {
    this.plan([])
    const at = (nth: number): Case => caseAt(indexInCampaign(nth, block, this.shard))
    this.series = { next: done, end: casesOfShard(length, block, this.shard), at }
    this.taken = this.settled = this.resumedAt = done
  }

  /** Sets the length of a series that was planned before its length was known. It must have blocks of one case. */
  endSeriesAt(length: number): void {
    this.series!.end = casesOfShard(length, 1, this.shard)
  }

  /** Adds cases such as retries to this shard: before the first waiting case that `before` accepts, or else last. */
  add(cases: readonly Case[], before: (waiting: Case) => boolean = () => false): void {
    const at = this.queue.findIndex(before)
    this.queue.splice(at < 0 ? this.queue.length : at, 0, ...cases)
  }

  /** Takes these waiting cases for another thread, without a progress line. */
  takeAll(cases: readonly Case[]): readonly Case[] {
    this.queue = this.queue.filter(one => !cases.includes(one))
    this.taken += cases.length
    return cases
  }

  /** Returns cases that were taken, but have not run. They come next, unless `before` places them as in `add`. */
  putBack(cases: readonly Case[], before: (waiting: Case) => boolean = () => true): void {
    this.add(cases, before)
    this.taken -= cases.length
    for (const one of cases) this.open.delete(one)
  }

  get waiting(): readonly Case[] {
    return this.queue
  }

  /** @returns the first waiting case that fits; undefined if there is none, or a limit is reached */
  take(fits: (waiting: Case) => boolean = () => true): Case | undefined {
    const { queue, series, subject } = this
    if (this.ended !== undefined) return undefined
    if (queue.length === 0 && series !== undefined) queue.push(series.at(series.next++))
    const at = queue.findIndex(fits)
    if (at < 0) return undefined
    const next = queue.splice(at, 1)[0]!
    const number = ++this.taken
    if (this.isDeterministic) this.open.set(next, undefined)
    const line = subject.describe?.(next, { number, total: number + this.left })
    if (line !== undefined) this.limits.onProgress?.(line)
    return next
  }

  /**
   * Puts the results of a deterministic subject into the order of its cases, so that the number of workers changes
   * nothing. `count` is called once all earlier cases are settled, with false if their results have ended the subject.
   */
  settle(taken: Case, count: (isWanted: boolean) => void): void {
    this.open.set(taken, count)
    while (this.open.size > 0) {
      if (!this.open.has(this.oldest!)) this.oldest = this.order.next().value
      const ready = this.open.get(this.oldest!)
      if (ready === undefined) return
      this.open.delete(this.oldest!)
      const isWanted = !this.isStopped
      if (isWanted) this.settled++
      else this.hasDropped = true
      ready(isWanted)
    }
  }

  /** Stops waiting for cases that a run has left without a result, as it does after an interrupt. */
  flush(): void {
    for (const [taken, ready] of this.open) if (ready === undefined) this.settle(taken, () => (this.hasDropped = true))
  }

  /** A failure without a known cause adds nothing to an equal one that has a cause. */
  isNew(reason: string): boolean {
    return ![...this.reasons].some(earlier => includesReason(earlier, reason))
  }

  /** Makes equal failures repetitions, without counting one. */
  remember(reason: string): void {
    this.reasons.add(reason)
  }

  /** Counts a failure, new or not. @returns a function that withdraws it, for a failure that is yet to be confirmed */
  fail({ ...failure }: CountedFailure = {}): () => void {
    if (failure.reason !== undefined) this.remember(failure.reason)
    this.found.add(failure)
    return () => void this.found.delete(failure)
  }

  get failures(): number {
    return this.found.size
  }

  /** Counts a result without a verdict. */
  unknown(why: UnknownReason): void {
    this.unknownReason ??= why
    if (!this.isDeterministic) this.isGivenUp ||= ++this.unknowns >= MAX_UNKNOWN
    // Beside an operation that throws, the others are still checked, and a later case may show a violation.
    else if (why.reasonCode !== 'operation-error' && shapeOf(why.reason) === shapeOf(this.unknownReason.reason))
      this.isGivenUp ||= ++this.unknowns === MAX_UNKNOWN_AT_START && this.unknowns === this.settled - this.resumedAt
  }

  /** Ends the subject, because no further case could have a verdict. */
  giveUp(): void {
    this.isGivenUp = true
  }

  /** Ends the subject once this many cases are settled, because each further case would repeat a failure. */
  stopRepeatingAfter(cases: number): void {
    this.repeatsAfter = cases
  }

  /** True if all cases before this one are settled, and have not ended the subject. Its result is then wanted. */
  isNext(taken: Case): boolean {
    return this.open.keys().next().value === taken && !this.isStopped
  }

  /** True if each case that was taken is settled. */
  get isIdle(): boolean {
    return this.open.size === 0
  }

  /** Why no further case begins; undefined while one may. */
  get ended(): SubjectEnding | undefined {
    if (this.hasDropped) return this.limit ?? 'unknown'
    return this.isPlanned && this.left === 0 ? 'complete' : this.limit
  }

  /** The limit that has been reached, whether or not cases are left. */
  get limit(): Exclude<SubjectEnding, 'complete'> | undefined {
    if (this.limits.signal?.aborted === true) return 'interrupt'
    if (this.hasEnoughFailures) return 'failures'
    if (this.isGivenUp) return 'unknown'
    return this.isTimeUp ? 'time' : undefined
  }

  get isTimeUp(): boolean {
    const reservedMs = this.deadline === Infinity ? 0 : (this.subject.reservedMs?.() ?? 0)
    return this.now() + reservedMs >= this.deadline && this.subject.needsMoreTime?.() !== true
  }

  /** True if the results so far end the subject. The time does not count: a case that began in time is kept. */
  get isStopped(): boolean {
    return this.isGivenUp || this.hasEnoughFailures
  }

  private get hasEnoughFailures(): boolean {
    if (this.settled >= this.repeatsAfter) return true
    if (this.found.size < this.maxFailures) return false
    const seeksLosses = this.queue.some(one => this.firstTier.has(one))
    const counts = ({ isDuplicate = false, countsFrom = 0 }: CountedFailure): boolean =>
      countsFrom <= this.settled && !(isDuplicate && seeksLosses)
    return [...this.found].filter(counts).length >= this.maxFailures
  }

  /** The number of cases that are yet to be taken. */
  get left(): number {
    return this.queue.length + (this.series === undefined ? 0 : Math.max(0, this.series.end - this.series.next))
  }

  private get isDeterministic(): boolean {
    return this.subject.capabilities.includes('deterministic')
  }
}
