/**
 * Limits the exceptions for entities, which look at one row at a time. Each row may be right in some reference run
 * although no run has them together: a record is lost, or two entities have got the same seat.
 */
import { entityStepsIn } from '../../observation/entity-effects.ts'
import type { ObservedStep } from '../../observation/observation.ts'
import { inputFields, type StateRow } from '../../observation/rows.ts'
import { changedValues, type RowDifference } from './row-differences.ts'
import type { ComparedRuns } from './state-uncertainty.ts'

type Differences = readonly RowDifference[]

/** Returns a function that tells whether a difference in a row of the entity with these steps may be excused. */
export function entityLimitCheck({ trial, reference, inOtherOrders, withOtherSteps, differences }: ComparedRuns) {
  const ofTrial = [reference, ...inOtherOrders, ...withOtherSteps].map(run => differences(run, trial))
  const ofRuns = [...inOtherOrders, ...withOtherSteps].map(run => differences(reference, run))
  return (difference: RowDifference, steps: readonly ObservedStep[]): boolean => {
    if (difference.kind === 'changed') {
      const fields = steps.flatMap(inputFields)
      return changedValues(difference).every(({ column, actual }) => {
        const isScarce = !fields.includes(actual!) && ofRuns.every(all => onlyMovesValues(all, column))
        return !isScarce || surplus(ofTrial[0]!, hasValue(column, actual)) <= 0
      })
    }
    const hasFixedSize = ofRuns.every(all => surplus(all) === 0)
    if (difference.kind === 'unexpected' && hasFixedSize && surplus(ofTrial[0]!) > 0) return false
    const stepsIn = entityStepsIn(steps)
    const counts = ofTrial.map(all => surplus(all, ({ source }) => stepsIn(source).length > 0))
    return Math.min(...counts) <= 0 && Math.max(...counts) >= 0
  }
}

const hasValue = (column: string, value: string | null) => (row: StateRow) => (row.cells.get(column) ?? null) === value

/** Whether both runs have the same values in the column, and only give them to other rows. */
const onlyMovesValues = (differences: Differences, column: string): boolean =>
  surplus(differences) === 0 &&
  differences
    .flatMap(changedValues)
    .every(one => one.column !== column || surplus(differences, hasValue(column, one.actual)) === 0)

/** How many more such rows the second run has than the first. Repeats are left out, so they cannot offset a loss. */
function surplus(differences: Differences, isCounted = (_row: StateRow): boolean => true): number {
  const added = differences.flatMap(({ kind, actual }) => (kind === 'changed' || kind === 'unexpected' ? actual! : []))
  const gone = differences.flatMap(({ kind, expected }) => (kind === 'changed' || kind === 'missing' ? expected! : []))
  return added.filter(isCounted).length - gone.filter(isCounted).length
}
