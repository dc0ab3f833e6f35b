/**
 * The plan of a failure while it shrinks: which elements (operations, faults, servers, ...) are left, what has been
 * tried, and how much of the budget is used.
 */
import { type Element, elementsOf, isByItself, keepElements } from './elements.ts'
import type { Plan } from '../plan.ts'

export interface ShrinkOptions {
  /** Limit of executions. */
  readonly budget: number
  /** True when this candidate still shows the same anomaly under the same guarantee. */
  readonly fails: (candidate: Plan) => boolean | Promise<boolean>
  /**
   * Whether the candidate that `fails` has just rejected has run to its end without the failure. It may also have been
   * rejected for an error, or for a new anomaly beside the failure. By default it has.
   */
  readonly isGoneWithout?: (removed: Element) => boolean
  /** Returns how many extra executions the last call of `fails` has used. */
  readonly extraExecutions?: () => number
  /** Called before each execution. If it returns true, shrinking stops with the smallest plan so far. */
  readonly isInterrupted?: () => boolean
  /** With at most this many faults left, shrinking accepts a local minimum. The default is 3. */
  readonly fewFaults?: number
  /** Returns true for the elements that must not be removed. */
  readonly keeps?: (element: Element) => boolean
  /** Called after each removal, with the number of elements left and of executions so far. */
  readonly progress?: (kept: number, executions: number) => void
}

export class ShrinkingPlan {
  readonly original: Plan
  readonly elements: readonly Element[]
  readonly options: ShrinkOptions
  /** For each element, whether it is left. */
  kept: readonly boolean[]
  executions = 0
  /** True if the budget ended, or shrinking was interrupted, while more elements might have been removable. */
  isCutShort = false
  /** The next value of `Plan.redraw`, which seeds the latencies, to try. */
  nextDraw: number
  /** The value of `Plan.redraw` with which the plan fails. */
  private draw: number
  /** Number of elements of the smallest failing plan. */
  private size: number
  private readonly isRemovable: readonly boolean[]
  /** Elements that cannot be removed from the current plan, and whether a run has shown the failure to be gone. */
  private readonly needed = new Map<number, boolean>()

  constructor(plan: Plan, options: ShrinkOptions) {
    this.original = plan
    this.options = options
    this.elements = elementsOf(plan)
    // The weaker forms of a fault (see elements.ts) start out excluded. Either may replace the fault later.
    this.kept = this.elements.map(element => isByItself(plan, element))
    this.isRemovable = this.elements.map(element => options.keeps?.(element) !== true)
    this.size = this.elements.length
    this.draw = plan.redraw ?? 0
    this.nextDraw = this.draw + 1
  }

  /** The smallest failing plan so far. */
  get plan(): Plan {
    return withDraw(keepElements(this.original, this.elements, this.kept) ?? this.original, this.draw)
  }

  get isInterrupted(): boolean {
    return this.options.isInterrupted?.() === true
  }

  isNeeded(index: number): boolean {
    return this.needed.has(index)
  }

  passesWithout(index: number): boolean {
    return this.needed.get(index) === true
  }

  /** Indices of the elements of these kinds that are left. */
  left(...kinds: readonly Element['kind'][]): number[] {
    return this.elements.flatMap(({ kind }, index) => (this.kept[index] && kinds.includes(kind) ? [index] : []))
  }

  /** Indices of the elements of these kinds that are left and may be removed. */
  removable(kinds: readonly Element['kind'][]): number[] {
    return this.left(...kinds).filter(index => this.isRemovable[index])
  }

  /** Runs the current plan with other latencies. */
  failsUnder(draw: number): Promise<boolean> {
    return this.fails(withDraw(keepElements(this.original, this.elements, this.kept)!, draw))
  }

  /**
   * Removes elements if the plan still fails without them. `restored` lists elements to bring back in exchange, and
   * `draw` is the value of `Plan.redraw` to use from then on.
   * @returns true when they were removed
   */
  async remove(
    indices: readonly number[],
    { restored = [], draw = this.draw }: { readonly restored?: readonly number[]; readonly draw?: number } = {},
  ): Promise<boolean> {
    const removed = indices.filter(index => this.kept[index] && this.isRemovable[index])
    if (removed.length === 0) return false
    if (this.executions >= this.options.budget || this.isInterrupted) {
      this.isCutShort = true
      return false
    }
    const kept = this.kept.slice()
    for (const index of removed) kept[index] = false
    for (const index of restored) kept[index] = true
    const smaller = keepElements(this.original, this.elements, kept)
    if (smaller === undefined) return false
    const size = elementsOf(smaller).length
    // A topic keeps all partitions below the highest that is left. If only such a partition was removed, the plan is
    // unchanged and need not run.
    const isUnchanged = restored.length === 0 && size === this.size
    if (!isUnchanged) {
      if (!(await this.fails(withDraw(smaller, draw)))) {
        if (removed.length === 1 && draw === this.draw)
          this.needed.set(removed[0]!, this.options.isGoneWithout?.(this.elements[removed[0]!]!) ?? true)
        return false
      }
      this.draw = draw
      this.size = size
      this.needed.clear()
    }
    this.kept = kept
    this.options.progress?.(kept.filter(Boolean).length, this.executions)
    return true
  }

  private async fails(candidate: Plan): Promise<boolean> {
    this.executions++
    const isFailing = await this.options.fails(candidate)
    this.executions += this.options.extraExecutions?.() ?? 0
    return isFailing
  }
}

function withDraw(plan: Plan, redraw: number): Plan {
  return redraw === (plan.redraw ?? 0) ? plan : { ...plan, redraw }
}
