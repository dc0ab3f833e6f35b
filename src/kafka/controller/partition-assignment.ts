/**
 * Initial assignments of partitions, computed or manual, and CreatePartitions (Kafka:
 * ReplicationControlManager#createPartitions, #validateManualPartitionAssignment). The replicas on active brokers form
 * the initial ISR, and the first of them is the leader. A partition without active replicas is rejected.
 */
import type { ServerConfig } from '../../config/cluster.ts'
import { takesNewReplicas } from '../metadata/broker-registration.ts'
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'
import { metadataRecord } from '../protocol/metadata-records.ts'
import type { MetadataRecord } from '../protocol/metadata-records.ts'
import type {
  CreatePartitionsRequest,
  CreatePartitionsRequestCreatePartitionsTopic,
  CreatePartitionsResponse,
} from '../protocol/generated/types.ts'
import { defaultDirectory } from './default-directory.ts'
import type { ControllerState } from './controller-state.ts'
import type { ControllerContext, Decision } from './decision.ts'
import { placeReplicas } from './replica-placement.ts'

export function createPartitions(
  state: ControllerState,
  context: ControllerContext,
  request: CreatePartitionsRequest,
): Decision<CreatePartitionsResponse> {
  const records: MetadataRecord[] = []
  const names = request.topics.map(topic => topic.name)
  const distinct = new Map(request.topics.map(topic => [topic.name, topic]))
  const results = [...distinct.values()].map(topic => {
    try {
      if (names.indexOf(topic.name) !== names.lastIndexOf(topic.name))
        throw new ApiError(ErrorCode.INVALID_REQUEST, 'Duplicate topic name.')
      records.push(...newPartitions(state, context, topic))
      return { name: topic.name, errorCode: ErrorCode.NONE, errorMessage: null }
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      return { name: topic.name, errorCode: error.code, errorMessage: error.message }
    }
  })
  return { records: request.validateOnly ? [] : records, response: { throttleTimeMs: 0, results } }
}

function newPartitions(
  state: ControllerState,
  context: ControllerContext,
  request: CreatePartitionsRequestCreatePartitionsTopic,
): MetadataRecord[] {
  const topic = state.image.topicByName(request.name)
  if (topic === undefined) throw new ApiError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
  const present = topic.partitions.size
  const additional = request.count - present
  if (additional <= 0) {
    throw new ApiError(
      ErrorCode.INVALID_PARTITIONS,
      `The topic ${topic.name} currently has ${present} partition(s); ${request.count} would not be an increase.`,
    )
  }
  const replicationFactor = topic.partitions.get(0)!.replicas.length
  if (request.assignments !== null && request.assignments.length !== additional) {
    throw new ApiError(
      ErrorCode.INVALID_REPLICA_ASSIGNMENT,
      `Attempted to add ${additional} additional partition(s), but only ${request.assignments.length} assignment(s) ` +
        'were specified.',
    )
  }
  // Throws if the client has exceeded its controller mutation quota (KIP-599).
  context.chargePartitions(additional)
  let assignments: number[][]
  if (request.assignments === null) {
    assignments = placeOnBrokers(state, context, topic.name, additional, replicationFactor)
  } else {
    assignments = request.assignments.map(assignment => assignment.brokerIds)
    for (const replicas of assignments) checkManualAssignment(state, replicas, replicationFactor)
  }
  return assignments.map((replicas, i) => newPartitionRecord(state, context.server, topic.id, present + i, replicas))
}

/** @throws ApiError INVALID_REPLICATION_FACTOR */
export function placeOnBrokers(
  state: ControllerState,
  context: ControllerContext,
  topic: string,
  partitions: number,
  replicationFactor: number,
): number[][] {
  const usable = [...context.heartbeats.usable()].flatMap(broker => {
    const registration = state.image.brokers.get(broker.brokerId)!
    return takesNewReplicas(registration) ? [{ ...broker, rack: registration.rack }] : []
  })
  const assignments = placeReplicas(usable, partitions, replicationFactor, n => context.draw(`placement:${topic}`, n))
  if (assignments.some(replicas => !replicas.some(replica => state.image.isActive(replica)))) {
    throw new ApiError(
      ErrorCode.INVALID_REPLICATION_FACTOR,
      'All brokers are currently fenced or in controlled shutdown.',
    )
  }
  return assignments
}

/**
 * `replicationFactor`: that of the topic's other partitions; undefined: any number of replicas is valid.
 * @throws ApiError INVALID_REPLICA_ASSIGNMENT
 */
export function checkManualAssignment(
  state: ControllerState,
  replicas: readonly number[],
  replicationFactor: number | undefined,
): void {
  const refuse = (why: string): never => {
    throw new ApiError(ErrorCode.INVALID_REPLICA_ASSIGNMENT, `The manual partition assignment includes ${why}`)
  }
  if (replicas.length === 0) refuse('an empty replica list.')
  for (const broker of replicas)
    if (!state.image.brokers.has(broker)) refuse(`broker ${broker}, but no such broker is registered.`)
  if (new Set(replicas).size !== replicas.length) refuse('a broker more than once.')
  if (replicationFactor !== undefined && replicas.length !== replicationFactor) {
    refuse(`a partition with ${replicas.length} replica(s), but others have ${replicationFactor}.`)
  }
}

/** @throws ApiError INVALID_REPLICA_ASSIGNMENT when no replica is active */
export function newPartitionRecord(
  state: ControllerState,
  server: ServerConfig,
  topicId: string,
  partitionId: number,
  replicas: readonly number[],
): MetadataRecord {
  const isr = replicas.filter(replica => state.image.isActive(replica))
  const leader = isr[0]
  if (leader === undefined) {
    throw new ApiError(
      ErrorCode.INVALID_REPLICA_ASSIGNMENT,
      `All brokers specified for partition ${partitionId} are fenced or in controlled shutdown.`,
    )
  }
  return metadataRecord('PartitionRecord', {
    topicId,
    partitionId,
    replicas,
    isr,
    leader,
    leaderEpoch: 0,
    partitionEpoch: 0,
    directories: replicas.map(replica => defaultDirectory(state.image, server, replica)),
  })
}
