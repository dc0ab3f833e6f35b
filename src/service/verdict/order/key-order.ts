/**
 * Checks that the steps (input records or requests) of each key or entity take effect in the order that
 * ordered-steps.ts defines. In each sink (a table, topic or endpoint) only the first side effect of a step counts, so a
 * redelivery is not a reordering. If steps overwrite a row, the row must end with the write of the last step.
 *
 * For example, the records A and B have one key, and A has the lower offset.
 * 1. Calls in the order A, B, A, B pass, since the first calls are in order.
 * 2. Calls in the order B, A are a reordering.
 * 3. So are the upserts A, B, A of one row, which leave A in it.
 *
 * All feeds (input topics) and HTTP routes are checked in every trial. A reordering is a failure in those that the
 * definition's `ordered` option names. It is also one in any feed if the option names none and the trial has the
 * condition `ordered`. Otherwise it is a risk.
 *
 * For input that `ordered` does not name, fewer side effects are compared. Output records must have equal keys. A
 * result that also stems from other input, the result of a request, and an overwritten row must contain the step's key.
 */
import { invariant } from '../../../base/assert.ts'
import type { ServiceFinding } from '../../service-finding.ts'
import type { ReorderedWrites } from '../../../../checkers/evidence/of-services.ts'
import type { AllowedDamage } from '../../../../checkers/exemptions.ts'
import { groupBy } from '../../../base/group-by.ts'
import type { Micros } from '../../../base/time.ts'
import type { UserFinding } from '../../../../workloads/user/scripts/finished-trial.ts'
import { orderedFeedsOf, orderedRoutesOf, type WithFeeds } from '../../definition/feeds/options.ts'
import { idsIn, isStored, type SideEffect } from '../../side-effects.ts'
import { toJson } from '../../../../workloads/user/input/stored-data.ts'
import {
  type OrderedStep,
  precedes,
  recordSequences,
  requestSequences,
  type Sequence,
  sourcesOfSteps,
} from './ordered-steps.ts'
import { type RowWrite, tableOf, writesOfRecords } from '../../record/writes.ts'
import type { ServiceRecord } from '../../record/service-record.ts'

export const OUT_OF_ORDER = 'out-of-order'

/** Describes a side effect or a write to a database, with the ids of the steps that it belongs to. */
interface OrderedEffect {
  readonly sink: string
  /** The scope within which effects are ordered: a table, a called address, or one partition of a topic. */
  readonly scope: string
  readonly ids: ReadonlySet<number>
  readonly time?: Micros
  /** It is absent for a write to a database. */
  readonly sideEffect?: SideEffect
}

type Written = Pick<ServiceRecord, 'effects' | 'rowWrites'>

interface Pair {
  readonly earlier: OrderedStep
  readonly later: OrderedStep
}

/** The step `later` has taken effect before the step `earlier`. */
interface Reordering extends Pair {
  readonly writes: ReorderedWrites
}

export interface KeyOrder {
  readonly findings: readonly UserFinding[]
  readonly risks: readonly AllowedDamage[]
  /** How often a side effect was compared with that of an earlier or a later step of its key. */
  readonly pairs: number
  /** Counts the compared pairs of records in each result sink. If a sink has none, its order was not checked. */
  readonly pairsBySink: Readonly<Record<string, number>>
}

/**
 * Returns the side effects, in the order in which they happened within each scope. No sorting is needed, because calls
 * are recorded as they take effect, and each partition is read in offset order at the end of the trial.
 */
function effectsIn({ effects, rowWrites }: Written): readonly OrderedEffect[] {
  const sent = effects.flatMap(sideEffect => {
    const { sink, name = '', text, file } = sideEffect
    const scope = sink.startsWith('topic ') ? name.replace(/ at offset.*/, '') : (file ?? sink)
    return isStored(sink) ? [] : [{ sink, scope, ids: idsIn(text), sideEffect }]
  })
  const rows = writesOfRecords(rowWrites).flatMap(({ table, ids, time, hasChanged }) =>
    hasChanged ? [{ sink: isStored(table) ? table : `table ${table}`, scope: `table ${table}`, ids, time }] : [],
  )
  return [...sent, ...rows]
}

/** Returns the words of a text with a space around each, so that `includes` matches only whole words. */
export const spacedWords = (text: string): string =>
  ` ${text
    .split(/[^\p{L}\d]+/u)
    .join(' ')
    .trim()} `

/**
 * Returns the key within which a side effect is ordered: that of an output record, or `key` if a row or call contains
 * it. A side effect without such a key is not compared.
 */
function orderingKeyOf({ position, fields, row }: SideEffect, key: string): string | undefined {
  if (position !== undefined) return (fields?.['key'] as string | null | undefined) ?? undefined
  return spacedWords(toJson(Object.values(row ?? fields ?? {}), () => '')).includes(spacedWords(key)) ? key : undefined
}

/** @param isResult tells the sinks that hold results from those for dead letters, bookkeeping or other programs */
export function checkKeyOrder(
  definition: WithFeeds,
  trial: ServiceRecord,
  isResult = (_sink: string): boolean => true,
): KeyOrder {
  const feeds = orderedFeedsOf(definition).map(({ name }) => name)
  const routes = orderedRoutesOf(definition)
  const hasOrderedCondition = feeds.length === 0 && trial.facts.conditions.ordered !== undefined
  const isDeclaredOrdered = ({ route, position }: OrderedStep): boolean =>
    route === undefined ? feeds.includes(position!.topic) : routes.includes(route)
  const checksAllFeeds = hasOrderedCondition || definition.conditions?.ordered !== false
  const sources = sourcesOfSteps(definition, trial)
  const orderingKeyIn = (sideEffect: SideEffect | undefined, step: OrderedStep): string | undefined => {
    // Kafka keeps order only per key, so the output records of requests are compared only if their keys are equal.
    if (step.route !== undefined && sideEffect?.position !== undefined && isDeclaredOrdered(step))
      return orderingKeyOf(sideEffect, step.key)
    if (step.route !== undefined && step.key === '') return undefined
    if (isDeclaredOrdered(step)) return step.key
    if (sideEffect === undefined || !isResult(sideEffect.sink)) return undefined
    return orderingKeyOf(sideEffect, step.key)
  }
  // Whether the result stems from this record's feed alone, so that it is ordered even if it lacks the key. A result
  // with the id of other input may only quote the record, as after a lookup, at any later time.
  const isOwnResult = ({ sink, ids, sideEffect }: OrderedEffect, { position }: OrderedStep): boolean =>
    position !== undefined &&
    isResult(sink) &&
    (sideEffect?.position === undefined || (sideEffect.fields?.['key'] ?? null) === null) &&
    [...ids].every(id => !sources.has(id) || sources.get(id) === position.topic)

  // First find all reorderings: side effects that came too early, and rows that an older step has overwritten.
  const sequences = [
    ...recordSequences(checksAllFeeds ? { ...definition, ordered: true } : definition, trial.log, trial.input.broken),
    ...requestSequences(definition, trial),
  ]
  const isSorted = (steps: Sequence): boolean => steps.slice(1).every((step, index) => steps[index]!.from <= step.from)
  invariant(sequences.every(isSorted), 'the steps of a key are in the order of the input')
  const effects = effectsIn(trial)
  const { overtaken, pairs } = compareEffects(sequences, effects, (effect, step) =>
    isOwnResult(effect, step) ? step.key : orderingKeyIn(effect.sideEffect, step),
  )
  const stale = overwrittenTables(sequences, trial).flatMap(({ row, survivor, superseded }): Reordering[] => {
    const newer = superseded.findLast(one => precedes(survivor.step, one.step))
    if (newer === undefined || orderingKeyIn(row, survivor.step) === undefined) return []
    const writes = { place: row.sink, times: [newer.write.time, survivor.write.time], isOverwrite: true } as const
    return [{ earlier: survivor.step, later: newer.step, writes }]
  })

  // Then divide them into failures and risks, and count what was compared.
  const reorderings = [...stale, ...overtaken]
  const fails = ({ earlier, later }: Pair) =>
    (hasOrderedCondition && earlier.route === undefined) || (isDeclaredOrdered(earlier) && isDeclaredOrdered(later))
  const risky = reorderings.filter(one => !fails(one))
  // If `ordered` is set, pairs of other routes are not counted. They would hide that its order was never checked.
  const counted = pairs.filter(one => fails(one) || (feeds.length + routes.length === 0 && one.earlier.route))
  const risks = [...groupBy(risky, ({ earlier }) => earlier.route === undefined).values()].map(ofKind =>
    riskOf(ofKind, feeds, routes),
  )
  const checkedFeeds = definition.feeds.flatMap(({ name, checked }) =>
    checksAllFeeds && checked !== false ? name : [],
  )
  const pairsBySink: Record<string, number> = {}
  for (const [sink, inSink] of groupBy(effects, effect => effect.sink))
    if (isResult(sink) && inSink.some(({ ids }) => [...ids].some(id => checkedFeeds.includes(sources.get(id)!))))
      pairsBySink[sink] = pairs.filter(one => one.sink === sink && one.earlier.position).length
  return { findings: reorderings.filter(fails).map(findingOf), risks, pairs: counted.length, pairsBySink }
}

/**
 * Compares each side effect with the latest earlier one of its key and scope. Returns all pairs and the reordered ones.
 */
function compareEffects(
  sequences: readonly Sequence[],
  effects: readonly OrderedEffect[],
  orderingKeyIn: (effect: OrderedEffect, step: OrderedStep) => string | undefined,
) {
  const stepsById = new Map(sequences.flatMap((steps, index) => steps.map(step => [step.id, { step, index }])))
  const overtaken: Reordering[] = []
  const pairs: (Pair & Pick<OrderedEffect, 'sink'>)[] = []
  const seen = new Set<string>()
  /** For each scope and key, the step that is latest in the input order among those that have taken effect. */
  const latestApplied = new Map<string, { readonly step: OrderedStep; readonly effect: OrderedEffect }>()
  const scopesOfSteps = new Map<string, Set<string>>()
  for (const { sink, scope, ids } of effects)
    for (const id of ids)
      scopesOfSteps.set(`${sink} ${id}`, (scopesOfSteps.get(`${sink} ${id}`) ?? new Set<string>()).add(scope))
  for (const effect of effects) {
    // The steps of one statement or call take effect together, so they are sorted to count as being in order.
    const stepsOfEffect = [...effect.ids]
      .flatMap(id => stepsById.get(id) ?? [])
      .sort((a, b) => a.step.from - b.step.from)
    for (const { step, index } of stepsOfEffect) {
      // A step whose output is in several partitions is skipped, because nothing shows which copy was written first.
      if (seen.has(`${effect.scope} ${step.id}`) || scopesOfSteps.get(`${effect.sink} ${step.id}`)!.size > 1) continue
      seen.add(`${effect.scope} ${step.id}`)
      const orderingKey = orderingKeyIn(effect, step)
      if (orderingKey === undefined) continue
      const sequenceInScope = `${effect.scope} ${index} ${orderingKey}`
      const before = latestApplied.get(sequenceInScope)
      if (before === undefined || before.step.from < step.from) latestApplied.set(sequenceInScope, { step, effect })
      // Concurrent requests may take effect in any order.
      if (before === undefined || !(precedes(before.step, step) || precedes(step, before.step))) continue
      pairs.push({ earlier: before.step, later: step, sink: effect.sink })
      const times = effect.time === undefined ? {} : { times: [before.effect.time!, effect.time] as const }
      if (precedes(step, before.step))
        overtaken.push({ earlier: step, later: before.step, writes: { place: effect.sink, ...times } })
    }
  }
  return { overtaken, pairs }
}

interface WrittenStep {
  readonly step: OrderedStep
  /** The step's last write to the table. */
  readonly write: RowWrite
}

/** Describes a table in which only one of the steps of a key still has its id at the end of the trial. */
interface Overwritten {
  /** The row that holds the id of that step. */
  readonly row: SideEffect
  /** The step whose id remains in the table. */
  readonly survivor: WrittenStep
  /**
   * The other steps of the key. Either the survivor overwrote what they wrote, or they precede it in the input and
   * their own write changed nothing.
   */
  readonly superseded: readonly WrittenStep[]
}

/** Finds, for each key, the tables in which its steps have overwritten each other. */
function overwrittenTables(sequences: readonly Sequence[], { effects, rowWrites }: Written): Overwritten[] {
  if (sequences.length === 0) return []
  const committed = writesOfRecords(rowWrites)
  return [...new Set(committed.flatMap(({ table, overwrites }) => (overwrites ? [table] : [])))].flatMap(table => {
    const rows = new Map<number, SideEffect>()
    for (const sideEffect of effects)
      if (tableOf(sideEffect.sink) === table && sideEffect.row !== undefined)
        for (const id of idsIn(sideEffect.text)) rows.set(id, sideEffect)
    const last = new Map<number, RowWrite>()
    for (const write of committed)
      for (const id of write.table === table ? write.ids : [])
        if (write.hasChanged || last.get(id)?.hasChanged !== true) last.set(id, write)
    return sequences.flatMap(steps => {
      const written = steps.flatMap(step => (last.has(step.id) ? [{ step, write: last.get(step.id)! }] : []))
      const [survivor, ...others] = written.filter(({ step }) => rows.has(step.id))
      if (survivor === undefined || others.length > 0) return []
      const wasOverwritten = ({ write }: WrittenStep): boolean =>
        write.hasChanged && survivor.write.overwrites && committed.indexOf(write) <= committed.indexOf(survivor.write)
      const wasSkippedAsOlder = ({ step, write }: WrittenStep): boolean =>
        !write.hasChanged && write.overwrites && precedes(step, survivor.step)
      const superseded = written.filter(one => one !== survivor && (wasOverwritten(one) || wasSkippedAsOlder(one)))
      return [{ row: rows.get(survivor.step.id)!, survivor, superseded }]
    })
  })
}

/**
 * Returns a side effect for each record that another record with the same key has superseded in a table. The id of such
 * a record is not in the table, so the verdict would otherwise report the record as lost.
 */
export const overwrittenEffects = (sequences: readonly Sequence[], written: Written): readonly SideEffect[] =>
  overwrittenTables(sequences, written).flatMap(({ row, survivor, superseded }) =>
    superseded.map(({ step }) => ({
      sink: row.sink,
      text: String(step.id),
      name: `overwritten by ${survivor.step.id}`,
    })),
  )

/** Describes the reordering in a sentence without a full stop. */
function textOf({ earlier, later, writes: { place: sink, isOverwrite } }: Reordering): string {
  const noun = earlier.route === undefined ? 'record' : 'request'
  const first = `${noun} ${earlier.id}`
  const second = `${noun} ${later.id}`
  if (isOverwrite) return `${first} overwrote ${second} in ${sink}, although that one is newer`
  const order = earlier.route === undefined ? 'follows it and has the same key' : 'was sent after its response'
  return `${first} reached ${sink} after ${second}, which ${order}`
}

function findingOf(reordering: Reordering): ServiceFinding<'out-of-order'> {
  const { earlier, later, writes } = reordering
  const { id, key, position } = earlier
  const common = { anomaly: OUT_OF_ORDER, title: `R${textOf(reordering).slice(1)}.` } as const
  if (position === undefined)
    return {
      ...common,
      because:
        `Both requests are about ${key === '' ? 'one key of that topic' : `the entity ${key}`}, and request ${id} ` +
        `was acknowledged before request ${later.id} was sent. ` +
        '`ordered` demands that they take effect in that order.',
      evidence: { id, key, request: earlier.route!, later: { id: later.id }, ...writes },
    }
  return {
    ...common,
    because:
      `Both have the key ${key}, and ${position.topic}-${position.partition} has record ${id} first: at offset ` +
      `${earlier.from}, and record ${later.id} at offset ${later.from}.`,
    evidence: { id, key, ...position, later: { id: later.id, offset: later.from }, ...writes },
    records: [position, later.position!],
  }
}

/** @param all the reorderings of records, or those of requests, but not both */
function riskOf(all: readonly Reordering[], feeds: readonly string[], routes: readonly string[]): AllowedDamage {
  const sources = all.flatMap(({ earlier, later }) => [earlier, later].map(one => one.route ?? one.position!.topic))
  // The risk suggests the condition `ordered` where possible, because the option `ordered` is refused if only an input
  // variant repeats keys.
  const needsList = all[0]!.earlier.route !== undefined || feeds.length + routes.length > 0
  const ordered = [...new Set([...feeds, ...routes, ...sources])]
  const text = `${textOf(all[0]!)} (${OUT_OF_ORDER})`
  return { limit: 'ordered', amount: all.length, ...(needsList && { ordered }), text }
}
