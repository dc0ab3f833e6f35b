/** Finds the steps (input records and requests) for which a service has changed nothing in a run without faults. */
import { groupBy } from '../../../base/group-by.ts'
import type { Sinks } from '../../definition/sinks.ts'
import { locateSteps } from './locate-steps.ts'
import { byStep, type ObservedStep, type RunObservation } from './observation.ts'
import { contentOfStep, stepWrites } from './step-writes.ts'

export const resultChanges = ({ writes }: RunObservation, sinks: Sinks) =>
  writes.filter(({ sink, hasChanged }) => hasChanged && sinks.of(sink).role === 'result')

/** @param run has sent one step at a time */
export function stepsWithoutEffect(run: RunObservation, sinks: Sinks): readonly ObservedStep[] {
  const written = stepWrites(run, resultChanges(run, sinks))
  const checked = locateSteps(run, sinks).filter(({ checks }) => checks === 'all')
  return [...groupBy(checked, ({ source }) => source).values()].flatMap(steps => {
    // If the service keeps no id of a feed and writes by a timer, any of its steps may have had an effect.
    if (written.deferred.length > 0 && steps.every(({ results }) => results.size === 0)) return []
    return steps.filter(step => step.results.size + step.deadLetters.length + written.of(step).length === 0)
  })
}

/** Returns a function that tells whether the service has logged or got an error during a step, and so rejected it. */
export function hasErrorDuring({ intervals, errors, loggedErrors }: RunObservation) {
  const refusals = errors.filter(({ isConflict }) => !isConflict)
  const during = [byStep(intervals, loggedErrors), byStep(intervals, refusals)]
  return ({ id }: ObservedStep): boolean => during.some(byId => Boolean(byId.get(id)?.length))
}

/** Those without an error. A service that ignores a whole feed may not work. */
function ignoredSteps(run: RunObservation, sinks: Sinks): ReadonlySet<number> {
  const idle = run.isStuck ? [] : stepsWithoutEffect(run, sinks)
  const ids = new Set(idle.map(({ id }) => id))
  const working = new Set(
    run.steps.flatMap(({ id, source, checks }) => (checks !== 'all' || ids.has(id) ? [] : source)),
  )
  const hasError = hasErrorDuring(run)
  const ignored = idle.filter(step => step.deliveries.length > 0 && working.has(step.source) && !hasError(step))
  return new Set(ignored.map(({ id }) => id))
}

/** Tells for the content of each step of the run whether the service has ignored all steps with that content. */
export function filteredContents(run: RunObservation, sinks: Sinks): ReadonlyMap<string, boolean> {
  const ignored = ignoredSteps(run, sinks)
  const byContent = groupBy(
    run.steps.filter(({ checks }) => checks === 'all'),
    contentOfStep,
  )
  return new Map([...byContent].map(([content, steps]) => [content, steps.every(({ id }) => ignored.has(id))]))
}
