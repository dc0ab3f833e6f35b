/** CreateTopics in ZooKeeper mode (KafkaApis#handleCreateTopicsRequest, ZkAdminManager#createTopics). */
import { below } from '../../../../../base/random.ts'
import type { Task } from '../../../../../base/task.ts'
import { ZOOKEEPER_MODE_CONFIGS } from '../../../../../config/settings/zookeeper-mode-configs.ts'
import { describeNewConfigs, duplicatesOf, METADATA_TOPIC } from '../../../../metadata/new-topics.ts'
import { ApiError } from '../../../../protocol/api-error.ts'
import { ErrorCode } from '../../../../protocol/errors.ts'
import type { CreateTopicsRequestCreatableTopic as CreatableTopic } from '../../../../protocol/generated/types.ts'
import { ZERO_UUID } from '../../../../protocol/uuid.ts'
import type { MutationQuota } from '../../../../quota/mutation-quotas.ts'
import type { RpcRequest } from '../../../../rpc/rpc-server.ts'
import { topicExistsError } from '../../../../zookeeper/metadata/admin-zk-client.ts'
import { placeReplicas } from '../../../../zookeeper/metadata/replica-placement.ts'
import {
  type AdminContext,
  checkTopicConfigs,
  checkTopicName,
  failure,
  invalidRequest,
  type AdminOutcome,
  SUCCESS,
} from './admin-context.ts'
import { awaitTopics, hasLeaders } from './delayed-topics.ts'

/** In a request: the default of the broker, or that of a manual assignment. */
const NO_COUNT = -1

type Assignment = readonly (readonly number[])[]

export function* handleCreateTopics(context: AdminContext, request: RpcRequest<'CreateTopics'>): Task<void> {
  const { image, brokerId, cluster } = context.broker
  const { topics, timeoutMs, validateOnly } = request.body
  if (!context.controller().isActive)
    return request.respond({ topics: topics.map(({ name }) => ({ name, errorCode: ErrorCode.NOT_CONTROLLER })) })
  const quota = context.mutationQuotas.quotaFor(image, request.apiKey, request.apiVersion, request.clientId)
  const duplicates = duplicatesOf(topics.map(({ name }) => name))
  const outcomes = new Map<string, AdminOutcome>()
  const assignments = new Map<string, Assignment>()
  const ids = new Map<string, string | undefined>()
  for (const topic of topics) {
    const { name } = topic
    try {
      if (name === METADATA_TOPIC) throw invalidRequest(`Creation of internal topic ${name} is prohibited.`)
      if (duplicates.has(name)) throw invalidRequest('Found multiple entries for this topic.')
      assignments.set(name, yield* createTopic(context, topic, { quota, validateOnly }))
      if (!validateOnly) ids.set(name, (yield* context.zk.getTopicAssignments([name])).get(name)?.topicId)
      outcomes.set(name, SUCCESS)
    } catch (error) {
      outcomes.set(name, failure(error))
    }
  }
  if (!validateOnly)
    yield* awaitTopics(context, outcomes, timeoutMs, name => hasLeaders(context, name, assignments.get(name)!.length))
  const results = topics.map(topic => {
    const { name } = topic
    const result = { name, topicId: ids.get(name) ?? ZERO_UUID, ...outcomes.get(name)! }
    if (result.errorCode !== ErrorCode.NONE) return result
    const assignment = assignments.get(name)!
    const configs = describeNewConfigs(image, { ...cluster, nodeId: brokerId }, topic, ZOOKEEPER_MODE_CONFIGS)
    return { ...result, numPartitions: assignment.length, replicationFactor: assignment[0]!.length, configs }
  })
  const throttleTimeMs = quota?.throttleTimeMs() ?? 0
  request.respond({ throttleTimeMs, topics: results }, throttleTimeMs)
}

/** Returns the replicas of each partition. @throws ApiError, KeeperError */
export function* createTopic(
  context: AdminContext,
  topic: CreatableTopic,
  { quota, validateOnly }: { readonly quota: MutationQuota | undefined; readonly validateOnly: boolean },
): Task<Assignment> {
  const { name, numPartitions, replicationFactor } = topic
  if (context.broker.image.topicIds.has(name)) throw topicExistsError(name)
  const empty = topic.configs.filter(({ value }) => value === null).map(config => config.name)
  if (empty.length > 0)
    throw new ApiError(ErrorCode.INVALID_CONFIG, `Null value not supported for topic configs: ${empty.join(',')}`)
  const isManual = topic.assignments.length > 0
  if (isManual && (numPartitions !== NO_COUNT || replicationFactor !== NO_COUNT))
    throw invalidRequest('Both numPartitions or replicationFactor and replicasAssignments were set.')
  const drawn = isManual ? undefined : drawnAssignment(context, topic)
  checkTopicName(name)
  yield* context.topics.checkNameIsFree(name)
  const assignment = drawn ?? manualAssignment(topic)
  const configs = new Map(topic.configs.map(config => [config.name, config.value!]))
  checkTopicConfigs(configs)
  if (validateOnly) return assignment
  quota?.charge(assignment.length)
  yield* context.topics.createTopic(name, configs, assignment)
  return assignment
}

/** On the brokers that are alive in the metadata cache, which include those that are shutting down. */
function drawnAssignment({ broker, topics }: AdminContext, topic: CreatableTopic): Assignment {
  const { server } = broker.cluster
  const alive = [...broker.image.brokers.values()].filter(({ fenced }) => !fenced)
  return placeReplicas(
    alive.map(({ brokerId, rack }) => ({ id: brokerId, rack })),
    {
      firstPartition: 0,
      partitions: topic.numPartitions === NO_COUNT ? server.numPartitions : topic.numPartitions,
      replicationFactor:
        topic.replicationFactor === NO_COUNT ? server.defaultReplicationFactor : topic.replicationFactor,
      startIndex: below(topics.draw('placement-start'), alive.length),
      shift: below(topics.draw('placement-shift'), alive.length),
    },
  )
}

/** Unlike KRaft, it may name brokers that are unknown, or none. Of two entries for a partition the last counts. */
function manualAssignment({ assignments }: CreatableTopic): Assignment {
  const invalid = (message: string): ApiError => new ApiError(ErrorCode.INVALID_REPLICA_ASSIGNMENT, message)
  const byIndex = new Map(assignments.map(({ partitionIndex, brokerIds }) => [partitionIndex, brokerIds]))
  const lists = [...byIndex.values()]
  if (lists.some(({ length }) => length !== lists[0]!.length))
    throw invalid('All partitions should have the same number of replicas')
  if (lists.some(list => new Set(list).size < list.length)) throw invalid('Duplicate replica assignment found')
  if (lists.every((_, index) => byIndex.has(index))) return lists.map((_, index) => byIndex.get(index)!)
  // Kafka compares only the sum of the indexes that are not negative, and then fails for want of partition 0.
  const sum = [...byIndex.keys()].reduce((total, index) => total + Math.max(0, index), 0)
  if (!byIndex.has(0) && sum === (lists.length * (lists.length - 1)) / 2)
    throw new ApiError(ErrorCode.UNKNOWN_SERVER_ERROR)
  throw invalid('partitions should be a consecutive 0-based integer sequence')
}
