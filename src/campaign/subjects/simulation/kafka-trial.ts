/** One trial of a campaign on real brokers. It is neither shrunk nor attributed, and writes its own report. */
import type { Workload } from '../../../../workloads/contract.ts'
import { PULSE } from '../../../base/runtime/pulse.ts'
import { describeKafkaRun } from '../../../replay/kafka-report.ts'
import { textsOf, withoutReport } from '../../../replay/run-store/report-failure.ts'
import { homeOf } from '../../../replay/reproduce-lines.ts'
import { prepareReport, seedInName } from '../../../replay/run-store/write-artifacts.ts'
import { openKafka } from '../../../backend/kafka/jvm/open-kafka.ts'
import { runDrawnPlan, secondOpinion } from '../../../trial/confirm/drawn-trial.ts'
import { type ShrunkFailure, unshrunk } from '../../../trial/shrink-failure.ts'
import { firstBad, type TrialResult, whyUnknown } from '../../../trial/trial-result.ts'
import type { WorkerOptions } from './options.ts'
import type { CampaignJob, TrialSummary } from '../trial-summary.ts'
import type { TrialHost } from './trial-context.ts'
import { addressText } from '../../../backend/running/client-settings.ts'
import { planForCluster } from '../../../backend/running/fit-to-cluster.ts'
import { describeClusterRun } from '../../../replay/cluster-report.ts'
import type { TracedRun } from '../../../replay/failure-report.ts'
import { runOnCluster } from '../../../trial/confirm/run-on-cluster.ts'
import { planOfJob } from './jobs.ts'
import type { ClusterSurvey } from '../../../backend/running/survey.ts'
import { VALID_ON_CLUSTER } from '../../../stored/run-folders/prune-runs.ts'
import type { Plan } from '../../../plan/plan.ts'
import { reworded } from '../../../../checkers/verdict.ts'

const INTERRUPTED = Symbol('interrupted')

export interface KafkaTrial {
  readonly result: TrialResult
  /** What the summary of the run lacks. */
  readonly more: Partial<Omit<TrialSummary, keyof CampaignJob>>
}

/** @returns undefined if an interrupt has ended it */
export async function runKafkaTrial(
  job: CampaignJob,
  workload: Workload,
  options: WorkerOptions,
  { isInterrupted }: TrialHost,
): Promise<KafkaTrial | undefined> {
  const onTick = (): void => {
    PULSE.publish(undefined)
    if (isInterrupted?.() === true) throw INTERRUPTED
  }
  const { kafka } = options
  try {
    return await (kafka?.running === undefined ? onOwnBrokers : onRunningCluster)(job, workload, options, onTick)
  } catch (error) {
    if (error === INTERRUPTED) return undefined
    throw error
  }
}

type Runner = (job: CampaignJob, workload: Workload, options: WorkerOptions, onTick: () => void) => Promise<KafkaTrial>

/** A run without a verdict gets a page, too: the logs of its servers tell why. */
const onOwnBrokers: Runner = async (job, workload, options, onTick) => {
  const drawn = planOfJob(job, options.generate, workload)
  const group = await openKafka({ home: options.kafka?.home })
  const run = await runDrawnPlan(drawn, workload, { group, checkers: options.checkers, onTick }).finally(() =>
    group.close(),
  )
  const { plan, result } = run
  if (result.verdict === 'valid') return { result, more: {} }
  const finding = firstBad(result)
  const home = homeOf(workload, options.configFile)
  const opinion = finding === undefined ? '' : ` ${await secondOpinion(plan, workload, finding)}`
  const howFound = `In a campaign on Apache Kafka ${run.version}.${opinion}`
  const name = `seed-${seedInName(plan)}`
  return reported(describeKafkaRun(run, workload, { finding, home, name, howFound }), workload, options)
}

/** A valid trial gets a page, too: its plot shows how the cluster has served the clients. */
const onRunningCluster: Runner = async (job, workload, options, onTick) => {
  const { access, survey, prefix } = options.kafka!.running!
  const planFor = (found: ClusterSurvey): Plan => planForCluster(job.seed, options.generate, workload, found)
  const run = await runOnCluster(planFor, workload, { access, survey, prefix: `${prefix}${job.index}-`, onTick })
  const ending = run.result.verdict === 'valid' ? VALID_ON_CLUSTER : '-cluster'
  const name = `seed-${seedInName(run.plan)}-${workload.name}${ending}`
  return reported(describeClusterRun(run, workload, name, addressText(access.bootstrap[0]!)), workload, options)
}

function reported(traced: TracedRun, workload: Workload, { reports }: WorkerOptions): KafkaTrial {
  const { plan, result, home } = traced
  const finding = firstBad(result)
  const prepared = reports?.write === true ? prepareReport(traced, reports.out, reports) : undefined
  const page = prepared !== undefined && isWritten(prepared.write) ? prepared.report : null
  const hasReason = page !== null && result.verdict === 'unknown'
  if (finding === undefined)
    return { result, more: hasReason ? { ...reworded(whyUnknown(result), why => `${why}; see ${page}`) } : {} }
  const failure: ShrunkFailure = { ...unshrunk({ plan, workload, result, finding }), token: undefined }
  const model = page === null ? traced.model : prepared!.model
  return { result, more: { failure, reported: { ...withoutReport(failure, workload, home), ...textsOf(model, page) } } }
}

/** A full disk must not cost the finding, which no second run may bring back. */
function isWritten(write: () => unknown): boolean {
  try {
    write()
    return true
  } catch {
    return false
  }
}
