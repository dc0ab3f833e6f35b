/**
 * Waits for a service whose real processes leave records unprocessed after the faults have ended. If it does not
 * recover, this file collects the evidence of the stall, such as exits, repeated errors or missing fetches.
 */
import { masked } from '../../../base/secrets/secrets.ts'
import { type Millis, US_PER_MS } from '../../../base/time.ts'
import { isIdle } from '../../cluster-health.ts'
import type { Stall } from '../../../../checkers/stall.ts'
import type { LiveCluster } from '../live-cluster.ts'
import type { RecordWaits } from './record-waits.ts'
import { CERTAIN_STALL_MS, CRASH_LOOP, MAX_WAIT_MS, scaledTimeout, STALL_MS } from '../wait-limits.ts'

/** The longest wait for the cluster to become idle before the evidence is collected. */
const SETTLE_CLUSTER_MS = 5_000

export interface StallWatch {
  /** Returns the id of the first record that is still unprocessed, or undefined if the service has recovered. */
  stuckRecord(): number | undefined
  /** Whether the stall is already certain, and needs no further wait. */
  isCertain(): boolean
  /** How long the service may take to recover, if its definition sets a limit. */
  readonly recoveryMs: Millis | undefined
}

/**
 * Whether the processes keep exiting without making progress. A run that only looks for risks (violations that do not
 * change the verdict) treats this as a stall at once. If the definition sets a recovery time, the result is false, so
 * that the service gets all of that time.
 */
export const isInCrashLoop = ({ cluster, definition }: RecordWaits): boolean =>
  definition.recoveryMs === undefined &&
  cluster.isQuietFor(CRASH_LOOP.ms) &&
  cluster.activity.exitsSince(cluster.tracker.lastProgressAt) >= CRASH_LOOP.exits

/** Waits for the service to recover. @returns the stall, or undefined if the service recovers */
export async function watchStall(waits: RecordWaits, watch: StallWatch): Promise<Stall | undefined> {
  const stall = await watchOnce(waits, watch)
  if (stall === undefined || waits.definition.allowed?.includes('no-progress') !== true) return stall
  // A definition that allows stalls relies on a liveness probe, so the instances are restarted as that probe would.
  waits.cluster.restartInstances()
  return watchOnce(waits, watch)
}

/**
 * Waits for `recoveryMs` if it is set. Otherwise it waits for `STALL_MS`, and on to `CERTAIN_STALL_MS` if there is
 * evidence of a stall or a sign that the service may still recover.
 */
async function watchOnce({ cluster, until }: RecordWaits, watch: StallWatch): Promise<Stall | undefined> {
  const { recoveryMs } = watch
  const stallAfter = async (ms: Millis): Promise<Stall | undefined> => {
    const isOver = (): boolean => watch.stuckRecord() === undefined || watch.isCertain() || cluster.isQuietFor(ms)
    // The wait needs a limit, because a service that cycles its records through a retry topic is never quiet.
    await until('the service to recover', isOver, scaledTimeout(ms + MAX_WAIT_MS))
    const isQuiet = watch.isCertain() || cluster.now - cluster.tracker.lastProgressAt >= ms * US_PER_MS
    // Evidence needs an idle cluster. A process in a crash loop is often down, so this waits for an idle moment.
    await cluster.until(() => watch.stuckRecord() === undefined || isIdle(cluster.trial), SETTLE_CLUSTER_MS)
    const id = watch.stuckRecord()
    if (id === undefined) return undefined
    const { evidence, ...stall } = stallAt(id, cluster, recoveryMs)
    return isQuiet && evidence !== undefined ? { ...stall, evidence } : stall
  }
  if (recoveryMs !== undefined) return stallAfter(recoveryMs)
  const stall = await stallAfter(STALL_MS)
  if (stall === undefined) return undefined
  const since = cluster.tracker.lastProgressAt
  const mayRecover = cluster.activity.repeatsWarning(since, (since + cluster.now) / 2)
  return stall.evidence === undefined && !mayRecover ? stall : stallAfter(CERTAIN_STALL_MS)
}

/** Collects the evidence. Errors and heartbeats count only if they also came in the second half of the stall. */
function stallAt(id: number, cluster: LiveCluster, recoveryMs: Millis | undefined): Stall {
  const { tracker, activity, instances, now, trial } = cluster
  const since = tracker.lastProgressAt
  const middle = (since + now) / 2
  const error = activity.repeatedError(since, middle)
  const isRunning = [...instances.values()].some(one => one.isRunning)
  const groups = tracker.groupsAwaitedBy(id)
  const needsConsumer = groups.length > 0 || !tracker.isRequest(id)
  const hasStopped = isRunning && needsConsumer && !activity.hasConsumedSince(middle, groups)
  let symptom: Stall['evidence']
  if (error?.isExit === true) symptom = 'exits'
  else if (hasStopped) symptom = 'stopped-fetching'
  else if (error !== undefined) symptom = 'repeats-error'
  else if (recoveryMs !== undefined) symptom = 'recovery-time'
  // A broken cluster would cause the same symptoms, so they only count as evidence if the cluster has recovered.
  const evidence = isIdle(trial) ? symptom : undefined
  const lastPoint = tracker.messagesOf(id).at(-1)?.point
  const partitionAndOffset = trial.runState.experiments.stored.get(id)
  let stall: Stall = { id, ...partitionAndOffset, waitedMs: Math.round((now - since) / US_PER_MS) }
  if (!needsConsumer) stall = { ...stall, isRequest: true }
  if (evidence !== undefined) stall = { ...stall, evidence }
  if (error !== undefined) stall = { ...stall, error: error.text, times: error.times }
  if (lastPoint !== undefined) stall = { ...stall, lastPoint }
  return masked(stall)
}
