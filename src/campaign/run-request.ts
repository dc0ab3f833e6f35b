/** Runs the campaign that a user has requested. Both `trial run` and `runTrials` call `runRequest`. */
import { findChecker, HISTORY_CHECKERS } from '../../checkers/index.ts'
import { withoutReport } from '../replay/run-store/report-failure.ts'
import { homeOf } from '../replay/reproduce-lines.ts'
import { checkWritable } from '../base/files/write-file.ts'
import { startedAs } from '../replay/shell-command.ts'
import { settingWarnings } from '../config/given-settings.ts'
import { GeneratorError, OversizedInput } from '../../workloads/user/input/input-errors.ts'
import { keepVisible, masked } from '../base/secrets/secrets.ts'
import { TrialError } from '../base/trial-error.ts'
import type { GenerateOptions } from '../plan/generate-options.ts'
import { generatePlan } from '../plan/generate-plan.ts'
import { trialSeed } from '../plan/seed-random.ts'
import { buildModules, clientsOfService } from '../service/hosting/node/librdkafka/module/build-modules.ts'
import type { SimulatedOptions } from './subjects/simulation/options.ts'
import { SimulatedSubject } from './subjects/simulation/simulated-subject.ts'
import type { TrialSummary } from './subjects/trial-summary.ts'
import { Announcer } from './announcer.ts'
import type { CampaignOutcome } from './campaign-outcome.ts'
import type { CampaignRecord } from './campaign-record.ts'
import type { CampaignOutput } from './subjects/core/output.ts'
import type { CampaignRequest } from './campaign-request.ts'
import { writeCorpus } from './subjects/simulation/corpus-file.ts'
import type { Recipe } from './subjects/simulation/search/knowledge.ts'
import { startHeartbeat } from './subjects/core/heartbeat.ts'
import { runSubjects } from './subjects/core/run-subjects.ts'
import type { Subject } from './subjects/core/subject.ts'
import { WHOLE } from './subjects/core/shards.ts'
import { trialsOfShard } from './subjects/simulation/search/blocks.ts'
import { supports } from '../config/service-runtimes.ts'
import type { Workload } from '../../workloads/contract.ts'
import type { CommandRun } from './subjects/process/campaign/run-command.ts'
import { hasCommand, isService } from '../config/workload-kind.ts'
import { asUserWorkload, type CommandWorkload } from '../../workloads/kinds.ts'

/** How the caller runs the trials: where, and until which signal. */
interface Execution extends Partial<SimulatedOptions>, Pick<CommandRun, 'onFailedBaseline' | 'unreplayed'> {
  /** The part of the time limit that replays of earlier failures with real processes have used. */
  readonly replayMs?: number
  /** True: a failure gets no report after the signal, because a report runs the user's code several more times. */
  readonly stopsAtOnce?: boolean
  /** True: reports get no what-if runs, because the caller prints failures only at the end and would wait for them. */
  readonly skipsWhatIf?: boolean
}

const hasPlans = (workload: Workload): boolean => supports(workload, 'random-trials')

/** Prints the warnings about a request, before time is spent on trials. @throws TrialError if it cannot run */
export function checkRequest(request: CampaignRequest, output: CampaignOutput): void {
  // A seed may come from a variable, such as the hash of a commit. No replay would work with its mask.
  if (masked(request.baseSeed) !== request.baseSeed) keepVisible([request.baseSeed])
  const { workloads, baseSeed, generate, saveCorpus } = request
  for (const name of workloads.flatMap(({ checkers }) => checkers)) findChecker(name)
  // Generates one plan for each workload, so that rejected options are reported once, and not by every trial.
  for (const workload of workloads.filter(hasPlans))
    tryPlan(baseSeed, { ...generate, workload: workload.name }, workload)
  for (const workload of workloads)
    for (const sentence of settingWarnings(asUserWorkload(workload)?.given, hasPlans(workload) ? generate.brokers : 0))
      output.warn(`warning: ${workload.name}: ${sentence}`)
  for (const { name } of HISTORY_CHECKERS)
    if (request.checkers?.includes(name) === true && !workloads.some(({ checkers }) => checkers.includes(name)))
      output.warn(`warning: the checker ${name} applies to none of these workloads, so it does not run`)
  if (saveCorpus !== undefined) checkWritable(saveCorpus)
}

function tryPlan(baseSeed: string, options: GenerateOptions, workload: Workload): void {
  try {
    generatePlan(trialSeed(baseSeed, 0), options, workload)
  } catch (error) {
    // The input of other trials may be smaller.
    if (error instanceof OversizedInput) return
    if (!(error instanceof GeneratorError)) throw error
    throw new TrialError(error.code, error.message, `${error.hint}; the base seed is ${baseSeed}`)
  }
}

export function runRequest(
  request: CampaignRequest,
  record: CampaignRecord,
  output: CampaignOutput,
  execution: Execution,
): Promise<CampaignOutcome> {
  const announcer = new Announcer(request, output)
  const showProgress = (): void =>
    announcer.seeksCause ? output.progress('looking for the cause of a failure') : record.printProgress()
  // A sweep of real processes has lines of its own.
  const endHeartbeat = request.workloads.every(hasPlans) ? startHeartbeat(showProgress) : undefined
  return runToEnd(request, record, output, execution, announcer).finally(endHeartbeat)
}

async function runToEnd(
  request: CampaignRequest,
  record: CampaignRecord,
  output: CampaignOutput,
  execution: Execution,
  announcer: Announcer,
): Promise<CampaignOutcome> {
  const { signal, replayMs = 0 } = execution
  const { workloads, timeMs, maxFailures, shard, stored, saveCorpus } = request
  let { corpus } = request
  const planned = workloads.filter(hasPlans)
  const swept = workloads.filter(hasCommand)
  for (const workload of planned.filter(isService)) {
    await buildModules(clientsOfService(workload), signal)
    if (workload.setup === undefined) continue
    workload.setup.allow(request.switches)
    // Before any thread starts, so that the commands run only once.
    await workload.prepare().finally(() => workload.ended())
  }
  // Sweeps come first: they have an end, so the trials get the time that they leave.
  const sharesTime = timeMs > 0 && request.workloads.length > 1
  const subjects = await processSubjects({ ...request, workloads: swept }, record, output, execution, sharesTime)
  const onCorpus = (learned: readonly Recipe[]): void => void (corpus = learned)
  // A shard that gets no trial has nothing that a limit could keep from running.
  const trials = record.length === undefined ? request.trials : Infinity
  const hasTrials = planned.length > 0 && trialsOfShard(trials, request.search, shard ?? WHOLE) > 0
  // A resumed campaign has only the rest of its time.
  const leftMs = timeMs === 0 ? 0 : Math.max(1, timeMs - replayMs - (stored?.elapsedMs ?? 0))
  // The workers of a fleet have clocks of their own, and outlive the process that has started the campaign.
  const limit = leftMs > 0 && execution.executor === undefined && { shrinksUntil: Date.now() + leftMs }
  if (hasTrials || swept.length === 0)
    subjects.push(
      simulatedSubject({ ...request, trials, workloads: planned }, record, announcer, {
        onCorpus,
        ...limit,
        ...execution,
      }),
    )
  if (swept.length === 0) record.printProgress()
  const printTokensAtExit = (): void => void process.once('exit', announcer.printTokens)
  signal?.addEventListener('abort', printTokensAtExit)
  const results = await runSubjects(subjects, {
    timeMs: leftMs,
    maxFailures,
    shard,
    signal,
    onProgress: line => output.progress(line, true),
  }).finally(() => {
    signal?.removeEventListener('abort', printTokensAtExit)
    process.off('exit', announcer.printTokens)
  })
  for (const { name, ended } of subjects.length > 1 ? results.slice(0, swept.length) : [])
    if (ended === 'time')
      output.warn(`warning: ${name}: its sweep is incomplete, because it shares --time with the other workloads`)
  const outcome = await record.finish(signal?.aborted === true, results)
  // An interrupted campaign writes none: it may have begun with the same file, and needs it unchanged to go on.
  if (saveCorpus !== undefined && outcome.ended !== 'interrupted') output.attempt(() => writeCorpus(saveCorpus, corpus))
  return outcome
}

async function processSubjects(
  request: Omit<CampaignRequest, 'workloads'> & { readonly workloads: readonly CommandWorkload[] },
  record: CampaignRecord,
  output: CampaignOutput,
  { signal, ownWorkloads, onFailedBaseline, unreplayed, replayMs = 0 }: Execution,
  sharesTime: boolean,
): Promise<Subject[]> {
  const { workloads, baseSeed: seed, commands } = request
  if (workloads.length === 0) return []
  if (commands.faultWarning !== undefined) output.warn(`warning: ${commands.faultWarning}`)
  const { processSubject } = await import('./subjects/process/campaign/run-command.ts')
  const { metadata, conditions, variant } = request.generate
  // Another thread would run the config file's workload of that name, and not the object that the caller has given.
  const jobs = ownWorkloads !== undefined ? 1 : request.hasDefaultJobs === true ? undefined : request.jobs
  const onFailure = record.tellEarly.bind(record)
  const own = { jobs, seed, signal, metadata, conditions, variant, sharesTime, onFailure, onFailedBaseline }
  const confirmMs = ((request.timeMs || Infinity) / 2 - replayMs) / workloads.length
  const run = { ...request, ...commands, ...own, confirmMs, unreplayed }
  return workloads.map((one, index) =>
    processSubject(one, run, output, sweep => record.add({ ...sweep, kind: 'sweep', index })),
  )
}

function simulatedSubject(
  request: CampaignRequest,
  record: CampaignRecord,
  announcer: Announcer,
  { stopsAtOnce = false, skipsWhatIf = false, onFailedBaseline: _, ...more }: Execution,
): Subject {
  const { workloads, stored } = request
  const reports = {
    out: request.out,
    write: request.writesReports,
    trace: request.keepsTraces,
    campaignPage: request.campaignPage,
    startedAs: startedAs(),
    ...(skipsWhatIf && { skipsWhatIf }),
  }
  const isInterrupted = (): boolean => more.signal?.aborted === true
  return new SimulatedSubject({
    ...request,
    // Workers may run on other machines, so they get no switch that decides what a process can reach.
    failOnClusterBug: request.switches.failOnClusterBug === true,
    mergesFailures: true,
    follows: true,
    earlier: (stored?.trials ?? []).map(({ failure, reason: _whyUnknown, ...trial }) => {
      const found = failure ?? trial.clusterBug
      return {
        ...trial,
        isFailed: failure !== undefined,
        ...(found === undefined || found.isRepeated ? {} : { reason: found.reason }),
      }
    }),
    workloads: workloads.map(({ name }) => name),
    ...(request.kafka === undefined && { sweepsEvery: workloads.length }),
    ...(record.length && { length: record.length, endsWithSchedule: true }),
    ...more,
    ...(stored?.folded === undefined ? {} : { folded: stored.folded }),
    // A workload that is given as an object is reported by this thread, also if the config file has one of the same name.
    ...(more.ownWorkloads === undefined ? { reports } : { configFile: undefined }),
    onShrinking: (job, executions) => {
      more.onShrinking?.(job, executions)
      record.shrinks(job, executions)
    },
    onVerdict: summary => announcer.tellVerdict(summary),
    onFound: summary => announcer.found(summary),
    onAlwaysFailing: workload => announcer.failsAlways(workload),
    onRequiredValid: (workload, trials) => announcer.requiredAreValid(workload, trials),
    onShrunk: summary => {
      announcer.update(summary)
      if (summary.reported !== undefined) record.tellEarly(summary.reported, summary.index)
    },
    onResult: summary => {
      announcer.finished(summary)
      const skipsReport = (stopsAtOnce && isInterrupted()) || summary.unexplained?.isUntraceable === true
      const kept = skipsReport ? unreported(summary, request) : summary
      const isLate = Date.now() >= (more.shrinksUntil ?? Infinity)
      if (isLate && summary.failure?.cutShort === true && summary.isRepeated !== true) announcer.timeIsUp()
      record.add(kept, skipsWhatIf || isInterrupted() || isLate)
    },
    sumsMarks: false,
    // A campaign that accepts unknown trials would pass after them, with nothing checked.
    ...(request.unknown === 'fail' ? { onHopeless: (sentence: string) => record.givesUp(sentence) } : {}),
  })
}

function unreported(summary: TrialSummary, { workloads, configFile, test }: CampaignRequest): TrialSummary {
  if (summary.failure === undefined) return summary
  const workload = workloads.find(({ name }) => name === summary.workload)!
  return { reported: withoutReport(summary.failure, workload, homeOf(workload, configFile, test)), ...summary }
}
