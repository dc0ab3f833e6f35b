/**
 * Admin calls about partitions: adding them, deleting records, electing leaders, moving replicas (KafkaAdminClient
 * #createPartitions, #deleteRecords, #electLeaders, #alterPartitionReassignments, #listPartitionReassignments).
 */
import { partitionName } from '../../../base/names/partition-name.ts'
import { ApiKey } from '../../protocol/api-keys.ts'
import type { ElectionType } from '../../protocol/election-type.ts'
import { isRetriable } from '../../protocol/errors.ts'
import type { AdminCall } from './admin-call.ts'
import { CONTROLLER_MOVED, NO_RETRY } from './admin-retries.ts'
import type { BrokerNode, ClusterMetadata } from '../cluster-metadata.ts'
import { byTopic } from '../topic-partition.ts'

export interface PartitionReference {
  readonly topic: string
  readonly partition: number
}

export interface NewPartitions {
  readonly topic: string
  /** New total number of partitions. */
  readonly totalCount: number
  /** Broker ids of each new partition; absent: the controller places them. */
  readonly newAssignments?: readonly (readonly number[])[]
}

export interface RecordsToDelete extends PartitionReference {
  /** Deletes the records below this offset; -1: up to the high watermark. */
  readonly beforeOffset: number
}

export interface Reassignment extends PartitionReference {
  /** Broker ids, preferred leader first; null cancels. */
  readonly replicas: readonly number[] | null
}

export interface ReassignmentInProgress extends PartitionReference {
  /** All present replicas, including those that are being added or removed. */
  readonly replicas: readonly number[]
  readonly adding: readonly number[]
  readonly removing: readonly number[]
}

const nameOf = ({ topic, partition }: PartitionReference): string => partitionName(topic, partition)
const controllerOf = (metadata: ClusterMetadata) => (): BrokerNode | undefined => metadata.node(metadata.controllerId)

export function createPartitionsCall(metadata: ClusterMetadata): AdminCall<'CreatePartitions', NewPartitions, null> {
  return {
    apiKey: ApiKey.CreatePartitions,
    isChange: true,
    retries: CONTROLLER_MOVED,
    nameOf: ({ topic }) => topic,
    node: controllerOf(metadata),
    request: (items, timeoutMs) => ({
      timeoutMs,
      validateOnly: false,
      topics: items.map(({ topic, totalCount, newAssignments }) => ({
        name: topic,
        count: totalCount,
        assignments: newAssignments?.map(brokerIds => ({ brokerIds })) ?? null,
      })),
    }),
    *itemResults(response) {
      for (const { name, errorCode } of response.results) yield { name, errorCode, value: null }
    },
  }
}

/** The result is the partition's new log start offset (low watermark). */
export function deleteRecordsCall(metadata: ClusterMetadata): AdminCall<'DeleteRecords', RecordsToDelete, number> {
  return {
    apiKey: ApiKey.DeleteRecords,
    isChange: true,
    retries: isRetriable,
    nameOf,
    node: ({ topic, partition }) => metadata.leader(topic, partition).node,
    request: (items, timeoutMs) => ({
      timeoutMs,
      topics: byTopic(items, ({ partition, beforeOffset }) => ({
        partitionIndex: partition,
        offset: beforeOffset,
      })).map(([name, partitions]) => ({ name, partitions })),
    }),
    *itemResults(response) {
      for (const { name, partitions } of response.topics) {
        for (const { partitionIndex, errorCode, lowWatermark } of partitions)
          yield { name: partitionName(name, partitionIndex), errorCode, value: lowWatermark }
      }
    },
  }
}

export function electLeadersRequest(
  type: ElectionType,
  items: readonly PartitionReference[],
  timeoutMs: number,
): object {
  return {
    timeoutMs,
    electionType: type === 'preferred' ? 0 : 1,
    topicPartitions: byTopic(items, ({ partition }) => partition).map(([topic, partitions]) => ({ topic, partitions })),
  }
}

export function electLeadersCall(
  metadata: ClusterMetadata,
  type: ElectionType,
): AdminCall<'ElectLeaders', PartitionReference, null> {
  return {
    apiKey: ApiKey.ElectLeaders,
    isChange: true,
    retries: NO_RETRY,
    nameOf,
    node: controllerOf(metadata),
    request: (items, timeoutMs) => electLeadersRequest(type, items, timeoutMs),
    overallError: ({ errorCode }) => errorCode,
    *itemResults(response) {
      for (const { topic, partitionResult } of response.replicaElectionResults) {
        for (const { partitionId, errorCode } of partitionResult)
          yield { name: partitionName(topic, partitionId), errorCode, value: null }
      }
    },
  }
}

export function reassignmentsRequest(items: readonly Reassignment[], timeoutMs: number): object {
  const topics = byTopic(items, ({ partition, replicas }) => ({ partitionIndex: partition, replicas }))
  return { timeoutMs, topics: topics.map(([name, partitions]) => ({ name, partitions })) }
}

export function reassignmentCall(
  metadata: ClusterMetadata,
): AdminCall<'AlterPartitionReassignments', Reassignment, null> {
  return {
    apiKey: ApiKey.AlterPartitionReassignments,
    isChange: true,
    retries: CONTROLLER_MOVED,
    nameOf,
    node: controllerOf(metadata),
    request: reassignmentsRequest,
    overallError: ({ errorCode }) => errorCode,
    *itemResults(response) {
      for (const { name, partitions } of response.responses) {
        for (const { partitionIndex, errorCode } of partitions)
          yield { name: partitionName(name, partitionIndex), errorCode, value: null }
      }
    },
  }
}

/** Lists the reassignments of all topics, so the call has one item with a fixed name. */
export function listReassignmentsCall(
  metadata: ClusterMetadata,
): AdminCall<'ListPartitionReassignments', 'reassignments', readonly ReassignmentInProgress[]> {
  return {
    apiKey: ApiKey.ListPartitionReassignments,
    isChange: false,
    retries: CONTROLLER_MOVED,
    nameOf: name => name,
    node: controllerOf(metadata),
    request: (_, timeoutMs) => ({ timeoutMs, topics: null }),
    overallError: ({ errorCode }) => errorCode,
    *itemResults({ topics }) {
      const value = topics.flatMap(({ name, partitions }) =>
        partitions.map(({ partitionIndex, replicas, addingReplicas, removingReplicas }) => ({
          topic: name,
          partition: partitionIndex,
          replicas,
          adding: addingReplicas,
          removing: removingReplicas,
        })),
      )
      yield { name: 'reassignments', errorCode: 0, value }
    },
  }
}
