/**
 * Follows an entity by its key. That is the id of an earlier step if later ones have it from its response, or else the
 * key of the entity's first request. Any step may write the key, so it shows no more than that the entity has reached a
 * sink. The id check gives the earlier step one side effect in each such sink, and the state comparison has the others.
 *
 * For example, request 7 books a room, and record 8 has the deposit for booking 7.
 * 1. The row `{ deposit: 8, booking: 7 }` is a result of step 8 alone. So is a dead letter with that record.
 * 2. The events `{ booking: 7, type: 'held' }` and `{ booking: 7, type: 'paid' }` are no repeat of step 7.
 * 3. After the delivery of record 8, an update of booking 7 may belong to either step, as a write without an id does.
 */
import { groupBy } from '../../../base/group-by.ts'
import { RECORD_IDS } from '../../../base/names/record-ids.ts'
import { isSameSink } from '../../../base/names/sink-name.ts'
import { idsIn, isStored, type SideEffect } from '../../side-effects.ts'
import type { ObservedStep, RunObservation } from './observation.ts'
import type { SinkWrite } from '../../record/writes.ts'

/** By the id of a step, the later steps of its entity that contain it. */
type Referrers = ReadonlyMap<number, readonly ObservedStep[]>

export function withEntityKeys(run: RunObservation): RunObservation {
  const referrers = referrersIn(run.steps)
  const ownerOf = keyOwners(run.steps)
  if (referrers.size === 0 && ownerOf === undefined) return run
  const writes = run.writes.map(write => {
    const isOwn = (id: number): boolean =>
      !referrers.get(id)?.some(({ deliveries: [at = Infinity] }) => at <= write.time)
    const own = (ids: ReadonlySet<number>) => new Set([...ids].filter(isOwn))
    return { ...write, ids: own(write.ids), ...(write.transactionIds && { transactionIds: own(write.transactionIds) }) }
  })
  const followed = (effects: readonly SideEffect[]) =>
    withOwners(withoutReferences(effects, referrers, writes), ownerOf)
  const all = [...run.effects, ...(run.forwarded ?? [])]
  const owners = new Set(all.map(({ text }) => ownerOf?.(text)))
  const foundByKey = new Set(run.steps.flatMap(({ follows }) => (follows && owners.has(follows) ? follows : [])))
  return {
    ...run,
    steps: run.steps.map(step => ({
      ...step,
      ...(referrers.has(step.id) && { isReferenced: true as const }),
      ...(foundByKey.has(step.id) && { isFoundByKey: true as const }),
    })),
    writes,
    effects: followed(run.effects),
    forwarded: followed(run.forwarded ?? []),
  }
}

function referrersIn(steps: readonly ObservedStep[]): Referrers {
  const byId = new Map<number | undefined, ObservedStep>(steps.map(step => [step.id, step]))
  const referrers = new Map<number, ObservedStep[]>()
  for (const step of steps.filter(({ follows }) => follows)) {
    const { record, headers, request } = step
    const ids = idsIn(JSON.stringify([record?.value, headers, request?.path, request?.headers, request?.body]))
    for (let earlier = byId.get(step.follows); earlier !== undefined; earlier = byId.get(earlier.follows))
      if (ids.has(earlier.id)) referrers.set(earlier.id, [...(referrers.get(earlier.id) ?? []), step])
  }
  return referrers
}

/** Leaves the id of a referenced step in one side effect of each sink, unless only later steps have reached that sink. */
function withoutReferences(effects: readonly SideEffect[], referrers: Referrers, writes: readonly SinkWrite[]) {
  const mentions = effects.flatMap(effect => {
    const ids = idsIn(effect.text)
    return [...ids].flatMap(id => {
      const later = referrers.get(id)
      return later === undefined ? [] : { effect, id, isOfLater: later.some(step => ids.has(step.id)) }
    })
  })
  const texts = new Map<SideEffect, string>()
  for (const all of groupBy(mentions, ({ effect, id }) => `${id} ${effect.sink}`).values()) {
    const { id, effect: first } = all[0]!
    // A later step may have added its own id to the row that the earlier one has inserted.
    const hasRow = isStored(first.sink) && writes.some(({ sink, ids }) => ids.has(id) && isSameSink(sink, first.sink))
    const own = all.find(({ isOfLater }) => !isOfLater) ?? (hasRow ? all[0] : undefined)
    for (const { effect } of all.filter(one => one !== own))
      texts.set(
        effect,
        (texts.get(effect) ?? effect.text).replace(RECORD_IDS, one => (one === `${id}` ? '{id}' : one)),
      )
  }
  return effects.map(effect => (texts.has(effect) ? { ...effect, text: texts.get(effect)! } : effect))
}

/**
 * Returns a function that finds the first request of the one entity whose key is a word of a text, unless the text has
 * the id of a step. Other digits that look like an id do not count: about one random UUID in 130 has some.
 */
function keyOwners(steps: readonly ObservedStep[]): ((text: string) => number | undefined) | undefined {
  const firsts = steps.filter(({ request, follows }) => request?.key !== undefined && follows === undefined)
  // Any amount may equal a key that is a number, and any status one that is a plain word.
  const distinct = [...groupBy(firsts, ({ request }) => request!.key!)].filter(
    ([key, { length }]) => length === 1 && /\d/.test(key) && /[a-z]/i.test(key),
  )
  if (distinct.length === 0) return undefined
  const owners = new Map(distinct.map(([key, [step]]) => [key, step!.id]))
  const escaped = [...owners.keys()].map(key => key.replace(/[^\w-]/g, '\\$&'))
  const pattern = new RegExp(`(?<![a-z\\d])(?:${escaped.join('|')})(?![a-z\\d])`, 'gi')
  const sent = new Set(steps.map(({ id }) => id))
  return text => {
    if ([...idsIn(text)].some(id => sent.has(id))) return undefined
    const [owner, other] = new Set(text.match(pattern)?.flatMap(key => owners.get(key) ?? []))
    return other === undefined ? owner : undefined
  }
}

/** Adds the id of its first request to the first side effect in each sink that has only the key of an entity. */
function withOwners(effects: readonly SideEffect[], ownerOf: ReturnType<typeof keyOwners>): readonly SideEffect[] {
  if (ownerOf === undefined) return effects
  const reached = new Set(effects.flatMap(({ sink, text }) => [...idsIn(text)].map(id => `${id} ${sink}`)))
  return effects.map(effect => {
    const id = ownerOf(effect.text)
    if (id === undefined || reached.has(`${id} ${effect.sink}`)) return effect
    reached.add(`${id} ${effect.sink}`)
    return { ...effect, text: `${id} in ${effect.text}` }
  })
}
