/** The worker thread that replays stored failures of simulated trials, and writes the reports of those that recur. */
import '../../register.ts'
import { getEnvironmentData, parentPort } from 'node:worker_threads'
import { BUILT_IN_WORKLOADS } from '../../../workloads/index.ts'
import { allowSamples, noteStartOfJob } from '../subjects/core/stuck-threads.ts'
import { reload } from '../../base/runtime/reload.ts'
import type { TracedRun } from '../../replay/failure-report.ts'
import { replayPin } from '../../replay/replay-pin.ts'
import { homeOf } from '../../replay/reproduce-lines.ts'
import { reproductionOfSeed } from '../../replay/run-store/find-seed.ts'
import { textsOf, withoutReport } from '../../replay/run-store/report-failure.ts'
import { prepareReport } from '../../replay/run-store/write-artifacts.ts'
import { setStartedAs } from '../../replay/shell-command.ts'
import { reportFileUses, WATCHED_THREADS } from '../subjects/simulation/executors/file-uses.ts'
import { summaryOf } from '../subjects/trial-summary.ts'
import { besideClusterBugs } from '../../trial/attribution/cluster-bugs.ts'
import { marksOfNeededEntries } from '../../trial/expected/needed-entries.ts'
import { loadConfiguredWorkloads } from '../../trial/input/load-config.ts'
import { type FailedTrial, unshrunk } from '../../trial/shrink-failure.ts'
import type { ReplayJob, ReplaySummary } from './replay-thread.ts'

async function replayStored(job: ReplayJob): Promise<ReplaySummary> {
  const { stored, configFile } = job
  const started = performance.now()
  setStartedAs(job.startedAs)
  const own = configFile === undefined ? [] : await loadConfiguredWorkloads(configFile)
  const workloads = [...BUILT_IN_WORKLOADS, ...own].filter(({ name }) => name === job.workload)
  const { seed, token, origin } = stored
  const found = { seed, token, origin, workload: job.workload, build: '', hasPassed: false }
  const reproduction = await reproductionOfSeed(found, workloads, () => {})
  const { workload } = reproduction
  const home = homeOf(workloads[0]!, configFile)
  const onFailure = (failed: FailedTrial): void => {
    if (!job.switches.failOnClusterBug && besideClusterBugs(failed.result) !== undefined) return
    const failure = unshrunk(failed)
    const summary = { seed, workload: job.workload, ...summaryOf(failed.result, performance.now() - started) }
    const verdict: ReplaySummary = { ...summary, failure, reported: withoutReport(failure, workload, home) }
    parentPort?.postMessage({ beforeReport: verdict })
  }
  const { run, hasMissedFaults = false } = await replayPin(reproduction, { home, onFailure })
  const { plan, result, finding } = run
  const beside = job.switches.failOnClusterBug ? undefined : besideClusterBugs(result)
  const summary = { seed, workload: job.workload, ...summaryOf(result, performance.now() - started), ...beside }
  if (summary.verdict !== 'invalid' || finding === undefined) return { ...summary, hasMissedFaults }
  // A run with moved faults has no origin, since its seed would give the plan that now passes.
  const failure = {
    ...unshrunk({ plan, result, finding, workload }),
    token: run.token,
    ...(run.origin && { origin: run.origin }),
  }
  const { causes } = run.model.verdict
  const reported = {
    ...withoutReport(failure, workload, run.home),
    ...report(run, job),
    ...(causes && { causes }),
    token: run.token ?? null,
  }
  const cause = finding.anomaly === stored.anomaly ? stored.cause : causes?.[0]?.code
  const marks = { ...summary.marks, ...(await marksOfNeededEntries(workload, [plan])) }
  return { ...summary, marks, failure, reported, cause }
}

function report(run: TracedRun, { out, writesReports, keepsTraces }: ReplayJob): ReturnType<typeof textsOf> {
  if (!writesReports) return textsOf(run.model, null)
  try {
    const prepared = prepareReport(run, out, { trace: keepsTraces, isReplay: true })
    prepared.write()
    return textsOf(prepared.model, prepared.report)
  } catch {
    // A full disk must not hide the failure.
    return textsOf(run.model, null)
  }
}

if (getEnvironmentData(WATCHED_THREADS) === true) reportFileUses()
allowSamples()
parentPort?.on('message', (job: ReplayJob | 'reload') => {
  if (job === 'reload') return reload()
  noteStartOfJob()
  void replayStored(job)
    .then(summary => parentPort?.postMessage(summary))
    .catch((error: unknown) => parentPort?.postMessage(String(error)))
})
