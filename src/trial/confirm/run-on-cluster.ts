/** Runs one plan on a user's running cluster, and judges only what its history proves. */
import { compose } from '../../../checkers/compose.ts'
import type { CheckResult } from '../../../checkers/contract.ts'
import type { Workload } from '../../../workloads/contract.ts'
import type { ClusterAccess } from '../../backend/running/client-settings.ts'
import { type PreparedTrial, prepareTrial, removeTopics } from '../../backend/running/own-topics.ts'
import { RunningBackend } from '../../backend/running/running-backend.ts'
import { RunningCluster } from '../../backend/running/running-cluster.ts'
import { groupBy } from '../../base/group-by.ts'
import { US_PER_MS } from '../../base/time.ts'
import type { Plan } from '../../plan/plan.ts'
import { ColumnarTrace } from '../../trace/columnar-trace.ts'
import { hasAcknowledgedWrite } from '../coverage/acknowledged-writes.ts'
import { runTrial } from '../run-plan.ts'
import type { TrialResult } from '../trial-result.ts'
import { whileTicking } from './run-on-kafka.ts'

export interface ClusterRunOptions {
  readonly access: ClusterAccess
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
}

/** `expiry` judges what `trial check` cannot know, and these workloads give it nothing to judge here. */
export const checkersOnCluster = (workload: Workload): string[] => workload.checkers.filter(name => name !== 'expiry')

/** @throws TrialError('input') if the cluster does not create the topics */
export async function runOnCluster(fitted: Plan, workload: Workload, options: ClusterRunOptions): Promise<ClusterRun> {
  const { access, prefix, onTick } = options
  const cluster = new RunningCluster(access, prefix)
  try {
    const { plan, expiry } = await prepareTrial(cluster, prefix, fitted, onTick)
    const backend = new RunningBackend(plan, cluster, prefix)
    const trace = new ColumnarTrace()
    const checkers = checkersOnCluster(workload)
    const found = await whileTicking(
      runTrial(plan, workload, { backend, trace, checkers: [...checkers, 'liveness'] }),
      onTick,
      error => backend.clock.fail(error),
    )
    const result = judged(found, checkers, backend.unreadable?.message, expiry)
    return { plan, result, trace, epochMs: backend.clock.epochMs }
  } finally {
    // The campaign tries again at its end, and says what is left.
    await removeTopics(cluster, prefix).finally(() => cluster.close())
  }
}

/** The user may disturb the brokers at any time, so a stall proves nothing. A lost or repeated record is a fact. */
export function judged(
  found: TrialResult,
  checkers: readonly string[],
  unreadable: string | undefined,
  expiry: PreparedTrial['expiry'],
): TrialResult {
  const ofHistory = found.results.filter(({ checker }) => checkers.includes(checker))
  const stall = found.findings.find(({ checker, status }) => status === 'bad' && !checkers.includes(checker))
  const isExpiring = expiry !== undefined && expiry.ms * US_PER_MS < found.virtualUs
  const doubt =
    unreadable ??
    withoutWrites(found) ??
    (stall && `the trial did not finish, which a disturbed broker may cause: ${stall.title}`)
  const isInvalid = compose(ofHistory).verdict === 'invalid'
  const reason = isInvalid && isExpiring ? `${expiry.name} is shorter than the trial, and may explain its anomalies` : doubt
  const unknown: CheckResult = { checker: 'running-cluster', verdict: 'unknown', findings: [], counts: {} }
  const results = [...(reason === undefined ? [] : [{ ...unknown, reason }]), ...(isInvalid && isExpiring ? [] : ofHistory)]
  const owed = found.owed.filter(id => id !== 'liveness' && id !== 'metadata-durable')
  return { ...found, ...compose(results), results, owed, checkers }
}

function withoutWrites({ history }: TrialResult): string | undefined {
  if (hasAcknowledgedWrite(history)) return undefined
  const errors = groupBy(
    history.filter(({ error }) => typeof error === 'string'),
    ({ error }) => error,
  )
  const [error] = [...errors].sort(([, a], [, b]) => b.length - a.length)[0] ?? []
  return `no write was acknowledged${error === undefined ? '' : `; most operations ended with ${error}`}`
}
