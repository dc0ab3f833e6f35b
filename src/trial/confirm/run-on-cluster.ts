/** Runs one plan on a user's running cluster, and checks only what its history proves. */
import { compose } from '../../../checkers/compose.ts'
import { checkAsTrial, type TrialHeader } from '../../../checkers/recorded/trial-header.ts'
import type { Workload } from '../../../workloads/contract.ts'
import type { ClusterAccess } from '../../backend/running/client-settings.ts'
import { patiently, prepareTrial, removeTopics } from '../../backend/running/own-topics.ts'
import { RunningBackend } from '../../backend/running/running-backend.ts'
import { RunningCluster } from '../../backend/running/running-cluster.ts'
import { groupBy } from '../../base/group-by.ts'
import { US_PER_MS } from '../../base/time.ts'
import { guaranteeConfigOf } from '../../backend/plan-guarantees.ts'
import type { Json } from '../../history/operation.ts'
import type { Plan } from '../../plan/plan.ts'
import { ColumnarTrace } from '../../simulator/trace/columnar-trace.ts'
import { hasAcknowledgedWrite } from '../coverage/acknowledged-writes.ts'
import { runTrial } from '../run-plan.ts'
import { firstBad, type TrialResult } from '../trial-result.ts'
import { whileTicking } from './run-on-kafka.ts'
import type { ClusterSurvey } from '../../backend/running/survey.ts'
import { requiredGuarantees } from '../../../workloads/kinds.ts'

export interface ClusterRunOptions {
  readonly access: ClusterAccess
  /** As the campaign has found the cluster at its start. */
  readonly survey: ClusterSurvey
  /** Of all topics, groups and transactional ids of this trial. */
  readonly prefix: string
  /** Is called several times a second. What it throws ends the run. */
  readonly onTick: () => void
}

export interface ClusterRun {
  readonly plan: Plan
  readonly result: TrialResult
  readonly trace: ColumnarTrace
  /** The wall clock at time 0 of the history. */
  readonly epochMs: number
  readonly prefix: string
}

/** @throws TrialError('input') if the cluster does not create the topics */
export function runOnCluster(planFor: PlanFor, workload: Workload, options: ClusterRunOptions): Promise<ClusterRun> {
  const stop = new AbortController()
  // The ticks also show the campaign that this thread is still busy with creating or removing topics.
  return whileTicking(run(planFor, workload, options, stop.signal), options.onTick, error => stop.abort(error))
}

type PlanFor = (survey: ClusterSurvey) => Plan

async function run(planFor: PlanFor, workload: Workload, options: ClusterRunOptions, signal: AbortSignal) {
  const { access, survey, prefix } = options
  const cluster = new RunningCluster(access, prefix)
  let topics: readonly string[] = []
  try {
    // A broker may have been down at the start of the campaign.
    await patiently(() => cluster.metadata([]), signal)
    const nodeIds = [...new Set([...survey.nodeIds, ...cluster.brokers.keys()])].sort((a, b) => a - b)
    const fitted = planFor({ ...survey, nodeIds })
    topics = fitted.topics.map(({ name }) => prefix + name)
    const { plan, expiry } = await prepareTrial(cluster, prefix, fitted, signal)
    const backend = new RunningBackend(plan, cluster, prefix)
    signal.throwIfAborted()
    signal.addEventListener('abort', () => backend.clock.fail(signal.reason))
    const trace = new ColumnarTrace()
    const found = await runTrial(plan, workload, { backend, trace, checkers: ['liveness'] })
    const isExpiring = expiry !== undefined && expiry.ms * US_PER_MS < found.virtualUs
    const unknown = backend.unreadable?.message ?? withoutWrites(found) ?? stallOf(found)
    const result = withRecordedChecks(found, {
      format: 1,
      events: found.history.length,
      // These plans give `expiry` nothing to check.
      checkers: workload.checkers.filter(name => name !== 'expiry'),
      config: guaranteeConfigOf(plan),
      requires: requiredGuarantees(workload),
      drained: found.drained,
      ...(unknown !== undefined && { unknown }),
      ...(isExpiring && { excuse: `${expiry.name} is shorter than the trial, and may explain its anomalies` }),
    })
    return { plan, result, trace, epochMs: backend.clock.epochMs, prefix }
  } finally {
    // The campaign tries again at its end, and says what is left.
    await removeTopics(cluster, prefix, topics).finally(() => cluster.close())
  }
}

function withRecordedChecks(found: TrialResult, header: TrialHeader): TrialResult {
  const history = found.history.with(0, { ...found.history[0]!, value: header as unknown as Json })
  const { verdict, findings, results } = compose(checkAsTrial(history))
  return { ...found, history, verdict, findings, results, owed: results[0]!.owed!, checkers: header.checkers }
}

/** The user may disturb the brokers at any time, so a lack of progress proves nothing. */
function stallOf(found: TrialResult): string | undefined {
  const title = firstBad(found)?.title ?? (found.drained ? undefined : 'Not all records were read')
  return title && `the trial did not finish, which a disturbed broker may cause: ${title.replace(/\.$/, '')}`
}

function withoutWrites({ history, faultPhase }: TrialResult): string | undefined {
  if (faultPhase === undefined || hasAcknowledgedWrite(history)) return undefined
  const errors = groupBy(
    history.filter(({ error }) => typeof error === 'string'),
    ({ error }) => error,
  )
  const [error] = [...errors].sort(([, a], [, b]) => b.length - a.length)[0] ?? []
  return `no write was acknowledged${error === undefined ? '' : `; most operations ended with ${error}`}`
}
