/**
 * Checks that, without faults, no result depends on the timing of its step (input record or request). A comparison with
 * a reference run cannot show that: the run that has the trial's timing loses the same result.
 *
 * 1. The steps come in the same order, but with pauses. A service that throttles or samples loses other ones.
 * 2. The partitions are read one after the other, in both directions, so that each record overtakes the earlier ones of
 *    its entity. A service that drops a line whose order it does not know yet loses that line.
 *
 * Only the sinks that have a step's id are compared, and no values, which batches or the last writer may decide. A step
 * that gains another sink has taken another path, as an early record does that waits in a table.
 */
import { groupBy } from '../../../base/group-by.ts'
import { isSameSink } from '../../../base/names/sink-name.ts'
import type { Sinks } from '../../definition/sinks.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { byPartition, entityOrder, repeatedOrder } from '../baseline/commit-order.ts'
import type { ReferenceStep } from '../baseline/reference-runs.ts'
import type { SerialViolation, ServiceComparison } from '../comparison.ts'
import { differInChangelogs } from '../exemptions/cached-topics.ts'
import { isTopic, locateSteps } from '../observation/locate-steps.ts'
import { type ObservedStep, type RunObservation, writesById } from '../observation/observation.ts'
import { isFailedRun, type TrialReferences } from '../trial-references.ts'
import { needsResults } from './changed-sinks.ts'
import type { CheckedStep } from './check-ids.ts'

type Order = readonly ReferenceStep[]
type TimingLosses = Pick<ServiceComparison, 'serialViolations' | 'baselineLoss'>

export const UPSTREAM_WAITS = 'conditions: { overtakingSteps: false }'

/**
 * The input of the baseline is tried first, because all trials share those runs. Only a loss there costs runs with the
 * trial's own steps, which a finding must name.
 * @param steps the checked steps of the trial, with their exemptions
 */
export async function findTimingLosses(
  steps: readonly CheckedStep[],
  references: TrialReferences,
  sinks: Sinks,
  { allowed, resolvedConditions }: ResolvedService,
): Promise<TimingLosses> {
  const { trial, runs, selection } = references
  const baseline = await runs.baseline()
  if (trial.isStuck || isFailedRun(baseline) || allowed.includes('never-handled')) return {}
  // The input of a variant may reach any sinks, and the definition's own input has trials too.
  if (baseline.steps.some(({ isVaried }) => isVaried)) return {}
  const isChecked = ({ id }: SerialViolation): boolean => steps.some(step => step.id === id && needsResults(step))
  const inOrder = entityOrder(selection.possible, trial.writes)
  const patient = (order: Order) => references.serial('patient', order)
  const found: SerialViolation[] = []

  const repeated = await runs.repeatedBaseline()
  const byPauses = lossesByPauses(baseline, repeated, sinks)
  if (byPauses.length > 0) {
    const times = repeated.intervals.map(({ from }) => from)
    const gapUs = Math.ceil((times.at(-1)! - times[0]!) / Math.max(1, times.length - 1))
    const paused = inOrder.map((step, at) => ({ ...step, at: times[0]! + at * gapUs }))
    found.push(...lossesByPauses(await patient(inOrder), await runs.serial(paused, 'as-trial'), sinks))
  }

  const byOvertaking: SerialViolation[] = []
  if (!resolvedConditions.off.includes('overtakingSteps')) {
    for (const order of overtakingOrders(repeatedOrder(baseline, 0, 0), baseline.steps))
      byOvertaking.push(...lossesByOvertaking(baseline, await runs.control(baseline, order, 0), order, sinks))
    const hasOvertaken = steps.some(({ exemption }) => exemption === 'overtaking')
    for (const order of byOvertaking.length > 0 || hasOvertaken ? overtakingOrders(inOrder, trial.steps) : [])
      found.push(...lossesByOvertaking(await patient(inOrder), await patient(order), order, sinks))
  }

  const distinct = groupBy(found.filter(isChecked), ({ id, sink }) => `${id} ${sink}`)
  const serialViolations = [...distinct.values()].map(([first]) => first!)
  // A violation that may be an expected failure does not stand for a loss in another sink.
  const baselineLoss = [...byPauses, ...byOvertaking].find(
    ({ sink }) => !serialViolations.some(one => one.sink === sink || !sinks.expectsFailures),
  )
  return { ...(distinct.size > 0 && { serialViolations }), ...(baselineLoss && { baselineLoss }) }
}

/** Returns why a trial is unknown whose own input does not show a loss that the input of the baseline has shown. */
export function whyTimingDecides({ baselineLoss }: ServiceComparison, sinks: Sinks): string | undefined {
  if (baselineLoss === undefined) return undefined
  const { id, sink, overtakes } = baselineLoss
  const loss = `without faults, input ${id} of the baseline misses ${sink}`
  return overtakes === undefined
    ? `${loss} with one timing, and not with another. If only some input should reach it, add to \`sinks\`: ` +
        sinks.line(sink, { optional: true })
    : `${loss} if it overtakes record ${overtakes} of its entity. If upstream waits for that one, add ${UPSTREAM_WAITS}`
}

/**
 * Returns, by step, the result sinks and dead-letter sinks that have got its id. A write counts even if its row is gone
 * at the end, because one of two runs may last long enough for that row to expire.
 */
function reachedIn(run: RunObservation, sinks: Sinks) {
  const written = writesById(run.writes.filter(({ hasChanged, isEqual }) => hasChanged || isEqual))
  const reached = locateSteps(run, sinks).map(step => {
    const kept = [...step.results].map(([sink, [effect]]) => effect!.seeded?.sink ?? sink)
    const others = [...step.deadLetters, ...(written.get(step.id) ?? []).map(({ sink }) => sinks.endpointOf(sink))]
    const all = [
      ...kept,
      ...others.filter(sink => sinks.of(sink).role !== 'bookkeeping' && !run.intermediate.has(sink)),
    ]
    return [step.id, { required: needsResults(step) ? [...new Set(kept)] : [], all }] as const
  })
  return new Map(reached)
}

const lacks = (all: readonly string[], sink: string): boolean => !all.some(one => isSameSink(one, sink))

/** Compares two runs with the same steps. `lost` has the sinks that a step reaches only in the first, for no other. */
function compareSinks(first: RunObservation, second: RunObservation, sinks: Sinks) {
  const before = reachedIn(first, sinks)
  const after = reachedIn(second, sinks)
  const gainedBy = (id: number) => (after.get(id)?.all ?? []).filter(sink => lacks(before.get(id)?.all ?? [], sink))
  const hasCache = differInChangelogs(first, second)
  const isRequired = (sink: string): boolean => {
    const { optional, allowed } = sinks.of(sink)
    return !optional && !allowed.includes('never-handled') && !(hasCache && isTopic(sink))
  }
  const lost = (isFailedRun(first) || isFailedRun(second) ? [] : [...before]).flatMap(([id, { required }]) => {
    const other = after.get(id)
    if (other === undefined || gainedBy(id).length > 0) return []
    return required.filter(sink => isRequired(sink) && lacks(other.all, sink)).map(sink => ({ id, sink, effects: 0 }))
  })
  return { lost, gainedBy }
}

const lossesByPauses = (one: RunObservation, other: RunObservation, sinks: Sinks): readonly SerialViolation[] =>
  [...compareSinks(one, other, sinks).lost, ...compareSinks(other, one, sinks).lost].map(loss => ({
    ...loss,
    dependsOnTiming: true,
  }))

function lossesByOvertaking(inOrder: RunObservation, reordered: RunObservation, order: Order, sinks: Sinks) {
  const { lost, gainedBy } = compareSinks(inOrder, reordered, sinks)
  const overtakenBy = overtakenIn(order, inOrder.steps)
  return lost.flatMap((loss): SerialViolation | [] => {
    const overtaken = overtakenBy(loss.id)
    // A join writes its result with the id of whichever step comes last.
    const isJoined = overtaken.some(id => !lacks(gainedBy(id), loss.sink))
    return overtaken.length === 0 || isJoined ? [] : { ...loss, overtakes: overtaken[0]! }
  })
}

/** Returns a function that lists the earlier steps of an entity which this order sends after a step, first to last. */
function overtakenIn(order: Order, steps: readonly ObservedStep[]): (id: number) => readonly number[] {
  const ranks = new Map(order.map(({ id }, at) => [id, at]))
  const follows = new Map(steps.map(step => [step.id, step.follows]))
  const earlierThan = (id: number): readonly number[] => {
    const earlier = follows.get(id)
    return earlier === undefined ? [] : [...earlierThan(earlier), earlier]
  }
  return id => earlierThan(id).filter(earlier => (ranks.get(earlier) ?? -1) > ranks.get(id)!)
}

/** Returns no order if each entity stays within one partition. */
function overtakingOrders(order: Order, steps: readonly ObservedStep[]): readonly Order[] {
  return byPartition(order, steps).filter(other => {
    const overtakenBy = overtakenIn(other, steps)
    return other.some(({ id }) => overtakenBy(id).length > 0)
  })
}
