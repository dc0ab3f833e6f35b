/** Finds the steps (input records and requests) for which a service has changed nothing in a run without faults. */
import { groupBy } from '../../base/group-by.ts'
import type { Sinks } from '../definition/sinks.ts'
import { locateSteps } from './locate-steps.ts'
import { byStep, type ObservedStep, type RunObservation, writesById } from './observation.ts'

/** @param run has sent one step at a time, so a write without an id belongs to the step during which it happened */
export function stepsWithoutEffect(run: RunObservation, sinks: Sinks): readonly ObservedStep[] {
  const changes = run.writes.filter(({ sink, hasChanged }) => hasChanged && sinks.of(sink).role === 'result')
  const unnamed = changes.filter(({ ids }) => ids.size === 0)
  const [named, during] = [writesById(changes), byStep(run.intervals, unnamed)]
  const writesLater = unnamed.some(({ time }) => time > (run.intervals.at(-1)?.until ?? 0))
  const checked = locateSteps(run, sinks).filter(({ checks }) => checks === 'all')
  return [...groupBy(checked, ({ source }) => source).values()].flatMap(steps => {
    // If the service keeps no id of a feed and writes by a timer, any of its steps may have had an effect.
    if (writesLater && steps.every(({ results }) => results.size === 0)) return []
    return steps.filter(
      ({ id, results, deadLetters }) =>
        results.size + deadLetters.length === 0 && !named.has(id) && !during.get(id)?.length,
    )
  })
}
