/** Runs the campaign that a user has requested. Both `trial run` and `runTrials` call `runRequest`. */
import { findChecker, HISTORY_CHECKERS } from '../../checkers/index.ts'
import { withoutReport } from '../run-store/report-failure.ts'
import { homeOf } from '../replay/reproduce-lines.ts'
import { checkWritable } from '../run-store/write-file.ts'
import { settingWarnings } from '../config/given-settings.ts'
import { generatePlan } from '../plan/generate-plan.ts'
import { trialSeed } from '../plan/seed-random.ts'
import { type CampaignOptions, runCampaign, type TrialSummary } from './campaign.ts'
import type { CampaignOutcome } from './campaign-outcome.ts'
import type { CampaignOutput, CampaignRecord } from './campaign-record.ts'
import type { CampaignRequest } from './campaign-request.ts'
import { writeCorpus } from './corpus-file.ts'
import { isSimulated } from './request/command-settings.ts'
import type { Recipe } from './search/knowledge.ts'

/** How the caller runs the trials: where, and until which signal. */
interface Execution extends Partial<CampaignOptions> {
  /** True: a failure gets no report after the signal, because a report runs the user's code several more times. */
  readonly stopsAtOnce?: boolean
}

/** Prints the warnings about a request, before time is spent on trials. @throws TrialError if it cannot run */
export function checkRequest(request: CampaignRequest, output: CampaignOutput): void {
  const { workloads, baseSeed, generate, saveCorpus } = request
  for (const name of workloads.flatMap(({ checkers }) => checkers)) findChecker(name)
  // Generates one plan for each workload, so that rejected options are reported once, and not by every trial.
  for (const workload of workloads.filter(isSimulated))
    generatePlan(trialSeed(baseSeed, 0), { ...generate, workload: workload.name }, workload)
  for (const workload of workloads)
    for (const sentence of settingWarnings(workload.given, isSimulated(workload) ? generate.brokers : 0))
      output.warn(`warning: ${workload.name}: ${sentence}`)
  for (const { name } of HISTORY_CHECKERS)
    if (request.checkers?.includes(name) === true && !workloads.some(({ checkers }) => checkers.includes(name)))
      output.warn(`warning: the checker ${name} judges none of these workloads, so it does not run`)
  if (saveCorpus !== undefined) checkWritable(saveCorpus)
}

export async function runRequest(
  request: CampaignRequest,
  record: CampaignRecord,
  output: CampaignOutput,
  execution: Execution,
): Promise<CampaignOutcome> {
  const { signal } = execution
  // Another thread would run the config file's workload of that name, and not the object that the caller has given.
  await runCommands(execution.ownWorkloads ? { ...request, jobs: 1 } : request, record, output, signal)
  const workloads = request.workloads.filter(isSimulated)
  const corpus = workloads.length === 0 ? [] : await runSimulated({ ...request, workloads }, record, execution)
  const outcome = await record.finish(signal?.aborted === true)
  const { saveCorpus } = request
  // An interrupted campaign writes none: it may have begun with the same file, and needs it unchanged to go on.
  if (saveCorpus !== undefined && outcome.ended !== 'interrupted') output.attempt(() => writeCorpus(saveCorpus, corpus))
  return outcome
}

/** Real processes suffer from load, so each service runs by itself, before any worker starts. */
async function runCommands(
  request: CampaignRequest,
  record: CampaignRecord,
  output: CampaignOutput,
  signal: AbortSignal | undefined,
): Promise<void> {
  const { workloads, baseSeed: seed, commands, failOnClusterBug } = request
  const real = workloads.filter(workload => !isSimulated(workload))
  if (real.length === 0) return
  const { runCommand } = await import('../subjects/process/campaign/run-command.ts')
  const { metadata } = request.generate
  const run = { ...request, ...commands, seed, signal, metadata, failsOnClusterBug: failOnClusterBug }
  output.note(`base seed ${seed}; real processes of ${real.map(({ name }) => name).join(', ')}`)
  for (const [at, workload] of real.entries())
    if (signal?.aborted !== true) record.add({ ...(await runCommand(workload, run, output)), index: -1 - at })
}

/** @returns the corpus for a later campaign */
async function runSimulated(
  request: CampaignRequest,
  record: CampaignRecord,
  { stopsAtOnce = false, ...more }: Execution,
): Promise<readonly Recipe[]> {
  const { generate, shrinkBudget, verifyEvery, baseSeed, trials, jobs, timeMs, maxFailures } = request
  const { workloads, shard, checkers, configFile, stored, search, corpus } = request
  let learned = corpus
  const reports = {
    out: request.out,
    write: request.writesReports,
    trace: request.keepsTraces,
    startedAs: process.argv[1] ?? '',
  }
  await runCampaign({
    generate,
    shrinkBudget,
    verifyEvery,
    baseSeed,
    trials,
    jobs,
    // A resumed campaign has only the rest of its time; 0: no limit.
    timeMs: timeMs === 0 ? 0 : Math.max(1, timeMs - (stored?.elapsedMs ?? 0)),
    maxFailures,
    mergesFailures: true,
    follows: true,
    failOnClusterBug: request.failOnClusterBug,
    search,
    corpus,
    onCorpus: recipes => (learned = recipes),
    earlier: (stored?.trials ?? []).map(({ failure, reason: _whyUndecided, ...trial }) => {
      const found = failure ?? trial.clusterBug
      return {
        ...trial,
        isFailed: failure !== undefined,
        ...(found === undefined || found.isRepeated ? {} : { reason: found.reason }),
      }
    }),
    workloads: workloads.map(({ name }) => name),
    ...(request.kafka === undefined && { sweepsEvery: workloads.length }),
    ...more,
    ...(stored?.folded === undefined ? {} : { folded: stored.folded }),
    ...(shard === undefined ? {} : { shard }),
    ...(request.kafka === undefined ? {} : { kafka: request.kafka }),
    ...(checkers === undefined ? {} : { checkers }),
    // A workload that is given as an object runs in this thread, also if the config file has one of the same name.
    ...(more.ownWorkloads === undefined && { reports, ...(configFile !== undefined && { configFile }) }),
    onShrinking: (job, executions) => {
      more.onShrinking?.(job, executions)
      record.shrinks(job, executions)
    },
    onResult: summary =>
      record.add(stopsAtOnce && more.signal?.aborted === true ? unreported(summary, request) : summary),
    sumsMarks: false,
    // A campaign that accepts unknown trials would pass after them, with nothing checked.
    ...(request.unknown === 'fail' ? { onHopeless: (sentence: string) => record.givesUp(sentence) } : {}),
  })
  return learned
}

function unreported(summary: TrialSummary, { workloads, configFile }: CampaignRequest): TrialSummary {
  if (summary.failure === undefined) return summary
  const workload = workloads.find(({ name }) => name === summary.workload)!
  return { reported: withoutReport(summary.failure, workload, homeOf(workload, configFile)), ...summary }
}
