/**
 * Checks that the steps (input records or requests) of each key or entity take effect in the order that
 * ordered-steps.ts defines. In each sink (a table, topic or endpoint) only the first side effect of a step counts, so a
 * redelivery is not a reordering. If steps overwrite a row, the row must end with the write of the last step.
 *
 * All feeds (input topics) and HTTP routes are checked in every trial. The definition's `ordered` option names those
 * whose order matters. A reordering in the others is only a risk, unless the option names no feed and the trial has the
 * condition `ordered`. For them, output records with different keys are not compared. A result that also stems from
 * other input, the result of a request, and an overwritten row are compared only if they contain the step's key.
 *
 * For example, the records A and B have one key, and A has the lower offset. Calls in the order A, B, A, B pass this
 * check, since the first calls are in order. B, A fails. So do the upserts A, B, A of one row, which leave A in it.
 */
import { invariant } from '../../../base/assert.ts'
import type { ServiceFinding } from '../../service-finding.ts'
import type { ReorderedWrites } from '../../../../checkers/evidence/of-services.ts'
import type { AllowedDamage } from '../../../../checkers/exceptions.ts'
import { groupBy } from '../../../base/group-by.ts'
import type { Micros } from '../../../base/time.ts'
import type { UserFinding } from '../../../../workloads/user/scripts/finished-trial.ts'
import type { RunToCheck } from '../../../../workloads/contract.ts'
import type { Outside, ReadonlyOutside } from '../../../../workloads/outside.ts'
import { withoutCredentials } from '../../definition/sinks.ts'
import { orderedFeedsOf, orderedRoutesOf, type WithFeeds } from '../../feeds/options.ts'
import { ROW_WRITES, type RowWrite, tableOf } from '../../row-writes.ts'
import { idsIn, isStored, type SideEffect, SIDE_EFFECTS } from '../../side-effects.ts'
import { toJson } from '../../../../workloads/user/input/stored-data.ts'
import {
  type OrderedStep,
  precedes,
  recordSequences,
  requestSequences,
  type Sequence,
  sourcesOfSteps,
} from './ordered-steps.ts'

export const OUT_OF_ORDER = 'out-of-order'

interface Effect {
  readonly place: string
  /** The scope within which effects are ordered: a table, a called address, or one partition of a topic. */
  readonly lane: string
  readonly ids: ReadonlySet<number>
  readonly time?: Micros
  /** Absent for a write to a database. */
  readonly trace?: SideEffect
}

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
  /** The pairs of records in each sink with results of records. The order in a sink with none was not checked. */
  readonly pairsBySink: Readonly<Record<string, number>>
}

/**
 * Returns the side effects, in the order in which they happened within each lane. No sorting is needed, because calls
 * are recorded as they take effect, and each partition is read in offset order at the end of the trial.
 */
function effectsIn(outside: ReadonlyOutside): readonly Effect[] {
  const sent = SIDE_EFFECTS.in(outside).flatMap(trace => {
    const { sink, name = '', text } = trace
    const lane = sink.startsWith('topic ') ? name.replace(/ at offset.*/, '') : sink
    return isStored(sink) ? [] : [{ place: sink, lane, ids: idsIn(text), trace }]
  })
  const rows = ROW_WRITES.in(outside).ofRecords.flatMap(({ table, ids, time, hasChanged }) =>
    hasChanged ? [{ place: isStored(table) ? table : `table ${table}`, lane: `table ${table}`, ids, time }] : [],
  )
  return [...sent, ...rows]
}

export const wordsOf = (text: string): string =>
  ` ${text
    .split(/[^\p{L}\d]+/u)
    .join(' ')
    .trim()} `

/** Returns the subject of a side effect: the key of an output record, or `key` if a row or call contains it. */
function subjectOf({ position, fields, row }: SideEffect, key: string): string | undefined {
  if (position !== undefined) return (fields?.['key'] as string | null | undefined) ?? undefined
  return wordsOf(toJson(Object.values(row ?? fields ?? {}), () => '')).includes(wordsOf(key)) ? key : undefined
}

export function checkKeyOrder(
  definition: WithFeeds,
  { history, facts, outside }: RunToCheck,
  isResult = (_sink: string): boolean => true,
): KeyOrder {
  const [feeds, routes] = [orderedFeedsOf(definition).map(({ name }) => name), orderedRoutesOf(definition)]
  const isTried = feeds.length === 0 && facts.conditions.ordered !== undefined
  const isNamed = ({ route, position }: OrderedStep): boolean =>
    route === undefined ? feeds.includes(position!.topic) : routes.includes(route)
  const hasAllFeeds = isTried || definition.conditions?.ordered !== false
  const sources = sourcesOfSteps(definition, outside)
  const subjectIn = (trace: SideEffect | undefined, step: OrderedStep): string | undefined => {
    // Kafka keeps order only per key, so the output records of requests are compared only if their keys are equal.
    if (step.route !== undefined && trace?.position !== undefined && isNamed(step)) return subjectOf(trace, step.key)
    if (step.route !== undefined && step.key === '') return undefined
    return isNamed(step) ? step.key : trace && isResult(trace.sink) ? subjectOf(trace, step.key) : undefined
  }
  // A result with the id of other input may only quote the record, as after a lookup, at any later time.
  const isOwnResult = ({ place, ids, trace }: Effect, { position }: OrderedStep): boolean =>
    position !== undefined &&
    isResult(place) &&
    (trace?.position === undefined || (trace.fields?.['key'] ?? null) === null) &&
    [...ids].every(id => !sources.has(id) || sources.get(id) === position.topic)
  const sequences = [
    ...recordSequences(hasAllFeeds ? { ...definition, ordered: true } : definition, outside),
    ...requestSequences(definition, outside, history),
  ]
  const isSorted = (steps: Sequence): boolean => steps.slice(1).every((step, at) => steps[at]!.from <= step.from)
  invariant(sequences.every(isSorted), 'the steps of a key are in the order of the input')
  const effects = effectsIn(outside)
  const { overtaken, pairs } = compareEffects(sequences, effects, (effect, step) =>
    isOwnResult(effect, step) ? step.key : subjectIn(effect.trace, step),
  )
  const stale = overwrittenTables(sequences, outside).flatMap(({ row, stays, gone }): Reordering[] => {
    const newer = gone.findLast(one => precedes(stays.step, one.step))
    if (newer === undefined || subjectIn(row, stays.step) === undefined) return []
    const writes = { place: row.sink, times: [newer.write.time, stays.write.time], isOverwrite: true } as const
    return [{ earlier: stays.step, later: newer.step, writes }]
  })
  const all = [...stale, ...overtaken]
  const fails = ({ earlier, later }: Pair) =>
    (isTried && earlier.route === undefined) || (isNamed(earlier) && isNamed(later))
  const risky = all.filter(one => !fails(one))
  // If `ordered` is set, pairs of other routes are not counted. They would hide that its order was never checked.
  const counted = pairs.filter(one => fails(one) || (feeds.length + routes.length === 0 && one.earlier.route))
  const risks = [...groupBy(risky, ({ earlier }) => earlier.route === undefined).values()].map(same =>
    riskOf(same, feeds, routes),
  )
  const checkedFeeds = definition.feeds.flatMap(({ name, checked }) => (hasAllFeeds && checked !== false ? name : []))
  const pairsBySink: Record<string, number> = {}
  for (const [place, own] of groupBy(effects, effect => effect.place))
    if (isResult(place) && own.some(({ ids }) => [...ids].some(id => checkedFeeds.includes(sources.get(id)!))))
      pairsBySink[withoutCredentials(place)] = pairs.filter(one => one.place === place && one.earlier.position).length
  return { findings: all.filter(fails).map(findingOf), risks, pairs: counted.length, pairsBySink }
}

function compareEffects(
  sequences: readonly Sequence[],
  effects: readonly Effect[],
  subjectIn: (effect: Effect, step: OrderedStep) => string | undefined,
) {
  const known = new Map(sequences.flatMap((steps, index) => steps.map(step => [step.id, { step, index }])))
  const overtaken: Reordering[] = []
  const pairs: (Pair & Pick<Effect, 'place'>)[] = []
  const seen = new Set<string>()
  /** For each lane and key, the step that is latest in the input order among those that have taken effect. */
  const furthest = new Map<string, { readonly step: OrderedStep; readonly effect: Effect }>()
  const lanes = new Map<string, Set<string>>()
  for (const { place, lane, ids } of effects)
    for (const id of ids) lanes.set(`${place} ${id}`, (lanes.get(`${place} ${id}`) ?? new Set<string>()).add(lane))
  for (const effect of effects) {
    // The steps of one statement or call take effect together, so they are sorted to count as being in order.
    const own = [...effect.ids].flatMap(id => known.get(id) ?? []).sort((a, b) => a.step.from - b.step.from)
    for (const { step, index } of own) {
      // A step whose output is in several partitions is skipped, because nothing shows which copy was written first.
      if (seen.has(`${effect.lane} ${step.id}`) || lanes.get(`${effect.place} ${step.id}`)!.size > 1) continue
      seen.add(`${effect.lane} ${step.id}`)
      const subject = subjectIn(effect, step)
      if (subject === undefined) continue
      const queue = `${effect.lane} ${index} ${subject}`
      const before = furthest.get(queue)
      if (before === undefined || before.step.from < step.from) furthest.set(queue, { step, effect })
      // Concurrent requests may take effect in any order.
      if (before === undefined || !(precedes(before.step, step) || precedes(step, before.step))) continue
      pairs.push({ earlier: before.step, later: step, place: effect.place })
      const times = effect.time === undefined ? {} : { times: [before.effect.time!, effect.time] as const }
      if (precedes(step, before.step))
        overtaken.push({ earlier: step, later: before.step, writes: { place: effect.place, ...times } })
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
  readonly stays: WrittenStep
  /**
   * The other steps of the key that `stays` has superseded. Either `stays` overwrote what they wrote, or they precede
   * `stays` in the input and their own write changed nothing.
   */
  readonly gone: readonly WrittenStep[]
}

function overwrittenTables(sequences: readonly Sequence[], outside: ReadonlyOutside): Overwritten[] {
  if (sequences.length === 0) return []
  const { ofRecords: committed } = ROW_WRITES.in(outside)
  return [...new Set(committed.flatMap(({ table, overwrites }) => (overwrites ? [table] : [])))].flatMap(table => {
    const rows = new Map<number, SideEffect>()
    for (const trace of SIDE_EFFECTS.in(outside))
      if (tableOf(trace.sink) === table && trace.row !== undefined)
        for (const id of idsIn(trace.text)) rows.set(id, trace)
    const last = new Map<number, RowWrite>()
    for (const write of committed)
      for (const id of write.table === table ? write.ids : [])
        if (write.hasChanged || last.get(id)?.hasChanged !== true) last.set(id, write)
    return sequences.flatMap(steps => {
      const written = steps.flatMap(step => (last.has(step.id) ? [{ step, write: last.get(step.id)! }] : []))
      const [stays, ...others] = written.filter(({ step }) => rows.has(step.id))
      if (stays === undefined || others.length > 0) return []
      const isAfter = ({ write }: WrittenStep): boolean =>
        write.hasChanged && stays.write.overwrites && committed.indexOf(write) <= committed.indexOf(stays.write)
      const hasYielded = ({ step, write }: WrittenStep): boolean =>
        !write.hasChanged && write.overwrites && precedes(step, stays.step)
      const gone = written.filter(one => one !== stays && (isAfter(one) || hasYielded(one)))
      return [{ row: rows.get(stays.step.id)!, stays, gone }]
    })
  })
}

/**
 * Adds a side effect for each record that another record with the same key has superseded in a table. The id of such a
 * record is not in the table, so the verdict would otherwise report the record as lost.
 */
export function addOverwrittenEffects(definition: WithFeeds, outside: Outside): void {
  for (const { row, stays, gone } of overwrittenTables(recordSequences(definition, outside), outside))
    for (const { step } of gone)
      SIDE_EFFECTS.of(outside).push({
        sink: row.sink,
        text: String(step.id),
        name: `overwritten by ${stays.step.id}`,
      })
}

/** Returns a sentence without its full stop. */
function textOf({ earlier, later, writes: { place, isOverwrite } }: Reordering): string {
  const noun = earlier.route === undefined ? 'record' : 'request'
  const [first, second, sink] = [`${noun} ${earlier.id}`, `${noun} ${later.id}`, withoutCredentials(place)]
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
        `was acknowledged before request ${later.id} was sent. \`ordered\` demands that they take effect in that order.`,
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

/** @param all either of records or of requests */
function riskOf(all: readonly Reordering[], feeds: readonly string[], routes: readonly string[]): AllowedDamage {
  const sources = all.flatMap(({ earlier, later }) => [earlier, later].map(one => one.route ?? one.position!.topic))
  // The field `ordered` is refused if only an input variant repeats keys, so the condition is advised where possible.
  const needsList = all[0]!.earlier.route !== undefined || feeds.length + routes.length > 0
  const ordered = [...new Set([...feeds, ...routes, ...sources])]
  const text = `${textOf(all[0]!)} (${OUT_OF_ORDER})`
  return { limit: 'ordered', amount: all.length, ...(needsList && { ordered }), text }
}
