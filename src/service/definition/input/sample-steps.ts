/**
 * Builds the records of an entity whose steps are samples. An identifying value that several of its samples share gets
 * the number of the entity, and any other gets the id of the step. Plans store only which sample a step is, because
 * samples may hold secrets, and input variants change their values.
 */
import { isOfKey, exactData } from '../variants/template.ts'
import { FIRST_ENTITY, isPlain, plainName, renumbered } from '../variants/field-values.ts'
import { mergedSeeds } from '../variants/seed-rows.ts'
import { type FieldValue, fieldsOfSample, mapFields, type SampleParts, withId } from '../feeds/samples/sample-fields.ts'
import { dataOf, loadedSamplesOf, sampleStepsOf } from '../feeds/samples/sampled-input.ts'
import { evaluate, type RecordParts, samplePart } from '../../../../workloads/user/input/record-parts.ts'
import { inputGroups, type InputOperation, storedInputOf } from '../../../config/input.ts'
import type { PlanOperation } from '../../../config/workload.ts'
import type { SeededDefinition } from '../feeds/seeds.ts'
import type { FedTopicDefinition, Seed } from '../feeds/definition.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { TrialError } from '../../../base/trial-error.ts'
import type { SampleStep } from './definition.ts'

/** These numbers lie between those of the entities that input variants make. */
const FIRST_NUMBER = FIRST_ENTITY + 50_000

type Definition = Pick<SeededDefinition, 'feeds' | 'entities' | 'inventedValue'>

interface StepModel {
  readonly feed: FedTopicDefinition
  /** Makes the functions of the feed return this step's sample. */
  readonly model: number
  /** The sample's own values of the fields in `ids`. */
  readonly identities: ReadonlyMap<string, string>
}

export function stepModels({ feeds }: Definition, steps: readonly SampleStep[], firstId = 0): readonly StepModel[] {
  return steps.map(({ topic, sample }) => {
    const feed = feeds.find(({ name }) => name === topic)!
    const loaded = loadedSamplesOf(feed)!
    const model = loaded.modelOf(sample, FIRST_ID + firstId)
    const fields = [...fieldsOfSample(loaded.sampleOf(model))].filter(([path]) => loaded.ids.has(path))
    return { feed, model, identities: new Map(fields.map(([path, field]) => [path, String(field)])) }
  })
}

/** @returns undefined unless the operation is a step that was made from a sample */
export function sampleStepOf(definition: Definition, operation: PlanOperation) {
  const { entity, data } = storedInputOf(operation) ?? {}
  if (entity === undefined || !('sample' in JSON.parse(data!))) return undefined
  const steps = sampleStepsOf(definition.entities?.find(({ name }) => name === entity.name))
  const position = operation.id - entity.firstId
  if (steps[position]?.sample !== JSON.parse(data!).sample)
    throw new TrialError(
      'config',
      `entity '${entity.name}' has other steps than in this plan`,
      'the plan was made with another version of the definition',
    )
  const models = stepModels(definition, steps, entity.firstId)
  // In an invented sequence, a repeated sample is a new event. It shares only the values that other samples have too.
  const firstLike = (step: StepModel): StepModel =>
    definition.inventedValue ? models.find(({ model }) => model === step.model)! : step
  const all = [...new Set(models.map(firstLike))]
  return { ...steps[position]!, all, own: firstLike(models[position]!), entity: FIRST_NUMBER + entity.firstId }
}

/** Equal results relate two fields. Short numbers are equal by chance, unless their fields have the same name. */
export const relationOf = (path: string, value: string): string =>
  /^\d{1,2}$/.test(value) ? `${plainName(path)} ${value}` : value

/** For each field of a step whose value another step has too, the first step and field with that value. */
export function linksOf(own: StepModel, all: readonly StepModel[]) {
  const fields = all.flatMap(step => [...step.identities].map(([path, value]) => ({ step, path, value })))
  const links = [...own.identities].flatMap(([path, value]) => {
    const same = fields.filter(other => relationOf(other.path, other.value) === relationOf(path, value))
    return same.some(({ step }) => step !== own) ? [[path, same[0]!] as const] : []
  })
  return new Map(links)
}

/**
 * Counts the other shared values that a field has had before this one, such as an earlier hold of the account. Each
 * gets a number of its own, which no other entity has, because an entity has more steps than such values.
 */
function earlierValues({ path, value }: { path: string; value: string }, all: readonly StepModel[]): number {
  const values = all.flatMap(({ identities }) => identities.get(path) ?? [])
  const isShared = (one: string): boolean =>
    all.filter(({ identities }) => [...identities].some(field => relationOf(...field) === relationOf(path, one)))
      .length > 1
  // Values of different forms stay apart anyway, and a key such as `of:bk-1` must keep the number of its booking.
  const hasSameForm = (one: string): boolean => withId(one, FIRST_ID, []) === withId(value, FIRST_ID, [])
  return [...new Set(values.slice(0, values.indexOf(value)))].filter(one => hasSameForm(one) && isShared(one)).length
}

/** Returns the numbers that the shared values of these steps of one entity have, other than that of the entity. */
export function otherNumbersOf(definition: Definition, steps: readonly PlanOperation[]): readonly number[] {
  const numbers = steps
    .flatMap(step => sampleStepOf(definition, step) ?? [])
    .flatMap(({ own, all, entity }) =>
      [...linksOf(own, all).values()].map(first => entity + earlierValues(first, all)).filter(one => one !== entity),
    )
  return [...new Set(numbers)]
}

/** @param key is used if neither the sample nor the feed has a key */
function partsOf({ feed, model }: StepModel, key: string): SampleParts {
  const headers = evaluate(feed.headers ?? {}, model, key)
  return {
    key: exactData(evaluate(feed.key ?? key, model, key)),
    value: exactData(evaluate(feed.value, model, key)),
    headers,
  } as SampleParts
}

export function recordOfSample(definition: Definition, operation: InputOperation): Required<RecordParts> {
  const { own, all, entity } = sampleStepOf(definition, operation)!
  const id = FIRST_ID + operation.id
  const { key } = operation.input!.entity!
  const { feed, model, identities } = own
  const parts = partsOf(own, key)
  const links = linksOf(own, all)
  const fields = fieldsOfSample(parts)
  // Each sample numbers its UUIDs by itself, so a shared value takes its text from the first step that has it.
  const linkedText = (path: string): string => {
    const first = links.get(path)!
    const text = String(fieldsOfSample(partsOf(first.step, key)).get(first.path))
    return renumbered(text, first.step.model, entity + earlierValues(first, all))
  }
  const isPartOf = (path: string, other: string): boolean =>
    isOfKey(other) && identities.get(other)?.includes(identities.get(path)!) === true
  const changed = mapFields(parts, (field, names): FieldValue => {
    const path = names.join('.')
    if (links.has(path)) return typeof field === 'string' ? linkedText(path) : Number(linkedText(path))
    // A key that the feed makes must keep the steps in one partition.
    if (!identities.has(path))
      return renumbered(
        definition.inventedValue?.(feed.name, path, field, id) ?? field,
        model,
        isOfKey(path) ? entity : id,
      )
    const inKey = [...links.keys()].find(other => isPartOf(other, path))
    if (inKey !== undefined && typeof field === 'string')
      return renumbered(
        field.replace(String(fields.get(inKey)), () => linkedText(inKey)),
        model,
        entity,
      )
    const isKey = [...links.keys()].some(other => isOfKey(other) && identities.get(other) === identities.get(path))
    return renumbered(field, model, isKey || inKey !== undefined ? entity : id)
  })
  return {
    key: isPlain(evaluate(feed.key, model, key))
      ? dataOf(changed.key, feed.keySchema)
      : samplePart(feed.key!, entity, key),
    value: dataOf(changed.value, feed.schema),
    headers: isPlain(parts.headers) ? changed.headers : samplePart(feed.headers!, id, key),
  }
}

/** Returns the rows that the feeds seed for the numbers of each entity, since its steps refer to them by these. */
export function seedsOfSamples(definition: Definition, plan: readonly PlanOperation[]): readonly Seed[] {
  return inputGroups(plan).flatMap(steps => {
    const { all = [], entity = 0 } = sampleStepOf(definition, steps[0]!) ?? {}
    return [entity, ...otherNumbersOf(definition, steps)].flatMap(number =>
      mergedSeeds(
        all.map(({ feed, model }) => renumbered(feed.seed?.(model) ?? {}, model, number)),
        number,
      ),
    )
  })
}
