/** DescribeConfigs, from this broker's metadata image and settings (ConfigHelper). */
import { topicNameProblem } from '../../../config/topic.ts'
import {
  clientMetricsEntries,
  type ConfigEntry,
  type ConfigSchema,
  ConfigSource,
  ServerConfigs,
  simulatedTopicConfigs,
} from '../../metadata/config-entries.ts'
import {
  BROKER_LOGGER_RESOURCE,
  BROKER_RESOURCE,
  CLIENT_METRICS_RESOURCE,
  GROUP_RESOURCE,
  RESOURCE_TYPES,
  resourceKey,
  TOPIC_RESOURCE,
} from '../../metadata/metadata-image.ts'
import { effectiveTopicConfig } from '../../metadata/effective-config.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { DescribeConfigsRequestDescribeConfigsResource } from '../../protocol/generated/types.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import { type BrokerContext, isExact } from '../broker-context.ts'

type Resource = DescribeConfigsRequestDescribeConfigsResource

/** What differs in ZooKeeper mode. */
export interface DescribedConfigs {
  readonly schema?: ConfigSchema
  readonly resourceTypes: readonly number[]
  /** The topic's own entries. @throws ApiError */
  ofTopic(topic: string): ReadonlyMap<string, string>
}

export function handleDescribeConfigs(
  context: BrokerContext,
  request: RpcRequest<'DescribeConfigs'>,
  described: DescribedConfigs = { resourceTypes: RESOURCE_TYPES, ofTopic: topic => context.image.topicConfig(topic) },
): void {
  const { resources, includeSynonyms } = request.body
  // One resource of an unknown type fails the whole request.
  const unknown = resources.find(({ resourceType }) => !described.resourceTypes.includes(resourceType))
  request.respond({
    results: resources.map(resource => {
      const { resourceType, resourceName, configurationKeys } = resource
      const names = { resourceType, resourceName }
      try {
        const entries = isExact(context)
          ? entriesOf(context, described, unknown ?? resource)
          : simulatedEntriesOf(context, described, resource)
        const configs = entries
          .filter(({ name }) => (configurationKeys ?? []).length === 0 || configurationKeys!.includes(name))
          .map(entry => (includeSynonyms ? entry : { ...entry, synonyms: [] }))
        return { ...names, errorCode: ErrorCode.NONE, errorMessage: '', configs }
      } catch (error) {
        if (!(error instanceof ApiError)) throw error
        return { ...names, errorCode: error.code, errorMessage: isExact(context) ? error.message : '', configs: [] }
      }
    }),
  })
}

/** @throws ApiError */
function entriesOf(
  context: BrokerContext,
  described: DescribedConfigs,
  { resourceType, resourceName }: Resource,
): ConfigEntry[] {
  const { image, brokerId } = context
  const serverConfigs = new ServerConfigs(image, brokerId, context.properties(), described.schema)
  switch (described.resourceTypes.includes(resourceType) ? resourceType : undefined) {
    case TOPIC_RESOURCE: {
      const problem = topicNameProblem(resourceName)
      if (problem !== undefined) throw new ApiError(ErrorCode.INVALID_TOPIC_EXCEPTION, `the topic name ${problem}`)
      if (!image.topicIds.has(resourceName)) throw new ApiError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
      return serverConfigs.topicEntries(described.ofTopic(resourceName))
    }
    case BROKER_RESOURCE:
      if (resourceName === '') return serverConfigs.clusterWideEntries()
      checkNodeId(resourceName, brokerId)
      return serverConfigs.entries()
    case BROKER_LOGGER_RESOURCE:
      checkNodeId(resourceName, brokerId)
      return [rootLogger]
    case GROUP_RESOURCE:
    case CLIENT_METRICS_RESOURCE: {
      if (resourceName === '') throw new ApiError(ErrorCode.INVALID_REQUEST, 'The name must not be empty')
      const own = image.configs.get(resourceKey(resourceType, resourceName)) ?? new Map()
      return resourceType === GROUP_RESOURCE ? serverConfigs.groupEntries(own) : clientMetricsEntries(own)
    }
    default:
      throw new ApiError(ErrorCode.INVALID_REQUEST, `Unknown resource type ${resourceType}`)
  }
}

const rootLogger: ConfigEntry = {
  name: 'root',
  value: 'INFO',
  readOnly: false,
  configSource: ConfigSource.Logger,
  isSensitive: false,
  synonyms: [],
  configType: 0,
  documentation: null,
}

/** @throws ApiError for the name of another broker, because a broker knows only its own settings. */
export function checkNodeId(name: string, brokerId: number): void {
  if (!/^[+-]?\d+$/.test(name))
    throw new ApiError(ErrorCode.INVALID_REQUEST, `Node id must be an integer, but it is: ${name}`)
  if (Number(name) !== brokerId)
    throw new ApiError(ErrorCode.INVALID_REQUEST, `Unexpected broker id, expected ${brokerId}, but received ${name}`)
}

/** Ids of ConfigType that responses in older plans have. */
const SIMULATED_TYPES: Readonly<Record<string, number>> = { boolean: 1, string: 2, number: 5 }

/**
 * What clients in older plans get: the settings of topics that have an effect. See `hasExactResponses`.
 * @throws ApiError
 */
function simulatedEntriesOf(
  context: BrokerContext,
  described: DescribedConfigs,
  { resourceType, resourceName }: Resource,
): ConfigEntry[] {
  if (resourceType !== TOPIC_RESOURCE) return []
  if (!context.image.topicIds.has(resourceName)) throw new ApiError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
  const { image, cluster, brokerId } = context
  const own = described.ofTopic(resourceName)
  const effective =
    own === image.topicConfig(resourceName)
      ? context.topicConfig(resourceName)
      : effectiveTopicConfig(image, cluster.server, resourceName, brokerId, own)
  return simulatedTopicConfigs(effective).map(([name, value, type]) => ({
    name,
    value,
    readOnly: false,
    configSource: own.has(name) ? ConfigSource.Topic : ConfigSource.Standard,
    isSensitive: false,
    synonyms: [],
    configType: SIMULATED_TYPES[type]!,
  }))
}
