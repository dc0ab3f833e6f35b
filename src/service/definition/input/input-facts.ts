/**
 * Gives the plan generator access to a service's input, so that conditions such as `backlog` and `recordSize` can add
 * or change records, and find the keys that the records really have.
 */
import { types } from 'node:util'
import type { InputFacts } from '../../../config/conditions.ts'
import { BROKEN_KINDS } from '../../../config/feeding.ts'
import { feedIndexOf, isEntityStep, type SendOperation, toFeed } from '../../../config/input.ts'
import { storedParts } from '../../../../workloads/user/input/store-input.ts'
import { storeData } from '../../../../workloads/user/input/stored-data.ts'
import { inOneLimit } from '../../../../workloads/user/input/time-limit.ts'
import type { RecordData } from '../feeds/definition.ts'
import { encodePart, partOf, textOfKey } from '../feeds/fed-records.ts'
import { withFreeTexts } from '../feeds/free-texts.ts'
import { largeValue } from '../feeds/large-values.ts'
import { repeatsKeys } from '../feeds/option-problems.ts'
import { brokenKindsOf } from '../feeds/options.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { hasSingleRecords, type InputDefinition, newEntity } from './generate-entity.ts'
import { serviceInput } from './service-input.ts'
import { recordOfStep } from './step-messages.ts'
import { sampleStepsOf } from '../feeds/samples/sampled-input.ts'
import { isFields } from '../../../base/kinds.ts'
import { parseExactly } from '../../../base/files/exact-json.ts'

/** An arbitrary may generate entities with other steps each time. */
const SAMPLED_ENTITIES = 8

/**
 * Recognizes Debezium's envelope, which Kafka Connect may wrap in `payload`. A tombstone follows each of its deletes.
 */
function isChangeEvent(value: unknown): boolean {
  if (types.isUint8Array(value)) return isChangeEvent(Buffer.from(value).toString())
  const data = typeof value === 'string' ? parseExactly(value, 'a value of a feed') : value
  return isFields(data) && (('op' in data && ('before' in data || 'after' in data)) || isChangeEvent(data.payload))
}

export function inputFacts(service: InputDefinition): InputFacts {
  const { definition, schemas } = service
  const { feeds, entities = [] } = definition
  const { generate } = serviceInput(service)
  const singles = feeds.filter(feed => hasSingleRecords(definition, feed))
  const partsOf = (send: SendOperation) =>
    isEntityStep(send) ? recordOfStep(definition, send, storedParts(send)) : storedParts(send)
  const keyOf = (send: SendOperation) =>
    partOf(feeds[feedIndexOf(send)]!, 'key', FIRST_ID + send.id, send.key, partsOf(send))
  const valueOf = (send: SendOperation) =>
    partOf(
      feeds[feedIndexOf(send)]!,
      'value',
      FIRST_ID + send.id,
      textOfKey(schemas, feeds[feedIndexOf(send)]!.name, keyOf(send)),
      partsOf(send),
    )
  const entity: InputFacts['entity'] = (number, firstId, seed) =>
    entities.length === 0 ? [] : newEntity(service, entities[number % entities.length]!, { number, firstId, seed })
  const sample = { id: 0, at: 0, client: '', f: 'send', partition: null, key: 'k0' } as const
  return {
    samples: () => [
      ...singles.map(feed => [{ ...sample, topic: feed.name, ...toFeed(feeds.indexOf(feed)) }]),
      ...Array.from({ length: SAMPLED_ENTITIES * entities.length }, (_, at) => entity(at + 1, 0, at)),
    ],
    repeatsKeys: () => singles.some(repeatsKeys) || (entities.length > 0 && feeds.length > 0),
    mayOvertake: () =>
      entities.some((kind, at) => {
        // The first entity of each kind has all its steps.
        const steps = sampleStepsOf(kind).length > 0 ? (entity(at || entities.length, 0, 0) as SendOperation[]) : []
        return new Set(steps.map(send => (keyOf(send) === null ? send : storeData([send.topic, keyOf(send)])))).size > 1
      }),
    isFed: send => feeds[feedIndexOf(send)]?.name === send.topic,
    keyOf: send => encodePart(schemas, send.topic, 'key', keyOf(send)),
    brokenKinds: send => brokenKindsOf(feeds[feedIndexOf(send)]!, BROKEN_KINDS),
    mayHaveTombstones: send =>
      feeds[feedIndexOf(send)]!.configs?.['cleanup.policy']?.includes('compact') === true ||
      isChangeEvent(valueOf(send)),
    withValues: (send, seed) => generate([send], seed)[0] as SendOperation,
    together: inOneLimit,
    entity,
    withText(send, text) {
      const feed = feeds[feedIndexOf(send)]!
      const value = withFreeTexts(valueOf(send), text, data => encodePart(schemas, feed.name, 'value', data))
      if (value === undefined) return undefined
      const data = storeData({ ...storedParts(send), value, checked: false })
      return { ...send, input: { seed: 0, ...send.input, data } }
    },
    enlarged(send, bytes) {
      const feed = feeds[feedIndexOf(send)]!
      const stored = storedParts(send)
      const encode = (data: RecordData) => encodePart(schemas, feed.name, 'value', data)
      const value = largeValue(valueOf(send), bytes, feed.schema === undefined ? undefined : encode)
      if (value === undefined) return undefined
      return { ...send, input: { seed: 0, ...send.input, data: storeData({ ...stored, value, isLarge: true }) } }
    },
  }
}
