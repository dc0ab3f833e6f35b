/** One simulated trial with all that its campaign schedules for it: faults, conditions, a variant and probes. */
import type { Workload } from '../../../workloads/contract.ts'
import { isError } from '../../base/kinds.ts'
import { conditionEntries, type ResolvedConditions } from '../../config/conditions.ts'
import { masked } from '../../base/secrets/secrets.ts'
import type { ConditionResults, Risk } from '../../plan/conditions/condition-results.ts'
import type { TrialChoice } from '../../plan/generate-options.ts'
import { checkVariant } from '../../trial/users/input-variants.ts'
import type { CampaignJob, TrialSummary } from '../trial-summary.ts'
import { ConditionSchedule, hasConditionSchedule, NOT_SCHEDULED } from './condition-schedule.ts'
import { runExperiment } from './experiment-inputs.ts'
import type { WorkerOptions } from './options.ts'
import { ProbeRuns } from './probe-runs.ts'
import { type ProbeRun, RiskSearch } from '../../plan/conditions/risk-search.ts'
import { type Running, SimulatedTrial } from './simulated-trial.ts'
import { sweepTurnOf } from './sweep-trials.ts'

export async function runScheduled(
  job: CampaignJob,
  { scenarios, ...given }: WorkerOptions,
  workload: Workload,
  running: Running,
): Promise<TrialSummary> {
  const scenario = scenarios?.[job.index % scenarios.length]
  const options = scenario ? { ...given, generate: { ...given.generate, scenario } } : given
  const { checkOptions, host } = running
  const { sweepsEvery: workloads = 1 } = options
  const progress = checkOptions.progress === undefined ? {} : { progress: checkOptions.progress }
  await checkVariant(workload, options.generate.variant, progress)
  const swept = await sweepTurnOf(job, options, workload, progress)
  const trial = () => new SimulatedTrial(job, options, workload, running)
  const schedule = hasConditionSchedule(options, workload)
    ? new ConditionSchedule({ job, generate: options.generate, workload, workloads, turn: swept, progress })
    : undefined
  const choice = (await schedule?.withinBounds()) ?? {}
  const turn = swept && choice.scenario ? { ...swept, experiment: undefined } : swept
  const run = (own: TrialChoice, given = running) =>
    new SimulatedTrial(job, options, workload, given).run({ turn, seed: job.seed, choice: own })
  const faults = turn?.experiment?.faults ?? options.generate.scenario
  const summary = await (faults ? runExperiment({ faults, choice, options, workload, running, run }) : run(choice))
  const stated = workload.facts?.conditions.stated
  const withResults = (one: TrialSummary, probed?: ConditionResults): TrialSummary => {
    const runs = [...(one.conditions?.runs ?? []), ...(probed?.runs ?? [])]
    if (stated === undefined && probed === undefined && one.conditions === undefined) return one
    const { notTried = NOT_SCHEDULED } = schedule ?? {}
    const droppedVariants = { ...one.conditions?.droppedVariants, ...schedule?.droppedVariants }
    const conditions = {
      ...one.conditions,
      ...(stated && { stated }),
      runs,
      risks: [...(one.conditions?.risks ?? []), ...(probed?.risks ?? [])],
      // The reasons are the same in each trial, and would fill the file of a campaign.
      ...((probed || job.index < workloads) && { notTried }),
      ...(probed?.undecided && { undecided: probed.undecided }),
      ...(Object.keys(droppedVariants).length > 0 && { droppedVariants }),
    }
    return { ...one, conditions }
  }
  if (schedule?.probeSlot === undefined || endsCampaign(summary, options)) return withResults(summary)
  const runs = new ProbeRuns(job.seed, options, workload, checkOptions)
  const { failure, ...probed } = await probe(schedule, runs, workload.facts!.conditions, soFar =>
    host.onProbe?.(withResults(summary, soFar)),
  )
  // The campaign has counted a failing trial already.
  if ((summary.failure ?? summary.clusterBug) !== undefined) return withResults(summary, probed)
  if (checkOptions.isInterrupted?.() === true) return { ...summary, isAbandoned: true }
  if (failure === undefined) return withResults(summary, probed)
  return withResults(await trial().run({ turn, seed: runs.seedOf(failure), choice: failure.choice }), probed)
}

const endsCampaign = ({ isHopeless, failure }: TrialSummary, { hasOneFailure }: WorkerOptions): boolean =>
  isHopeless === true || (failure !== undefined && hasOneFailure === true)

/** @param beforeRun gets the results that hold if the next run never ends */
async function probe(
  schedule: ConditionSchedule,
  runs: ProbeRuns,
  required: ResolvedConditions,
  beforeRun: (soFar: ConditionResults) => void,
): Promise<ConditionResults & { readonly failure: ProbeRun | undefined }> {
  const risks: Risk[] = []
  let current: ProbeRun | undefined
  const results = (why?: string): ConditionResults => {
    const stopped = why === undefined ? [] : conditionEntries(current?.choice.conditions).map(([name]) => [name, why])
    return { runs: search.runs, risks, undecided: masked({ ...search.unknownReasons, ...Object.fromEntries(stopped) }) }
  }
  const search: RiskSearch = new RiskSearch(required, run => {
    current = run
    beforeRun(results('a run with it did not end, or exhausted its thread'))
    return runs.run(run)
  })
  beforeRun(results())
  try {
    for (const one of await schedule.probes(schedule.probeSlot!)) await search.probe(one)
    for (const found of search.risks) risks.push(await runs.riskOf(found))
    return { ...results(), failure: search.failure }
  } catch (error) {
    // Nothing beyond the bounds may change the verdict.
    return { ...results(isError(error) ? error.message : String(error)), failure: search.failure }
  }
}
