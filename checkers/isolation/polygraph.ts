/**
 * The dependency graph of a history whose order of versions is open (Papadimitriou's polygraph). Reads and sessions
 * give fixed edges. Each precedence, "version A of a key comes before version B", adds more: ww from the writer of A to
 * the writer of B, and rw from the readers of A to the writer of B. A model holds if all pairs of versions can be
 * ordered without a cycle.
 *
 * Under snapshot isolation and prefix consistency a transaction is two nodes, its begin and its commit. An rw edge
 * leads from a begin to a commit, so two in a row form no path, and the cycles that remain are the forbidden ones.
 */
import { type Accesses, NOBODY, type Version } from './accesses.ts'
import type { Budget } from './budget.ts'
import { GraphBuilder, RW, WR, WW } from './dependency-graph.ts'
import { IntList } from './int-list.ts'
import { OrderedGraph } from './ordered-graph.ts'

/**
 * What a transaction must read.
 *
 *   serial     the latest version at one instant, at which it also writes
 *   snapshot   the latest version at its begin; no other writer of its keys commits while it runs
 *   prefix     the latest version at its begin
 *   cursor     of a key that it writes, the version before its own
 *   causal     no version older than a write of a transaction that it depends on, directly or not
 *   atomic     no version older than a write of a transaction that it depends on directly
 *   monotonic  no version older than a write of a transaction that it has read from before
 */
type ReadRule = 'serial' | 'snapshot' | 'prefix' | 'cursor' | 'causal' | 'atomic' | 'monotonic'

export interface Rules {
  readonly reads: ReadRule
  /** The kinds of edges that clients' orders add: PROCESS, REALTIME. */
  readonly sessions: number
}

/** An edge between two transactions. `precedence`: what a ww or rw edge follows from. */
export interface Dependency {
  readonly from: number
  readonly to: number
  readonly kind: number
  readonly precedence: Precedence | undefined
}

export type Justification =
  /** The first version is the initial one, or the order is in `Accesses#known`. */
  | { readonly type: 'given' }
  | { readonly type: 'supposed' }
  /** The opposite order closes this cycle. */
  | { readonly type: 'cycle'; readonly cycle: readonly Dependency[] }
  /** The opposite order was supposed, and led to this contradiction. */
  | { readonly type: 'refuted'; readonly supposed: Precedence; readonly contradiction: Contradiction }
  /** A reader of the second version depends on the writer of the first by this path. */
  | { readonly type: 'seen'; readonly path: readonly Dependency[] }

export interface Precedence {
  readonly before: Version
  readonly after: Version
  readonly why: Justification
}

/** A cycle, or a precedence that puts a version before the initial one. */
export type Contradiction = { readonly cycle: readonly Dependency[] } | { readonly beforeInitial: Precedence }

export const GIVEN: Justification = { type: 'given' }
/** The kind of the edge from a begin to its commit. */
const RUNS = 0
/** Steps of the budget for an object that a proof may keep. They bound its memory, too. */
const KEPT_STEPS = 200

export class Polygraph {
  readonly accesses: Accesses
  readonly rules: Rules
  readonly budget: Budget
  readonly graph: OrderedGraph
  /** A cycle of the fixed edges and the known precedences. */
  readonly contradiction: Contradiction | undefined
  /** A transaction's number is the node of its commit; its begin is this much higher. Junctions lie between. */
  private readonly beginOffset: number
  /** By edge. */
  private readonly kinds = new IntList()
  private readonly precedences: (Precedence | undefined)[] = []

  constructor(accesses: Accesses, rules: Rules, budget: Budget) {
    this.accesses = accesses
    this.rules = rules
    this.budget = budget
    const { transactions } = accesses
    const { count } = transactions
    const builder = new GraphBuilder(count)
    if (rules.sessions !== 0) transactions.linkSessions(builder)
    const { nodes, offsets, targets, kinds } = builder.build()
    this.beginOffset = rules.reads === 'snapshot' || rules.reads === 'prefix' ? nodes : 0
    this.graph = new OrderedGraph(Math.max(nodes, this.beginOffset + count), budget)
    for (let node = 0; node < nodes; node++) {
      for (let at = offsets[node]!; at < offsets[node + 1]!; at++) {
        const to = targets[at]!
        if ((kinds[at]! & rules.sessions) !== 0) this.link(node, to < count ? this.begin(to) : to, kinds[at]!)
      }
    }
    for (let transaction = 0; transaction < count; transaction++) {
      if (this.beginOffset !== 0) this.link(this.begin(transaction), transaction, RUNS)
      for (const { writer } of accesses.reads[transaction]!)
        if (writer !== NOBODY) this.link(writer, this.begin(transaction), WR)
    }
    for (const [before, after] of accesses.known) this.add({ before, after, why: GIVEN })
    const cycle = this.graph.sort(this.inOrderOfHistory(nodes))
    this.contradiction = cycle === undefined ? undefined : { cycle: this.dependencies(cycle) }
  }

  /** The transaction of a node; undefined for a junction. */
  transactionOf(node: number): number | undefined {
    if (node < this.accesses.transactions.count) return node
    return this.beginOffset !== 0 && node >= this.beginOffset ? node - this.beginOffset : undefined
  }

  /** The position of a version's commit in the current order. */
  position({ writer }: Version): number {
    return writer === NOBODY ? -1 : this.graph.positions[writer]!
  }

  /** How far the edges of the precedence lead back in the current order; 0: the order agrees with all of them. */
  distance(before: Version, after: Version): number {
    if (after.writer === NOBODY) return Infinity
    const { positions } = this.graph
    let distance = Math.max(0, this.position(before) - positions[this.overwrite(after)]!)
    for (const reader of before.readers) {
      const back = positions[this.begin(reader)]! - positions[after.writer]!
      if (back > distance && this.mustPrecede(reader, before, after)) distance = back
    }
    return distance
  }

  /** A cycle that the precedence would close. All its edges lead to one transaction, so one of them is enough. */
  cycleWith(precedence: Precedence): Dependency[] | undefined {
    const { before, after } = precedence
    const closed = (kind: number, start: number, goals: readonly number[]): Dependency[] | undefined => {
      const path = this.graph.path(start, goals)
      if (path === undefined) return undefined
      const from = this.transactionOf(this.graph.to(path.at(-1)!))!
      return [{ from, to: after.writer, kind, precedence }, ...this.dependencies(path)]
    }
    return (
      (before.writer === NOBODY ? undefined : closed(WW, this.overwrite(after), [before.writer])) ??
      closed(RW, after.writer, this.overtaken(before, after))
    )
  }

  /** Adds the edges of a precedence that closes no cycle, and returns them. */
  add(precedence: Precedence): number[] {
    const { before, after } = precedence
    this.budget.spend(5 * KEPT_STEPS)
    const edges = this.overtaken(before, after).map(reader => this.link(reader, after.writer, RW, precedence))
    if (before.writer !== NOBODY) edges.push(this.link(before.writer, this.overwrite(after), WW, precedence))
    return edges
  }

  private begin(transaction: number): number {
    return this.beginOffset + transaction
  }

  /** The node that must follow the commit of every earlier version. */
  private overwrite({ writer }: Version): number {
    return this.rules.reads === 'snapshot' ? this.begin(writer) : writer
  }

  /** The nodes from which the precedence has rw edges. */
  private overtaken(before: Version, after: Version): number[] {
    this.budget.spend(before.readers.length)
    return before.readers.filter(reader => this.mustPrecede(reader, before, after)).map(reader => this.begin(reader))
  }

  private mustPrecede(reader: number, before: Version, after: Version): boolean {
    const { reads } = this.rules
    if (reader === after.writer) return false
    if (reads === 'cursor') return this.accesses.writes[reader]!.some(({ key }) => key === before.key)
    return reads === 'serial' || reads === 'snapshot' || reads === 'prefix'
  }

  private link(from: number, to: number, kind: number, precedence?: Precedence): number {
    const edge = this.graph.add(from, to)
    if (edge === this.kinds.length) this.kinds.push(kind)
    else this.kinds.set(edge, kind)
    this.precedences[edge] = precedence
    return edge
  }

  /** A path or cycle without its junctions, and without the edges within transactions. */
  private dependencies(edges: readonly number[]): Dependency[] {
    const { graph } = this
    this.budget.spend(KEPT_STEPS * edges.length)
    return edges.flatMap((edge, at) => {
      const from = this.transactionOf(graph.from(edge))
      const kind = this.kinds.at(edge)
      if (from === undefined || kind === RUNS) return []
      let to: number | undefined
      for (let next = at; to === undefined; next++) to = this.transactionOf(graph.to(edges[next % edges.length]!))
      return [{ from, to, kind, precedence: this.precedences[edge] }]
    })
  }

  /**
   * The first guess: transactions begin when they are invoked, and commit when they complete. One of unknown outcome
   * comes last, unless an edge needs it earlier.
   */
  private *inOrderOfHistory(nodes: number): Iterable<number> {
    const { transactions } = this.accesses
    let next = 0
    for (const [event, committed] of transactions.committedByEvent().entries()) {
      if (committed !== -1) yield committed
      if (next === transactions.count || transactions.invocation(next) !== event) continue
      if (this.beginOffset !== 0 && transactions.committed(next) !== Number.MAX_SAFE_INTEGER) yield this.begin(next)
      next++
    }
    for (let node = 0; node < nodes; node++) yield node
  }
}
