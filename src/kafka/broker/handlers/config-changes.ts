/** What a broker checks of AlterConfigs and IncrementalAlterConfigs in both modes (ConfigAdminManager#preprocess). */
import { brokerConfigsProblem } from '../../../config/settings/broker-config-checks.ts'
import { BROKER_CONFIGS, type BrokerConfigKey } from '../../../config/settings/broker-configs.ts'
import type { ConfigKey } from '../../../config/settings/config-key.ts'
import { changedValue, ConfigOperation } from '../../metadata/config-operations.ts'
import { CLUSTER_DEFAULT } from '../../metadata/effective-config.ts'
import { RESOURCE_TYPES, resourceKey } from '../../metadata/metadata-image.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ApiKey } from '../../protocol/api-keys.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type {
  AlterConfigsRequestAlterConfigsResource,
  IncrementalAlterConfigsRequestAlterConfigsResource,
} from '../../protocol/generated/types.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import { checkNodeId } from './describe-configs.ts'

export type Resource = IncrementalAlterConfigsRequestAlterConfigsResource | AlterConfigsRequestAlterConfigsResource
/** Both requests have the same fields, apart from the operations. */
export type AlterRequest = RpcRequest<'AlterConfigs' | 'IncrementalAlterConfigs'>

const UNKNOWN_TYPE = 0

/**
 * Kafka never responds to such an AlterConfigs request. To count the errors of a response, it puts them into a map by
 * resource, which throws for equal keys (AlterConfigsResponse#errors). All unknown types are equal there.
 */
export function hasEqualResources(resources: readonly Resource[]): boolean {
  const keys = resources.map(({ resourceType, resourceName }) =>
    resourceKey(RESOURCE_TYPES.includes(resourceType) ? resourceType : UNKNOWN_TYPE, resourceName),
  )
  return new Set(keys).size < keys.length
}

/** @throws ApiError */
export function checkForm(
  { body: { resources } }: AlterRequest,
  { resourceType, resourceName, configs }: Resource,
): void {
  const equal = resources.filter(other => other.resourceType === resourceType && other.resourceName === resourceName)
  if (equal.length > 1) throw invalid('Each resource must appear at most once.')
  if (new Set(configs.map(({ name }) => name)).size < configs.length)
    throw invalid('Error due to duplicate config keys')
  const empty = configs.find(config => config.value === null && !isDeletion(config))
  if (empty !== undefined) throw invalid(`Null value not supported for : ${empty.name}`)
}

/**
 * Checks and returns all settings that the broker, or the whole cluster, would have after the change.
 * @throws ApiError
 */
export function checkBrokerConfigs(
  brokerId: number,
  { apiKey }: AlterRequest,
  resource: Resource,
  current: ReadonlyMap<string, string> | undefined,
  keys: ReadonlyMap<string, BrokerConfigKey> = BROKER_CONFIGS,
): Map<string, string> {
  const isForCluster = resource.resourceName === CLUSTER_DEFAULT
  if (!isForCluster) checkNodeId(resource.resourceName, brokerId)
  const kept = apiKey === ApiKey.IncrementalAlterConfigs ? current : undefined
  const settings = changedConfigs(resource, kept, name => keys.get(name))
  const problem = brokerConfigsProblem(settings, isForCluster, keys)
  if (problem !== undefined) throw invalid(problem)
  return settings
}

/** @throws ApiError */
export function changedConfigs(
  { configs }: Resource,
  current: ReadonlyMap<string, string> | undefined,
  keyOf: (name: string) => ConfigKey | undefined,
): Map<string, string> {
  const settings = new Map(current)
  for (const config of configs) {
    const { name } = config
    const change = { configOperation: ConfigOperation.Set, ...config }
    const value = changedValue(change, keyOf(name), settings.get(name), 'broker')
    if (value === null) settings.delete(name)
    else settings.set(name, value)
  }
  return settings
}

const isDeletion = (config: Resource['configs'][number]): boolean =>
  'configOperation' in config && config.configOperation === ConfigOperation.Delete

const invalid = (message: string): ApiError => new ApiError(ErrorCode.INVALID_REQUEST, message)
