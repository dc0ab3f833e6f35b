/**
 * Chooses the configuration that the search continues next. Each position has its own heap, with the cheapest on top.
 *
 * The search works at the furthest position. If it is stuck there, the wrong choice may lie anywhere before, and a
 * depth-first search would try all combinations of the later choices first. So the frontier makes passes instead: each
 * has twice the effort of the last, begins further back, and gives a position less, the further back it is. No
 * configuration is dropped, so the order only decides how soon a verdict is found.
 */
import { type Configurations, COST, LEFT, NONE, POSITION, RIGHT } from './configurations.ts'

/** In configurations to take. */
const FIRST_EFFORT = 8
const MAX_EFFORT = 1 << 29
const MIN_QUOTA = 4

export class Frontier {
  /** The number of configurations in all heaps. */
  size = 0
  private readonly configurations: Configurations
  /** By position: the root of a skew heap (Sleator and Tarjan 1986). */
  private readonly heaps: Int32Array
  /** All heaps before `earliest` are empty for good, because no configuration leads back. */
  private earliest = 0
  private furthest = 0
  private effort = FIRST_EFFORT
  /** Where the current pass is, and how many more configurations it may take there. */
  private position = 0
  private quota = FIRST_EFFORT

  constructor(configurations: Configurations, lastPosition: number) {
    this.configurations = configurations
    this.heaps = new Int32Array(lastPosition + 1)
  }

  /** True until the search has been stuck at the furthest position. */
  get isFirstPass(): boolean {
    return this.effort === FIRST_EFFORT
  }

  add(configuration: number, cost: number): void {
    const { data } = this.configurations
    const position = data[configuration + POSITION]!
    data[configuration + COST] = cost
    data[configuration + LEFT] = data[configuration + RIGHT] = NONE
    this.heaps[position] = merged(data, configuration, this.heaps[position]!)
    this.size++
    if (position <= this.furthest) return
    this.position = this.furthest = position
    this.quota = this.effort = FIRST_EFFORT
  }

  /** The configuration whose turn it is, or NONE if the pass must move on. */
  peek(): number {
    return this.quota === 0 ? NONE : this.heaps[this.position]!
  }

  /** Removes what `peek` has returned. */
  take(): void {
    const { data } = this.configurations
    const top = this.heaps[this.position]!
    this.heaps[this.position] = merged(data, data[top + LEFT]!, data[top + RIGHT]!)
    this.size--
    this.quota--
  }

  /**
   * Goes to the next position that has a configuration, or to the furthest. From there, it begins the next pass. The
   * frontier must not be empty. Returns the number of positions that it has skipped.
   */
  moveOn(): number {
    const { heaps, furthest } = this
    let next = this.position + 1
    if (next > furthest) {
      this.effort = Math.min(2 * this.effort, MAX_EFFORT)
      while (heaps[this.earliest] === NONE) this.earliest++
      next = Math.max(this.earliest, furthest - (this.effort >> 2))
    }
    let position = next
    while (position < furthest && heaps[position] === NONE) position++
    this.position = position
    this.quota = MIN_QUOTA + ((this.effort / (furthest - position + 1)) | 0)
    return position - next
  }
}

/** Merges the right paths of two heaps, and swaps the children along the way. Of equal costs, `a` comes first. */
function merged(data: Int32Array, a: number, b: number): number {
  // The unused field LEFT of NONE receives the root.
  let link = NONE + LEFT
  while (a !== NONE && b !== NONE) {
    const top = data[a + COST]! <= data[b + COST]! ? a : b
    if (top === b) b = a
    a = data[top + RIGHT]!
    data[link] = top
    data[top + RIGHT] = data[top + LEFT]!
    link = top + LEFT
  }
  data[link] = a === NONE ? b : a
  return data[NONE + LEFT]!
}
