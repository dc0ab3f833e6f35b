/**
 * The fetch position of a follower in one partition (Kafka: PartitionFetchState). Immutable; a response is applied only
 * if fetch offset and leader epoch have not changed since the request.
 */
import type { Micros } from '../../../base/time.ts'
import type { Defects } from '../../../catalogue/defects.ts'
import type { HostedLog } from './partition-host.ts'
import type { Partition } from './partition.ts'
import { reachesRung } from './truncation-ladder.ts'

export interface ReplicaFetchState {
  readonly partition: Partition
  /** The leader epoch in which this partition is fetched. */
  readonly leaderEpoch: number
  readonly fetchOffset: number
  /**
   * Epoch of the last batch below `fetchOffset`, with which the leader finds a divergence. undefined if the log is
   * empty, so that it cannot diverge, or if a defect keeps the follower from sending the epoch.
   */
  readonly lastFetchedEpoch: number | undefined
  /**
   * True if the log must be truncated to `fetchOffset` before the first fetch, because the follower has no epoch with
   * which the leader could find a divergence. In an empty log this removes nothing.
   */
  readonly isTruncating: boolean
  /** End of the backoff. */
  readonly delayedUntil: Micros
}

/** A copy of `state` with another fetch offset. */
export function movedTo(
  { partition, leaderEpoch, isTruncating, delayedUntil }: ReplicaFetchState,
  fetchOffset: number,
  lastFetchedEpoch: number | undefined,
): ReplicaFetchState {
  return { partition, leaderEpoch, fetchOffset, lastFetchedEpoch, isTruncating, delayedUntil }
}

/** The epoch that a follower sends so that the leader can detect where their logs diverge. */
export function epochForTruncation(defects: Defects, log: HostedLog): number | undefined {
  return reachesRung(defects, 'end-offset') ? log.latestEpoch : undefined
}

/**
 * The epoch for fetches after appended records. KIP-101, KIP-279 and KIP-320 improved one after another how a follower
 * finds the end of the common log (truncation-ladder.ts). With `--defect KIP-320` a follower sends the epoch only with
 * its first fetch, as before KIP-320. With `--defect KIP-279` it sends the epoch with every fetch: that defect changes
 * only the comparison of the logs, which then ignores epochs.
 */
export function epochAfterAppend(defects: Defects, log: HostedLog): number | undefined {
  return reachesRung(defects, 'every-fetch') || !reachesRung(defects, 'epoch-once')
    ? epochForTruncation(defects, log)
    : undefined
}

/**
 * The initial state (ReplicaManager#initialFetchOffset, AbstractFetcherThread#partitionFetchState). Fetching starts at
 * the log end, and the leader detects a divergence. Without an epoch the log is first truncated to the high watermark,
 * and fetching starts there.
 */
export function initialFetchState(defects: Defects, partition: Partition): ReplicaFetchState {
  const { log } = partition
  const lastFetchedEpoch = epochForTruncation(defects, log)
  return {
    partition,
    leaderEpoch: partition.leaderEpoch,
    fetchOffset: lastFetchedEpoch === undefined ? log.highWatermark : log.logEndOffset,
    lastFetchedEpoch,
    isTruncating: lastFetchedEpoch === undefined,
    delayedUntil: 0,
  }
}

export function isReadyForFetch(state: ReplicaFetchState, now: Micros): boolean {
  return !state.isTruncating && state.delayedUntil <= now
}
