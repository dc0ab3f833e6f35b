/**
 * AlterConfigs and IncrementalAlterConfigs (ConfigAdminManager). The broker itself checks the form of a request and the
 * settings of brokers, of which it knows the current values, and forwards the rest to the active controller.
 */
import type { Task } from '../../base/task.ts'
import { brokerConfigsProblem } from '../../config/broker-config-checks.ts'
import { BROKER_CONFIGS } from '../../config/broker-configs.ts'
import { changedValue, ConfigOperation } from '../../metadata/config-operations.ts'
import { CLUSTER_DEFAULT } from '../../metadata/effective-config.ts'
import {
  BROKER_RESOURCE,
  CLIENT_METRICS_RESOURCE,
  GROUP_RESOURCE,
  RESOURCE_TYPES,
  resourceKey,
  TOPIC_RESOURCE,
} from '../../metadata/metadata-image.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ApiKey } from '../../protocol/api-keys.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type {
  AlterConfigsRequestAlterConfigsResource,
  IncrementalAlterConfigsRequestAlterConfigsResource,
  IncrementalAlterConfigsResponse,
} from '../../protocol/generated/types.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import type { BrokerContext } from '../broker-context.ts'
import { checkNodeId } from './describe-configs.ts'
import { forward, handleForwarded } from '../control-plane/kraft/forwarded.ts'

type Resource = IncrementalAlterConfigsRequestAlterConfigsResource | AlterConfigsRequestAlterConfigsResource
/** Both requests have the same fields, apart from the operations. */
type AlterRequest = RpcRequest<'AlterConfigs' | 'IncrementalAlterConfigs'>

const UNKNOWN_TYPE = 0

export function* handleAlterConfigs(context: BrokerContext, request: AlterRequest): Task<void> {
  const { body } = request
  const problems = new Map(body.resources.map(resource => [resource, problemOf(context, request, resource)]))
  const accepted = body.resources.filter(resource => problems.get(resource) === undefined)
  if (accepted.length === body.resources.length) return yield* handleForwarded(context, request)
  const { apiKey, apiVersion, clientId } = request
  const forwarded =
    accepted.length === 0
      ? { responses: [] }
      : yield* forward(context, { apiKey, apiVersion, clientId, body: { ...body, resources: accepted } })
  if (forwarded === undefined) return request.close()
  if (apiKey === ApiKey.AlterConfigs && hasEqualResources(body.resources)) return
  const { responses } = forwarded as IncrementalAlterConfigsResponse
  request.respond({
    ...forwarded,
    responses: body.resources.map(resource => {
      const { resourceType, resourceName } = resource
      const problem = problems.get(resource)
      return problem === undefined
        ? responses.find(response => response.resourceType === resourceType && response.resourceName === resourceName)!
        : { resourceType, resourceName, errorCode: problem.code, errorMessage: problem.message }
    }),
  })
}

/**
 * Kafka never responds to such an AlterConfigs request. To count the errors of a response, it puts them into a map by
 * resource, which throws for equal keys (AlterConfigsResponse#errors). All unknown types are equal there.
 */
function hasEqualResources(resources: readonly Resource[]): boolean {
  const keys = resources.map(({ resourceType, resourceName }) =>
    resourceKey(RESOURCE_TYPES.includes(resourceType) ? resourceType : UNKNOWN_TYPE, resourceName),
  )
  return new Set(keys).size < keys.length
}

function problemOf(context: BrokerContext, request: AlterRequest, resource: Resource): ApiError | undefined {
  const { resources } = request.body
  const { resourceType, resourceName, configs } = resource
  try {
    const equal = resources.filter(other => other.resourceType === resourceType && other.resourceName === resourceName)
    if (equal.length > 1) throw invalid('Each resource must appear at most once.')
    if (new Set(configs.map(({ name }) => name)).size < configs.length)
      throw invalid('Error due to duplicate config keys')
    const empty = configs.find(config => config.value === null && !isDeletion(config))
    if (empty !== undefined) throw invalid(`Null value not supported for : ${empty.name}`)
    if (resourceType === BROKER_RESOURCE) checkBrokerConfigs(context, request, resource)
    else if (![TOPIC_RESOURCE, GROUP_RESOURCE, CLIENT_METRICS_RESOURCE].includes(resourceType))
      throw invalid(`Unknown resource type ${resourceType}`)
    return undefined
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    return error
  }
}

/** Checks all settings that the broker, or the whole cluster, would have after the change. */
function checkBrokerConfigs(
  { image, brokerId }: BrokerContext,
  { apiKey }: RpcRequest,
  { resourceName, configs }: Resource,
): void {
  const isForCluster = resourceName === CLUSTER_DEFAULT
  if (!isForCluster) checkNodeId(resourceName, brokerId)
  const isIncremental = apiKey === ApiKey.IncrementalAlterConfigs
  const current = isIncremental ? image.configs.get(resourceKey(BROKER_RESOURCE, resourceName)) : undefined
  const settings = new Map(current)
  for (const config of configs) {
    const { name } = config
    const change = { configOperation: ConfigOperation.Set, ...config }
    const value = changedValue(change, BROKER_CONFIGS.get(name), settings.get(name))
    if (value === null) settings.delete(name)
    else settings.set(name, value)
  }
  const problem = brokerConfigsProblem(settings, isForCluster)
  if (problem !== undefined) throw invalid(problem)
}

const isDeletion = (config: Resource['configs'][number]): boolean =>
  'configOperation' in config && config.configOperation === ConfigOperation.Delete

const invalid = (message: string): ApiError => new ApiError(ErrorCode.INVALID_REQUEST, message)
