/**
 * Limits the exemptions of entity-exemptions.ts, which look at one row at a time. Each row may be right in some
 * reference run although no run has them all together.
 *
 * For example, two members race for the seats 1 and 2.
 * 1. They have the seats the other way round than in the reference run. That is excused.
 * 2. Both have seat 1. Each row is right in some order, but no order gives out a seat twice, so that is not excused.
 */
import { entityStepsIn } from '../observation/entity-effects.ts'
import type { ObservedStep } from '../observation/observation.ts'
import { inputFields, type StateRow } from '../observation/rows.ts'
import { changedValues, type RowDifference } from './row-differences.ts'
import type { ComparedRuns } from './state-uncertainty.ts'

type Differences = readonly RowDifference[]

/** Returns a function that tells whether a difference in a row of the entity with these steps may be excused. */
export function entityLimitCheck({ trial, reference, inOtherOrders, withOtherSteps, differences }: ComparedRuns) {
  const trialDifferences = [reference, ...inOtherOrders, ...withOtherSteps].map(run => differences(run, trial))
  const referenceDifferences = [...inOtherOrders, ...withOtherSteps].map(run => differences(reference, run))
  return (difference: RowDifference, steps: readonly ObservedStep[]): boolean => {
    if (difference.kind === 'changed') {
      const fields = steps.flatMap(inputFields)
      return changedValues(difference).every(({ column, actual }) => {
        // A value that no step carries, and that other orders only give to other rows, must not occur more often.
        const isHandedOut = !fields.includes(actual!) && referenceDifferences.every(all => onlyMovesValues(all, column))
        return !isHandedOut || extraRows(trialDifferences[0]!, hasValue(column, actual)) <= 0
      })
    }
    // If all reference runs have equally many rows, the trial must not have more.
    const hasFixedSize = referenceDifferences.every(all => extraRows(all) === 0)
    if (difference.kind === 'unexpected' && hasFixedSize && extraRows(trialDifferences[0]!) > 0) return false
    // The entity's number of rows must lie between the smallest and the largest in the reference runs.
    const stepsIn = entityStepsIn(steps)
    const counts = trialDifferences.map(all => extraRows(all, ({ source }) => stepsIn(source).length > 0))
    return Math.min(...counts) <= 0 && Math.max(...counts) >= 0
  }
}

const hasValue = (column: string, value: string | null) => (row: StateRow) => (row.cells.get(column) ?? null) === value

/** Whether both runs have the same values in the column, and only give them to other rows. */
const onlyMovesValues = (differences: Differences, column: string): boolean =>
  extraRows(differences) === 0 &&
  differences
    .flatMap(changedValues)
    .every(one => one.column !== column || extraRows(differences, hasValue(column, one.actual)) === 0)

/**
 * Counts how many more such rows the second run has than the first. Repeats are left out, so they cannot offset a loss.
 */
function extraRows(differences: Differences, isCounted = (_row: StateRow): boolean => true): number {
  const added = differences.flatMap(({ kind, actual }) => (kind === 'changed' || kind === 'unexpected' ? actual! : []))
  const removed = differences.flatMap(({ kind, expected }) =>
    kind === 'changed' || kind === 'missing' ? expected! : [],
  )
  return added.filter(isCounted).length - removed.filter(isCounted).length
}
