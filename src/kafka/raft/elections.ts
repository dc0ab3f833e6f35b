/**
 * Elections (KIP-996): sends pre-vote and vote requests, counts the votes, and answers the requests of other
 * candidates.
 */
import type { Task } from '../../base/task.ts'
import { ApiKey } from '../protocol/api-keys.ts'
import type { Draft } from '../protocol/codec.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type { VoteRequest, VoteResponse } from '../protocol/generated/types.ts'
import type { RaftControlRecord } from '../protocol/records/raft-control-records.ts'
import { ZERO_UUID } from '../protocol/uuid.ts'
import type { RpcResult } from '../rpc/rpc-client.ts'
import type { RpcRequest } from '../rpc/rpc-server.ts'
import type { LeaderReplication } from './leader-replication.ts'
import { LeaderProgress } from './leader-progress.ts'
import { type Quorum, TOPIC_NAME } from './quorum.ts'
import { errorForVoter, metadataPartitionOf, respondToVoter } from './request-checks.ts'
import { type Candidate, isLost, isMajority, type Prospective } from './roles.ts'
import type { ReplicaKey, Voter } from './voter-set.ts'

export class Elections {
  private readonly quorum: Quorum
  private readonly replication: LeaderReplication

  constructor(quorum: Quorum, replication: LeaderReplication) {
    this.quorum = quorum
    this.replication = replication
  }

  /** Starts a pre-vote, which does not change the epoch. `votedFor`: the vote of this node in that epoch. */
  *becomeProspective(votedFor = this.quorum.votedFor): Task<void> {
    const leaderId = this.quorum.role.kind === 'follower' ? this.quorum.role.leaderId : -1
    const role: Prospective = {
      kind: 'prospective',
      votedFor,
      leaderId,
      granted: new Set([this.quorum.options.nodeId]),
      refused: new Set(),
      deadline: this.quorum.env.now() + this.quorum.electionTimeoutUs(),
    }
    yield* this.quorum.enter(this.quorum.epoch, role)
    // `true`: requests a pre-vote.
    for (const voter of this.quorum.otherVoters) this.sendVote(role, voter, true)
    yield* this.countVotes(role)
  }

  /** Votes for this node in `epoch` and requests the votes of the others. */
  *becomeCandidate(epoch: number): Task<void> {
    const role: Candidate = {
      kind: 'candidate',
      granted: new Set([this.quorum.options.nodeId]),
      refused: new Set(),
      deadline: this.quorum.env.now() + this.quorum.electionTimeoutUs(),
    }
    yield* this.quorum.enter(epoch, role)
    for (const voter of this.quorum.otherVoters) this.sendVote(role, voter, false)
    yield* this.countVotes(role)
  }

  private *becomeLeader(candidate: Candidate): Task<void> {
    const now = this.quorum.env.now()
    const progress = new LeaderProgress({
      self: this.quorum.self,
      voters: this.quorum.voters,
      epochStart: this.quorum.log.endOffset,
      now,
      checkQuorumUs: this.quorum.checkQuorumUs,
      defects: this.quorum.env.defects,
    })
    const granting = [...candidate.granted].sort((a, b) => a - b)
    yield* this.quorum.enter(this.quorum.epoch, { kind: 'leader', progress, granting })
    this.quorum.log.appendControls(this.quorum.epoch, this.startOfEpoch(granting))
    yield* this.replication.afterAppend()
  }

  /**
   * Records that open an epoch: LeaderChange, and also the voters if so far only the bootstrap snapshot contains them
   * (LeaderState#appendStartOfEpochControlRecords).
   */
  private startOfEpoch(granting: readonly number[]): RaftControlRecord[] {
    const { voters } = this.quorum.log
    const change: RaftControlRecord = {
      type: 'leader-change',
      message: {
        version: 0,
        leaderId: this.quorum.options.nodeId,
        voters: voters.current.ids.map(voterId => ({ voterId })),
        grantingVoters: granting.map(voterId => ({ voterId })),
      },
    }
    if (voters.kraftVersion === 0 || voters.currentOffset >= 0) return [change]
    return [
      change,
      { type: 'kraft-version', message: { version: 0, kRaftVersion: voters.kraftVersion } },
      { type: 'voters', message: voters.current.toRecord() },
    ]
  }

  /**
   * Follows the leader again that this node followed before the pre-vote; without such a leader, becomes unattached.
   * Epoch and vote stay the same.
   */
  *afterLostPreVote(role: Prospective): Task<void> {
    if (role.leaderId >= 0) yield* this.quorum.becomeFollower(this.quorum.epoch, role.leaderId, role.votedFor)
    else yield* this.quorum.becomeUnattached(this.quorum.epoch, -1, role.votedFor)
  }

  /**
   * Requests a vote, or with `preVote` only a pre-vote. Repeats the request after a failure, as long as `role` lasts.
   */
  private sendVote(role: Prospective | Candidate, voter: Voter, preVote: boolean): void {
    const request: Draft<VoteRequest> = {
      clusterId: this.quorum.options.clusterId,
      voterId: voter.id,
      topics: [
        {
          topicName: TOPIC_NAME,
          partitions: [
            {
              partitionIndex: 0,
              replicaEpoch: this.quorum.epoch,
              replicaId: this.quorum.options.nodeId,
              replicaDirectoryId: this.quorum.options.directoryId,
              voterDirectoryId: voter.directoryId,
              lastOffsetEpoch: this.quorum.log.lastEpoch,
              lastOffset: this.quorum.log.endOffset,
              preVote,
            },
          ],
        },
      ],
    }
    this.quorum.ask(voter.host, ApiKey.Vote, request, result =>
      this.quorum.role === role ? this.handleVoteResponse(role, voter, preVote, result) : undefined,
    )
  }

  private *handleVoteResponse(
    role: Prospective | Candidate,
    voter: Voter,
    preVote: boolean,
    result: RpcResult<VoteResponse>,
  ): Task<void> {
    const partition = result.ok ? result.body.topics[0]?.partitions[0] : undefined
    if (partition === undefined) {
      this.quorum.later(() => {
        if (this.quorum.role === role && !role.granted.has(voter.id) && !role.refused.has(voter.id))
          this.sendVote(role, voter, preVote)
      })
      return
    }
    yield* this.quorum.learn(partition.leaderEpoch, partition.leaderId)
    if (
      this.quorum.role !== role ||
      partition.errorCode !== ErrorCode.NONE ||
      partition.leaderEpoch > this.quorum.epoch
    )
      return
    if (partition.voteGranted) role.granted.add(voter.id)
    else role.refused.add(voter.id)
    yield* this.countVotes(role)
  }

  /**
   * Ends the election as soon as it is decided. Only a candidate that has lost keeps its role until the
   * election timeout.
   */
  private *countVotes(role: Prospective | Candidate): Task<void> {
    if (this.quorum.role !== role) return
    const length = this.quorum.voters.size
    if (isMajority(role.granted.size, length)) {
      if (role.kind === 'prospective') yield* this.becomeCandidate(this.quorum.epoch + 1)
      else yield* this.becomeLeader(role)
    } else if (role.kind === 'prospective' && isLost(role, length)) yield* this.afterLostPreVote(role)
  }

  *handleVote(request: RpcRequest<'Vote'>): Task<void> {
    const { body } = request
    // `isVoter` is false for a server without the controller role. No candidate of its own cluster asks it for a vote,
    // so this request must come from another cluster.
    if (!this.quorum.options.isVoter) return request.respond({ errorCode: ErrorCode.INCONSISTENT_CLUSTER_ID })
    const partitionRequest = metadataPartitionOf(this.quorum, request, body)
    if (partitionRequest === undefined) return
    const respond = (errorCode: number, voteGranted: boolean): void =>
      respondToVoter(this.quorum, request, { errorCode, voteGranted })
    const { replicaId, replicaEpoch, lastOffset, lastOffsetEpoch, preVote } = partitionRequest
    // A candidate has no record of the epoch of its election. A pre-vote contains the preceding epoch.
    if (lastOffset < 0 || lastOffsetEpoch < 0 || lastOffsetEpoch > (preVote ? replicaEpoch : replicaEpoch - 1))
      return respond(ErrorCode.INVALID_REQUEST, false)
    const errorCode = errorForVoter(this.quorum, replicaId, replicaEpoch)
    if (errorCode !== ErrorCode.NONE) return respond(errorCode, false)
    // In the candidate's newer epoch this node knows no leader (-1) and has not voted (undefined).
    if (replicaEpoch > this.quorum.epoch) yield* this.quorum.becomeUnattached(replicaEpoch, -1, undefined)
    // The request is addressed to another voter id, or to an earlier disk of this voter. That disk may have voted for
    // another candidate in this epoch, so this server must not vote in its place.
    if (!this.quorum.isForMe(body.voterId, partitionRequest.voterDirectoryId))
      return respond(ErrorCode.INVALID_VOTER_KEY, false)
    const { lastEpoch, endOffset } = this.quorum.log
    const upToDate = lastOffsetEpoch > lastEpoch || (lastOffsetEpoch === lastEpoch && lastOffset >= endOffset)
    const candidate = { id: replicaId, directoryId: partitionRequest.replicaDirectoryId }
    const granted = preVote ? this.grantsPreVote(upToDate) : this.grantsVote(candidate, upToDate)
    if (granted && !preVote && this.quorum.votedFor === undefined) yield* this.voteFor(candidate)
    respond(ErrorCode.NONE, granted)
  }

  /**
   * Stores the vote and restarts the election timeout, which gives the candidate time to win. A prospective node begins
   * its pre-vote anew (QuorumState#unattachedAddVotedState, #prospectiveAddVotedState).
   */
  private *voteFor(candidate: ReplicaKey): Task<void> {
    const { role, epoch, env } = this.quorum
    if (role.kind !== 'unattached') return yield* this.becomeProspective(candidate)
    const deadline = env.now() + this.quorum.timeoutAfterVoteUs()
    yield* this.quorum.enter(epoch, { ...role, votedFor: candidate, deadline })
  }

  /**
   * A leader refuses every pre-vote. So does a follower that has fetched from its leader: that leader works, and an
   * election would only disturb it (KIP-996).
   */
  private grantsPreVote(upToDate: boolean): boolean {
    switch (this.quorum.role.kind) {
      case 'leader':
        return false
      case 'follower':
        return upToDate && !this.quorum.role.hasFetched
      default:
        return upToDate
    }
  }

  /**
   * Grants one vote per epoch, and no first vote when the leader of the epoch is known. A repeated request of the same
   * candidate is granted again without comparing the logs. If the stored vote has no directory id, the node id alone
   * decides.
   */
  private grantsVote(key: ReplicaKey, upToDate: boolean): boolean {
    const { role } = this.quorum
    if (role.kind !== 'unattached' && role.kind !== 'prospective') return false
    if (role.votedFor !== undefined)
      return (
        role.votedFor.id === key.id &&
        (role.votedFor.directoryId === ZERO_UUID || role.votedFor.directoryId === key.directoryId)
      )
    return role.leaderId < 0 && upToDate
  }
}
