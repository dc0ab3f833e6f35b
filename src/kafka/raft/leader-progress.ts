/**
 * The leader's view of the replicas (LeaderState): their end offsets, which give the high watermark, and the times of
 * their last fetches, which extend the check-quorum deadline.
 *
 * The high watermark is the largest offset that a majority of voters has reached. It is published only once it is
 * beyond the first record of the leader's epoch: records of older epochs must stay hidden until the LeaderChange record
 * is on a majority (Raft's figure 8, KAFKA-12619).
 */
import type { Micros } from '../../base/time.ts'
import type { Defects } from '../../catalogue/defects.ts'
import type { ReplicaKey, VoterSet } from './voter-set.ts'

export interface ReplicaProgress {
  readonly directoryId: string
  /**
   * The replica has stored the log up to this offset: the offset of its last fetch, even if an earlier one was higher,
   * or for the leader itself the end of its log. -1: no fetch in this epoch.
   */
  endOffset: number
  /** Time of the last fetch of the log or a snapshot; -1: none in this epoch. */
  lastFetch: Micros
  /** The leader's log end offset at the last fetch of the log. */
  leaderEndAtLastFetch: number
  /** The last time at which the leader had no more than the replica has now; -1: never in this epoch. */
  lastCaughtUp: Micros
  /** Time of the last BeginQuorumEpoch sent to this voter; -1: none in this epoch. */
  lastBegin: Micros
}

function startingAt(key: ReplicaKey): ReplicaProgress {
  return {
    directoryId: key.directoryId,
    endOffset: -1,
    lastFetch: -1,
    leaderEndAtLastFetch: -1,
    lastCaughtUp: -1,
    lastBegin: -1,
  }
}

export class LeaderProgress {
  /** Offset of the LeaderChange record. */
  readonly epochStart: number
  readonly voters = new Map<number, ReplicaProgress>()
  readonly observers = new Map<number, ReplicaProgress>()
  /** Observers whose id has since fetched with another directory, by id and directory. DescribeQuorum lists them. */
  readonly replacedObservers = new Map<string, readonly [id: number, observer: ReplicaProgress]>()
  private readonly self: ReplicaKey
  private readonly defects: Defects
  /** Other voters that have fetched since the check-quorum deadline was last extended. */
  private readonly fetchedVoters = new Set<number>()
  private current: VoterSet
  /** End offset of the leader's own log. */
  private ownEnd = -1
  /** Undefined until a record of this epoch is committed. */
  highWatermark: number | undefined = undefined
  /** The leader resigns at this time unless a majority of the voters fetches before. */
  checkQuorumDeadline: Micros

  constructor(o: {
    self: ReplicaKey
    voters: VoterSet
    epochStart: number
    now: Micros
    checkQuorumUs: Micros
    defects: Defects
  }) {
    this.self = o.self
    this.epochStart = o.epochStart
    this.defects = o.defects
    this.current = o.voters
    for (const voter of o.voters.voters) this.voters.set(voter.id, startingAt(voter))
    this.checkQuorumDeadline = o.defects.has('KAFKA-15489') ? Number.POSITIVE_INFINITY : o.now + o.checkQuorumUs
  }

  /**
   * False for a leader that is being removed from the voters: it keeps leading, without a vote, at least until its
   * removal is committed (KIP-853).
   */
  get isSelfVoter(): boolean {
    return this.current.isVoter(this.self)
  }

  /** Replaces the set of voters. Returns true when the high watermark advanced; it never decreases. */
  updateVoters(next: VoterSet): boolean {
    const before = new Map(this.voters)
    this.current = next
    this.voters.clear()
    for (const voter of next.voters) {
      const { id } = voter
      const existing = [before.get(id), this.observers.get(id)].find(
        replica => replica !== undefined && next.isVoter({ id, directoryId: replica.directoryId }),
      )
      this.voters.set(id, existing ?? startingAt(voter))
      if (existing === this.observers.get(id)) this.observers.delete(id)
    }
    for (const [id, replica] of before)
      if (!this.voters.has(id) && id !== this.self.id && !this.observers.has(id)) this.observers.set(id, replica)
    for (const id of this.fetchedVoters) if (!this.voters.has(id)) this.fetchedVoters.delete(id)
    return this.updateSelf(this.ownEnd)
  }

  /** Returns true when the high watermark advanced. */
  updateSelf(endOffset: number): boolean {
    this.ownEnd = endOffset
    const own = this.voters.get(this.self.id)
    if (own !== undefined && this.isSelfVoter) own.endOffset = endOffset
    return this.updateHighWatermark()
  }

  /**
   * Records a fetch from `endOffset`, which proves that the replica has stored everything below it. Returns true when
   * the high watermark advanced.
   */
  updateReplica(key: ReplicaKey, endOffset: number, now: Micros, checkQuorumUs: Micros): boolean {
    if (key.id < 0 || key.id === this.self.id) return false
    if (!this.current.isVoter(key)) {
      this.follow(this.observerOf(key), endOffset, now)
      return false
    }
    const voter = this.voters.get(key.id)!
    this.follow(voter, endOffset, now)
    this.noteFetch(key, now, checkQuorumUs)
    return this.updateHighWatermark()
  }

  /** Records that a voter has fetched. Fetches of the log and of a snapshot both count for check-quorum. */
  noteFetch(key: ReplicaKey, now: Micros, checkQuorumUs: Micros): void {
    const voter = this.voters.get(key.id)
    if (voter === undefined || key.id === this.self.id || !this.current.isVoter(key)) return
    voter.lastFetch = now
    this.fetchedVoters.add(key.id)
    // Check-quorum counts the leader itself, if it votes.
    if (this.fetchedVoters.size + (this.isSelfVoter ? 1 : 0) >= Math.floor(this.voters.size / 2) + 1) {
      this.fetchedVoters.clear()
      this.checkQuorumDeadline = Math.max(this.checkQuorumDeadline, now + checkQuorumUs)
    }
  }

  /** Other voters, the most complete log first: the preferred successors in EndQuorumEpoch. */
  successors(): number[] {
    return [...this.voters.entries()]
      .filter(([id]) => id !== this.self.id)
      .sort(([a, x], [b, y]) => y.endOffset - x.endOffset || a - b)
      .map(([id]) => id)
  }

  private observerOf(key: ReplicaKey): ReplicaProgress {
    const { id, directoryId } = key
    const latest = this.observers.get(id)
    if (latest?.directoryId === directoryId) return latest
    if (latest !== undefined) this.replacedObservers.set(`${id} ${latest.directoryId}`, [id, latest])
    const observer = this.replacedObservers.get(`${id} ${directoryId}`)?.[1] ?? startingAt(key)
    this.replacedObservers.delete(`${id} ${directoryId}`)
    this.observers.set(id, observer)
    return observer
  }

  private follow(replica: ReplicaProgress, endOffset: number, now: Micros): void {
    // Under steady writes a replica never reaches the end, but it does reach what was the end at its previous fetch.
    if (endOffset >= this.ownEnd) replica.lastCaughtUp = now
    else if (replica.leaderEndAtLastFetch > 0 && endOffset >= replica.leaderEndAtLastFetch)
      replica.lastCaughtUp = Math.max(replica.lastCaughtUp, replica.lastFetch)
    replica.leaderEndAtLastFetch = this.ownEnd
    replica.endOffset = endOffset
    replica.lastFetch = now
  }

  private updateHighWatermark(): boolean {
    const ends = [...this.voters.values()].map(({ endOffset }) => endOffset)
    if (this.defects.has('KAFKA-16530') && !this.isSelfVoter) ends.push(this.ownEnd)
    ends.sort((a, b) => b - a)
    const candidate = ends[Math.floor(ends.length / 2)]!
    const mayPublish = this.defects.has('KAFKA-12619') ? candidate >= this.epochStart : candidate > this.epochStart
    if (!mayPublish || (this.highWatermark !== undefined && candidate <= this.highWatermark)) return false
    this.highWatermark = candidate
    return true
  }
}
