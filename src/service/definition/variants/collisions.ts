/**
 * Builds the input variants in which two records meet in one row, once in one batch and once in two. `collisions` has
 * every ordered pair of the kinds of record. `upserts` has only second changes of the kinds that upsert the row.
 */
import { groupBy } from '../../../base/group-by.ts'
import { isEntityStep, toFeed } from '../../../config/input.ts'
import type { InputVariant } from '../../../config/variants.ts'
import type { PlanOperation } from '../../../config/workload.ts'
import { lateTopicsOf } from '../feeds/options.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { FIRST_ENTITY, renumbered } from './field-values.ts'
import { updatedFields } from './sampled-entities.ts'
import { rowsOf } from './seed-rows.ts'
import type { Fields, Template } from './template.ts'
import type { RecordChange, VariableInput, Variation } from './variation.ts'

/** The records of a topic have this many kinds at most, since the number of pairs grows with its square. */
const MAX_KINDS = 6
const MAX_PAIRS = 2 * MAX_KINDS ** 2
/** The id of a send tells its pair. Records that conditions add get higher ids, and belong to none. */
const FIRST_SEND = 11_000

/** A kind of record that names the row. */
export interface RowKind {
  readonly template: Template
  /** The ids of records of this kind, which may differ in their amounts. */
  readonly models: readonly number[]
  /** The fields that select the row, and their copies, such as the key. */
  readonly paths: readonly string[]
}

type Send = Extract<PlanOperation, { readonly f: 'send' }>

/** Records are of one kind if they differ only in numbers, so a type, another field or a tombstone makes a new one. */
export const kindOf = (template: Template, id: number): string =>
  [...template.fieldsOf(id)]
    .map(([path, field]) => (template.identitiesOf(id).has(path) ? path : `${path} ${field}`))
    .join()
    .replace(/\d+/g, '')

/** @param fields those that hold the key of the row */
export function kindsOfRow({ definition, templates }: VariableInput, fields: readonly string[]): readonly RowKind[] {
  const fed = templates.filter(({ isRequest, name }) => !isRequest && !lateTopicsOf(definition).includes(name))
  return fed.flatMap(template => {
    // A tombstone has only the key, which the other kinds show to be a copy of the field.
    const copies = fields.map(field => template.kinds.flatMap(id => [...template.copiesOf(field, id).keys()]))
    const kinds = [...groupBy(template.examined, id => kindOf(template, id)).values()].flatMap(models => {
      const own = [...template.identitiesOf(models[0]!).keys()]
      const namesRow = copies.every(paths => paths.some(path => own.includes(path)))
      return namesRow ? { template, models, paths: own.filter(path => copies.flat().includes(path)) } : []
    })
    return kinds.slice(0, MAX_KINDS)
  })
}

export function collisions(input: VariableInput, { field = '', upserting }: InputVariant): Variation | undefined {
  const kinds = kindsOfRow(input, field.split(','))
  const pairs = kinds
    .flatMap((first, at) =>
      upserting === undefined
        ? kinds.flatMap(second => (second.template === first.template ? [[first, second] as const] : []))
        : upserting.includes(at + 1)
          ? [[first, first] as const]
          : [],
    )
    .slice(0, MAX_PAIRS)
  if (pairs.length === 0) return undefined
  // Each pair has two rows: the first gets its records at the same instant, and the second gets them apart.
  const rows = pairs.flatMap(pair => [pair, pair])
  return {
    changeOf(template, id) {
      const index = id - FIRST_ID - FIRST_SEND
      const row = Math.floor(index / 2)
      return rows[row]?.[0].template === template ? stepOf(input, rows[row], { id, row, step: index % 2 }) : undefined
    },
    arrange(operations) {
      const sends = operations.filter((one): one is Send => one.f === 'send')
      const others = operations.filter(
        one => !isEntityStep(one) && !(one.f === 'send' && kinds.some(({ template }) => template.name === one.topic)),
      )
      const [model] = sends.toSorted((a, b) => Number(isEntityStep(a)) - Number(isEntityStep(b)))
      if (model === undefined) return operations
      const times = sends.map(({ at }) => at)
      const start = Math.min(...times)
      const end = Math.max(...times)
      const timeAt = (share: number): number => start + Math.floor((end - start) * share)
      const steps = rows.flatMap(([{ template }], row) =>
        [0, 1].map((step): Send => {
          const share = (row + 1) / rows.length
          return {
            f: 'send',
            id: FIRST_SEND + 2 * row + step,
            at: timeAt(row % 2 === 0 ? share : (share + step) / 2),
            client: model.client,
            topic: template.name,
            // Only records of one partition can share a batch, whatever their keys are.
            partition: 0,
            key: `k${FIRST_ENTITY + row}`,
            ...toFeed(input.definition.feeds.findIndex(({ name }) => name === template.name)),
          }
        }),
      )
      return [...others, ...steps].sort((a, b) => a.at - b.at)
    },
  }
}

function stepOf(
  { definition }: VariableInput,
  pair: readonly [RowKind, RowKind],
  { id, row, step }: Readonly<Record<'id' | 'row' | 'step', number>>,
): RecordChange {
  const { template } = pair[0]
  const number = FIRST_ENTITY + row
  const [first, second] = pair.map(({ models }, at) => models[(row + at) % models.length]!) as [number, number]
  const model = step === 0 ? first : second
  const keyIn = (one: number): Fields => new Map(renumbered([...template.identitiesOf(one)], one, number))
  // Each sample numbers its UUIDs by itself, so both records take the text of the first.
  const key = pair[step]!.paths.map(path => [path, keyIn(first).get(path) ?? keyIn(model).get(path)!] as const)
  const changed = step === 0 ? [] : updatedFields(template, { first, model, step }, rowsOf(definition.seed))
  return {
    fields: new Map([...changed, ...key]),
    model,
    seed: renumbered(template.seedOf(model), model, id),
    // The first record creates the rows that the second would have seeded.
    entity: { number, seed: renumbered(template.seedOf(first), first, number) },
  }
}
