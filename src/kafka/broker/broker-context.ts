/** The parts of a broker that request handlers use. */
import type { ClusterConfig } from '../../config/cluster.ts'
import { behaviourOf } from '../../config/revision.ts'
import type { TopicConfig } from '../../config/topic.ts'
import type { ControllerChannel } from '../controller/controller-channel.ts'
import type { GroupCoordinator } from '../coordinator/group/group-coordinator.ts'
import type { ShareCoordinator } from '../coordinator/share/share-coordinator.ts'
import type { SharePersister } from '../coordinator/share/share-persister.ts'
import type { TransactionCoordinator } from '../coordinator/transaction/transaction-coordinator.ts'
import type { Env } from '../../simulator/api/env.ts'
import type { MetadataImage, TopicImage } from '../metadata/metadata-image.ts'
import { ZERO_UUID } from '../protocol/uuid.ts'
import type { LogManager } from '../storage/log-manager.ts'
import type { AddPartitionsSender } from './add-partitions-sender.ts'
import type { ClientInstances } from './client-instances.ts'
import type { ClientQuotas } from './client-quotas.ts'
import type { ControlPlane } from './control-plane/control-plane.ts'
import type { TopicCreation } from './topic-creation.ts'
import type { FetchSessionCache } from './fetch-session-cache.ts'
import type { MetadataResponses } from './metadata-responses.ts'
import type { ProducerIds } from './producer-ids.ts'
import type { Purgatory } from './purgatory.ts'
import type { Replicas } from './replication/replicas.ts'
import type { LatestOffsets } from './share/latest-offsets.ts'
import type { SharePartitions } from './share/share-partitions.ts'
import type { ShareSessions } from './share/share-sessions.ts'

export interface BrokerContext {
  readonly env: Env
  readonly brokerId: number
  readonly cluster: ClusterConfig
  /** Changes in place when metadata is published. Handlers must not keep references to its parts across a `yield*`. */
  readonly image: MetadataImage
  readonly metadataResponses: MetadataResponses
  readonly replicas: Replicas
  readonly logs: Pick<LogManager, 'directories' | 'logsIn' | 'futures'>
  readonly delayedProduce: Purgatory
  readonly delayedFetch: Purgatory
  readonly delayedDeleteRecords: Purgatory
  readonly fetchSessions: FetchSessionCache
  readonly producerIds: ProducerIds
  readonly produceQuotas: ClientQuotas
  readonly fetchQuotas: ClientQuotas
  readonly requestQuotas: ClientQuotas
  readonly addPartitions: Pick<AddPartitionsSender, 'addOrVerify'>
  readonly transactions: TransactionCoordinator
  readonly forwarding: Pick<ControllerChannel, 'send'>
  readonly groups: GroupCoordinator
  readonly shareCoordinator: ShareCoordinator
  readonly sharePartitions: SharePartitions
  readonly shareSessions: ShareSessions
  readonly clientInstances: ClientInstances
  readonly sharePersister: SharePersister
  readonly latestOffsets: Pick<LatestOffsets, 'find'>
  readonly topicCreation: TopicCreation
  readonly controlPlane: Pick<
    ControlPlane,
    'controllerIdFor' | 'offlineReplicas' | 'release' | 'replicaTopicId' | 'currentLeader'
  >
  topicConfig(topic: string): TopicConfig
  /** The settings in server.properties. */
  properties(): ReadonlyMap<string, string>
}

/** See `hasExactResponses`. */
export function isExact({ cluster }: Pick<BrokerContext, 'cluster'>): boolean {
  return behaviourOf(cluster).hasExactResponses
}

/** Finds the topic of a request by id (newer versions) or by name. */
export function namedTopic(image: MetadataImage, topicId: string, name: string): TopicImage | undefined {
  return topicId === ZERO_UUID ? image.topicByName(name) : image.topics.get(topicId)
}

export interface CurrentLeader {
  readonly leaderId: number
  readonly leaderEpoch: number
}

/**
 * The leader that a client should use after NOT_LEADER_OR_FOLLOWER or FENCED_LEADER_EPOCH (KIP-951); -1 when unknown.
 */
export function currentLeader(image: MetadataImage, topicId: string, partition: number): CurrentLeader {
  const registration = image.partition(topicId, partition)
  return { leaderId: registration?.leader ?? -1, leaderEpoch: registration?.leaderEpoch ?? -1 }
}

export interface NodeEndpoint {
  readonly nodeId: number
  readonly host: string
  readonly port: number
  readonly rack: string | null
}

/** Endpoints of the leaders in a response (KIP-951). */
export function nodeEndpoints(image: MetadataImage, leaderIds: Iterable<number>): NodeEndpoint[] {
  const endpoints = new Map<number, NodeEndpoint>()
  for (const nodeId of leaderIds) {
    const broker = image.brokers.get(nodeId)
    if (broker !== undefined) endpoints.set(nodeId, { nodeId, host: broker.host, port: broker.port, rack: broker.rack })
  }
  return [...endpoints.values()]
}
