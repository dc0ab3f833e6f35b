/**
 * Adds runs with input variants to a sweep of real processes. A variant is a changed form of the input, for example one
 * in which several records share a key. An update variant sends new values for the same key: the definition may state
 * such updates, or the baseline may suggest them.
 *
 * The sweep's planned faults are still tested with the definition's input, in which no later record or request can hide
 * the loss of an earlier one. Each variant costs at least four starts of the service, so only a few are tried.
 */
import type { Millis } from '../../../../base/time.ts'
import {
  canBeMixed,
  describeVariant,
  isRejection,
  NOT_APPLICABLE,
  partsOfVariant,
} from '../../../../config/variants.ts'
import { countsAs, RunList } from '../../../../plan/conditions/run-list.ts'
import { unstatedOf } from '../../../../plan/conditions/unstated.ts'
import { type Experiment, experimentText } from '../../../../plan/sweep/experiment.ts'
import type { SweepPlan } from '../../../../plan/sweep/plan-sweep.ts'
import { chooseVariants, updatesCandidates } from '../../../../service/definition/variants/choose-variants.ts'
import { variableInput } from '../../../../service/definition/variants/varied-service.ts'
import { commandOf } from '../../../../service/hosting/workload/command-workload.ts'
import { acceptedMix, chooseUpdates, reasonOfError, unusableVariant } from '../../../../trial/users/input-variants.ts'
import type { Scheduler } from '../../core/scheduler.ts'
import { INTERRUPTED } from '../../../../base/interrupted.ts'
import { confirm, type ReportableViolation } from '../confirm.ts'
import { commitsRarely } from '../../../../trial/process/experiments/record-waits.ts'
import type { RunCosts } from '../run-costs.ts'
import type { ProcessRun } from '../../../../trial/process/run-processes.ts'
import { requestWithoutFaults } from '../fault-free-run.ts'
import { requestFor } from '../sweep-failures.ts'
import type { SweepOptions } from '../sweep-options.ts'
import { failuresOf, verdictOf } from '../sweep-results.ts'
import type { SweepRunner } from '../sweep-runner.ts'
import { MAX_EXPERIMENTS, variantExperiments } from './variant-experiments.ts'

const MAX_VARIANTS = 2
/** No variant is tried after the service has rejected this many inputs. */
const MAX_REJECTED = 5
/** The batches of a variant have about this many times the records of other batches. */
const LARGER_BATCHES = 2

/** Counts a run for the verdict, and confirms its failure. */
type Check = (run: ProcessRun) => Promise<void>

export class SweepVariants {
  /** The confirmed violations that are reported without changing the verdict. */
  readonly risks: ReportableViolation[] = []
  private readonly baseRunner: SweepRunner
  private readonly options: SweepOptions
  /** The sweep's runs under conditions are added to this list too. */
  readonly list: RunList
  /** Maps each variant to the reason why the service rejects it, or to undefined if the service accepts the variant. */
  private readonly rejections = new Map<string, string | undefined>()
  /** Whether the variants that can fail the campaign were started. */
  private hasStarted = false
  /** Whether the time limit has kept one of them from running. */
  isCutShort = false

  /** @param baseRunner makes the runs with the unchanged input of the definition */
  constructor(baseRunner: SweepRunner, options: SweepOptions) {
    this.list = new RunList(baseRunner.workload.facts.conditions)
    this.baseRunner = baseRunner
    this.options = options
  }

  /** The variant that the user has named, unless only another service of the campaign has it. */
  get named(): string | undefined {
    const { variant } = this.options
    return variant && this.baseRunner.workload.variants?.workload(variant)?.variant
  }

  /** @throws TrialError('config') if the service rejects the named variant without faults */
  async runnerOfNamed(): Promise<SweepRunner> {
    const { baseRunner, named } = this
    const why = await baseRunner.whyVariantRejected(named!)
    if (why !== undefined) throw unusableVariant(baseRunner.workload, named!, why, this.chosenVariants())
    return baseRunner.forVariant(named)
  }

  /** Tries the variants that can fail the campaign, once they are due. Later calls do nothing. */
  async tryIfDue(plan: SweepPlan, scheduler: Scheduler<Experiment>, check: Check): Promise<void> {
    if (this.hasStarted || !this.isDue(plan, scheduler)) return
    this.hasStarted = true
    await this.tryVariants(scheduler, check)
    await this.tryUpdates(scheduler, check)
  }

  /** Tries the variants that give only risks, after a sweep that has passed. */
  async searchForRisks(plan: SweepPlan, scheduler: Scheduler<Experiment>): Promise<void> {
    if (!this.applies(plan, scheduler) || !this.wantsRisks) return
    try {
      await this.tryUpdates(scheduler)
    } catch (error) {
      if (error !== INTERRUPTED) throw error
    }
  }

  /** Estimates the runs that are still to come. A reference run first shows whether the service accepts a variant. */
  remainingMs(plan: SweepPlan, scheduler: Scheduler<Experiment>, costs: RunCosts): Millis {
    if (!this.applies(plan, scheduler)) return 0
    const { baseRunner, hasStarted, wantsRisks } = this
    const names = hasStarted ? [] : this.chosenVariants()
    const inputs = Math.min(MAX_VARIANTS, new Set(names.map(name => canBeMixed(name) || name)).size)
    const updates = (hasStarted ? 0 : this.statedUpdates.length) + (wantsRisks ? this.inferredUpdates.length : 0)
    const { length } = variantExperiments(baseRunner.baseline!.points, baseRunner.baseline!.points, this.options.faults)
    return (inputs + updates) * (costs.runMs(LARGER_BATCHES * (1 + length)) + costs.referenceMs(2 * LARGER_BATCHES))
  }

  private async tryVariants(scheduler: Scheduler<Experiment>, check: Check): Promise<void> {
    const names = this.chosenVariants()
    const tried: string[] = []
    const mayContinue = (): boolean =>
      tried.length < MAX_VARIANTS &&
      [...this.rejections.values()].filter(Boolean).length < MAX_REJECTED &&
      this.hasTimeForRequired(scheduler)
    for await (const name of this.acceptedVariants(names, mayContinue)) {
      tried.push(name)
      await this.runVariant(name, scheduler, check).catch((error: unknown) =>
        this.list.addVariant(name, 'unknown', this.reasonOf(name, error)),
      )
    }
    const isUntried = (name: string): boolean =>
      !this.list.entries.some(({ choice }) => choice.variant === name) && this.rejections.get(name) === undefined
    for (const name of names.filter(isUntried))
      if (!tried.flatMap(partsOfVariant).includes(name)) this.list.addVariant(name, 'not-run')
  }

  private get statedUpdates(): readonly string[] {
    return this.baseRunner.workload.facts.conditions.statedUpdates ?? []
  }

  private get inferredUpdates(): readonly string[] {
    return this.updateCandidates.flatMap(({ name, isKeyed }) =>
      isKeyed && !this.statedUpdates.includes(name) ? name : [],
    )
  }

  /** The update variants that the baseline suggests. */
  private get updateCandidates() {
    const { workload, baselineReference: baseline } = this.baseRunner
    if (workload.variants === undefined || baseline === undefined || baseline.isStuck) return []
    const passed = this.list.entries.flatMap(({ choice, result }) => (result === 'valid' && choice.variant) || [])
    // Each candidate costs a start of the service, so a field is only tried if a run has shown an update by it.
    return updatesCandidates(variableInput(commandOf(workload).definition), baseline)
      .filter(({ isUpsert, shared }) => isUpsert || this.rejections.get(shared) === NOT_APPLICABLE.replaced)
      .filter(({ isKeyed, shared }) => isKeyed || !passed.flatMap(partsOfVariant).includes(shared))
  }

  /** @param check if it is given, the stated updates are tried, and otherwise the inferred ones */
  private async tryUpdates(scheduler: Scheduler<Experiment>, check?: Check): Promise<void> {
    const { workload, baselineReference: baseline } = this.baseRunner
    if (workload.variants === undefined || baseline === undefined || baseline.isStuck) return
    const isRequired = check !== undefined && this.statedUpdates.length > 0
    if (!(isRequired ? this.hasTimeForRequired(scheduler) : this.hasTime(scheduler))) {
      for (const name of check ? this.statedUpdates : this.inferredUpdates) this.list.addVariant(name, 'not-run')
      return
    }
    const candidates = check ? [] : this.updateCandidates
    const { updates, unstatedUpdates, dropped } = await chooseUpdates(workload, candidates, name =>
      this.whyRejected(name),
    )
    for (const name of unstatedUpdates) this.list.addVariant(name, 'not-sent')
    this.drop(dropped)
    for (const name of updates.filter(one => check !== undefined || !this.statedUpdates.includes(one)))
      if (scheduler.isTimeUp) {
        this.isCutShort ||= isRequired
        this.list.addVariant(name, 'not-run')
      } else
        await this.runVariant(name, scheduler, check).catch((error: unknown) =>
          this.list.addVariant(name, 'unknown', this.reasonOf(name, error)),
        )
  }

  /** A variant takes about as long as the first run did with its reference runs. */
  private hasTime({ limit, deadline }: Scheduler<Experiment>): boolean {
    return limit === undefined && Date.now() + this.baseRunner.firstRunMs < deadline
  }

  private hasTimeForRequired(scheduler: Scheduler<Experiment>): boolean {
    const hasTime = this.hasTime(scheduler)
    this.isCutShort ||= !hasTime && (scheduler.limit ?? 'time') === 'time'
    return hasTime
  }

  /** Returns why the service rejects a variant, if it does. Only the first call for a variant makes a reference run. */
  private async whyRejected(name: string): Promise<string | undefined> {
    const { baseRunner, rejections } = this
    if (!rejections.has(name))
      rejections.set(
        name,
        await baseRunner.whyVariantRejected(name).catch((error: unknown) => this.reasonOf(name, error)),
      )
    return rejections.get(name)
  }

  /** Lists these variants as dropped, each with its reason. */
  private drop(rejections: Readonly<Record<string, string>>): void {
    for (const [name, why] of Object.entries(rejections)) this.list.addVariant(name, 'dropped', why)
  }

  private get wantsRisks(): boolean {
    return !this.options.skipsRisks
  }

  private applies({ singles, experiments }: SweepPlan, { unknownReason, shard }: Scheduler<Experiment>): boolean {
    const { conditions, variant } = this.options
    // Variants need a sweep with all single-fault experiments. A replay token or a scenario has none of them, and
    // `--rounds` may leave some out.
    const isCompleteSweep = singles.length > 0 && singles.every(one => experiments.includes(one))
    return isCompleteSweep && shard.index === 0 && (conditions ?? variant ?? unknownReason) === undefined
  }

  /** Variants run after the first tier (the likeliest experiments), or last if the service commits rarely. */
  private isDue(plan: SweepPlan, scheduler: Scheduler<Experiment>): boolean {
    const comesFirst = (experiment: Experiment): boolean =>
      commitsRarely(this.baseRunner.baseline) || plan.firstTier.includes(experiment)
    return this.applies(plan, scheduler) && (scheduler.isTimeUp || !scheduler.waiting.some(comesFirst))
  }

  private chosenVariants(): readonly string[] {
    const { workload, baselineReference: baseline } = this.baseRunner
    if (workload.variants === undefined || baseline === undefined || baseline.isStuck) return []
    return chooseVariants(variableInput(commandOf(workload).definition), baseline, [])
  }

  /** Yields the variants that the service accepts. Variants that can be mixed in one input are yielded as one mix. */
  private async *acceptedVariants(names: readonly string[], mayContinue: () => boolean): AsyncIterable<string> {
    const { baseRunner, rejections } = this
    const why = async (name: string) =>
      rejections.has(name) || mayContinue() ? this.whyRejected(name) : 'the sweep had no time for it'
    let mix: Awaited<ReturnType<typeof acceptedMix>> | undefined
    for (const name of names) {
      if (mix === undefined && canBeMixed(name) && mayContinue()) {
        mix = await acceptedMix(names.filter(canBeMixed), why)
        this.drop(mix.dropped)
        for (const [part, reason] of Object.entries(mix.inapplicable)) rejections.set(part, reason)
        if (mix.mixed !== undefined) yield mix.mixed
      }
      if (partsOfVariant(mix?.mixed ?? '').includes(name) || !baseRunner.workload.variants!.workload(name)) continue
      if (!mayContinue()) return
      const reason = await why(name)
      if (reason === undefined) yield name
      else if (isRejection(reason)) this.drop({ [name]: reason })
    }
  }

  /** Runs a few experiments with the variant, and lists the result. */
  private async runVariant(name: string, scheduler: Scheduler<Experiment>, check?: Check): Promise<void> {
    const { baseRunner, list } = this
    const { faults, onExperiment, shrinks = true } = this.options
    const runner = baseRunner.forVariant(name)
    const own = await runner.start({
      maxExperiments: MAX_EXPERIMENTS,
      ignoresSuspicions: true,
      next: ({ points }, finished) => {
        const { length } = finished
        // Two reference runs may repeat these records.
        const checkMs = 2 * (baseRunner.baseline!.recordMs ?? 0) * finished.flatMap(({ ids }) => ids).length
        const isLate = scheduler.isTimeUp || Date.now() + checkMs >= scheduler.deadline
        const next = isLate ? undefined : variantExperiments(points, baseRunner.baseline!.points, faults)[length]
        if (next !== undefined) onExperiment?.(`when ${describeVariant(name)}: ${experimentText(next)}`)
        return next
      },
    })
    runner.baseline = own.baseline
    const control = requestWithoutFaults(own)
    const faultFree = control && (await runner.start(control))
    const run = faultFree === undefined || verdictOf(faultFree).verdict === 'valid' ? own : faultFree
    const { verdict, reason } = verdictOf(run)
    const [finding] = failuresOf(run)
    const unstated = unstatedOf(list.stated, { variant: name })
    const counted = countsAs({ result: verdict, unstated })
    if (counted === 'passed' && run.finished.some(({ isInjected }) => isInjected)) list.addVariant(name, 'valid')
    else if (counted === 'passed') list.addVariant(name, 'missed', 'no fault has hit it')
    else if (counted === 'gap') list.addVariant(name, 'unknown', reason)
    else if (counted !== 'risk') await check!(run)
    else {
      const confirmOptions = { isDefaultCheck: false, isRisk: true, shrinks, deadline: scheduler.deadline }
      const risk = await confirm(run, finding!, {
        ...confirmOptions,
        run: (candidate, shortcuts) => runner.start({ ...requestFor(candidate), ...shortcuts }),
      })
      if (risk.failed === 0)
        return void list.addVariant(name, 'unknown', `${finding!.anomaly} was seen once, and was not confirmed`)
      list.addVariant(name, 'invalid')
      this.risks.push({ ...risk, require: unstated.join(' and ') })
    }
  }

  private reasonOf(name: string, error: unknown): string {
    if (error === INTERRUPTED) throw error
    return reasonOfError(this.baseRunner.workload, name, error)
  }
}
