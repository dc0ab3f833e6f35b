/**
 * Start and end of a leader's epoch: the leader sends BeginQuorumEpoch to voters that do not fetch from it, and
 * EndQuorumEpoch when it resigns.
 */
import type { Future, Task } from '../base/task.ts'
import { type Micros, msToUs } from '../base/time.ts'
import { ApiKey } from '../protocol/api-keys.ts'
import type { Draft } from '../protocol/codec.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type {
  BeginQuorumEpochRequest,
  BeginQuorumEpochResponse,
  EndQuorumEpochRequest,
  EndQuorumEpochResponse,
} from '../protocol/generated/types.ts'
import type { RpcRequest } from '../rpc/rpc-server.ts'
import { type Quorum, TOPIC_NAME } from './quorum.ts'
import type { Leader } from './roles.ts'
import type { Voter } from './voter-set.ts'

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
        const partition = result.ok ? (result.body as BeginQuorumEpochResponse).topics[0]?.partitions[0] : undefined
        if (partition === undefined) return undefined
        return this.quorum.learn(partition.leaderEpoch, partition.leaderId)
      })
    }
    return next
  }

  *handleBeginQuorumEpoch(request: RpcRequest): Task<void> {
    const body = request.body as BeginQuorumEpochRequest
    const partitionRequest = body.topics[0]?.partitions[0]
    const errorCode =
      partitionRequest === undefined
        ? ErrorCode.INVALID_REQUEST
        : partitionRequest.leaderEpoch < this.quorum.epoch
          ? ErrorCode.FENCED_LEADER_EPOCH
          : this.quorum.isForMe(body.voterId, partitionRequest.voterDirectoryId)
            ? ErrorCode.NONE
            : ErrorCode.INVALID_VOTER_KEY
    // A request that is meant for an earlier disk of this voter is refused, but it names the leader all the same.
    if (partitionRequest !== undefined && partitionRequest.leaderId !== this.quorum.options.nodeId)
      yield* this.quorum.learn(partitionRequest.leaderEpoch, partitionRequest.leaderId)
    request.respond({
      topics: [
        {
          topicName: TOPIC_NAME,
          partitions: [
            { partitionIndex: 0, errorCode, leaderId: this.quorum.leaderId, leaderEpoch: this.quorum.epoch },
          ],
        },
      ],
    } satisfies Draft<BeginQuorumEpochResponse>)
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
      const partition = (result.body as EndQuorumEpochResponse).topics[0]?.partitions[0]
      return partition === undefined ? undefined : this.quorum.learn(partition.leaderEpoch, partition.leaderId)
    })
  }

  *handleEndQuorumEpoch(request: RpcRequest): Task<void> {
    const partitionRequest = (request.body as EndQuorumEpochRequest).topics[0]?.partitions[0]
    const errorCode =
      partitionRequest === undefined
        ? ErrorCode.INVALID_REQUEST
        : partitionRequest.leaderEpoch < this.quorum.epoch
          ? ErrorCode.FENCED_LEADER_EPOCH
          : ErrorCode.NONE
    if (partitionRequest !== undefined && errorCode === ErrorCode.NONE) {
      yield* this.quorum.learn(partitionRequest.leaderEpoch, partitionRequest.leaderId)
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
    request.respond({
      topics: [
        {
          topicName: TOPIC_NAME,
          partitions: [
            { partitionIndex: 0, errorCode, leaderId: this.quorum.leaderId, leaderEpoch: this.quorum.epoch },
          ],
        },
      ],
    } satisfies Draft<EndQuorumEpochResponse>)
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
