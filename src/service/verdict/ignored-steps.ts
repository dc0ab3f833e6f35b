/**
 * Finds the steps (input records and requests) that have no side effect in a trial, and need none, because the service
 * also ignores them without faults.
 */
import { commitOrder } from '../baseline/commit-order.ts'
import type { Sinks } from '../definition/sinks.ts'
import { byStep, type RunObservation } from '../observation/observation.ts'
import { stepsWithoutEffect } from '../observation/steps-without-effect.ts'
import type { CheckedStep } from './check-ids.ts'
import type { IdExceptions } from './comparison.ts'
import { hasFailed, type TrialReferences } from './trial-references.ts'

/** @param lacking the steps that no other exception excuses */
export async function findIgnoredSteps(
  lacking: readonly CheckedStep[],
  references: TrialReferences,
  sinks: Sinks,
): Promise<Pick<IdExceptions, 'ignored'>> {
  const { trial, selection } = references
  const delivered = lacking.filter(({ hasResult, deliveries }) => !hasResult && deliveries.length > 0)
  const candidates = delivered.filter(({ isVaried }) => isVaried)
  if (candidates.length === 0) return {}
  const order = commitOrder(selection.possible, trial.writes)
  const inQuick = filteredIn(await references.quick(order), sinks)
  const suspects = candidates.filter(({ id }) => inQuick.has(id))
  // A quick run may have ended a step before its write.
  const inPatient = suspects.length === 0 ? inQuick : filteredIn(await references.serial('patient', order), sinks)
  const filtered = suspects.filter(({ id }) => inPatient.has(id))
  // If the step that creates an entity has failed, the later steps find nothing to change.
  const incomplete = new Set(trial.steps.flatMap(({ id, entity }) => (selection.optional.has(id) ? entity : [])))
  const idle = new Set(stepsWithoutEffect(await references.quick(), sinks).map(({ id }) => id))
  const orphans = candidates.filter(({ id, entity, isUnnamed }) => isUnnamed && incomplete.has(entity) && idle.has(id))
  const entries = [...orphans.map(({ id }) => [id, 'incomplete-entity']), ...filtered.map(({ id }) => [id, 'filtered'])]
  return entries.length === 0 ? {} : { ignored: Object.fromEntries(entries) }
}

/** A service that logs an error rejects the step, and one that ignores a whole feed may not work at all. */
function filteredIn(run: RunObservation, sinks: Sinks): ReadonlySet<number> {
  const idle = hasFailed(run) ? [] : stepsWithoutEffect(run, sinks)
  const ids = new Set(idle.map(({ id }) => id))
  const working = new Set(
    run.steps.flatMap(({ id, source, checks }) => (checks !== 'all' || ids.has(id) ? [] : source)),
  )
  const refusals = run.errors.filter(({ isConflict }) => !isConflict)
  const errors = [byStep(run.intervals, run.loggedErrors), byStep(run.intervals, refusals)]
  const isQuiet = (id: number): boolean => errors.every(byId => !byId.get(id)?.length)
  return new Set(idle.flatMap(({ id, source }) => (working.has(source) && isQuiet(id) ? id : [])))
}
