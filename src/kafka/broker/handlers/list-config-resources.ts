/**
 * ListConfigResources (KIP-1142): the resources that DescribeConfigs can describe. Version 0 listed only client
 * metrics.
 */
import {
  BROKER_LOGGER_RESOURCE,
  BROKER_RESOURCE,
  CLIENT_METRICS_RESOURCE,
  GROUP_RESOURCE,
  resourceKey,
  TOPIC_RESOURCE,
} from '../../metadata/metadata-image.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { RpcRequest } from '../../rpc/rpc-server.ts'
import type { BrokerContext } from '../broker-context.ts'

const ALL_TYPES: readonly number[] = [
  TOPIC_RESOURCE,
  BROKER_RESOURCE,
  BROKER_LOGGER_RESOURCE,
  CLIENT_METRICS_RESOURCE,
  GROUP_RESOURCE,
]

export function handleListConfigResources(context: BrokerContext, request: RpcRequest<'ListConfigResources'>): void {
  const { resourceTypes } = request.body
  const types =
    request.apiVersion === 0 ? [CLIENT_METRICS_RESOURCE] : resourceTypes.length === 0 ? ALL_TYPES : resourceTypes
  if (types.some(type => !ALL_TYPES.includes(type))) {
    request.respond({ errorCode: ErrorCode.UNSUPPORTED_VERSION, configResources: [] })
    return
  }
  const configResources = [...new Set(types)].flatMap(resourceType => {
    if (resourceType === TOPIC_RESOURCE)
      return [...context.image.topicIds.keys()].map(resourceName => ({ resourceName, resourceType }))
    if (resourceType === BROKER_RESOURCE || resourceType === BROKER_LOGGER_RESOURCE)
      return [...context.image.brokers.keys()].map(id => ({ resourceName: String(id), resourceType }))
    // Groups and client metrics are resources as soon as they have settings.
    const prefix = resourceKey(resourceType, '')
    return [...context.image.configs.keys()]
      .filter(key => key.startsWith(prefix))
      .map(key => ({ resourceName: key.slice(prefix.length), resourceType }))
  })
  request.respond({ errorCode: ErrorCode.NONE, configResources })
}
