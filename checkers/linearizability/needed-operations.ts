/** Chooses the rule that tells the search which operations of unknown outcome are worth placing. */
import { NeededAdditions } from './needed-additions.ts'
import { NeededWrites } from './needed-writes.ts'
import type { SearchProblem } from './search-problem.ts'
import type { Transitions } from './transitions.ts'

export interface NeededOperations {
  /** Begins with a new position of the search. */
  begin(state: number): void
  /** Takes the class of a completed operation that is open at this position. */
  addOpen(cls: number): void
  has(kind: number): boolean
}

/**
 * @param isAvailable whether an operation of this kind can be placed now, after `skipped` others of its kind
 * @returns undefined if any operation of unknown outcome may be needed
 */
export function neededOperations(
  problem: SearchProblem,
  transitions: Transitions,
  isAvailable: (kind: number, skipped: number) => boolean,
): NeededOperations | undefined {
  if (transitions.isOneValue) return new NeededWrites(problem, transitions, kind => isAvailable(kind, 0))
  // The rule for counters computes with numbers, so every sum and every difference of two sums must be exact.
  const terms = 2 * (problem.rows.length + problem.optionalCount)
  if (!transitions.amounts.every(amount => Number.isSafeInteger(amount * terms))) return undefined
  return new NeededAdditions(problem, transitions, kind => {
    let available = 0
    while (isAvailable(kind, available)) available++
    return available
  })
}
