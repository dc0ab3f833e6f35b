/**
 * Finds updates that took effect twice in the rows that the definition's `seed` has inserted. Setting a value again
 * changes nothing, so that is no duplicate. Adding to a number or a list is a duplicate if the row has moved by a
 * multiple of what it moves without faults. This fails a definition without `sinks`, for which the state comparison
 * only warns.
 */
import type { Increment } from '../../feeds/seeded-rows.ts'
import type { RunObservation } from '../../observation/observation.ts'

/** Allows for the rounding of floating-point numbers. */
const TOLERANCE = 1e-6

/** Returns, for each step and column, how often its update was applied, if that was more than once. */
export function repeatedUpdates({ increments }: RunObservation, reference: RunObservation) {
  const repeated = repeatFactors(increments, reference.increments)
  const byStep: Record<number, Record<string, number>> = {}
  for (const { id, trace: effect } of increments)
    if (repeated.has(effect)) (byStep[id] ??= {})[effect.sink] = repeated.get(effect)!
  return byStep
}

/**
 * Returns how often each repeated change was made. A column is skipped unless all its changes are whole multiples of
 * those without faults, because it may hold an offset or a duration.
 *
 * For example, a payment adds 12 to a balance without faults, and 24 in the trial, so its factor is 2. If another
 * payment has added 17 instead of 12, the whole column is skipped.
 */
export function repeatFactors(increments: readonly Increment[], reference: readonly Increment[]) {
  const factors = increments.flatMap(increment => {
    const once = reference.find(({ id, counter }) => id === increment.id && counter === increment.counter)
    return once === undefined ? [] : [{ ...increment, factor: increment.by / once.by }]
  })
  const isWhole = (factor: number): boolean => factor > 0.5 && Math.abs(factor - Math.round(factor)) < TOLERANCE
  const irregularCounters = new Set(factors.filter(({ factor }) => !isWhole(factor)).map(({ counter }) => counter))
  const repeated = factors.filter(({ counter, factor }) => !irregularCounters.has(counter) && factor > 1.5)
  return new Map(repeated.map(({ trace: effect, factor }) => [effect, Math.min(Math.round(factor), 100)]))
}
