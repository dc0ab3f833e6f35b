/** One trial of a campaign on real brokers. It is neither shrunk nor attributed, and writes its own report. */
import type { Workload } from '../../../workloads/contract.ts'
import { describeKafkaRun } from '../../replay/kafka-report.ts'
import { textsOf, withoutReport } from '../../run-store/report-failure.ts'
import { homeOf } from '../../replay/reproduce-lines.ts'
import { prepareReport, seedInName } from '../../run-store/write-artifacts.ts'
import { openKafka } from '../../backend/kafka/jvm/open-kafka.ts'
import { runDrawnPlan, secondOpinion } from '../../trial/confirm/drawn-trial.ts'
import type { KafkaRun } from '../../trial/confirm/run-on-kafka.ts'
import type { Plan } from '../../plan/plan.ts'
import { type ShrunkFailure, unshrunk } from '../../trial/shrink-failure.ts'
import { firstBad, whyUnknown } from '../../trial/trial-result.ts'
import type { WorkerOptions } from './options.ts'
import type { CampaignJob, TrialSummary } from '../trial-summary.ts'
import type { TrialHost } from './simulated-trial.ts'

const INTERRUPTED = Symbol('interrupted')

export interface KafkaTrial {
  readonly run: KafkaRun
  /** What the summary of the run lacks. */
  readonly more: Partial<Omit<TrialSummary, keyof CampaignJob>>
}

/** @returns undefined if an interrupt has ended it */
export async function runKafkaTrial(
  drawn: Plan,
  workload: Workload,
  options: WorkerOptions,
  { isInterrupted, onProgress }: TrialHost,
): Promise<KafkaTrial | undefined> {
  const onTick = (): void => {
    onProgress?.()
    if (isInterrupted?.() === true) throw INTERRUPTED
  }
  const group = await openKafka({ home: options.kafka?.home })
  try {
    const run = await runDrawnPlan(drawn, workload, { group, checkers: options.checkers, onTick })
    return { run, more: run.result.verdict === 'valid' ? {} : await report(run, workload, options) }
  } catch (error) {
    if (error === INTERRUPTED) return undefined
    throw error
  } finally {
    await group.close()
  }
}

/** A run without a verdict gets a page, too: the logs of its servers tell why. */
async function report(
  run: KafkaRun,
  workload: Workload,
  { reports, configFile }: WorkerOptions,
): Promise<KafkaTrial['more']> {
  const { plan, result } = run
  const finding = firstBad(result)
  const home = homeOf(workload, configFile)
  const opinion = finding === undefined ? '' : ` ${await secondOpinion(plan, workload, finding)}`
  const howFound = `In a campaign on Apache Kafka ${run.version}.${opinion}`
  // Commands in the report begin as the user's did.
  if (reports !== undefined) process.argv[1] = reports.startedAs
  const traced = describeKafkaRun(run, workload, { finding, home, name: `seed-${seedInName(plan)}`, howFound })
  const prepared = reports?.write === true ? prepareReport(traced, reports.out, reports) : undefined
  const page = prepared !== undefined && isWritten(prepared.write) ? prepared.report : null
  if (finding === undefined) return page === null ? {} : { reason: `${whyUnknown(result)}; see ${page}` }
  const failure: ShrunkFailure = { ...unshrunk({ plan, workload, result, finding }), token: undefined }
  const model = page === null ? traced.model : prepared!.model
  return { failure, reported: { ...withoutReport(failure, workload, home), ...textsOf(model, page) } }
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
