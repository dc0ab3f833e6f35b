/**
 * Finds the steps (input records or requests) for which the service writes something that does not contain their id,
 * such as an update of a total. The id check must excuse these steps, and only the state comparison checks them.
 */
import { groupBy } from '../../../base/group-by.ts'
import { isSameSink } from '../../../base/sink-name.ts'
import type { ServiceBaseline } from '../../baseline/baseline.ts'
import type { Sinks } from '../../definition/sinks.ts'
import { locateSteps } from '../../observation/locate-steps.ts'
import { byStep, type RunObservation, writesById } from '../../observation/observation.ts'
import type { SinkWrite } from '../../operation-log.ts'
import { SinkComparer } from '../state/sink-comparer.ts'
import type { TrialReferences } from '../trial-references.ts'

/**
 * Returns the ids of such steps in a run without faults. A step for which the service writes nothing was dropped,
 * unless the service stores no ids of that feed at all and writes later.
 */
export async function stepsWithoutId(references: TrialReferences, { usedBy }: ServiceBaseline, sinks: Sinks) {
  const run = await references.quick()
  const steps = locateSteps(run, sinks)
  const open = steps.filter(({ results }) => results.size === 0)
  if (open.length === 0) return new Set<number>()
  const isResult = (sink: string): boolean =>
    sinks.of(sink).role === 'result' && !run.intermediate.has(sink) && !run.undeclared.includes(sink)
  const results = run.writes.filter(({ sink }) => isResult(sink))
  const sent = new Set(run.steps.map(({ id }) => id))
  let unnamed = results.filter(({ ids }) => ![...ids].some(id => sent.has(id)))
  if (mayBePeriodic(unnamed, open, run)) unnamed = await withoutIdleWork(unnamed, run, references, sinks)
  const [during, named] = [byStep(run.intervals, unnamed), writesById(results)]
  const writesFor = (id: number) => [...(named.get(id) ?? []), ...(during.get(id) ?? [])]
  const hasLate = unnamed.some(({ time, hasChanged }) => hasChanged && time > (run.intervals.at(-1)?.until ?? 0))
  const ids = [...groupBy(steps, ({ source }) => source)].flatMap(([source, own]) => {
    // An update may find no row, but not for all records of a feed.
    const works = own.some(({ id }) => writesFor(id).some(({ hasChanged }) => hasChanged))
    const isHandled = (id: number): boolean => (source in usedBy ? writesFor(id).length > 0 : works || hasLate)
    return own.flatMap(step => (step.results.size === 0 && isHandled(step.id) ? step.id : []))
  })
  return new Set(ids)
}

/**
 * Whether a timer may have made these writes: it writes between the steps, or during only some of them. Only then is a
 * run of the idle service worth its cost.
 */
function mayBePeriodic(writes: readonly SinkWrite[], steps: readonly { readonly id: number }[], run: RunObservation) {
  const during = byStep(run.intervals, writes)
  const isBetween = [...during.values()].flat().length < writes.length
  return isBetween || (writes.length > 0 && steps.some(({ id }) => during.get(id)?.length === 0))
}

/** Leaves out polls, and the writes to sinks that end the same without any input, such as a table of heartbeats. */
async function withoutIdleWork(
  writes: readonly SinkWrite[],
  run: RunObservation,
  references: TrialReferences,
  sinks: Sinks,
): Promise<SinkWrite[]> {
  const idle = await references.idle(run)
  const written = [...new Set(idle.writes.map(({ sink }) => sinks.endpointOf(sink)))]
  const suspects = writes.filter(({ sink }) => written.some(one => isSameSink(one, sinks.endpointOf(sink))))
  const baseline = await references.runs.baseline()
  const comparer = new SinkComparer(sinks, run, baseline)
  if (suspects.some(({ hasChanged }) => hasChanged)) comparer.learn(baseline, await references.runs.repeatedBaseline())
  const ofIdle = [...groupBy(suspects, ({ sink }) => sinks.endpointOf(sink))].flatMap(([sink, own]) =>
    comparer.differences(sink, idle, run).length === 0 ? own : own.filter(({ hasChanged }) => !hasChanged),
  )
  const left = new Set(ofIdle)
  return writes.filter(write => !left.has(write))
}
