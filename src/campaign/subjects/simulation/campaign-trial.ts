/**
 * One trial of a campaign, from job to summary. Runs in a worker thread. Trials run in the main thread instead if Kafka
 * Trial runs from source, or if the workload is an object whose functions run during a trial.
 */
import { readFileSync } from 'node:fs'
import type { Finding } from '../../../../checkers/contract.ts'
import { BUILT_IN_WORKLOADS } from '../../../../workloads/index.ts'
import type { Workload } from '../../../../workloads/contract.ts'
import { withZoneAndLocale } from '../../../../workloads/user/globals/trial-zone.ts'
import { sourceStack } from '../../../base/runtime/source-stack.ts'
import { without } from '../../../base/without.ts'
import { TrialError } from '../../../base/trial-error.ts'
import type { WorkerOptions } from './options.ts'
import { type CampaignJob, type TrialSummary, summaryOf, withoutResult } from '../trial-summary.ts'
import { boundsOf } from '../../../trial/follow/follow-violation.ts'
import type { CheckPlanOptions } from '../../../trial/check-plan.ts'
import { loadConfiguredWorkloads } from '../../../trial/input/load-config.ts'
import { firstBad, type TrialResult } from '../../../trial/trial-result.ts'
import { RunList } from '../../../plan/conditions/run-list.ts'
import { originOf } from '../../../replay/plan-of-origin.ts'
import { setStartedAs } from '../../../replay/shell-command.ts'
import { runScheduledTrial } from './run-trial.ts'
import type { TrialContext, TrialHost } from './trial-context.ts'
import { summaryOfOutcome } from './trial-outcome.ts'
import { TrialStages } from './trial-stages.ts'
import { coded, type UnknownReason } from '../../../../checkers/verdict.ts'
import { hasUserCode, isService } from '../../../config/workload-kind.ts'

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
  // A workload that a test passes as an object may have the name of another one, such as `outbox`.
  const workloads = [...own, ...BUILT_IN_WORKLOADS, ...extra]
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
  const { witnesses, scenarios, reports } = options
  if (reports !== undefined) setStartedAs(reports.startedAs)
  const { isInterrupted } = host
  const checkOptions: CheckPlanOptions = {
    shrinkBudget: options.shrinkBudget,
    keepsServers: options.generate.small !== undefined,
    onExecution: host.onExecution,
    failOnClusterBug: options.failOnClusterBug === true,
    situations: options.search === 'learning',
    ...(isInterrupted === undefined ? {} : { isInterrupted }),
    ...(options.checkers === undefined ? {} : { checkers: options.checkers }),
    ...(options.without === undefined ? {} : { without: options.without }),
    ...(options.follows === true ? { followWithin: boundsOf(options.generate) } : {}),
    ...(options.pace === undefined ? {} : { pace: options.pace }),
    ...(witnesses === undefined ? {} : { select: (result: TrialResult) => firstWitness(result, witnesses) }),
  }
  return job => {
    const workload = findWorkload(job.workload)
    const scenario = scenarios?.[job.index % scenarios.length]
    const generate = { ...options.generate, workload: job.workload, ...(scenario && { scenario }) }
    const list = isService(workload) ? new RunList(workload.facts.conditions) : undefined
    const run = () => runJob({ job, workload, options: { ...options, generate }, checkOptions, host, list })
    // The generators of a user run between the runs of a trial.
    return hasUserCode(workload) ? withZoneAndLocale(workload, run) : run()
  }
}

/** The first violation, or else the first finding among `witnesses`, as `WorkerOptions` has them. */
export const firstWitness = (result: TrialResult, witnesses: readonly string[]): Finding | undefined =>
  firstBad(result) ??
  // A known issue of Kafka shows nothing about the configuration, so it counts only if it is asked for.
  result.findings.find(({ anomaly, known }) => [anomaly, known?.fix ?? anomaly].every(id => witnesses.includes(id)))

async function runJob(given: TrialContext): Promise<TrialSummary> {
  const { job, options, workload, host } = given
  const started = performance.now()
  let begun: Pick<TrialSummary, 'origin'> = {}
  const onOrigin: TrialHost['onOrigin'] = origin => {
    begun = { origin }
    host.onOrigin?.(origin)
  }
  let failed: TrialSummary | undefined
  const keeping: TrialHost = {
    ...host,
    onOrigin,
    onVerdict: summary => {
      failed = summary
      host.onVerdict?.(summary)
    },
    onFailure: summary => host.onFailure((failed = summary)),
  }
  const context = { ...given, host: keeping }
  // The baseline comes before the trial's plan. If its thread is lost there, the seed stands for a random plan.
  if (options.kafka === undefined) host.onOrigin?.(originOf(job, options, workload))
  const stages = new TrialStages(context)
  const withLength = (summary: TrialSummary): TrialSummary => ({
    ...summary,
    ...stages.placeInSchedule,
    marks: { ...summary.marks, ...stages.damageMarks, ...stages.expectedMarks },
  })
  try {
    if (options.kafka === undefined) return withLength(summaryOfOutcome(await runScheduledTrial(stages), context))
    const trial = await (await import('./kafka-trial.ts')).runKafkaTrial(job, workload, options, host)
    if (trial === undefined) return { ...withoutResult(job, performance.now() - started), isAbandoned: true }
    return { ...job, ...summaryOf(trial.result, performance.now() - started), ...trial.more }
  } catch (error) {
    const why = reasonOf(error)
    if (failed?.failure === undefined)
      return withLength({ ...withoutResult(job, performance.now() - started), ...begun, ...why })
    const detail = why.crash === undefined ? '' : `: ${why.crash.split('\n')[0]}`
    return withLength({ ...without(failed, ['early']), unexplained: { why: why.reason + detail } })
  }
}

/** Why a trial has no result: a mistake of the user, or an error of the harness. */
function reasonOf(error: unknown): UnknownReason & Pick<TrialSummary, 'mistake' | 'crash'> {
  if (!(error instanceof TrialError) || error.code === 'internal') {
    return { ...coded('trial-error', 'the harness failed'), crash: sourceStack(error, readFileSync) }
  }
  const { code, message, hint } = error
  const mistake = { message, ...(hint === undefined ? {} : { hint }) }
  return {
    ...coded('trial-error', hint === undefined ? message : `${message} (${hint})`),
    ...(code === 'config' ? { mistake } : {}),
    ...(code === 'output' ? { mistake: { ...mistake, code } } : {}),
  }
}
