/**
 * FetchSnapshot on the follower's side (KIP-630, KafkaRaftClient#handleFetchSnapshotResponse): downloads a snapshot in
 * chunks to a temporary file. The complete snapshot replaces the log.
 *
 * A download continues only while the follower has the same leader in the same epoch. After a change of leader, after a
 * restart, or when the leader has deleted the snapshot, a new download starts from the first byte.
 */
import { invariant } from '../../base/assert.ts'
import type { Task } from '../../base/task.ts'
import { ApiKey } from '../protocol/api-keys.ts'
import type { Draft } from '../protocol/codec.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type {
  FetchSnapshotRequest,
  FetchSnapshotResponse,
  FetchSnapshotResponsePartitionSnapshot,
} from '../protocol/generated/types.ts'
import type { RpcResult } from '../rpc/rpc-client.ts'
import { type Quorum, TOPIC_NAME } from './quorum.ts'
import type { Follower } from './roles.ts'
import type { SnapshotId } from './snapshot-content.ts'
import { isSameSnapshot, type SnapshotWriter } from './snapshot-store.ts'

export class SnapshotFetching {
  private readonly quorum: Quorum

  constructor(quorum: Quorum) {
    this.quorum = quorum
  }

  /**
   * Starts a download after the leader has responded to a fetch with a snapshot id. Returns false when this snapshot is
   * already on disk; the caller then fetches again later.
   */
  begin(role: Follower, { endOffset, epoch }: SnapshotId): boolean {
    role.fetchingSnapshot?.abandon()
    role.fetchingSnapshot = this.quorum.log.snapshots.create({ endOffset, epoch })
    this.quorum.env.observe({ kind: 'mark', name: 'raft-snapshot-download' })
    return role.fetchingSnapshot !== undefined
  }

  /**
   * Requests the next chunk. `settled` receives false if the request failed and the caller should back off.
   */
  send(role: Follower, writer: SnapshotWriter, host: string, settled: (went: boolean) => void): void {
    const { options, epoch } = this.quorum
    const request: Draft<FetchSnapshotRequest> = {
      clusterId: options.clusterId,
      replicaId: options.nodeId,
      maxBytes: options.config.quorumFetchSnapshotMaxBytes,
      topics: [
        {
          name: TOPIC_NAME,
          partitions: [
            {
              partition: 0,
              currentLeaderEpoch: epoch,
              snapshotId: { ...writer.id },
              position: writer.size,
              replicaDirectoryId: options.directoryId,
            },
          ],
        },
      ],
    }
    const { size } = writer
    this.quorum.ask(host, ApiKey.FetchSnapshot, request, result => this.handle(role, writer, size, result, settled))
  }

  /** Handles the response, then reports its result to `settled`. */
  private *handle(
    role: Follower,
    writer: SnapshotWriter,
    requestedPosition: number,
    result: RpcResult<FetchSnapshotResponse>,
    settled: (went: boolean) => void,
  ): Task<void> {
    settled(yield* this.handleResponse(role, writer, requestedPosition, result))
  }

  /** Returns false if the request failed and the follower should back off. */
  private *handleResponse(
    role: Follower,
    writer: SnapshotWriter,
    requestedPosition: number,
    result: RpcResult<FetchSnapshotResponse>,
  ): Task<boolean> {
    const response = result.ok ? result.body : undefined
    const piece = response?.topics[0]?.partitions[0]
    if (response === undefined || response.errorCode !== ErrorCode.NONE || piece === undefined) return false
    const { leaderId, leaderEpoch } = piece.currentLeader
    if (leaderEpoch >= 0) yield* this.quorum.learn(leaderEpoch, leaderId)
    if (this.quorum.role !== role || role.fetchingSnapshot !== writer) return true
    if (piece.errorCode === ErrorCode.SNAPSHOT_NOT_FOUND || piece.errorCode === ErrorCode.POSITION_OUT_OF_RANGE) {
      writer.abandon()
      role.fetchingSnapshot = undefined
    } else if (piece.errorCode !== ErrorCode.NONE) return false
    else yield* this.append(role, writer, requestedPosition, piece)
    if (this.quorum.role === role) role.deadline = this.quorum.env.now() + this.quorum.fetchTimeoutUs
    return true
  }

  private *append(
    role: Follower,
    writer: SnapshotWriter,
    requestedPosition: number,
    piece: FetchSnapshotResponsePartitionSnapshot,
  ): Task<void> {
    invariant(
      isSameSnapshot(piece.snapshotId, writer.id) &&
        piece.position === requestedPosition &&
        requestedPosition === writer.size,
      'a piece of another snapshot, or of another place in it',
    )
    writer.append(piece.unalignedRecords)
    if (writer.size < piece.size) return
    yield* writer.freeze()
    role.fetchingSnapshot = undefined
    const { log, env, epoch } = this.quorum
    log.loadLatestSnapshot()
    env.observe({ kind: 'raft-high-watermark', offset: log.highWatermark, epoch, asLeader: false })
    // The next fetch offset of a voter counts toward the high watermark, so the log must be durable first.
    if (this.quorum.isVoter) yield* log.flush()
    this.quorum.listeners.tell()
  }
}
