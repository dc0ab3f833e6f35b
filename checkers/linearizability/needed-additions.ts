/**
 * Finds the additions of unknown outcome that are worth placing at one position of the search, for a counter. Additions
 * commute, so in any solution such an addition can be postponed until directly before the next read. It is therefore
 * only placed if, with others of unknown outcome, it can give the sum that an open read has returned. Without this rule
 * the search tries all subsets of them, which is too slow for the twenty timeouts that one partition can cause.
 */
import type { NeededOperations } from './needed-operations.ts'
import type { SearchProblem } from './search-problem.ts'
import type { Transitions } from './transitions.ts'

/** Each addition shifts one bit for each possible sum. If that is more work than this, only the bounds are used. */
const MAX_SHIFTED_BITS = 1 << 19

export class NeededAdditions implements NeededOperations {
  private readonly transitions: Transitions
  /** By kind. */
  private readonly amounts: readonly number[]
  private readonly available: (kind: number) => number
  /** For each open read, its result minus the current sum. */
  private readonly differences: number[] = []
  private sum = 0
  private lowest = 0
  private highest = 0
  /** Bit n is set if the available additions can sum up to `lowest` + n. */
  private sums: bigint | undefined

  /** @param available the number of additions of this kind that can be placed at the current position */
  constructor({ optional }: SearchProblem, transitions: Transitions, available: (kind: number) => number) {
    this.transitions = transitions
    this.amounts = optional.map(({ cls }) => transitions.amounts[cls]!)
    this.available = available
  }

  begin(state: number): void {
    this.sum = this.transitions.states[state] as number
    this.differences.length = 0
  }

  addOpen(cls: number): void {
    const { changing, amounts } = this.transitions
    if (!changing[cls] && this.differences.push(amounts[cls]! - this.sum) === 1) this.findSums()
  }

  has(kind: number): boolean {
    const amount = this.amounts[kind]!
    return this.differences.some(difference => this.isPossible(difference) && this.isPossible(difference - amount))
  }

  private isPossible(sum: number): boolean {
    const { lowest, highest, sums } = this
    return sum >= lowest && sum <= highest && (sums === undefined || ((sums >> BigInt(sum - lowest)) & 1n) === 1n)
  }

  private findSums(): void {
    const counts = this.amounts.map((_, kind) => this.available(kind))
    this.lowest = this.highest = 0
    for (const [kind, amount] of this.amounts.entries()) {
      if (amount < 0) this.lowest += amount * counts[kind]!
      else this.highest += amount * counts[kind]!
    }
    this.sums = undefined
    const additions = counts.reduce((sum, count) => sum + count, 0)
    if ((this.highest - this.lowest) * additions > MAX_SHIFTED_BITS) return
    // The lowest sum has all negative amounts, and leaving one of them out adds its absolute value.
    let sums = 1n
    for (const [kind, amount] of this.amounts.entries())
      for (let left = counts[kind]!; left > 0; left--) sums |= sums << BigInt(Math.abs(amount))
    this.sums = sums
  }
}
