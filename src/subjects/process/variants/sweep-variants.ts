/**
 * Adds runs with input variants (changed forms of the input) to a sweep of real processes. The sweep's planned faults
 * are still tested with the definition's input, in which no later record or request can hide the loss of an earlier
 * one. Each variant costs at least four starts of the service, so only a few variants are tried.
 */
import { canBeMixed, describeVariant, partsOfVariant } from '../../../config/variants.ts'
import type { ConditionResults } from '../../../plan/conditions/condition-results.ts'
import { type Experiment, experimentText } from '../../../plan/sweep/experiment.ts'
import type { SweepPlan } from '../../../plan/sweep/plan-sweep.ts'
import { chooseVariants } from '../../../service/variants/choose-variants.ts'
import { variableInput } from '../../../service/variants/varied-service.ts'
import { commandOf } from '../../../service/workload/command-workload.ts'
import { acceptedMix, reasonOfError, unusableVariant, variantRunCountsAs } from '../../../trial/users/input-variants.ts'
import type { Scheduler } from '../../core/scheduler.ts'
import { INTERRUPTED } from '../../core/subject.ts'
import { confirm, type Confirmed } from '../confirm.ts'
import { commitsRarely } from '../record-waits.ts'
import type { ProcessRun } from '../run-processes.ts'
import { requestFor } from '../sweep-failures.ts'
import type { SweepOptions } from '../sweep-options.ts'
import { failuresOf, verdictOf } from '../sweep-results.ts'
import type { SweepRuns } from '../sweep-runs.ts'
import { MAX_EXPERIMENTS, variantExperiments } from './variant-experiments.ts'

const MAX_VARIANTS = 2
/** No variant is tried after the service has rejected this many inputs. */
const MAX_REJECTED = 5

/** Counts a run for the verdict, and confirms its failure. */
type Check = (run: ProcessRun) => Promise<void>

export class SweepVariants {
  /** The confirmed violations that are reported without changing the verdict. */
  readonly risks: Confirmed[] = []
  private readonly plain: SweepRuns
  private readonly options: SweepOptions
  private readonly passed: string[] = []
  private readonly dropped: Record<string, string> = {}
  /** Maps each variant to the reason why the service rejects it, or to undefined if the service accepts the variant. */
  private readonly reasons = new Map<string, string | undefined>()
  private untried: readonly string[] = []
  private hasBegun = false

  /** @param plain makes the runs with the input of the definition */
  constructor(plain: SweepRuns, options: SweepOptions) {
    this.plain = plain
    this.options = options
  }

  /** The variant that the user has named, unless only another service of the campaign has it. */
  get named(): string | undefined {
    const { variant } = this.options
    return variant && this.plain.workload.variants?.workload(variant)?.variant
  }

  /** @throws TrialError('config') if the service rejects the named variant without faults */
  async runnerOfNamed(): Promise<SweepRuns> {
    const { plain, named } = this
    const why = await plain.whyRejects(named!)
    if (why !== undefined) throw unusableVariant(plain.workload, named!, why, this.names())
    return plain.forVariant(named)
  }

  /** Tries the variants once they are due. Later calls do nothing. */
  async tryIfDue(plan: SweepPlan, scheduler: Scheduler<Experiment>, check: Check): Promise<void> {
    if (this.hasBegun || !this.isDue(plan, scheduler)) return
    this.hasBegun = true
    const names = this.names()
    const tried: string[] = []
    const mayGoOn = (): boolean =>
      tried.length < MAX_VARIANTS &&
      [...this.reasons.values()].filter(Boolean).length < MAX_REJECTED &&
      scheduler.limit === undefined &&
      // A variant takes about as long as the first run did with its reference runs.
      Date.now() + this.plain.firstRunMs < scheduler.deadline
    try {
      for await (const name of this.accepted(names, mayGoOn)) {
        tried.push(name)
        await this.run(name, scheduler, check).catch((error: unknown) => (this.dropped[name] = this.reasonOf(error)))
      }
    } catch (error) {
      // The sweep only looks for risks after it has passed, so an interruption here does not change its verdict.
      if (error !== INTERRUPTED || !this.seeksRisks) throw error
    }
    this.untried = names.filter(name => !(name in this.dropped) && !tried.flatMap(partsOfVariant).includes(name))
  }

  /** @param runs the runs of the sweep */
  results(runs: readonly ProcessRun[]): Pick<ConditionResults, 'runs' | 'droppedVariants' | 'untriedVariants'> {
    const others = [...runs, ...this.risks.map(({ run }) => run)].flatMap(run => {
      const [{ variant }, { verdict }] = [run.plan, verdictOf(run)]
      return variant === undefined || verdict === 'unknown' ? [] : { variant, isValid: verdict === 'valid' }
    })
    const all = [...this.passed.map(variant => ({ variant, isValid: true })), ...others]
    return {
      runs: all.map(one => ({ conditions: {}, ...one })),
      droppedVariants: this.dropped,
      ...(this.untried.length > 0 && { untriedVariants: this.untried }),
    }
  }

  private get seeksRisks(): boolean {
    return this.plain.workload.facts!.conditions.variantSeverity === 'risk'
  }

  private isDue({ singles, experiments, firstTier }: SweepPlan, scheduler: Scheduler<Experiment>): boolean {
    const { conditions, variant, sharesTime } = this.options
    const { waiting, failures, unknownReason, shard } = scheduler
    // Variants need a sweep with all single-fault experiments. A replay token or a scenario has none of them, and
    // `--rounds` may leave some out.
    const isWhole = singles.length > 0 && singles.every(one => experiments.includes(one))
    if (!isWhole || shard.index > 0 || (conditions ?? variant ?? unknownReason) !== undefined) return false
    if (this.seeksRisks) return waiting.length === 0 && failures === 0 && sharesTime !== true
    return scheduler.isTimeUp || !waiting.some(one => commitsRarely(this.plain.baseline) || firstTier.includes(one))
  }

  private names(): readonly string[] {
    const { workload, serialBaseline: baseline } = this.plain
    if (workload.variants === undefined || baseline === undefined || baseline.isStuck) return []
    return chooseVariants(variableInput(commandOf(workload)!.definition), baseline, [])
  }

  /** Yields the variants that the service accepts. A mix of several variants is yielded in place of the first one. */
  private async *accepted(names: readonly string[], mayGoOn: () => boolean): AsyncIterable<string> {
    const { plain, reasons, dropped } = this
    const why = async (name: string): Promise<string | undefined> => {
      if (reasons.has(name)) return reasons.get(name)
      if (!mayGoOn()) return 'the sweep had no time for it'
      return reasons.set(name, await plain.whyRejects(name).catch((error: unknown) => this.reasonOf(error))).get(name)
    }
    let mix: Awaited<ReturnType<typeof acceptedMix>> | undefined
    for (const name of names) {
      if (mix === undefined && canBeMixed(name) && mayGoOn()) {
        mix = await acceptedMix(names.filter(canBeMixed), why)
        Object.assign(dropped, mix.dropped)
        if (mix.mixed !== undefined) yield mix.mixed
      }
      if (!mayGoOn()) return
      if (partsOfVariant(mix?.mixed ?? '').includes(name) || !plain.workload.variants!.workload(name)) continue
      const reason = await why(name)
      if (reason === undefined) yield name
      else dropped[name] = reason
    }
  }

  private async run(name: string, scheduler: Scheduler<Experiment>, check: Check): Promise<void> {
    const { plain } = this
    const { faults, onExperiment, shrinks = true } = this.options
    const runner = plain.forVariant(name)
    const run = await runner.start({
      maxExperiments: MAX_EXPERIMENTS,
      isBlind: true,
      next: ({ points }, { length }) => {
        const next = scheduler.isTimeUp ? undefined : variantExperiments(points, plain.baseline!.points, faults)[length]
        if (next !== undefined) onExperiment?.(`when ${describeVariant(name)}: ${experimentText(next)}`)
        return next
      },
    })
    runner.baseline = run.baseline
    const [{ verdict, reason }, [finding]] = [verdictOf(run), failuresOf(run)]
    const countsAs = variantRunCountsAs(plain.workload.facts!.conditions, verdict)
    if (verdict === 'valid' && run.finished.some(({ isInjected }) => isInjected)) this.passed.push(name)
    else if (verdict === 'valid') this.dropped[name] = 'no fault has hit it'
    else if (countsAs === 'verdict') await check(run)
    else if (countsAs === 'warning') this.dropped[name] = reason
    else {
      const how = { isDefaultCheck: false, isRisk: true, shrinks, deadline: scheduler.deadline }
      const risk = await confirm(run, finding!, { ...how, run: candidate => runner.start(requestFor(candidate)) })
      if (risk.failed > 0) this.risks.push(risk)
      else this.dropped[name] = `${finding!.anomaly} was seen once, and did not come back`
    }
  }

  private reasonOf(error: unknown): string {
    if (error === INTERRUPTED) throw error
    return reasonOfError(this.plain.workload, error)
  }
}
