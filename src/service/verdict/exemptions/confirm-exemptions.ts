/**
 * Confirms the exemption of a feed whose ids are in no sink. A write without an id is credited to the step (input
 * record or request) during which it happens, but it may be late work for another feed, or that of a timer. A control
 * run is a reference run without the steps of the feed. If it ends in the same state, they have had no effect.
 */
import { groupBy } from '../../../base/group-by.ts'
import type { ServiceBaseline } from '../baseline/baseline.ts'
import type { Sinks } from '../../definition/sinks.ts'
import { type ObservedStep, type RunObservation, writesById } from '../observation/observation.ts'
import { stepWrites } from '../observation/step-writes.ts'
import { resultChanges } from '../observation/steps-without-effect.ts'
import type { IdExemptions } from '../comparison.ts'
import type { TrialReferences } from '../trial-references.ts'
import { ControlRuns, hasNoEffect, provesEffect } from './control-runs.ts'

type Steps = readonly ObservedStep[]

/** Takes the exemption `withoutId` from each feed without an effect, and marks those of which no run can tell. */
export async function confirmExemptions(
  exemptions: IdExemptions,
  references: TrialReferences,
  { usedBy }: ServiceBaseline,
  sinks: Sinks,
): Promise<IdExemptions> {
  let { withoutId = [] } = exemptions
  const unconfirmed: number[] = []
  for (const [source, steps] of groupBy(references.selection.effective, step => step.source)) {
    const needsEffect = steps.some(step => step.checks === 'all' && !step.isVaried && !step.mayBeFiltered)
    if (source in usedBy || !needsEffect || !steps.some(({ id }) => withoutId.includes(id))) continue
    const effect = await effectOfFeed(steps, references, sinks)
    if (effect === 'none') withoutId = withoutId.filter(id => !steps.some(step => step.id === id))
    if (effect === 'unknown') unconfirmed.push(...steps.map(({ id }) => id))
  }
  return { ...exemptions, withoutId, ...(unconfirmed.length > 0 && { unconfirmed }) }
}

async function effectOfFeed(steps: Steps, references: TrialReferences, sinks: Sinks) {
  const { source } = steps[0]!
  const { runs, selection } = references
  const baseline = await runs.baseline()
  const hasIdsIn = (run: RunObservation): boolean => {
    const named = writesById(resultChanges(run, sinks))
    return run.steps.some(step => step.source === source && named.has(step.id))
  }
  const others = selection.effective.filter(step => step.source !== source)
  // The only feed of a trial has already been compared with a run without input. That is enough, unless a timer writes
  // and the runtime cannot make a run without input last as long as the trial.
  const wasCompared =
    others.length === 0 &&
    (runs.idle !== undefined || stepWrites(baseline, resultChanges(baseline, sinks)).deferred.length === 0)
  if (wasCompared || hasIdsIn(baseline) || hasIdsIn(await references.cheapest())) return 'some'
  // All trials share this run. It can only clear the feed, because a trial may send other values.
  const ofBaseline = baseline.steps.filter(step => step.source === source)
  const shared = new ControlRuns(baseline, runs, sinks)
  if (ofBaseline.length > 0 && provesEffect(await shared.effectOf(ofBaseline), ofBaseline)) return 'some'
  // A quick run may end before the relay has sent its last record.
  const controls = new ControlRuns(await references.serial('patient'), runs, sinks)
  let effect = await controls.effectOf(steps)
  // Another feed may make up for this one, as when both create a row that is missing.
  if (hasNoEffect(effect) && others.length > 0) effect = await controls.effectOf(steps, others)
  if (provesEffect(effect, steps)) return 'some'
  return hasNoEffect(effect) ? 'none' : 'unknown'
}
