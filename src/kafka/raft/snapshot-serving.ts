/**
 * FetchSnapshot on the leader's side (KIP-630, KafkaRaftClient#handleFetchSnapshotRequest): returns a chunk of a
 * snapshot file from the given position. If the snapshot has been deleted meanwhile, the response is SNAPSHOT_NOT_FOUND
 * and the follower starts over with a fetch.
 *
 * Kafka 4.3.1 cannot serialize a partition without records, and sends UNKNOWN_SERVER_ERROR instead of each error of the
 * partition. The follower then starts over after its fetch timeout. Only exact responses do the same.
 */
import { behaviourOf } from '../../config/revision.ts'
import type { Draft } from '../protocol/codec.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type { FetchSnapshotResponse, FetchSnapshotResponsePartitionSnapshot } from '../protocol/generated/types.ts'
import type { RpcRequest } from '../rpc/rpc-server.ts'
import { type Quorum, TOPIC_NAME } from './quorum.ts'
import { errorForLeader, isOfOtherCluster, leaderEndpoints } from './request-checks.ts'
import { BOOTSTRAP_SNAPSHOT } from './snapshot-content.ts'
import { isSameSnapshot } from './snapshot-store.ts'

export function handleFetchSnapshot(quorum: Quorum, request: RpcRequest<'FetchSnapshot'>): undefined {
  const { body } = request
  if (isOfOtherCluster(quorum, body.clusterId))
    return void request.respond({ errorCode: ErrorCode.INCONSISTENT_CLUSTER_ID })
  const [topic, ...others] = body.topics
  const first = topic?.partitions[0]
  // Kafka refuses several topics only if the first has several partitions, too.
  if (topic === undefined || first === undefined || (others.length > 0 && topic.partitions.length > 1))
    return void request.respond({ errorCode: ErrorCode.INVALID_REQUEST })
  const respondAbout = (name: string, partition: Draft<FetchSnapshotResponsePartitionSnapshot>): void => {
    const response: Draft<FetchSnapshotResponse> = {
      topics: [{ name, partitions: [partition] }],
      nodeEndpoints: leaderEndpoints(quorum),
    }
    const isLost = partition.unalignedRecords === undefined && behaviourOf(quorum.options.config).hasExactResponses
    request.respond(isLost ? { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR } : response)
  }
  const partitionRequest = body.topics
    .flatMap(({ name, partitions }) => (name === TOPIC_NAME ? partitions : []))
    .find(({ partition }) => partition === 0)
  if (partitionRequest === undefined)
    return void respondAbout(topic.name, { index: first.partition, errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION })
  const { role, log, leaderId, epoch: leaderEpoch } = quorum
  const respond = (partition: Draft<FetchSnapshotResponsePartitionSnapshot>): void =>
    respondAbout(TOPIC_NAME, { index: 0, currentLeader: { leaderId, leaderEpoch }, ...partition })
  const errorCode = errorForLeader(quorum, partitionRequest.currentLeaderEpoch)
  if (errorCode !== ErrorCode.NONE || role.kind !== 'leader') return void respond({ errorCode })
  const { snapshotId, position } = partitionRequest
  // The bootstrap snapshot is never served: it contains only the first voters, which are also in the log, because the
  // first leader writes them there.
  const bytes = isSameSnapshot(snapshotId, BOOTSTRAP_SNAPSHOT) ? undefined : log.snapshots.read(snapshotId)
  if (bytes === undefined) return void respond({ errorCode: ErrorCode.SNAPSHOT_NOT_FOUND })
  if (position < 0 || position >= bytes.length) return void respond({ errorCode: ErrorCode.POSITION_OUT_OF_RANGE })
  role.progress.noteFetch(
    { id: body.replicaId, directoryId: partitionRequest.replicaDirectoryId },
    quorum.env.now(),
    quorum.checkQuorumUs,
  )
  quorum.env.observe({ kind: 'mark', name: 'raft-snapshot-served' })
  respond({
    snapshotId: { ...snapshotId },
    size: bytes.length,
    position,
    unalignedRecords: bytes.subarray(
      position,
      position + Math.min(body.maxBytes, quorum.options.config.quorumFetchSnapshotMaxBytes),
    ),
  })
}
