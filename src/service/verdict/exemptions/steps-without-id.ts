/**
 * Finds the steps (input records or requests) for which the service writes something that does not contain their id,
 * such as an update of a total. The id check must excuse these steps, and only the state comparison checks them.
 */
import { groupBy } from '../../../base/group-by.ts'
import { isSameSink } from '../../../base/names/sink-name.ts'
import type { ServiceBaseline } from '../baseline/baseline.ts'
import type { Sinks } from '../../definition/sinks.ts'
import { locateSteps } from '../observation/locate-steps.ts'
import type { RunObservation } from '../observation/observation.ts'
import { stepWrites, writesWithoutId } from '../observation/step-writes.ts'
import { SinkComparer } from '../state/sink-comparer.ts'
import type { TrialReferences } from '../trial-references.ts'

/**
 * Returns the ids of such steps in a run without faults. A step for which the service writes nothing was dropped,
 * unless the service stores no ids of that feed at all and writes later.
 */
export async function stepsWithoutId(
  run: RunObservation,
  references: TrialReferences,
  { usedBy }: ServiceBaseline,
  sinks: Sinks,
) {
  const steps = locateSteps(run, sinks)
  const withoutResult = steps.filter(({ results }) => results.size === 0)
  if (withoutResult.length === 0) return new Set<number>()
  const isResult = (sink: string): boolean =>
    sinks.of(sink).role === 'result' && !run.intermediate.has(sink) && !run.undeclared.includes(sink)
  const resultsIn = ({ writes }: RunObservation) => writes.filter(({ sink }) => isResult(sink))
  const anonymousWrites = writesWithoutId(run, resultsIn(run))
  const byTime = stepWrites(run, anonymousWrites)
  // A timer writes between the steps, or during only some of them. Only then is a run without input worth its cost.
  const mayHaveTimer =
    steps.flatMap(byTime.of).length < anonymousWrites.length ||
    (anonymousWrites.length > 0 && withoutResult.some(one => !byTime.of(one)[0]))
  const idle = mayHaveTimer ? await references.idle(run) : undefined
  const withoutUnrelated = idle && (await withoutUnrelatedWrites(run, idle, references, sinks))
  const written = stepWrites(run, resultsIn(withoutUnrelated?.(run) ?? run))
  const handled = [...groupBy(steps, ({ source }) => source)].flatMap(([source, ofSource]) => {
    // An update may find no row, but not for all records of a feed.
    const hasAnyChange = [...ofSource.flatMap(written.of), ...written.deferred].some(({ hasChanged }) => hasChanged)
    return ofSource.filter(
      step => step.results.size === 0 && (source in usedBy ? written.of(step).length > 0 : hasAnyChange),
    )
  })
  return new Set(handled.map(({ id }) => id))
}

/**
 * Returns a function that removes from a run the writes that some steps have certainly not made. These are the writes
 * without an id to a sink that is also written, and ends the same, without those steps. Polls that change nothing are
 * removed too.
 * @param quick a reference run with all steps
 * @param control a reference run without those steps
 */
async function withoutUnrelatedWrites(
  quick: RunObservation,
  control: RunObservation,
  references: TrialReferences,
  sinks: Sinks,
) {
  const baseline = await references.runs.baseline()
  const written = [...new Set(control.writes.map(({ sink }) => sinks.endpointOf(sink)))]
  const isAmong = (names: readonly string[], sink: string) => names.some(one => isSameSink(one, sinks.endpointOf(sink)))
  const comparer = new SinkComparer(sinks, quick, baseline)
  if (writesWithoutId(quick, quick.writes).some(({ sink, hasChanged }) => hasChanged && isAmong(written, sink)))
    comparer.learn(baseline, await references.runs.repeatedBaseline())
  const differing = comparer.sinksIn([control, quick]).filter(sink => comparer.differences(sink, control, quick)[0])
  return (run: RunObservation): RunObservation => {
    const anonymousWrites = writesWithoutId(run, run.writes).filter(({ sink }) => isAmong(written, sink))
    const unrelated = new Set(
      anonymousWrites.filter(({ sink, hasChanged }) => !hasChanged || !isAmong(differing, sink)),
    )
    return { ...run, writes: run.writes.filter(write => !unrelated.has(write)) }
  }
}
