/**
 * The roles of a raft participant (QuorumState and its states). Observers are only ever unattached or followers.
 *
 *   from                 event                                     to
 *   unattached           election timeout (voter)                 prospective, same epoch
 *   follower             fetch timeout (voter)                    prospective, same epoch
 *   follower             fetch timeout (observer)                 unattached, same epoch
 *   unattached           the leader of its epoch is reported       follower, same epoch
 *   prospective          first learns the leader of its epoch      follower, same epoch
 *   candidate            the leader of its epoch is reported       follower, same epoch
 *   prospective          majority of pre-votes                     candidate, epoch + 1, vote for self
 *   prospective          no majority is left, or timeout          follower if the leader is known, else unattached
 *   candidate            majority of votes                         leader
 *   candidate            election timeout                         prospective, same epoch
 *   leader               majority of voters stopped fetching       resigned
 *   leader               shutdown, or its removal commits in time  resigned
 *   leader               its controller steps down after an error  resigned
 *   resigned             election timeout                         unattached, epoch + 1
 *   any                  a higher epoch is seen                    unattached or follower, in that epoch
 *
 * Times are the node's monotonic microseconds. `deadline`: when the timeout of the role ends.
 */
import type { Micros } from '../../base/time.ts'
import type { LeaderProgress } from './leader-progress.ts'
import type { SnapshotWriter } from './snapshot-store.ts'
import type { ReplicaKey } from './voter-set.ts'

interface Unattached {
  readonly kind: 'unattached'
  readonly votedFor: ReplicaKey | undefined
  /** Always -1 (unknown): a node that knows the leader becomes a follower. */
  readonly leaderId: number
  deadline: Micros
}

export interface Follower {
  readonly kind: 'follower'
  readonly leaderId: number
  readonly votedFor: ReplicaKey | undefined
  /** True after a successful fetch from this leader in this epoch. Such a follower rejects pre-votes. */
  hasFetched: boolean
  /** The snapshot that is being downloaded, with the bytes received so far. */
  fetchingSnapshot?: SnapshotWriter | undefined
  deadline: Micros
}

/** Ids of the voters that have granted or refused this node's request. The node itself is among `granted`. */
export interface Ballot {
  readonly granted: Set<number>
  readonly refused: Set<number>
}

export interface Prospective extends Ballot {
  readonly kind: 'prospective'
  readonly votedFor: ReplicaKey | undefined
  /** The leader with which this node has lost contact; -1: none. */
  readonly leaderId: number
  readonly deadline: Micros
}

export interface Candidate extends Ballot {
  readonly kind: 'candidate'
  readonly deadline: Micros
}

export interface Leader {
  readonly kind: 'leader'
  readonly progress: LeaderProgress
  /** Ids of the voters that elected this leader, as written in its LeaderChange record. */
  readonly granting: readonly number[]
}

interface Resigned {
  readonly kind: 'resigned'
  readonly deadline: Micros
  /** Ids of the other voters, in the order in which they should start an election. */
  readonly successors: readonly number[]
}

export type RaftRoleState = Unattached | Follower | Prospective | Candidate | Leader | Resigned

/** More than half of the voters. */
export function isMajority(count: number, voters: number): boolean {
  return count >= Math.floor(voters / 2) + 1
}

/** True if so many have refused that the others are no majority. With an even number of voters, half is enough. */
export function isLost({ refused }: Ballot, voters: number): boolean {
  return !isMajority(voters - refused.size, voters)
}
