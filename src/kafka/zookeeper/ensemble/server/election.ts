/** The choice of a leader: the server with the newest history among a majority (FastLeaderElection). */
import { Future, type Task } from '../../../../base/task.ts'
import { msToUs, type Millis } from '../../../../base/time.ts'
import type { Timer } from '../../../../simulator/api/env.ts'
import type { Vote } from '../../../protocol/zookeeper/messages.ts'
import { isMajority, type Peer } from './peer.ts'
import { VoteLinks } from './vote-links.ts'

/**
 * Each vote that arrives postpones the repetition of a server's own. At the longest interval a sender and its receiver
 * tie, which ZooKeeper's jitter soon decides. Here the receiver would stay silent for ever without this limit.
 * A repetition by the timer does not reset the count: it may be lost each time, on a connection that the sender has
 * just given up. ZooKeeper sends its last vote again on each new connection (QuorumCnxManager.SendWorker).
 */
const MAX_POSTPONEMENTS = 8

function isBetter(vote: Vote, than: Vote): boolean {
  return (vote.epoch - than.epoch || vote.zxid - than.zxid || vote.leader - than.leader) > 0
}

/** Servers that have left the election may have done so in different rounds. */
function agree(a: Vote, b: Vote): boolean {
  if (a.leader !== b.leader || a.epoch !== b.epoch) return false
  return (a.state !== 'looking' && b.state !== 'looking') || (a.zxid === b.zxid && a.round === b.round)
}

export class Election {
  private readonly peer: Peer
  private readonly links: VoteLinks
  /** The proposal while looking, and then the outcome. */
  private vote: Vote
  private outcome = new Future<number>()
  /** The votes of this round, and those of servers that lead or follow already. */
  private readonly ofRound = new Map<number, Vote>()
  private readonly settled = new Map<number, Vote>()
  /** A majority agrees, and the server only waits for a better vote. */
  private isFinalizing = false
  private intervalMs: Millis = 0
  private postponements = 0
  private timer: Timer | undefined = undefined

  constructor(peer: Peer) {
    this.peer = peer
    this.vote = this.ownVote(0)
    this.links = new VoteLinks(peer, (from, vote) => this.receive(from, vote))
  }

  /** Returns the id of the leader. */
  lookForLeader(): Task<number> {
    this.outcome = new Future()
    this.ofRound.clear()
    this.settled.clear()
    this.intervalMs = this.peer.settings.minNotificationIntervalMs
    this.propose(this.ownVote(this.vote.round + 1))
    this.checkMajority()
    this.wait()
    return this.outcome.wait()
  }

  /** Those who come late must hear the same from the leader and its followers (updateElectionVote). */
  established(epoch: number): void {
    this.vote = { ...this.vote, epoch }
  }

  private ownVote(round: number): Vote {
    const { id, database, epochs } = this.peer
    return { leader: id, zxid: database.tree.lastZxid, epoch: epochs.current, round, state: 'looking' }
  }

  private propose(vote: Vote): void {
    this.vote = vote
    this.ofRound.set(this.peer.id, vote)
    this.sendVote()
  }

  private sendVote(): void {
    this.postponements = 0
    this.links.sendToAll(this.vote)
  }

  private receive(from: number, vote: Vote): void {
    const isLooking = this.vote.state === 'looking'
    if (vote.state === 'looking' && (!isLooking || vote.round < this.vote.round)) this.links.send(from, this.vote)
    if (!isLooking) return
    if (!this.isFinalizing || isBetter(vote, this.vote)) {
      this.isFinalizing = false
      if (vote.state === 'looking') this.count(from, vote)
      else if (this.isEstablished(from, vote)) return this.leave(vote)
    }
    const isTied = !this.isFinalizing && this.intervalMs === this.peer.settings.maxNotificationIntervalMs
    if (isTied && ++this.postponements >= MAX_POSTPONEMENTS) this.sendVote()
    this.wait()
  }

  private count(from: number, vote: Vote): void {
    if (vote.round < this.vote.round) return
    if (vote.round > this.vote.round) {
      this.ofRound.clear()
      const own = this.ownVote(vote.round)
      this.propose(isBetter(vote, own) ? vote : own)
    } else if (isBetter(vote, this.vote)) this.propose(vote)
    this.ofRound.set(from, vote)
    this.checkMajority()
  }

  private checkMajority(): void {
    this.isFinalizing = this.hasMajority(this.ofRound, this.vote)
  }

  /** Whether a majority names this leader, and the leader itself says that it leads. */
  private isEstablished(from: number, vote: Vote): boolean {
    const isOfRound = vote.round === this.vote.round
    const isConfirmedBy = (votes: Map<number, Vote>): boolean =>
      this.hasMajority(votes.set(from, vote), vote) &&
      (vote.leader === this.peer.id ? isOfRound : votes.get(vote.leader)?.state === 'leading')
    return (isOfRound && isConfirmedBy(this.ofRound)) || isConfirmedBy(this.settled)
  }

  private hasMajority(votes: ReadonlyMap<number, Vote>, vote: Vote): boolean {
    return isMajority(this.peer, [...votes.values()].filter(other => agree(other, vote)).length)
  }

  private wait(): void {
    const { env, settings } = this.peer
    this.timer?.cancel()
    this.timer = env.timer(msToUs(this.isFinalizing ? settings.electionFinalizeWaitMs : this.intervalMs), () => {
      if (this.isFinalizing) return this.leave(this.vote)
      this.intervalMs = Math.min(2 * this.intervalMs, settings.maxNotificationIntervalMs)
      this.links.sendToAll(this.vote)
      this.wait()
    })
  }

  private leave(vote: Vote): void {
    this.timer?.cancel()
    this.vote = { ...vote, state: vote.leader === this.peer.id ? 'leading' : 'following' }
    this.outcome.complete(vote.leader)
  }
}
