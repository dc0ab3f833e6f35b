/** CreatePartitions in ZooKeeper mode (KafkaApis#handleCreatePartitionsRequest, ZkAdminManager#createPartitions). */
import type { Task } from '../../../../../base/task.ts'
import { topicNameProblem } from '../../../../../config/topic.ts'
import { duplicatesOf } from '../../../../metadata/new-topics.ts'
import { ApiError } from '../../../../protocol/api-error.ts'
import { ErrorCode } from '../../../../protocol/errors.ts'
import type { CreatePartitionsRequestCreatePartitionsTopic as Wanted } from '../../../../protocol/generated/types.ts'
import type { MutationQuota } from '../../../../quota/mutation-quotas.ts'
import type { RpcRequest } from '../../../../rpc/rpc-server.ts'
import { checkRacks, type PlacedBroker, placeReplicas } from '../../../../zookeeper/metadata/replica-placement.ts'
import type { TopicAssignment } from '../../../../zookeeper/metadata/zk-data.ts'
import { type AdminContext, failure, type AdminOutcome, outcome, outcomeOf } from './admin-context.ts'
import { awaitTopics, hasLeaders } from './delayed-topics.ts'

interface Options {
  /** Those that are registered, in ascending order. */
  readonly brokers: readonly PlacedBroker[]
  readonly quota: MutationQuota | undefined
  readonly validateOnly: boolean
}

export function* handleCreatePartitions(context: AdminContext, request: RpcRequest<'CreatePartitions'>): Task<void> {
  const { topics, timeoutMs, validateOnly } = request.body
  const controller = context.controller()
  const { image } = context.broker
  const quota = context.mutationQuotas.quotaFor(image, request.apiKey, request.apiVersion, request.clientId)
  const respond = (outcomeFor: (name: string) => AdminOutcome): void => {
    const results = [...new Set(topics.map(({ name }) => name))].map(name => ({ name, ...outcomeFor(name) }))
    const throttleTimeMs = quota?.throttleTimeMs() ?? 0
    request.respond({ throttleTimeMs, results }, throttleTimeMs)
  }
  if (!controller.isActive) return respond(() => outcome(ErrorCode.NOT_CONTROLLER))
  const outcomes = new Map<string, AdminOutcome>()
  for (const { name } of topics)
    if (controller.isTopicQueuedForDeletion(name))
      outcomes.set(name, outcome(ErrorCode.INVALID_TOPIC_EXCEPTION, 'The topic is queued for deletion.'))
  for (const name of duplicatesOf(topics.map(topic => topic.name)))
    outcomes.set(name, outcome(ErrorCode.INVALID_REQUEST, 'Duplicate topic in request.'))
  let brokers: readonly PlacedBroker[]
  try {
    brokers = yield* context.zk.getAllBrokers()
    checkRacks(brokers)
  } catch (error) {
    return respond(() => failure(error))
  }
  for (const topic of topics)
    if (!outcomes.has(topic.name))
      outcomes.set(topic.name, yield* outcomeOf(createPartitions(context, topic, { brokers, quota, validateOnly })))
  const countOf = (name: string): number => topics.find(topic => topic.name === name)!.count
  if (!validateOnly) yield* awaitTopics(context, outcomes, timeoutMs, name => hasLeaders(context, name, countOf(name)))
  respond(name => outcomes.get(name)!)
}

function* createPartitions({ zk, topics }: AdminContext, wanted: Wanted, options: Options): Task<void> {
  const { name } = wanted
  for (let isCharged = false; ; isCharged = true) {
    const existing =
      topicNameProblem(name) === undefined ? (yield* zk.getTopicAssignments([name])).get(name) : undefined
    if (existing === undefined)
      throw new ApiError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `The topic '${name}' does not exist.`)
    const added = newReplicas(existing, wanted, options.brokers)
    if (options.validateOnly) return
    if (!isCharged) options.quota?.charge(added.length)
    if (yield* topics.addPartitions(name, existing, added)) return
  }
}

/** @throws ApiError */
function newReplicas({ partitions }: TopicAssignment, wanted: Wanted, brokers: readonly PlacedBroker[]): number[][] {
  const { name, count, assignments } = wanted
  if ([...partitions.values()].some(one => one.addingReplicas.length + one.removingReplicas.length > 0))
    throw new ApiError(
      ErrorCode.REASSIGNMENT_IN_PROGRESS,
      `A partition reassignment is in progress for the topic '${name}'.`,
    )
  const increment = count - partitions.size
  if (increment <= 0)
    throw new ApiError(
      ErrorCode.INVALID_PARTITIONS,
      increment === 0
        ? `Topic already has ${count} partitions.`
        : `Topic currently has ${partitions.size} partitions, which is higher than the requested ${count}.`,
    )
  const { replicas } = partitions.get(0)!
  if (assignments === null) {
    // Goes on where the placement of the topic began.
    const startIndex = Math.max(
      0,
      brokers.findIndex(({ id }) => id >= replicas[0]!),
    )
    const counts = { firstPartition: partitions.size, partitions: increment, replicationFactor: replicas.length }
    return placeReplicas(brokers, { ...counts, startIndex, shift: startIndex })
  }
  const invalid = (message: string): ApiError => new ApiError(ErrorCode.INVALID_REPLICA_ASSIGNMENT, message)
  const lists = assignments.map(({ brokerIds }) => brokerIds)
  const unknown = [...new Set(lists.flat())].filter(id => !brokers.some(broker => broker.id === id))
  if (unknown.length > 0) throw invalid(`Unknown broker(s) in replica assignment: ${unknown.join(', ')}.`)
  if (lists.length !== increment)
    throw invalid(`Increasing the number of partitions by ${increment} but ${lists.length} assignments provided.`)
  if (lists.some(list => new Set(list).size < list.length))
    throw invalid('Duplicate brokers not allowed in replica assignment.')
  if (lists.some(({ length }) => length === 0 || length !== replicas.length))
    throw invalid(`Inconsistent replication factor between partitions, partition 0 has ${replicas.length}.`)
  return lists
}
