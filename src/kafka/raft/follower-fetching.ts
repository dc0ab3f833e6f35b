/**
 * Replication on the follower's side: fetches the log or a snapshot from the leader, one request at a time to each
 * node. Without a known leader it fetches from any voter.
 *
 * Unlike Kafka, a fetch that finds no leader is repeated only after the retry backoff. KafkaRaftClient treats such a
 * response as a success and fetches again at once; in a trial, half of all messages would be such fetches.
 */
import { unit } from '../../base/random.ts'
import type { Task } from '../../base/task.ts'
import { type Micros, msToUs } from '../../base/time.ts'
import { limit } from '../../simulator/api/limit.ts'
import { ApiKey } from '../protocol/api-keys.ts'
import type { Draft } from '../protocol/codec.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type { FetchRequest, FetchResponse, UpdateRaftVoterResponse } from '../protocol/generated/types.ts'
import { METADATA_TOPIC_ID } from '../protocol/uuid.ts'
import type { RpcResult } from '../rpc/rpc-client.ts'
import type { Quorum, VoterNode } from './quorum.ts'
import type { RaftRoleState } from './roles.ts'
import { SnapshotFetching } from './snapshot-fetching.ts'
import { VoterUpdate } from './voter-update.ts'

const FETCH_MAX_BYTES = 8_388_608

export class FollowerFetching {
  private readonly quorum: Quorum
  /** Ids of voters with a request in flight. */
  private readonly inFlight = new Set<number>()
  private readonly snapshots: SnapshotFetching
  private readonly update: VoterUpdate
  private nextAt: Micros = 0
  /** Failed requests since the last successful fetch or change of role. The draw of a random voter depends on it. */
  private attempts = 0

  constructor(quorum: Quorum) {
    this.quorum = quorum
    this.snapshots = new SnapshotFetching(quorum)
    this.update = new VoterUpdate(quorum)
  }

  /** After a change of role the next fetch is sent at once. */
  reset(): void {
    this.attempts = 0
    this.nextAt = 0
  }

  /**
   * Sends the fetch if it is due. Returns the time of the next fetch; infinity while a request is in flight, or when
   * there is no other voter to fetch from.
   */
  poll(role: RaftRoleState, now: Micros): Micros {
    if (!this.isReady(role)) return Number.POSITIVE_INFINITY
    if (now < this.nextAt) return this.nextAt
    this.send(role)
    return Number.POSITIVE_INFINITY
  }

  /**
   * A voter waits only for requests to its current leader: a fetch that hangs at a dead leader must not delay the fetch
   * from the next leader (KafkaRaftClient#pollFollowerAsVoter). All other roles have at most one fetch in flight.
   */
  private isReady(role: RaftRoleState): boolean {
    return role.kind === 'follower' && this.quorum.isVoter
      ? !this.inFlight.has(role.leaderId)
      : this.inFlight.size === 0
  }

  private send(role: RaftRoleState): void {
    const leaderId = role.kind === 'follower' ? role.leaderId : -1
    const host = this.quorum.hostOf(leaderId)
    const target = host === undefined ? this.someVoter() : { id: leaderId, host }
    if (target === undefined) return
    this.inFlight.add(target.id)
    if (role.kind === 'follower' && role.fetchingSnapshot !== undefined) {
      this.snapshots.send(role, role.fetchingSnapshot, target.host, succeeded => {
        this.inFlight.delete(target.id)
        if (succeeded) this.attempts = 0
        else this.backOff()
      })
      return
    }
    const update =
      role.kind === 'follower' && target.id === role.leaderId ? this.update.due(role, this.quorum.env.now()) : undefined
    if (update !== undefined) {
      this.quorum.ask(target.host, ApiKey.UpdateRaftVoter, update, result => {
        this.inFlight.delete(target.id)
        return this.handleUpdated(result)
      })
      return
    }
    const { config } = this.quorum.options
    const request: Draft<FetchRequest> = {
      clusterId: this.quorum.options.clusterId,
      replicaState: { replicaId: this.quorum.options.nodeId, replicaEpoch: -1 },
      maxWaitMs: config.quorumFetchMaxWaitMs,
      minBytes: 0,
      maxBytes: limit(this.quorum.env, FETCH_MAX_BYTES, 200),
      isolationLevel: 0,
      sessionId: 0,
      sessionEpoch: -1,
      topics: [
        {
          topicId: METADATA_TOPIC_ID,
          partitions: [
            {
              partition: 0,
              currentLeaderEpoch: this.quorum.epoch,
              fetchOffset: this.quorum.log.endOffset,
              lastFetchedEpoch: this.quorum.log.lastEpoch,
              logStartOffset: -1,
              partitionMaxBytes: limit(this.quorum.env, FETCH_MAX_BYTES, 200),
              replicaDirectoryId: this.quorum.options.directoryId,
              highWatermark: this.quorum.log.highWatermark,
            },
          ],
        },
      ],
    }
    this.quorum.ask(target.host, ApiKey.Fetch, request, result => {
      this.inFlight.delete(target.id)
      return this.handleResponse(role, target.id, result)
    })
  }

  /** A random voter from the log, or from the configuration while this node has no voters in its log. */
  private someVoter(): VoterNode | undefined {
    const others =
      this.quorum.voters.size > 0
        ? this.quorum.otherVoters
        : this.quorum.options.voters.filter(({ id }) => id !== this.quorum.options.nodeId)
    const { length } = others
    return length === 0
      ? undefined
      : others[Math.floor(length * unit(this.quorum.env.draw('bootstrap-voter', this.quorum.epoch, this.attempts)))]
  }

  private backOff(): void {
    this.attempts++
    this.nextAt = this.quorum.env.now() + msToUs(this.quorum.options.config.quorumRetryBackoffMs)
  }

  private *handleUpdated(result: RpcResult<UpdateRaftVoterResponse>): Task<void> {
    if (!result.ok) return this.backOff()
    const {
      errorCode,
      currentLeader: { leaderId, leaderEpoch },
    } = result.body
    if (leaderEpoch >= 0) yield* this.quorum.learn(leaderEpoch, leaderId)
    if (errorCode !== ErrorCode.NONE) this.backOff()
  }

  private *handleResponse(role: RaftRoleState, source: number, result: RpcResult<FetchResponse>): Task<void> {
    const response = result.ok ? result.body : undefined
    const partition = response?.responses[0]?.partitions[0]
    if (response === undefined || response.errorCode !== ErrorCode.NONE || partition === undefined)
      return this.backOff()
    const { leaderId, leaderEpoch } = partition.currentLeader
    if (leaderEpoch >= 0) yield* this.quorum.learn(leaderEpoch, leaderId)
    if (this.quorum.role !== role) return
    // Only the current leader can send records. Any other node just reports the leader, if it knows it. After the
    // backoff, a node that still knows no leader fetches from another random voter.
    if (role.kind !== 'follower' || role.leaderId !== source || partition.errorCode !== ErrorCode.NONE)
      return this.backOff()
    const now = this.quorum.env.now()
    role.hasFetched = true
    role.deadline = now + this.quorum.fetchTimeoutUs
    this.attempts = 0
    if (partition.divergingEpoch.epoch >= 0) {
      this.quorum.log.truncateTo(partition.divergingEpoch)
      return
    }
    if (partition.snapshotId.epoch >= 0 && partition.snapshotId.endOffset >= 0) {
      if (!this.snapshots.begin(role, partition.snapshotId)) this.backOff()
      return
    }
    if (partition.records !== null && partition.records.length > 0) {
      this.quorum.log.appendFetched(partition.records, this.quorum.epoch)
      // The next fetch offset of a voter counts toward the high watermark, so its records must be durable first.
      // An observing controller flushes, too: its last fetch counts as soon as it is added to the voters.
      if (this.quorum.options.isVoter) yield* this.quorum.log.flush()
      if (this.quorum.role !== role) return
    }
    // The last argument is false, because this node is not the leader.
    this.quorum.raiseHighWatermark(Math.min(partition.highWatermark, this.quorum.log.endOffset), false)
  }
}
