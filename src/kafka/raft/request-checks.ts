/** What the handlers of raft requests check first, and what their responses have in common (Kafka: RaftUtil). */
import { CONTROLLER_PORT } from '../../config/cluster.ts'
import { behaviourOf } from '../../config/revision.ts'
import { ErrorCode } from '../protocol/errors.ts'
import type { RpcRequest } from '../rpc/rpc-server.ts'
import { type Quorum, TOPIC_NAME } from './quorum.ts'

interface AboutPartitions<Partition> {
  readonly clusterId: string | null
  readonly topics: readonly { readonly topicName: string; readonly partitions: readonly Partition[] }[]
}

/** A request need not name its cluster. */
export const isOfOtherCluster = (quorum: Quorum, clusterId: string | null): boolean =>
  clusterId !== null && clusterId !== quorum.options.clusterId

/** The only element; undefined if there are more or none. */
export const only = <T>(values: readonly T[] | undefined): T | undefined =>
  values?.length === 1 ? values[0] : undefined

/** Returns the part of a request between voters that is about the metadata log, or rejects the request. */
export function metadataPartitionOf<Partition extends { readonly partitionIndex: number }>(
  quorum: Quorum,
  request: RpcRequest,
  { clusterId, topics }: AboutPartitions<Partition>,
): Partition | undefined {
  const topic = only(topics)
  const partition = only(topic?.partitions)
  if (isOfOtherCluster(quorum, clusterId)) request.respond({ errorCode: ErrorCode.INCONSISTENT_CLUSTER_ID })
  else if (topic?.topicName === TOPIC_NAME && partition?.partitionIndex === 0) return partition
  else request.respond({ errorCode: ErrorCode.INVALID_REQUEST })
  return undefined
}

/** The error for a request of a candidate or a leader (KafkaRaftClient#validateVoterOnlyRequest). */
export function errorForVoter(quorum: Quorum, senderId: number, epoch: number): number {
  if (epoch < quorum.epoch) return ErrorCode.FENCED_LEADER_EPOCH
  return senderId < 0 ? ErrorCode.INVALID_REQUEST : ErrorCode.NONE
}

/** The error for a request that only the leader of `epoch` serves (KafkaRaftClient#validateLeaderOnlyRequest). */
export function errorForLeader(quorum: Quorum, epoch: number): number {
  if (epoch < quorum.epoch) return ErrorCode.FENCED_LEADER_EPOCH
  if (epoch > quorum.epoch) return ErrorCode.UNKNOWN_LEADER_EPOCH
  return quorum.role.kind === 'leader' ? ErrorCode.NONE : ErrorCode.NOT_LEADER_OR_FOLLOWER
}

/** The address of the leader, if it is known. Simulated nodes do not read it, so only exact responses have it. */
export function leaderEndpoints(quorum: Quorum): { nodeId: number; host: string; port: number }[] {
  const nodeId = quorum.leaderId
  const host = behaviourOf(quorum.options.config).hasExactResponses ? quorum.hostOf(nodeId) : undefined
  return host === undefined ? [] : [{ nodeId, host, port: CONTROLLER_PORT }]
}

/** Responds to Vote, BeginQuorumEpoch or EndQuorumEpoch with the leader and the epoch that this node knows. */
export function respondToVoter(
  quorum: Quorum,
  request: RpcRequest,
  result: { readonly errorCode: number; readonly voteGranted?: boolean },
): void {
  const partition = { partitionIndex: 0, leaderId: quorum.leaderId, leaderEpoch: quorum.epoch, ...result }
  request.respond({
    topics: [{ topicName: TOPIC_NAME, partitions: [partition] }],
    nodeEndpoints: leaderEndpoints(quorum),
  })
}
