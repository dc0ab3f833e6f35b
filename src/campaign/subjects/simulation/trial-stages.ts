/** The stages of a simulated trial. `run-trial.ts` shows their order. */
import type { Finding } from '../../../../checkers/contract.ts'
import { coded, deriveVerdict, type UnknownReason } from '../../../../checkers/verdict.ts'
import {
  ACCEPTED_DAMAGE,
  REJECTED_DAMAGE,
  TRIALS_THAT_TEST_CHECK,
} from '../../../../workloads/user/damage/test-check.ts'
import { without } from '../../../base/without.ts'
import { partsOf } from '../../../plan/conditions/needed-conditions.ts'
import { type ConditionsAndVariant, withConditions } from '../../../plan/conditions/with-conditions.ts'
import type { TrialChoice } from '../../../plan/generate-options.ts'
import type { Plan } from '../../../plan/plan.ts'
import { homeOf, reproduceLines, seedCommand } from '../../../replay/reproduce-lines.ts'
import { type ReportedFailure, reportFailure } from '../../../replay/run-store/report-failure.ts'
import type { SeedOrigin } from '../../../stored/seeds/seed-origin.ts'
import { planBitsOf } from '../../../replay/plan-of-origin.ts'
import { type CheckPlanOptions, executePlan, findFailure, followAndShrink } from '../../../trial/check-plan.ts'
import type { MarkCounts } from '../../../trial/coverage/coverage.ts'
import { isDuplicate } from '../../../trial/duplicates.ts'
import type { CheckedPlan } from '../../../trial/follow/follow-violation.ts'
import { tokenOf } from '../../../trial/input/resolve-token.ts'
import { runTrial } from '../../../trial/run-plan.ts'
import { unshrunk } from '../../../trial/shrink-failure.ts'
import { firstBad, type TrialResult } from '../../../trial/trial-result.ts'
import { faultsOf } from '../../../plan/sweep/experiment.ts'
import { damageIn } from '../../../trial/users/damage-risks.ts'
import {
  isWeak,
  planOfSeed,
  recordPointNames,
  surveyPoints,
  unfiredText,
  wasInjected,
} from '../../../trial/users/scenario-trial.ts'
import { reducedConditionsOf, unmetConditions, whyNotAsNamed } from '../../../trial/users/unmet-conditions.ts'
import { summaryOf, type TrialSummary } from '../trial-summary.ts'
import { earlyFindings } from './early-findings.ts'
import { planOfJob } from './jobs.ts'
import { differenceOf, runsTwice } from './nondeterminism.ts'
import { originOfRun } from './run-origin.ts'
import { type Scheduled, scheduledRun } from './scheduled-run.ts'
import { hasSweep } from './sweep-trials.ts'
import { type CheckedRun, type InvalidOutcome, type TrialRun, type TrialContext } from './trial-context.ts'
import { followUpFields, outcomeOf, summaryOfOutcome } from './trial-outcome.ts'
import { isService } from '../../../config/workload-kind.ts'
import { isExpectedMark } from '../../../trial/expected/expected-marks.ts'

export class TrialStages {
  readonly context: TrialContext
  /** It is known as soon as the trial is scheduled, even if a later stage throws. */
  placeInSchedule: Pick<TrialSummary, 'scheduleLength' | 'isAfterSchedule' | 'isBeforeLastRequired' | 'hasEmptySweep'> =
    {}
  /** From the run that has tested the user's check, which need not be the one that represents the trial. */
  damageMarks: MarkCounts | undefined = undefined
  /** The expected failures that any run of the trial has had, and the entries that it lacks. */
  readonly expectedMarks: MarkCounts = {}
  private testsCheck = false
  private readonly checkOptions: CheckPlanOptions
  /** The time at which the latest run began. */
  private started = 0

  constructor(context: TrialContext) {
    const { options, workload, checkOptions } = context
    const isSwept = options.sweepsEvery !== undefined && hasSweep(options, workload)
    this.context = context
    this.checkOptions = { ...(isSwept && { select: worstOf }), ...checkOptions }
  }

  /** @returns undefined if the campaign ends with its schedule, and the trial lies after it */
  async schedule(): Promise<Scheduled | undefined> {
    const scheduled = await scheduledRun(this.context)
    const { turn, scheduleLength, isBeforeLastRequired, hasEmptySweep } = scheduled
    this.testsCheck = turn < TRIALS_THAT_TEST_CHECK
    if (isBeforeLastRequired !== undefined) this.placeInSchedule = { isBeforeLastRequired }
    if (hasEmptySweep) this.placeInSchedule = { ...this.placeInSchedule, hasEmptySweep }
    if (scheduleLength === undefined) return scheduled
    const isAfterSchedule = turn >= scheduleLength
    this.placeInSchedule = { ...this.placeInSchedule, scheduleLength, ...(isAfterSchedule && { isAfterSchedule }) }
    return isAfterSchedule && this.context.options.endsWithSchedule ? undefined : scheduled
  }

  async generate(run: TrialRun): Promise<Plan> {
    const { job, options, workload, host } = this.context
    this.started = performance.now()
    const origin = originOfRun(run, this.context)
    host.onOrigin?.(origin)
    host.onRun?.(origin)
    const generate = { ...options.generate, ...run.choice }
    const scenario = run.experiment?.faults ?? generate.scenario
    const ofJob = run.seed !== job.seed && { seed: job.seed }
    if (scenario === undefined) return { ...planOfJob({ ...job, seed: run.seed }, generate, workload), ...ofJob }
    return {
      ...(await planOfSeed(run.seed, { ...generate, scenario }, workload)),
      seed: job.seed,
    }
  }

  async execute(plan: Plan): Promise<CheckedPlan> {
    const testsCheck = this.testsCheck && this.damageMarks === undefined
    const executed = await executePlan(plan, this.context.workload, { ...this.checkOptions, testsCheck })
    const { marks } = executed.result
    for (const name of [REJECTED_DAMAGE, ACCEPTED_DAMAGE])
      if (name in marks) this.damageMarks = { [name]: marks[name]! }
    for (const name of Object.keys(marks).filter(isExpectedMark)) this.expectedMarks[name] ||= marks[name]!
    return executed
  }

  async check(run: TrialRun, plan: Plan, executed: CheckedPlan, scheduled: Scheduled): Promise<CheckedRun> {
    const { job, workload } = this.context
    const { choice, experiment } = run
    const { result } = executed
    const { failed, executions } = await findFailure(executed, this.checkOptions)
    const found = { ...job, ...summaryOf(result, performance.now() - this.started) }
    const nondeterminism =
      runsTwice(this.context) &&
      differenceOf(result, await runTrial(await this.generate(run), workload, this.checkOptions))
    const origin = { ...originOfRun(run, this.context), planBits: planBitsOf(plan) }
    const { lacksFaults } = scheduled
    const isValid = result.verdict === 'valid'
    const why = isValid && failed === undefined ? await this.whyUntested(plan, result, lacksFaults) : undefined
    if (isValid && why === undefined) this.listMetConditions(plan, result)
    const weak = (await isWeak(experiment?.faults ?? [], plan, workload)) && { isWeak: true }
    const guided = [...new Set(result.guides?.filter(({ status }) => status === 'bad').map(({ anomaly }) => anomaly))]
    const summary: TrialSummary = {
      ...found,
      ...(Object.keys(choice).length > 0 && { choice }),
      ...(found.notes?.some(note => !note.isOfBaseline) && { origin }),
      ...(isValid && this.allowedDamage(plan, result, origin)),
      ...(guided.length > 0 && { guided }),
      ...followUpFields(found, executions),
      ...(experiment && { experiment: { ...experiment, isInjected: wasInjected(plan, result), ...weak } }),
      ...(why && { verdict: deriveVerdict({ ...result, ...why }), ...why, isUntested: true }),
      ...(why && { origin: { ...origin, ...(lacksFaults && { lacksFaults }) } }),
      ...(nondeterminism && { nondeterminism }),
    }
    const notTried = scheduled.turn === 0 ? scheduled.notTried : undefined
    return { ...run, plan, result, origin, summary, failed, notTried }
  }

  /** Tells the campaign of a failure before any further run. */
  record(run: CheckedRun): void {
    const summary = summaryOfOutcome(outcomeOf(run), this.context)
    // A cluster bug decides nothing about the user's code.
    if (summary.failure !== undefined) this.context.host.onVerdict?.(summary)
  }

  /** Tells the campaign of the failure, and waits to hear whether an earlier trial has had an equal one. */
  async announce(run: CheckedRun, scheduled: Scheduled): Promise<InvalidOutcome> {
    const failure = unshrunk(run.failed!)
    this.record(run)
    const { early, ...known } = await earlyFindings(run, scheduled, this.context)
    const found: InvalidOutcome = { kind: 'invalid', run, failure, isRepeated: false, ...known }
    const isNew = await this.context.host.onFailure({
      ...summaryOfOutcome(found, this.context),
      ...(early && { early }),
    })
    return { ...found, isRepeated: !isNew }
  }

  async shrink(found: InvalidOutcome): Promise<InvalidOutcome> {
    const { result, failed, summary } = found.run
    const { failure, followUps } = await followAndShrink(result, failed!, {
      ...this.checkOptions,
      isInterrupted: this.mustEnd,
    })
    // Only shrinking tells which conditions a failure needs.
    if (result.verdict !== 'valid' && failure.executions > 0) this.listConditions(failure.plan, 'invalid')
    return { ...found, failure, run: { ...found.run, summary: { ...summary, ...followUpFields(summary, followUps) } } }
  }

  /**
   * The report of a service needs further runs, for which the main thread would first have to load the service and
   * start a database of its own: for a failing trial of the billing example, 21 instead of 16 processor seconds, and
   * 1.3 instead of 0.9 GB. All other reports come from `CampaignRecord.report`. That cannot move here, since it also
   * serves the workers of a fleet and those that have died, and prints the errors.
   * @returns undefined if the campaign has to write the report
   */
  async report(shrunk: InvalidOutcome): Promise<ReportedFailure | undefined> {
    const { options, workload, host } = this.context
    const summary = summaryOfOutcome(shrunk, this.context)
    host.onShrunk?.(summary)
    if (summary.failure === undefined || options.reports === undefined || !isService(workload)) return undefined
    const { startedAs: _, skipsWhatIf, ...reports } = options.reports
    let reported: ReportedFailure | undefined
    try {
      const home = homeOf(workload, options.configFile, options.test)
      const report = await reportFailure(summary.failure, workload, { ...reports, home, checkers: options.checkers })
      report.write()
      reported = report.failure
      host.onShrunk?.({ ...summary, reported })
      const renew = await report.runFurther({ skipsWhatIf, isInterrupted: this.mustEnd })
      renew?.()
    } catch {
      // If the report is missing, the campaign meets the same error, prints it and sets the exit code.
    }
    return reported
  }

  /** A trial that has begun in time gets its verdict, but what only improves its report does not wait. */
  readonly mustEnd = (): boolean =>
    this.context.host.isInterrupted?.() === true || Date.now() >= (this.context.options.shrinksUntil ?? Infinity)

  private listMetConditions(plan: Plan, result: TrialResult): void {
    const { workload } = this.context
    if (!isService(workload) || result.findings.some(({ known }) => known !== undefined)) return
    // A definition that states `ordered` has it checked in every run in which a key has two records.
    const hasOrder =
      'ordered' in workload.facts.conditions.bounds && result.results.some(one => one.sideEffects?.orderedPairs)
    const all = { ...plan.conditions, ...reducedConditionsOf(result), ...(hasOrder && { ordered: 1 }) }
    this.listConditions({ ...plan, conditions: without(all, unmetConditions(plan, workload, result)) }, 'valid')
  }

  private listConditions(shown: ConditionsAndVariant, result: 'valid' | 'invalid'): void {
    if (partsOf(shown).length > 0)
      this.context.list?.add({ kind: 'conditions', choice: withConditions<TrialChoice>({}, shown), result })
  }

  private allowedDamage(plan: Plan, result: TrialResult, origin: SeedOrigin): Pick<TrialSummary, 'damage'> {
    const { options, workload } = this.context
    const damage = damageIn(result.results)
    if (damage.length === 0) return {}
    const token = tokenOf(plan, result.digests, undefined)
    const home = homeOf(workload, options.configFile, options.test)
    const command =
      seedCommand(origin, home) ??
      reproduceLines({ home, target: token, anomaly: 'limit-exceeded', expect: 'valid' }).command
    return { damage: damage.map(one => ({ ...one, ...faultsOf(origin.options), token: token ?? null, command })) }
  }

  /** A user who names a fault or a condition must not get a valid trial in which it did not happen. */
  private async whyUntested(plan: Plan, result: TrialResult, lacksFaults: boolean): Promise<UnknownReason | undefined> {
    const { options, workload } = this.context
    const { scenario, conditions } = options.generate
    const lacksSample = scenario?.[0]?.sample !== undefined && (await isWeak(scenario, plan, workload))
    if (!lacksFaults && !lacksSample && (scenario === undefined || wasInjected(plan, result)))
      return conditions && coded('condition-not-met', whyNotAsNamed(plan, workload, result))
    const names = recordPointNames(await surveyPoints(workload)).join(', ') || 'none'
    const what = scenario ? unfiredText(scenario) : 'the chosen faults fit no injection point'
    const whose = isService(workload) ? 'a record' : 'its work'
    return coded('fault-not-fired', `${what}; the injection points of ${whose} are: ${names}`)
  }
}

/** A duplicate must not hide another failure of the service in the same trial. */
function worstOf(result: TrialResult): Finding | undefined {
  const first = firstBad(result)
  const isWorse = (one: Finding): boolean => one.status === 'bad' && one.checker === first!.checker && !isDuplicate(one)
  return first && isDuplicate(first) ? (result.findings.find(isWorse) ?? first) : first
}
