/**
 * Finds the operations of unknown outcome that are worth placing at one position of the search, for models with one
 * value as state. Such an operation is only placed directly before an operation that needs its value. That is an open
 * completed operation, or a compare-and-set of unknown outcome whose own value is needed in the same way.
 */
import type { NeededOperations } from './needed-operations.ts'
import type { SearchProblem } from './search-problem.ts'
import type { Transitions } from './transitions.ts'

export class NeededWrites implements NeededOperations {
  /** By value (the number of its state): the kinds that leave it. */
  private readonly leaving = new Map<number, number[]>()
  /** By kind: the value that it needs, or -1. */
  private readonly needs: readonly number[]
  private readonly needsOfClasses: readonly number[]
  /** By kind: the last round in which its value was needed. */
  private readonly neededIn: Float64Array
  private readonly isAvailable: (kind: number) => boolean
  private readonly values: number[] = []
  private round = 0

  /** @param isAvailable whether an operation of this kind can be placed at the current position */
  constructor({ optional }: SearchProblem, { needs, leaves }: Transitions, isAvailable: (kind: number) => boolean) {
    this.needs = optional.map(({ cls }) => needs[cls]!)
    this.needsOfClasses = needs
    this.neededIn = new Float64Array(optional.length)
    this.isAvailable = isAvailable
    for (const [kind, { cls }] of optional.entries()) {
      const kinds = this.leaving.get(leaves[cls]!)
      if (kinds === undefined) this.leaving.set(leaves[cls]!, [kind])
      else kinds.push(kind)
    }
  }

  begin(): void {
    this.round++
  }

  /** Adds the kinds that lead to the value which `cls` needs, directly or through others of unknown outcome. */
  addOpen(cls: number): void {
    const { values, neededIn, round } = this
    for (let needed = this.needsOfClasses[cls]; needed !== undefined; needed = values.pop()) {
      const kinds = this.leaving.get(needed)
      if (kinds === undefined || neededIn[kinds[0]!] === round) continue
      for (const kind of kinds) {
        neededIn[kind] = round
        if (this.needs[kind]! >= 0 && this.isAvailable(kind)) values.push(this.needs[kind]!)
      }
    }
  }

  has(kind: number): boolean {
    return this.neededIn[kind] === this.round
  }
}
