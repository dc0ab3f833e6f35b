/**
 * Builds the record or HTTP request for a step of an entity. It adds the headers of the feed or entity to the step that
 * the plan stores; plans leave these out, since they may hold credentials.
 */
import { isArbitrary } from '../../../base/shrinkable.ts'
import { feedIndexOf, type InputOperation, type SendOperation } from '../../../config/input.ts'
import { evaluate, type RecordParts } from '../../../../workloads/user/input/record-parts.ts'
import type { ServiceDefinition } from '../definition.ts'
import type { RequestHeaders } from '../../hosting/requests/definition.ts'
import { type RequestMessage, requestOf } from '../../hosting/requests/http-messages.ts'
import { FIRST_ID } from '../../side-effects.ts'
import type { StoredStep } from './definition.ts'
import { recordOfSample } from './sample-steps.ts'

export function recordOfStep(
  definition: ServiceDefinition,
  operation: SendOperation,
  { value = null, headers, sample, isLarge }: StoredStep,
): Required<RecordParts> {
  if (sample !== undefined) return { ...recordOfSample(definition, operation), ...(isLarge && { value }) }
  const { feeds } = definition
  const { id, key } = operation
  const ofFeed = evaluate(feeds[feedIndexOf(operation)]!.headers, FIRST_ID + id, key)
  // Generated headers of the feed are among the stored ones.
  return { key, value, headers: { ...(isArbitrary(ofFeed) ? {} : (ofFeed as object)), ...headers } }
}

export function requestOfStep(
  { entities = [] }: ServiceDefinition,
  { id, input }: InputOperation,
  { method = 'POST', path = '', headers, value = null }: StoredStep,
): RequestMessage {
  const { name, key } = input!.entity!
  const ofEntity = evaluate(entities.find(one => one.name === name)?.headers, FIRST_ID + id, key) as object
  // The path may be the `Location` header of an earlier response.
  const local = String(path).replace(/^https?:\/\/[^/]*/, '')
  return requestOf(
    { method, path: local, headers: { ...ofEntity, ...headers } as RequestHeaders },
    FIRST_ID + id,
    value,
  )
}
