/**
 * Admin calls that create, delete, configure and describe topics, list their offsets, and describe the cluster
 * (KafkaAdminClient#createTopics, #deleteTopics, #describeConfigs, #incrementalAlterConfigs, #listOffsets,
 * #describeTopics, #describeCluster).
 */
import { partitionName } from '../../../base/names/partition-name.ts'
import { ApiKey } from '../../protocol/api-keys.ts'
import { ErrorCode, isRetriable } from '../../protocol/errors.ts'
import type { MetadataResponse } from '../../protocol/generated/types.ts'
import { ZERO_UUID } from '../../protocol/uuid.ts'
import type { AdminCall } from './admin-call.ts'
import { CONTROLLER_MOVED, NO_RETRY } from './admin-retries.ts'
import type { BrokerNode, ClusterMetadata } from '../cluster-metadata.ts'

export interface NewTopic {
  readonly name: string
  /** -1: the broker's default; ignored with `replicaAssignments`. */
  readonly numPartitions: number
  readonly replicationFactor: number
  /** Broker ids by partition. */
  readonly replicaAssignments?: readonly (readonly number[])[]
  readonly configs?: Readonly<Record<string, string>>
}

export interface CreatedTopic {
  readonly topicId: string
  readonly numPartitions: number
  readonly replicationFactor: number
}

export interface TopicConfigChange {
  readonly topic: string
  /** null deletes the entry, so that the default applies again. */
  readonly entries: readonly { readonly name: string; readonly value: string | null }[]
}

export interface OffsetSpec {
  readonly topic: string
  readonly partition: number
  /** A number is a timestamp in ms: the first offset at or after it. */
  readonly which: 'latest' | 'earliest' | 'max-timestamp' | number
}

/** `offset` is -1 when no record matches. */
export interface ListedOffset {
  readonly offset: number
  readonly timestamp: number
  readonly leaderEpoch: number
}

interface PartitionDescription {
  readonly partition: number
  /** -1: none. */
  readonly leaderId: number
  readonly leaderEpoch: number
  readonly replicas: readonly number[]
  readonly isr: readonly number[]
  readonly offlineReplicas: readonly number[]
}

export interface TopicDescription {
  readonly name: string
  readonly topicId: string
  readonly partitions: readonly PartitionDescription[]
}

export interface ClusterDescription {
  readonly brokers: readonly BrokerNode[]
  readonly controllerId: number
  readonly topics: readonly TopicDescription[]
}

const TOPIC_RESOURCE = 2
export const GROUP_RESOURCE = 32
const SET = 0
const DELETE = 1
const TIMESTAMPS = { latest: -1, earliest: -2, 'max-timestamp': -3 } as const

export function createTopicsCall(metadata: ClusterMetadata): AdminCall<'CreateTopics', NewTopic, CreatedTopic> {
  return {
    apiKey: ApiKey.CreateTopics,
    isChange: true,
    retries: CONTROLLER_MOVED,
    nameOf: topic => topic.name,
    node: () => metadata.node(metadata.controllerId),
    request: (items, timeoutMs) => ({
      timeoutMs,
      topics: items.map(({ name, numPartitions, replicationFactor, replicaAssignments, configs }) => ({
        name,
        numPartitions: replicaAssignments === undefined ? numPartitions : -1,
        replicationFactor: replicaAssignments === undefined ? replicationFactor : -1,
        assignments: (replicaAssignments ?? []).map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds })),
        configs: Object.entries(configs ?? {}).map(([configName, value]) => ({ name: configName, value })),
      })),
    }),
    *itemResults(response) {
      for (const { name, errorCode, topicId, numPartitions, replicationFactor } of response.topics) {
        yield { name, errorCode, value: { topicId, numPartitions, replicationFactor } }
      }
    },
  }
}

export function deleteTopicsCall(metadata: ClusterMetadata): AdminCall<'DeleteTopics', string, null> {
  return {
    apiKey: ApiKey.DeleteTopics,
    isChange: true,
    retries: CONTROLLER_MOVED,
    nameOf: name => name,
    node: () => metadata.node(metadata.controllerId),
    // Versions before 6 read `topicNames`, later versions `topics`.
    request: (items, timeoutMs) => ({
      timeoutMs,
      topicNames: items,
      topics: items.map(name => ({ name, topicId: ZERO_UUID })),
    }),
    *itemResults(response) {
      for (const { name, errorCode } of response.responses) yield { name: name ?? '', errorCode, value: null }
    },
  }
}

/** By id, so that a late duplicate of the request cannot delete a newer topic with the same name. */
export function deleteTopicsByIdCall(metadata: ClusterMetadata): AdminCall<'DeleteTopics', string, null> {
  return {
    apiKey: ApiKey.DeleteTopics,
    isChange: true,
    retries: CONTROLLER_MOVED,
    nameOf: topicId => topicId,
    node: () => metadata.node(metadata.controllerId),
    request: (items, timeoutMs) => ({ timeoutMs, topics: items.map(topicId => ({ name: null, topicId })) }),
    *itemResults(response) {
      for (const { topicId, errorCode } of response.responses) yield { name: topicId, errorCode, value: null }
    },
  }
}

export interface TopicConfigEntry {
  readonly value: string | null
  /**
   * Set for the topic itself. Otherwise the value comes from the broker that responded, and may differ on other
   * brokers.
   */
  readonly isOwn: boolean
}

const DYNAMIC_TOPIC_CONFIG = 1

export function describeConfigsCall(
  metadata: ClusterMetadata,
): AdminCall<'DescribeConfigs', string, ReadonlyMap<string, TopicConfigEntry>> {
  return {
    apiKey: ApiKey.DescribeConfigs,
    isChange: false,
    retries: NO_RETRY,
    nameOf: topic => topic,
    node: () => metadata.leastLoadedNode(),
    request: items => ({
      resources: items.map(resourceName => ({ resourceType: TOPIC_RESOURCE, resourceName, configurationKeys: null })),
    }),
    *itemResults(response) {
      for (const { resourceName, errorCode, configs } of response.results) {
        yield {
          name: resourceName,
          errorCode,
          value: new Map(
            configs.map(({ name, value, configSource }) => [
              name,
              { value, isOwn: configSource === DYNAMIC_TOPIC_CONFIG },
            ]),
          ),
        }
      }
    },
  }
}

/** With another `resourceType`, the `topic` of a change is the name of that resource. */
export function incrementalAlterConfigsCall(
  metadata: ClusterMetadata,
  resourceType = TOPIC_RESOURCE,
): AdminCall<'IncrementalAlterConfigs', TopicConfigChange, null> {
  return {
    apiKey: ApiKey.IncrementalAlterConfigs,
    isChange: true,
    retries: CONTROLLER_MOVED,
    nameOf: change => change.topic,
    node: () => metadata.leastLoadedNode(),
    request: items => ({
      validateOnly: false,
      resources: items.map(({ topic, entries }) => ({
        resourceType,
        resourceName: topic,
        configs: entries.map(({ name, value }) => ({ name, value, configOperation: value === null ? DELETE : SET })),
      })),
    }),
    *itemResults(response) {
      for (const { resourceName, errorCode } of response.responses) yield { name: resourceName, errorCode, value: null }
    },
  }
}

/**
 * What `listOffsets` does about a topic that the metadata lacks. Kafka's admin client fails, and its consumer waits.
 */
export type UnknownTopics = 'fail' | 'wait'

export function listOffsetsCall(
  metadata: ClusterMetadata,
  isolationLevel: 'read_uncommitted' | 'read_committed',
  unknownTopics: UnknownTopics,
): AdminCall<'ListOffsets', OffsetSpec, ListedOffset> {
  return {
    apiKey: ApiKey.ListOffsets,
    isChange: false,
    retries: isRetriable,
    nameOf: spec => partitionName(spec.topic, spec.partition),
    node: spec => metadata.leader(spec.topic, spec.partition).node,
    lookupError({ topic }) {
      const errorCode = metadata.topicError(topic)
      const isFinal =
        errorCode === ErrorCode.INVALID_TOPIC_EXCEPTION ||
        (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && unknownTopics === 'fail')
      return isFinal ? errorCode : undefined
    },
    request: (items, timeoutMs) => ({
      replicaId: -1,
      isolationLevel: isolationLevel === 'read_committed' ? 1 : 0,
      timeoutMs,
      topics: items.map(({ topic, partition, which }) => ({
        name: topic,
        partitions: [
          {
            partitionIndex: partition,
            currentLeaderEpoch: metadata.leader(topic, partition).epoch,
            timestamp: typeof which === 'number' ? which : TIMESTAMPS[which],
          },
        ],
      })),
    }),
    *itemResults(response) {
      for (const { name, partitions } of response.topics) {
        for (const { partitionIndex, errorCode, offset, timestamp, leaderEpoch } of partitions) {
          yield { name: partitionName(name, partitionIndex), errorCode, value: { offset, timestamp, leaderEpoch } }
        }
      }
    },
  }
}

export function describeTopicsCall(metadata: ClusterMetadata): AdminCall<'Metadata', string, TopicDescription> {
  return {
    apiKey: ApiKey.Metadata,
    isChange: false,
    retries: NO_RETRY,
    nameOf: name => name,
    node: () => metadata.leastLoadedNode(),
    request: items => ({ topics: items.map(name => ({ name, topicId: ZERO_UUID })), allowAutoTopicCreation: false }),
    *itemResults(response) {
      for (const topic of response.topics)
        yield { name: topic.name ?? '', errorCode: topic.errorCode, value: describe(topic) }
    },
  }
}

export function describeClusterCall(metadata: ClusterMetadata): AdminCall<'Metadata', 'cluster', ClusterDescription> {
  return {
    apiKey: ApiKey.Metadata,
    isChange: false,
    retries: NO_RETRY,
    nameOf: name => name,
    node: () => metadata.leastLoadedNode(),
    request: () => ({ topics: null, allowAutoTopicCreation: false }),
    *itemResults(response) {
      yield {
        name: 'cluster',
        errorCode: response.brokers.length === 0 ? ErrorCode.BROKER_NOT_AVAILABLE : ErrorCode.NONE,
        value: {
          brokers: response.brokers.map(({ nodeId, host, port, rack }) => ({ id: nodeId, host, port, rack })),
          controllerId: response.controllerId,
          topics: response.topics.filter(topic => topic.errorCode === ErrorCode.NONE).map(describe),
        },
      }
    },
  }
}

function describe(topic: MetadataResponse['topics'][number]): TopicDescription {
  return {
    name: topic.name ?? '',
    topicId: topic.topicId,
    partitions: topic.partitions.map(partition => ({
      partition: partition.partitionIndex,
      leaderId: partition.leaderId,
      leaderEpoch: partition.leaderEpoch,
      replicas: partition.replicaNodes,
      isr: partition.isrNodes,
      offlineReplicas: partition.offlineReplicas,
    })),
  }
}
