/**
 * Chooses the input variants of a service, and builds a variant from its name. A variant is the user's input with one
 * change, such as records that share a key. Each costs a baseline run, so only the few most promising are chosen.
 */
import { isSameSink } from '../../../base/names/sink-name.ts'
import type { Guard } from '../../../config/injection-point.ts'
import {
  type InputVariant,
  isMixed,
  mixedName,
  parseVariant,
  partsOfVariant,
  type UpdatesCandidate,
  variantName,
} from '../../../config/variants.ts'
import { isSwitchedOff } from '../feeds/variant-options.ts'
import type { RunObservation } from '../../verdict/observation/observation.ts'
import { idsIn, isStored, type SideEffect } from '../../side-effects.ts'
import { entitySteps } from './entity-steps.ts'
import { mixedInput } from './mixed-input.ts'
import { guardedValues, largeAmounts, valueNear } from './other-values.ts'
import { sampledSteps } from './sampled-entities.ts'
import { selectorOf } from './seed-rows.ts'
import { distinctEntities, sharedField, smallSeeds } from './shared-entities.ts'
import { isOfKey, type Template } from './template.ts'
import type { VariableInput, Variation } from './variation.ts'
import { inventedSequences } from './invented-sequences.ts'
import { collisions } from './collisions.ts'

const MOST = { all: 6, shared: 3, values: 2, updates: 2 }

/** @returns undefined if the variant would change nothing in this input */
export function variationOf(input: VariableInput, name: string): Variation | undefined {
  if (isMixed(name)) return mixedInput(input, partsOfVariant(name), part => variationOf(input, part))
  const variant = parseVariant(name)
  const { kind, field = '', value = '' } = variant ?? {}
  switch (kind) {
    case 'distinct':
      return distinctEntities(input)
    case 'shared':
      return sharedField(input, field)
    case 'updates':
      return mixedInput(input, [name], () => undefined)
    case 'entities':
      return entitySteps(input)
    case 'sequences':
      return inventedSequences(input)
    case 'upserts':
    case 'collisions':
      return collisions(input, variant!)
    case 'small-seeds':
      return smallSeeds(input)
    case 'large-amounts':
      return largeAmounts(input)
    case 'value':
      return valueNear(input, field, value)
    case undefined:
      return undefined
  }
}

/** @param baseline the run without faults of the unchanged input */
export function chooseVariants(input: VariableInput, baseline: RunObservation, guards: readonly Guard[]) {
  // Samples whose only identity is their entity can share it in the mixed input alone.
  const exists = (name: string): boolean => [name, mixedName([name])].some(one => variationOf(input, one))
  const usable = (variants: readonly InputVariant[], most = Infinity): readonly string[] =>
    [...new Set(variants.map(variantName))]
      .filter(name => !isSwitchedOff(input.definition, name) && exists(name))
      .slice(0, most)
  const fields = input.templates.flatMap(template => identifyingFields(template, baseline))
  const ranked = fields.toSorted((a, b) => b.rank - a.rank)
  const sharing = ranked.map(({ field }): InputVariant => ({ kind: 'shared', field }))
  const shared = usable(sharing, MOST.shared)
  const early = (ranked[0]?.rank ?? 0) >= RANKS.sampled ? 1 : 0
  return [
    ...usable([{ kind: 'small-seeds' }]),
    ...shared.slice(0, early),
    ...usable([{ kind: 'entities' }]),
    ...usable(guardedValues(input, guards), MOST.values),
    ...usable([{ kind: 'distinct' }]),
    ...shared.slice(early, early + 1),
    ...usable([{ kind: 'large-amounts' }]),
    ...shared.slice(early + 1),
  ].slice(0, MOST.all)
}

/** Returns the fields by which records may update a row, unless samples show such updates. The likeliest is first. */
export function updatesCandidates(input: VariableInput, baseline: RunObservation): readonly UpdatesCandidate[] {
  const found = input.templates.flatMap(template =>
    examinedIds(template, baseline).flatMap(id =>
      baseline.state.flatMap(row => {
        const field = isStored(row.sink) && idsIn(row.text).has(id) ? selectorIn(template, id, row) : undefined
        if (field === undefined || sampledSteps(template, field).length > 0) return []
        const write = baseline.writes.find(({ sink, ids }) => isSameSink(sink, row.sink) && ids.has(id))
        const isKeyed = [...template.copiesOf(field, id).keys()].some(isOfKey)
        const name = variantName({ kind: 'updates', field })
        const shared = variantName({ kind: 'shared', field })
        return write === undefined ? [] : { name, shared, isKeyed, isUpsert: write.overwrites === true }
      }),
    ),
  )
  const rank = ({ isUpsert, isKeyed }: UpdatesCandidate): number => 2 * Number(isUpsert) + Number(isKeyed)
  const ranked = found.sort((a, b) => rank(b) - rank(a))
  // Records that never share a field do not update by it either.
  const isOn = ({ name, shared }: UpdatesCandidate) => ![name, shared].some(one => isSwitchedOff(input.definition, one))
  return ranked
    .filter(({ name }, at) => at === ranked.findIndex(other => other.name === name))
    .filter(one => isOn(one) && variationOf(input, one.name) !== undefined)
    .slice(0, MOST.updates)
}

const examinedIds = (template: Template, { steps }: RunObservation): readonly number[] =>
  steps
    .flatMap(({ id, source, kind }) => (source === template.name && kind === undefined ? id : []))
    .slice(0, 4 * template.kinds.length)

/**
 * How promising it is to let records share a field, best first: it is the key that several samples share, it selects a
 * row that is updated (best if samples share it too), samples share it, it is the key of its record or of another row,
 * or it is listed in `ids` of the samples.
 */
const RANKS = { sampledKey: 6, sampledAndUpdated: 5, updated: 4, sampled: 3, key: 2, declared: 1 }

function identifyingFields(template: Template, baseline: RunObservation) {
  const { state, writes } = baseline
  const updated = [...new Set(writes.flatMap(({ sink, overwrites }) => (overwrites === true ? sink : [])))]
  return examinedIds(template, baseline).flatMap(id => {
    const rows = state.filter(({ text }) => idsIn(text).has(id))
    const selectors = (some: readonly SideEffect[]) => some.map(row => selectorIn(template, id, row))
    const ofUpdates = selectors(rows.filter(({ sink: place }) => updated.some(sink => isSameSink(sink, place))))
    const ofRows = selectors(rows)
    return [...template.identitiesOf(id).keys()].flatMap(field => {
      const copies = template.copiesOf(field, id)
      const [first] = copies.keys()
      const isSampled = sampledSteps(template, field).length > 0
      if (first !== field || !template.canShare(copies, id, isSampled)) return []
      if (isSampled && [...copies.keys()].some(isOfKey)) return { field, rank: RANKS.sampledKey }
      if (ofUpdates.includes(field)) return { field, rank: isSampled ? RANKS.sampledAndUpdated : RANKS.updated }
      if (isSampled) return { field, rank: RANKS.sampled }
      if (ofRows.includes(field) || [...copies.keys()].some(isOfKey)) return { field, rank: RANKS.key }
      return template.loaded === undefined ? [] : { field, rank: RANKS.declared }
    })
  })
}

/** Returns the record's field that selects this row. A row with a generated key is found by another column. */
function selectorIn(template: Template, id: number, { sink, key = [], row, fields }: SideEffect): string | undefined {
  const cells = row ?? { key: fields?.['key'] }
  const ofKey = Object.fromEntries(key.map(column => [column, String(cells[column]).split(':').at(-1)]))
  return [ofKey, cells].map(one => selectorOf(template, id, { table: sink, row: one })).find(Boolean)
}
