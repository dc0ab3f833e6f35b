/** The experiments that the baseline of a service has led to, and what the finished ones have covered. */
import { below, draw32 } from '../../base/random.ts'
import { timeSpan } from '../../base/words.ts'
import type { Scheduler } from '../../campaign/core/scheduler.ts'
import type { CaseProgress } from '../../campaign/core/subject.ts'
import { type InjectionPoint, isOfStart } from '../../config/injection-point.ts'
import { rootOf } from '../../plan/seed-random.ts'
import { aimsAt, type Experiment, experimentText, isSameExperiment } from '../../plan/sweep/experiment.ts'
import { FAULT_CATALOGUE } from '../../plan/sweep/fault-catalogue.ts'
import type { SweepPlan } from '../../plan/sweep/plan-sweep.ts'
import type { Sweep } from '../../sweep/sweep.ts'
import type { FinishedExperiment } from './running-experiment.ts'
import { asReported, type ExperimentResult } from './sweep-results.ts'

/** The points that may never come again, such as a write that only the first records cause beside other writes. */
export function optionalPoints(points: readonly InjectionPoint[]): readonly InjectionPoint[] {
  const hasCertainWrites = points.some(({ kind, isUncertain }) => kind === 'write' && isUncertain !== true)
  return points.filter(point => hasCertainWrites && point.isUncertain === true && !isOfStart(point))
}

export class PlannedSweep {
  readonly tried: ExperimentResult[] = []
  /** The planned experiments of this shard. */
  readonly own: readonly Experiment[]
  readonly plan: SweepPlan
  private readonly scheduler: Scheduler<Experiment>
  private readonly points: readonly InjectionPoint[]
  private planned: number
  /** The experiments that this thread has begun. */
  private readonly begun: Experiment[] = []
  /** The results of other threads. `tried` keeps the positions of the sweep's own runs. */
  private readonly triedElsewhere: ExperimentResult[] = []

  constructor(scheduler: Scheduler<Experiment>, points: readonly InjectionPoint[], plan: SweepPlan) {
    this.scheduler = scheduler
    this.points = points
    this.plan = plan
    this.own = scheduler.plan(plan.experiments, plan.firstTier, one => this.shardOf(one))
    this.planned = this.own.length
  }

  /** Whether the next experiment aims at the start of a process. */
  get isAtStartPoint(): boolean {
    return this.aimsAtStart(this.scheduler.waiting[0] ?? [])
  }

  take(ofStart = this.isAtStartPoint): Experiment | undefined {
    const next = this.scheduler.take(one => this.aimsAtStart(one) === ofStart)
    if (next !== undefined) this.begun.push(next)
    return next
  }

  /** Takes one of every `threads` experiments, among those that need as many instances as the next one. */
  lend(threads: number, least: number, most: number): readonly Experiment[] {
    const alike = this.scheduler.waiting.filter(one => this.aimsAtStart(one) === this.isAtStartPoint)
    const share = alike.filter((_, at) => at % threads === threads - 1).slice(0, most)
    return share.length < least ? [] : this.scheduler.takeAll(share)
  }

  /** @param tried the first experiments of the share. Those that missed their point get their second try here. */
  takeBack(share: readonly Experiment[], tried: readonly ExperimentResult[]): void {
    this.scheduler.putBack(share.filter((_, at) => tried[at]?.isInjected !== true))
    this.triedElsewhere.push(...tried.filter(({ isInjected }) => isInjected))
  }

  /** Counts a run that tries harder input. */
  addTried(tried: readonly ExperimentResult[]): void {
    this.tried.push(...tried)
    this.planned += tried.length
  }

  get allTried(): readonly ExperimentResult[] {
    return [...this.tried, ...this.triedElsewhere]
  }

  add(experiments: readonly Experiment[]): void {
    this.scheduler.add(experiments)
    this.planned += experiments.length
  }

  /** Batches and threads differ from run to run, so an injection point that did not come gets a second try. */
  retryMissed(finished: readonly FinishedExperiment[]): void {
    const missed = finished
      .filter(({ experiment, isInjected }) => !isInjected && experiment.length === 1 && !this.aimsAtStart(experiment))
      .map(({ experiment }) => [...experiment])
      .filter(one => this.tried.filter(({ experiment }) => isSameExperiment(experiment, one)).length === 1)
    this.scheduler.add(missed, one => this.aimsAtStart(one))
  }

  /** The progress line for the experiment that is being taken. */
  progress(experiment: Experiment, { number, total, elapsedMs }: CaseProgress, outageMs: number): string {
    const lasting = (all: readonly Experiment[]): number =>
      all.flat().filter(({ fault }) => FAULT_CATALOGUE[fault].isLasting === true).length * outageMs
    const left = [experiment, ...this.scheduler.waiting]
    // What the faults themselves take is known. The rest is estimated from the experiments so far.
    const eachMs = Math.max(0, elapsedMs - lasting(this.begun)) / this.begun.length
    const estimate = this.begun.length < 2 ? '' : `, about ${timeSpan(left.length * eachMs + lasting(left))} left`
    return `experiment ${number} of ${total}${estimate}: ${experimentText(experiment)}`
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
   * The baselines of two machines may differ, so the shard follows from the experiment and not from its position.
   * Each shard runs a scenario, and the faults at its optional points, which the other shards may not have.
   */
  private shardOf(experiment: Experiment): number {
    const { index, of } = this.scheduler.shard
    if (this.plan.singles.length === 0 || aimsAt(experiment, optionalPoints(this.points))) return index
    return below(draw32(rootOf(experimentText(experiment)).rootKey, 'shard'), of)
  }

  private aimsAtStart(experiment: Experiment): boolean {
    return aimsAt(experiment, this.points.filter(isOfStart))
  }
}
