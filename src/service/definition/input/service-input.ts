/**
 * Implements the `WorkloadInput` of a service. It generates the data of a plan's records, requests and entities,
 * generates it again for shrinking, and describes it in the report of a failure.
 */
import { constant, map, type Shrinkable } from '../../../base/shrinkable.ts'
import { decodeUtf8 } from '../../../base/text/utf8.ts'
import { timeSpan } from '../../../base/text/words.ts'
import {
  feedIndexOf,
  type InputOperation,
  isEntityStep,
  type SendOperation,
  type WorkloadInput,
} from '../../../config/input.ts'
import { describeRecord, generateRecord, type RecordParts } from '../../../../workloads/user/input/record-parts.ts'
import { singleInput, storedParts } from '../../../../workloads/user/input/store-input.ts'
import { loadData, showData, storeData } from '../../../../workloads/user/input/stored-data.ts'
import { encodePart, headersOf, partOf, textOfKey } from '../feeds/fed-records.ts'
import { findRequest, requestOf } from '../../hosting/requests/http-messages.ts'
import { FIRST_ID } from '../../side-effects.ts'
import type { StoredStep } from './definition.ts'
import { generateEntity, type InputDefinition } from './generate-entity.ts'
import { checkIds } from './value-rules.ts'
import type { RecordData } from '../feeds/definition.ts'
import { hasOldDates, withOldDates } from '../feeds/old-dates.ts'
import { generateCall, storedCall } from '../../hosting/api/draw-calls.ts'
import { isCall } from '../../hosting/api/service-api.ts'
import { recordOfStep } from './step-messages.ts'

export function serviceInput(service: InputDefinition): WorkloadInput {
  const single = singleInput(`service '${service.definition.name}'`, (operation, seed) =>
    operation.f === 'send' ? generateSend(service, operation, seed) : generateBody(service, operation, seed),
  )
  return {
    generate: single.generate,
    regenerate(group) {
      const { entity, seed } = group[0]!.input!
      const [first] = group as [InputOperation]
      if (first.f === 'request' && isCall(service.definition, first))
        return map(generateCall(service, first, seed), call => [call])
      return entity === undefined ? single.regenerate(group) : generateEntity(service, entity, seed)
    },
    describe: operation => describe(service, operation),
    keyOf(send) {
      const stored = storedParts<StoredStep>(send)
      return (isEntityStep(send) ? recordOfStep(service.definition, send, stored) : wholeRecord(service, send, stored))
        .key
    },
  }
}

type RequestOperation = Extract<InputOperation, { f: 'request' }>

/** The definition of a `command` may lack the feed, because its feeds can be learned from a run. */
const feedOf = ({ definition }: InputDefinition, send: SendOperation) =>
  definition.feeds[feedIndexOf(send)] ?? { name: send.topic }

function wholeRecord(service: InputDefinition, send: SendOperation, stored: RecordParts) {
  const feed = feedOf(service, send)
  const id = FIRST_ID + send.id
  const key = partOf(feed, 'key', id, send.key, stored)
  const text = textOfKey(service.schemas, feed.name, key)
  return { key, value: partOf(feed, 'value', id, text, stored), headers: headersOf(feed, id, text, stored) }
}

function generateSend(service: InputDefinition, send: SendOperation, seed: string): Shrinkable<RecordParts> {
  const { definition, schemas } = service
  const feed = feedOf(service, send)
  const id = FIRST_ID + send.id
  const generated = generateRecord(feed, {
    id,
    key: send.key,
    seed,
    textOfKey: key => textOfKey(schemas, feed.name, key),
  })
  return map(generated, parts => {
    if (Object.keys(parts).length === 0) return parts
    const record = wholeRecord(service, send, loadData(storeData(parts)))
    encodePart(schemas, feed.name, 'value', record.value)
    checkIds(definition, id, parts, feed.checked === false ? undefined : record)
    return parts
  })
}

function generateBody(service: InputDefinition, operation: RequestOperation, seed: string) {
  const { definition } = service
  const request = findRequest(definition, operation.route)
  const id = FIRST_ID + operation.id
  if (request === undefined) return constant({})
  return map(generateRecord({ value: request.body }, { id, key: null, seed, textOfKey: () => null }), parts => {
    if (parts.value === undefined) return parts
    checkIds(definition, id, parts, request.checked === false ? undefined : requestOf(request, id, parts.value))
    return parts
  })
}

/** Headers and queries of the definition are left out, because they may hold secrets. */
function describe(service: InputDefinition, operation: InputOperation): string {
  const stored = storedParts<StoredStep>(operation)
  if (operation.f === 'send') {
    const aged = (value: RecordData): RecordData =>
      operation.ageMs && hasOldDates(service.definition)
        ? withOldDates(value, operation.ageMs, typeof value !== 'string')
        : value
    const age = operation.ageMs ? ` (${timeSpan(operation.ageMs)} old)` : ''
    if (isEntityStep(operation)) {
      const { key, value } = recordOfStep(service.definition, operation, stored)
      return describeRecord(operation.topic, { ...stored, key, value: value && aged(value) }) + age
    }
    const { key, value } = wholeRecord(service, operation, stored)
    const broken = operation.broken === undefined ? '' : ` (broken: ${operation.broken})`
    return describeRecord(operation.topic, { ...stored, key, value: aged(value) }) + broken + age
  }
  if (isCall(service.definition, operation)) {
    const { caller, key, value } = storedCall(operation)
    return `caller ${caller}, key ${key}: ${operation.route}${value === null ? '' : ` ${showData(value)}`}`
  }
  const entity = operation.input?.entity
  if (entity !== undefined)
    return describeRecord(`${(stored.method ?? 'POST').toUpperCase()} ${stored.path}`, { ...stored, key: entity.key })
  if (stored.value !== undefined) return `${operation.route}: ${showData(stored.value)}`
  const request = findRequest(service.definition, operation.route)
  const body = request && decodeUtf8(requestOf(request, FIRST_ID + operation.id).body)
  return body ? `${operation.route}: ${body}` : operation.route
}
