/**
 * Proves that the history of a collection is invalid by searching a *slice*: the operations of one or two elements.
 * That is enough to show that an element came out twice, or overtook another.
 *
 * This is sound by what the hint `element` promises: a legal order stays legal with only the operations of some
 * elements, and some of those that have neither an element nor a known outcome. Leaving operations out also keeps the
 * order of real time. So an order of the history would give an order of each slice, and a slice without one refutes it.
 */
import type { Identity } from '../../identity.ts'
import { BestFirstSearch } from './best-first-search.ts'
import { type Problem, problemOf } from './problem.ts'
import type { Refutation } from './refute-window.ts'

const WORK_OF_SETUP = 400

export class Slices {
  private readonly problem: Problem
  /** The operations of each element, in ascending order. */
  private readonly byElement = new Map<Identity, number[]>()
  /** Optional operations without an element, such as a dequeue that timed out. They belong to every slice. */
  private readonly shared: number[] = []

  constructor(problem: Problem) {
    this.problem = problem
    const { elements } = problem.transitions.hints
    problem.classes.forEach((cls, x) => {
      const element = elements[cls]
      if (element !== undefined) {
        if (this.byElement.get(element)?.push(x) === undefined) this.byElement.set(element, [x])
      } else if (x >= problem.count) this.shared.push(x)
    })
    problem.transitions.work.spent += 4 * problem.classes.length
  }

  /** Tries the elements near the position at which the search is stuck: the nearest with most others. */
  refute(stuck: number, share: number): Refutation | undefined {
    const { work, hints } = this.problem.transitions
    const until = work.spent + share
    const near = this.elementsNear(stuck, 4 + share / (8 * WORK_OF_SETUP))
    for (let i = 0; i < near.length; i++)
      for (let j = i; j < i + (near.length - i) / (i + 1); j++) {
        if (!work.allows(until)) return undefined
        const kept = i === j ? [near[i]!] : [near[i]!, near[j]!]
        const position = this.firstUnexplained(kept, share / 4)
        if (position !== undefined) return hints.checkElements(kept) ? { position, hint: 'element' } : undefined
      }
    return undefined
  }

  private elementsNear(position: number, wanted: number): Identity[] {
    const { classes, count, transitions } = this.problem
    const { elements } = transitions.hints
    const near = new Set<Identity>()
    for (let distance = 0; distance < count && near.size < Math.min(wanted, this.byElement.size); distance++)
      for (const x of [position + distance, position - distance]) {
        const element = x >= 0 && x < count ? elements[classes[x]!] : undefined
        if (element !== undefined) near.add(element)
        transitions.work.spent++
      }
    return [...near]
  }

  /** The position, in the whole problem, of the first return that no order of the slice explains. */
  private firstUnexplained(kept: readonly Identity[], share: number): number | undefined {
    const { transitions, rows, returns, count } = this.problem
    const all = this.shared.concat(...kept.map(element => this.byElement.get(element)!))
    const required = all.filter(x => x < count).sort((a, b) => a - b)
    transitions.work.spent += WORK_OF_SETUP + 8 * all.length
    // A part of a problem fits into the memory if the whole does.
    const slice = problemOf(transitions, {
      required: required.map(x => rows[x]!),
      returns: Int32Array.from(required, x => returns[x]!),
      optional: all.flatMap(x => (x < count ? [] : rows[x]!)).sort((a, b) => a - b),
    })!
    const search = new BestFirstSearch(slice)
    const ending = search.run(share)
    transitions.work.bytes -= slice.bytes + search.bytes
    return ending === 'exhausted' ? required[search.furthest] : undefined
  }
}
