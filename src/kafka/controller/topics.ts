/**
 * CreateTopics and DeleteTopics (Kafka: ReplicationControlManager#createTopics, #deleteTopics, and the request checks
 * of ControllerApis). All records of a request are one atomic batch. If a topic fails, the others are still processed.
 *
 * Unlike Kafka, there is no authorizer or create-topic policy, and responses keep the order of the request.
 */
import { behaviourOf } from '../../config/revision.ts'
import { topicNameProblem, topicNamesCollide } from '../../config/topic.ts'
import { describeNewConfigs, duplicatesOf, METADATA_TOPIC } from '../metadata/new-topics.ts'
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'
import { metadataRecord } from '../protocol/metadata-records.ts'
import type { MetadataRecord } from '../protocol/metadata-records.ts'
import type {
  CreateTopicsRequest,
  CreateTopicsRequestCreatableTopic,
  CreateTopicsResponse,
  CreateTopicsResponseCreatableTopicResult,
  DeleteTopicsRequest,
  DeleteTopicsResponse,
  DeleteTopicsResponseDeletableTopicResult,
} from '../protocol/generated/types.ts'
import { uuidFromDraws, ZERO_UUID } from '../protocol/uuid.ts'
import { clearElr, configRecordsOfNewTopic } from './configs.ts'
import type { ControllerState } from './controller-state.ts'
import type { ControllerContext, Decision } from './decision.ts'
import { checkManualAssignment, newPartitionRecord, placeOnBrokers } from './partition-assignment.ts'

export function createTopics(
  state: ControllerState,
  context: ControllerContext,
  request: CreateTopicsRequest,
): Decision<CreateTopicsResponse> {
  const records: MetadataRecord[] = []
  const duplicates = duplicatesOf(request.topics.map(topic => topic.name))
  const handled = new Set<string>()
  const topics: CreateTopicsResponseCreatableTopicResult[] = []
  for (const topic of request.topics) {
    if (duplicates.has(topic.name)) {
      if (!handled.has(topic.name)) topics.push(failure(topic.name, ErrorCode.INVALID_REQUEST, 'Duplicate topic name.'))
      handled.add(topic.name)
      continue
    }
    try {
      topics.push(createTopic(state, context, topic, records, request.validateOnly))
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      topics.push(failure(topic.name, error.code, error.message))
    }
  }
  return { records: request.validateOnly ? [] : records, response: { throttleTimeMs: 0, topics } }
}

/**
 * Adds all records of one topic, or none after an error.
 * @throws ApiError
 */
function createTopic(
  state: ControllerState,
  context: ControllerContext,
  topic: CreateTopicsRequestCreatableTopic,
  records: MetadataRecord[],
  validateOnly: boolean,
): CreateTopicsResponseCreatableTopicResult {
  const { name } = topic
  if (name === METADATA_TOPIC)
    throw new ApiError(ErrorCode.INVALID_REQUEST, `Creation of internal topic ${name} is prohibited.`)
  checkTopicName(state, name, records)
  if (state.image.topicIds.has(name))
    throw new ApiError(ErrorCode.TOPIC_ALREADY_EXISTS, `Topic '${name}' already exists.`)

  // Draws repeat until a record is written, and a topic must not get the id that its validation has shown.
  const topicId = uuidFromDraws(...drawFour(context, `${validateOnly ? 'unused-topic-id' : 'topic-id'}:${name}`))
  const drafted: MetadataRecord[] = [metadataRecord('TopicRecord', { name, topicId })]
  const configError = configRecordsOfNewTopic(context.server, name, topic.configs, drafted)
  if (configError.errorCode !== ErrorCode.NONE)
    throw new ApiError(configError.errorCode, configError.errorMessage ?? undefined)
  // A new topic has no ELR, so this record of Kafka shows only in the metadata log.
  if (behaviourOf(context.server).hasExactResponses) drafted.push(...clearElr(state, context, drafted).records)
  const assignments =
    topic.assignments.length > 0 ? manualAssignments(state, topic) : drawnAssignments(state, context, topic)
  context.chargePartitions(assignments.length)
  assignments.forEach((replicas, index) =>
    drafted.push(newPartitionRecord(state, context.server, topicId, index, replicas)),
  )
  records.push(...drafted)
  return {
    name,
    topicId,
    errorCode: ErrorCode.NONE,
    errorMessage: null,
    topicConfigErrorCode: ErrorCode.NONE,
    numPartitions: assignments.length,
    replicationFactor: assignments[0]!.length,
    configs: describeNewConfigs(state.image, context, topic),
  }
}

function manualAssignments(state: ControllerState, topic: CreateTopicsRequestCreatableTopic): number[][] {
  if (topic.replicationFactor !== -1) {
    throw new ApiError(
      ErrorCode.INVALID_REQUEST,
      'A manual partition assignment was specified, but replication factor was not set to -1.',
    )
  }
  if (topic.numPartitions !== -1) {
    throw new ApiError(
      ErrorCode.INVALID_REQUEST,
      'A manual partition assignment was specified, but numPartitions was not set to -1.',
    )
  }
  const byIndex = new Map<number, number[]>()
  let replicationFactor: number | undefined
  for (const { partitionIndex, brokerIds } of topic.assignments) {
    if (byIndex.has(partitionIndex)) {
      throw new ApiError(
        ErrorCode.INVALID_REPLICA_ASSIGNMENT,
        `Found multiple manual partition assignments for partition ${partitionIndex}`,
      )
    }
    checkManualAssignment(state, brokerIds, replicationFactor)
    replicationFactor = brokerIds.length
    byIndex.set(partitionIndex, brokerIds)
  }
  return Array.from(byIndex, (_, index) => {
    const replicas = byIndex.get(index)
    if (replicas === undefined)
      throw new ApiError(
        ErrorCode.INVALID_REPLICA_ASSIGNMENT,
        'partitions should be a consecutive 0-based integer sequence',
      )
    return replicas
  })
}

function drawnAssignments(
  state: ControllerState,
  context: ControllerContext,
  topic: CreateTopicsRequestCreatableTopic,
): number[][] {
  if (topic.replicationFactor < -1 || topic.replicationFactor === 0) {
    throw new ApiError(
      ErrorCode.INVALID_REPLICATION_FACTOR,
      'Replication factor must be larger than 0, or -1 to use the default value.',
    )
  }
  if (topic.numPartitions < -1 || topic.numPartitions === 0) {
    throw new ApiError(ErrorCode.INVALID_PARTITIONS, 'Number of partitions was set to an invalid non-positive value.')
  }
  const partitions = topic.numPartitions === -1 ? context.server.numPartitions : topic.numPartitions
  const replicationFactor =
    topic.replicationFactor === -1 ? context.server.defaultReplicationFactor : topic.replicationFactor
  return placeOnBrokers(state, context, topic.name, partitions, replicationFactor)
}

/**
 * Checks the characters of a topic name. Also rejects names that differ from another name only in `.` and `_`, because
 * metrics cannot distinguish them.
 */
function checkTopicName(state: ControllerState, name: string, drafted: readonly MetadataRecord[]): void {
  if (topicNameProblem(name) !== undefined)
    throw new ApiError(ErrorCode.INVALID_TOPIC_EXCEPTION, `Topic name '${name}' is illegal`)
  if (!/[._]/.test(name)) return
  const collides = (other: string): boolean => topicNamesCollide(name, other)
  for (const other of state.image.topicIds.keys()) {
    if (collides(other))
      throw new ApiError(ErrorCode.INVALID_TOPIC_EXCEPTION, `Topic '${name}' collides with existing topic: ${other}`)
  }
  for (const record of drafted) {
    if (record.type === 'TopicRecord' && collides(record.data.name)) {
      throw new ApiError(ErrorCode.INVALID_TOPIC_EXCEPTION, `Topic '${name}' collides with ${record.data.name}`)
    }
  }
}

export function deleteTopics(
  state: ControllerState,
  context: ControllerContext,
  request: DeleteTopicsRequest,
): Decision<DeleteTopicsResponse> {
  const records: MetadataRecord[] = []
  const responses: DeleteTopicsResponseDeletableTopicResult[] = []
  const result = (
    name: string | null,
    topicId: string,
    errorCode: number,
    errorMessage: string | null = null,
  ): void => {
    responses.push({ name, topicId, errorCode, errorMessage })
  }
  // Version 6 identifies topics by name or id, earlier versions by name.
  const wanted = [...request.topicNames.map(name => ({ name, topicId: ZERO_UUID })), ...request.topics]
  const names = wanted.flatMap(({ name, topicId }) => (name !== null && topicId === ZERO_UUID ? [name] : []))
  const ids = wanted.flatMap(({ name, topicId }) => (name === null && topicId !== ZERO_UUID ? [topicId] : []))
  const duplicateNames = duplicatesOf(names)
  const duplicateIds = duplicatesOf(ids)
  const repeated = new Set<string>()
  for (const { name, topicId } of wanted) {
    const byName = name !== null
    const byId = topicId !== ZERO_UUID
    const topic = byName ? state.image.topicByName(name) : state.image.topics.get(topicId)
    if (byName === byId) {
      result(
        name,
        topicId,
        ErrorCode.INVALID_REQUEST,
        byName ? 'You may not specify both topic name and topic id.' : 'Neither topic name nor id were specified.',
      )
    } else if (byName ? duplicateNames.has(name) : duplicateIds.has(topicId)) {
      const key = `${name} ${topicId}`
      if (!repeated.has(key)) result(name, topicId, ErrorCode.INVALID_REQUEST, 'Duplicate topic.')
      repeated.add(key)
    } else if (topic === undefined) {
      result(name, topicId, byName ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : ErrorCode.UNKNOWN_TOPIC_ID)
    } else if (ids.includes(topic.id) && names.includes(topic.name) && !duplicateNames.has(topic.name)) {
      // A topic that is given by name and by id is not deleted, and gets one response.
      if (byName) result(name, topic.id, ErrorCode.INVALID_REQUEST, 'The topic is given by its name and by its id.')
    } else {
      try {
        context.chargePartitions(topic.partitions.size)
        records.push(metadataRecord('RemoveTopicRecord', { topicId: topic.id }))
        result(topic.name, topic.id, ErrorCode.NONE)
      } catch (error) {
        if (!(error instanceof ApiError)) throw error
        result(topic.name, topic.id, error.code, error.message)
      }
    }
  }
  return { records, response: { throttleTimeMs: 0, responses } }
}

function failure(name: string, errorCode: number, errorMessage: string): CreateTopicsResponseCreatableTopicResult {
  return {
    name,
    topicId: ZERO_UUID,
    errorCode,
    errorMessage,
    topicConfigErrorCode: 0,
    numPartitions: -1,
    replicationFactor: -1,
    configs: [],
  }
}

function drawFour(context: ControllerContext, purpose: string): [number, number, number, number] {
  return [context.draw(purpose, 0), context.draw(purpose, 1), context.draw(purpose, 2), context.draw(purpose, 3)]
}
