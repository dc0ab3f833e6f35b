/** Follows the runs of a service's trial with its share of the probes, and with faults on the error paths they show. */
import type { ReasonCode } from '../../../../checkers/catalogue/reason-codes.ts'
import { coded } from '../../../../checkers/verdict.ts'
import { maskedSentences } from '../../../base/secrets/secrets.ts'
import { byBrokenKinds, type FoundRisk } from '../../../plan/conditions/broken-kinds.ts'
import { type Execute, type ProbeRun, RiskSearch } from '../../../plan/conditions/risk-search.ts'
import { countsAs, type ListedRun, type RunEntry } from '../../../plan/conditions/run-list.ts'
import { sweptFaults } from '../../../plan/sweep/sweep-turns.ts'
import { planBitsOf } from '../../../replay/plan-of-origin.ts'
import type { SeedOrigin } from '../../../stored/seeds/seed-origin.ts'
import { hasConditionSchedule } from './condition-schedule.ts'
import { ErrorPaths } from './error-paths.ts'
import { sweptPoints } from './experiment-inputs.ts'
import { ProbeRuns, reasonOfError } from './probe-runs.ts'
import { ProbeSchedule } from './probe-schedule.ts'
import { originOfRun } from './run-origin.ts'
import type { ProbeShare } from './schedule.ts'
import type { Scheduled } from './scheduled-run.ts'
import { runUntilInjected } from './second-try.ts'
import type { CheckedRun, Runner, ServiceTrialContext } from './trial-context.ts'
import { outcomeOf, summaryOfOutcome } from './trial-outcome.ts'

const DID_NOT_END = coded('trial-error', 'a run did not end, or exhausted its thread')
const NOT_RUN = { kind: 'combination', choice: {}, result: 'not-run' } as const

export class TrialProbes {
  private readonly scheduled: Scheduled
  private readonly context: ServiceTrialContext
  private readonly paths: ErrorPaths
  private readonly runs: ProbeRuns
  private hasRunShare = false
  /** The first required probe that has failed. The trial ends with it if no later run does. */
  private failing: CheckedRun | undefined

  constructor(scheduled: Scheduled, context: ServiceTrialContext) {
    const { job, options, workload, checkOptions } = context
    const isFedBrokenRecords = workload.facts.conditions.ofInput.brokenRecords !== undefined
    this.scheduled = scheduled
    this.context = context
    this.paths = new ErrorPaths(scheduled.isFirstExperiment && isFedBrokenRecords)
    this.runs = new ProbeRuns(job.seed, options, workload, { checkOptions, onResult: this.paths.add })
  }

  noteErrorPaths({ experiment, choice, result }: CheckedRun): void {
    const scenario = experiment?.faults ?? choice.scenario
    if (scenario !== undefined) this.paths.add({ ...choice, scenario }, result)
  }

  /** @returns `own`, or a probe within the bounds that has not passed, or undefined after an interrupt */
  async runAfter(own: CheckedRun, runOnce: Runner): Promise<CheckedRun | undefined> {
    const { options, list, checkOptions } = this.context
    const { notTried } = this.scheduled
    const endsCampaign = own.summary.isHopeless === true || (own.failed !== undefined && options.hasOneFailure === true)
    const hasErrorPaths = hasConditionSchedule(options) && !this.paths.isEmpty && own.failed === undefined
    if (endsCampaign || (this.share === undefined && !hasErrorPaths)) return own
    await this.probe(own)
    const finished = (run: CheckedRun): CheckedRun => ({
      ...run,
      summary: { ...this.runs.addedTo(run.summary), ...(this.hasRunShare && { hasProbes: true }) },
      notTried,
    })
    if (own.failed !== undefined) return finished(own)
    this.recordFailure(own)
    if (checkOptions.isInterrupted?.() === true) return this.failing && finished(this.failing)
    // The deciding run takes the place of the trial's own, so that it is shrunk and reported. An error has no report.
    const deciding = list.first('failure') ?? list.first('unknown')
    if (deciding === undefined || deciding.reasonCode === 'trial-error')
      return finished(this.withVerdict(own, list.entries))
    this.prepareForHang(own, { ...deciding, result: 'unknown' })
    const run = { seed: this.runs.seedOf(deciding), choice: this.runs.choiceOf(deciding) }
    const again = this.withVerdict(await runUntilInjected(run, options.generate, runOnce), list.entries)
    const { experiment } = own.summary
    return finished({ ...again, summary: { ...again.summary, ...(experiment && { experiment }) } })
  }

  private get share(): ProbeShare | undefined {
    const { entry } = this.scheduled
    return entry.kind === 'random' && this.context.options.skipsRisks !== true ? entry.probes : undefined
  }

  private async probe(own: CheckedRun): Promise<void> {
    const { context, share } = this
    const { options, workload } = context
    const { list } = context
    const { facts } = workload
    const execute: Execute = run => {
      context.host.onRun?.(this.originOf(run))
      this.prepareForHang(own, { ...run, result: 'unknown' })
      return this.runs.run(run)
    }
    const onRisk = async (risk: FoundRisk): Promise<void> => {
      this.prepareForHang(own)
      list.risks.push(await this.runs.riskOf(risk))
    }
    const { points } = await sweptPoints(workload, options)
    const search = new RiskSearch(list, execute)
    this.prepareForHang(own)
    if (share !== undefined)
      await new ProbeSchedule(context)
        .run(search, share)
        .then(() => (this.hasRunShare = true))
        .catch((error: unknown) => list.add({ ...NOT_RUN, name: 'further conditions', ...reasonOfError(error) }))
    for (const found of search.risks)
      for (const risk of await byBrokenKinds(found, facts.input, run => execute({ ...run, kind: 'conditions' })))
        await onRisk(risk)
    await this.paths.test({ points, faults: sweptFaults(options.generate), facts, list, execute, onRisk })
  }

  private originOf(probe: Pick<ProbeRun, 'choice'> & Partial<ProbeRun>): SeedOrigin {
    return originOfRun({ seed: this.runs.seedOf(probe), choice: this.runs.choiceOf(probe) }, this.context)
  }

  private recordFailure(own: CheckedRun): void {
    const { list, host } = this.context
    const entry = (this.failing ?? own.failed) === undefined ? list.first('failure') : undefined
    const failed = entry && this.runs.failureOf(entry)
    if (entry === undefined || failed === undefined) return
    const run = { seed: this.runs.seedOf(entry), choice: this.runs.choiceOf(entry) }
    const summary = { ...own.summary, verdict: 'invalid' } as const
    const { plan, result } = failed
    const origin = { ...this.originOf(entry), planBits: planBitsOf(plan) }
    this.failing = { ...run, plan, result, failed, summary, origin }
    host.onVerdict?.(summaryOfOutcome(outcomeOf(this.failing), this.context))
  }

  /** A thread that hangs cannot report, so the campaign is told beforehand what the trial then ends with. */
  private prepareForHang(own: CheckedRun, ...next: RunEntry[]): void {
    const { list, host } = this.context
    this.recordFailure(own)
    const lost = [...next, { ...NOT_RUN, name: 'further conditions and faults in error handling' }]
    const entries = [...list.entries, ...lost.map(one => list.entryOf({ ...one, ...DID_NOT_END }))]
    host.onProbe?.(summaryOfOutcome(outcomeOf(this.failing ?? this.withVerdict(own, entries)), this.context, entries))
  }

  /** A trial is only valid if each of its required runs is. */
  private withVerdict(run: CheckedRun, entries: readonly ListedRun[]): CheckedRun {
    const open = entries.find(one => ['unknown', 'failure'].includes(countsAs(one)))
    if (open === undefined || run.summary.verdict !== 'valid' || run.failed !== undefined) return run
    const { reason = 'a run had a violation that could not be reported', reasonCode = 'trial-error' } = open
    const origin = this.originOf(open)
    const why = coded(reasonCode as ReasonCode, maskedSentences(reason))
    // The token of the valid run would not repeat the probe.
    return { ...run, summary: { ...run.summary, verdict: 'unknown', ...why, origin, token: undefined } }
  }
}
