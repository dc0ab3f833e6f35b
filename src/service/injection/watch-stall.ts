/** Waits for a service that leaves records unprocessed after its faults have ended, and collects the evidence. */
import { masked } from '../../base/secrets.ts'
import { type Millis, US_PER_MS } from '../../base/time.ts'
import { isIdle } from '../../trial/cluster-health.ts'
import type { Stall } from '../../../checkers/stall.ts'
import { EXPERIMENT_STATE } from '../workload/experiment-state.ts'
import type { LiveCluster } from './live-cluster.ts'
import { CERTAIN_STALL_MS, STALL_MS } from './wait-limits.ts'

const SETTLE_CLUSTER_MS = 5_000

export interface StallWatch {
  /** The first record that waits. Undefined: the service has recovered. */
  stuckRecord(): number | undefined
  /** As the user has set it. */
  readonly recoveryMs: Millis | undefined
}

/** @returns undefined if the service recovers */
export async function watchStall(cluster: LiveCluster, watch: StallWatch): Promise<Stall | undefined> {
  const { recoveryMs } = watch
  const after = async (ms: Millis): Promise<Stall | undefined> => {
    await cluster.until(() => watch.stuckRecord() === undefined || cluster.isQuietFor(ms))
    // A process that ends again and again is down for a part of the time.
    await cluster.until(() => watch.stuckRecord() === undefined || isIdle(cluster.trial), SETTLE_CLUSTER_MS)
    const id = watch.stuckRecord()
    return id === undefined ? undefined : stallAt(id, cluster, recoveryMs)
  }
  if (recoveryMs !== undefined) return after(recoveryMs)
  const stall = await after(STALL_MS)
  return stall?.evidence === undefined ? stall : after(CERTAIN_STALL_MS)
}

function stallAt(id: number, cluster: LiveCluster, recoveryMs: Millis | undefined): Stall {
  const { tracker, activity, instances, now, trial } = cluster
  const since = tracker.progressAt
  const middle = (since + now) / 2
  const error = activity.repeatedError(since, middle)
  const isRunning = [...instances.values()].some(one => one.isRunning)
  const hasStopped = isRunning && !activity.hasConsumedSince(middle, tracker.groupsAwaitedBy(id))
  const seen = error?.isExit === true ? 'exits' : hasStopped ? 'stopped-fetching' : error && 'repeats-error'
  // A cluster that has not recovered itself would explain all of this.
  const evidence = isIdle(trial) ? (seen ?? (recoveryMs === undefined ? undefined : 'recovery-time')) : undefined
  const last = tracker.passed(id).at(-1)?.point
  return masked({
    id,
    ...EXPERIMENT_STATE.in(trial.outside).stored.get(id),
    waitedMs: Math.round((now - since) / US_PER_MS),
    ...(evidence && { evidence }),
    ...(error && { error: error.text, times: error.times }),
    ...(last !== undefined && { lastPoint: last }),
  })
}
