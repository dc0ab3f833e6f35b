/** Runs each refutation at many positions of a history, where a check would run it only if its search were stuck. */
import type { LinearizabilityOptions } from '../../../checkers/linearizability/check-linearizability.ts'
import { NEVER, OperationTable } from '../../../checkers/linearizability/operation-table.ts'
import { partitionsOf } from '../../../checkers/linearizability/partition.ts'
import { Decider, firstShare } from '../../../checkers/linearizability/search/decider.ts'
import { operationsBefore, problemOf } from '../../../checkers/linearizability/search/problem.ts'
import { Slices } from '../../../checkers/linearizability/search/refute-slice.ts'
import { refuteRest, refuteWindow } from '../../../checkers/linearizability/search/refute-window.ts'
import { Transitions } from '../../../checkers/linearizability/search/transitions.ts'
import { Work } from '../../../checkers/linearizability/search/work.ts'
import type { History } from '../../../src/history/operation.ts'

export interface Refuted {
  /** `start`: a sweep from the start of the history. */
  readonly by: 'leaves' | 'element' | 'start'
  /** `index` of the invocation with the return that no order is said to reach. */
  readonly index: number
}

const SHARE = 100_000

/** @param positions the most positions of a key at which the refutations run */
export function forcedRefutations(history: History, options: LinearizabilityOptions, positions: number): Refuted[] {
  const table = new OperationTable(options.model, options.independent === true)
  for (const operation of history) table.add(operation)
  table.close()
  return partitionsOf(table).flatMap(partition => {
    const transitions = new Transitions(partition, new Work({ budget: Infinity }))
    const problem = problemOf(transitions, operationsBefore(partition, transitions, NEVER))!
    // An operation serves as an anchor only after the search has computed one of its steps.
    const decider = new Decider(problem)
    decider.turn(8 * firstShare(problem.count))
    const slices = options.model.element && new Slices(problem)
    const stride = Math.ceil(problem.count / positions)
    return Array.from({ length: problem.count }, (_, stuck) => stuck)
      .filter(stuck => stuck % stride === 0 || stuck === decider.explained)
      .flatMap(stuck => [
        refuteWindow(problem, stuck, SHARE),
        refuteRest(problem, stuck, SHARE),
        slices?.refute(stuck, SHARE),
      ])
      .filter(found => found !== undefined)
      .map(({ position, hint }): Refuted => ({ by: hint ?? 'start', index: table.indexOf(problem.rows[position]!) }))
  })
}
