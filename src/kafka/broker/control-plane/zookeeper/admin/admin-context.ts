/** What the handlers of admin requests in ZooKeeper mode use, and how they report errors. */
import type { Task } from '../../../../../base/task.ts'
import { topicNameProblem } from '../../../../../config/topic.ts'
import { topicConfigsProblem } from '../../../../../config/settings/zookeeper-mode-configs.ts'
import { ApiError } from '../../../../protocol/api-error.ts'
import { ErrorCode } from '../../../../protocol/errors.ts'
import type { MutationQuotas } from '../../../../quota/mutation-quotas.ts'
import type { AdminZkClient } from '../../../../zookeeper/metadata/admin-zk-client.ts'
import type { KafkaZkClient } from '../../../../zookeeper/metadata/kafka-zk-client.ts'
import { KeeperError } from '../../../../zookeeper/metadata/zookeeper-client.ts'
import type { BrokerContext } from '../../../broker-context.ts'
import type { Purgatory } from '../../../purgatory.ts'

/** This broker's controller, active or not. */
export interface LocalController {
  readonly isActive: boolean
  isTopicQueuedForDeletion(topic: string): boolean
  topicName(topicId: string): string | undefined
}

export interface AdminContext {
  readonly broker: BrokerContext
  readonly zk: KafkaZkClient
  readonly topics: AdminZkClient
  readonly mutationQuotas: MutationQuotas
  /** Requests that wait for the metadata cache, by the names of their topics. */
  readonly delayedTopics: Purgatory
  controller(): LocalController
}

export interface AdminOutcome {
  readonly errorCode: number
  readonly errorMessage: string | null
}

export const outcome = (errorCode: number, errorMessage: string | null = null): AdminOutcome => ({
  errorCode,
  errorMessage,
})

export const SUCCESS = outcome(ErrorCode.NONE)

/** An error of ZooKeeper has no code of its own. The write that met it may have been executed. */
export function apiErrorOf(error: unknown): ApiError {
  if (error instanceof ApiError) return error
  if (error instanceof KeeperError) return new ApiError(ErrorCode.UNKNOWN_SERVER_ERROR)
  throw error
}

/** ApiError#fromThrowable. */
export function failure(error: unknown): AdminOutcome {
  const { code, message } = apiErrorOf(error)
  return outcome(code, code === ErrorCode.UNKNOWN_SERVER_ERROR ? null : message)
}

export function* outcomeOf(task: Task<unknown>): Task<AdminOutcome> {
  try {
    yield* task
    return SUCCESS
  } catch (error) {
    return failure(error)
  }
}

export const invalidRequest = (message: string): ApiError => new ApiError(ErrorCode.INVALID_REQUEST, message)

/** @throws ApiError */
export function checkTopicName(name: string): void {
  const problem = topicNameProblem(name)
  if (problem !== undefined) throw new ApiError(ErrorCode.INVALID_TOPIC_EXCEPTION, `Topic name '${name}' ${problem}`)
}

/** @throws ApiError */
export function checkTopicConfigs(configs: ReadonlyMap<string, string>): void {
  const problem = topicConfigsProblem(configs)
  if (problem !== undefined) throw new ApiError(ErrorCode.INVALID_CONFIG, problem)
}
