/**
 * Chooses the optional writes that a search tries next: the first unused one of each kind, unless a built-in model
 * rules that kind out (`ShippedModel.neededWrites`). In the methods, the placed operations begin at `set` in `data`.
 */
import type { NeededWrites, ShippedModel } from '../shipped-model.ts'
import type { Problem } from './problem.ts'

export class OptionalWrites {
  private readonly problem: Problem
  private readonly needed: NeededWrites | undefined

  constructor(problem: Problem) {
    const { transitions, kinds, classes } = problem
    this.problem = problem
    this.needed = (transitions.model as ShippedModel).neededWrites?.(
      kinds.slice(0, -1).map(first => transitions.calls[classes[first]!]!),
    )
  }

  /** Whether the model chooses them. */
  get areChosen(): boolean {
    return this.needed !== undefined
  }

  toTry(state: number, p: number, data: Int32Array, set: number): number[] {
    const { problem, needed } = this
    const { transitions, kinds, from, open, lists, classes } = problem
    const { work, calls, outputs, states } = transitions
    const unusedOf = (kind: number): number => problem.unusedOf(kind, p, data, set)
    if (needed === undefined) {
      work.spent += kinds.length
      return kinds
        .slice(1)
        .map((_, kind) => unusedOf(kind))
        .filter(x => x >= 0)
    }
    const unplaced = []
    for (let i = lists[p]!; i < lists[p + 1]!; i++) {
      const cls = classes[open[i]!]!
      if (!problem.has(data, set, open[i]!)) unplaced.push({ call: calls[cls]!, output: outputs[cls] })
    }
    work.spent += 4 + 2 * unplaced.length
    const available = (kind: number): number => {
      const first = unusedOf(kind)
      let times = 0
      while (first >= 0 && first + times < kinds[kind + 1]! && from[first + times]! <= p) times++
      work.spent += 4 + 2 * times
      return times
    }
    return needed(states.values[state], unplaced, available).map(unusedOf)
  }

  /** States that unused optional writes lead to, those with the fewest writes first. */
  *reachable(start: number, p: number, data: Int32Array, set: number): Generator<number> {
    const { problem } = this
    const { transitions, kinds, classes, words } = problem
    // A map also visits the entries that are added while it is read.
    const placedBy = new Map([[start, data.slice(set, set + words)]])
    for (const [state, placed] of placedBy)
      for (let kind = 0; kind + 1 < kinds.length; kind++) {
        const x = problem.unusedOf(kind, p, placed, 0)
        for (const next of x < 0 ? [] : transitions.statesIn(transitions.next(state, classes[x]!))) {
          if (placedBy.has(next)) continue
          problem.include(placedBy.set(next, placed.slice()).get(next)!, 0, x)
          yield next
        }
      }
  }
}
