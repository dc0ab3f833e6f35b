/**
 * Declares `Variation`, which says how an input variant changes each record, and applies it to a service's definition.
 * A variant is the user's input with one change, such as records that share a key.
 */
import { evaluate } from '../../../../workloads/user/input/record-parts.ts'
import { groupBy } from '../../../base/group-by.ts'
import type { PlanOperation } from '../../../config/workload.ts'
import type { ResolvedService } from '../resolved-service.ts'
import type { FedTopicDefinition, RecordData, Seed } from '../feeds/definition.ts'
import { mapFields, type SampleParts } from '../feeds/samples/sample-fields.ts'
import { dataOf } from '../feeds/samples/sampled-input.ts'
import { inputOf, type SeededDefinition, type StepOrigin } from '../feeds/seeds.ts'
import type { RequestDefinition, RequestHeaders } from '../../hosting/requests/definition.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { renumbered, hasNumber } from './field-values.ts'
import { rowsOf, mergedSeeds } from './seed-rows.ts'
import { exactData, type Fields, type Template } from './template.ts'
import { sampleStepOf } from '../input/sample-steps.ts'
import { without } from '../../../base/without.ts'

export interface RecordChange {
  /** New values by path. */
  readonly fields: Fields
  /** The record is a copy of the record with this id. */
  readonly model?: number
  /** Replaces the key that the plan has generated. */
  readonly defaultKey?: string
  /** Replaces the record's seeded rows. */
  readonly seed?: Seed
  /** The record's entity, and the seeded rows that all records of that entity share. */
  readonly entity?: { readonly number: number; readonly seed: Seed }
}

export interface Variation {
  /** Returns the change to a record, if any. It depends on the id alone, so shrinking changes no other record. */
  changeOf(template: Template, id: number): RecordChange | undefined
  /** Replaces `seed` of the service. */
  readonly seed?: Seed | undefined
  /** Replaces the entities of the definition. */
  readonly invented?: Pick<SeededDefinition, 'entities' | 'inventedValue'>
  /** Changes a generated plan so that related records meet. */
  arrange?(operations: readonly PlanOperation[]): readonly PlanOperation[]
  /** See `SeededDefinition`. */
  readonly isSpared?: (template: Template, id: number) => boolean
  readonly orderedEntityOf?: (template: Template, id: number) => number | undefined
}

export interface VariableInput {
  readonly definition: ResolvedService
  readonly templates: readonly Template[]
}

type Changes = (id: number) => RecordChange | undefined

export function variedDefinition(
  { definition, templates }: VariableInput,
  variation: Variation,
): SeededDefinition & ResolvedService {
  const changes = new Map(templates.map(one => [one.name, cached(id => variation.changeOf(one, id))]))
  const varied = <T extends Template['given']>(given: T, partsOf: (given: T, changeOf: Changes) => Partial<T>): T => {
    const template = templates.find(one => one.given === given)
    if (template === undefined) return given
    const changeOf = changes.get(template.name)!
    const seed = (id: number): Seed => changeOf(id)?.seed ?? template.seedOf(id)
    const hasSeed = given.seed !== undefined || template.kinds.some(id => rowsOf(seed(id)).length > 0)
    return { ...given, ...partsOf(given, changeOf), ...(hasSeed && { seed }) }
  }
  const { isSpared, orderedEntityOf } = variation
  const bySource = <T>(ask: (template: Template, id: number) => T, source: string, id: number): T | undefined => {
    const template = templates.find(({ name }) => name === source)
    return template && ask(template, id)
  }
  return {
    // The user's check may rely on the input of the definition.
    ...without(definition, ['check']),
    ...variation.invented,
    feeds: definition.feeds.map(feed => varied(feed, partsOfFeed)),
    ...(definition.requests && { requests: definition.requests.map(request => varied(request, partsOfRequest)) }),
    ...(variation.seed !== undefined && { seed: variation.seed }),
    ...(isSpared && { isSpared: (source, id) => bySource(isSpared, source, id) === true }),
    ...(orderedEntityOf && { orderedEntityOf: (source, id) => bySource(orderedEntityOf, source, id) }),
    originOf: (source, id) => bySource(one => originOf(one, id, changes.get(source)!(id)), source, id),
    seedsOfEntities(operations) {
      const modelOf = (one: PlanOperation): number => sampleStepOf(definition, one)?.own.model ?? FIRST_ID + one.id
      const entities = operations
        .toSorted((a, b) => a.id - b.id)
        .flatMap(one => changes.get(inputOf(one) ?? '')?.(modelOf(one))?.entity ?? [])
      return [...groupBy(entities, ({ number }) => number)].flatMap(([number, all]) =>
        mergedSeeds(
          all.map(({ seed }) => seed),
          number,
        ),
      )
    },
  }
}

function originOf(template: Template, id: number, change: RecordChange | undefined): StepOrigin {
  if (change?.entity === undefined) return { isVaried: true }
  const { fields, model = id, entity } = change
  const isReplaced = (path: string): boolean => fields.has(path) && !hasNumber(fields.get(path), id)
  const isUnnamed = [...template.identitiesOf(model).keys()].every(isReplaced)
  return {
    isVaried: true,
    sample: template.sampleOf(model)?.number,
    entity: entity.number,
    ...(isUnnamed && { isUnnamed }),
  }
}

function cached(changeOf: Changes): Changes {
  const known = new Map<number, RecordChange | undefined>()
  return id => (known.has(id) ? known : known.set(id, changeOf(id))).get(id)
}

function variedPart<T = RecordData>(given: unknown, part: keyof SampleParts, changeOf: Changes, schema?: unknown) {
  return (id: number, key: string | null = null): T => {
    const { fields, model = id } = changeOf(id) ?? {}
    const data = evaluate(given, model, key)
    if (fields === undefined || fields.size === 0) return data as T
    const parts = { headers: {}, value: null, [part]: exactData(data) } as SampleParts
    const changed = mapFields(parts, (field, names) => fields.get(names.join('.')) ?? renumbered(field, model, id))
    return (part === 'headers' ? changed.headers : dataOf(changed[part], schema)) as T
  }
}

export interface VariedFeed extends FedTopicDefinition {
  /** The user's feed states no key, so `key` only returns what the trial has generated. */
  readonly hasDefaultKey?: true
}

function partsOfFeed(feed: FedTopicDefinition, changeOf: Changes): Partial<VariedFeed> {
  const ownKey = feed.key && variedPart(feed.key, 'key', changeOf, feed.keySchema)
  return {
    ...(ownKey === undefined && { hasDefaultKey: true }),
    key(id, drawn) {
      const usual = changeOf(id)?.defaultKey ?? drawn
      return ownKey === undefined ? usual : ownKey(id, usual)
    },
    ...(feed.value && { value: variedPart(feed.value, 'value', changeOf, feed.schema) }),
    ...(feed.headers && { headers: variedPart<RequestHeaders>(feed.headers, 'headers', changeOf) }),
  }
}

const partsOfRequest = ({ body, headers }: RequestDefinition, changeOf: Changes): Partial<RequestDefinition> => ({
  ...(body && { body: variedPart(body, 'value', changeOf) }),
  ...(headers && { headers: variedPart<RequestHeaders>(headers, 'headers', changeOf) }),
})
