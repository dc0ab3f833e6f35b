/**
 * Finds the steps (input records and requests) that have no side effect in a trial, and need none, because the service
 * also ignores them without faults.
 */
import { commitOrder } from '../../baseline/commit-order.ts'
import type { Sinks } from '../../definition/sinks.ts'
import {
  stepsWithoutEffect,
  contentOfStep,
  filteredContents,
  ignoredSteps,
} from '../../observation/steps-without-effect.ts'
import { type CheckedStep, isLacking } from '../ids/check-ids.ts'
import type { IdExceptions } from '../comparison.ts'
import type { TrialReferences } from '../trial-references.ts'

/** @param steps have all other exceptions */
export async function findIgnoredSteps(
  steps: readonly CheckedStep[],
  references: TrialReferences,
  sinks: Sinks,
): Promise<Pick<IdExceptions, 'ignored'>> {
  const { trial, selection } = references
  const delivered = steps.filter(isLacking).filter(({ hasResult, deliveries }) => !hasResult && deliveries.length > 0)
  const mayBeFiltered = delivered.filter(step => step.isVaried ?? step.mayBeFiltered)
  // A service that keeps no ids has all its steps excused, but the summary must still name those that it ignores.
  const withoutId = steps.filter(step => step.mayBeFiltered && step.hasResult && step.results.size === 0)
  const filtered = await filteredSteps([...mayBeFiltered, ...withoutId], references, sinks)
  // If the step that creates an entity has failed, the later steps find nothing to change.
  const incomplete = new Set(trial.steps.flatMap(({ id, entity }) => (selection.optional.has(id) ? entity : [])))
  const orphans = delivered.filter(({ entity, isUnnamed }) => isUnnamed && incomplete.has(entity))
  const idle = orphans.length === 0 ? [] : stepsWithoutEffect(await references.quick(), sinks)
  const entries = [
    ...idle.flatMap(({ id }) => (orphans.some(one => one.id === id) ? [[id, 'incomplete-entity']] : [])),
    ...filtered.map(({ id }) => [id, 'filtered']),
  ]
  return entries.length === 0 ? {} : { ignored: Object.fromEntries(entries) }
}

/**
 * A service that filters ignores every step with the same content. Only a step of an input variant may also be ignored
 * because of earlier steps, such as an order after the stock has run out: the trial has made that sequence up.
 */
async function filteredSteps(steps: readonly CheckedStep[], references: TrialReferences, sinks: Sinks) {
  if (steps.length === 0) return []
  const inBaseline = filteredContents(await references.runs.baseline(), sinks)
  const known = steps.filter(step => inBaseline.get(contentOfStep(step)) === true)
  let open = steps.filter(
    step => !known.includes(step) && !step.hasResult && (step.isVaried || !inBaseline.has(contentOfStep(step))),
  )
  const order = commitOrder(references.selection.possible, references.trial.writes)
  // A quick run may have ended a step before its write.
  for (const pace of ['quick', 'patient'] as const) {
    if (open.length === 0) break
    const run = await references.serial(pace, order)
    const [ignored, contents] = [ignoredSteps(run, sinks), filteredContents(run, sinks)]
    open = open.filter(step => ignored.has(step.id) && (step.isVaried || contents.get(contentOfStep(step))))
  }
  return [...known, ...open]
}
