/**
 * Decides, from runs without faults, whether an input variant (the user's input with one change) can be used. A service
 * may reject the changed records, or treat them as repeats of one event. That is no bug, so the variant is dropped.
 */
import { groupBy } from '../../base/group-by.ts'
import { shortened } from '../../base/shortened.ts'
import { learnBaseline } from '../baseline/baseline.ts'
import { learnEndpoints } from '../baseline/endpoints.ts'
import type { ResolvedService } from '../definition/resolved-service.ts'
import { Sinks } from '../definition/sinks.ts'
import { encodePart, partOf } from '../feeds/fed-records.ts'
import { mayVary } from '../feeds/variant-options.ts'
import { type ObservedStep, type RunObservation, writesById } from '../observation/observation.ts'
import { cellsOf, stateOf } from '../observation/rows.ts'
import { messageOf } from '../registry/codec.ts'
import type { TopicSchemas } from '../registry/topic-schemas.ts'
import { idsIn, isStored } from '../side-effects.ts'
import { EXAMINED_IDS } from './template.ts'
import { stepsWithoutEffect, contentOfStep, filteredContents } from '../observation/steps-without-effect.ts'

const MAX_MESSAGE = 120

export function whyNotEncoded({ feeds }: ResolvedService, schemas: TopicSchemas): string | undefined {
  try {
    for (const feed of feeds.filter(mayVary))
      for (const id of EXAMINED_IDS) encodePart(schemas, feed.name, 'value', partOf(feed, 'value', id, null))
    return undefined
  } catch (error) {
    return `its records do not fit their schema: ${shortened(messageOf(error), MAX_MESSAGE)}`
  }
}

/** @param run a run without faults that has sent one record or request at a time */
export function whyRejected(
  definition: ResolvedService,
  run: RunObservation,
  isExcused = (_id: number): boolean => false,
): string | undefined {
  if (run.isStuck) {
    const error = run.errors.at(-1)?.message ?? run.loggedErrors.at(-1)?.text
    return `the service does not finish it without faults${error ? `: ${shortened(error, MAX_MESSAGE)}` : ''}`
  }
  const baseline = learnBaseline(definition, [run], learnEndpoints([run]))
  const sinks = new Sinks(definition, baseline)
  const filtered = filteredContents(run, sinks)
  const idle = stepsWithoutEffect(run, sinks).filter(step => !isExcused(step.id) && !filtered.get(contentOfStep(step)))
  // If earlier steps decide whether a step is skipped, no check can find its place in their order.
  for (const [source, { length }] of groupBy(idle, step => step.source)) {
    const all = run.steps.filter(step => step.source === source && step.checks === 'all')
    return `without faults, ${length} of ${all.length} inputs of ${source} have no side effect`
  }
  return undefined
}

/** Returns a problem in the variant's baseline that would leave all its trials without a verdict. */
export function newProblem(definition: ResolvedService, varied: RunObservation): string | undefined {
  const { problem } = learnBaseline(definition, [varied], learnEndpoints([varied]))
  return problem?.isCertain
    ? `without faults, its baseline has the problem ${problem.code} in ${problem.sink}`
    : undefined
}

/**
 * Detects that the shared field is the id of an event. Records that share such an id are one event with several
 * contents, which production never sends. Of such records, a service keeps only the first or the last, and adds up
 * nothing.
 * @param isOrderedKey the field is the key of a feed whose order matters, so the last record may replace the others
 * @param shares tells whether a step has a shared field that may be the id of its event
 */
export function whySameEvent(
  definition: ResolvedService,
  plain: RunObservation,
  varied: RunObservation,
  isOrderedKey: boolean,
  shares: (step: ObservedStep) => boolean,
) {
  const [before, now] = [keptIds(definition, plain), keptIds(definition, varied)]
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
  const isSame =
    (shared.length === 0 && keepsFirst) ||
    (keepsLast && !shared.some(sink => isOrderedKey || sumsOf(sink, plain, varied, isOfEntity).includes(true)))
  return isSame ? 'the service keeps only one of the records that share this field' : undefined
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
  const [before, now] = [finalState(definition, plain), finalState(definition, varied)]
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
      const cell = row.place === sink ? cellsOf(row).get(column) : undefined
      return cell === undefined || idsIn(cell).size > 0 ? [] : Number(cell)
    })
  return [...(varied.rowHistory?.changes.get(sink)?.updates.keys() ?? [])].map(column => {
    const single = numbersIn(plain.state, column)
    const isOutside = (number: number): boolean => number < Math.min(...single) || number > Math.max(...single)
    return single.length > 0 && numbersIn(ofEntities, column).some(isOutside)
  })
}
