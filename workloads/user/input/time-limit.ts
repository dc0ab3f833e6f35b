/** Ends a generator that never gives a value, such as an arbitrary whose `filter` rejects everything. */
import { isInspected } from '../../../src/base/runtime/debugging.ts'
import { isTimeout, runWithin } from '../../../src/base/runtime/time-limits.ts'
import { GeneratorError } from './input-errors.ts'

const GENERATED_WITHIN_MS = 5_000

let isLimited = false

/** @returns false if the limit has ended the code */
function endsInTime(run: () => void): boolean {
  isLimited = true
  try {
    runWithin(GENERATED_WITHIN_MS, run)
    return true
  } catch (error) {
    if (isTimeout(error)) return false
    throw error
  } finally {
    isLimited = false
  }
}

/**
 * Runs code that generates values one at a time, with one timeout and so one thread for all. If that is not enough, the
 * code runs again with a limit for each value, which also names a generator that does not end.
 */
export function inOneLimit<T>(run: () => T): T {
  let result!: T
  return !isLimited && !isInspected() && endsInTime(() => void (result = run())) ? result : run()
}

/**
 * Maps the items, with a time limit for each. A timeout costs a thread, so one covers as many items as it can.
 * @param subjectOf such as `a record of topic 'orders' for service 'billing'`
 */
export function generateInTime<Item, T>(
  items: readonly Item[],
  subjectOf: (item: Item) => string,
  generate: (item: Item) => T,
): T[] {
  if (isLimited || isInspected()) return items.map(item => generate(item))
  const results: T[] = []
  const generateRest = (): void => {
    while (results.length < items.length) results.push(generate(items[results.length]!))
  }
  for (let done = 0; done < items.length && !endsInTime(generateRest); done = results.length)
    if (results.length === done)
      throw new GeneratorError(
        subjectOf(items[done]!),
        `its generator gives no value within ${GENERATED_WITHIN_MS / 1_000} s`,
        'look for a `filter` that rejects every value, or for an endless loop',
      )
  return results
}
