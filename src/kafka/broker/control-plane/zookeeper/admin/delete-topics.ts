/**
 * DeleteTopics in ZooKeeper mode (KafkaApis#handleDeleteTopicsRequest, ZkAdminManager#deleteTopics). It succeeds once
 * the topic has left this broker's metadata cache; its logs and its name are still there then.
 */
import type { Task } from '../../../../../base/task.ts'
import { ErrorCode } from '../../../../protocol/errors.ts'
import { ZERO_UUID } from '../../../../protocol/uuid.ts'
import type { MutationQuota } from '../../../../quota/mutation-quotas.ts'
import type { RpcRequest } from '../../../../rpc/rpc-server.ts'
import { type AdminContext, type AdminOutcome, outcomeOf } from './admin-context.ts'
import { awaitTopics } from './delayed-topics.ts'

export function* handleDeleteTopics(context: AdminContext, request: RpcRequest<'DeleteTopics'>): Task<void> {
  const { image } = context.broker
  const { topicNames, topics, timeoutMs } = request.body
  const controller = context.controller()
  // Version 6 identifies topics by name or id, earlier versions by name.
  const wanted = [...topicNames.map(name => ({ name, topicId: ZERO_UUID })), ...topics]
  const refuse = (errorCode: number): void =>
    request.respond({ responses: wanted.map(topic => ({ ...topic, errorCode })) })
  if (!controller.isActive) return refuse(ErrorCode.NOT_CONTROLLER)
  if (wanted.some(({ name, topicId }) => name !== null && topicId !== ZERO_UUID))
    return refuse(ErrorCode.INVALID_REQUEST)
  const responses = wanted.map(({ name: given, topicId }) => {
    const name = given ?? controller.topicName(topicId) ?? null
    // Even without an authorizer, a topic without name and id is not among the authorized ones.
    const missing = topicId === ZERO_UUID ? ErrorCode.TOPIC_AUTHORIZATION_FAILED : ErrorCode.UNKNOWN_TOPIC_ID
    if (name === null) return { name, topicId, errorCode: missing as number }
    return {
      name,
      topicId,
      errorCode: image.topicIds.has(name) ? ErrorCode.NONE : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    }
  })
  const quota = context.mutationQuotas.quotaFor(image, request.apiKey, request.apiVersion, request.clientId)
  const outcomes = new Map<string, AdminOutcome>()
  for (const { name, errorCode } of responses)
    if (errorCode === ErrorCode.NONE && !outcomes.has(name!))
      outcomes.set(name!, yield* outcomeOf(deleteTopic(context, name!, quota)))
  yield* awaitTopics(context, outcomes, timeoutMs, name => !image.topicIds.has(name))
  // Of several entries for a topic, only the first gets the error.
  for (const [name, { errorCode }] of outcomes) responses.find(one => one.name === name)!.errorCode = errorCode
  const throttleTimeMs = quota?.throttleTimeMs() ?? 0
  request.respond({ throttleTimeMs, responses }, throttleTimeMs)
}

function* deleteTopic({ broker, topics }: AdminContext, name: string, quota: MutationQuota | undefined): Task<void> {
  quota?.charge(broker.image.topicByName(name)?.partitions.size ?? 0)
  yield* topics.deleteTopic(name)
}
