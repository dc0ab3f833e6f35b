/**
 * Builds the input variants that decide which records share an entity, such as an account or a product: `shared` makes
 * records share one, `distinct` gives each record a separate one, and `small-seeds` makes seeded quantities run out.
 */
import { groupBy } from '../../../base/group-by.ts'
import { below, draw32 } from '../../../base/random.ts'
import { isEntityStep } from '../../../config/input.ts'
import type { PlanOperation } from '../../../config/workload.ts'
import type { Seed } from '../feeds/definition.ts'
import { SHARED_NUMBERS } from '../feeds/samples/sample-fields.ts'
import { inputOf } from '../feeds/seeds.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { FIRST_ENTITY, hasNumber, renumbered } from './field-values.ts'
import { mapRows, mergedRows, quantitiesOf, rowsOf, seedOfRows, selectorOf, withQuantities } from './seed-rows.ts'
import { type Fields, type Template, isOfKey } from './template.ts'
import type { RecordChange, VariableInput, Variation } from './variation.ts'
import { isModelId, ordinaryId } from '../feeds/samples/model-ids.ts'

/**
 * Entities alternately get five and six consecutive records, so that each kind of record is the first of some entity.
 * Many small entities repeat the writes that can race: the first insert of a row, and the last item of a stock.
 */
export const RECORDS_PER_ENTITY = 5.5
/** A seeded number up to this may be a percentage, and is not multiplied. */
const MAX_RATE = 100
/** For how many records a small quantity suffices, in the row of an entity and in a row of the service's `seed`. */
const SERVED = { entity: 2, service: 4 }
/** A fault hits the first record of a real process that reaches its point, so that record must take the last item. */
const SERVED_BY_PROCESSES = 1

const entityOf = (id: number): number => FIRST_ENTITY + Math.floor((ordinaryId(id) - FIRST_ID) / RECORDS_PER_ENTITY)

export function sharedField(input: VariableInput, path: string): Variation | undefined {
  return ifItChanges(input, {
    changeOf(template, id) {
      // The sample is chosen by a hash, because samples that took turns would never bring two withdrawals in a row.
      const model = isModelId(id)
        ? id
        : id + below(draw32(0, 'sample of record', id), template.loaded?.singles.length || 1)
      const steps = Math.ceil(RECORDS_PER_ENTITY)
      return stepOfEntity(input, template, path, { id, model, number: entityOf(id), steps })
    },
    arrange: operations => together(input, operations),
  })
}

interface SharingRecord {
  readonly id: number
  /** The record is a copy of the record with this id. */
  readonly model: number
  /** The number of the record's entity. */
  readonly number: number
  /** The most steps that the entity can have. */
  readonly steps: number
}

/** @param isSampled the samples share this field too, so its records are different events even without an id */
export function stepOfEntity(
  { definition }: VariableInput,
  template: Template,
  path: string,
  { id, model, number, steps }: SharingRecord,
  isSampled = false,
): RecordChange | undefined {
  // The row replaces the rows of several records, so it must hold as much as they do together.
  const enough = (quantity: number): number => quantity * (quantity > MAX_RATE ? steps : 1)
  const seed = withQuantities(template.seedOf(model), rowsOf(definition.seed), enough)
  const change = sharing(template, model, template.copiesOf(path, model), seed, { number, isSampled })
  return change && { ...change, model, seed: renumbered(change.seed!, model, id) }
}

/** Makes the seeded quantities small, and lets records share their rows, so that they compete for the last items. */
export function smallSeeds(input: VariableInput): Variation | undefined {
  const { definition, templates } = input
  const constant = rowsOf(definition.seed)
  const served = definition.command === undefined ? SERVED.entity : SERVED_BY_PROCESSES
  const variation: Variation = {
    changeOf(template, id) {
      const seed = template.seedOf(id)
      const rows = rowsOf(seed).filter(row => quantitiesOf(row, constant).length > 0)
      if (rows.length === 0) return undefined
      // It is not known which amount a record takes from which column, or if it takes one item, so entities try each.
      const units = [...template.amountsOf(id).flatMap(amount => [amount, amount]), 1]
      const small = withQuantities(seed, constant, () => Math.ceil(served * units[entityOf(id) % units.length]!))
      const selectors = rows.map(row => template.copiesOf(selectorOf(template, id, row) ?? '', id))
      const choices = [new Map(selectors.flatMap(fields => [...fields])), ...selectors]
      const alone = { fields: new Map(), seed: entityOf(id) % 2 === 0 ? seed : withQuantities(seed, constant, () => 0) }
      return choices.map(fields => sharing(template, id, fields, small)).find(Boolean) ?? alone
    },
    arrange: operations => together(input, operations),
  }
  if (constant.every(row => quantitiesOf(row, constant).length === 0)) return ifItChanges(input, variation)
  const amounts = templates.flatMap(template => template.kinds.flatMap(id => template.amountsOf(id)))
  const most = Math.ceil(SERVED.service * (amounts.length === 0 ? 1 : Math.min(...amounts)))
  return { ...variation, seed: withQuantities(definition.seed!, constant, quantity => Math.min(quantity, most)) }
}

/** Undoes `shared` of samples, since a later record of an entity may hide the loss of an earlier one. */
export function distinctEntities(input: VariableInput): Variation | undefined {
  return ifItChanges(input, {
    changeOf(template, id) {
      const shared = [...template.fieldsOf(id)].filter(([path]) => template.loaded?.shared.has(path))
      const entity = SHARED_NUMBERS.find(number => shared.some(([, field]) => hasNumber(field, number)))
      const own = template.seedOf(id)
      if (entity === undefined || typeof own === 'string' || typeof input.definition.seed === 'string') return undefined
      const ofEntity = rowsOf(input.definition.seed).filter(({ table, row }) =>
        [table, ...Object.values(row)].some(cell => hasNumber(cell, entity)),
      )
      const rows = renumbered([...ofEntity, ...rowsOf(own)], entity, id)
      return { fields: new Map(renumbered(shared, entity, id)), seed: seedOfRows(mergedRows(rows, id)) }
    },
  })
}

export const ifItChanges = ({ templates }: VariableInput, variation: Variation): Variation | undefined =>
  templates.some(template => template.examined.some(id => variation.changeOf(template, id))) ? variation : undefined

/**
 * Returns the change that makes a record share these fields with its entity.
 * @param seed the rows of the entity, still with the id of this record
 */
function sharing(
  template: Template,
  id: number,
  fields: Fields,
  seed: Seed,
  { number, isSampled } = { number: entityOf(id), isSampled: false },
): RecordChange | undefined {
  if (!template.canShare(fields, id, isSampled)) return undefined
  // Two entities of the definition with one key would be created twice.
  if (isModelId(id) && !isSampled && [...fields.keys()].some(isOfKey)) return undefined
  const texts = [...fields.values()].filter(field => String(field) !== String(id))
  const others = [...template.identitiesOf(id)].flatMap(([path, field]) =>
    fields.has(path) || String(field) === String(id) ? [] : field,
  )
  // A row whose key is another field of the record, such as its order, must refer to the shared row.
  const own = mapRows(template.seedOf(id), ({ row }) => {
    if (!others.some(field => field === Object.values(row)[0])) return row
    const references = Object.entries(row).filter(([, cell], at) => at > 0 && texts.some(text => text === cell))
    return { ...row, ...Object.fromEntries(renumbered(references, id, number)) }
  })
  return {
    fields: new Map(renumbered([...fields], id, number)),
    seed: own,
    entity: { number, seed: renumbered(seed, id, number) },
  }
}

/** Three of four entities get their records at the same instant. One producer sends them, which keeps their order. */
function together({ templates }: VariableInput, operations: readonly PlanOperation[]): readonly PlanOperation[] {
  const own = operations.filter(one => !isEntityStep(one) && templates.some(({ name }) => name === inputOf(one)))
  const moved = new Map<PlanOperation, PlanOperation>()
  for (const all of groupBy(own, ({ f }) => f).values())
    for (const [entity, steps] of groupBy(all, ({ id }) => entityOf(FIRST_ID + id))) {
      // No record may move to an earlier time, at which its topic may not exist.
      const last = Math.max(...steps.map(({ at }) => at))
      for (const step of steps)
        moved.set(step, { ...step, client: all[0]!.client, at: entity % 4 < 3 ? last : step.at })
    }
  return operations.map(one => moved.get(one) ?? one).sort((a, b) => a.at - b.at)
}
