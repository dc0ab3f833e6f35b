/**
 * Generates the steps of one entity, such as the records and requests about one order, as shrinkable operations of a
 * plan. The caller sets their times.
 */
import { shownValue } from '../../../base/text/shown-value.ts'
import { chain, isArbitrary, map, type Shrinkable, tuple, constant } from '../../../base/shrinkable.ts'
import { type InputOperation, type StoredEntity, toFeed } from '../../../config/input.ts'
import { checkParts, evaluate, generatePart } from '../../../../workloads/user/input/record-parts.ts'
import { generateUsable } from '../../../../workloads/user/input/store-input.ts'
import { loadData, storeData } from '../../../../workloads/user/input/stored-data.ts'
import type { FedTopicDefinition } from '../definition.ts'
import type { TopicSchemas } from '../../hosting/registry/topic-schemas.ts'
import { routeOf } from '../../hosting/requests/http-messages.ts'
import { CALLER_HOST } from '../../hosting/requests/sent-requests.ts'
import { FIRST_ID } from '../../side-effects.ts'
import type { EntityDefinition, EntityStep, RecordStep, RequestStep, StoredStep, SampleStep } from './definition.ts'
import { numberSteps } from './step-lists.ts'
import { checkReferences, checkStep, checkStepData } from './step-problems.ts'
import type { ResolvedService } from '../resolved-service.ts'
import { loadedSamplesOf, sampleStepsOf } from '../feeds/samples/sampled-input.ts'
import { below, draw32 } from '../../../base/random.ts'

export interface InputDefinition {
  readonly definition: ResolvedService
  readonly schemas: TopicSchemas
  /** The folder of the config file. */
  readonly folder: string
}

/** Whether a feed gets ordinary records. With `entities`, a feed without a `value` only declares their topic. */
export const hasSingleRecords = ({ entities = [] }: Pick<ResolvedService, 'entities'>, feed: FedTopicDefinition) =>
  entities.length === 0 || (feed.value !== undefined && loadedSamplesOf(feed)?.singles.length !== 0)

/**
 * Returns the steps of a new entity, with ids from `firstId` on. There may be none.
 * @throws TrialError('config')
 */
export function newEntity(
  service: InputDefinition,
  { name, key: keyOf = n => `${name}-${n}` }: EntityDefinition,
  { number, firstId, seed }: { readonly number: number; readonly firstId: number; readonly seed: number },
): readonly InputOperation[] {
  return generateUsable(`entity '${name}' of service '${service.definition.name}'`, seed, next => {
    const key = keyOf(number)
    if (typeof key !== 'string' || key === '') throw new Error(`\`key\` returned ${shownValue(key)}, which is no text`)
    return generateEntity(service, { name, firstId, key }, next).value
  })
}

export function generateEntity(
  service: InputDefinition,
  entity: StoredEntity,
  seed: number,
): Shrinkable<readonly InputOperation[]> {
  const kind = service.definition.entities!.find(({ name }) => name === entity.name)!
  if (sampleStepsOf(kind).length > 0) return generateSamples(service.definition, sampleStepsOf(kind), entity, seed)
  const given = kind.steps
  const source = typeof given === 'function' ? given(entity.key) : given
  const lists = map(generatePart(source, `${seed}/${entity.firstId}/steps`), list => {
    if (!Array.isArray(list)) throw new Error('`steps` must be a list, or an arbitrary of lists')
    return list
      .map(step => checkStep(step, service.definition))
      .map((step, index) => ('topic' in step && !isArbitrary(source) ? { name: String(index + 1), ...step } : step))
  })
  return chain(numberSteps(lists), steps => {
    const all = steps.map(({ step, position }) => generateStep(service, entity, step, position, seed))
    return map(tuple(all), checkReferences)
  })
}

/**
 * Every second entity of a kind ends early, because a later step may overwrite what a fault has done to an earlier one.
 * The first entity of each kind is whole.
 */
function generateSamples(
  { feeds, entities }: ResolvedService,
  steps: readonly SampleStep[],
  entity: StoredEntity,
  seed: number,
): Shrinkable<readonly InputOperation[]> {
  const { name, key, firstId } = entity
  const round = Math.floor((Number(key.slice(name.length + 1)) - 1) / entities!.length)
  const length = round % 2 === 1 && steps.length > 2 ? 2 + below(draw32(seed, 'steps'), steps.length - 2) : steps.length
  return map(numberSteps(constant(steps.slice(0, length))), numbered =>
    numbered.map(({ step: { topic, sample }, position }): InputOperation => {
      const input = { data: storeData({ name: String(position + 1), sample }), seed, entity }
      const feed = toFeed(feeds.findIndex(({ name }) => name === topic))
      return {
        id: firstId + position,
        at: 0,
        client: CALLER_HOST,
        input,
        f: 'send',
        topic,
        partition: null,
        key,
        ...feed,
      }
    }),
  )
}

function generateStep(
  service: InputDefinition,
  entity: StoredEntity,
  step: EntityStep,
  position: number,
  seed: number,
): Shrinkable<InputOperation> {
  const id = entity.firstId + position
  const { key } = entity
  const { topic, value, body, path, headers, ...settings } = step as Partial<RecordStep & RequestStep>
  const feedIndex = service.definition.feeds.findIndex(({ name }) => name === topic)
  const ofFeed = evaluate(service.definition.feeds[feedIndex]?.headers, FIRST_ID + id, key)
  const given = {
    path,
    value: 'topic' in step ? value : body,
    headers,
    ofFeed: isArbitrary(ofFeed) ? ofFeed : undefined,
  }
  const parts = Object.entries(given).flatMap(([name, part]) => {
    if (part === undefined) return []
    const generated = generatePart(evaluate(part, FIRST_ID + id, key), `${seed}/${id}/${name}`)
    return [map(generated, data => [name, data] as const)]
  })
  return map(tuple(parts), entries => {
    const { ofFeed: generatedHeaders, ...own } = checkParts<Record<string, unknown>>(Object.fromEntries(entries))
    const merged = generatedHeaders ? checkParts({ headers: { ...generatedHeaders, ...own.headers } }) : {}
    const stored = { ...settings, ...own, ...merged } as StoredStep
    const common = { id, at: 0, client: CALLER_HOST, input: { data: storeData(stored), seed, entity } }
    const operation: InputOperation =
      'topic' in step
        ? { ...common, f: 'send', topic: step.topic, partition: null, key, ...toFeed(feedIndex) }
        : { ...common, f: 'request', route: routeOfStep(stored, FIRST_ID + id, key) }
    checkStepData(service, operation, loadData(common.input.data))
    return operation
  })
}

function routeOfStep({ name, method = 'POST', path }: StoredStep, id: number, key: string): string {
  // Generated paths may all differ, so only a name can tell that they are requests of one kind.
  if (name !== undefined) return `${method.toUpperCase()} ${name}`
  const segments = routeOf({ method: method.toUpperCase(), path: String(path) }, id).split('/')
  return segments.map(segment => (segment === key ? '{key}' : segment)).join('/')
}
