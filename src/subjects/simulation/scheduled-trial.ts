/** One simulated trial with all that its campaign schedules for it: faults, conditions, a variant and probes. */
import type { Workload } from '../../../workloads/contract.ts'
import { coded } from '../../../checkers/verdict.ts'
import { masked } from '../../base/secrets/secrets.ts'
import { conditionNamed } from '../../plan/conditions/catalogue.ts'
import { whyNotTried } from '../../plan/conditions/named-conditions.ts'
import { statedResults } from '../../plan/conditions/condition-results.ts'
import type { TrialChoice } from '../../plan/generate-options.ts'
import { checkVariant, listSwitchedOff } from '../../trial/users/input-variants.ts'
import type { CampaignJob, TrialSummary } from '../trial-summary.ts'
import { ConditionSchedule, hasConditionSchedule, NOT_SCHEDULED, type ScheduledTrial } from './condition-schedule.ts'
import { runExperiment, sweptPoints } from './experiment-inputs.ts'
import type { WorkerOptions } from './options.ts'
import { ProbeRuns, reasonOfError } from './probe-runs.ts'
import { type Execute, RiskSearch } from '../../plan/conditions/risk-search.ts'
import { type Running, SimulatedTrial } from './simulated-trial.ts'
import { sweepTurnOf } from './sweep-trials.ts'
import { ErrorPaths } from './error-paths.ts'
import { experimentText } from '../../plan/sweep/experiment.ts'
import { sweptFaults } from '../../plan/sweep/sweep-turns.ts'
import { byBrokenKinds, type FoundRisk } from '../../plan/conditions/broken-kinds.ts'
import { withSharedInput, sharesInput } from './shared-input.ts'
import { viewsOf } from '../../plan/conditions/list-views.ts'
import { countsAs, type ListedRun, type RunEntry, RunList } from '../../plan/conditions/run-list.ts'
import { ProbeSchedule } from './probe-schedule.ts'
import { originOf } from '../../replay/seed-origin.ts'
import type { ReasonCode } from '../../../checkers/catalogue/reason-codes.ts'

const DID_NOT_END = coded('trial-error', 'a run did not end, or exhausted its thread')
const AFTER_HANG: RunEntry = {
  kind: 'combination',
  choice: {},
  name: 'further probes and error paths',
  result: 'not-run',
}

export async function runScheduled(
  job: CampaignJob,
  { scenarios, ...given }: WorkerOptions,
  workload: Workload,
  ofCampaign: Running,
): Promise<TrialSummary> {
  const scenario = scenarios?.[job.index % scenarios.length]
  const options = scenario ? { ...given, generate: { ...given.generate, scenario } } : given
  const { checkOptions } = ofCampaign
  const { sweepsEvery: workloads = 1, skipsRisks, baseSeed, generate } = options
  const progress = checkOptions.progress === undefined ? {} : { progress: checkOptions.progress }
  await checkVariant(workload, options.generate.variant, progress)
  const swept = await sweepTurnOf(job, options, workload, progress)
  const isFirst =
    swept?.experiment !== undefined && experimentText(swept.experiment.faults) === swept.experiment.sweep[0]
  const paths = new ErrorPaths(isFirst && workload.facts?.conditions.ofInput.brokenRecords !== undefined)
  const list = workload.facts && new RunList(workload.facts.conditions)
  const running: Running = { ...ofCampaign, list, onResult: paths.add }
  const scheduled = list && { list, baseSeed, skipsRisks, job, generate, workload, workloads, turn: swept, progress }
  const schedule = hasConditionSchedule(options, workload) ? new ConditionSchedule(scheduled!) : undefined
  const bounded = (await schedule?.withinBounds()) ?? {}
  const turn = swept && bounded.scenario ? { ...swept, experiment: undefined } : swept
  const choice =
    turn?.experiment && sharesInput(turn.experiment.faults) ? withSharedInput(bounded, options, workload) : bounded
  const run = (own: TrialChoice, given = running) =>
    new SimulatedTrial(job, options, workload, given).run({ turn, seed: job.seed, choice: own })
  const faults = turn?.experiment?.faults ?? options.generate.scenario
  const summary = await (faults ? runExperiment({ faults, choice, options, workload, running, run }) : run(choice))
  if (scheduled === undefined) return summary
  if (job.index < workloads) listSwitchedOff(scheduled.list, workload, skipsRisks)
  const { notTried = NOT_SCHEDULED } = schedule ?? {}
  const isProbed = schedule && (new ProbeSchedule(scheduled).slot || !paths.isEmpty) && !endsCampaign(summary, options)
  // The reasons are the same in each trial, and would fill the file of a campaign.
  if (!isProbed) return withList(summary, scheduled, job.index < workloads ? { notTried } : {})
  const probed = await new ProbingTrial(scheduled, options, running, summary).run(paths)
  return withList(probed, scheduled, { notTried })
}

const endsCampaign = ({ isHopeless, failure }: TrialSummary, { hasOneFailure }: WorkerOptions): boolean =>
  isHopeless === true || (failure !== undefined && hasOneFailure === true)

function withList(
  summary: TrialSummary,
  { list, workload }: ScheduledTrial,
  more = {},
  entries = list.entries,
): TrialSummary {
  const { stated } = list.stated
  if (stated === undefined && entries.length + list.risks.length === 0) return summary
  const ofStated = statedResults(stated, name => whyNotTried(conditionNamed(name), 'entry', workload.facts))
  return { ...summary, conditions: { ...ofStated, ...viewsOf(entries), risks: list.risks, ...more } }
}

/** Follows the run of a trial with its probes, and with the faults on the error paths that these runs have shown. */
class ProbingTrial {
  private readonly trial: ScheduledTrial
  private readonly options: WorkerOptions
  private readonly running: Running
  private readonly summary: TrialSummary
  private readonly runs: ProbeRuns

  constructor(trial: ScheduledTrial, options: WorkerOptions, running: Running, summary: TrialSummary) {
    this.trial = trial
    this.options = options
    this.running = running
    this.summary = summary
    this.runs = new ProbeRuns(trial.job.seed, options, trial.workload, running)
  }

  async run(paths: ErrorPaths): Promise<TrialSummary> {
    const { options, running, summary, runs, execute } = this
    const { job, list, workload, progress, turn } = this.trial
    const { points } = await sweptPoints(workload, options, progress)
    await this.probe()
    const onRisk = (risk: FoundRisk) => this.addRisk(risk)
    await paths.test({ points, faults: sweptFaults(options.generate), facts: workload.facts!, list, execute, onRisk })
    // The campaign has counted a failing trial already.
    if ((summary.failure ?? summary.clusterBug) !== undefined) return runs.addedTo(summary)
    if (running.checkOptions.isInterrupted?.() === true) return { ...summary, isAbandoned: true }
    // The deciding run takes the place of the trial's own, so that it is shrunk and reported. An error has no report.
    const deciding = list.first('failure') ?? list.first('unknown')
    if (deciding === undefined || deciding.reasonCode === 'trial-error')
      return runs.addedTo(this.withVerdict(summary, list.entries))
    this.prepareForHang({ ...deciding, result: 'unknown' })
    const instead = {
      turn: turn && { ...turn, experiment: undefined },
      seed: runs.seedOf(deciding),
      choice: deciding.choice,
    }
    const failed = await new SimulatedTrial(job, options, workload, running).run(instead)
    return runs.addedTo({
      ...this.withVerdict(failed, list.entries),
      ...(summary.experiment && { experiment: summary.experiment }),
    })
  }

  private async probe(): Promise<void> {
    const { list, workload } = this.trial
    const search = new RiskSearch(list, this.execute)
    const remaining = { kind: 'combination', choice: {}, name: 'further probes', result: 'not-run' } as const
    this.prepareForHang()
    await new ProbeSchedule(this.trial)
      .run(search)
      .catch((error: unknown) => list.add({ ...remaining, ...reasonOfError(error) }))
    for (const found of search.risks) {
      const risks = await byBrokenKinds(found, workload.facts!.input, run =>
        this.execute({ ...run, kind: 'conditions' }),
      )
      for (const risk of risks) await this.addRisk(risk)
    }
  }

  private readonly execute: Execute = run => {
    this.prepareForHang({ ...run, result: 'unknown' })
    return this.runs.run(run)
  }

  private async addRisk(risk: FoundRisk): Promise<void> {
    this.trial.list.risks.push(await this.runs.riskOf(risk))
  }

  /** A thread that hangs cannot report, so the campaign is told beforehand what the trial then ends with. */
  private prepareForHang(...next: RunEntry[]): void {
    const { list } = this.trial
    const entries = [...list.entries, ...[...next, AFTER_HANG].map(one => list.entryOf({ ...one, ...DID_NOT_END }))]
    this.running.host.onProbe?.(withList(this.withVerdict(this.summary, entries), this.trial, {}, entries))
  }

  /** A trial is only valid if each of its required runs is. */
  private withVerdict(summary: TrialSummary, entries: readonly ListedRun[]): TrialSummary {
    const open = entries.find(one => ['unknown', 'failure'].includes(countsAs(one)))
    if (open === undefined || summary.verdict !== 'valid') return summary
    const { choice, reason = 'a run had a violation that could not be reported', reasonCode = 'trial-error' } = open
    const origin = originOf({ seed: this.runs.seedOf(open), choice }, this.options, this.trial.workload)
    return { ...summary, verdict: 'unknown', ...coded(reasonCode as ReasonCode, masked(reason)), origin }
  }
}
