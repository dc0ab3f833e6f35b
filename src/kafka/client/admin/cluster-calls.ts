/**
 * Admin calls about the cluster itself: its metadata quorum, eligible leaders, log directories, configuration
 * resources, and brokers to unregister (KafkaAdminClient#describeMetadataQuorum, #describeTopics, #describeLogDirs,
 * #alterReplicaLogDirs, #listConfigResources, #unregisterBroker). Also AlterConfigs, the predecessor of
 * IncrementalAlterConfigs.
 */
import { partitionName } from '../../../base/names/partition-name.ts'
import { ApiKey } from '../../protocol/api-keys.ts'
import { ErrorCode, isRetriable } from '../../protocol/errors.ts'
import type { AdminCall } from './admin-call.ts'
import { CONTROLLER_MOVED, NO_RETRY, retryOn } from './admin-retries.ts'
import type { ClusterMetadata } from '../cluster-metadata.ts'
import type { PartitionReference } from './partition-calls.ts'

/** ConfigResource.Type.TOPIC */
const TOPIC_RESOURCE = 2
/** Limit of partitions in one response (DescribeTopicsOptions#partitionSizeLimitPerResponse). */
const MAX_PARTITIONS = 2_000

export interface QuorumDescription {
  readonly leaderId: number
  readonly leaderEpoch: number
  readonly highWatermark: number
  readonly voters: readonly { readonly replicaId: number; readonly logEndOffset: number }[]
  readonly observers: readonly { readonly replicaId: number; readonly logEndOffset: number }[]
}

export interface EligibleLeaders {
  readonly partition: number
  readonly leaderId: number
  readonly isr: readonly number[]
  readonly elr: readonly number[]
  readonly lastKnownElr: readonly number[]
}

export interface LogDirDescription {
  readonly logDir: string
  /** KAFKA_STORAGE_ERROR while the directory is offline. */
  readonly errorCode: number
  readonly partitions: readonly StoredPartition[]
}

interface StoredPartition {
  readonly topic: string
  readonly partition: number
  readonly sizeInBytes: number
}

export interface ConfigResource {
  readonly type: number
  readonly name: string
}

export interface TopicConfigs {
  readonly topic: string
  /** The complete new configuration: entries that are left out return to their defaults. */
  readonly configs: Readonly<Record<string, string>>
}

export function describeQuorumCall(
  metadata: ClusterMetadata,
): AdminCall<'DescribeQuorum', 'quorum', QuorumDescription> {
  return {
    apiKey: ApiKey.DescribeQuorum,
    isChange: false,
    retries: isRetriable,
    nameOf: name => name,
    node: () => metadata.leastLoadedNode(),
    request: () => ({ topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }] }),
    overallError: ({ errorCode }) => errorCode,
    *itemResults({ topics }) {
      const partition = topics[0]?.partitions[0]
      if (partition === undefined) return
      const { errorCode, leaderId, leaderEpoch, highWatermark, currentVoters, observers } = partition
      const brief = ({
        replicaId,
        logEndOffset,
      }: {
        replicaId: number
        logEndOffset: number
      }): { replicaId: number; logEndOffset: number } => ({ replicaId, logEndOffset })
      yield {
        name: 'quorum',
        errorCode,
        value: {
          leaderId,
          leaderEpoch,
          highWatermark,
          voters: currentVoters.map(brief),
          observers: observers.map(brief),
        },
      }
    },
  }
}

export function describeTopicPartitionsCall(
  metadata: ClusterMetadata,
): AdminCall<'DescribeTopicPartitions', string, readonly EligibleLeaders[]> {
  return {
    apiKey: ApiKey.DescribeTopicPartitions,
    isChange: false,
    retries: NO_RETRY,
    nameOf: topic => topic,
    node: () => metadata.leastLoadedNode(),
    request: items => ({
      topics: items.map(name => ({ name })),
      responsePartitionLimit: MAX_PARTITIONS,
      cursor: null,
    }),
    *itemResults(response) {
      for (const { name, errorCode, partitions } of response.topics) {
        yield {
          name: name ?? '',
          errorCode,
          value: partitions.map(({ partitionIndex, leaderId, isrNodes, eligibleLeaderReplicas, lastKnownElr }) => ({
            partition: partitionIndex,
            leaderId,
            isr: isrNodes,
            elr: eligibleLeaderReplicas ?? [],
            lastKnownElr: lastKnownElr ?? [],
          })),
        }
      }
    },
  }
}

/** Each item is a broker id. */
export function describeLogDirsCall(
  metadata: ClusterMetadata,
): AdminCall<'DescribeLogDirs', number, readonly LogDirDescription[]> {
  return {
    apiKey: ApiKey.DescribeLogDirs,
    isChange: false,
    retries: NO_RETRY,
    // Every broker gets its own request, so a request has exactly one item.
    nameOf: brokerId => String(brokerId),
    node: brokerId => metadata.node(brokerId),
    request: () => ({ topics: null }),
    overallError: ({ errorCode }) => errorCode,
    *itemResults({ results }, [brokerId]) {
      const value = results.map(({ logDir, errorCode, topics }) => ({
        logDir,
        errorCode,
        partitions: topics.flatMap(({ name, partitions }) =>
          partitions.map(({ partitionIndex, partitionSize }) => ({
            topic: name,
            partition: partitionIndex,
            sizeInBytes: partitionSize,
          })),
        ),
      }))
      yield { name: String(brokerId), errorCode: 0, value }
    },
  }
}

/** Moves a broker's replica to another log directory of that broker; `logDir` is a path from DescribeLogDirs. */
export interface ReplicaMove extends PartitionReference {
  readonly brokerId: number
  readonly logDir: string
}

export function alterReplicaLogDirsCall(
  metadata: ClusterMetadata,
): AdminCall<'AlterReplicaLogDirs', ReplicaMove, null> {
  return {
    apiKey: ApiKey.AlterReplicaLogDirs,
    isChange: true,
    retries: NO_RETRY,
    nameOf: moveName,
    node: ({ brokerId }) => metadata.node(brokerId),
    request: items => ({
      dirs: items.map(({ logDir, topic, partition }) => ({
        path: logDir,
        topics: [{ name: topic, partitions: [partition] }],
      })),
    }),
    *itemResults({ results }, [first]) {
      // All items of one request belong to one broker, but the response does not name it.
      const { brokerId } = first!
      for (const { topicName: topic, partitions } of results) {
        for (const { partitionIndex: partition, errorCode } of partitions)
          yield { name: moveName({ brokerId, topic, partition }), errorCode, value: null }
      }
    },
  }
}

function moveName({ brokerId, topic, partition }: Omit<ReplicaMove, 'logDir'>): string {
  return `${brokerId} ${partitionName(topic, partition)}`
}

export function listConfigResourcesCall(
  metadata: ClusterMetadata,
): AdminCall<'ListConfigResources', 'resources', readonly ConfigResource[]> {
  return {
    apiKey: ApiKey.ListConfigResources,
    isChange: false,
    retries: NO_RETRY,
    nameOf: name => name,
    node: () => metadata.leastLoadedNode(),
    request: () => ({ resourceTypes: [] }),
    *itemResults({ errorCode, configResources }) {
      yield {
        name: 'resources',
        errorCode,
        value: configResources.map(({ resourceType, resourceName }) => ({ type: resourceType, name: resourceName })),
      }
    },
  }
}

export function unregisterBrokerCall(metadata: ClusterMetadata): AdminCall<'UnregisterBroker', number, null> {
  return {
    apiKey: ApiKey.UnregisterBroker,
    isChange: true,
    retries: retryOn(ErrorCode.REQUEST_TIMED_OUT),
    nameOf: brokerId => String(brokerId),
    node: () => metadata.leastLoadedNode(),
    request: ([brokerId]) => ({ brokerId: brokerId! }),
    *itemResults({ errorCode }, [brokerId]) {
      yield { name: String(brokerId), errorCode, value: null }
    },
  }
}

export function alterConfigsCall(metadata: ClusterMetadata): AdminCall<'AlterConfigs', TopicConfigs, null> {
  return {
    apiKey: ApiKey.AlterConfigs,
    isChange: true,
    retries: CONTROLLER_MOVED,
    nameOf: ({ topic }) => topic,
    node: () => metadata.leastLoadedNode(),
    request: items => ({
      validateOnly: false,
      resources: items.map(({ topic, configs }) => ({
        resourceType: TOPIC_RESOURCE,
        resourceName: topic,
        configs: Object.entries(configs).map(([name, value]) => ({ name, value })),
      })),
    }),
    *itemResults({ responses }) {
      for (const { resourceName, errorCode } of responses) yield { name: resourceName, errorCode, value: null }
    },
  }
}
