/**
 * Tracks the experiments of a sweep of real processes once they are planned: which are waiting, which are delegated to
 * worker threads, and which were tried. It also produces the progress line and the coverage summary.
 */
import { below, draw32 } from '../../../base/random.ts'
import type { Millis } from '../../../base/time.ts'
import { timeSpan } from '../../../base/text/words.ts'
import type { Scheduler } from '../core/scheduler.ts'
import type { CaseProgress } from '../core/subject.ts'
import { type InjectionPoint, isOfStart } from '../../../config/injection-point.ts'
import { rootOf } from '../../../plan/seed-random.ts'
import { aimsAt, type Experiment, experimentText, isSameExperiment } from '../../../plan/sweep/experiment.ts'
import { FAULT_CATALOGUE } from '../../../plan/sweep/fault-catalogue.ts'
import type { SweepPlan } from '../../../plan/sweep/plan-sweep.ts'
import type { Sweep } from '../../../plan/sweep/sweep.ts'
import { divideExperiments } from './divide-experiments.ts'
import { RunCosts } from './run-costs.ts'
import type { ShareResult } from './run-share.ts'
import type { FinishedExperiment } from '../../../trial/process/experiments/running-experiment.ts'
import { asReported, type ExperimentResult } from './sweep-results.ts'
import { OUTAGE_MS } from '../../../trial/process/wait-limits.ts'

/** A worker thread's share of the experiments must last as long as this many short ones, to justify its processes. */
const MIN_SHARE_EXPERIMENTS = 5
/** Only this many experiments are divided among threads at a time, since `--rounds` may plan far more. */
const MAX_DIVIDED = 400
/** The most experiments of the first, the second and each later run. Most failures show early. */
const EXPERIMENTS_PER_RUN = [6, 16, 40]
/** The progress line gives no estimate before this many experiments have ended. */
const MIN_FOR_ESTIMATE = 6

export const maxExperimentsOfRun = (index: number): number => EXPERIMENTS_PER_RUN.slice(0, index + 1).at(-1)!

/** Lists the injection points that may never recur, such as an extra write that only the first records cause. */
export function optionalPoints(points: readonly InjectionPoint[]): readonly InjectionPoint[] {
  const hasCertainWrites = points.some(({ kind, isUncertain }) => kind === 'write' && isUncertain !== true)
  return points.filter(point => hasCertainWrites && point.isUncertain === true && !isOfStart(point))
}

export class PlannedSweep {
  /** The results of this thread, in the order of its runs. */
  readonly tried: ExperimentResult[] = []
  /** The planned experiments of this shard. */
  readonly shardExperiments: readonly Experiment[]
  readonly plan: SweepPlan
  readonly costs: RunCosts
  /** The number of experiments that other threads have at present. */
  delegated = 0
  private readonly scheduler: Scheduler<Experiment>
  private readonly points: readonly InjectionPoint[]
  /** The number of experiments of this shard, including those that were added later. */
  private planned: number
  private readonly outageMs: Millis
  /** The experiments that came back from a worker thread without passing. They are not delegated again. */
  private readonly returned = new Set<Experiment>()
  /** The latest experiment that seemed to fail in another thread. */
  private suspect: Experiment | undefined = undefined
  /** The results in `tried` that come from runs under conditions, and not from the plan. */
  private readonly added: ExperimentResult[] = []
  /** The results of worker threads. They are kept apart, so that the indices of `tried` match this thread's runs. */
  private readonly triedInWorkers: ExperimentResult[] = []

  constructor(
    scheduler: Scheduler<Experiment>,
    points: readonly InjectionPoint[],
    plan: SweepPlan,
    outageMs = OUTAGE_MS,
    costs = new RunCosts(),
  ) {
    this.costs = costs
    this.outageMs = outageMs
    this.scheduler = scheduler
    this.points = points
    this.plan = plan
    this.shardExperiments = scheduler.plan(plan.experiments, plan.firstTier, one => this.shardOf(one))
    this.planned = this.shardExperiments.length
  }

  /** Whether the next experiment aims at the start of a process. */
  get isAtStartPoint(): boolean {
    return this.aimsAtStart(this.scheduler.waiting[0] ?? [])
  }

  /** Takes the next experiment that aims at the start of a process, or the next one that does not. */
  take(aimsAtStart = this.isAtStartPoint): Experiment | undefined {
    return this.scheduler.take(one => this.aimsAtStart(one) === aimsAtStart)
  }

  /** Whether the plan has every experiment with a single fault. `--rounds` may leave some out. */
  get hasAllSingles(): boolean {
    return this.plan.singles.every(one => this.plan.experiments.includes(one))
  }

  /** Whether experiments of the first tier, such as faults at writes and commits, are still waiting. */
  get isInFirstTier(): boolean {
    return this.scheduler.waiting.some(one => this.plan.firstTier.includes(one))
  }

  addDuration(finished: FinishedExperiment): void {
    this.costs.add(finished, this.lastingMs(finished.experiment))
  }

  /**
   * Takes a share of the waiting experiments for each of at most `threads` other threads.
   * @param minShareMs the shortest expected duration of a share
   */
  delegate(threads: number, minShareMs: Millis): readonly (readonly Experiment[])[] {
    if (threads <= 0) return []
    const { scheduler } = this
    const { baseExperimentMs } = this.costs
    const waiting = scheduler.waiting
      .filter(one => !this.returned.has(one))
      .slice(0, MAX_DIVIDED)
      .map(experiment => ({
        experiment,
        ms: baseExperimentMs + this.lastingMs(experiment),
        isLasting: this.lastingMs(experiment) > 0,
        isFirstTier: this.plan.firstTier.includes(experiment),
        isOfStart: this.aimsAtStart(experiment),
      }))
    const shares = divideExperiments(waiting, threads, Math.max(minShareMs, MIN_SHARE_EXPERIMENTS * baseExperimentMs))
    this.delegated += shares.flat().length
    return shares.map(share => scheduler.takeAll(share.map(({ experiment }) => experiment)))
  }

  /**
   * Accepts the result of a share. Experiments that have not passed, or need a second try, return to the queue in their
   * planned order. An experiment that seems to have failed goes to the front.
   */
  acceptShareResult(share: readonly Experiment[], { tried, suspect }: ShareResult): void {
    const { shardExperiments, scheduler } = this
    this.delegated -= share.length
    for (const [at, one] of share.entries()) {
      const result = tried[at]
      if (result !== undefined && !this.needsSecondTry(result)) this.triedInWorkers.push(result)
      else {
        const plannedIndex = shardExperiments.indexOf(one)
        const isLater = (other: Experiment): boolean =>
          other !== this.suspect && shardExperiments.indexOf(other) > plannedIndex
        if (at === suspect) this.suspect = one
        this.returned.add(one)
        scheduler.putBack([one], other => at === suspect || isLater(other))
      }
    }
  }

  /** Counts a run under conditions, which was made in addition to the planned experiments. */
  addTried(tried: readonly ExperimentResult[]): void {
    this.tried.push(...tried)
    this.planned += tried.length
    this.added.push(...tried)
  }

  addTriedInWorker(tried: readonly ExperimentResult[]): void {
    this.triedInWorkers.push(...tried)
    this.planned += tried.length
  }

  get allTried(): readonly ExperimentResult[] {
    return [...this.tried, ...this.triedInWorkers]
  }

  add(experiments: readonly Experiment[]): void {
    this.scheduler.add(experiments)
    this.planned += experiments.length
  }

  /** Gives an experiment that missed its injection point a second try, since batching and threads vary between runs. */
  retryMissed(finished: readonly FinishedExperiment[]): void {
    const countTries = (one: Experiment, among: readonly ExperimentResult[]): number =>
      among.filter(({ experiment }) => isSameExperiment(experiment, one)).length
    const missed = finished
      .filter(one => this.needsSecondTry(one))
      .map(({ experiment }) => [...experiment])
      .filter(one => countTries(one, this.tried) - countTries(one, this.added) === 1)
    this.scheduler.add(missed, one => this.aimsAtStart(one))
  }

  /**
   * Estimates the time for the experiment that is being taken and all waiting ones, with their starts and checks.
   * @param run the index of the current run
   * @param unchecked the number of experiments that the current run has finished
   */
  remainingMs(taken: Experiment, run: number, unchecked: number): Millis {
    const { costs } = this
    const all = [taken, ...this.scheduler.waiting]
    // Experiments at the start of a process get separate runs.
    const sameKind = all.filter(one => this.aimsAtStart(one) === this.aimsAtStart(taken)).length
    const inCurrentRun = Math.min(sameKind, maxExperimentsOfRun(run) - unchecked)
    let ms = all.reduce((sum, one) => sum + this.lastingMs(one), inCurrentRun * costs.baseExperimentMs)
    const size = maxExperimentsOfRun(run + 1)
    for (const later of [sameKind - inCurrentRun, all.length - sameKind])
      for (let left = later; left > 0; left -= size) ms += costs.runMs(Math.min(left, size))
    return ms + costs.referenceMs(unchecked + inCurrentRun)
  }

  /** The progress line for the experiment that is being taken. */
  progress(experiment: Experiment, { number, total }: CaseProgress, leftMs: Millis): string {
    const { delegated } = this
    // Other threads report only when they end, so their time is not known.
    const estimate = this.costs.measured < MIN_FOR_ESTIMATE ? '' : `, about ${timeSpan(Math.round(leftMs))} left`
    const rest = delegated > 0 ? `, and ${delegated} in other threads` : estimate
    return `run ${number - delegated} of ${total}${rest}: ${experimentText(experiment)}`
  }

  coverage(): Sweep {
    const { planned, plan, allTried: tried, scheduler } = this
    const untried = plan.singles.filter(one => !tried.some(({ experiment }) => isSameExperiment(experiment, one)))
    const required = plan.singles.filter(one => plan.experiments.includes(one))
    return {
      moments: this.points.filter(point => !isOfStart(point)).map(({ name }) => name),
      planned,
      tried: tried.map(asReported),
      isComplete: scheduler.waiting.length === 0 && tried.length >= planned,
      untried: untried.map(experimentText),
      ...(scheduler.shard.of > 1 && { requiredOfShards: required.map(experimentText) }),
    }
  }

  /**
   * Assigns an experiment to a shard by its text, because baselines, and thus indices, may differ between machines.
   * Every shard runs a scenario, and the faults at its optional points, which the other shards may not have.
   */
  private shardOf(experiment: Experiment): number {
    const { index, of } = this.scheduler.shard
    if (this.plan.singles.length === 0 || aimsAt(experiment, optionalPoints(this.points))) return index
    return below(draw32(rootOf(experimentText(experiment)).rootKey, 'shard'), of)
  }

  /** Returns the time that the experiment spends in faults that go on for a while, such as an outage. */
  private lastingMs(experiment: Experiment): Millis {
    return experiment.filter(({ fault }) => FAULT_CATALOGUE[fault].isLasting === true).length * this.outageMs
  }

  private needsSecondTry({ experiment, isInjected }: Pick<ExperimentResult, 'experiment' | 'isInjected'>): boolean {
    return !isInjected && experiment.length === 1 && !this.aimsAtStart(experiment)
  }

  aimsAtStart(experiment: Experiment): boolean {
    return aimsAt(experiment, this.points.filter(isOfStart))
  }
}
