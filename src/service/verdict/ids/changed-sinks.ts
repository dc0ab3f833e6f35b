/**
 * Finds the sinks that each step (input record or request) changes in a run without faults, and those that it misses
 * although other steps of its kind change them. A write without an id counts for the step during which it happens,
 * unless a timer or a relay writes that sink.
 */
import { groupBy } from '../../../base/group-by.ts'
import { parseSink } from '../../../base/names/sink-name.ts'
import { provenTimers } from '../../../history/write-origin.ts'
import type { ReferenceRuns } from '../baseline/reference-runs.ts'
import type { Sinks } from '../../definition/sinks.ts'
import { type LocatedStep, locateSteps } from '../observation/locate-steps.ts'
import type { ObservedStep, RunObservation } from '../observation/observation.ts'
import { stepWrites } from '../observation/step-writes.ts'
import { ControlRuns, hasNoEffect, provesEffect } from '../exemptions/control-runs.ts'

export interface StepWithSinks extends LocatedStep {
  readonly changed: ReadonlySet<string>
}

export interface MissedSink {
  readonly step: StepWithSinks
  readonly sink: string
}

/** Steps are alike if they have one feed or route. The definition tells the steps of an entity apart. */
export const kindOf = ({ source, kind, entity, sample }: ObservedStep): string =>
  `${source} ${kind} ${entity === undefined ? '' : sample}`

/** The trial's own changes to the input, and steps that the service has refused, need no particular result. */
export const needsResults = (step: LocatedStep): boolean =>
  step.isRequired && step.isAcknowledged && step.deadLetters.length === 0 && !step.isVaried && !step.isLarge

/** Returns the changes of results. Any step of an entity may write the id of another, so these ids are left out. */
function changesIn(run: RunObservation, sinks: Sinks) {
  const ofEntities = new Set(run.steps.flatMap(({ id, follows }) => (follows === undefined ? [] : [id, follows])))
  const isResult = (sink: string): boolean =>
    sinks.of(sink).role === 'result' &&
    !run.intermediate.has(sink) &&
    !run.undeclared.includes(sink) &&
    parseSink(sink).name !== ''
  const changes = run.writes
    .filter(write => (write.hasChanged || write.isEqual) && !write.isUndeclared && isResult(write.sink))
    .map(write => ({
      ...write,
      sink: sinks.endpointOf(write.sink),
      ids: new Set([...write.ids].filter(id => !ofEntities.has(id))),
    }))
  return { changes, ofEntities }
}

/** @param relayed the sinks in which the time of a write does not show its step */
export function stepsWithSinks(run: RunObservation, sinks: Sinks, relayed: ReadonlySet<string>): StepWithSinks[] {
  const { changes, ofEntities } = changesIn(run, sinks)
  const written = stepWrites(run, changes, provenTimers(relayed))
  return locateSteps(run, sinks)
    .filter(needsResults)
    .map(step => {
      const effects = ofEntities.has(step.id) ? [] : [...step.results.values()].flat()
      const all = [...effects.map(effect => effect.seeded ?? effect), ...written.of(step)]
      return { ...step, changed: new Set(all.map(({ sink }) => sink)) }
    })
}

/** A record that changes nothing is compared with its whole feed, or an ignored step of each entity would pass. */
const isComparedWith = (step: StepWithSinks, other: StepWithSinks): boolean =>
  step.record && step.changed.size + step.results.size === 0
    ? step.source === other.source
    : kindOf(step) === kindOf(other)

/** Whether `others` change the sink together with each one that the step changes, so that none excludes it. */
const showsMissed = ({ step, sink }: MissedSink, others: readonly StepWithSinks[]): boolean =>
  [...step.changed].every(own => others.some(({ changed }) => changed.has(sink) && changed.has(own)))

/** Returns each sink that a step has not changed, although a step of its kind among `all` has. */
export function missedSinksOf(steps: readonly StepWithSinks[], all: readonly StepWithSinks[]): MissedSink[] {
  const distinct = new Map(all.map(step => [`${kindOf(step)} ${[...step.changed]}`, step]))
  const examples = [...distinct.values()]
  return steps.flatMap(step => {
    const alike = examples.filter(other => isComparedWith(step, other))
    return [...new Set(alike.flatMap(({ changed }) => [...changed]))]
      .map(sink => ({ step, sink }))
      .filter(one => !step.changed.has(one.sink) && showsMissed(one, alike))
  })
}

/** Returns the later steps that write the id or key of one of these, and whose effects would pass for its own. */
function laterSteps(steps: readonly ObservedStep[], run: RunObservation): readonly ObservedStep[] {
  const ids = new Set(steps.flatMap(({ id, isReferenced, isFoundByKey }) => (isReferenced || isFoundByKey ? id : [])))
  const byId = new Map<number | undefined, ObservedStep>(run.steps.map(step => [step.id, step]))
  const isLater = (step: ObservedStep | undefined): boolean =>
    step?.follows !== undefined && (ids.has(step.follows) || isLater(byId.get(step.follows)))
  return run.steps.filter(step => isLater(step) && !steps.some(({ id }) => id === step.id))
}

/**
 * Returns the sinks that a timer or a relay fills without ids. A write after the commit suggests that. Runs without
 * some steps decide it: the steps that seem to write nothing have an effect, or those that seem to write have none.
 */
export async function relayedSinks(run: RunObservation, runs: ReferenceRuns, sinks: Sinks): Promise<Set<string>> {
  const { changes } = changesIn(run, sinks)
  const ofTimers = stepWrites(run, changes).timerSinks
  const relayed = new Set(ofTimers)
  const unnamed = changes.filter(({ ids }) => ids.size === 0)
  for (const [sink, writes] of groupBy(unnamed, write => write.sink)) {
    const steps = stepsWithSinks(run, sinks, new Set([...ofTimers].filter(other => other !== sink)))
    const missed = missedSinksOf(steps, steps).filter(one => one.sink === sink)
    const suspects = missed.map(({ step }) => step).filter(step => !ofTimers.has(sink) || !step.mayBeFiltered)
    const mayBeWrittenLater = ({ deliveries: [from = 0], committedAt = Infinity }: ObservedStep): boolean =>
      ofTimers.has(sink) || writes.some(({ time }) => from <= time && time <= committedAt)
    if (!suspects.some(mayBeWrittenLater)) continue
    const controls = new ControlRuns(run, runs, sinks, [sink])
    if (!hasNoEffect(await controls.effectOf(suspects, laterSteps(suspects, run)))) relayed.add(sink)
    else if (ofTimers.has(sink)) {
      const writers = steps.filter(
        one =>
          one.changed.has(sink) &&
          suspects.some(step => isComparedWith(step, one) && showsMissed({ step, sink }, [one])),
      )
      // The writers may have overwritten the effect of the others.
      if (
        provesEffect(await controls.effectOf(writers), writers) &&
        hasNoEffect(await controls.effectOf(suspects, writers))
      )
        relayed.delete(sink)
    }
  }
  return relayed
}

/** Whether the steps that miss a sink change a relayed one instead, which the steps that reach the sink do not. */
export async function hasRelayedAlternative(
  { step, sink }: MissedSink,
  run: RunObservation,
  relayed: ReadonlySet<string>,
  { runs, sinks }: { readonly runs: ReferenceRuns; readonly sinks: Sinks },
): Promise<boolean> {
  const alike = stepsWithSinks(run, sinks, relayed).filter(one => kindOf(one) === kindOf(step))
  const reaching = alike.filter(({ changed }) => changed.has(sink))
  const missing = alike.filter(one => !reaching.includes(one))
  for (const other of missing.length === 0 ? [] : relayed) {
    const controls = new ControlRuns(run, runs, sinks, [other])
    const changesIt = async (steps: readonly ObservedStep[]) => provesEffect(await controls.effectOf(steps), steps)
    if (other !== sink && (await changesIt(missing)) && !(await changesIt(reaching))) return true
  }
  return false
}
