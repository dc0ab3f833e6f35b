/**
 * Detects a consumer whose batch outlasts a timeout of its group. The consumer loses its partitions before it can
 * commit, and gets the same batch again. The writes of every record still happen, so the wait for writes does not
 * notice.
 */
import type { Stall } from '../../../../checkers/stall.ts'
import { type Millis, msToUs, US_PER_MS } from '../../../base/time.ts'
import type { ProcessBaseline } from '../traffic/process-baseline.ts'
import type { RecordTracker } from '../traffic/record-tracker.ts'
import { commitWaitMs, type RecordWaits } from './record-waits.ts'
import { FIRST_WRITE_MS, MAX_WAIT_MS, STALL_MS } from '../wait-limits.ts'

/** A consumer that begins its batch for the third time has failed to commit it twice. */
const MAX_SLOW_FETCHES = 3

/**
 * Counts the fetches of a record since the last commit that lie at least `timeoutMs` apart. With a timeout of 10 s,
 * fetches at seconds 1, 2, 3, 12 and 23 count as three: those at 1, 12 and 23.
 */
export function countSlowFetches(tracker: RecordTracker, id: number, timeoutMs: Millis): number {
  let countsFrom = tracker.ids.reduce((latest, one) => Math.max(latest, tracker.committedAt(one) ?? 0), 0)
  let fetches = 0
  for (const { kind, time } of tracker.messagesOf(id)) {
    if (kind !== 'fetch' || time < countsFrom) continue
    fetches++
    countsFrom = time + msToUs(timeoutMs)
  }
  return fetches
}

/**
 * Waits until the backlog is committed, or the service seems unable to commit it.
 * @param ids the records of the backlog
 * @returns a stall if the consumer keeps repeating a batch
 */
export async function watchSlowBatch(
  waits: RecordWaits,
  ids: readonly number[],
  baseline: ProcessBaseline,
  isRiskSearch: boolean,
): Promise<Stall | undefined> {
  const { cluster, expected, definition } = waits
  const { tracker } = cluster
  const awaitsCommits = commitWaitMs(baseline) > 0
  if (!awaitsCommits || definition.allowed.includes('no-progress')) return undefined
  const timeoutMs = Math.min(...(baseline.groupTimeoutsMs ?? []))
  // A service may reduce its batches after some failures, so it gets time to recover. A run that only looks for risks
  // (violations that do not change the verdict) does not wait for that.
  const recoveryMs = definition.recoveryMs ?? (isRiskSearch ? 0 : STALL_MS)
  let stall: Stall | undefined
  await waits.until('the backlog to be committed', () => {
    const uncommitted = ids.filter(id => !tracker.isCommitted(id))
    const id = uncommitted.find(one => expected.hasWrites(one))
    const slowFetches = id === undefined ? 0 : countSlowFetches(tracker, id, timeoutMs)
    const repeatsBatch = id !== undefined && slowFetches >= MAX_SLOW_FETCHES && !expected.hasMissingWrite(id)
    if (!repeatsBatch || !cluster.isQuietFor(recoveryMs)) {
      // After a second fetch the third is worth waiting for. Until then, a service gets as long as for its first write.
      const patienceMs = slowFetches > 1 ? MAX_WAIT_MS : FIRST_WRITE_MS
      return uncommitted.length === 0 || !waits.canContinue || cluster.isQuietFor(patienceMs)
    }
    const waitedMs = Math.round((cluster.now - tracker.messagesOf(id)[0]!.time) / US_PER_MS)
    stall = { id, ...cluster.trial.runState.experiments.stored.get(id), waitedMs, evidence: 'repeats-batch' }
    return true
  })
  return stall
}
