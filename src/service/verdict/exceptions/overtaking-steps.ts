/**
 * Finds the steps that have lost a result by overtaking an earlier step of their entity, which Kafka permits between
 * partitions. Runs without faults prove it: in the order of each entity, in the other order, and without those steps.
 *
 * For example, a member and their device come from two topics, and the trial's row of that member lacks the device.
 * 1. `inOrder` sends the member first, and has the device. So the entity is a suspect.
 * 2. `reordered` sends the device first, and lacks it too. So the order explains the loss, and no fault is needed.
 * 3. `withoutEarly` omits the device. An equal row shows that a write of the device, if any, was overwritten.
 */
import { isSameSink } from '../../../base/sink-name.ts'
import { entityOrder, queuesOf } from '../../baseline/commit-order.ts'
import type { ReferenceStep } from '../../baseline/reference-runs.ts'
import type { Sinks } from '../../definition/sinks.ts'
import { entityStepsIn } from '../../observation/entity-effects.ts'
import { locateSteps } from '../../observation/locate-steps.ts'
import { type ObservedStep, type RunObservation, writesById } from '../../observation/observation.ts'
import { stepWrites } from '../../observation/step-writes.ts'
import type { CheckedStep } from '../ids/check-ids.ts'
import type { IdExceptions } from '../comparison.ts'
import { rowsOf, changedValues } from '../state/row-differences.ts'
import { SinkComparer } from '../state/sink-comparer.ts'
import { isFailedRun, type TrialReferences } from '../trial-references.ts'
import { idsIn } from '../../side-effects.ts'

interface Entity {
  readonly steps: readonly CheckedStep[]
  /** The steps in the order in which each comes as early as it may have come in the trial. */
  readonly reordered: readonly CheckedStep[]
}

const isLost = ({ outcome }: CheckedStep): boolean => outcome === 'lost'

/** @param steps have all other exceptions */
export async function findOvertaking(
  steps: readonly CheckedStep[],
  references: TrialReferences,
  sinks: Sinks,
): Promise<Pick<IdExceptions, 'ignored' | 'overtaken'>> {
  const { trial, runs, selection } = references
  const racing = trial.isStuck ? [] : racingEntities(steps, references)
  if (racing.length === 0) return {}
  const order = entityOrder(selection.effective, trial.writes)
  const [baseline, inOrder] = [await runs.baseline(), await references.quick(order)]
  const comparer = new SinkComparer(sinks, trial, baseline)
  comparer.learn(baseline, await runs.repeatedBaseline())
  const differencesIn = (run: RunObservation) => entityDifferences(comparer, inOrder, run)
  const inTrial = differencesIn(trial)
  const suspects = racing.filter(entity => entity.steps.some(isLost) || inTrial(entity).length > 0)
  if (suspects.length === 0 || isFailedRun(inOrder)) return {}
  // A service may keep an early step until the other one arrives, or retry it later.
  const reordered = await references.serial('patient', withReordered(order, suspects))
  if (isFailedRun(reordered)) return {}
  const [expected, actual] = [changedSinks(inOrder, sinks), changedSinks(reordered, sinks)]
  const written = changedSinks({ ...trial, intervals: [] }, sinks)
  const inReordered = differencesIn(reordered)
  const ignored: Record<number, 'overtaking' | 'racing-steps'> = {}
  const overtaken: Record<number, number> = {}
  // A service that compares versions rightly ignores a step after a newer one.
  for (const { steps: own, reordered: other } of suspects)
    for (const [at, step] of own.entries()) {
      const isSkipped =
        step.entity !== undefined && isLost(step) && actual(step).length === 0 && expected(step).length > 0
      // A step that has written a part of its results was not ignored.
      const hasBegun = written(step).some(sink => expected(step).includes(sink))
      if (isSkipped && !hasBegun && own.slice(at).some(one => isBefore(one, step, other) && actual(one).length > 0))
        ignored[step.id] = 'racing-steps'
    }
  const early = suspects.filter(entity => inReordered(entity).length > 0).flatMap(overtakingIn)
  const others = order.filter(({ id }) => !early.some(({ step }) => step.id === id))
  const withoutEarly = differencesIn(early.length === 0 ? inOrder : await references.quick(others))
  const atEnd = early.length === 0 ? inTrial : differencesIn((await references.longer()) ?? trial)
  const located = [inOrder, reordered].map(run => new Map(locateSteps(run, sinks).map(step => [step.id, step])))
  for (const { entity, step, earlier } of early) {
    // Overtaking does not explain the loss of a result that the step has in both orders.
    if (isLost(step) && step.missed.some(sink => located.every(run => run.get(step.id)?.results.has(sink)))) continue
    const lacksResult = ({ sink, values }: EntityDifference): boolean => {
      const count = (all: readonly string[]): number => all.filter(one => isSameSink(one, sink)).length
      const hasFewer = (own: readonly CheckedStep[]) => count(own.flatMap(actual)) < count(own.flatMap(expected))
      // A join writes its result at whichever step comes last, so the entity as a whole must have fewer writes too.
      const isUnwritten = hasFewer([step]) && hasFewer(entity.steps) && !step.results.has(sink)
      const isOverwritten = withoutEarly(entity).some(one => one.values.some(value => values.includes(value)))
      const shows = count(expected(step)) > 0 && atEnd(entity).some(one => one.sink === sink)
      return shows && (isUnwritten || (isOverwritten && count(actual(earlier)) > 0))
    }
    if (inReordered(entity).some(lacksResult) && (step.entity !== undefined || isLost(step)))
      [ignored[step.id], overtaken[step.id]] = ['overtaking', earlier.id]
  }
  return Object.keys(ignored).length === 0 ? {} : { ignored, overtaken }
}

const overtakingIn = (entity: Entity) =>
  entity.steps.flatMap((step, at) =>
    entity.steps
      .slice(0, at)
      .flatMap(earlier => (isBefore(step, earlier, entity.reordered) ? { entity, step, earlier } : [])),
  )

const isBefore = <T>(one: T, other: T, order: readonly T[]): boolean => order.indexOf(one) < order.indexOf(other)

/** Returns the entities in which the service got a step before it had finished an earlier one of another partition. */
function racingEntities(all: readonly CheckedStep[], { trial, selection }: TrialReferences): readonly Entity[] {
  const next = new Map(all.map(step => [step.follows, step]))
  const from = (step: CheckedStep | undefined): CheckedStep[] => (step ? [step, ...from(next.get(step.id))] : [])
  const written = writesById(trial.writes)
  const mayOvertake = (step: CheckedStep, earlier: CheckedStep): boolean =>
    queuesOf([step, earlier]).length > 1 &&
    (step.deliveries[0] ?? Infinity) < (written.get(earlier.id)?.at(-1)?.time ?? earlier.committedAt ?? Infinity)
  const effective = new Set(selection.effective.map(({ id }) => id))
  return all.flatMap(first => {
    const chain = first.follows === undefined ? from(first) : []
    const steps = chain.filter(({ id, record }) => record !== undefined && effective.has(id))
    // The steps of a handwritten entity have ids, and fail as soon as one is lost. They only need their cause.
    if (first.entity === undefined && !steps.some(isLost)) return []
    const reordered: CheckedStep[] = []
    for (const step of steps) reordered.splice(reordered.findLastIndex(one => !mayOvertake(step, one)) + 1, 0, step)
    return reordered.some((step, at) => step !== steps[at]) ? { steps, reordered } : []
  })
}

function withReordered(order: readonly ReferenceStep[], entities: readonly Entity[]): readonly ReferenceStep[] {
  const replacing = new Map(entities.flatMap(({ steps, reordered }) => steps.map(({ id }, at) => [id, reordered[at]!])))
  return order.map(step => {
    const other = replacing.get(step.id)
    return other === undefined ? step : { ...step, id: other.id, partition: other.record!.partition }
  })
}

interface EntityDifference {
  readonly sink: string
  /** The changed cells. One that holds an id only says which step came last, and is left out. */
  readonly values: readonly string[]
}

/** Looks up how the rows of an entity differ, other than by a repeat. */
function entityDifferences(comparer: SinkComparer, expected: RunObservation, actual: RunObservation) {
  const stepsIn = entityStepsIn(expected.steps)
  const all = comparer.sinksIn([expected, actual]).flatMap(sink =>
    comparer
      .differences(sink, expected, actual)
      .filter(({ kind }) => kind !== 'repeated')
      .map(one => ({
        sink,
        ids: rowsOf(one).flatMap(({ ids, source }) => [...ids, ...stepsIn(source).map(({ id }) => id)]),
        values: changedValues(one)
          .map(value => JSON.stringify([sink, value]))
          .filter(text => idsIn(text).size === 0),
      })),
  )
  return ({ steps }: Entity): readonly EntityDifference[] =>
    all.filter(({ ids }) => steps.some(({ id }) => ids.includes(id)))
}

/** Looks up the sink of each change that a step has made in a serial run. */
function changedSinks(run: RunObservation, sinks: Sinks) {
  const changes = run.writes.filter(({ sink, hasChanged }) => hasChanged && sinks.of(sink).role === 'result')
  const written = stepWrites(run, changes)
  return (step: ObservedStep) => written.of(step).map(({ sink }) => sinks.endpointOf(sink))
}
