/** The longest part of a history that a search has explained so far, from which a counterexample is built. */
import type { SearchSpace } from './search-space.ts'

const STATES_KEPT = 16

export class LongestPart {
  /** Place in the order of returns of the first operation after this part. */
  target = -1
  /** The states in which that operation was tried. */
  states: number[] = []
  private readonly space: SearchSpace
  private depth = 0
  /** The path is copied only when the search leaves it. */
  private isSaved = true
  /** The copy and the current path of the search have this many steps in common. */
  private shared = 0

  constructor(space: SearchSpace) {
    this.space = space
  }

  /** Notes a position that the search has reached. */
  note(target: number, depth: number, state: number): void {
    if (target > this.target) {
      this.target = target
      this.depth = depth
      this.isSaved = false
      this.states = [state]
    } else if (this.keepsStatesAt(target) && !this.states.includes(state)) this.states.push(state)
  }

  keepsStatesAt(target: number): boolean {
    return target === this.target && this.states.length < STATES_KEPT
  }

  /** Call this before the search takes back its path to `depth` steps. */
  beforeUndo(depth: number): void {
    if (!this.isSaved && depth < this.depth) this.save()
    if (depth < this.shared) this.shared = depth
  }

  /** The operations as the search placed them. The next search overwrites them. */
  path(): Int32Array {
    if (!this.isSaved) this.save()
    return this.space.bestPath.subarray(0, this.depth)
  }

  private save(): void {
    const { placedAt, bestPath } = this.space
    for (let d = this.shared; d < this.depth; d++) bestPath[d] = placedAt[d]!
    this.shared = this.depth
    this.isSaved = true
  }
}
