/**
 * Searches for an order of versions that leaves the polygraph acyclic. The problem is NP-complete, but most pairs of
 * versions have only one possible order: the other closes a cycle. This is the pruning of Cobra (Tan et al., OSDI 2020)
 * and PolySI (Huang et al., VLDB 2023).
 *
 * They list all pairs first. Here a pair is considered only when the current topological order violates it: its
 * versions are neighbours, and a reader of the first comes after the second. An order without such a pair explains the
 * history. Where both orders of a pair are possible, the search supposes one. A contradiction withdraws the latest
 * supposition that it depends on, and only what followed from that one (Ginsberg's dynamic backtracking), so that
 * independent parts of a history do not multiply each other's cost.
 */
import { type Key, NOBODY, type Version } from './accesses.ts'
import { type Contradiction, type Dependency, GIVEN, type Polygraph, type Precedence } from './polygraph.ts'

/** Steps of the budget for sorting and testing one version. */
const VERSION_STEPS = 20

/** A precedence in the graph that holds only under suppositions. */
interface Tentative {
  readonly precedence: Precedence
  /** Rises with each precedence. */
  readonly number: number
  readonly edges: readonly number[]
  readonly premises: readonly Tentative[]
  readonly consequences: Set<Tentative>
}

/** Returns why no order exists; undefined: the order of the graph explains the history. Throws Exhausted. */
export function searchVersionOrder(polygraph: Polygraph): Contradiction | undefined {
  return new VersionSearch(polygraph).run()
}

class VersionSearch {
  private readonly polygraph: Polygraph
  private readonly tentative = new Map<Precedence, Tentative>()
  /** The keys that the current order may violate. */
  private unsettled: Set<Key>
  /** The transactions that changed their position in this round. */
  private readonly moved = new Set<number>()
  private added = 0

  constructor(polygraph: Polygraph) {
    this.polygraph = polygraph
    this.unsettled = new Set(polygraph.accesses.keys)
    polygraph.graph.onMove = node => {
      const transaction = polygraph.transactionOf(node)
      if (transaction !== undefined) this.moved.add(transaction)
    }
  }

  run(): Contradiction | undefined {
    const { reads, writes } = this.polygraph.accesses
    // A round may suppose only after a round that could deduce nothing.
    for (let maySuppose = false; this.unsettled.size > 0;) {
      const keys = this.unsettled
      const added = this.added
      this.unsettled = new Set()
      for (const key of keys) {
        const contradiction = this.settle(key, maySuppose)
        if (contradiction !== undefined) return contradiction
      }
      for (const transaction of this.moved)
        for (const versions of [reads, writes]) for (const { key } of versions[transaction]!) this.unsettled.add(key)
      this.moved.clear()
      maySuppose = this.added === added
    }
    return undefined
  }

  private settle(key: Key, maySuppose: boolean): Contradiction | undefined {
    const { polygraph } = this
    let before = key.initial
    for (const after of key.versions.sort((a, b) => polygraph.position(a) - polygraph.position(b))) {
      polygraph.budget.spend(VERSION_STEPS + 2 * before.readers.length)
      // The order changes during this loop, so the two may have changed places.
      if (polygraph.distance(before, after) > 0 && polygraph.distance(after, before) > 0) {
        this.unsettled.add(key)
        const contradiction = this.order(before, after, maySuppose)
        if (contradiction !== undefined) return contradiction
      }
      before = after
    }
    return undefined
  }

  private order(first: Version, second: Version, maySuppose: boolean): Contradiction | undefined {
    if (first.writer === NOBODY) return this.conclude({ before: first, after: second, why: GIVEN }, [])
    for (const [before, after] of [
      [first, second],
      [second, first],
    ] as const) {
      const cycle = this.polygraph.cycleWith({ before: after, after: before, why: { type: 'supposed' } })
      if (cycle !== undefined)
        return this.conclude({ before, after, why: { type: 'cycle', cycle } }, this.premisesOf(cycle))
    }
    if (!maySuppose) return undefined
    // The smaller change is less likely to violate other keys.
    const isInOrder = this.polygraph.distance(first, second) <= this.polygraph.distance(second, first)
    const [before, after] = isInOrder ? [first, second] : [second, first]
    this.add({ before, after, why: { type: 'supposed' } }, [])
    return undefined
  }

  /**
   * Adds a precedence that follows from its premises. If it closes a cycle, a supposition was wrong, or none is left.
   */
  private conclude(precedence: Precedence, premises: readonly Tentative[]): Contradiction | undefined {
    for (;;) {
      const cycle = this.polygraph.cycleWith(precedence)
      if (cycle === undefined) {
        this.add(precedence, premises)
        return undefined
      }
      const suppositions = this.suppositionsOf([...premises, ...this.premisesOf(cycle)])
      const latest = suppositions.pop()
      if (latest === undefined) return { cycle }
      this.withdraw(latest)
      const supposed = latest.precedence
      const why = { type: 'refuted', supposed, contradiction: { cycle } } as const
      precedence = { before: supposed.after, after: supposed.before, why }
      premises = suppositions
    }
  }

  private add(precedence: Precedence, premises: readonly Tentative[]): void {
    const edges = this.polygraph.add(precedence)
    const number = this.added++
    if (premises.length === 0 && precedence.why.type !== 'supposed') return
    const tentative = { precedence, number, edges, premises, consequences: new Set<Tentative>() }
    this.tentative.set(precedence, tentative)
    for (const { consequences } of premises) consequences.add(tentative)
  }

  /** Removing edges leaves the order as it is, so no key becomes unsettled. */
  private withdraw(supposition: Tentative): void {
    const withdrawn = new Set([supposition])
    for (const one of withdrawn) {
      for (const consequence of one.consequences) withdrawn.add(consequence)
      for (const { consequences } of one.premises) consequences.delete(one)
      for (const edge of one.edges) this.polygraph.graph.remove(edge)
      this.tentative.delete(one.precedence)
    }
  }

  private premisesOf(cycle: readonly Dependency[]): Tentative[] {
    return cycle.flatMap(({ precedence }) => (precedence && this.tentative.get(precedence)) ?? [])
  }

  /** The suppositions from which the precedences follow, the latest last. */
  private suppositionsOf(precedences: readonly Tentative[]): Tentative[] {
    const all = new Set(precedences)
    for (const { premises } of all) {
      this.polygraph.budget.spend(VERSION_STEPS * (premises.length + 1))
      for (const premise of premises) all.add(premise)
    }
    return [...all].filter(({ precedence }) => precedence.why.type === 'supposed').sort((a, b) => a.number - b.number)
  }
}
