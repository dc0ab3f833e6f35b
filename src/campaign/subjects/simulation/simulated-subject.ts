/**
 * Trials that are generated from seeds, as the subject of a campaign. A case is the index of a trial. Each trial
 * depends only on the options and its index, never on the number of workers, also in the learning search.
 */
import { IS_COMPILED } from '../../../base/package-folder.ts'
import { without } from '../../../base/without.ts'
import { addToTotals, addWithoutMarks, type CampaignTotals, emptyTotals } from '../totals.ts'
import type { CampaignJob, TrialSummary } from '../trial-summary.ts'
import { reasonOf } from '../../../trial/same-failure.ts'
import { type CampaignOptions, type EarlierTrial, type SimulatedOptions, workerOptionsOf } from './options.ts'
import { runSubjects } from '../core/run-subjects.ts'
import { MAX_FAILING_AT_START, MAX_UNKNOWN_AT_START, type Scheduler } from '../core/scheduler.ts'
import { casesOfShard, indexInCampaign } from '../core/shards.ts'
import type { Subject, SubjectEnding } from '../core/subject.ts'
import type { CampaignHost, Executor } from './executors/executor.ts'
import { inProcessExecutor } from './executors/in-process-executor.ts'
import { threadExecutor } from './executors/thread-executor.ts'
import { jobOf } from './jobs.ts'
import { PostponedFailures } from './postponed-failures.ts'
import { blockOf } from './search/blocks.ts'
import { LearningSearch } from './search/learning-search.ts'
import { asUntraced, TracedFailures } from './traced-failures.ts'

/** A failure that only a first deployment has ends no campaign before this many trials: it would hide worse ones. */
export const MIN_TRIALS_BEFORE_MINOR = 20
export const isMinor = (anomaly: string | undefined): boolean => anomaly === 'skipped-by-new-group'

/** Few schedules are shorter. The first result tells the length, and how much memory the service needs. */
const TRIALS_OF_A_SCHEDULE = 20

/** Runs a campaign that has no other subject. */
export async function runCampaign(options: CampaignOptions): Promise<CampaignTotals> {
  const subject = new SimulatedSubject(options)
  await runSubjects([subject], options)
  return subject.totals
}

export class SimulatedSubject implements Subject<number> {
  readonly name: string
  readonly capabilities = ['deterministic'] as const
  readonly totals = emptyTotals()
  private readonly options: SimulatedOptions
  private readonly workloads: readonly string[]
  /** Undefined in a random search. */
  private readonly learning: LearningSearch | undefined
  /** Trials that an earlier process of this campaign has finished, by index. */
  private readonly finished: ReadonlyMap<number, EarlierTrial>
  /** Trials that have yet to be settled or shrunk, by index. */
  private readonly unfinished = new Map<number, { isWanted?: boolean; isTraced?: boolean; result?: TrialSummary }>()
  /** The failures whose causes are still being looked for, by index. */
  private readonly untold = new Map<number, TrialSummary>()
  private readonly postponed = new PostponedFailures(result => this.passOn(result))
  private readonly traced = new TracedFailures()
  /** The number of failing trials by their anomaly. */
  private readonly failing = new Map<string, number>()
  private readonly needNoFault = new Set<string>()
  /** The number of valid trials by the position of their workload. */
  private readonly valid = new Map<number, number>()
  private isEndingEarly = false
  /** Whether unknown trials may end the campaign. */
  private countsUnknown: boolean
  private scheduler!: Scheduler<number>
  /** Lets the worker that waits for the end of another trial look again. */
  private wake = (): void => {}

  constructor(options: SimulatedOptions) {
    const { earlier = [], workloads = [options.generate.workload], baseSeed, corpus = [], search, folded } = options
    this.name = workloads.join(', ')
    this.options = options
    this.workloads = workloads
    this.learning =
      search === 'learning' ? new LearningSearch({ baseSeed, workloads, corpus }, folded?.best) : undefined
    this.finished = new Map(earlier.flatMap(trial => (trial.kind === undefined ? [[trial.index, trial]] : [])))
    this.countsUnknown =
      options.onHopeless !== undefined && !folded?.count && earlier.every(({ verdict }) => verdict === 'unknown')
  }

  async run(scheduler: Scheduler<number>): Promise<void> {
    if (this.scheduler !== scheduler) this.plan(scheduler)
    this.learnLength()
    const { options } = this
    const { signal, executor = executorOf(options) } = options
    // The learning search chooses its trials one after the other.
    let latest = Promise.resolve<CampaignJob | undefined>(undefined)
    const host: CampaignHost = {
      nextJob: () => (latest = latest.then(() => this.nextJob())),
      remaining: () => ({
        trials: scheduler.left === Infinity && options.length !== undefined ? TRIALS_OF_A_SCHEDULE : scheduler.left,
        ms: scheduler.deadline - Date.now(),
      }),
      isStopped: () => scheduler.isStopped,
      isTimeUp: () => scheduler.isTimeUp,
      // The second run of a postponed failure must find the cause of its first run again.
      explained: ({ index }) => (this.postponed.isRunning(index) ? [] : this.traced.explained),
      onVerdict: summary => {
        this.untold.set(summary.index, summary)
        this.tellVerdict()
      },
      onFailure: async summary =>
        this.postponed.isRunning(summary.index) || new Promise(resolve => this.settle(summary, resolve)),
      onShrinking: (job, executions) => options.onShrinking?.(job, executions),
      onShrunk: summary => options.onShrunk?.(summary),
      onResult: summary => {
        this.learnLength(summary)
        this.untold.delete(summary.index)
        if (!this.isScheduled(summary.index) && summary.isAbandoned === true) return this.skip(summary.index)
        if (this.postponed.isRunning(summary.index)) return this.postponed.finish(summary.index, summary)
        if (summary.isAbandoned === true) return
        if (!this.unfinished.has(summary.index)) return this.settle(summary)
        this.unfinished.get(summary.index)!.result = summary
        this.deliver(summary.index)
      },
    }
    const wake = (): void => this.wake()
    signal?.addEventListener('abort', wake)
    // Several campaigns may share one signal.
    await executor(workerOptionsOf(options, scheduler.maxFailures), host, signal).finally(() =>
      signal?.removeEventListener('abort', wake),
    )
  }

  needsMoreTime(): boolean {
    return this.options.enough?.(this.totals) === false
  }

  finish(_scheduler: Scheduler<number>, ended: SubjectEnding): void {
    const { onCorpus, onHopeless } = this.options
    this.postponed.finishAll()
    if (this.learning !== undefined) onCorpus?.(this.learning.corpus())
    if (ended === 'unknown' && this.countsUnknown)
      onHopeless?.(`stopped: the first ${MAX_UNKNOWN_AT_START} trials are all unknown for one reason`)
  }

  /** Plans the trials, and counts those that ran before the campaign was resumed. */
  private plan(scheduler: Scheduler<number>): void {
    const { trials, search, folded } = this.options
    const block = blockOf(search)
    this.scheduler = scheduler
    for (const { isFailed, reason, countsFrom } of this.options.earlier ?? []) {
      if (isFailed) scheduler.fail({ countsFrom: this.trialsBefore(countsFrom) })
      if (reason !== undefined) scheduler.remember(reason)
    }
    for (const { invalid } of Object.values(folded?.totals ?? {}))
      for (let left = Math.min(invalid, scheduler.maxFailures); left > 0; left--) scheduler.fail()
    // The corpus needs the earlier trials even if a limit lets no further trial begin.
    for (let done = folded?.count ?? 0; ; done++) {
      const earlier = this.finished.get(indexInCampaign(done, block, scheduler.shard))
      if (earlier === undefined || this.jobAt(earlier.index) === undefined)
        return scheduler.planSeries(trials, index => index, { block, done })
      this.learnFrom(earlier)
    }
  }

  private async nextJob(): Promise<CampaignJob | undefined> {
    const { scheduler } = this
    const due = this.postponedJob()
    if (due !== undefined) return due
    for (let index = scheduler.take(); index !== undefined; index = scheduler.take()) {
      const job = this.jobAt(index)
      const earlier = this.finished.get(index)
      if (job === undefined) {
        scheduler.putBack([index])
        await new Promise<void>(resolve => (this.wake = resolve))
      } else if (earlier !== undefined) scheduler.settle(index, () => this.learnFrom(earlier))
      else if (this.isScheduled(index)) return job
      else this.skip(index)
    }
    if (scheduler.isIdle || scheduler.isStopped) this.postponed.expire(Infinity)
    return this.postponedJob()
  }

  private learnLength(summary?: TrialSummary): void {
    const { length } = this.options
    if (length === undefined) return
    if (summary !== undefined) length.learn(summary)
    this.scheduler.endSeriesAt(length.endOf(this.scheduler.shard))
  }

  private isScheduled(index: number): boolean {
    return this.options.length?.includes(index) !== false
  }

  /** The schedules of several workloads differ in length, and a worker may take an index before any length is known. */
  private skip(index: number): void {
    this.scheduler.settle(index, () => this.postponed.expire(index + 1))
  }

  private postponedJob(): CampaignJob | undefined {
    const index = this.options.signal?.aborted === true ? undefined : this.postponed.takeDue()
    return index === undefined ? undefined : this.jobAt(index)
  }

  /** A failure is settled before it is shrunk, so that later trials need not wait for that. */
  private settle(sent: TrialSummary, mayShrink?: (isNew: boolean) => void): void {
    const { index } = sent
    this.untold.delete(index)
    this.unfinished.set(index, mayShrink === undefined ? { result: sent } : {})
    this.scheduler.settle(index, isInTime => {
      // A worker may have begun the search for risks before a required trial failed.
      const isWanted = isInTime && this.isScheduled(index)
      if (isWanted && sent.verdict === 'invalid') this.options.length?.fail(index)
      const isTraced = this.traced.count(sent)
      const summary = isTraced ? sent : asUntraced(sent)
      Object.assign(this.unfinished.get(index)!, { isWanted, isTraced })
      const isNew = isWanted && this.count(summary)
      // A trial that has ended before it could ask does not know that its failure is a repetition.
      if (mayShrink === undefined && !isNew && summary.unexplained)
        this.unfinished.get(index)!.result = { ...summary, isRepeated: true }
      if (isNew && mayShrink !== undefined) this.options.onFound?.(summary)
      mayShrink?.(isNew && !this.postpone(summary))
      this.postponed.expire(index + 1)
      this.deliver(index)
    })
    this.tellVerdict()
  }

  /** A failure whose cause decides whether it is new has to wait for that. Any other is told at once. */
  private tellVerdict(): void {
    for (const [index, summary] of this.untold) {
      if (!this.scheduler.isNext(index) || !this.isScheduled(index)) continue
      this.untold.delete(index)
      const { workload, failure } = summary
      if (failure && this.scheduler.isNew(reasonOf(workload, failure.finding))) this.options.onVerdict?.(summary)
    }
  }

  /** @returns false if the campaign merges failures, and already has an equal one */
  private count(summary: TrialSummary): boolean {
    const { scheduler } = this
    const { workload, verdict, failure, clusterBug, countsFrom, cause } = summary
    const least = isMinor(failure?.finding.anomaly) ? MIN_TRIALS_BEFORE_MINOR : 0
    if (failure !== undefined) scheduler.fail({ countsFrom: Math.max(least, this.trialsBefore(countsFrom)) })
    if (verdict === 'unknown' && this.countsUnknown)
      scheduler.unknown({ reason: summary.reason ?? '', reasonCode: summary.reasonCode })
    this.learnFrom(summary)
    this.stopIfAlwaysFailing(summary)
    const found = failure ?? clusterBug
    if (found === undefined || this.options.mergesFailures !== true) return true
    const reason = reasonOf(workload, found.finding, cause)
    const isNew = this.postponed.replaceBy(summary, reason) || scheduler.isNew(reason)
    scheduler.remember(reason)
    return isNew
  }

  /** @returns true if the new failure waits for an experiment that shows it with fewer faults */
  private postpone(summary: TrialSummary): boolean {
    const { index, workload, failure, cause, early } = summary
    const until = Math.min(early?.waitsUntil ?? 0, this.options.trials)
    if (failure === undefined || !this.seeksAllFailures || until <= index + 1) return false
    this.postponed.add(summary, reasonOf(workload, failure.finding, cause), until)
    return true
  }

  private stopIfAlwaysFailing({ index, workload, failure, early, countsFrom = 0 }: TrialSummary): void {
    const { failing, needNoFault, options } = this
    if (failure === undefined || this.isEndingEarly || !this.seeksAllFailures || this.workloads.length > 1) return
    const { anomaly } = failure.finding
    const failed = (failing.get(anomaly) ?? 0) + 1
    const trials = this.trialsBefore(index + 1)
    failing.set(anomaly, failed)
    if (early?.needsNoFault === true) needNoFault.add(anomaly)
    if (trials < MAX_FAILING_AT_START || !needNoFault.has(anomaly) || failed <= trials / 2) return
    // After a duplicate, the first tier still looks for losses.
    const end = Math.max(index + 1, countsFrom)
    if (options.trials <= end) return
    this.isEndingEarly = true
    this.scheduler.stopRepeatingAfter(this.trialsBefore(end))
    options.onAlwaysFailing?.(workload)
  }

  private get seeksAllFailures(): boolean {
    return this.options.mergesFailures === true && this.scheduler.maxFailures === Infinity
  }

  /** Passes a trial on once it is both settled and finished. */
  private deliver(index: number): void {
    const { isWanted, isTraced, result: sent } = this.unfinished.get(index)!
    if (isWanted === undefined || sent === undefined) return
    const result = isTraced ? sent : asUntraced(sent)
    this.unfinished.delete(index)
    this.wake()
    if (isWanted && !this.postponed.hold(result)) this.passOn(result)
  }

  private passOn(result: TrialSummary): void {
    if (result.isHopeless === true || result.mistake !== undefined) {
      this.countsUnknown = false
      this.scheduler.giveUp()
    }
    const { onHopeless } = this.options
    if (result.endsCampaign === true && onHopeless !== undefined) {
      this.countsUnknown = false
      this.scheduler.giveUp()
      onHopeless(`stopped: a trial of ${result.workload} cannot finish, and further ones may take as long`)
    }
    const add = this.options.sumsMarks === false ? addWithoutMarks : addToTotals
    add(this.totals, result)
    this.options.onResult(without(result, ['likeness']), this.totals)
  }

  private learnFrom({ index, verdict, known, clusterBug, events, reached }: Omit<EarlierTrial, 'isFailed'>): void {
    const isValid = verdict === 'valid' && known.length === 0 && clusterBug === undefined
    const best = this.learning?.end(index, { events, reached, isValid })
    if (best !== undefined) this.options.onBlockEnd?.(index, best)
    if (verdict === 'valid') this.countValid(index)
    this.wake()
  }

  private countValid(index: number): void {
    const { length: workloads } = this.workloads
    const position = index % workloads
    const valid = (this.valid.get(position) ?? 0) + 1
    this.valid.set(position, valid)
    const hasNoOther = valid === Math.floor(index / workloads) + 1
    if (hasNoOther && valid === this.options.length?.requiredOf(index) && !this.finished.has(index))
      this.options.onRequiredValid?.(this.workloads[position]!, valid)
  }

  private jobAt(index: number): CampaignJob | undefined {
    return jobOf(index, this.options.baseSeed, this.workloads, this.learning)
  }

  /** The number of this shard's trials that have a lower index. */
  private trialsBefore(index = 0): number {
    return casesOfShard(index, blockOf(this.options.search), this.scheduler.shard)
  }
}

function executorOf({ ownWorkloads, jobs, hasDefaultJobs, kafka, trials, pool }: SimulatedOptions): Executor {
  // Code that runs from source (our own tests) has no compiled worker, and no worker finds own workloads by name.
  if (ownWorkloads !== undefined || !IS_COMPILED) return inProcessExecutor(ownWorkloads)
  // Trials on real brokers mostly wait, and have a default of their own.
  return threadExecutor(Math.min(Math.max(1, jobs), trials), pool, { hasBudget: hasDefaultJobs && kafka === undefined })
}
