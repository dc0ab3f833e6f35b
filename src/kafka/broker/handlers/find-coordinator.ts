/**
 * FindCoordinator (KafkaApis#getCoordinator): the leader of the partition that stores the state of a group,
 * transactional id or share-partition, according to this broker's metadata. While the internal topic for that state is
 * missing, a request starts its creation and gets a retriable error.
 */
import { partitionForId } from '../../../base/java-hash.ts'
import type { ServerConfig } from '../../../config/cluster.ts'
import { shareSettings } from '../../../config/share.ts'
import { GROUP_TOPIC, SHARE_GROUP_TOPIC, TRANSACTION_TOPIC } from '../../coordinator/internal-topics.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import { type BrokerContext, isExact } from '../broker-context.ts'

const BATCHED_VERSION = 4
/** Internal topic by key type (FindCoordinatorRequest.CoordinatorType): group, transaction, share. */
const TOPIC_OF_KEY_TYPE: readonly string[] = [GROUP_TOPIC, TRANSACTION_TOPIC, SHARE_GROUP_TOPIC]

const SHARE = 2
/** The first version for share-partitions (KIP-932). */
const SHARE_VERSION = 6
/** `groupId:topicId:partition` */
const SHARE_PARTITION_KEY = /^.+:[\w-]{22}:\d+$/

/** Versions 1 to 3 always have a message. */
const MESSAGES: ReadonlyMap<number, string> = new Map([
  [ErrorCode.NONE, 'NONE'],
  [ErrorCode.COORDINATOR_NOT_AVAILABLE, 'The coordinator is not available.'],
  [ErrorCode.INVALID_REQUEST, 'The broker has no coordinator of this type for this version of the request.'],
])

interface Found {
  readonly errorCode: number
  readonly nodeId: number
  readonly host: string
  readonly port: number
}

export function handleFindCoordinator(context: BrokerContext, request: RpcRequest<'FindCoordinator'>): void {
  const { key, keyType, coordinatorKeys } = request.body
  const topic = TOPIC_OF_KEY_TYPE[keyType]
  const find = (id: string): Found => {
    if (topic === undefined) return nowhere(ErrorCode.INVALID_REQUEST)
    const errorCode = keyType === SHARE ? problemOfShareKey(context, request.apiVersion, id) : ErrorCode.NONE
    return errorCode === ErrorCode.NONE ? findLeader(context, topic, id) : nowhere(errorCode)
  }
  if (request.apiVersion >= BATCHED_VERSION) {
    request.respond({ coordinators: coordinatorKeys.map(id => ({ key: id, ...find(id) })) })
    return
  }
  const found = find(key)
  request.respond(isExact(context) ? { ...found, errorMessage: MESSAGES.get(found.errorCode) ?? null } : found)
}

function problemOfShareKey({ controlPlane }: BrokerContext, apiVersion: number, key: string): number {
  if (apiVersion < SHARE_VERSION) return ErrorCode.INVALID_REQUEST
  // Unreached: only Kafka 3.9, in ZooKeeper mode, lacks it.
  if (!controlPlane.release.hasShareCoordinator) return ErrorCode.COORDINATOR_NOT_AVAILABLE
  return SHARE_PARTITION_KEY.test(key) ? ErrorCode.NONE : ErrorCode.INVALID_REQUEST
}

function nowhere(errorCode: number): Found {
  return { errorCode, nodeId: -1, host: '', port: -1 }
}

function findLeader(context: BrokerContext, topicName: string, id: string): Found {
  const {
    image,
    cluster: { server },
  } = context
  const topic = image.topicByName(topicName)
  if (topic === undefined) {
    context.topicCreation.create(topicName)
    return nowhere(ErrorCode.COORDINATOR_NOT_AVAILABLE)
  }
  const leader = topic.partitions.get(partitionForId(id, partitionCount(topicName, server)))?.leader ?? -1
  const broker = image.brokers.get(leader)
  if (broker === undefined || broker.fenced) return nowhere(ErrorCode.COORDINATOR_NOT_AVAILABLE)
  return { errorCode: ErrorCode.NONE, nodeId: leader, host: broker.host, port: broker.port }
}

function partitionCount(topic: string, server: ServerConfig): number {
  if (topic === GROUP_TOPIC) return server.offsetsTopicNumPartitions
  return topic === TRANSACTION_TOPIC
    ? server.transactionStateLogNumPartitions
    : shareSettings(server).shareCoordinatorStateTopicNumPartitions
}
