/**
 * AlterConfigs, IncrementalAlterConfigs and DescribeConfigs in ZooKeeper mode (ZkAdminManager, ZkConfigRepository).
 * Every broker serves them from ZooKeeper. A change succeeds before any broker has applied it.
 */
import type { Task } from '../../../../../base/task.ts'
import type { ConfigKey } from '../../../../../config/settings/config-key.ts'
import { topicNameProblem } from '../../../../../config/topic.ts'
import { ZOOKEEPER_MODE_CONFIGS } from '../../../../../config/settings/zookeeper-mode-configs.ts'
import { ConfigOperation } from '../../../../metadata/config-operations.ts'
import { CLUSTER_DEFAULT } from '../../../../metadata/effective-config.ts'
import { BROKER_RESOURCE, GROUP_RESOURCE, RESOURCE_TYPES, TOPIC_RESOURCE } from '../../../../metadata/metadata-image.ts'
import { ApiError } from '../../../../protocol/api-error.ts'
import { ApiKey } from '../../../../protocol/api-keys.ts'
import { ErrorCode } from '../../../../protocol/errors.ts'
import type { RpcRequest } from '../../../../rpc/rpc-server.ts'
import { type Configs, replaceConfigs, updateConfigs } from '../../../../zookeeper/metadata/entity-configs.ts'
import type { ConfigEntity } from '../../../../zookeeper/metadata/entity-names.ts'
import { DEFAULT_ENTITY, topicPath } from '../../../../zookeeper/metadata/paths.ts'
import {
  type AlterRequest,
  changedConfigs,
  checkBrokerConfigs,
  checkForm,
  hasEqualResources,
  type Resource,
} from '../../../handlers/config-changes.ts'
import { checkNodeId, handleDescribeConfigs } from '../../../handlers/describe-configs.ts'
import { type AdminContext, apiErrorOf, checkTopicConfigs, invalidRequest, outcomeOf } from './admin-context.ts'

const { topics: TOPIC_KEYS, brokers: BROKER_KEYS } = ZOOKEEPER_MODE_CONFIGS
const DESCRIBED_TYPES = RESOURCE_TYPES.filter(type => type !== GROUP_RESOURCE)

export function* handleAlterConfigs(context: AdminContext, request: AlterRequest): Task<void> {
  const { resources } = request.body
  const responses = []
  for (const resource of resources) {
    const { resourceType, resourceName } = resource
    responses.push({ resourceType, resourceName, ...(yield* outcomeOf(alterResource(context, request, resource))) })
  }
  if (request.apiKey !== ApiKey.AlterConfigs || !hasEqualResources(resources)) request.respond({ responses })
}

function* alterResource(context: AdminContext, request: AlterRequest, resource: Resource): Task<void> {
  const { zk, broker } = context
  checkForm(request, resource)
  const entity = entityOf(resource, broker.brokerId)
  function* modify(current?: Configs): Task<Configs | undefined> {
    checkOperations(resource)
    const configs =
      entity.type === 'topics'
        ? yield* checkedTopicConfigs(context, resource, current)
        : checkBrokerConfigs(broker.brokerId, request, resource, current, BROKER_KEYS)
    return request.body.validateOnly ? undefined : configs
  }
  // A name that is no topic's may be no path either.
  const hasZnode = entity.type === 'brokers' || topicNameProblem(entity.name) === undefined
  if (request.apiKey === ApiKey.IncrementalAlterConfigs && hasZnode) return yield* updateConfigs(zk, entity, modify)
  const configs = yield* modify()
  if (configs !== undefined) yield* replaceConfigs(zk, entity, configs)
}

/** @throws ApiError */
function entityOf({ resourceType, resourceName: name }: Resource, brokerId: number): ConfigEntity {
  if (resourceType === TOPIC_RESOURCE) {
    if (name === '') throw invalidRequest('Default topic resources are not allowed.')
    return { type: 'topics', name }
  }
  if (resourceType !== BROKER_RESOURCE)
    throw invalidRequest(`AlterConfigs is only supported for topics and brokers, but resource type is ${resourceType}`)
  if (name === CLUSTER_DEFAULT) return { type: 'brokers', name: DEFAULT_ENTITY }
  checkNodeId(name, brokerId)
  return { type: 'brokers', name: String(brokerId) }
}

/** @throws ApiError where Kafka throws an exception that has no code (ConfigAdminManager#prepareIncrementalConfigs) */
function checkOperations({ resourceType, configs }: Resource): void {
  const isTopic = resourceType === TOPIC_RESOURCE
  for (const config of configs) {
    const operation = 'configOperation' in config ? config.configOperation : ConfigOperation.Set
    if (operation === ConfigOperation.Set || operation === ConfigOperation.Delete) continue
    const isOnList = operation === ConfigOperation.Append || operation === ConfigOperation.Subtract
    const key = isTopic ? topicKey(config.name) : BROKER_KEYS.get(config.name)
    if (isOnList ? key === undefined : isTopic) throw new ApiError(ErrorCode.UNKNOWN_SERVER_ERROR)
  }
}

const topicKey = (name: string): ConfigKey | undefined => TOPIC_KEYS[name]

function* checkedTopicConfigs({ broker, zk }: AdminContext, resource: Resource, current?: Configs): Task<Configs> {
  const topic = resource.resourceName
  const configs = changedConfigs(resource, current, topicKey)
  if (!broker.image.topicIds.has(topic) || !(yield* zk.pathExists(topicPath(topic))))
    throw new ApiError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `The topic '${topic}' does not exist.`)
  checkTopicConfigs(configs)
  return configs
}

/** The configs of topics are read from ZooKeeper, those of brokers are the applied ones. */
export function* describeConfigs({ broker, zk }: AdminContext, request: RpcRequest<'DescribeConfigs'>): Task<void> {
  const read = new Map<string, Configs | ApiError>()
  for (const { resourceType, resourceName } of request.body.resources) {
    if (resourceType !== TOPIC_RESOURCE || !broker.image.topicIds.has(resourceName)) continue
    try {
      read.set(resourceName, yield* zk.getEntityConfigs('topics', resourceName))
    } catch (error) {
      read.set(resourceName, apiErrorOf(error))
    }
  }
  handleDescribeConfigs(broker, request, {
    schema: ZOOKEEPER_MODE_CONFIGS,
    resourceTypes: DESCRIBED_TYPES,
    ofTopic(topic) {
      const configs = read.get(topic) ?? new ApiError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
      if (configs instanceof ApiError) throw configs
      return configs
    },
  })
}
