/**
 * Shortest paths in the cyclic part of a dependency graph: a breadth-first search within one component. A small
 * automaton restricts where on the path rw edges may be (one transaction read a version, the next overwrote it).
 * Junctions, which replace many edges (see dependency-graph.ts), add no length to a path.
 */
import type { Budget } from './budget.ts'
import { type DependencyGraph, RW } from './dependency-graph.ts'
import { IntList } from './int-list.ts'

/** `next[2 * state + (is rw ? 1 : 0)]`: the state after an edge; -1: the edge is not allowed. */
export interface Automaton {
  readonly states: number
  readonly next: readonly number[]
  /** States in which the search may end. */
  readonly accepts: readonly boolean[]
  /** The state after the first edge of the cycle. NONADJACENT and ADJACENT are only for cycles that begin with rw. */
  readonly start: number
}

/** Allows all edges of the mask. */
export const ANY_PATH: Automaton = { states: 1, next: [0, 0], accepts: [true], start: 0 }
/**
 * Requires another rw edge besides the first, and never two in a row, not even where the cycle closes: state = 2 *
 * (another rw edge taken) + (last edge was rw).
 */
export const NONADJACENT: Automaton = {
  states: 4,
  next: [0, 3, 0, -1, 2, 3, 2, -1],
  accepts: [false, false, true, false],
  start: 1,
}
/**
 * Requires two rw edges in a row somewhere. State 0: not found yet, and the last edge was not rw; 1: not found yet, and
 * the last edge was rw; 2: found. A search may also end in state 1, because the first edge of the cycle, which follows
 * the last, is rw too.
 */
export const ADJACENT: Automaton = { states: 3, next: [0, 1, 0, 2, 2, 2], accepts: [false, true, true], start: 1 }

/** One edge; `kind` is its bit in the masks of dependency-graph.ts. */
export interface GraphEdge {
  readonly from: number
  readonly to: number
  readonly kind: number
}

export interface Cycle {
  /** Transactions of the searched graph in order, the first not repeated. */
  readonly nodes: readonly number[]
  /** `kinds[i]` leads from node i to the next. */
  readonly kinds: readonly number[]
}

/**
 * Where a search may go: edges of `mask` between nodes of one component. `component` has the number of each node's
 * component. `window` narrows the region further.
 */
export interface Region {
  readonly mask: number
  readonly component: Int32Array
  /**
   * Numbers the nodes so that no edge of the mask leads to a higher number. A path therefore visits only transactions
   * with numbers between those of its two ends, and the search skips all others.
   */
  readonly window?: Int32Array
}

export class PathSearch {
  private readonly graph: DependencyGraph
  private readonly budget: Budget
  /**
   * By place (a node in a state: `node * states + state`): the last search that reached it (its `epoch`), the place
   * before it on the path, and the kind of the edge between the two.
   */
  private readonly stamps: Int32Array
  private readonly parents: Int32Array
  private readonly enteredBy: Uint8Array
  private epoch = 0
  /**
   * Of the current search: the places at the last distance and at the next, and junctions that are not expanded yet.
   */
  private frontier = new IntList()
  private reached = new IntList()
  private readonly junctions = new IntList()
  private automaton = ANY_PATH
  private target = -1
  /** The place (node and state) at which the search reached the target, or -1. */
  private found = -1

  constructor(graph: DependencyGraph, budget: Budget) {
    this.graph = graph
    this.budget = budget
    // NONADJACENT has the most states: 4.
    const most = graph.nodes * 4
    this.stamps = new Int32Array(most)
    this.parents = new Int32Array(most)
    this.enteredBy = new Uint8Array(most)
  }

  /**
   * The shortest cycle that begins with the edge and has at most `longest` edges. Undefined if there is none, or if the
   * shortest such walk visits a transaction twice.
   */
  cycle({ from, to, kind }: GraphEdge, region: Region, automaton: Automaton, longest: number): Cycle | undefined {
    const { states } = automaton
    this.automaton = automaton
    this.target = from
    this.walk(to, region, longest - 1)
    if (this.found === -1) return undefined
    const nodes: number[] = []
    const kinds: number[] = []
    let entered = 0
    for (let place = this.found; place !== -1; place = this.parents[place]!) {
      const node = Math.floor(place / states)
      const edge = this.enteredBy[place]!
      // This loop goes back along the path. Where the path led through junctions, `entered` ends up as the kind of the
      // edge into the first junction: that is the kind of the edge between the two transactions.
      if (node < this.graph.transactions) {
        if (entered !== 0) kinds.push(entered)
        nodes.push(node)
        entered = this.parents[place] === -1 ? kind : edge
      } else entered = this.parents[place] === -1 ? kind : edge
    }
    kinds.push(entered)
    nodes.reverse()
    kinds.reverse()
    // At this point `nodes` ends with `from`, where the cycle begins, and kinds[i] leads to nodes[i].
    nodes.unshift(nodes.pop()!)
    if (new Set(nodes).size !== nodes.length) return undefined
    return { nodes, kinds }
  }

  /** Searches a path of at most `longest` edges from `first` to the target, and sets `found`. */
  private walk(first: number, region: Region, longest: number): void {
    const { target } = this
    const { states, next, start } = this.automaton
    const { mask, component, window } = region
    const { offsets, targets, kinds, transactions } = this.graph
    const inside = component[target]!
    this.found = -1
    if (component[first] !== inside) return
    const floor = window === undefined ? 0 : window[target]!
    const ceiling = window === undefined ? 0 : window[first]!
    this.epoch++
    this.reached.clear()
    this.junctions.clear()
    this.visit(first, start, -1, 0)
    this.openJunctions(region, floor, ceiling)
    for (let distance = 1; distance <= longest && this.found === -1 && this.reached.length > 0; distance++) {
      const frontier = this.reached
      this.reached = this.frontier
      this.frontier = frontier
      this.reached.clear()
      for (let i = 0; i < frontier.length && this.found === -1; i++) {
        const place = frontier.at(i)
        const node = Math.floor(place / states)
        const state = place - node * states
        const end = offsets[node + 1]!
        this.budget.spend(end - offsets[node]! + 1)
        for (let at = offsets[node]!; at < end && this.found === -1; at++) {
          const kind = kinds[at]!
          if ((kind & mask) === 0) continue
          const to = targets[at]!
          if (component[to] !== inside) continue
          if (window !== undefined && to < transactions && (window[to]! < floor || window[to]! > ceiling)) continue
          const after = next[2 * state + (kind === RW ? 1 : 0)]!
          if (after !== -1) this.visit(to, after, place, kind)
        }
        this.openJunctions(region, floor, ceiling)
      }
    }
  }

  private visit(node: number, state: number, parent: number, kind: number): void {
    const { states, accepts } = this.automaton
    const place = node * states + state
    if (this.stamps[place] === this.epoch) return
    this.stamps[place] = this.epoch
    this.parents[place] = parent
    this.enteredBy[place] = kind
    if (node === this.target) {
      // A path never continues through the target.
      if (accepts[state] === true) this.found = place
    } else if (node >= this.graph.transactions) this.junctions.push(place)
    else this.reached.push(place)
  }

  /** Nodes after a junction have the same distance as the junction. */
  private openJunctions({ component, window }: Region, floor: number, ceiling: number): void {
    const {
      target,
      automaton: { states },
    } = this
    const { offsets, targets, kinds, transactions } = this.graph
    while (this.junctions.length > 0 && this.found === -1) {
      const place = this.junctions.pop()
      const node = Math.floor(place / states)
      const state = place - node * states
      const end = offsets[node + 1]!
      this.budget.spend(end - offsets[node]!)
      for (let at = offsets[node]!; at < end; at++) {
        const to = targets[at]!
        // The edge into the junction gives the kind of the whole edge. Mask and automaton have already allowed it.
        if (
          component[to] === component[target] &&
          (window === undefined || to >= transactions || (window[to]! >= floor && window[to]! <= ceiling))
        )
          this.visit(to, state, place, kinds[at]!)
      }
    }
  }
}
