/**
 * Searches for a linearization, in two passes if operations of unknown outcome matter and the state is one value. The
 * first pass does not count these operations: each may take effect any number of times after its call. This gives far
 * fewer configurations, and with one value as state only few operations are worth trying. If the first pass has tried
 * everything and finds no order, there is none. If its order uses no operation more often than it was called, the order
 * is valid. In the other cases a second pass with counts decides. For an invalid history it may also have to find the
 * longest correct part.
 */
import { DepthFirstSearch } from './depth-first-search.ts'
import type { SearchProblem } from './search-problem.ts'
import type { LinearizabilityLimits, SearchResult } from './search-result.ts'
import type { Transitions } from './transitions.ts'

/** Steps for finding the longest correct part when the verdict is already known. */
const EXPLAINING_BUDGET = 20_000

export function search(problem: SearchProblem, transitions: Transitions, limits: LinearizabilityLimits): SearchResult {
  const { budget } = limits
  if (problem.optional.length === 0 || !transitions.isOneValue)
    // `true`: count the operations of unknown outcome, as in the second pass.
    return new DepthFirstSearch(problem, transitions, true).run(limits)
  const rough = new DepthFirstSearch(problem, transitions, false).run({ ...limits, budget: Math.ceil(budget / 2) })
  if (rough.isCertain) return rough
  const left = budget - rough.steps
  const exact = new DepthFirstSearch(problem, transitions, true).run({
    ...limits,
    budget: rough.isImpossible ? Math.min(left, EXPLAINING_BUDGET) : left,
  })
  const steps = rough.steps + exact.steps
  const configurations = rough.configurations + exact.configurations
  // The first pass has decided. The second pass reached a limit while it looked for the longest correct part.
  if (exact.verdict === 'unknown' && rough.isImpossible) {
    return {
      verdict: 'invalid',
      order: new Int32Array(0),
      impossible: rough.furthestRow,
      isFirst: false,
      states: [],
      steps,
      configurations,
    }
  }
  return { ...exact, steps, configurations }
}
