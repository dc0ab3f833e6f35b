/**
 * AlterConfigs and IncrementalAlterConfigs (ConfigAdminManager). The broker itself checks the form of a request and the
 * settings of brokers, of which it knows the current values, and forwards the rest to the active controller.
 */
import type { Task } from '../../../base/task.ts'
import {
  BROKER_RESOURCE,
  CLIENT_METRICS_RESOURCE,
  GROUP_RESOURCE,
  resourceKey,
  TOPIC_RESOURCE,
} from '../../metadata/metadata-image.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ApiKey } from '../../protocol/api-keys.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { IncrementalAlterConfigsResponse } from '../../protocol/generated/types.ts'
import type { BrokerContext } from '../broker-context.ts'
import { type AlterRequest, checkBrokerConfigs, checkForm, hasEqualResources, type Resource } from './config-changes.ts'
import { forward, handleForwarded } from '../control-plane/kraft/forwarded.ts'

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

function problemOf(context: BrokerContext, request: AlterRequest, resource: Resource): ApiError | undefined {
  const { resourceType, resourceName } = resource
  try {
    checkForm(request, resource)
    const current = context.image.configs.get(resourceKey(resourceType, resourceName))
    if (resourceType === BROKER_RESOURCE) checkBrokerConfigs(context.brokerId, request, resource, current)
    else if (![TOPIC_RESOURCE, GROUP_RESOURCE, CLIENT_METRICS_RESOURCE].includes(resourceType))
      throw new ApiError(ErrorCode.INVALID_REQUEST, `Unknown resource type ${resourceType}`)
    return undefined
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    return error
  }
}
