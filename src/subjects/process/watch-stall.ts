/** Waits for a service that leaves records unprocessed after its faults have ended, and collects the evidence. */
import { masked } from '../../base/secrets/secrets.ts'
import { type Millis, US_PER_MS } from '../../base/time.ts'
import { isIdle } from '../../trial/cluster-health.ts'
import type { Stall } from '../../../checkers/stall.ts'
import { EXPERIMENT_STATE } from '../../service/workload/experiment-state.ts'
import type { LiveCluster } from './live-cluster.ts'
import type { RecordWaits } from './record-waits.ts'
import { CERTAIN_STALL_MS, MAX_WAIT_MS, scaledTimeout, STALL_MS } from './wait-limits.ts'

const SETTLE_CLUSTER_MS = 5_000

export interface StallWatch {
  /** The first record that waits. Undefined: the service has recovered. */
  stuckRecord(): number | undefined
  /** True: the stall needs no further wait. */
  isCertain(): boolean
  /** As the user has set it. */
  readonly recoveryMs: Millis | undefined
}

/** @returns undefined if the service recovers */
export async function watchStall({ cluster, until }: RecordWaits, watch: StallWatch): Promise<Stall | undefined> {
  const { recoveryMs } = watch
  const after = async (ms: Millis): Promise<Stall | undefined> => {
    const isOver = (): boolean => watch.stuckRecord() === undefined || watch.isCertain() || cluster.isQuietFor(ms)
    // A service that moves its records round a retry topic is never quiet.
    await until('the service to recover', isOver, scaledTimeout(ms + MAX_WAIT_MS))
    const isQuiet = watch.isCertain() || cluster.now - cluster.tracker.progressAt >= ms * US_PER_MS
    // A process that ends again and again is down for a part of the time.
    await cluster.until(() => watch.stuckRecord() === undefined || isIdle(cluster.trial), SETTLE_CLUSTER_MS)
    const id = watch.stuckRecord()
    if (id === undefined) return undefined
    const { evidence, ...stall } = stallAt(id, cluster, recoveryMs)
    return isQuiet && evidence !== undefined ? { ...stall, evidence } : stall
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
  const groups = tracker.groupsAwaitedBy(id)
  const needsConsumer = groups.length > 0 || !tracker.isRequest(id)
  const hasStopped = isRunning && needsConsumer && !activity.hasConsumedSince(middle, groups)
  const seen = error?.isExit === true ? 'exits' : hasStopped ? 'stopped-fetching' : error && 'repeats-error'
  // A cluster that has not recovered itself would explain all of this.
  const evidence = isIdle(trial) ? (seen ?? (recoveryMs === undefined ? undefined : 'recovery-time')) : undefined
  const last = tracker.passed(id).at(-1)?.point
  return masked({
    id,
    ...EXPERIMENT_STATE.in(trial.outside).stored.get(id),
    waitedMs: Math.round((now - since) / US_PER_MS),
    ...(!needsConsumer && { isRequest: true as const }),
    ...(evidence && { evidence }),
    ...(error && { error: error.text, times: error.times }),
    ...(last !== undefined && { lastPoint: last }),
  })
}
