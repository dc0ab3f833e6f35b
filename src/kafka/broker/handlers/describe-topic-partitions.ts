/**
 * DescribeTopicPartitions (KIP-966; Kafka: DescribeTopicPartitionsRequestHandler): topics sorted by name, including the
 * eligible leader replicas, which Metadata does not contain. Returns at most the requested number of partitions, and
 * never more than 2,000. If partitions remain, `nextCursor` is the first of them, from which the next request
 * continues.
 */
import { topicNameProblem } from '../../../config/topic.ts'
import { isInternalTopic } from '../../coordinator/internal-topics.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse } from '../../protocol/generated/types.ts'
import { ZERO_UUID } from '../../protocol/uuid.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import { NO_AUTHORIZED_OPERATIONS, TOPIC_OPERATIONS } from '../authorized-operations.ts'
import { type BrokerContext, isExact } from '../broker-context.ts'

/** max.request.partition.size.limit */
const MAX_PARTITIONS = 2_000

type Request = RpcRequest<'DescribeTopicPartitions'>

export function handleDescribeTopicPartitions(context: BrokerContext, request: Request): void {
  const { image } = context
  const { topics: requested, responsePartitionLimit, cursor } = request.body
  const refuse = (errorCode: number): void =>
    request.respond({ topics: requested.map(({ name }) => ({ name, errorCode })) })
  if (cursor !== null && !isValidCursor(cursor, requested)) return refuse(ErrorCode.INVALID_REQUEST)
  // Kafka takes an empty name for the topic of the missing cursor, and fails when it reads that cursor's partition.
  if (cursor === null && requested.some(({ name }) => name === '')) return refuse(ErrorCode.UNKNOWN_SERVER_ERROR)
  const names = (requested.length === 0 ? [...image.topicIds.keys()] : [...new Set(requested.map(({ name }) => name))])
    .filter(name => cursor === null || name >= cursor.topicName)
    .sort()
  const topicAuthorizedOperations = isExact(context) ? TOPIC_OPERATIONS : NO_AUTHORIZED_OPERATIONS
  let remaining = Math.max(1, Math.min(MAX_PARTITIONS, responsePartitionLimit))
  const topics: DescribeTopicPartitionsResponse['topics'] = []
  let nextCursor: DescribeTopicPartitionsResponse['nextCursor'] = null
  for (const name of names) {
    const topic = image.topicByName(name)
    // Kafka's cursor can point to a topic that does not exist.
    if (remaining === 0 && (topic !== undefined || isExact(context))) {
      nextCursor = { topicName: name, partitionIndex: 0 }
      break
    }
    if (topic === undefined) {
      topics.push({
        errorCode:
          topicNameProblem(name) === undefined
            ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
            : ErrorCode.INVALID_TOPIC_EXCEPTION,
        name,
        topicId: ZERO_UUID,
        isInternal: isInternalTopic(name),
        partitions: [],
        topicAuthorizedOperations,
      })
      continue
    }
    const first = cursor?.topicName === name ? cursor.partitionIndex : 0
    const indexes = [...topic.partitions.keys()].filter(index => index >= first).sort((a, b) => a - b)
    const described = indexes.slice(0, remaining)
    remaining -= described.length
    topics.push({
      errorCode: ErrorCode.NONE,
      name,
      topicId: topic.id,
      isInternal: isInternalTopic(name),
      topicAuthorizedOperations,
      partitions: described.map(partitionIndex => {
        const partition = topic.partitions.get(partitionIndex)!
        const hasLeader = image.brokers.has(partition.leader)
        return {
          errorCode: hasLeader ? ErrorCode.NONE : ErrorCode.LEADER_NOT_AVAILABLE,
          partitionIndex,
          leaderId: hasLeader ? partition.leader : -1,
          leaderEpoch: partition.leaderEpoch,
          replicaNodes: [...partition.replicas],
          isrNodes: [...partition.isr],
          eligibleLeaderReplicas: [...partition.elr],
          lastKnownElr: [...partition.lastKnownElr],
          offlineReplicas: partition.replicas.filter(id => image.brokers.get(id)?.fenced !== false),
        }
      }),
    })
    if (described.length < indexes.length) {
      nextCursor = { topicName: name, partitionIndex: indexes[described.length]! }
      break
    }
  }
  request.respond({ topics, nextCursor })
}

function isValidCursor(
  { topicName, partitionIndex }: NonNullable<DescribeTopicPartitionsRequest['cursor']>,
  requested: DescribeTopicPartitionsRequest['topics'],
): boolean {
  return partitionIndex >= 0 && (requested.length === 0 || requested.some(({ name }) => name === topicName))
}
