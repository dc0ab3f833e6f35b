/**
 * The leader's view of one follower, based only on its fetches (Kafka: Replica, ReplicaState).
 *
 * States are immutable snapshots. The check whether a follower may join the ISR must use a single snapshot. Otherwise
 * "has caught up" may come from an earlier incarnation of the follower, and "broker epoch matches" from the current
 * incarnation (KAFKA-15221).
 *
 * Times are wall clock milliseconds, as in Kafka; 0 means long ago.
 */
import type { Millis } from '../../../base/time.ts'

const UNKNOWN_OFFSET = -1

export interface RemoteReplicaState {
  readonly logStartOffset: number
  /** Offset of the last accepted fetch; UNKNOWN_OFFSET before the first fetch. */
  readonly logEndOffset: number
  /** The leader's log end offset when that fetch arrived. */
  readonly lastFetchLeaderLogEndOffset: number
  readonly lastFetchTimeMs: Millis
  /**
   * The last time at which this follower had all records that the leader had at that time. ISR members are assumed to
   * have them when a leader epoch starts.
   */
  readonly lastCaughtUpTimeMs: Millis
  /** Broker epoch in the last accepted fetch (KIP-903); undefined before the first fetch. */
  readonly brokerEpoch: number | undefined
}

const EMPTY: RemoteReplicaState = {
  logStartOffset: UNKNOWN_OFFSET,
  logEndOffset: UNKNOWN_OFFSET,
  lastFetchLeaderLogEndOffset: 0,
  lastFetchTimeMs: 0,
  lastCaughtUpTimeMs: 0,
  brokerEpoch: undefined,
}

export interface FollowerFetch {
  readonly fetchOffset: number
  readonly logStartOffset: number
  readonly timeMs: Millis
  readonly leaderEndOffset: number
  readonly brokerEpoch: number
}

export class RemoteReplica {
  readonly brokerId: number
  state: RemoteReplicaState = EMPTY

  constructor(brokerId: number) {
    this.brokerId = brokerId
  }

  /**
   * Records a fetch after the leader has validated its offset (Replica#updateFetchStateOrThrow). A follower at the
   * leader's log end is caught up now. A follower that has only reached what was the leader's log end at its previous
   * fetch counts as caught up at the time of that fetch.
   */
  recordFetch(fetch: FollowerFetch): void {
    const { state } = this
    let lastCaughtUpTimeMs = state.lastCaughtUpTimeMs
    if (fetch.fetchOffset >= fetch.leaderEndOffset) lastCaughtUpTimeMs = Math.max(lastCaughtUpTimeMs, fetch.timeMs)
    else if (fetch.fetchOffset >= state.lastFetchLeaderLogEndOffset)
      lastCaughtUpTimeMs = Math.max(lastCaughtUpTimeMs, state.lastFetchTimeMs)
    this.state = {
      logStartOffset: fetch.logStartOffset,
      logEndOffset: fetch.fetchOffset,
      lastFetchLeaderLogEndOffset: Math.max(fetch.leaderEndOffset, state.lastFetchLeaderLogEndOffset),
      lastFetchTimeMs: fetch.timeMs,
      lastCaughtUpTimeMs,
      brokerEpoch: fetch.brokerEpoch,
    }
  }

  /**
   * Resets the state at the start of a leader epoch of this broker (Replica#resetReplicaState). A broker that was the
   * leader before keeps the known offsets of its followers, but followers outside the ISR must fetch again before they
   * count as caught up.
   */
  reset(o: { now: Millis; leaderEndOffset: number; isNewLeader: boolean; isInSync: boolean }): void {
    const lastCaughtUpTimeMs = o.isInSync ? o.now : 0
    if (o.isNewLeader) {
      this.state = { ...EMPTY, lastFetchLeaderLogEndOffset: UNKNOWN_OFFSET, lastCaughtUpTimeMs }
    } else {
      this.state = {
        ...this.state,
        lastFetchLeaderLogEndOffset: o.leaderEndOffset,
        lastFetchTimeMs: o.isInSync ? o.now : 0,
        lastCaughtUpTimeMs,
      }
    }
  }
}

/**
 * True if the follower has reached the leader's log end, or had caught up recently enough (ReplicaState#isCaughtUp). A
 * stopped follower therefore stays in sync while the leader appends nothing.
 */
export function isCaughtUp(state: RemoteReplicaState, leaderEndOffset: number, now: Millis, maxLagMs: Millis): boolean {
  return state.logEndOffset === leaderEndOffset || now - state.lastCaughtUpTimeMs <= maxLagMs
}
