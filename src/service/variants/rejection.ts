/** Finds out from runs without faults that a service does not accept a variant, which is no mistake of the service. */
import { groupBy } from '../../base/group-by.ts'
import { shortened } from '../../base/shortened.ts'
import { learnBaseline } from '../baseline/baseline.ts'
import { learnEndpoints } from '../baseline/endpoints.ts'
import type { ResolvedService } from '../definition/resolved-service.ts'
import { Sinks } from '../definition/sinks.ts'
import { encodePart, partOf } from '../feeds/fed-records.ts'
import { mayVary } from '../feeds/variant-options.ts'
import { locateSteps } from '../observation/locate-steps.ts'
import { byStep, type RunObservation, writesById } from '../observation/observation.ts'
import { cellsOf, stateOf } from '../observation/rows.ts'
import { messageOf } from '../registry/codec.ts'
import type { TopicSchemas } from '../registry/topic-schemas.ts'
import { idsIn } from '../traces.ts'
import { EXAMINED_IDS } from './template.ts'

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

/** @param run has sent one step at a time */
export function whyRejected(definition: ResolvedService, run: RunObservation): string | undefined {
  if (run.isStuck) {
    const error = run.errors.at(-1)?.message ?? run.loggedErrors.at(-1)?.text
    return `the service does not finish it without faults${error ? `: ${shortened(error, MAX_MESSAGE)}` : ''}`
  }
  const baseline = learnBaseline(definition, [run], learnEndpoints([run]))
  const sinks = new Sinks(definition, baseline)
  const changes = run.writes.filter(({ sink, hasChanged }) => hasChanged && sinks.of(sink).role === 'result')
  const unnamed = changes.filter(({ ids }) => ids.size === 0)
  const [named, during] = [writesById(changes), byStep(run.intervals, unnamed)]
  const writesLater = unnamed.some(({ time }) => time > (run.intervals.at(-1)?.until ?? 0))
  const checked = locateSteps(run, sinks).filter(({ checks }) => checks === 'all')
  // No check can tell a step that the service skips from a lost one, or find its place in the order of the others.
  for (const [source, steps] of groupBy(checked, step => step.source)) {
    if (writesLater && !(source in baseline.usedBy)) continue
    const { length } = steps.filter(
      ({ id, results, deadLetters }) =>
        results.size + deadLetters.length === 0 && !named.has(id) && !during.get(id)?.length,
    )
    if (length > 0) return `without faults, ${length} of ${steps.length} inputs of ${source} have no side effect`
  }
  return undefined
}

/** What only the variant's baseline has, so that its trials would have no verdict. */
export function newProblem(definition: ResolvedService, varied: RunObservation): string | undefined {
  const { problem } = learnBaseline(definition, [varied], learnEndpoints([varied]))
  return problem?.isCertain
    ? `without faults, its baseline has the problem ${problem.code} in ${problem.sink}`
    : undefined
}

/**
 * Records that share an event's own id are one event with several contents, which production never sends. Of such
 * records, a service keeps only the first or the last, and adds up nothing.
 * @param isOrderedKey the field is the key of a feed whose order matters, so the last record may replace the others
 */
export function whySameEvent(
  definition: ResolvedService,
  plain: RunObservation,
  varied: RunObservation,
  isOrderedKey: boolean,
) {
  const [before, now] = [keptIds(definition, plain), keptIds(definition, varied)]
  const isShared = (sink: string, { rowHistory }: RunObservation) =>
    rowHistory?.changes.get(sink)?.hasSharedRows === true
  const shared = [...now.keys()].filter(sink => isShared(sink, varied) && !isShared(sink, plain))
  const keepsFirst = [...now].some(([sink, { size }]) => size > 0 && 2 * size < (before.get(sink)?.size ?? 0))
  const keepsLast = [...groupBy(plain.steps, ({ source }) => source).values()].some(steps => {
    const countIn = (kept: typeof now) => steps.filter(({ id }) => [...kept.values()].some(ids => ids.has(id))).length
    return 2 * countIn(now) < countIn(before)
  })
  const isSame =
    (shared.length === 0 && keepsFirst) ||
    (keepsLast && !shared.some(sink => isOrderedKey || accumulates(sink, plain, varied)))
  return isSame ? 'the service keeps only one of the records that share this field' : undefined
}

/** By sink, the ids that the service has written and that are still there at the end. */
function keptIds(definition: ResolvedService, run: RunObservation): ReadonlyMap<string, ReadonlySet<number>> {
  const state = stateOf(run, new Sinks(definition, learnBaseline(definition, [run], learnEndpoints([run]))))
  const written = writesById(run.writes.filter(({ hasChanged }) => hasChanged))
  return new Map(
    [...state].map(([sink, rows]) => [sink, new Set(rows.flatMap(({ ids }) => ids.filter(id => written.has(id))))]),
  )
}

/** A number has left the range that it has when each record has its own row. */
function accumulates(sink: string, plain: RunObservation, varied: RunObservation): boolean {
  const numbersIn = ({ state }: RunObservation, column: string): readonly number[] =>
    state.flatMap(row => {
      const cell = row.place === sink ? cellsOf(row).get(column) : undefined
      return cell === undefined || idsIn(cell).size > 0 ? [] : Number(cell)
    })
  return [...varied.rowHistory!.changes.get(sink)!.updates.keys()].some(column => {
    const single = numbersIn(plain, column)
    const isOutside = (number: number): boolean => number < Math.min(...single) || number > Math.max(...single)
    return single.length > 0 && numbersIn(varied, column).some(isOutside)
  })
}
