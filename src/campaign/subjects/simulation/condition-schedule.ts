/**
 * Chooses the conditions and the input variant for an entry of a simulated service's schedule. They stay within the
 * bounds of the definition. `probe-schedule.ts` plans the runs that go beyond them.
 */
import { inVariant } from '../../../../workloads/in-variant.ts'
import { inTurns } from '../../../base/in-turns.ts'
import { below, draw32 } from '../../../base/random.ts'
import { without } from '../../../base/without.ts'
import { type Conditions, hasConditions, onlyConditions } from '../../../config/conditions.ts'
import { isRejection } from '../../../config/variants.ts'
import { CATALOGUE } from '../../../plan/conditions/catalogue.ts'
import { chooseConditions } from '../../../plan/conditions/choose-conditions.ts'
import { CHEAP } from '../../../plan/conditions/combinations.ts'
import { type ConditionPlan, planConditions } from '../../../plan/conditions/plan-conditions.ts'
import { withConditions } from '../../../plan/conditions/with-conditions.ts'
import { ALL_FAMILIES, type GenerateOptions, type TrialChoice } from '../../../plan/generate-options.ts'
import { rootOf } from '../../../plan/seed-random.ts'
import { allowsTypical } from '../../../plan/service/typical-cluster.ts'
import type { Experiment } from '../../../plan/sweep/experiment.ts'
import type { ExperimentFault } from '../../../plan/sweep/fault-catalogue.ts'
import { planSweep } from '../../../plan/sweep/plan-sweep.ts'
import { sweptFaults } from '../../../plan/sweep/sweep-turns.ts'
import { collisionsOf, experimentInputs, whyUnusable } from '../../../trial/users/input-variants.ts'
import { surveyPoints } from '../../../trial/users/scenario-trial.ts'
import type { ScheduleOptions } from './options.ts'
import type { ScheduledTrial, ScheduledWork } from './schedule.ts'
import type { ServiceTrialContext } from './trial-context.ts'
import { givesOnlyRisks } from '../../../plan/conditions/unstated.ts'
import type { SimulatedService } from '../../../../workloads/kinds.ts'

/** They make a service handle a record again, or let two instances work on it. */
const REDELIVERING: readonly ExperimentFault[] = ['kill', 'cut', 'pause', 'deploy']

export const NOT_SCHEDULED = Object.fromEntries(CATALOGUE.map(one => [one.name, 'the options of the run leave it out']))

/** Whoever names a scenario, conditions, a variant or an unsafe cluster gets only that. */
export const hasConditionSchedule = ({ generate, search, sweepsEvery }: ScheduleOptions): boolean =>
  sweepsEvery !== undefined &&
  search !== 'learning' &&
  allowsTypical({ ...generate, families: [], exotic: false }) &&
  (generate.scenario ?? generate.conditions ?? generate.variant) === undefined

/** False: the user has chosen the faults, so only the trials of the bounds have conditions, and no probes run. */
export const hasUsualFaults = (generate: GenerateOptions): boolean =>
  allowsTypical(generate) && generate.families.length === ALL_FAMILIES.length

export const onlyStated = (conditions: Conditions, { facts }: SimulatedService): Conditions =>
  onlyConditions(conditions, name => name in facts.conditions.stated)

export class ConditionSchedule {
  private readonly context: ServiceTrialContext
  private readonly workload: SimulatedService
  private readonly hasUsualFaults: boolean

  constructor(context: ServiceTrialContext) {
    this.context = context
    this.workload = context.workload
    this.hasUsualFaults = hasUsualFaults(context.options.generate)
  }

  /** A choice with a scenario takes the place of random faults. */
  async choiceOf(entry: ScheduledTrial): Promise<TrialChoice> {
    if (!this.hasUsualFaults) return entry.kind === 'bound' ? entry.choice : {}
    const chosen = (await this.ofEntry(entry)) ?? (await this.randomTrial())
    return withConditions<TrialChoice>(chosen, chosen)
  }

  /** @returns undefined for a random trial, which also replaces a variant that the service rejects */
  private async ofEntry(entry: ScheduledTrial): Promise<TrialChoice | undefined> {
    if (entry.kind === 'random') return undefined
    if (entry.kind === 'bound') return entry.choice
    if (entry.kind === 'experiment')
      return { conditions: chooseConditions((await this.plan()).required, this.context.job.seed, 'experiment') }
    const { variant, fault } = entry
    const kinds = [async () => [], () => this.redelivery(variant), () => this.firstTier(REDELIVERING, variant)]
    const kind = fault === 'any' ? this.below('kind of experiment', kinds.length) : Number(fault === 'redelivery')
    return this.ofVariant(variant, kinds[kind]!)
  }

  get notTried(): ConditionPlan['notTried'] {
    const { notTried, required } = planConditions(this.workload.facts, { points: [] }, { runtime: 'entry', faults: [] })
    const stated = onlyStated(required, this.workload)
    return { ...(!this.hasUsualFaults && without(NOT_SCHEDULED, Object.keys(stated))), ...notTried }
  }

  /** @param besideSweep whether experiments run too, which have the cheap conditions */
  async bounds(besideSweep: boolean): Promise<ScheduledWork['bounds']> {
    const cases = (await this.plan()).withinBounds
      .filter(({ conditions }) => !besideSweep || !CHEAP.some(name => name in conditions))
      // A user who has chosen the faults gets no outage or other condition that the definition does not name.
      .map(one => (this.hasUsualFaults ? one : { ...one, conditions: onlyStated(one.conditions, this.workload) }))
      .filter(({ conditions }) => hasConditions(conditions))
    // An exotic cluster may itself lose records in an outage.
    const typical = this.context.options.generate.exotic === true && { exotic: false }
    // Each case runs without faults before any gets a restart.
    return inTurns(
      cases.map(({ conditions, experiments }) => experiments.map(scenario => ({ scenario, conditions, ...typical }))),
    )
  }

  /** The input variants that can fail the campaign. */
  async variants(): Promise<Pick<ScheduledWork, 'mixed' | 'variants' | 'collisions'>> {
    const { mixed, others } = await experimentInputs(this.workload)
    const isRequired = (name: string): boolean => !givesOnlyRisks(this.workload.facts.conditions, name)
    return {
      mixed: mixed !== undefined && isRequired(mixed) ? mixed : undefined,
      variants: others.filter(isRequired),
      collisions: await collisionsOf(this.workload, true),
    }
  }

  private async ofVariant(
    variant: string,
    experimentsOf: () => Promise<readonly Experiment[]>,
  ): Promise<TrialChoice | undefined> {
    if ((await this.unlessDropped(variant)) === undefined) return undefined
    const experiments = await experimentsOf()
    const scenario = experiments[this.below('experiment of variant', experiments.length)] ?? []
    // Instances race best while all of them are up, and get the records of one entity without a batch in front.
    return {
      scenario,
      variant,
      conditions: scenario.length === 0 ? {} : (await this.plan(variant)).forVariant!.conditions,
    }
  }

  /** Half of the random trials have the mixed input or a variant, unless that would leave out the user's check. */
  private async randomTrial(): Promise<TrialChoice> {
    const { job, options } = this.context
    // The very first trial should not wait for the baselines of variants.
    const isGiven = job.index < (options.sweepsEvery ?? 1) || this.workload.facts.hasCheck
    const { mixed = [], variants: others = [] } = isGiven ? {} : await this.variants()
    const variants = [mixed, others].flat()
    const variant = await this.unlessDropped(variants[this.below('variant', 2 * variants.length)])
    const { required } = await this.plan(variant)
    return { conditions: chooseConditions(required, job.seed, 'random'), ...(variant && { variant }) }
  }

  /** A kill before the commit brings back all steps of an entity, after the last of them has taken effect. */
  private async redelivery(variant: string): Promise<readonly Experiment[]> {
    const { workload } = this
    const { points } = await surveyPoints(inVariant(workload, variant))
    const commit = points.find(({ name }) => name.startsWith('before OffsetCommit'))
    if (!workload.facts.restarts) return []
    return commit ? [[{ fault: 'kill', point: commit.name }]] : (await this.firstTier(['kill'], variant)).slice(0, 1)
  }

  private async firstTier(faults: readonly ExperimentFault[], variant?: string): Promise<readonly Experiment[]> {
    const { workload } = this
    const { points } = await surveyPoints(inVariant(workload, variant))
    return planSweep(points, { faults, seed: this.context.job.seed }).firstTier
  }

  /** @param aimedAt the variant whose injection points the experiments have, which costs a baseline of its own */
  async plan(variant?: string, aimedAt?: string): Promise<ConditionPlan> {
    const { workload } = this
    const baseline = await surveyPoints(inVariant(workload, aimedAt))
    const { facts } = inVariant(workload, variant)
    return planConditions(facts, baseline, { runtime: 'entry', faults: sweptFaults(this.context.options.generate) })
  }

  async unlessDropped(variant: string | undefined): Promise<string | undefined> {
    const why = variant && (await whyUnusable(this.workload, variant))
    if (why === undefined) return variant
    if (isRejection(why)) this.context.list.addVariant(variant!, 'dropped', why)
    return undefined
  }

  private below(purpose: string, bound: number): number {
    return below(draw32(rootOf(this.context.job.seed).rootKey, purpose), bound)
  }
}
