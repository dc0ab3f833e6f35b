/**
 * Runs an experiment of a simulated service with the inputs that the schedule gives it. In the mixed input, its fault
 * hits a step of an entity. If a later step could hide what the fault has done, single records come first.
 */
import type { Workload } from '../../../../workloads/contract.ts'
import { inVariant } from '../../../../workloads/in-variant.ts'
import type { SurveyedPoints } from '../../../config/injection-point.ts'
import type { Risk } from '../../../plan/conditions/condition-results.ts'
import { withConditions } from '../../../plan/conditions/with-conditions.ts'
import type { TrialChoice } from '../../../plan/generate-options.ts'
import { allowsTypical } from '../../../plan/service/typical-cluster.ts'
import { type Experiment, experimentText } from '../../../plan/sweep/experiment.ts'
import { homeOf, reproduceLines, seedCommand } from '../../../replay/reproduce-lines.ts'
import { causesOf, type SeededFailure } from '../../../replay/run-store/report-failure.ts'
import { isDuplicate } from '../../../trial/duplicates.ts'
import { experimentInputs, reasonOfError, valuesAlone } from '../../../trial/users/input-variants.ts'
import { surveyPoints } from '../../../trial/users/scenario-trial.ts'
import type { ScheduleOptions, WorkerOptions } from './options.ts'
import { withFault } from './rare-faults.ts'
import type { Scheduled } from './scheduled-run.ts'
import { runUntilInjected } from './second-try.ts'
import { withInput } from './shared-input.ts'
import {
  type CheckedRun,
  isOfService,
  type Runner,
  type ServiceTrialContext,
  type TrialContext,
} from './trial-context.ts'
import { outcomeOf, summaryOfOutcome } from './trial-outcome.ts'
import { addCodeCounts, type CodeCounts } from '../../../base/runtime/code-counts.ts'
import { countsAs, type RunList } from '../../../plan/conditions/run-list.ts'
import { givesOnlyRisks, unstatedOf } from '../../../plan/conditions/unstated.ts'
import { unexplainedIn } from './unexplained-records.ts'
import { isSimulatedService } from '../../../config/workload-kind.ts'
import type { SimulatedService } from '../../../../workloads/kinds.ts'

type ScheduledInputs = Pick<Scheduled, 'entry' | 'run' | 'turn' | 'firstTierEnd'>

/** Whoever names conditions, a variant or an unsafe cluster gets only that. */
export const mixesInput = ({ generate, sweepsEvery }: ScheduleOptions, { variants }: SimulatedService): boolean =>
  variants !== undefined &&
  sweepsEvery !== undefined &&
  (generate.conditions ?? generate.variant) === undefined &&
  allowsTypical({ ...generate, families: [], exotic: false })

/** Returns the injection points of the definition's input, and those that only the variants of experiments reach. */
export async function sweptPoints(workload: Workload, options: WorkerOptions) {
  const given = await surveyPoints(workload)
  if (!isSimulatedService(workload) || !mixesInput(options, workload)) return given
  const { mixed, updates } = await experimentInputs(workload)
  const onlyIn = (one: SurveyedPoints, other: SurveyedPoints) => one.points.filter(({ name }) => !has(other, name))
  let all = given
  for (const variant of [mixed, ...updates]) {
    if (options.skipsRisks && variant !== undefined && givesOnlyRisks(workload.facts.conditions, variant)) continue
    const own = await surveyPoints(inVariant(workload, variant))
    if (onlyIn(own, all).length > 0) all = { ...own, points: [...own.points, ...onlyIn(all, own)] }
  }
  const samplesAt = (point: string) => given.points.find(({ name }) => name === point)?.samples ?? []
  return { ...all, points: all.points.map(point => ({ ...point, samples: samplesAt(point.name) })) }
}

const has = ({ points }: SurveyedPoints, point: string): boolean =>
  points.some(({ name }) => name === point || name.startsWith(`${point} for `))

/** @returns the run that decides or represents the trial, or undefined after an interrupt */
export async function runInputs(
  scheduled: ScheduledInputs,
  context: TrialContext,
  runOnce: Runner,
): Promise<CheckedRun | undefined> {
  const { options } = context
  const { entry } = scheduled
  if (entry.kind === 'random' && entry.includes !== undefined)
    return runOnce(withFault(withInput(scheduled.run, context), entry.includes, context))
  const runner: Runner = run => runUntilInjected(withInput(run, context), options.generate, runOnce)
  const faults = scheduled.run.experiment?.faults ?? options.generate.scenario
  if (
    faults === undefined ||
    !isOfService(context) ||
    !mixesInput(options, context.workload) ||
    faults[0]?.sample !== undefined
  )
    return runner(scheduled.run)
  const runs = new ExperimentRuns(faults, scheduled, context, runner)
  return (await runs.runAll()) === 'interrupted' ? undefined : runs.combined
}

class ExperimentRuns {
  private readonly faults: Experiment
  private readonly scheduled: ScheduledInputs
  private readonly context: ServiceTrialContext
  private readonly runner: Runner
  /** The runs that count for the verdict, by their input variant. */
  private readonly done = new Map<string | undefined, CheckedRun>()
  private readonly list: RunList

  constructor(faults: Experiment, scheduled: ScheduledInputs, context: ServiceTrialContext, runner: Runner) {
    this.faults = faults
    this.scheduled = scheduled
    this.context = context
    this.runner = runner
    this.list = context.list
  }

  async runAll(): Promise<'interrupted' | undefined> {
    const { options, workload, checkOptions } = this.context
    // A scenario keeps the result that it has with the input of the definition, which also needs no further baseline.
    if (options.generate.scenario !== undefined && (await this.hasPoints(undefined))) await this.runGiven()
    if (this.isDecided) return
    const { unstatedUpdates, dropped } = await experimentInputs(workload)
    for (const [name, why] of Object.entries(dropped)) this.list.addVariant(name, 'dropped', why)
    for (const name of unstatedUpdates) this.list.addVariant(name, 'not-sent')
    for (const variant of await this.inputs()) {
      if (this.done.size > 0 && checkOptions.isInterrupted?.() === true) return 'interrupted'
      const isTested = variant !== undefined && (await this.hasPoints(variant)) && (await this.runVariant(variant))
      // Input that the harness has made up must not cost an experiment its point.
      if (!isTested && (await this.hasPoints(undefined))) await this.runGiven()
      if (this.isDecided) return
    }
    const { aims } = await surveyPoints(workload)
    const areWeak = [...this.done.values()].every(isWeak)
    if (this.done.size === 0 || (areWeak && aims?.isPossible(this.faults[0]!))) await this.runGiven()
  }

  /** Undefined stands for the input of the definition. */
  private async inputs(): Promise<readonly (string | undefined)[]> {
    const { options, workload } = this.context
    const { entry } = this.scheduled
    const { all, updates } = await experimentInputs(workload)
    const wanted = updates.filter(name => !options.skipsRisks || !givesOnlyRisks(workload.facts.conditions, name))
    const inputs = entry.kind === 'experiment' ? entry.inputs : 'all'
    // Only the input of the definition gets the user's check.
    if (inputs === 'entities') return [...(workload.facts.hasCheck ? [undefined] : []), all.at(-1), ...wanted]
    if (inputs === 'single')
      for (const variant of [...all, ...wanted]) if (await this.hasPoints(variant)) return [variant]
    const values = this.faults[0]?.fault === 'refuse' ? await valuesAlone(workload) : []
    return [...all, ...values, ...wanted]
  }

  /** The run that says most, with the time, the coverage and the allowed damage of all. */
  get combined(): CheckedRun {
    const all = this.tested.length > 0 ? this.tested : [...this.done.values()]
    const aimed = all.findLast(one => isInjected(one) && !isWeak(one))
    const shown = all.find(isDeciding) ?? aimed ?? all.findLast(isInjected) ?? all.at(-1)!
    const damage = all.flatMap(({ summary }) => summary.damage ?? [])
    const code = all
      .flatMap(({ summary }) => (summary.code ? [summary.code] : []))
      .reduce<CodeCounts | undefined>(addCodeCounts, undefined)
    const wallMs = all.reduce((ms, { summary }) => ms + summary.wallMs, 0)
    return {
      ...shown,
      summary: { ...shown.summary, wallMs, ...(code && { code }), ...(damage.length > 0 && { damage }) },
    }
  }

  /** A named fault that has not fired with one input may still fire with another. */
  private get tested(): readonly CheckedRun[] {
    return [...this.done.values()].filter(({ summary }) => !summary.isUntested)
  }

  private get isDecided(): boolean {
    return this.tested.some(isDeciding)
  }

  /** A point that no baseline names may still be reached: after an earlier fault, or under a name with its host. */
  private async hasPoints(variant: string | undefined): Promise<boolean> {
    const { workload, options } = this.context
    const survey = await surveyPoints(inVariant(workload, variant))
    const lacking = this.faults.filter(({ point }) => !has(survey, point))
    if (lacking.length === 0) return true
    const known = await sweptPoints(workload, options)
    return !lacking.some(({ point }) => has(known, point))
  }

  private async runGiven(): Promise<void> {
    if (!this.done.has(undefined)) this.done.set(undefined, await this.runner(this.scheduled.run))
  }

  /** @returns false if the run says nothing about the verdict of the experiment */
  private async runVariant(variant: string): Promise<boolean> {
    const { options, workload } = this.context
    const unstated = unstatedOf(this.list.stated, { variant })
    const isRisk = countsAs({ result: 'invalid', unstated }) === 'risk'
    if (isRisk && options.skipsRisks) return false
    const { choice } = this.scheduled.run
    const varied = { ...this.scheduled.run, choice: withConditions<TrialChoice>(choice, { ...choice, variant }) }
    const run = await this.runner(varied).catch((error: unknown) => {
      this.list.addVariant(variant, 'unknown', `in some trials, ${reasonOfError(workload, variant, error)}`)
    })
    if (run === undefined || run.summary.isUntested === true) return false
    const { verdict, reason, failure, clusterBug } = summaryOfOutcome(outcomeOf(run), this.context)
    const unexplained = isRisk ? unexplainedIn(run.result) : undefined
    const counted = countsAs({ result: unexplained?.loss ? 'invalid' : verdict, unstated })
    if (counted === 'gap') this.list.addVariant(variant, 'unknown', `in some trials, ${reason}`)
    if (counted === 'risk') {
      await this.runGiven()
      const require = unstated.concat(unexplained?.line ?? []).join(' and ')
      if (!this.isDecided) this.list.risks.push({ ...(await this.riskOf(run, failure, unexplained?.loss)), require })
    }
    if (counted === 'gap' || counted === 'risk' || (isRisk && clusterBug !== undefined)) return false
    this.done.set(variant, run)
    return isDeciding(run) || isInjected(run)
  }

  private async riskOf(
    run: CheckedRun,
    failure: SeededFailure | undefined,
    loss?: Pick<Risk, 'anomaly' | 'title' | 'unexplained'>,
  ): Promise<Risk> {
    const { options, workload } = this.context
    const { token, origin } = failure ?? summaryOfOutcome(outcomeOf(run), this.context)
    const { anomaly, title } = loss ?? failure!.finding
    // The cause tells whether a failure repeats this risk. For a duplicate, the anomaly does.
    const needsCause = failure !== undefined && !isDuplicate(failure.finding) && options.hasOneFailure !== true
    const isTraced = needsCause && this.scheduled.firstTierEnd !== undefined
    const cause = isTraced ? (await causesOf(failure, workload, options))[0]?.code : undefined
    const home = homeOf(workload, options.configFile, options.test)
    return {
      conditions: {},
      variant: run.choice.variant!,
      anomaly,
      title,
      ...loss,
      ...(cause !== undefined && { cause }),
      ...(this.faults.length > 0 && { faults: experimentText(this.faults) }),
      token: token ?? null,
      command:
        (origin && seedCommand(origin, home)) ??
        reproduceLines({ home, target: token, anomaly, expect: 'valid' }).command,
      report: null,
    }
  }
}

const isDeciding = ({ summary, failed }: CheckedRun): boolean =>
  summary.verdict !== 'valid' || (failed ?? summary.nondeterminism) !== undefined

const isInjected = ({ summary }: CheckedRun): boolean => summary.experiment?.isInjected !== false

const isWeak = ({ summary }: CheckedRun): boolean => summary.experiment?.isWeak === true
