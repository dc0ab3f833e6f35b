/**
 * Start and end of a leader's epoch: the leader sends BeginQuorumEpoch to voters that do not fetch from it, and
 * EndQuorumEpoch when it resigns.
 */
import type { Future, Task } from '../../base/task.ts'
import { type Micros, msToUs } from '../../base/time.ts'
import { ApiKey } from '../protocol/api-keys.ts'
import type { Draft } from '../protocol/codec.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type { BeginQuorumEpochRequest, EndQuorumEpochRequest } from '../protocol/generated/types.ts'
import type { RpcRequest } from '../rpc/rpc-server.ts'
import { type Quorum, TOPIC_NAME } from './quorum.ts'
import { errorForVoter, metadataPartitionOf, respondToVoter } from './request-checks.ts'
import type { Leader } from './roles.ts'
import { LISTENER_NAME, type Voter } from './voter-set.ts'

export class EpochAnnouncements {
  private readonly quorum: Quorum
  /** Set by a graceful shutdown; called for every response or failure of EndQuorumEpoch. */
  private onHandOver: (() => void) | undefined = undefined

  constructor(quorum: Quorum) {
    this.quorum = quorum
  }

  /**
   * Sends BeginQuorumEpoch to each voter that has neither fetched nor been sent this request for half a fetch timeout.
   * Returns the time at which the next request may be due.
   */
  sendBeginQuorumEpochs({ progress }: Leader, now: Micros): Micros {
    const every = Math.floor(this.quorum.fetchTimeoutUs / 2)
    let next = Number.POSITIVE_INFINITY
    for (const { id, host, directoryId } of this.quorum.otherVoters) {
      const voter = progress.voters.get(id)!
      const last = Math.max(voter.lastFetch, voter.lastBegin)
      if (last >= 0 && now - last < every) {
        next = Math.min(next, last + every)
        continue
      }
      voter.lastBegin = now
      next = Math.min(next, now + every)
      const request: Draft<BeginQuorumEpochRequest> = {
        clusterId: this.quorum.options.clusterId,
        voterId: id,
        topics: [
          {
            topicName: TOPIC_NAME,
            partitions: [
              {
                partitionIndex: 0,
                voterDirectoryId: directoryId,
                leaderId: this.quorum.options.nodeId,
                leaderEpoch: this.quorum.epoch,
              },
            ],
          },
        ],
      }
      this.quorum.ask(host, ApiKey.BeginQuorumEpoch, request, result => {
        const partition = result.ok ? result.body.topics[0]?.partitions[0] : undefined
        if (partition === undefined) return undefined
        return this.quorum.learn(partition.leaderEpoch, partition.leaderId)
      })
    }
    return next
  }

  *handleBeginQuorumEpoch(request: RpcRequest<'BeginQuorumEpoch'>): Task<void> {
    const { body } = request
    const partitionRequest = metadataPartitionOf(this.quorum, request, body)
    if (partitionRequest === undefined) return
    // A request that is meant for an earlier disk of this voter is refused, but it names the leader all the same.
    let errorCode = errorForVoter(this.quorum, partitionRequest.leaderId, partitionRequest.leaderEpoch)
    if (errorCode === ErrorCode.NONE) {
      if (partitionRequest.leaderId !== this.quorum.options.nodeId) yield* this.learn(partitionRequest, body)
      if (!this.quorum.isForMe(body.voterId, partitionRequest.voterDirectoryId)) errorCode = ErrorCode.INVALID_VOTER_KEY
    }
    respondToVoter(this.quorum, request, { errorCode })
  }

  /** The address in the request counts for a leader that this node does not know as a voter. */
  private learn(
    { leaderId, leaderEpoch }: { readonly leaderId: number; readonly leaderEpoch: number },
    { leaderEndpoints }: BeginQuorumEpochRequest | EndQuorumEpochRequest,
  ): Task<void> {
    const endpoint = leaderEndpoints.find(({ name }) => name === LISTENER_NAME)
    if (endpoint !== undefined) this.quorum.announcedHosts.set(leaderId, endpoint.host)
    return this.quorum.learn(leaderEpoch, leaderId)
  }

  /**
   * Resigns, and sends EndQuorumEpoch to every other voter. A failed request is repeated as long as this node stays
   * resigned. Also called after a restart, before this node has a role, if the stored state names it as leader.
   */
  *becomeResigned(): Task<void> {
    const successors =
      this.quorum.role !== undefined && this.quorum.role.kind === 'leader'
        ? this.quorum.role.progress.successors()
        : this.quorum.otherVoters.map(({ id }) => id)
    yield* this.quorum.enter(this.quorum.epoch, {
      kind: 'resigned',
      successors,
      deadline: this.quorum.env.now() + this.quorum.electionTimeoutUs(),
    })
    const resigned = this.quorum.role
    for (const voter of this.quorum.otherVoters)
      this.sendEndQuorumEpoch(voter, () => this.quorum.role === resigned, successors)
  }

  private sendEndQuorumEpoch(voter: Voter, wanted: () => boolean, successors: readonly number[]): void {
    const request: Draft<EndQuorumEpochRequest> = {
      clusterId: this.quorum.options.clusterId,
      topics: [
        {
          topicName: TOPIC_NAME,
          partitions: [
            {
              partitionIndex: 0,
              leaderId: this.quorum.options.nodeId,
              leaderEpoch: this.quorum.epoch,
              preferredSuccessors: [...successors],
              preferredCandidates: successors.map(candidateId => ({ candidateId })),
            },
          ],
        },
      ],
    }
    this.quorum.ask(voter.host, ApiKey.EndQuorumEpoch, request, result => {
      this.onHandOver?.()
      if (!result.ok) {
        this.quorum.later(() => {
          if (wanted()) this.sendEndQuorumEpoch(voter, wanted, successors)
        })
        return undefined
      }
      const partition = result.body.topics[0]?.partitions[0]
      return partition === undefined ? undefined : this.quorum.learn(partition.leaderEpoch, partition.leaderId)
    })
  }

  *handleEndQuorumEpoch(request: RpcRequest<'EndQuorumEpoch'>): Task<void> {
    const { body } = request
    const partitionRequest = metadataPartitionOf(this.quorum, request, body)
    if (partitionRequest === undefined) return
    const errorCode = errorForVoter(this.quorum, partitionRequest.leaderId, partitionRequest.leaderEpoch)
    if (errorCode === ErrorCode.NONE) {
      yield* this.learn(partitionRequest, body)
      const { role } = this.quorum
      if (role.kind === 'follower' && role.leaderId === partitionRequest.leaderId && this.quorum.isVoter) {
        const candidates =
          partitionRequest.preferredCandidates.length > 0
            ? partitionRequest.preferredCandidates.map(({ candidateId }) => candidateId)
            : partitionRequest.preferredSuccessors
        role.deadline =
          this.quorum.env.now() +
          this.successionBackoff(candidates.indexOf(this.quorum.options.nodeId), candidates.length)
      }
    }
    respondToVoter(this.quorum, request, { errorCode })
  }

  /**
   * The first preferred successor starts its election at once. From the second on, each waits twice as long as the one
   * before, and a voter that is not in the list (position -1) waits longest
   * (KafkaRaftClient#strictExponentialElectionBackoffMs).
   */
  private successionBackoff(position: number, count: number): Micros {
    if (position === 0 || count === 0) return 0
    const mostMs = this.quorum.options.config.quorumElectionBackoffMaxMs
    return msToUs(position < 0 ? mostMs : (mostMs >> (count - 1)) << (position - 1))
  }

  /**
   * Graceful shutdown: a leader resigns. `done` completes when the process may stop; at once if this node does not lead
   * or is the only voter.
   */
  *handOver(done: Future<void>): Task<void> {
    if (this.quorum.role.kind !== 'leader' || this.quorum.otherVoters.length === 0) {
      done.complete()
      return
    }
    yield* this.becomeResigned()
    // The shutdown completes after half of the responses or failures, and at the latest after the request timeout: the
    // other voters may all be down.
    this.quorum.env.timer(msToUs(this.quorum.options.config.quorumRequestTimeoutMs), () => done.complete())
    let left = Math.ceil(this.quorum.otherVoters.length / 2)
    this.onHandOver = () => {
      if (--left === 0) done.complete()
    }
  }
}
