/**
 * Detects a consumer whose batch outlasts a timeout of its group. The consumer loses its partitions before it can
 * commit, and gets the same batch again. The writes of every record still happen, so no other wait detects this stall.
 */
import type { Stall } from '../../../../../checkers/stall.ts'
import { type Millis, msToUs, US_PER_MS } from '../../../../base/time.ts'
import { EXPERIMENT_STATE } from '../../../../service/workload/experiment-state.ts'
import type { ProcessBaseline } from '../process-baseline.ts'
import type { RecordTracker } from '../record-tracker.ts'
import { commitWaitMs, type RecordWaits } from '../record-waits.ts'
import { FIRST_WRITE_MS, MAX_WAIT_MS, STALL_MS } from '../wait-limits.ts'

/** A consumer that begins its batch for the third time has failed to commit it twice. */
const MAX_ROUNDS = 3

/** Counts the fetches of a record since the last commit that lie at least `timeoutMs` apart. */
export function countSlowFetches(tracker: RecordTracker, id: number, timeoutMs: Millis): number {
  let next = tracker.ids.reduce((latest, one) => Math.max(latest, tracker.committedAt(one) ?? 0), 0)
  let rounds = 0
  for (const { kind, time } of tracker.messagesOf(id))
    if (kind === 'fetch' && time >= next) [rounds, next] = [rounds + 1, time + msToUs(timeoutMs)]
  return rounds
}

/** @param ids the records of the backlog */
export async function watchSlowBatch(
  waits: RecordWaits,
  ids: readonly number[],
  baseline: ProcessBaseline,
  isRiskSearch: boolean,
): Promise<Stall | undefined> {
  const { cluster, expected, definition } = waits
  const { tracker } = cluster
  if (commitWaitMs(baseline) === 0 || definition.allowed.includes('no-progress')) return undefined
  const timeoutMs = Math.min(...(baseline.groupTimeoutsMs ?? []))
  // A service may reduce its batches after some failures, so it gets time to recover. A run that only looks for risks
  // (violations that do not change the verdict) does not wait for that.
  const patienceMs = definition.recoveryMs ?? (isRiskSearch ? 0 : STALL_MS)
  let stall: Stall | undefined
  await waits.until('the backlog to be committed', () => {
    const open = ids.filter(id => !tracker.isCommitted(id))
    const id = open.find(one => expected.hasWrites(one))
    const times = id === undefined ? 0 : countSlowFetches(tracker, id, timeoutMs)
    if (id === undefined || times < MAX_ROUNDS || expected.hasMissingWrite(id) || !cluster.isQuietFor(patienceMs))
      return open.length === 0 || !waits.canContinue || cluster.isQuietFor(times > 1 ? MAX_WAIT_MS : FIRST_WRITE_MS)
    const waitedMs = Math.round((cluster.now - tracker.messagesOf(id)[0]!.time) / US_PER_MS)
    stall = { id, ...EXPERIMENT_STATE.in(cluster.trial.outside).stored.get(id), waitedMs, evidence: 'repeats-batch' }
    return true
  })
  return stall
}
