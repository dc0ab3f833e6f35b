/**
 * Finds the steps (input records and requests) that have no side effect in a trial, and need none, because the service
 * also ignores them without faults.
 */
import { commitOrder } from '../../baseline/commit-order.ts'
import type { Sinks } from '../../definition/sinks.ts'
import type { RunObservation } from '../../observation/observation.ts'
import { contentOfStep, writesWithoutId } from '../../observation/step-writes.ts'
import { stepsWithoutEffect, filteredContents, ignoredSteps } from '../../observation/steps-without-effect.ts'
import { type CheckedStep, lacksResult } from '../ids/check-ids.ts'
import type { IdExemptions } from '../comparison.ts'
import { isFailedRun, type TrialReferences } from '../trial-references.ts'
import { withoutUnrelatedWrites } from './steps-without-id.ts'

/** @param steps the checked steps, with all other exemptions already applied */
export async function findIgnoredSteps(
  steps: readonly CheckedStep[],
  references: TrialReferences,
  sinks: Sinks,
): Promise<Pick<IdExemptions, 'ignored'>> {
  const { trial, selection } = references
  const delivered = steps.filter(lacksResult).filter(({ hasResult, deliveries }) => !hasResult && deliveries.length > 0)
  const mayBeFiltered = delivered.filter(step => step.isVaried ?? step.mayBeFiltered)
  // A service that keeps no ids has all its steps excused, but the summary must still name those that it ignores.
  const withoutId = steps.filter(step => step.mayBeFiltered && step.hasResult && step.results.size === 0)
  const filtered = await filteredSteps([...mayBeFiltered, ...withoutId], references, sinks)
  const candidates = mayBeFiltered.filter(step => !filtered.includes(step))
  filtered.push(...(await filteredDespiteTimers(candidates, references, sinks)))
  // If the step that creates an entity has failed, the later steps find nothing to change.
  const incompleteEntities = new Set(
    trial.steps.flatMap(({ id, entity }) => (selection.optional.has(id) ? entity : [])),
  )
  const orphans = delivered.filter(({ entity, isUnnamed }) => isUnnamed && incompleteEntities.has(entity))
  const withoutEffect = orphans.length === 0 ? [] : stepsWithoutEffect(await references.quick(), sinks)
  const entries = [
    ...withoutEffect.flatMap(({ id }) => (orphans.some(one => one.id === id) ? [[id, 'incomplete-entity']] : [])),
    ...filtered.map(({ id }) => [id, 'filtered']),
  ]
  return entries.length === 0 ? {} : { ignored: Object.fromEntries(entries) }
}

/**
 * Returns the steps that are filtered out, although a write without an id happens during them. A timer may have made
 * that write, which a run without these steps shows.
 */
async function filteredDespiteTimers(steps: readonly CheckedStep[], references: TrialReferences, sinks: Sinks) {
  const suspects = await filteredSteps(steps, references, sinks, run => {
    const withoutId = new Set(writesWithoutId(run, run.writes))
    return { ...run, writes: run.writes.filter(write => !withoutId.has(write)) }
  })
  if (suspects.length === 0) return []
  // Equal steps are left out too, because the service may handle some of them and wrongly drop the others.
  const contents = new Set(suspects.map(contentOfStep))
  const others = references.selection.effective.filter(step => !contents.has(contentOfStep(step)))
  const control = await references.serial('patient', commitOrder(others, references.trial.writes))
  if (isFailedRun(control)) return []
  const withoutUnrelated = await withoutUnrelatedWrites(await references.quick(), control, references, sinks)
  return filteredSteps(suspects, references, sinks, withoutUnrelated)
}

/**
 * Returns the steps that the service also ignores without faults. A filter must ignore every step with the same
 * content. Only a step of an input variant (input that the trial has made up) may also be ignored because of earlier
 * steps, such as an order after the stock has run out.
 * @param withoutUnrelated removes from a run the writes that no step has made
 */
async function filteredSteps(
  steps: readonly CheckedStep[],
  references: TrialReferences,
  sinks: Sinks,
  withoutUnrelated = (run: RunObservation) => run,
) {
  if (steps.length === 0) return []
  const inBaseline = filteredContents(withoutUnrelated(await references.runs.baseline()), sinks)
  const filteredInBaseline = steps.filter(step => inBaseline.get(contentOfStep(step)) === true)
  let candidates = steps.filter(
    step =>
      !filteredInBaseline.includes(step) && !step.hasResult && (step.isVaried || !inBaseline.has(contentOfStep(step))),
  )
  const order = commitOrder(references.selection.possible, references.trial.writes)
  // A quick run may have ended a step before its write.
  for (const pace of ['quick', 'patient'] as const) {
    if (candidates.length === 0) break
    const run = withoutUnrelated(await references.serial(pace, order))
    const [ignored, contents] = [ignoredSteps(run, sinks), filteredContents(run, sinks)]
    candidates = candidates.filter(step => ignored.has(step.id) && (step.isVaried || contents.get(contentOfStep(step))))
  }
  return [...filteredInBaseline, ...candidates]
}
