/** Plans, runs, shrinks and reports one trial of a campaign on the simulated cluster. */
import type { Finding } from '../../../checkers/contract.ts'
import type { Workload } from '../../../workloads/contract.ts'
import type { SeededFailure } from '../../replay/run-store/report-failure.ts'
import { originOf, planBitsOf, type SeedOrigin } from '../../replay/seed-origin.ts'
import { without } from '../../base/without.ts'
import { partsOf } from '../../plan/conditions/needed-conditions.ts'
import type { TrialChoice } from '../../plan/generate-options.ts'
import type { Plan } from '../../plan/plan.ts'
import { hasRandomTrials } from '../../plan/sweep/sweep-turns.ts'
import { besideClusterBugs } from '../../trial/attribution/cluster-bugs.ts'
import { isDuplicate } from '../../trial/duplicates.ts'
import { type PlanOutcome, checkPlan, type CheckPlanOptions } from '../../trial/check-plan.ts'
import { runTrial } from '../../trial/run-plan.ts'
import type { ShrunkFailure } from '../../trial/shrink-failure.ts'
import { firstBad, type TrialResult } from '../../trial/trial-result.ts'
import {
  isWeak,
  planOfSeed,
  recordPointNames,
  surveyPoints,
  unfiredText,
  wasInjected,
} from '../../trial/users/scenario-trial.ts'
import { reducedConditionsOf, unmetConditions, whyNotAsNamed } from '../../trial/users/unmet-conditions.ts'
import type { WorkerOptions } from './options.ts'
import { type CampaignJob, type TrialSummary, summaryOf } from '../trial-summary.ts'
import { planOfJob } from './jobs.ts'
import { secondTryOf, withFirstTry } from './second-try.ts'
import type { RunList } from '../../plan/conditions/run-list.ts'
import { withConditions } from '../../plan/conditions/with-conditions.ts'
import type { SweepTurn } from './sweep-trials.ts'
import { earlyFindings } from './early-findings.ts'
import { reportInWorker } from './worker-report.ts'
import { damageIn } from '../../trial/users/damage-risks.ts'
import { homeOf, reproduceLines, seedCommand } from '../../replay/reproduce-lines.ts'
import { tokenOf } from '../../trial/input/resolve-token.ts'
import { coded, deriveVerdict, type UnknownReason } from '../../../checkers/verdict.ts'

/** Callbacks from a running trial to its campaign. */
export interface TrialHost {
  /** Called before a failure is shrunk. Returns false when it equals an earlier failure, and so need not be shrunk. */
  readonly onFailure: (summary: TrialSummary) => Promise<boolean>
  /** Called before each execution of a smaller plan, with the number of executions including this one. */
  readonly onExecution: (executions: number) => void
  /** Called with a failure once it is shrunk, and again if the worker has written its report. */
  readonly onShrunk?: (summary: TrialSummary) => void
  /** Called before each run of a probe, with the result of the trial in case that run hangs. */
  readonly onProbe?: (summary: TrialSummary) => void
  /** Called before a plan is generated, so that a trial that throws or hangs still has its seed. */
  readonly onOrigin?: (origin: SeedOrigin) => void
  /** True stops shrinking. */
  readonly isInterrupted?: () => boolean
  /** Called as long as virtual time advances, so that an executor can tell a trial that hangs. */
  readonly onProgress?: () => void
}

export interface Running {
  readonly checkOptions: CheckPlanOptions
  readonly host: TrialHost
  /** Only a service has one. */
  readonly list?: RunList | undefined
  /** Called after each run of an experiment or a probe, with its scenario, conditions and variant. */
  readonly onResult?: ((choice: TrialChoice, result: TrialResult) => void) | undefined
}

interface Scheduled {
  readonly turn: SweepTurn | undefined
  /** Generates the plan. It is the seed of the job, unless a probe has found the failure. */
  readonly seed: string
  readonly choice: TrialChoice
}

export class SimulatedTrial {
  private readonly job: CampaignJob
  private readonly options: WorkerOptions
  private readonly workload: Workload
  private readonly running: Running
  private readonly started = performance.now()
  private scheduled!: Scheduled
  private generated: Plan | undefined
  /** What the campaign needs to know of a failure before it is shrunk. */
  private beforeShrinking: Pick<TrialSummary, 'cause' | 'countsFrom'> = {}
  private isRepeated = false

  constructor(job: CampaignJob, options: WorkerOptions, workload: Workload, running: Running) {
    this.job = job
    this.options = options
    this.workload = workload
    this.running = running
  }

  async run(scheduled: Scheduled): Promise<TrialSummary> {
    const { job, options, workload } = this
    const { checkOptions, host } = this.running
    this.scheduled = scheduled
    this.generated = undefined
    host.onOrigin?.(this.origin)
    const plan = (this.generated = await this.plan())
    const checked = await checkPlan(plan, workload, {
      ...(this.turn && { select: worstOf }),
      ...checkOptions,
      mayShrink: (...found) => this.mayShrink(...found),
    })
    const { result, failure } = checked
    const scenario = this.turn?.experiment?.faults ?? scheduled.choice.scenario
    if (scenario !== undefined) this.running.onResult?.({ ...scheduled.choice, scenario }, result)
    const isVerified = options.verifyEvery > 0 && job.index % options.verifyEvery === 0
    const again = isVerified ? await runTrial(await this.plan(), workload, checkOptions) : undefined
    const nondeterminism = again && differenceOf(result, again)
    const isMissed = result.verdict === 'valid' && !(failure ?? nondeterminism) && !wasInjected(plan, result)
    const next = isMissed ? secondTryOf(scheduled, options.generate, plan) : undefined
    if (next !== undefined) {
      this.listConditions(plan, result)
      const first = this.allowedDamage(plan, result)
      return withFirstTry(first, await this.run({ ...scheduled, ...next }))
    }
    const summary = summaryOf(result, performance.now() - this.started)
    const failed = failure === undefined ? {} : this.failing(result, failure)
    const { isRepeated, turn } = this
    const why = result.verdict === 'valid' ? await this.whyUntested(plan, result) : undefined
    const weak = (await isWeak(turn?.experiment?.faults ?? [], plan, workload)) && { isWeak: true }
    if (why === undefined) this.listConditions(plan, result, failed.failure)
    const trial: TrialSummary = {
      ...job,
      ...summary,
      ...(Object.keys(scheduled.choice).length > 0 && { choice: scheduled.choice }),
      ...(summary.notes?.some(note => !note.isOfBaseline) && { origin: this.origin }),
      ...this.allowedDamage(plan, result),
      ...followingOf(checked),
      ...failed,
      ...(turn?.experiment && { experiment: { ...turn.experiment, isInjected: wasInjected(plan, result), ...weak } }),
      ...(why && { verdict: deriveVerdict({ ...result, ...why }), ...why, isUntested: true }),
      ...((why || (failed.verdict ?? result.verdict) === 'unknown') && this.repeatingUnknown(plan, result, why)),
      ...(isRepeated && { isRepeated }),
      ...(nondeterminism && { nondeterminism }),
    }
    return failure === undefined || isRepeated ? trial : reportInWorker(trial, workload, options, host)
  }

  private get turn(): SweepTurn | undefined {
    return this.scheduled.turn
  }

  private get lacksFaults(): boolean {
    return this.turn?.sweepTurns === 0 && !hasRandomTrials(this.options.generate)
  }

  private get origin(): SeedOrigin {
    return {
      ...originOf({ ...this.job, ...this.turn, ...this.scheduled }, this.options, this.workload),
      ...(this.options.generate.conditions && { requiresConditions: true }),
      ...(this.generated && { planBits: planBitsOf(this.generated) }),
    }
  }

  /** A token cannot say which fault or condition the user has asked for, so an untested trial has only its seed. */
  private repeatingUnknown(plan: Plan, { digests }: TrialResult, untested: UnknownReason | undefined) {
    const origin: SeedOrigin = { ...this.origin, ...(untested && this.lacksFaults && { lacksFaults: true }) }
    return { origin, token: untested ? undefined : tokenOf(plan, digests, undefined) }
  }

  private get progress(): Pick<CheckPlanOptions, 'progress'> {
    const { progress } = this.running.checkOptions
    return progress === undefined ? {} : { progress }
  }

  private async plan(): Promise<Plan> {
    const { job, options, workload, turn } = this
    const { seed, choice } = this.scheduled
    const generate = { ...options.generate, ...choice }
    const scenario = turn?.experiment?.faults ?? generate.scenario
    if (scenario === undefined) return planOfJob(job, generate, workload)
    return { ...(await planOfSeed(seed, { ...generate, scenario }, workload, this.progress)), seed: job.seed }
  }

  /** Only shrinking tells which conditions a failure needs. */
  private listConditions(plan: Plan, result: TrialResult, failure?: ShrunkFailure): void {
    const { workload } = this
    if (workload.facts === undefined) return
    const isValid = result.verdict === 'valid' && result.findings.every(({ known }) => known === undefined)
    // A definition that states `ordered` has it checked in every run in which a key has two records.
    const hasOrder =
      'ordered' in workload.facts.conditions.bounds && result.results.some(one => one.sideEffects?.orderedPairs)
    const all = { ...plan.conditions, ...reducedConditionsOf(result), ...(hasOrder && { ordered: 1 }) }
    const needed = failure?.executions ? failure.plan : {}
    const shown = isValid ? { ...plan, conditions: without(all, unmetConditions(plan, workload, result)) } : needed
    if (partsOf(shown).length === 0) return
    const choice = withConditions<TrialChoice>({}, shown)
    this.running.list?.add({ kind: 'conditions', choice, result: isValid ? 'valid' : 'invalid' })
  }

  private allowedDamage(plan: Plan, result: TrialResult): Pick<TrialSummary, 'damage'> {
    const { options, workload } = this
    const damage = result.verdict === 'valid' ? damageIn(result.results) : []
    if (damage.length === 0) return {}
    // Commands begin as the user's did.
    if (options.reports !== undefined) process.argv[1] = options.reports.startedAs
    const [token, home] = [tokenOf(plan, result.digests, undefined), homeOf(workload, options.configFile)]
    const command =
      seedCommand(this.origin, home) ??
      reproduceLines({ home, target: token, anomaly: 'limit-exceeded', expect: 'valid' }).command
    return { damage: damage.map(one => ({ ...one, token: token ?? null, command })) }
  }

  /** A user who names a fault or a condition must not get a valid trial in which it did not happen. */
  private async whyUntested(plan: Plan, result: TrialResult): Promise<UnknownReason | undefined> {
    const { generate } = this.options
    const { scenario } = generate
    const lacksSample = scenario?.[0]?.sample !== undefined && (await isWeak(scenario, plan, this.workload))
    if (!this.lacksFaults && !lacksSample && (scenario === undefined || wasInjected(plan, result)))
      return generate.conditions && coded('condition-not-met', whyNotAsNamed(plan, this.workload, result))
    const names = recordPointNames(await surveyPoints(this.workload)).join(', ') || 'none'
    const what = scenario ? unfiredText(scenario) : 'the chosen faults fit no injection point'
    return coded(
      'fault-not-fired',
      `${what}; the injection points of ${this.workload.isService === true ? 'a record' : 'its work'} are: ${names}`,
    )
  }

  private failing(result: TrialResult, shrunk: ShrunkFailure): Partial<TrialSummary> {
    const { options } = this
    const { anomaly } = shrunk.finding
    const origin = { ...this.origin, ...(anomaly !== firstBad(result)?.anomaly && { anomaly }) }
    const isWithFix = shrunk.plan.lateFixes !== undefined
    const isFollowed = isWithFix || shrunk.followed !== undefined
    const failure: SeededFailure = { ...shrunk, origin: isFollowed ? { ...origin, isFollowed } : origin }
    const beside = options.failOnClusterBug === true ? undefined : besideClusterBugs(isWithFix ? shrunk.result : result)
    if (beside !== undefined) return { ...beside, clusterBug: failure }
    return { failure, ...this.beforeShrinking, ...(isWithFix && { verdict: 'invalid' }) }
  }

  private async mayShrink(result: TrialResult, failure: ShrunkFailure): Promise<boolean> {
    const { job, options, workload, turn } = this
    const isRandom =
      (turn?.experiment ?? this.scheduled.choice.scenario) === undefined && this.scheduled.seed === job.seed
    const trial = { index: job.index, workload, options, checkOptions: this.running.checkOptions, turn, isRandom }
    const { early, ...kept } = await earlyFindings(failure, trial)
    this.beforeShrinking = kept
    const summary = summaryOf(result, performance.now() - this.started)
    const found = { ...job, ...summary, ...this.failing(result, failure), ...(early && { early }) }
    this.isRepeated = !(await this.running.host.onFailure(found))
    return !this.isRepeated
  }
}

/** A duplicate must not hide another failure of the service in the same trial. */
function worstOf(result: TrialResult): Finding | undefined {
  const first = firstBad(result)
  const isWorse = (one: Finding): boolean => one.status === 'bad' && one.checker === first!.checker && !isDuplicate(one)
  return first && isDuplicate(first) ? (result.findings.find(isWorse) ?? first) : first
}

function followingOf({ result, failure, followUps }: PlanOutcome): Partial<TrialSummary> {
  const guided = [...new Set(result.guides?.filter(({ status }) => status === 'bad').map(({ anomaly }) => anomaly))]
  const marks = {
    ...result.marks,
    'violation-followed': 1,
    ...(failure?.followed === undefined ? {} : { 'violation-reached-clients': 1 }),
  }
  return { ...(guided.length === 0 ? {} : { guided }), ...(followUps === 0 ? {} : { followUps, marks }) }
}

/** Compares two runs of the same plan; undefined when they do not differ. */
function differenceOf(first: TrialResult, second: TrialResult): TrialSummary['nondeterminism'] {
  const isSame = first.digests.events === second.digests.events && first.digests.history === second.digests.history
  if (isSame) return undefined
  return {
    first: first.digests.events,
    second: second.digests.events,
    checkpoint: firstDifference(first.checkpoints, second.checkpoints),
  }
}

/** Index of the first checkpoint that differs; if one list is the beginning of the other, the shorter length. */
export function firstDifference(a: readonly string[], b: readonly string[]): number {
  const length = Math.min(a.length, b.length)
  for (let index = 0; index < length; index++) if (a[index] !== b[index]) return index
  return length
}
