/** Validates the `entities` of a service's definition before any trial begins, by generating some of each kind. */
import { shownValue as shown } from '../../../base/text/shown-value.ts'
import { isHeaders } from '../../../../workloads/user/input/record-parts.ts'
import type { EntityDefinition } from './definition.ts'
import { hasSingleRecords, type InputDefinition, newEntity } from './generate-entity.ts'
import { STEP_NAME } from './response-references.ts'
import { loadedSamplesOf, sampleStepsOf } from '../feeds/samples/sampled-input.ts'
import { linksOf, stepModels } from './sample-steps.ts'
import { MAX_MODELS } from '../feeds/samples/model-ids.ts'
import { lateTopicsOf } from '../feeds/options.ts'
import type { ResolvedService } from '../resolved-service.ts'
import { type Refuse, checkShape } from '../../../definition/refusal.ts'
import { sampleStep } from '../../../definition/input-schemas.ts'
import { ENTITIES_EXAMPLE } from '../../../definition/service-schema.ts'

const SAMPLES = 20

export function checkEntities(service: InputDefinition, refuse: Refuse): void {
  const { definition } = service
  const { entities = [], feeds } = definition
  for (const [index, entity] of entities.entries()) {
    const place = ` in entities[${index}]`
    const { name, headers = {} } = entity
    if (!STEP_NAME.test(name) || entities.findIndex(one => one.name === name) < index)
      refuse(`has name: ${shown(name)}${place}`, 'give each kind of entity its own name of letters, digits and dashes')
    if (typeof headers !== 'function' && !isHeaders(headers))
      refuse(`has headers${place} that cannot be sent`, 'give texts or numbers by name')
    if (sampleStepsOf(entity).length > 0) checkSamples(definition, entity, place, refuse)
    const sample = () =>
      Array.from({ length: SAMPLES }, (_, seed) => newEntity(service, entity, { number: seed + 1, firstId: 1, seed }))
    const steps = sample().flat()
    if (steps.length === 0) refuse(`has no steps${place}`, ENTITIES_EXAMPLE)
    if (JSON.stringify(steps) !== JSON.stringify(sample().flat()))
      refuse(`has steps${place} that differ each time`, 'take times and random values from arbitraries')
  }
  if (entities.length === 0 || feeds.some(feed => hasSingleRecords(definition, feed))) return
  for (const option of ['brokenRecords', 'backlog', 'lateTopics'] as const)
    if ([definition[option] || []].flat().length > 0)
      refuse(`has \`${option}\`, which does not apply to the steps of entities`, 'give a feed its own `value`')
}

function checkSamples(definition: ResolvedService, entity: EntityDefinition, place: string, refuse: Refuse): void {
  const steps = sampleStepsOf(entity)
  if (steps.length < (entity.steps as readonly unknown[]).length || entity.key !== undefined)
    refuse(`has samples beside other steps or a \`key\`${place}`, 'add the other steps to the file of the samples')
  for (const step of steps) {
    checkShape(sampleStep, step, refuse, place)
    const { topic, sample } = step
    const loaded = loadedSamplesOf(definition.feeds.find(({ name }) => name === topic) ?? {})
    if (loaded === undefined || lateTopicsOf(definition).includes(topic))
      return refuse(`has a sample of ${shown(topic)}${place}`, 'name a feed that has `samples`, and is no late topic')
    const numbers = loaded.samples.map(({ number }) => number)
    if (!numbers.includes(sample))
      refuse(
        `has sample: ${shown(sample)}${place}`,
        `the samples of '${topic}' are: ${numbers.slice(0, 20).join(', ')}`,
      )
    if (loaded.steps.length > MAX_MODELS)
      refuse(`has over ${MAX_MODELS} samples of '${topic}' as steps`, 'keep one entity of each kind')
  }
  const models = stepModels(definition, steps)
  const unrelated = steps.find((_, at) => linksOf(models[at]!, models).size === 0)
  if (unrelated !== undefined)
    refuse(
      `has sample ${unrelated.sample}${place}, which shares no value in \`ids\` with another step`,
      'give the samples of an entity the same id, and list that field in `ids`',
    )
}
