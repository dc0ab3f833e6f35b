/** The experiments of a sweep that are still to run, and what the finished ones have covered. */
import type { Sweep, TriedExperiment } from '../../sweep/sweep.ts'
import { timeSpan } from '../../base/words.ts'
import { type Experiment, experimentText } from '../../plan/sweep/experiment.ts'
import { BASIC_FAULTS, FAULT_CATALOGUE } from '../../plan/sweep/fault-catalogue.ts'
import { type InjectionPoint, isOfStart } from '../../config/injection-point.ts'
import type { SweepPlan } from '../../plan/sweep/plan-sweep.ts'
import type { FinishedExperiment } from './running-experiment.ts'

export class SweepQueue {
  readonly tried: TriedExperiment[] = []
  private readonly points: readonly InjectionPoint[]
  private readonly plan: SweepPlan
  private readonly waiting: Experiment[]
  private readonly firstTier: Set<Experiment>
  private planned: number
  private taken = 0
  /** The number of experiments that other threads are running. */
  private lent = 0
  /** The results of those threads. `tried` keeps the positions of the sweep's own runs. */
  private readonly triedElsewhere: TriedExperiment[] = []

  constructor(points: readonly InjectionPoint[], plan: SweepPlan) {
    this.points = points
    this.plan = plan
    this.waiting = [...plan.experiments]
    this.planned = plan.experiments.length
    this.firstTier = new Set(plan.firstTier.filter(one => plan.experiments.includes(one)))
  }

  get length(): number {
    return this.waiting.length
  }

  get hasFaults(): boolean {
    return this.plan.experiments.some(experiment => experiment.length > 0)
  }

  get isFirstTierOver(): boolean {
    return this.firstTier.size === 0
  }

  /** Whether the next experiment aims at the start of a process. */
  get isAtStartPoint(): boolean {
    return this.aimsAtStart(this.waiting[0])
  }

  /** @param ofStart absent: the next one, whatever it aims at */
  take(ofStart?: boolean): Experiment | undefined {
    const at = this.waiting.findIndex(one => this.aimsAtStart(one) === (ofStart ?? this.isAtStartPoint))
    const [next] = at < 0 ? [] : this.waiting.splice(at, 1)
    if (next === undefined) return undefined
    this.taken++
    this.firstTier.delete(next)
    return next
  }

  /** Takes one of every `threads` experiments, among those that need as many instances as the next one. */
  lend(threads: number, least: number, most: number): readonly Experiment[] {
    const alike = this.waiting.filter(one => this.aimsAtStart(one) === this.isAtStartPoint)
    const share = [...new Set(alike.filter((_, at) => at % threads === threads - 1))].slice(0, most)
    if (share.length < least) return []
    for (const one of share) this.waiting.splice(this.waiting.indexOf(one), 1)
    this.lent += share.length
    return share
  }

  /** @param tried the first experiments of the share. Those that missed their point get their second try here. */
  takeBack(share: readonly Experiment[], tried: readonly TriedExperiment[]): void {
    const isDone = (at: number): boolean => tried[at]?.isInjected === true
    this.lent -= share.length
    this.waiting.unshift(...share.filter((_, at) => !isDone(at)))
    for (const one of share.filter((_, at) => isDone(at))) this.firstTier.delete(one)
    this.triedElsewhere.push(...tried.filter(({ isInjected }) => isInjected))
  }

  /** Counts a run that tries harder input. */
  addTried(tried: readonly TriedExperiment[]): void {
    this.tried.push(...tried)
    this.planned += tried.length
  }

  get allTried(): readonly TriedExperiment[] {
    return [...this.tried, ...this.triedElsewhere]
  }

  add(experiments: readonly Experiment[]): void {
    this.waiting.push(...experiments)
    this.planned += experiments.length
  }

  /** Batches and threads differ from run to run, so an injection point that did not come gets a second try. */
  retryMissed(finished: readonly FinishedExperiment[]): void {
    const missed = finished
      .filter(({ experiment, isInjected }) => !isInjected && experiment.length === 1 && !this.aimsAtStart(experiment))
      .map(({ experiment }) => experiment)
      .filter(experiment => this.tried.filter(({ round }) => round === experimentText(experiment)).length === 1)
    const firstOfStart = this.waiting.findIndex(one => this.aimsAtStart(one))
    this.waiting.splice(firstOfStart < 0 ? this.length : firstOfStart, 0, ...missed)
  }

  /** The progress line for the experiment that was just taken. */
  progress(experiment: Experiment, elapsedMs: number, outageMs: number): string {
    const lasting = (all: readonly Experiment[]): number =>
      all.flat().filter(({ fault }) => FAULT_CATALOGUE[fault].isLasting === true).length * outageMs
    const left = [experiment, ...this.waiting]
    const done = this.taken - 1
    // What the faults themselves take is known. The rest is estimated from the experiments so far.
    const eachMs = Math.max(0, elapsedMs - lasting(this.plan.experiments.slice(0, done))) / done
    const estimate = done < 2 ? '' : `, about ${timeSpan(left.length * eachMs + lasting(left))} left`
    const number = this.taken + this.triedElsewhere.length
    return `experiment ${number} of ${number + this.lent + this.length}${estimate}: ${experimentText(experiment)}`
  }

  coverage(): Pick<Sweep, 'moments' | 'planned' | 'tried' | 'isComplete' | 'untried'> {
    const { planned, allTried: tried } = this
    return {
      moments: this.points.filter(point => !isOfStart(point)).map(({ name }) => name),
      planned,
      tried,
      isComplete: this.length === 0 && tried.length >= planned,
      untried: this.plan.singles.map(experimentText).filter(text => !tried.some(({ round }) => round === text)),
    }
  }

  /** Why a sweep that its time limit has ended has no verdict. */
  whyTooShort(): readonly string[] {
    const missing = BASIC_FAULTS.filter(fault => {
      const own = this.plan.experiments.filter(one => one.length === 1 && one[0]!.fault === fault).map(experimentText)
      const wasInjected = this.allTried.some(({ round, isInjected }) => isInjected && own.includes(round))
      return !wasInjected && this.waiting.some(one => own.includes(experimentText(one)))
    })
    return missing.length === 0 ? [] : [`--time ended the sweep before these faults were tried: ${missing.join(', ')}`]
  }

  private aimsAtStart(experiment: Experiment | undefined): boolean {
    return this.points.some(point => isOfStart(point) && point.name === experiment?.[0]?.point)
  }
}
