/**
 * Builds the input variant `entities`. It links related kinds of records, such as an order and its payment, into a
 * chain, and sends them as the steps of one entity with a common key.
 */
import { groupBy } from '../../../base/group-by.ts'
import { isEntityStep, toFeed } from '../../../config/input.ts'
import type { PlanOperation } from '../../../config/workload.ts'
import { lateTopicsOf } from '../feeds/options.ts'
import { fieldsOfSample } from '../feeds/samples/sample-fields.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { FIRST_ENTITY, renumbered } from './field-values.ts'
import { rowsOf, selectorOf } from './seed-rows.ts'
import { type Fields, isOfKey, type Template } from './template.ts'
import type { VariableInput, Variation } from './variation.ts'
import { relationOf } from '../input/sample-steps.ts'

interface Kind {
  readonly template: Template
  /** The id of a record of this kind. */
  readonly model: number
}

interface LinkedKind extends Kind {
  /** The fields that name the entity, with `FIRST_ENTITY` as its number. */
  readonly links: Fields
}

type Chain = readonly LinkedKind[]
type Send = Extract<PlanOperation, { readonly f: 'send' }>

/**
 * The id of a send determines its step and entity. The steps of a plan have the ids just below this one, so the records
 * that conditions add get higher ids, and belong to no entity.
 */
const END_OF_STEPS = 12_000
const MAX_STEPS = 1_000
const MAX_CHAINS = 4

export function entitySteps({ definition, templates }: VariableInput): Variation | undefined {
  const fed = templates.filter(({ isRequest, name }) => !isRequest && !lateTopicsOf(definition).includes(name))
  // If the definition says which samples of a feed belong together, nothing is left to guess.
  const open = fed.filter(({ loaded }) => !loaded?.steps.length)
  const kinds = open.flatMap(template => template.kinds.map(model => ({ template, model })))
  const sampled = kinds.filter(one => one.template.loaded)
  const others = kinds.filter(one => !one.template.loaded)
  const chains = [...chainsOfSamples(sampled), ...chainsOfSeeds(others)].slice(0, MAX_CHAINS)
  if (chains.length === 0) return undefined
  // The baseline has both orders, so a service that relies on one of them rejects this variant.
  const turns = chains.flatMap(chain => [chain, inOtherOrder(chain)].map(steps => ({ steps, first: chain[0]! })))
  const round = turns.flatMap(({ steps, first }, turn) => steps.map(step => ({ step, first, turn })))
  const placeOf = (send: number) => {
    const back = END_OF_STEPS - 1 - send
    if (back < 0 || back >= MAX_STEPS) return undefined
    const place = round.at(-1 - (back % round.length))!
    return { ...place, number: FIRST_ENTITY + Math.floor(back / round.length) * turns.length + place.turn }
  }
  return {
    changeOf(template, id) {
      const place = placeOf(id - FIRST_ID)
      if (place?.step.template !== template) return undefined
      const { step, first, number } = place
      const fields = new Map(renumbered([...step.links], FIRST_ENTITY, number))
      return {
        fields,
        model: step.model,
        defaultKey: String(renumbered([...first.links.values()][0], FIRST_ENTITY, number)),
        seed: renumbered(template.seedOf(step.model), step.model, id),
        // The earlier steps create the rows that a later step would have seeded.
        entity: { number, seed: renumbered(first.template.seedOf(first.model), first.model, number) },
      }
    },
    arrange(operations) {
      const isFree = (one: PlanOperation): one is Send =>
        one.f === 'send' &&
        !one.broken &&
        !isEntityStep(one) &&
        round.some(({ step }) => step.template.name === one.topic)
      const sends = operations.filter(isFree).slice(-MAX_STEPS)
      const placed = sends.map((send, at) => ({ send, id: END_OF_STEPS - sends.length + at }))
      const steps = new Map<PlanOperation, Send>()
      for (const [number, own] of groupBy(placed, ({ id }) => placeOf(id)!.number))
        for (const { send, id } of own) {
          const { step, turn } = placeOf(id)!
          if (own.length < turns[turn]!.steps.length) continue
          const feedIndex = definition.feeds.findIndex(({ name }) => name === step.template.name)
          const { at } = number % 3 === 0 ? send : own[0]!.send
          steps.set(send, {
            ...send,
            id,
            at,
            ...toFeed(feedIndex),
            topic: step.template.name,
            client: sends[0]!.client,
          })
        }
      return operations.map(one => steps.get(one) ?? one).sort((a, b) => a.at - b.at)
    },
  }
}

/** Reverses a chain as far as Kafka could, which only keeps the order of records with the same topic and key. */
function inOtherOrder(chain: Chain): Chain {
  const queueOf = (step: LinkedKind): unknown => {
    const { template, model, links } = step
    const hasOwnKey = [...template.identitiesOf(model).keys()].some(path => isOfKey(path) && !links.has(path))
    return hasOwnKey || template.sampleOf(model)?.key === null ? step : template
  }
  return [...groupBy(chain, queueOf).values()].reverse().flat()
}

/** Links the samples that have an equal identifying value into chains, in the order of their file. */
function chainsOfSamples(kinds: readonly Kind[]): readonly Chain[] {
  const numberOf = ({ template, model }: Kind): number => template.sampleOf(model)!.number
  const identities = kinds
    .toSorted((a, b) => numberOf(a) - numberOf(b))
    .flatMap(kind => {
      const original = fieldsOfSample(kind.template.sampleOf(kind.model)!)
      const paths = [...kind.template.identitiesOf(kind.model).keys()].filter(path => original.has(path))
      return paths.map(path => ({ kind, path, value: String(original.get(path)) }))
    })
  const equal = groupBy(identities, ({ path, value }) => relationOf(path, value))
  const related = [...equal.values()].map(fields => ({ fields, members: [...new Set(fields.map(one => one.kind))] }))
  const chains: Chain[] = []
  const used = new Set<Kind>()
  for (const { members } of related.toSorted((a, b) => b.members.length - a.members.length)) {
    if (members.length < 2 || members.some(kind => used.has(kind))) continue
    for (const kind of members) used.add(kind)
    const common = related.filter(other => other.members.filter(kind => members.includes(kind)).length > 1)
    const linksOf = (kind: Kind) =>
      common.flatMap(({ fields }) =>
        fields.flatMap(one => (one.kind === kind ? linked(kind, one.path, fields[0]!.kind, fields[0]!.path) : [])),
      )
    chains.push(members.map(kind => ({ ...kind, links: new Map(linksOf(kind)) })))
  }
  return chains
}

/**
 * Links the kinds of records that come from functions, which do not show what belongs together. A kind that needs a
 * seeded row follows a kind that has the same field and needs none. Which longer sequences are legal is not known.
 */
function chainsOfSeeds(kinds: readonly Kind[]): readonly Chain[] {
  const rowsFor = ({ template, model }: Kind) => rowsOf(template.seedOf(model))
  return kinds.flatMap(later => {
    const path = rowsFor(later).flatMap(row => selectorOf(later.template, later.model, row) ?? [])[0] ?? ''
    const creating = kinds.filter(one => rowsFor(one).length === 0 && one.template.identitiesOf(one.model).has(path))
    const first = creating.find(({ template }) => template === later.template) ?? creating[0]
    return first ? [[first, later].map(kind => ({ ...kind, links: new Map(linked(kind, path, first, path)) }))] : []
  })
}

/** The field and its copies get the text of the first step, since each sample numbers its UUIDs by itself. */
function linked({ template, model }: Kind, path: string, first: Kind, firstPath: string) {
  const own = String(template.fieldsOf(model).get(path))
  const text = renumbered(String(first.template.fieldsOf(first.model).get(firstPath)), first.model, model)
  return [...template.copiesOf(path, model)].map(([name, field]) => {
    const same = typeof field === 'string' ? field.replace(own, () => text) : field
    return [name, renumbered(same, model, FIRST_ENTITY)] as const
  })
}
