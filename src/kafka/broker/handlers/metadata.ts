/**
 * Metadata and DescribeCluster, from this broker's image, which may be outdated (KafkaApis, MetadataCache).
 * Metadata creates missing topics if the settings allow it.
 */
import type { Future } from '../../../base/task.ts'
import { topicNameProblem } from '../../../config/topic.ts'
import { isInternalTopic } from '../../coordinator/internal-topics.ts'
import { describeBrokers } from '../../metadata/describe-cluster.ts'
import type { PartitionImage, TopicImage } from '../../metadata/metadata-image.ts'
import type { Draft } from '../../protocol/codec.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type {
  MetadataRequestMetadataRequestTopic,
  MetadataResponseMetadataResponseTopic,
} from '../../protocol/generated/types.ts'
import { ZERO_UUID } from '../../protocol/uuid.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import { CLUSTER_OPERATIONS, NO_AUTHORIZED_OPERATIONS, TOPIC_OPERATIONS } from '../authorized-operations.ts'
import { type BrokerContext, isExact } from '../broker-context.ts'
import type { CreationErrors } from '../topic-creation.ts'

/** The first version in which clients can request topics by id. */
const TOPIC_ID_VERSION = 12

const NO_ERRORS: CreationErrors = new Map()

type RequestedTopics = readonly MetadataRequestMetadataRequestTopic[] | undefined
type DescribedTopic = Draft<MetadataResponseMetadataResponseTopic>

export function handleMetadata(context: BrokerContext, request: RpcRequest<'Metadata'>): void {
  const { body } = request
  if (body.topics?.some(topic => !isValid(topic, request.apiVersion))) {
    const errorCode = ErrorCode.INVALID_REQUEST
    const topics = body.topics.map(({ topicId, name }) => ({ name: name ?? '', topicId, errorCode }))
    request.respond({ topics, errorCode })
    return
  }
  const requested = requestedTopics(context, request)
  const creation = createMissing(context, request, requested)
  if (creation === undefined) respond(context, request, requested, NO_ERRORS)
  else creation.onSettled(() => respond(context, request, requested, creation.result()))
}

function respond(
  context: BrokerContext,
  request: RpcRequest<'Metadata'>,
  requested: RequestedTopics,
  created: CreationErrors,
): void {
  const { body } = request
  const controllerId = context.controlPlane.controllerIdFor(request)
  const names = JSON.stringify(requested?.map(({ topicId, name }) => (topicId === ZERO_UUID ? name : [topicId, name])))
  const operations = body.includeTopicAuthorizedOperations ? TOPIC_OPERATIONS : NO_AUTHORIZED_OPERATIONS
  const clusterAuthorizedOperations = body.includeClusterAuthorizedOperations
    ? CLUSTER_OPERATIONS
    : NO_AUTHORIZED_OPERATIONS
  // Equal requests share a response until this broker's metadata changes.
  request.respond(
    context.metadataResponses.getOrCreate(
      `${controllerId} ${operations} ${clusterAuthorizedOperations} ${created.size === 0 ? '' : [...created]} ${names}`,
      () => ({
        brokers: aliveBrokers(context).map(({ brokerId, host, port, rack }) => ({
          nodeId: brokerId,
          host,
          port,
          rack,
        })),
        clusterId: context.cluster.clusterId,
        controllerId,
        clusterAuthorizedOperations,
        topics: (requested === undefined
          ? [...context.image.topics.values()].map(topic => describeTopic(context, topic))
          : requested.map(topic => describeRequested(context, topic, created))
        ).map(topic =>
          topic.errorCode === ErrorCode.UNKNOWN_TOPIC_ID ? topic : { ...topic, topicAuthorizedOperations: operations },
        ),
      }),
    ),
  )
}

function isValid({ topicId, name }: MetadataRequestMetadataRequestTopic, apiVersion: number): boolean {
  return topicId === ZERO_UUID ? name !== null : apiVersion >= TOPIC_ID_VERSION
}

/** Undefined: all topics. */
function requestedTopics(context: BrokerContext, { apiVersion, body }: RpcRequest<'Metadata'>): RequestedTopics {
  const { topics } = body
  // In version 0 an empty list means all topics, too.
  if (topics === null || (apiVersion === 0 && topics.length === 0)) return undefined
  if (!isExact(context)) return topics
  // If a request has any topic id, Kafka ignores its names.
  const ids = new Set(topics.map(({ topicId }) => topicId).filter(topicId => topicId !== ZERO_UUID))
  if (ids.size > 0) return [...ids].map(topicId => ({ topicId, name: null }))
  return [...new Map(topics.map(topic => [topic.name, topic])).values()]
}

/** Creates the requested topics that do not exist. Returns what the response must wait for, if anything. */
function createMissing(
  context: BrokerContext,
  { clientId, body }: RpcRequest<'Metadata'>,
  requested: RequestedTopics,
): Future<CreationErrors> | undefined {
  const { image, cluster, topicCreation } = context
  if (cluster.server.autoCreateTopicsEnable !== true || !body.allowAutoTopicCreation) return undefined
  const missing = (requested ?? []).flatMap(({ topicId, name }) =>
    topicId !== ZERO_UUID || name === null || image.topicIds.has(name) || topicNameProblem(name) !== undefined
      ? []
      : [name],
  )
  return missing.length === 0 ? undefined : topicCreation.createFor(clientId, missing)
}

export function handleDescribeCluster(context: BrokerContext, request: RpcRequest<'DescribeCluster'>): void {
  const { includeClusterAuthorizedOperations } = request.body
  const controllerId = context.controlPlane.controllerIdFor(request)
  const described = describeBrokers(request, context.cluster.clusterId, context.image, controllerId)
  const hasOperations = includeClusterAuthorizedOperations && !('errorCode' in described)
  request.respond(hasOperations ? { ...described, clusterAuthorizedOperations: CLUSTER_OPERATIONS } : described)
}

function aliveBrokers(
  context: BrokerContext,
): { brokerId: number; host: string; port: number; rack: string | null; fenced: boolean }[] {
  return [...context.image.brokers.values()].filter(broker => !broker.fenced)
}

function describeRequested(
  context: BrokerContext,
  requested: MetadataRequestMetadataRequestTopic,
  created: CreationErrors,
): DescribedTopic {
  const { topicId, name } = requested
  const isById = topicId !== ZERO_UUID
  const topic = isById ? context.image.topics.get(topicId) : context.image.topicByName(name ?? '')
  const creationError = isById ? undefined : created.get(name ?? '')
  if (topic !== undefined && creationError === undefined) return describeTopic(context, topic)
  const errorCode = creationError ?? unknownTopicError(context, isById, name ?? '')
  const unknown = { errorCode, name, topicId, partitions: [] }
  return isExact(context)
    ? { ...unknown, name: isById ? null : name, isInternal: !isById && isInternalTopic(name ?? '') }
    : unknown
}

function unknownTopicError(context: BrokerContext, isById: boolean, name: string): number {
  if (isById) return ErrorCode.UNKNOWN_TOPIC_ID
  return isExact(context) && topicNameProblem(name) !== undefined
    ? ErrorCode.INVALID_TOPIC_EXCEPTION
    : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
}

function describeTopic(context: BrokerContext, topic: TopicImage): DescribedTopic {
  return {
    errorCode: ErrorCode.NONE,
    name: topic.name,
    topicId: topic.id,
    isInternal: isInternalTopic(topic.name),
    partitions: [...topic.partitions].map(([partitionIndex, partition]) =>
      describePartition(context, partitionIndex, partition),
    ),
  }
}

function describePartition(context: BrokerContext, partitionIndex: number, partition: PartitionImage): object {
  const { brokers } = context.image
  const hasLeader = brokers.has(partition.leader)
  return {
    errorCode: hasLeader ? ErrorCode.NONE : ErrorCode.LEADER_NOT_AVAILABLE,
    partitionIndex,
    leaderId: hasLeader ? partition.leader : -1,
    leaderEpoch: partition.leaderEpoch,
    replicaNodes: partition.replicas,
    isrNodes: partition.isr,
    offlineReplicas: context.controlPlane.offlineReplicas(partition),
  }
}
