/**
 * The dependency graph of transactions as compressed sparse rows: for each node its edges, each with a target and a
 * kind.
 *
 * Nodes 0 to `transactions`-1 are transactions in order of invocation. The other nodes are junctions, which replace
 * many edges: a -> junction -> b is one edge a -> b, with the kind of the edge into the junction. With junctions the
 * size of the graph stays linear in the history. Realtime order needs one junction for each group of completions, and
 * "all readers of a version before all later writers" needs two, and two more for each transaction that does both.
 *
 * The kinds are Adya's: ww (next version), wr (read the written version), rw (overwrote the read version), and the
 * orders that clients could see: process (one client, one transaction after the other) and realtime (completed before
 * the other was invoked).
 */
import { TrialError } from '../../src/base/trial-error.ts'
import { IntList } from './int-list.ts'

export const WW = 1
export const WR = 2
export const RW = 4
export const PROCESS = 8
export const REALTIME = 16
export const DATA = WW | WR | RW
export const ALL = DATA | PROCESS | REALTIME

export type EdgeName = 'ww' | 'wr' | 'rw' | 'process' | 'realtime'
const NAMES: Readonly<Record<number, EdgeName>> = {
  [WW]: 'ww',
  [WR]: 'wr',
  [RW]: 'rw',
  [PROCESS]: 'process',
  [REALTIME]: 'realtime',
}

export function edgeName(kind: number): EdgeName {
  return NAMES[kind]!
}

export interface DependencyGraph {
  readonly transactions: number
  readonly nodes: number
  /** Edges of node x: from offsets[x] to before offsets[x + 1]. */
  readonly offsets: Int32Array
  /** By edge: the node to which it leads, and its kind. */
  readonly targets: Int32Array
  readonly kinds: Uint8Array
}

const KIND_BITS = 5
const MAX_KIND = 1 << KIND_BITS
const MAX_NODES = 1 << (31 - KIND_BITS)

/** Edges in the order in which they were added, two numbers each: the source, and the target with the kind. */
export class EdgeList {
  private readonly data: IntList

  /** `expected`: the approximate number of edges. */
  constructor(expected = 512) {
    this.data = new IntList(2 * expected)
  }

  get count(): number {
    return this.data.length >> 1
  }

  add(from: number, to: number, kind: number): void {
    this.data.push2(from, (to << KIND_BITS) | kind)
  }

  from(edge: number): number {
    return this.data.at(2 * edge)
  }

  to(edge: number): number {
    return this.data.at(2 * edge + 1) >> KIND_BITS
  }

  /** Returns the graph as compressed sparse rows; the edges of one node keep their order. */
  compress(transactions: number, nodes: number): DependencyGraph {
    if (nodes > MAX_NODES)
      throw new TrialError(
        'input',
        `A graph with ${nodes} transactions and junctions is too large to check.`,
        'Check a shorter part of the history.',
      )
    const edges = this.data.view()
    // While the edges are placed, offsets[x + 1] is the place for the next edge of x.
    const offsets = new Int32Array(nodes + 2)
    for (let i = 0; i < edges.length; i += 2) offsets[edges[i]! + 2]!++
    for (let node = 0; node < nodes; node++) offsets[node + 2]! += offsets[node + 1]!
    const targets = new Int32Array(this.count)
    const kinds = new Uint8Array(this.count)
    for (let i = 0; i < edges.length; i += 2) {
      const place = offsets[edges[i]! + 1]!++
      targets[place] = edges[i + 1]! >> KIND_BITS
      kinds[place] = edges[i + 1]! & (MAX_KIND - 1)
    }
    return { transactions, nodes, offsets: offsets.subarray(0, nodes + 1), targets, kinds }
  }
}

export interface EdgeSink {
  link(from: number, to: number, kind: number): void
}

export class GraphBuilder implements EdgeSink {
  private nodes: number
  private readonly transactions: number
  private readonly edges: EdgeList

  constructor(transactions: number) {
    this.transactions = transactions
    this.nodes = transactions
    this.edges = new EdgeList(12 * transactions + 64)
  }

  junction(): number {
    return this.nodes++
  }

  /** Leaves out edges of a transaction to itself, because no cycle search uses them. */
  link(from: number, to: number, kind: number): void {
    if (from === to) return
    this.edges.add(from, to, kind)
  }

  /** Adds an rw edge from every reader to every writer, except from a transaction to itself. */
  linkAll(readers: readonly number[], writers: readonly number[]): void {
    // For few pairs, direct edges take less room than junctions.
    if (readers.length * writers.length <= 4 * (readers.length + writers.length) + 64) {
      for (const reader of readers) for (const writer of writers) this.link(reader, writer, RW)
      return
    }
    const writing = new Set(writers)
    const both = [...new Set(readers.filter(reader => writing.has(reader)))]
    const updating = new Set(both)
    // A reader that does not write is linked to all writers. A reader that also writes is linked to the writers that do
    // not read, and to the other readers that write, but not to itself.
    const fromReaders = this.junction()
    for (const reader of readers) if (!updating.has(reader)) this.link(reader, fromReaders, RW)
    for (const writer of writers) this.link(fromReaders, writer, RW)
    if (both.length === 0) return
    const fromUpdaters = this.junction()
    for (const one of both) this.link(one, fromUpdaters, RW)
    for (const writer of writers) if (!updating.has(writer)) this.link(fromUpdaters, writer, RW)
    // In both directions, so that each of these transactions is linked to all others.
    this.linkNeighbours(both)
    this.linkNeighbours([...both].reverse())
  }

  /** Adds an rw edge from each transaction to all that follow it, along a chain of junctions. */
  private linkNeighbours(all: readonly number[]): void {
    let before = -1
    for (let i = 1; i < all.length; i++) {
      const junction = this.junction()
      this.link(all[i - 1]!, junction, RW)
      if (before !== -1) this.link(before, junction, RW)
      this.link(junction, all[i]!, RW)
      before = junction
    }
  }

  build(): DependencyGraph {
    return this.edges.compress(this.transactions, this.nodes)
  }
}
