/** Validates the `entities` of a service's definition before any trial begins, by generating some of each kind. */
import { shownValue as shown } from '../../base/shown-value.ts'
import { isHeaders } from '../../../workloads/user/input/record-parts.ts'
import type { Refuse } from '../../../workloads/user/scripts/definition-problems.ts'
import { checkFields } from '../definition/unknown-fields.ts'
import type { EntityDefinition } from './definition.ts'
import { hasSingleRecords, type InputDefinition, newEntity } from './generate-entity.ts'
import { STEP_NAME } from './response-references.ts'

const SAMPLES = 20
const EXAMPLE = "entities: [{ name: 'order', steps: [{ topic: 'orders', value: (id, key) => ({ id, key }) }] }]"

export function checkEntities(service: InputDefinition, refuse: Refuse): void {
  const { definition } = service
  const { entities = [], feeds } = definition
  if (!Array.isArray(entities)) refuse('has `entities` that are no list', EXAMPLE)
  for (const [index, entity] of (entities as readonly EntityDefinition[]).entries()) {
    const place = ` in entities[${index}]`
    checkFields(entity, ['name', 'key', 'steps', 'headers'], place, refuse)
    const { name, key, headers = {} } = entity
    if (typeof name !== 'string' || !STEP_NAME.test(name) || entities.findIndex(one => one.name === name) < index)
      refuse(`has name: ${shown(name)}${place}`, 'give each kind of entity its own name of letters, digits and dashes')
    if (key !== undefined && typeof key !== 'function') refuse(`has key: ${shown(key)}${place}`, 'n => `order-${n}`')
    if (typeof headers !== 'function' && !isHeaders(headers))
      refuse(`has headers${place} that cannot be sent`, 'give texts or numbers by name')
    const sample = () =>
      Array.from({ length: SAMPLES }, (_, seed) => newEntity(service, entity, { number: seed + 1, firstId: 1, seed }))
    const steps = sample().flat()
    if (steps.length === 0) refuse(`has no steps${place}`, EXAMPLE)
    if (JSON.stringify(steps) !== JSON.stringify(sample().flat()))
      refuse(`has steps${place} that differ each time`, 'take times and random values from arbitraries')
  }
  if (entities.length === 0 || feeds.some(feed => hasSingleRecords(definition, feed))) return
  for (const option of ['brokenRecords', 'backlog', 'lateTopics'] as const)
    if ([definition[option] || []].flat().length > 0)
      refuse(`has \`${option}\`, which does not apply to the steps of entities`, 'give a feed its own `value`')
}
