/**
 * Builds the mixed input, which combines several input variants in one plan, so that one experiment tests them all. The
 * part `shared` lets records share an entity, such as an account. The part `entities` adds chains of related samples.
 * The other parts change the values of the remaining single records. The variant `updates` has the same entities as
 * the part `shared`, but their versions and times grow although no samples show that.
 */
import { below, draw32 } from '../../../base/random.ts'
import { type InputVariant, parseVariant } from '../../../config/variants.ts'
import { lateTopicsOf } from '../feeds/options.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { FIRST_ENTITY } from './field-values.ts'
import {
  END_OF_IDS,
  entityStepOf,
  isChained,
  isSingle,
  LASTING_ENTITIES,
  MAX_STEPS,
  operationIdOf,
} from './mixed-ids.ts'
import { type MixedFeed, mixedOperations } from './mixed-plan.ts'
import { growingFields, grownFields, sampledSteps, updatedFields } from './sampled-entities.ts'
import { rowsOf } from './seed-rows.ts'
import { stepOfEntity } from './shared-entities.ts'
import type { Template } from './template.ts'
import type { RecordChange, VariableInput, Variation } from './variation.ts'
import { isModelId, ordinaryId } from '../feeds/samples/model-ids.ts'

/** The first number of an entity here. The numbers of the variant `entities` are lower. */
const FIRST_NUMBER = FIRST_ENTITY + 100_000
/** A single record skips at most this many ids to find one that a part changes. */
const MAX_SKIPPED = 20
const LEAST_SINGLES = 2
/** These ids have each step of the variant `entities` at least once. */
const CHAINED_IDS = Array.from({ length: 100 }, (_, n) => FIRST_ID + END_OF_IDS - 1 - n)

/** The records of one feed or route as the steps of entities. */
interface EntityChanges {
  readonly grows: boolean
  changeOf(id: number): RecordChange | undefined
}

/** @returns undefined if one of the parts cannot be mixed, or would change nothing in this input */
export function mixedInput(
  input: VariableInput,
  parts: readonly string[],
  variationOf: (name: string) => Variation | undefined,
): Variation | undefined {
  const ofKind = (...kinds: string[]) => parts.filter(name => kinds.includes(parseVariant(name)?.kind ?? ''))
  const [sharing] = ofKind('shared', 'updates').map(parseVariant)
  const all = input.templates.map(one => [one, sharing && stepsOf(input, one, sharing)] as const)
  // If an entity has versions, a feed whose samples do not show them would only send the same version again.
  const steps = new Map(all.some(([, own]) => own?.grows) ? all.filter(([, own]) => own?.grows) : all)
  const chains = parts.includes('entities') ? variationOf('entities') : undefined
  const values = ofKind('large-amounts', 'value').flatMap(name => {
    const variation = variationOf(name)
    return variation === undefined ? [] : { name, variation }
  })
  const shares = [...steps.values()].some(Boolean)
  if (Number(shares) + Number(chains !== undefined) + values.length !== parts.length) return undefined
  // Several parts may change the same record. The choice between two of them does not depend on any other part.
  const partOf = (template: Template, id: number) =>
    values
      .toSorted((a, b) => draw32(0, a.name, ordinaryId(id)) - draw32(0, b.name, ordinaryId(id)))
      .find(({ variation }) => variation.changeOf(template, id) !== undefined)
  const feedOf = (template: Template): MixedFeed => {
    const own = values.filter(({ variation }) => CHAINED_IDS.some(id => variation.changeOf(template, id)))
    return {
      shares: steps.get(template) !== undefined,
      grows: steps.get(template)?.grows === true,
      isChained: CHAINED_IDS.some(id => chains?.changeOf(template, id)),
      singles: Math.max(LEAST_SINGLES, own.length + 1),
      // A trial has few single records, so the parts take turns, and one turn leaves the record unchanged.
      singleId(from, nth) {
        const ids = Array.from({ length: MAX_SKIPPED }, (_, skipped) => from + skipped)
        return ids.find(id => partOf(template, FIRST_ID + id) === own[nth % (own.length + 1)]) ?? from
      },
    }
  }
  const early = input.templates.filter(({ name }) => !lateTopicsOf(input.definition).includes(name))
  const feeds = new Map(
    early.map(one => [one.name, feedOf(one)] as const).filter(([, feed]) => feed.shares || feed.isChained),
  )
  return {
    changeOf(template, id) {
      if (entityStepOf(id) !== undefined) return steps.get(template)?.changeOf(id)
      return isChained(id) ? chains?.changeOf(template, id) : partOf(template, id)?.variation.changeOf(template, id)
    },
    arrange: operations => mixedOperations(operations, feeds, sends => chains?.arrange!(sends) ?? sends),
    isSpared(template, id) {
      const { entity = LASTING_ENTITIES, step } = entityStepOf(id) ?? {}
      // A record with other values may reach an injection point that no step of an entity does.
      return (entity < LASTING_ENTITIES && step === 0) || (isSingle(id) && partOf(template, id) === undefined)
    },
    orderedEntityOf(template, id) {
      const own = steps.get(template)
      const { entity } = entityStepOf(id) ?? {}
      return own !== undefined && entity !== undefined && (entity < LASTING_ENTITIES || own.grows) ? entity : undefined
    },
  }
}

/** @returns undefined if the records cannot share this field */
function stepsOf(input: VariableInput, template: Template, variant: InputVariant): EntityChanges | undefined {
  const path = variant.field!
  const isInferred = variant.kind === 'updates'
  if (template.loaded?.singles.length === 0) return undefined
  const sampled = sampledSteps(template, path)
  const growing = growingFields(template, sampled)
  const grows = isInferred || growing.size > 0
  const modelOf = (id: number, step: number): number => {
    const { loaded } = template
    if (sampled.some(isModelId)) {
      const kind = sampled[step] ?? sampled[1 + below(draw32(0, 'sample of record', id), sampled.length - 1)]!
      return loaded!.modelOf(loaded!.sampleOf(kind).number, id)
    }
    const length = loaded?.singles.length || 1
    const models = Array.from({ length }, (_, offset) => id + offset)
    const isLike = (kind: number | undefined) => (model: number) => (model - (kind ?? NaN)) % length === 0
    // The first sample of an entity may create it, so that one is not repeated.
    const later = models.filter(model => !isLike(sampled[0])(model))
    return models.find(isLike(sampled[step])) ?? later[below(draw32(0, 'sample of record', id), later.length)]!
  }
  const changeOf = (id: number): RecordChange | undefined => {
    const { entity, step } = entityStepOf(id)!
    const model = modelOf(id, step)
    const number = FIRST_NUMBER + entity
    const change = stepOfEntity(
      input,
      template,
      path,
      { id, model, number, steps: MAX_STEPS },
      isInferred || sampled.length > 0,
    )
    if (change === undefined || !grows) return change
    const first = modelOf(FIRST_ID + operationIdOf({ entity, step: 0 }), 0)
    const grown =
      growing.size > 0
        ? grownFields(growing, step)
        : updatedFields(template, { first, model, step }, rowsOf(input.definition.seed))
    // Kafka keeps the order of the versions only if they have the same key.
    const defaultKey = String(change.fields.get(path))
    return { ...change, fields: new Map([...change.fields, ...grown]), defaultKey }
  }
  const examined = Array.from({ length: MAX_STEPS }, (_, step) => FIRST_ID + operationIdOf({ entity: 0, step }))
  return examined.some(changeOf) ? { grows, changeOf } : undefined
}
