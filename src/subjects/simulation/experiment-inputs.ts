/**
 * Runs an experiment of a simulated service with the mixed input, whose fault hits a step of an entity. If a later step
 * could hide what the fault has done, the experiment first runs with single records. Updates run last.
 */
import type { Workload } from '../../../workloads/contract.ts'
import { inVariant } from '../../../workloads/in-variant.ts'
import type { SurveyedPoints } from '../../config/injection-point.ts'
import type { Risk } from '../../plan/conditions/condition-results.ts'
import { withConditions } from '../../plan/conditions/with-conditions.ts'
import type { TrialChoice } from '../../plan/generate-options.ts'
import { allowsTypical } from '../../plan/service/typical-cluster.ts'
import { type Experiment, experimentText } from '../../plan/sweep/experiment.ts'
import { homeOf, reproduceLines, seedCommand } from '../../replay/reproduce-lines.ts'
import type { SeededFailure } from '../../replay/run-store/report-failure.ts'
import type { RunOptions } from '../../trial/run-plan.ts'
import { experimentInputs, reasonOfError, valuesAlone } from '../../trial/users/input-variants.ts'
import { surveyPoints } from '../../trial/users/scenario-trial.ts'
import type { TrialSummary } from '../trial-summary.ts'
import type { ScheduleOptions, WorkerOptions } from './options.ts'
import type { Running } from './simulated-trial.ts'
import { addCodeCounts, type CodeCounts } from '../../base/code-counts.ts'
import { countsAs, type RunList } from '../../plan/conditions/run-list.ts'
import { givesOnlyRisks, unstatedOf } from '../../plan/conditions/unstated.ts'
import { unexplainedIn } from './unexplained-records.ts'

type Progress = Pick<RunOptions, 'progress'>

interface ScheduledExperiment {
  readonly faults: Experiment
  readonly choice: TrialChoice
  readonly options: WorkerOptions
  readonly workload: Workload
  readonly running: Running
  run(choice: TrialChoice, running?: Running): Promise<TrialSummary>
}

/** Whoever names conditions, a variant or an unsafe cluster gets only that. */
export const mixesInput = ({ generate, sweepsEvery }: ScheduleOptions, { variants }: Workload): boolean =>
  variants !== undefined &&
  sweepsEvery !== undefined &&
  (generate.conditions ?? generate.variant) === undefined &&
  allowsTypical({ ...generate, families: [], exotic: false })

/** Returns the injection points of the definition's input, and those that only the variants of experiments reach. */
export async function sweptPoints(workload: Workload, options: WorkerOptions, progress: Progress) {
  const given = await surveyPoints(workload, progress)
  if (!mixesInput(options, workload)) return given
  const { mixed, updates } = await experimentInputs(workload, progress)
  const onlyIn = (one: SurveyedPoints, other: SurveyedPoints) => one.points.filter(({ name }) => !has(other, name))
  let all = given
  for (const variant of [mixed, ...updates]) {
    if (options.skipsRisks && variant !== undefined && givesOnlyRisks(workload.facts!.conditions, variant)) continue
    const own = await surveyPoints(inVariant(workload, variant), progress)
    if (onlyIn(own, all).length > 0) all = { ...own, points: [...own.points, ...onlyIn(all, own)] }
  }
  const samplesAt = (point: string) => given.points.find(({ name }) => name === point)?.samples ?? []
  return { ...all, points: all.points.map(point => ({ ...point, samples: samplesAt(point.name) })) }
}

const has = ({ points }: SurveyedPoints, point: string): boolean =>
  points.some(({ name }) => name === point || name.startsWith(`${point} for `))

export async function runExperiment(experiment: ScheduledExperiment): Promise<TrialSummary> {
  const { options, workload, choice, run } = experiment
  if (!mixesInput(options, workload) || experiment.faults[0]?.sample !== undefined) return run(choice)
  const runs = new ExperimentRuns(experiment)
  await runs.runAll()
  return runs.summary
}

class ExperimentRuns {
  private readonly experiment: ScheduledExperiment
  private readonly progress: Progress
  /** The runs that count for the verdict, by their input variant. */
  private readonly done = new Map<string | undefined, TrialSummary>()
  private readonly list: RunList
  private isAbandoned = false

  constructor(experiment: ScheduledExperiment) {
    const { progress } = experiment.running.checkOptions
    this.experiment = experiment
    this.list = experiment.running.list!
    this.progress = progress === undefined ? {} : { progress }
  }

  async runAll(): Promise<void> {
    const { options, workload, running } = this.experiment
    // A scenario keeps the result that it has with the input of the definition, which also needs no further baseline.
    if (options.generate.scenario !== undefined && (await this.hasPoints(undefined))) await this.runGiven()
    if (this.isDecided) return
    const { all, updates, unstatedUpdates, dropped } = await experimentInputs(workload, this.progress)
    for (const [name, why] of Object.entries(dropped)) this.list.addVariant(name, 'dropped', why)
    for (const name of unstatedUpdates) this.list.addVariant(name, 'not-sent')
    const values = this.experiment.faults[0]?.fault === 'refuse' ? await valuesAlone(workload, this.progress) : []
    const wanted = updates.filter(name => !options.skipsRisks || !givesOnlyRisks(workload.facts!.conditions, name))
    for (const variant of [...all, ...values, ...wanted]) {
      this.isAbandoned = this.done.size > 0 && running.checkOptions.isInterrupted?.() === true
      if (this.isAbandoned) return
      const isTested = variant !== undefined && (await this.hasPoints(variant)) && (await this.runVariant(variant))
      // Input that the harness has made up must not cost an experiment its point.
      if (!isTested && (await this.hasPoints(undefined))) await this.runGiven()
      if (this.isDecided) return
    }
    const { aims } = await surveyPoints(workload, this.progress)
    const areWeak = [...this.done.values()].every(({ experiment }) => experiment?.isWeak)
    if (this.done.size === 0 || (areWeak && aims?.isPossible(this.experiment.faults[0]!))) await this.runGiven()
  }

  get summary(): TrialSummary {
    const { isAbandoned } = this
    const all = this.tested.length > 0 ? this.tested : [...this.done.values()]
    const aimed = all.findLast(one => isInjected(one) && !one.experiment?.isWeak)
    const shown = all.find(isDeciding) ?? aimed ?? all.findLast(isInjected) ?? all.at(-1)!
    const damage = all.flatMap(one => one.damage ?? [])
    const code = all
      .flatMap(one => (one.code ? [one.code] : []))
      .reduce<CodeCounts | undefined>(addCodeCounts, undefined)
    return {
      ...shown,
      wallMs: all.reduce((ms, { wallMs }) => ms + wallMs, 0),
      ...(code && { code }),
      ...(damage.length > 0 && { damage }),
      ...(isAbandoned && { isAbandoned }),
    }
  }

  /** A named fault that has not fired with one input may still fire with another. */
  private get tested(): readonly TrialSummary[] {
    return [...this.done.values()].filter(({ isUntested }) => !isUntested)
  }

  private get isDecided(): boolean {
    return this.tested.some(isDeciding)
  }

  /** A point that no baseline names may still be reached: after an earlier fault, or under a name with its host. */
  private async hasPoints(variant: string | undefined): Promise<boolean> {
    const { faults, workload, options } = this.experiment
    const survey = await surveyPoints(inVariant(workload, variant), this.progress)
    const lacking = faults.filter(({ point }) => !has(survey, point))
    if (lacking.length === 0) return true
    const known = await sweptPoints(workload, options, this.progress)
    return !lacking.some(({ point }) => has(known, point))
  }

  private async runGiven(): Promise<void> {
    const { run, choice } = this.experiment
    if (!this.done.has(undefined)) this.done.set(undefined, await run(choice))
  }

  /** @returns false if the run says nothing about the verdict of the experiment */
  private async runVariant(variant: string): Promise<boolean> {
    const { run, choice, workload, running } = this.experiment
    const unstated = unstatedOf(this.list.stated, { variant })
    const isRisk = countsAs({ result: 'invalid', unstated }) === 'risk'
    if (isRisk && this.experiment.options.skipsRisks) return false
    let unexplained: ReturnType<typeof unexplainedIn>
    const onResult: Running['onResult'] = (own, result) => {
      unexplained = unexplainedIn(result)
      running.onResult?.(own, result)
    }
    // The campaign must not hear of a violation that may only be a risk.
    const given = isRisk ? { ...running, onResult, host: { ...running.host, onFailure: async () => false } } : running
    const varied = withConditions<TrialChoice>(choice, { ...choice, variant })
    const summary = await run(varied, given).catch((error: unknown) => {
      this.list.addVariant(variant, 'unknown', `in some trials, ${reasonOfError(workload, variant, error)}`)
    })
    if (summary === undefined || summary.isUntested === true) return false
    const counted = countsAs({ result: unexplained?.loss ? 'invalid' : summary.verdict, unstated })
    if (counted === 'gap') this.list.addVariant(variant, 'unknown', `in some trials, ${summary.reason}`)
    if (counted === 'risk') {
      await this.runGiven()
      const require = unstated.concat(unexplained?.line ?? []).join(' and ')
      if (!this.isDecided) this.list.risks.push({ ...this.riskOf(summary, variant, unexplained?.loss), require })
    }
    if (counted === 'gap' || counted === 'risk' || (isRisk && summary.clusterBug !== undefined)) return false
    this.done.set(variant, summary)
    return isDeciding(summary) || isInjected(summary)
  }

  private riskOf(summary: TrialSummary, variant: string, loss?: Pick<Risk, 'anomaly' | 'title' | 'unexplained'>): Risk {
    const { faults, options, workload } = this.experiment
    const { failure, cause } = summary
    const { token, origin } = (failure as SeededFailure | undefined) ?? summary
    const finding = loss ?? failure!.finding
    // Commands begin as the user's did.
    if (options.reports !== undefined) process.argv[1] = options.reports.startedAs
    const home = homeOf(workload, options.configFile)
    return {
      conditions: {},
      variant,
      anomaly: finding.anomaly,
      title: finding.title,
      ...loss,
      ...(cause !== undefined && { cause }),
      ...(faults.length > 0 && { faults: experimentText(faults) }),
      token: token ?? null,
      command:
        (origin && seedCommand(origin, home)) ??
        reproduceLines({ home, target: token, anomaly: finding.anomaly, expect: 'valid' }).command,
      report: null,
    }
  }
}

const isDeciding = ({ verdict, failure, clusterBug, nondeterminism }: TrialSummary): boolean =>
  verdict !== 'valid' || (failure ?? clusterBug ?? nondeterminism) !== undefined

const isInjected = ({ experiment }: TrialSummary): boolean => experiment?.isInjected !== false
