/**
 * An acyclic graph that keeps a topological order while edges come and go (Pearce and Kelly, "A Dynamic Topological
 * Sort Algorithm for Directed Acyclic Graphs", 2006). A path can only lead to later positions, so a search between two
 * nodes visits only the nodes between them, and no transitive closure is needed.
 */
import type { Budget } from './budget.ts'
import { IntList } from './int-list.ts'

const NONE = -1
/** Steps of the budget for a visited edge and for a moved node, in proportion to their time. */
const EDGE_STEPS = 10
const MOVE_STEPS = 100

/** The edges of each node in one direction, as linked lists. */
class Adjacency {
  readonly first: Int32Array
  /** By edge: the next edge of the same node, and the node at its other end. */
  readonly next = new IntList()
  readonly end = new IntList()

  constructor(nodes: number) {
    this.first = new Int32Array(nodes).fill(NONE)
  }

  add(edge: number, node: number, end: number): void {
    if (edge === this.next.length) {
      this.next.push(NONE)
      this.end.push(NONE)
    }
    this.next.set(edge, this.first[node]!)
    this.end.set(edge, end)
    this.first[node] = edge
  }

  remove(edge: number, node: number): void {
    let before = this.first[node]!
    if (before === edge) {
      this.first[node] = this.next.at(edge)
      return
    }
    while (this.next.at(before) !== edge) before = this.next.at(before)
    this.next.set(before, this.next.at(edge))
  }
}

export class OrderedGraph {
  /** By node. */
  readonly positions: Int32Array
  /** Called for each node whose position changes. */
  onMove: (node: number) => void = () => {}
  private readonly nodeAt: Int32Array
  private readonly out: Adjacency
  private readonly into: Adjacency
  private readonly freeEdges: number[] = []
  private readonly budget: Budget
  /** By node: the last search that visited it, the last that sought it, and the edge by which it was reached. */
  private readonly visited: Int32Array
  private readonly sought: Int32Array
  private readonly via: Int32Array
  private search = 0

  constructor(nodes: number, budget: Budget) {
    this.budget = budget
    this.positions = new Int32Array(nodes)
    this.nodeAt = new Int32Array(nodes)
    this.out = new Adjacency(nodes)
    this.into = new Adjacency(nodes)
    this.visited = new Int32Array(nodes)
    this.sought = new Int32Array(nodes)
    this.via = new Int32Array(nodes)
  }

  from(edge: number): number {
    return this.into.end.at(edge)
  }

  to(edge: number): number {
    return this.out.end.at(edge)
  }

  /** Returns the number of the new edge. After `sort`, the edge must not close a cycle. */
  add(from: number, to: number): number {
    if (this.positions[from]! > this.positions[to]!) this.reorder(from, to)
    const edge = this.freeEdges.pop() ?? this.out.next.length
    this.out.add(edge, from, to)
    this.into.add(edge, to, from)
    this.budget.spend(EDGE_STEPS)
    return edge
  }

  remove(edge: number): void {
    this.out.remove(edge, this.from(edge))
    this.into.remove(edge, this.to(edge))
    this.freeEdges.push(edge)
  }

  /**
   * Makes the first order: the nodes as in `preferred`, each preceded by those that lead to it. Returns the edges of a
   * cycle if there is one; the graph is then of no further use.
   */
  sort(preferred: Iterable<number>): number[] | undefined {
    const { into, positions, visited } = this
    const cursors = into.first.slice()
    const begun = ++this.search
    const placed = ++this.search
    let position = 0
    for (const start of preferred) {
      if (visited[start] === placed) continue
      visited[start] = begun
      for (const stack = [start]; stack.length > 0;) {
        const node = stack.at(-1)!
        const edge = cursors[node]!
        if (edge === NONE) {
          visited[stack.pop()!] = placed
          this.nodeAt[position] = node
          positions[node] = position++
          continue
        }
        cursors[node] = into.next.at(edge)
        const before = into.end.at(edge)
        if (visited[before] === begun) return [edge, ...this.shortestPath(node, [before], Infinity)!]
        if (visited[before] === placed) continue
        visited[before] = begun
        stack.push(before)
      }
    }
    return undefined
  }

  /** The edges of a shortest path to one of `goals`, if there is one. */
  path(from: number, goals: readonly number[]): number[] | undefined {
    let last = NONE
    for (const goal of goals) last = Math.max(last, this.positions[goal]!)
    return last < this.positions[from]! ? undefined : this.shortestPath(from, goals, last)
  }

  private shortestPath(from: number, goals: readonly number[], last: number): number[] | undefined {
    for (const goal of goals) this.sought[goal] = this.search + 1
    let node = this.reach(this.out, from, 0, last).at(-1)!
    if (this.sought[node] !== this.search) return undefined
    const edges: number[] = []
    for (; node !== from; node = this.from(this.via[node]!)) edges.push(this.via[node]!)
    return edges.reverse()
  }

  /** Breadth-first search among the positions from `first` to `last`. It ends at a node that is sought. */
  private reach(edges: Adjacency, start: number, first: number, last: number): number[] {
    const { positions, visited, sought, via } = this
    const search = ++this.search
    const next = edges.next.view()
    const end = edges.end.view()
    const found = [start]
    visited[start] = search
    let steps = MOVE_STEPS
    nodes: for (let i = 0; i < found.length; i++) {
      for (let edge = edges.first[found[i]!]!; edge !== NONE; edge = next[edge]!) {
        steps += EDGE_STEPS
        const node = end[edge]!
        if (visited[node] === search || positions[node]! < first || positions[node]! > last) continue
        visited[node] = search
        via[node] = edge
        found.push(node)
        if (sought[node] === search) break nodes
      }
    }
    this.budget.spend(steps)
    return found
  }

  /** Moves `from` and what leads to it before `to` and what follows from it, within the positions that they have. */
  private reorder(from: number, to: number): void {
    const { positions, nodeAt } = this
    const first = positions[to]!
    const last = positions[from]!
    const earlier = this.reach(this.into, from, first, last)
    const later = this.reach(this.out, to, first, last)
    const places = new Int32Array(earlier.length + later.length)
    earlier.forEach((node, i) => (places[i] = positions[node]!))
    later.forEach((node, i) => (places[earlier.length + i] = positions[node]!))
    places.subarray(0, earlier.length).sort()
    places.subarray(earlier.length).sort()
    const nodes = places.map(place => nodeAt[place]!)
    places.sort()
    nodes.forEach((node, i) => {
      positions[node] = places[i]!
      nodeAt[places[i]!] = node
      this.onMove(node)
    })
    this.budget.spend(MOVE_STEPS * (nodes.length + 8))
  }
}
