/**
 * Compares two runs without faults to tell what a service does with records that share a field: it may add them up,
 * replace one by the next, or skip them as duplicates. That decides which input variant tests the field.
 */
import { groupBy } from '../../../base/group-by.ts'
import { learnBaseline } from '../../verdict/baseline/baseline.ts'
import { learnEndpoints } from '../../verdict/baseline/endpoints.ts'
import type { ResolvedService } from '../resolved-service.ts'
import { Sinks } from '../sinks.ts'
import { type ObservedStep, type RunObservation, writesById } from '../../verdict/observation/observation.ts'
import { cellsOf, stateOf } from '../../verdict/observation/rows.ts'
import { idsIn, isStored } from '../../side-effects.ts'

/**
 * Tells whether the shared field is the id of an event, or selects a row that each record replaces. Otherwise every
 * record of an entity counts, as a row of its own or in a sum.
 * @param shares tells whether a step has the shared field
 */
export function roleOfField(
  definition: ResolvedService,
  plain: RunObservation,
  varied: RunObservation,
  shares: (step: ObservedStep) => boolean,
): 'eventId' | 'replaced' | 'accumulated' {
  const before = keptIds(definition, plain)
  const now = keptIds(definition, varied)
  const sharing = varied.steps.filter(shares)
  const isOfEntity = (id: number): boolean => varied.steps.every(step => step.id !== id || shares(step))
  const keptShare = (steps: RunObservation['steps'], sinks: readonly (ReadonlySet<number> | undefined)[]): number =>
    steps.filter(({ id }) => sinks.some(kept => kept?.has(id))).length / steps.length
  const isShared = (sink: string, { rowHistory }: RunObservation) =>
    rowHistory?.changes.get(sink)?.hasSharedRows === true
  const shared = [...now.keys()].filter(sink => isShared(sink, varied) && !isShared(sink, plain))
  const keepsFirst = [...now].some(([sink, kept]) => {
    const share = keptShare(sharing, [kept])
    return share > 0 && 2 * share < keptShare(plain.steps, [before.get(sink)])
  })
  const keepsLast = [...groupBy(plain.steps, ({ source }) => source)].some(([source, steps]) => {
    const own = sharing.filter(step => step.source === source)
    return 2 * keptShare(own, [...now.values()]) < keptShare(steps, [...before.values()])
  })
  if (shared.length === 0) return keepsFirst || keepsLast ? 'eventId' : 'accumulated'
  const hasSum = shared.some(sink => sumsOf(sink, plain, varied, isOfEntity).includes(true))
  return keepsLast && !hasSum ? 'replaced' : 'accumulated'
}

/** By sink, the ids that the service has written and that are still there at the end. */
function keptIds(definition: ResolvedService, run: RunObservation): ReadonlyMap<string, ReadonlySet<number>> {
  const state = finalState(definition, run)
  const written = writesById(run.writes.filter(({ hasChanged }) => hasChanged))
  return new Map(
    [...state].map(([sink, rows]) => [sink, new Set(rows.flatMap(({ ids }) => ids.filter(id => written.has(id))))]),
  )
}

const finalState = (definition: ResolvedService, run: RunObservation) =>
  stateOf(run, new Sinks(definition, learnBaseline(definition, [run], learnEndpoints([run]))))

/**
 * Tells whether a later step of an entity can hide the loss of an earlier one. It cannot if each step leaves a row of
 * its own in a sink, or adds to all the columns that it updates there.
 * @param plain a run in which no two records share an entity
 */
export function hidesLosses(
  definition: ResolvedService,
  plain: RunObservation,
  varied: RunObservation,
  shares: (id: number) => boolean,
): boolean {
  const before = finalState(definition, plain)
  const now = finalState(definition, varied)
  return [...new Set([...before.keys(), ...now.keys()])].some(sink => {
    const changes = varied.rowHistory?.changes.get(sink)
    // Entities also share seeded rows that the service only reads.
    if (isStored(sink) && changes === undefined) return false
    const hasFewerRows = (now.get(sink)?.length ?? 0) < (before.get(sink)?.length ?? 0)
    if (!hasFewerRows && changes?.hasSharedRows !== true) return false
    const sums = sumsOf(sink, plain, varied, shares)
    return sums.length === 0 || sums.includes(false)
  })
}

/** Tells for each updated column whether it holds a sum: a number outside the range that it has without shared rows. */
function sumsOf(sink: string, plain: RunObservation, varied: RunObservation, shares: (id: number) => boolean) {
  // The single records of a mixed input may have large amounts.
  const ofEntities = varied.state.filter(({ text }) => [...idsIn(text)].every(shares))
  const numbersIn = (state: RunObservation['state'], column: string): readonly number[] =>
    state.flatMap(row => {
      const cell = row.sink === sink ? cellsOf(row).get(column) : undefined
      return cell === undefined || idsIn(cell).size > 0 ? [] : Number(cell)
    })
  return [...(varied.rowHistory?.changes.get(sink)?.updates.keys() ?? [])].map(column => {
    const single = numbersIn(plain.state, column)
    const isOutside = (number: number): boolean => number < Math.min(...single) || number > Math.max(...single)
    return single.length > 0 && numbersIn(ofEntities, column).some(isOutside)
  })
}
