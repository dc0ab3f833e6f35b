/**
 * Excuses a differing row of an entity (the steps about one thing, such as an account) if the writes carry no ids. Such
 * writes show neither the order of racing steps nor which failed steps took effect, so no single reference run may
 * explain a whole sink. The row of each entity is then compared by itself with the outcomes that its steps permit.
 *
 * For example, an account gets steps from two partitions.
 * 1. Two concurrent steps set its name. The row may have either name (`racing-steps`).
 * 2. Two credits of 5 and 7 got no response. The balance may have risen by 0 to 12 (`incomplete-entity`).
 */
import { areWritesAttributed, queuesOf, isDoneBefore } from '../baseline/commit-order.ts'
import { entityStepsIn } from '../observation/entity-effects.ts'
import type { ObservedStep, RunObservation } from '../observation/observation.ts'
import { inputFields } from '../observation/rows.ts'
import type { EntityExemption, StateUnknown } from '../comparison.ts'
import { changedValues, type RowDifference, rowsOf } from './row-differences.ts'
import { type ComparedRuns, differenceKey } from './state-uncertainty.ts'

interface GrantedExemption {
  readonly exemption: EntityExemption
  readonly steps: readonly ObservedStep[]
}

/** Returns a function that excuses a difference which would otherwise leave the trial unknown for the given reason. */
export function entityExemptionFinder(
  runs: ComparedRuns,
): (one: RowDifference, reason?: StateUnknown) => GrantedExemption | undefined {
  const { trial, selection, inOtherOrders, withOtherSteps, differences } = runs
  if (areWritesAttributed(trial)) return () => undefined
  const stepsIn = entityStepsIn(selection.possible)
  const differencesByKey = (run: RunObservation) =>
    new Map(differences(run, trial).map(one => [differenceKey(one), one]))
  const ofOrders = inOtherOrders.map(differencesByKey)
  const ofSelections = withOtherSteps.map(differencesByKey)
  return (difference, reason) => {
    const steps = rowsOf(difference).flatMap(({ source }) => stepsIn(source))
    if (new Set(steps.map(({ entity }) => entity)).size !== 1) return undefined
    const lastSteps = queuesOf(steps).map(queue => queue.at(-1)!)
    const mayBeLast = lastSteps.filter(step => !lastSteps.some(other => other !== step && isDoneBefore(step, other)))
    const sameDifferenceIn = (all: typeof ofOrders) => all.map(found => found.get(differenceKey(difference)))
    if (reason === 'order-unknown' && lastSteps.length > 1) {
      const isPermitted = sameDifferenceIn(ofOrders).includes(undefined) || isWrittenByOneOf(mayBeLast, difference)
      return isPermitted ? { exemption: 'racing-steps', steps } : undefined
    }
    const failed = steps.filter(({ id }) => selection.optional.has(id))
    if (reason !== 'indeterminate-step' || failed.length === 0) return undefined
    const others = sameDifferenceIn(ofSelections)
    const isPermitted = others.includes(undefined) || isReachableWithFailedSteps(difference, others, failed)
    return isPermitted ? { exemption: 'incomplete-entity', steps } : undefined
  }
}

/** Whether all changed values of the row are fields of one of these steps. */
const isWrittenByOneOf = (steps: readonly ObservedStep[], difference: RowDifference): boolean =>
  difference.kind === 'changed' &&
  steps.some(step => changedValues(difference).every(({ actual }) => inputFields(step).includes(actual!)))

/**
 * Whether some of the failed steps can have led to each value. A number must lie between those of the reference runs,
 * as in Jepsen's checker for counters. Any other value must depend on the failed steps, and be a field of one of them.
 */
function isReachableWithFailedSteps(
  difference: RowDifference,
  others: readonly (RowDifference | undefined)[],
  failed: readonly ObservedStep[],
): boolean {
  const all = [difference, ...others].filter(one => one !== undefined)
  const fields = failed.flatMap(inputFields)
  const changed = all.find(({ kind }) => kind === 'changed')
  if (changed === undefined) return false
  return changedValues(changed).every(({ column, actual }) => {
    const expected = all.map(one => (one.kind === 'changed' ? one.expected!.cells.get(column) : undefined))
    const numbers = expected.map(value => Number(value ?? 0))
    if (expected.includes(actual ?? undefined)) return true
    if (numbers.some(Number.isNaN)) return new Set(expected).size > 1 && fields.includes(actual!)
    // The reference runs have tried both outcomes of a single failed step, so nothing lies between them.
    if (new Set(failed).size === 1) return false
    return Math.min(...numbers) <= Number(actual) && Number(actual) <= Math.max(...numbers)
  })
}
