/**
 * Replication on the leader's side: serves Fetch, advances the high watermark from the followers' fetch offsets, and
 * parks fetches until there is new data or a new high watermark, or their wait time is over.
 */
import type { Task } from '../../base/task.ts'
import { type Micros, msToUs } from '../../base/time.ts'
import { behaviourOf } from '../../config/revision.ts'
import type { Draft } from '../protocol/codec.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type { FetchResponse, FetchResponsePartitionData } from '../protocol/generated/types.ts'
import { METADATA_TOPIC_ID } from '../protocol/uuid.ts'
import type { RpcRequest } from '../rpc/rpc-server.ts'
import { describeQuorum } from './describe-quorum.ts'
import type { Quorum } from './quorum.ts'
import { errorForLeader, isOfOtherCluster, leaderEndpoints, only } from './request-checks.ts'

/** Version 16 of Fetch has the field, too, but only brokers fill it. */
const FIRST_WITH_ENDPOINTS = 17

interface ParkedFetch {
  readonly request: RpcRequest<'Fetch'>
  readonly replicaId: number
  readonly fetchOffset: number
  /** The high watermark that the replica knows; -1: none. */
  readonly highWatermark: number
  readonly expiresAt: Micros
}

export class LeaderReplication {
  private readonly quorum: Quorum
  private readonly parked: ParkedFetch[] = []

  constructor(quorum: Quorum) {
    this.quorum = quorum
  }

  /**
   * Completes parked fetches before flushing, in the order of KafkaRaftClient. A quorum with a single voter therefore
   * commits data before it is durable.
   */
  *afterAppend(): Task<void> {
    if (this.quorum.role.kind !== 'leader') return
    // `true`: this node raises the high watermark as leader.
    if (this.quorum.role.progress.updateSelf(this.quorum.log.endOffset))
      this.quorum.raiseHighWatermark(this.quorum.role.progress.highWatermark!, true)
    this.completeParked()
    yield* this.quorum.log.flush()
  }

  handleFetch(request: RpcRequest<'Fetch'>): Task<void> | undefined {
    const { body } = request
    if (isOfOtherCluster(this.quorum, body.clusterId)) {
      request.respond({ errorCode: ErrorCode.INCONSISTENT_CLUSTER_ID })
      return
    }
    const topic = only(body.topics)
    const partitionRequest = only(topic?.partitions)
    if (topic?.topicId !== METADATA_TOPIC_ID || partitionRequest?.partition !== 0) {
      request.respond({ errorCode: ErrorCode.INVALID_REQUEST })
      return
    }
    const { fetchOffset, lastFetchedEpoch, currentLeaderEpoch } = partitionRequest
    const isValid =
      Math.min(body.maxWaitMs, fetchOffset, lastFetchedEpoch) >= 0 && lastFetchedEpoch <= currentLeaderEpoch
    const errorCode = isValid ? errorForLeader(this.quorum, currentLeaderEpoch) : ErrorCode.INVALID_REQUEST
    if (errorCode !== ErrorCode.NONE || this.quorum.role.kind !== 'leader') {
      this.refuseFetch(request, errorCode)
      return errorCode === ErrorCode.UNKNOWN_LEADER_EPOCH ? this.maybeJoinEpoch(currentLeaderEpoch) : undefined
    }
    const replicaId = body.replicaId === -1 ? body.replicaState.replicaId : body.replicaId
    const check = this.quorum.log.checkFetch(fetchOffset, lastFetchedEpoch)
    if (check.kind !== 'valid') {
      this.respondToFetch(
        request,
        check.kind === 'diverging'
          ? { divergingEpoch: { epoch: check.epoch, endOffset: check.endOffset } }
          : { snapshotId: { ...check.id } },
      )
      return
    }
    // Kafka does not expect a fetch under the id of the leader.
    if (replicaId === this.quorum.options.nodeId) return this.refuseFetch(request, ErrorCode.UNKNOWN_SERVER_ERROR)
    const { progress } = this.quorum.role
    if (
      progress.updateReplica(
        { id: replicaId, directoryId: partitionRequest.replicaDirectoryId },
        fetchOffset,
        this.quorum.env.now(),
        this.quorum.checkQuorumUs,
      )
    ) {
      this.quorum.raiseHighWatermark(progress.highWatermark!, true)
      this.completeParked()
    }
    const parked: ParkedFetch = {
      request,
      replicaId,
      fetchOffset,
      highWatermark: partitionRequest.highWatermark,
      expiresAt:
        this.quorum.env.now() + msToUs(Math.min(body.maxWaitMs, this.quorum.options.config.quorumFetchMaxWaitMs)),
    }
    if (!this.tryComplete(parked)) this.parked.push(parked)
  }

  /**
   * Kafka's leader ignores a later epoch in a fetch. With `--fix observer-ahead-of-leader` it joins that epoch, so
   * that the voters elect a leader which the sender can follow.
   */
  private maybeJoinEpoch(epoch: number): Task<void> | undefined {
    const { quorum } = this
    if (quorum.role.kind !== 'leader' || !quorum.env.fixes.has('observer-ahead-of-leader')) return undefined
    return quorum.becomeUnattached(epoch, -1, undefined)
  }

  /**
   * Responds if there is data beyond the fetch offset, or a high watermark that the replica does not know yet
   * (KIP-1166).
   */
  private tryComplete(parked: ParkedFetch): boolean {
    if (parked.fetchOffset >= this.quorum.log.endOffset && parked.highWatermark >= this.publishedHighWatermark)
      return false
    // While the fetch was parked, the log start may have moved beyond its offset. An empty response makes the follower
    // fetch again, and that fetch returns the snapshot id.
    if (parked.fetchOffset < this.quorum.log.startOffset) this.respondToFetch(parked.request, {})
    else
      this.respondToFetch(parked.request, {
        // A limit of 1 byte gives a single batch, because `read` returns at least one.
        records: this.quorum.log.read(parked.fetchOffset, this.isShort(parked) ? 1 : parked.request.body.maxBytes),
      })
    return true
  }

  /**
   * Some plans force rare choices (buggify.ts). With `short-fetch`, a response may end after one batch. The follower
   * may then have records of an older epoch but none of the current leader, which is rare otherwise.
   */
  private isShort({ replicaId, fetchOffset }: ParkedFetch): boolean {
    const { env } = this.quorum
    return env.buggify.has('short-fetch') && env.draw('short-fetch', replicaId, fetchOffset) % 2 === 0
  }

  private get publishedHighWatermark(): number {
    return this.quorum.role.kind === 'leader' ? (this.quorum.role.progress.highWatermark ?? -1) : -1
  }

  private completeParked(): void {
    const waiting = this.parked.splice(0)
    for (const parked of waiting) if (!this.tryComplete(parked)) this.parked.push(parked)
  }

  failParked(): void {
    for (const { request } of this.parked.splice(0)) this.refuseFetch(request, ErrorCode.NOT_LEADER_OR_FOLLOWER)
  }

  /**
   * Sends an empty response to each parked fetch whose wait time is over. Returns the time when the next fetch expires.
   */
  expireParked(now: Micros): Micros {
    let next = Number.POSITIVE_INFINITY
    const waiting = this.parked.splice(0)
    for (const parked of waiting) {
      if (parked.expiresAt <= now) this.respondToFetch(parked.request, {})
      else {
        next = Math.min(next, parked.expiresAt)
        this.parked.push(parked)
      }
    }
    return next
  }

  private refuseFetch(request: RpcRequest<'Fetch'>, errorCode: number): undefined {
    const isExact = behaviourOf(this.quorum.options.config).hasExactResponses
    this.respondToFetch(request, { errorCode, ...(isExact && { highWatermark: -1 }) })
  }

  private respondToFetch(request: RpcRequest<'Fetch'>, partition: Draft<FetchResponsePartitionData>): void {
    request.respond({
      responses: [
        {
          topicId: METADATA_TOPIC_ID,
          partitions: [
            {
              partitionIndex: 0,
              highWatermark: this.publishedHighWatermark,
              logStartOffset: this.quorum.log.startOffset,
              records: new Uint8Array(0),
              currentLeader: { leaderId: this.quorum.leaderId, leaderEpoch: this.quorum.epoch },
              ...partition,
            },
          ],
        },
      ],
      nodeEndpoints: request.apiVersion >= FIRST_WITH_ENDPOINTS ? leaderEndpoints(this.quorum) : [],
    } satisfies Draft<FetchResponse>)
  }

  handleDescribeQuorum(request: RpcRequest<'DescribeQuorum'>): undefined {
    const { body } = request
    request.respond(describeQuorum(this.quorum, body, this.publishedHighWatermark))
  }
}
