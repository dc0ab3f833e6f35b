/**
 * Finds the steps (input records) that have lost a result by overtaking an earlier step of their entity, such as an
 * order. Kafka permits that between partitions. Three runs without faults prove that the order is the cause.
 *
 * For example, a member and their device come from two topics, and the trial's row of that member lacks the device.
 * 1. `inOrder` sends the member first, and has the device. So the entity is a suspect.
 * 2. `reordered` sends the device first, and lacks it too. So the order explains the loss, and no fault is needed.
 * 3. `withoutOvertaking` omits the device. An equal row shows that a write of the device, if any, was overwritten.
 */
import { isSameSink } from '../../../base/names/sink-name.ts'
import { entityOrder, queuesOf } from '../baseline/commit-order.ts'
import type { ReferenceStep } from '../baseline/reference-runs.ts'
import type { Sinks } from '../../definition/sinks.ts'
import { entityStepsIn } from '../observation/entity-effects.ts'
import { locateSteps } from '../observation/locate-steps.ts'
import { type ObservedStep, type RunObservation, writesById } from '../observation/observation.ts'
import { stepWrites } from '../observation/step-writes.ts'
import type { CheckedStep } from '../ids/check-ids.ts'
import type { IdExemptions } from '../comparison.ts'
import { rowsOf, changedValues } from '../state/row-differences.ts'
import { SinkComparer } from '../state/sink-comparer.ts'
import { isFailedRun, type TrialReferences } from '../trial-references.ts'
import { idsIn } from '../../side-effects.ts'
import { defined, invariant } from '../../../base/assert.ts'

/** Describes an entity whose steps the service may have handled in another order than they were sent. */
interface RacingEntity {
  readonly steps: readonly CheckedStep[]
  /** The same steps, with each moved before the earlier ones that it may have overtaken in the trial. */
  readonly reordered: readonly CheckedStep[]
}

const isLost = ({ outcome }: CheckedStep): boolean => outcome === 'lost'

/**
 * Returns the steps that need no result because of the order, and for each overtaking step the one that it overtook.
 * @param steps the checked steps, with all other exemptions already applied
 */
export async function findOvertaking(
  steps: readonly CheckedStep[],
  references: TrialReferences,
  sinks: Sinks,
): Promise<Pick<IdExemptions, 'ignored' | 'overtaken'>> {
  const { trial, runs, selection } = references
  const racing = trial.isStuck ? [] : racingEntities(steps, references)
  if (racing.length === 0) return {}

  // Run 1: an entity is a suspect if its results differ from those of a run in the order in which it was sent.
  const order = entityOrder(selection.effective, trial.writes)
  const baseline = await runs.baseline()
  const inOrder = await references.quick(order)
  const comparer = new SinkComparer(sinks, trial, baseline)
  comparer.learn(baseline, await runs.repeatedBaseline())
  const differencesIn = (run: RunObservation) => entityDifferences(comparer, inOrder, run)
  const trialDifferences = differencesIn(trial)
  const suspects = racing.filter(entity => entity.steps.some(isLost) || trialDifferences(entity).length > 0)
  if (suspects.length === 0 || isFailedRun(inOrder)) return {}
  // Run 2: send the suspects in the other order. It waits as long as the baseline does, because a service may keep an
  // early step until the other one arrives, or retry it later.
  const reordered = await references.serial('patient', withReordered(order, suspects))
  if (isFailedRun(reordered)) return {}
  const sinksInOrder = changedSinksIn(inOrder, sinks)
  const sinksReordered = changedSinksIn(reordered, sinks)
  const sinksInTrial = changedSinksIn({ ...trial, intervals: [] }, sinks)
  const reorderedDifferences = differencesIn(reordered)
  const ignored: Record<number, 'overtaking' | 'racing-steps'> = {}
  const overtaken: Record<number, number> = {}
  // A service that compares versions is right to ignore a step that arrives after a newer one, so that is no loss.
  for (const { steps: entitySteps, reordered: otherOrder } of suspects)
    for (const [index, step] of entitySteps.entries()) {
      const isSkipped =
        step.entity !== undefined && isLost(step) && sinksReordered(step).length === 0 && sinksInOrder(step).length > 0
      // A step that has written a part of its results was not ignored.
      const hasPartialResult = sinksInTrial(step).some(sink => sinksInOrder(step).includes(sink))
      if (
        isSkipped &&
        !hasPartialResult &&
        entitySteps.slice(index).some(one => isBefore(one, step, otherOrder) && sinksReordered(one).length > 0)
      )
        ignored[step.id] = 'racing-steps'
    }
  // Run 3: for the entities that also differ in the other order, find out which step has lost its result.
  const overtaking = suspects.filter(entity => reorderedDifferences(entity).length > 0).flatMap(overtakingPairsIn)
  const otherSteps = order.filter(({ id }) => !overtaking.some(({ step }) => step.id === id))
  const withoutOvertaking = differencesIn(overtaking.length === 0 ? inOrder : await references.quick(otherSteps))
  const finalDifferences =
    overtaking.length === 0 ? trialDifferences : differencesIn((await references.longer()) ?? trial)
  const located = [inOrder, reordered].map(run => new Map(locateSteps(run, sinks).map(step => [step.id, step])))
  for (const { entity, step, earlier } of overtaking) {
    // Overtaking does not explain the loss of a result that the step has in both orders.
    if (isLost(step) && step.missed.some(sink => located.every(run => run.get(step.id)?.results.has(sink)))) continue
    const showsLostResult = ({ sink, values }: EntityDifference): boolean => {
      const count = (all: readonly string[]): number => all.filter(one => isSameSink(one, sink)).length
      const hasFewer = (entitySteps: readonly CheckedStep[]) =>
        count(entitySteps.flatMap(sinksReordered)) < count(entitySteps.flatMap(sinksInOrder))
      // A join writes its result at whichever step comes last, so the entity as a whole must have fewer writes too.
      const isUnwritten = hasFewer([step]) && hasFewer(entity.steps) && !step.results.has(sink)
      const isOverwritten = withoutOvertaking(entity).some(one => one.values.some(value => values.includes(value)))
      const staysWrong = count(sinksInOrder(step)) > 0 && finalDifferences(entity).some(one => one.sink === sink)
      return staysWrong && (isUnwritten || (isOverwritten && count(sinksReordered(earlier)) > 0))
    }
    if (reorderedDifferences(entity).some(showsLostResult) && (step.entity !== undefined || isLost(step)))
      [ignored[step.id], overtaken[step.id]] = ['overtaking', earlier.id]
  }
  return Object.keys(ignored).length === 0 ? {} : { ignored, overtaken }
}

/** Returns each step that the other order puts before an earlier step, together with that step. */
const overtakingPairsIn = (entity: RacingEntity) =>
  entity.steps.flatMap((step, index) =>
    entity.steps
      .slice(0, index)
      .flatMap(earlier => (isBefore(step, earlier, entity.reordered) ? { entity, step, earlier } : [])),
  )

const isBefore = <T>(one: T, other: T, order: readonly T[]): boolean => order.indexOf(one) < order.indexOf(other)

/** Returns the entities in which the service got a step before it had finished an earlier one of another partition. */
function racingEntities(all: readonly CheckedStep[], { trial, selection }: TrialReferences): readonly RacingEntity[] {
  const nextStep = new Map(all.map(step => [step.follows, step]))
  const chainFrom = (step: CheckedStep | undefined): CheckedStep[] =>
    step ? [step, ...chainFrom(nextStep.get(step.id))] : []
  const written = writesById(trial.writes)
  const mayOvertake = (step: CheckedStep, earlier: CheckedStep): boolean =>
    queuesOf([step, earlier]).length > 1 &&
    (step.deliveries[0] ?? Infinity) < (written.get(earlier.id)?.at(-1)?.time ?? earlier.committedAt ?? Infinity)
  const effective = new Set(selection.effective.map(({ id }) => id))
  return all.flatMap(first => {
    const chain = first.follows === undefined ? chainFrom(first) : []
    const steps = chain.filter(({ id, record }) => record !== undefined && effective.has(id))
    // The steps of an entity that the user wrote have ids, so the id check reports a lost one. Overtaking is then only
    // needed to name the cause of that loss.
    if (first.entity === undefined && !steps.some(isLost)) return []
    const reordered: CheckedStep[] = []
    for (const step of steps) reordered.splice(reordered.findLastIndex(one => !mayOvertake(step, one)) + 1, 0, step)
    invariant(new Set(reordered).size === steps.length, 'the other order has each step of the entity once')
    return reordered.some((step, index) => step !== steps[index]) ? { steps, reordered } : []
  })
}

/**
 * Returns the order with the steps of each entity permuted among their own positions. Other steps stay where they are.
 */
function withReordered(order: readonly ReferenceStep[], entities: readonly RacingEntity[]): readonly ReferenceStep[] {
  const replacing = new Map(
    entities.flatMap(({ steps, reordered }) => steps.map(({ id }, index) => [id, reordered[index]!])),
  )
  return order.map(step => {
    const other = replacing.get(step.id)
    if (other === undefined) return step
    const { partition } = defined(other.record, 'only records can overtake each other')
    return { ...step, id: other.id, partition }
  })
}

interface EntityDifference {
  readonly sink: string
  /** The changed cells. One that holds an id only says which step came last, and is left out. */
  readonly values: readonly string[]
}

/** Returns a function that lists how the rows of an entity differ between two runs, other than by a repeat. */
function entityDifferences(comparer: SinkComparer, expected: RunObservation, actual: RunObservation) {
  const stepsIn = entityStepsIn(expected.steps)
  const all = comparer.sinksIn([expected, actual]).flatMap(sink =>
    comparer
      .differences(sink, expected, actual)
      .filter(({ kind }) => kind !== 'repeated')
      .map(difference => ({
        sink,
        ids: rowsOf(difference).flatMap(({ ids, source }) => [...ids, ...stepsIn(source).map(({ id }) => id)]),
        values: changedValues(difference)
          .map(value => JSON.stringify([sink, value]))
          .filter(text => idsIn(text).size === 0),
      })),
  )
  return ({ steps }: RacingEntity): readonly EntityDifference[] =>
    all.filter(({ ids }) => steps.some(({ id }) => ids.includes(id)))
}

/** Returns a function that lists the sink of each change that a step has made in a serial run. */
function changedSinksIn(run: RunObservation, sinks: Sinks) {
  const changes = run.writes.filter(({ sink, hasChanged }) => hasChanged && sinks.of(sink).role === 'result')
  const written = stepWrites(run, changes)
  return (step: ObservedStep) => written.of(step).map(({ sink }) => sinks.endpointOf(sink))
}
