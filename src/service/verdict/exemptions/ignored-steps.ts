/**
 * Finds the steps (input records and requests) that have no side effect in a trial, and need none. They must have none
 * without faults either. The definition must name them, unless the trial has made them up for an input variant.
 */
import type { ServiceBaseline } from '../baseline/baseline.ts'
import { commitOrder } from '../baseline/commit-order.ts'
import type { Sinks } from '../../definition/sinks.ts'
import { locateSteps } from '../observation/locate-steps.ts'
import type { RunObservation } from '../observation/observation.ts'
import { hasErrorDuring, stepsWithoutEffect } from '../observation/steps-without-effect.ts'
import type { IdExemptions } from '../comparison.ts'
import { type CheckedStep, lacksResult } from '../ids/check-ids.ts'
import type { TrialReferences } from '../trial-references.ts'

type Steps = readonly CheckedStep[]

const among = (steps: Steps, others: readonly { readonly id: number }[]): Steps =>
  steps.filter(step => others.some(({ id }) => id === step.id))

/** Whether the definition says that the step may have no result. */
export function mayBeIgnored(step: CheckedStep, { usedBy }: ServiceBaseline, sinks: Sinks) {
  const { mayBeFiltered, needsDeadLetter, source } = step
  if (needsDeadLetter) return false
  return mayBeFiltered === true || usedBy[source]?.every(sink => sinks.of(sink).optional) === true
}

/** @param steps the checked steps, with all other exemptions already applied */
export async function findIgnoredSteps(
  steps: Steps,
  references: TrialReferences,
  baseline: ServiceBaseline,
  sinks: Sinks,
): Promise<Pick<IdExemptions, 'ignored'>> {
  const { trial, selection } = references
  const delivered = steps.filter(lacksResult).filter(({ hasResult, deliveries }) => !hasResult && deliveries.length > 0)
  // A service that ignores a whole feed may not work.
  const isWorking = ({ source }: CheckedStep): boolean =>
    source in baseline.usedBy || steps.some(step => step.source === source && step.hasResult)
  const withoutResultIn = (run: RunObservation) =>
    locateSteps(run, sinks).filter(step => step.deliveries.length > 0 && step.reached.length === 0)

  const declared = delivered.filter(step => isWorking(step) && mayBeIgnored(step, baseline, sinks))
  const ofBaseline = declared.length === 0 ? [] : withoutResultIn(await references.runs.baseline())
  const usual = declared.filter(
    step =>
      step.mayBeFiltered || ofBaseline.some(({ source, sample }) => source === step.source && sample === step.sample),
  )
  const filtered = usual.length === 0 ? [] : [...among(usual, withoutResultIn(await references.cheapest()))]
  // A service that keeps no ids has all its steps excused, but the summary must still name those that it ignores.
  const withoutId = steps.filter(step => step.mayBeFiltered && step.hasResult && step.results.size === 0)
  if (withoutId.length > 0) filtered.push(...among(withoutId, stepsWithoutEffect(await references.cheapest(), sinks)))
  // Earlier steps may decide which are ignored, as when the stock runs out. A quick run may end before a late write.
  let others: Steps = delivered.filter(step => (step.isVaried || declared.includes(step)) && !filtered.includes(step))
  for (const pace of ['quick', 'patient'] as const) {
    if (others.length === 0) break
    const run = await references.serial(pace, commitOrder(selection.possible, trial.writes))
    const hasError = hasErrorDuring(run)
    others = among(others, withoutResultIn(run)).filter(
      step => !run.isStuck && isWorking(step) && (declared.includes(step) || !hasError(step)),
    )
  }

  // If the step that creates an entity has failed, the later steps find nothing to change.
  const incompleteEntities = new Set(
    trial.steps.flatMap(({ id, entity }) => (selection.optional.has(id) ? entity : [])),
  )
  const orphans = delivered.filter(({ entity, isUnnamed }) => isUnnamed && incompleteEntities.has(entity))
  const incomplete = orphans.length === 0 ? [] : among(orphans, stepsWithoutEffect(await references.quick(), sinks))
  const entries = [
    ...incomplete.map(({ id }) => [id, 'incomplete-entity']),
    ...[...filtered, ...others].map(({ id }) => [id, 'filtered']),
  ]
  return entries.length === 0 ? {} : { ignored: Object.fromEntries(entries) }
}
