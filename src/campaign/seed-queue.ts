/**
 * Hands out the trials of a campaign until its trials, its time or its failures are used up, and knows which failures
 * are new.
 */
import { includesReason, reasonOf, shapeOf } from '../trial/same-failure.ts'
import { indexInCampaign, placeInShard, WHOLE } from './search/blocks.ts'
import { LearningSearch } from './search/learning-search.ts'
import type { CampaignJob, CampaignOptions, CampaignTotals, EarlierTrial, TrialSummary } from './campaign.ts'
import { jobOf } from './jobs.ts'

/** When this many first trials are unknown for one reason, the setup is wrong: more trials would show nothing. */
const MAX_UNKNOWN_AT_START = 10
/** A failure that only a first deployment has ends no campaign before this many trials: it would hide worse ones. */
const MIN_TRIALS_BEFORE_MINOR = 20
export const isMinor = (anomaly: string | undefined): boolean => anomaly === 'skipped-by-new-group'

export class SeedQueue {
  /** Undefined in a random search. */
  readonly learning: LearningSearch | undefined
  private readonly options: CampaignOptions
  private readonly totals: CampaignTotals
  private readonly workloads: readonly string[]
  private readonly startedAt = Date.now()
  /** Trials of this shard that were handed out or skipped. */
  private taken: number
  /** In place of `taken` for an executor that runs ahead: what one thread would have taken by now. */
  private passed: number | undefined
  /** Failing trials that are not in `failing`, because they are folded. */
  private readonly foldedFailures: number
  /** Trials that an earlier process of this campaign has finished, by index. */
  private readonly finished: ReadonlyMap<number, EarlierTrial>
  /** Indices of trials from which the search has yet to learn. */
  private readonly awaited = new Set<number>()
  /** Workers that wait for the end of another trial. */
  private readonly waiting: (() => void)[] = []
  /** Indices of failing trials, also of those that are still being shrunk. */
  private readonly failing = new Set<number>()
  /** Those of them that are minor (`isMinor`). */
  private readonly minor = new Set<number>()
  /** For each that is a duplicate, the index of the trial from which it counts. */
  private readonly countsFrom = new Map<number, number>()
  /** Reasons of the failures so far, as `reasonOf` gives them. Equal reasons mean equal failures. */
  private readonly reasons: Set<string>
  /** A user's workload has an error that would prevent the judgement of all further trials. */
  private isMistaken = false
  /** The reasons of the trials so far, while all are unknown for one reason; undefined afterwards. */
  private unknownAtStart: string[] | undefined
  private isHopeless = false

  /** `totals` are those of the campaign, which change while it runs. */
  constructor(options: CampaignOptions, totals: CampaignTotals) {
    const { earlier = [], workloads = [options.generate.workload], baseSeed, corpus = [], search, folded } = options
    this.options = options
    this.totals = totals
    this.workloads = workloads
    this.learning =
      search === 'learning' ? new LearningSearch({ baseSeed, workloads, corpus }, folded?.best) : undefined
    this.taken = folded?.count ?? 0
    this.foldedFailures = Object.values(folded?.totals ?? {}).reduce((sum, { invalid }) => sum + invalid, 0)
    this.finished = new Map(earlier.map(trial => [trial.index, trial]))
    for (const { index, isFailed, countsFrom } of earlier) {
      if (isFailed) this.failing.add(index)
      if (countsFrom !== undefined) this.countsFrom.set(index, countsFrom)
    }
    this.reasons = new Set(earlier.flatMap(({ reason }) => reason ?? []))
    const mayStop = options.onHopeless !== undefined && earlier.every(({ verdict }) => verdict === 'unknown')
    this.unknownAtStart = mayStop && this.taken === 0 ? [] : undefined
  }

  async next(): Promise<CampaignJob | undefined> {
    const { search = 'random', shard = WHOLE } = this.options
    for (;;) {
      const index = indexInCampaign(this.taken, search, shard)
      const earlier = this.finished.get(index)
      if (index >= this.options.trials || (earlier === undefined && this.isExhausted())) return undefined
      const job = jobOf(index, this.options.baseSeed, this.workloads, this.learning)
      if (job === undefined) {
        if (this.isExhausted()) return undefined
        await new Promise<void>(resolve => this.waiting.push(resolve))
        continue
      }
      this.taken++
      this.awaited.add(index)
      if (earlier === undefined) return job
      this.learnFrom(earlier)
    }
  }

  /** See `CampaignHost`. The time does not count here: a trial that has run in time is kept. */
  isWanted({ index }: CampaignJob): boolean {
    const { search = 'random', shard = WHOLE } = this.options
    const place = placeInShard(index, search, shard)
    this.passed = place + 1
    return !this.isStopped(place)
  }

  /** Counts a failing trial. @returns false when the campaign merges failures and already has an equal failure */
  isNewFailure(summary: TrialSummary): boolean {
    const { workload, clusterBug, failure = clusterBug } = summary
    if (clusterBug === undefined) this.fails(summary)
    // Shrinking takes long, and other workers need not wait for it.
    this.learnFrom(summary)
    if (this.options.mergesFailures !== true || failure === undefined) return true
    const reason = reasonOf(workload, failure.finding, summary.cause)
    // A failure without a known cause adds nothing to an equal one that has a cause.
    const isNew = ![...this.reasons].some(earlier => includesReason(earlier, reason))
    if (isNew) this.reasons.add(reason)
    return isNew
  }

  end(summary: TrialSummary): void {
    if (summary.failure !== undefined) this.fails(summary)
    this.isHopeless ||= summary.isHopeless === true
    this.isMistaken ||= summary.mistake !== undefined
    this.countUnknown(summary)
    this.learnFrom(summary)
  }

  private fails(summary: TrialSummary): void {
    this.failing.add(summary.index)
    if (summary.countsFrom !== undefined) this.countsFrom.set(summary.index, summary.countsFrom)
    if (isMinor(summary.failure?.finding.anomaly)) this.minor.add(summary.index)
  }

  private countUnknown({ verdict, reason = '' }: TrialSummary): void {
    const reasons = this.unknownAtStart
    if (reasons === undefined || this.isHopeless) return
    const [first = reason] = reasons
    if (verdict !== 'unknown' || shapeOf(reason) !== shapeOf(first)) this.unknownAtStart = undefined
    else if (reasons.push(reason) === MAX_UNKNOWN_AT_START && this.hasMore()) {
      this.isHopeless = true
      this.options.onHopeless?.(`stopped: the first ${reasons.length} trials are all unknown for one reason: ${first}`)
    }
  }

  private hasMore(): boolean {
    const { search = 'random', shard = WHOLE, trials } = this.options
    return indexInCampaign(this.passed ?? this.taken, search, shard) < trials
  }

  private learnFrom({ index, verdict, known, clusterBug, events, reached }: Omit<EarlierTrial, 'isFailed'>): void {
    if (!this.awaited.delete(index)) return
    const isValid = verdict === 'valid' && known.length === 0 && clusterBug === undefined
    const best = this.learning?.end(index, { events, reached, isValid })
    if (best !== undefined) this.options.onBlockEnd?.(index, best)
    this.wake()
  }

  /** Lets waiting workers check again whether they have a job, or the campaign is over. */
  wake(): void {
    for (const resolve of this.waiting.splice(0)) resolve()
  }

  private isExhausted(): boolean {
    return this.options.signal?.aborted === true || this.isTimeUp() || this.isStopped(this.taken)
  }

  /** True if the results so far end the campaign after this number of trials. */
  private isStopped(taken: number): boolean {
    const { maxFailures, search = 'random', shard = WHOLE } = this.options
    const next = indexInCampaign(taken, search, shard)
    const duplicates = maxFailures === 0 ? 0 : [...this.countsFrom.values()].filter(from => next < from).length
    const minor = taken < MIN_TRIALS_BEFORE_MINOR ? this.minor.size : 0
    const failures = this.foldedFailures + this.failing.size - minor - duplicates
    return this.isMistaken || this.isHopeless || (maxFailures > 0 && failures >= maxFailures)
  }

  /** The time ends after `timeMs`, or after `patienceMs` while the trials so far prove too little (`enough`). */
  isTimeUp(): boolean {
    const { timeMs, enough, patienceMs = 0 } = this.options
    const spent = Date.now() - this.startedAt
    return timeMs > 0 && spent >= timeMs && (enough?.(this.totals) !== false || spent >= patienceMs)
  }
}
