/** Names the parts of a campaign that a user's `check` or an arbitrary switches off, so that a pass can list them. */
import type { ServiceFacts } from '../../../config/conditions.ts'
import { hasOnlyCalls } from '../resolve-service.ts'
import type { FedTopicDefinition } from '../feeds/definition.ts'
import { partOf, textOfKey } from '../feeds/fed-records.ts'
import { loadedSamplesOf } from '../feeds/samples/sampled-input.ts'
import { hasSingleRecords, type InputDefinition } from '../input/generate-entity.ts'
import { hasDates, hasOldDates } from '../feeds/old-dates.ts'
import { hasVariants } from '../feeds/variant-options.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { Template } from './template.ts'

export function switchedOff({
  definition,
  schemas,
}: InputDefinition): ReturnType<NonNullable<ServiceFacts['switchedOff']>> {
  const { check, defaultCheck, feeds, variants, resolvedConditions } = definition
  const isReplaced = check !== undefined && !defaultCheck && !hasOnlyCalls(definition)
  const templates = hasVariants(definition) && variants !== false ? Template.allOf(definition) : []
  const fixed = templates.filter(template => template.kinds.some(id => template.fieldsOf(id).size === 0))
  const keepsDates = !hasOldDates(definition) && !resolvedConditions.off.includes('recordAge')
  const valueOf = (feed: FedTopicDefinition) =>
    partOf(feed, 'value', FIRST_ID, textOfKey(schemas, feed.name, partOf(feed, 'key', FIRST_ID, 'k1')))
  const withRecords = feeds.filter(feed => hasSingleRecords(definition, feed) || loadedSamplesOf(feed) !== undefined)
  const dated = keepsDates ? withRecords.filter(feed => hasDates(valueOf(feed))) : []
  return [
    ...(isReplaced ? [REPLACED] : []),
    ...fixed.map(({ name }) => ({
      name: `varied input for ${name}`,
      reason:
        'trials cannot change what has an arbitrary or bytes. Generate such input yourself, and set `vary: false`',
    })),
    ...dated.map(({ name }) => ({
      name: `old dates within the records of ${name}`,
      reason: '`check` may expect the given dates. Define the service a second time without it',
    })),
  ]
}

const REPLACED = {
  name: 'the search for lost and repeated results, and varied input',
  reason: '`check` replaces them. To run both, remove `defaultCheck: false`',
}
