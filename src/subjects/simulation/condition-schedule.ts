/**
 * Decides which conditions and which input variant a trial of a simulated service gets. The run that gives the verdict
 * stays within the bounds of the definition. `ProbeSchedule` plans the runs that go beyond them.
 */
import type { Workload } from '../../../workloads/contract.ts'
import { inVariant } from '../../../workloads/in-variant.ts'
import { inTurns } from '../../base/in-turns.ts'
import { below, draw32 } from '../../base/random.ts'
import { without } from '../../base/without.ts'
import { type Conditions, hasConditions, onlyConditions } from '../../config/conditions.ts'
import { isRejection, sharesEntities } from '../../config/variants.ts'
import { CATALOGUE } from '../../plan/conditions/catalogue.ts'
import { chooseConditions } from '../../plan/conditions/choose-conditions.ts'
import { CHEAP } from '../../plan/conditions/combinations.ts'
import { type ConditionCase, type ConditionPlan, planConditions } from '../../plan/conditions/plan-conditions.ts'
import { withConditions } from '../../plan/conditions/with-conditions.ts'
import { ALL_FAMILIES, type GenerateOptions, type TrialChoice } from '../../plan/generate-options.ts'
import { rootOf } from '../../plan/seed-random.ts'
import { allowsTypical } from '../../plan/service/typical-cluster.ts'
import type { Experiment } from '../../plan/sweep/experiment.ts'
import type { ExperimentFault } from '../../plan/sweep/fault-catalogue.ts'
import { planSweep } from '../../plan/sweep/plan-sweep.ts'
import { hasRandomTrials, sweptFaults } from '../../plan/sweep/sweep-turns.ts'
import type { RunOptions } from '../../trial/run-plan.ts'
import { experimentInputs, whyUnusable } from '../../trial/users/input-variants.ts'
import { surveyPoints } from '../../trial/users/scenario-trial.ts'
import type { CampaignJob } from '../trial-summary.ts'
import type { ScheduleOptions } from './options.ts'
import type { RunList } from '../../plan/conditions/run-list.ts'
import type { SweepTurn } from './sweep-trials.ts'
import { givesOnlyRisks } from '../../plan/conditions/unstated.ts'

/** The first of so many trials beside the sweep stays random. */
const STAYS_RANDOM_EVERY = 3
/** They make a service handle a record again, or let two instances work on it. */
const REDELIVERING: readonly ExperimentFault[] = ['kill', 'cut', 'pause', 'deploy']

export const NOT_SCHEDULED = Object.fromEntries(CATALOGUE.map(one => [one.name, 'the options of the run leave it out']))

/** Whoever names a scenario, conditions, a variant or an unsafe cluster gets only that. */
export const hasConditionSchedule = (
  { generate, search, sweepsEvery }: ScheduleOptions,
  { facts }: Workload,
): boolean =>
  facts !== undefined &&
  sweepsEvery !== undefined &&
  search !== 'learning' &&
  allowsTypical({ ...generate, families: [], exotic: false }) &&
  (generate.scenario ?? generate.conditions ?? generate.variant) === undefined

/** False: the user has chosen the faults, so only the trials of the bounds have conditions, and no probes run. */
export const hasUsualFaults = (generate: GenerateOptions): boolean =>
  allowsTypical(generate) && generate.families.length === ALL_FAMILIES.length

/** Whether the service must survive any condition or input variant. */
export const hasRequirements = ({ facts }: Workload): boolean =>
  facts!.conditions.unstatedForVariants.length === 0 || hasConditions(facts!.conditions.bounds)

export const onlyStated = (conditions: Conditions, { facts }: Workload): Conditions =>
  onlyConditions(conditions, name => name in (facts!.conditions.stated ?? {}))

export interface ScheduledTrial {
  readonly list: RunList
  /** The seed of the campaign. */
  readonly baseSeed?: string | undefined
  readonly job: CampaignJob
  readonly generate: GenerateOptions
  readonly workload: Workload
  /** The number of workloads that take turns. */
  readonly workloads: number
  readonly turn: SweepTurn | undefined
  readonly skipsRisks?: boolean | undefined
  readonly progress: Pick<RunOptions, 'progress'>
}

export class ConditionSchedule {
  private readonly trial: ScheduledTrial
  private readonly hasUsualFaults: boolean

  constructor(trial: ScheduledTrial) {
    this.trial = trial
    this.hasUsualFaults = hasUsualFaults(trial.generate)
  }

  /** A choice with a scenario takes the place of the trial's own faults. */
  async withinBounds(): Promise<TrialChoice> {
    const { job, turn, workload } = this.trial
    if (!hasRequirements(workload)) return {}
    if (!this.hasUsualFaults) return (await this.afterSweep()) ?? {}
    const chosen = turn?.experiment
      ? { conditions: chooseConditions((await this.plan()).required, job.seed, 'experiment') }
      : ((await (turn ? this.furtherExperiment(turn.othersBefore) : this.afterSweep())) ?? (await this.randomTrial()))
    return withConditions<TrialChoice>(chosen, chosen)
  }

  get notTried(): ConditionPlan['notTried'] {
    const { facts } = this.trial.workload
    const { notTried, required } = planConditions(facts, { points: [] }, { runtime: 'entry', faults: [] })
    const stated = onlyStated(required, this.trial.workload)
    return { ...(!this.hasUsualFaults && without(NOT_SCHEDULED, Object.keys(stated))), ...notTried }
  }

  /** The trials of the bounds follow the experiments of the chosen faults, or else the first trial. */
  private async afterSweep(): Promise<TrialChoice | undefined> {
    const { job, generate, turn, workloads } = this.trial
    // If the chosen faults fit no injection point, a valid trial would hide that.
    if (turn?.sweepTurns === 0 && !hasRandomTrials(generate)) return undefined
    const at = Math.floor(job.index / workloads) - (turn?.sweepTurns || 1)
    const choice = at < 0 ? undefined : trialsOf(await this.casesAfterSweep())[at]
    // An exotic cluster may itself lose records in an outage.
    return choice && { ...choice, ...(generate.exotic === true && { exotic: false }) }
  }

  /** A user who has chosen the faults gets no outage or other condition that the definition does not name. */
  private async casesAfterSweep(): Promise<ConditionPlan['withinBounds']> {
    const { withinBounds } = await this.plan()
    if (this.hasUsualFaults) return withinBounds
    return withinBounds
      .map(one => ({ ...one, conditions: onlyStated(one.conditions, this.trial.workload) }))
      .filter(({ conditions }) => hasConditions(conditions))
  }

  /**
   * The bounds take turns with the variants that cannot be mixed, which the experiments of the sweep do not have.
   * @param earlier the number of earlier trials that were no experiment of the sweep
   */
  private async furtherExperiment(earlier: number): Promise<TrialChoice | undefined> {
    if (earlier % STAYS_RANDOM_EVERY === 0) return undefined
    const [{ withinBounds }, variants] = [await this.plan(), await this.variants()]
    // The experiments of the sweep have the cheap conditions.
    const costly = withinBounds.filter(({ conditions }) => !CHEAP.some(name => name in conditions))
    const ofBounds = trialsOf(costly).map(choice => async (): Promise<TrialChoice | undefined> => choice)
    const race = (name: string) => () => this.ofVariant(name, async () => [])
    const racing = [...(await this.mixed()), ...variants.filter(sharesEntities)]
    // The mixed input shares only one field. A lost update by a second one should show in the first trials too.
    const second = racing.slice(1, 2).filter(name => name.startsWith('shared:'))
    const early = inTurns([
      racing.filter(name => !second.includes(name)).map(race),
      [...second.map(race), ...variants.map(name => () => this.ofVariant(name, () => this.redelivery(name)))],
      ofBounds,
    ])
    const next = early[earlier - Math.ceil(earlier / STAYS_RANDOM_EVERY)]
    if (next !== undefined) return next()
    if (earlier % STAYS_RANDOM_EVERY !== 1 || variants.length === 0) return undefined
    const name = variants[Math.floor(earlier / STAYS_RANDOM_EVERY) % variants.length]!
    const kinds = [async () => [], () => this.redelivery(name), () => this.firstTier(REDELIVERING, name)]
    return this.ofVariant(name, kinds[this.below('kind of experiment', kinds.length)]!)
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
    const { job, workloads, workload } = this.trial
    // The very first trial should not wait for the baselines of variants.
    const isGiven = job.index < workloads || workload.facts!.hasCheck
    const variants = isGiven ? [] : [...(await this.mixed()), ...(await this.variants())]
    const variant = await this.unlessDropped(variants[this.below('variant', 2 * variants.length)])
    const { required } = await this.plan(variant)
    return { conditions: chooseConditions(required, job.seed, 'random'), ...(variant && { variant }) }
  }

  /** A kill before the commit brings back all steps of an entity, after the last of them has taken effect. */
  private async redelivery(variant: string): Promise<readonly Experiment[]> {
    const { workload, progress } = this.trial
    const { points } = await surveyPoints(inVariant(workload, variant), progress)
    const commit = points.find(({ name }) => name.startsWith('before OffsetCommit'))
    if (!workload.facts!.restarts) return []
    return commit ? [[{ fault: 'kill', point: commit.name }]] : (await this.firstTier(['kill'], variant)).slice(0, 1)
  }

  private async firstTier(faults: readonly ExperimentFault[], variant?: string): Promise<readonly Experiment[]> {
    const { job, workload, progress } = this.trial
    const { points } = await surveyPoints(inVariant(workload, variant), progress)
    return planSweep(points, { faults, seed: job.seed }).firstTier
  }

  /** @param aimedAt the variant whose injection points the experiments have, which costs a baseline of its own */
  async plan(variant?: string, aimedAt?: string): Promise<ConditionPlan> {
    const { generate, workload, progress } = this.trial
    const baseline = await surveyPoints(inVariant(workload, aimedAt), progress)
    const { facts } = inVariant(workload, variant)
    return planConditions(facts, baseline, { runtime: 'entry', faults: sweptFaults(generate) })
  }

  private async variants(): Promise<readonly string[]> {
    const { workload, progress, list } = this.trial
    return (await experimentInputs(workload, progress)).others.filter(name => !givesOnlyRisks(list.stated, name))
  }

  private async mixed(): Promise<readonly string[]> {
    const { mixed } = await experimentInputs(this.trial.workload, this.trial.progress)
    return mixed === undefined || givesOnlyRisks(this.trial.list.stated, mixed) ? [] : [mixed]
  }

  async unlessDropped(variant: string | undefined): Promise<string | undefined> {
    const why = variant && (await whyUnusable(this.trial.workload, variant, this.trial.progress))
    if (why === undefined) return variant
    if (isRejection(why)) this.trial.list.addVariant(variant!, 'dropped', why)
    return undefined
  }

  private below(purpose: string, bound: number): number {
    return below(draw32(rootOf(this.trial.job.seed).rootKey, purpose), bound)
  }
}

/** Each case runs without faults before any gets a restart. */
const trialsOf = (cases: readonly ConditionCase[]): readonly TrialChoice[] =>
  inTurns(cases.map(({ conditions, experiments }) => experiments.map(scenario => ({ scenario, conditions }))))
