/**
 * One trial of a campaign, from job to summary. Runs in a worker thread. Trials run in the main thread instead if Kafka
 * Trial runs from source, or if the workload is an object, because its functions cannot be sent to a worker.
 */
import { readFileSync } from 'node:fs'
import { WORKLOADS } from '../../workloads/index.ts'
import type { Workload } from '../../workloads/contract.ts'
import type { SeededFailure } from '../artifacts/report-failure.ts'
import { originOf } from '../artifacts/seeds/seed-origin.ts'
import { sourceStack } from '../base/source-stack.ts'
import { TrialError } from '../base/trial-error.ts'
import { metadataOf } from '../plan/metadata-mode.ts'
import type { CampaignJob, TrialSummary, WorkerOptions } from './campaign.ts'
import { planOfJob } from './jobs.ts'
import { reportInWorker } from './worker-report.ts'
import { besideClusterBugs } from '../trial/attribution/cluster-bugs.ts'
import { boundsOf } from '../trial/follow/follow-violation.ts'
import { type Judged, judgePlan, type JudgeOptions } from '../trial/judge-trial.ts'
import { loadConfiguredWorkloads } from '../trial/input/load-config.ts'
import { notesOf } from '../trial/users/notes.ts'
import { placeCountsOf } from '../trial/users/place-counts.ts'
import { runTrial } from '../trial/run-plan.ts'
import type { ShrunkFailure } from '../trial/shrink-failure.ts'
import { firstBad, type TrialResult } from '../trial/trial-result.ts'

/** Callbacks from a running trial to its campaign. */
export interface TrialHost {
  /** Called before a failure is shrunk. Returns false when it equals an earlier failure, and so need not be shrunk. */
  readonly onFailure: (summary: TrialSummary) => Promise<boolean>
  /** Called before each execution of a smaller plan, with the number of executions including this one. */
  readonly onExecution: (executions: number) => void
  /** True stops shrinking. */
  readonly isInterrupted?: () => boolean
  /** Called as long as virtual time advances, so that an executor can tell a trial that hangs. */
  readonly onProgress?: () => void
}

/** For trials without a campaign around them. */
const SHRINK_ALL: TrialHost = { onFailure: async () => true, onExecution: () => {} }

/** `own`: workloads that were given as objects. */
export async function createTrialRunner(
  options: WorkerOptions,
  own: readonly Workload[] = [],
  host = SHRINK_ALL,
): Promise<(job: CampaignJob) => Promise<TrialSummary>> {
  const extra: readonly Workload[] =
    options.configFile === undefined ? [] : await loadConfiguredWorkloads(options.configFile)
  const workloads = [...WORKLOADS, ...extra, ...own]
  const findWorkload = (name: string): Workload => {
    const workload = workloads.find(candidate => candidate.name === name)
    if (workload === undefined)
      throw new TrialError(
        'usage',
        `there is no workload called '${name}'`,
        `known: ${workloads.map(candidate => candidate.name).join(', ')}`,
      )
    return workload
  }
  const { witnesses } = options
  const { isInterrupted, onProgress } = host
  // As long as virtual time advances, the servers append to the metadata log, or at least fetch from each other.
  const pulse = metadataOf(options.generate) === 'kraft' ? 'raft-append' : 'request-sent'
  const judge: JudgeOptions = {
    shrinkBudget: options.shrinkBudget,
    keepsServers: options.generate.small !== undefined,
    onExecution: host.onExecution,
    failOnClusterBug: options.failOnClusterBug === true,
    situations: options.search === 'learning',
    ...(isInterrupted === undefined ? {} : { isInterrupted }),
    ...(onProgress === undefined ? {} : { progress: { wants: kind => kind === pulse, observe: onProgress } }),
    ...(options.checkers === undefined ? {} : { checkers: options.checkers }),
    ...(options.without === undefined ? {} : { without: options.without }),
    ...(options.follows === true ? { followWithin: boundsOf(options.generate) } : {}),
    ...(options.pace === undefined ? {} : { pace: options.pace }),
    ...(witnesses === undefined
      ? {}
      : {
          select: (result: TrialResult) =>
            firstBad(result) ??
            // A known issue of Kafka shows nothing about the configuration, so it counts only if it is asked for.
            result.findings.find(({ anomaly, known }) =>
              [anomaly, known?.mend ?? anomaly].every(id => witnesses.includes(id)),
            ),
        }),
  }
  return job =>
    runJob(job, { ...options, generate: { ...options.generate, workload: job.workload } }, findWorkload(job.workload), {
      judge,
      host,
    })
}

async function runJob(
  job: CampaignJob,
  options: WorkerOptions,
  workload: Workload,
  { judge, host }: { readonly judge: JudgeOptions; readonly host: TrialHost },
): Promise<TrialSummary> {
  const started = performance.now()
  let isRepeated = false
  const failing = (result: TrialResult, shrunk: ShrunkFailure): Partial<TrialSummary> => {
    const origin = originOf(job, options, workload)
    const failure: SeededFailure = { ...shrunk, origin: shrunk.followed ? { ...origin, isFollowed: true } : origin }
    const beside = options.failOnClusterBug === true ? undefined : besideClusterBugs(result)
    return beside === undefined ? { failure } : { ...beside, clusterBug: failure }
  }
  const mayShrink = async (result: TrialResult, failure: ShrunkFailure): Promise<boolean> => {
    const summary = summaryOf(result, performance.now() - started)
    isRepeated = !(await host.onFailure({ ...job, ...summary, ...failing(result, failure) }))
    return !isRepeated
  }
  try {
    const draw = () => planOfJob(job, options.generate, workload)
    if (options.kafka !== undefined) {
      const trial = await (await import('./kafka-trial.ts')).runKafkaTrial(draw(), workload, options, host)
      if (trial === undefined) return { ...withoutResult(job, started), isAbandoned: true }
      return { ...job, ...summaryOf(trial.run.result, performance.now() - started), ...trial.more }
    }
    const judged = await judgePlan(draw(), workload, { ...judge, mayShrink })
    const { result, failure } = judged
    const isVerified = options.verifyEvery > 0 && job.index % options.verifyEvery === 0
    const nondeterminism = isVerified ? differenceOf(result, await runTrial(draw(), workload, judge)) : undefined
    const wallMs = performance.now() - started
    const failed: Partial<TrialSummary> = failure === undefined ? {} : failing(result, failure)
    const reported =
      failed.failure === undefined || isRepeated
        ? undefined
        : await reportInWorker(failed.failure, workload, options, host.onProgress)
    return {
      ...job,
      ...summaryOf(result, wallMs),
      ...followingOf(judged),
      ...failed,
      ...(reported === undefined ? {} : { reported }),
      ...(isRepeated ? { isRepeated } : {}),
      ...(nondeterminism === undefined ? {} : { nondeterminism }),
    }
  } catch (error) {
    return { ...withoutResult(job, started), ...reasonOf(error) }
  }
}

const withoutResult = (job: CampaignJob, started: number): TrialSummary => ({
  ...job,
  marks: {},
  anomalies: {},
  known: [],
  owed: [],
  verdict: 'unknown',
  virtualUs: 0,
  wallMs: performance.now() - started,
  events: 0,
  digest: '',
})

export function summaryOf(result: TrialResult, wallMs: number): Omit<TrialSummary, keyof CampaignJob> {
  const anomalies: { [name: string]: number } = {}
  const allowedOfUsers: { [name: string]: number } = {}
  for (const finding of result.findings) {
    const name = `${finding.anomaly}:${finding.status}`
    anomalies[name] = (anomalies[name] ?? 0) + 1
    if (finding.isUsers !== true || finding.status !== 'allowed') continue
    const why = `${finding.anomaly}:${finding.guarantee === null ? 'accepted' : 'by-kafka'}`
    allowedOfUsers[why] = (allowedOfUsers[why] ?? 0) + 1
  }
  const reason = result.results.find(({ verdict }) => verdict === 'unknown')?.reason
  const sideEffects = placeCountsOf(result.results)
  const notes = notesOf(result.results)
  return {
    verdict: result.verdict,
    virtualUs: result.virtualUs,
    wallMs,
    events: result.digests.eventCount,
    digest: result.digests.events,
    marks: result.marks,
    ...(result.reached === undefined ? {} : { reached: result.reached }),
    anomalies,
    known: result.findings.flatMap(finding =>
      finding.known === undefined ? [] : [{ anomaly: finding.anomaly, ...finding.known }],
    ),
    owed: result.owed,
    ...(Object.keys(allowedOfUsers).length === 0 ? {} : { allowedOfUsers }),
    ...(sideEffects === undefined ? {} : { sideEffects }),
    ...(notes.length === 0 ? {} : { notes }),
    ...(result.verdict === 'unknown' && result.results.some(({ isHopeless }) => isHopeless)
      ? { isHopeless: true }
      : {}),
    ...(reason === undefined ? {} : { reason }),
  }
}

function followingOf({ result, failure, followUps }: Judged): Partial<TrialSummary> {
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

/** Why a trial has no result: a mistake of the user, or an error of the harness. */
function reasonOf(error: unknown): Pick<TrialSummary, 'reason' | 'mistake' | 'crash'> {
  if (!(error instanceof TrialError) || error.code === 'internal') {
    return { reason: 'the harness failed', crash: sourceStack(error, readFileSync) }
  }
  const { code, message, hint } = error
  const mistake = { message, ...(hint === undefined ? {} : { hint }) }
  return {
    reason: hint === undefined ? message : `${message} (${hint})`,
    ...(code === 'config' ? { mistake } : {}),
    ...(code === 'output' ? { mistake: { ...mistake, code } } : {}),
  }
}

/** Index of the first checkpoint that differs; if one list is the beginning of the other, the shorter length. */
export function firstDifference(a: readonly string[], b: readonly string[]): number {
  const length = Math.min(a.length, b.length)
  for (let index = 0; index < length; index++) if (a[index] !== b[index]) return index
  return length
}
