/**
 * Finds the cycles of a dependency graph by kind, the shortest of each kind in each component (Adya's phenomena, and
 * Elle's variants with process and realtime edges):
 *
 *   G0              ww only
 *   G1c             ww and wr, at least one wr
 *   G-single        exactly one rw
 *   G-nonadjacent   two or more rw, no two in a row
 *   G2-item         two rw in a row somewhere (G2 if reads cover ranges, as polls do)
 *
 * Each kind is searched on three levels: data edges alone, with process edges, with realtime edges. A cycle found on
 * one level is not reported again on the next.
 *
 * A data edge to a transaction that precedes its source in process or realtime order forms a cycle of two. The search
 * reports this cycle and removes the edge. If the edge stayed, one stale read would join all transactions between the
 * two into one component.
 *
 * An acyclic graph costs one or two passes of Tarjan's algorithm; otherwise the search is limited to the cyclic part.
 * Components show in linear time which kinds of cycles exist. Only for these kinds are paths searched, short paths
 * first. Every cycle has an edge that points backwards in time and, if it has rw edges, an rw edge against the order of
 * the other edges. Each search starts from such an edge.
 */
import type { CycleAnomaly } from '../evidence/of-histories.ts'
import { Budget, Exhausted } from './budget.ts'
import {
  type Components,
  ComponentSpace,
  CyclicPart,
  findComponents,
  type SubGraph,
  withoutAdjacentRw,
} from './components.ts'
import { ALL, DATA, type DependencyGraph, type EdgeSink, PROCESS, REALTIME, RW, WR, WW } from './dependency-graph.ts'
import {
  ADJACENT,
  ANY_PATH,
  type Automaton,
  type Cycle,
  type GraphEdge,
  NONADJACENT,
  PathSearch,
  type Region,
} from './path-search.ts'

export interface FoundCycle extends Cycle {
  /** G0, G1c-process, G2-item-realtime, ... */
  readonly anomaly: CycleAnomaly
  /** True if all data edges of the cycle are wr. Reliable only with `readsAlone`. */
  readonly readsOnly: boolean
}

export interface CycleSearch {
  readonly cycles: readonly FoundCycle[]
  /** The number of transactions in cycles, and of the components that they form. */
  readonly cyclicTransactions: number
  readonly components: number
  /** Why the search ended early; undefined: it is complete. */
  readonly unfinished: string | undefined
}

export interface CycleOptions {
  /** Reads cover ranges, so cycles with several rw edges are G2, not G2-item. */
  readonly ranges?: boolean
  /** Also search for G1c with wr edges alone: in Kafka ww edges may form cycles. */
  readonly readsAlone?: boolean
  /** Readers may get old data, so a cycle of rw edges with process or realtime edges is no anomaly. */
  readonly lagging?: boolean
  /** Passes all edges to a sink, if `graph` has only the edges that are needed to find components. */
  readonly linkAll?: (to: EdgeSink) => void
  /** Returns PROCESS or REALTIME if the first transaction precedes the second in that order, otherwise 0. */
  readonly order?: (first: number, second: number) => number
}

/** `also`: the process and realtime edges that a level adds to the data edges. */
const LEVELS = [
  { suffix: '', also: 0 },
  { suffix: '-process', also: PROCESS },
  { suffix: '-realtime', also: PROCESS | REALTIME },
] as const
const SESSION_KINDS = [PROCESS, REALTIME] as const
/** Limits for the length of paths. Each limit is tried from every start before the next limit. */
const TRIES = [3, 6, 12, 48, Number.MAX_SAFE_INTEGER]

/** The components of one level without rw edges. Each also uses the process and realtime edges of the level. */
interface FlowComponents {
  /** Ww edges. */
  readonly writes: Components
  /** Wr edges; undefined if they are not checked alone. */
  readonly reads: Components | undefined
  /** Ww and wr edges. */
  readonly flow: Components
}

interface Level extends FlowComponents {
  readonly all: Components
  /** The components of the graph from `withoutAdjacentRw`: cycles in it never have two rw edges in a row. */
  readonly apart: Components
}

export function findCycles(graph: DependencyGraph, budget: Budget, options: CycleOptions = {}): CycleSearch {
  const cycles: FoundCycle[] = []
  let cyclicTransactions = 0
  let components = 0
  try {
    const hasSessions = SESSION_KINDS.some(kind => graph.kinds.includes(kind))
    // If readers may lag behind, a cycle of rw edges with process or realtime edges is no anomaly. So each of these
    // searches leaves out one of the two.
    const parts = options.lagging === true && hasSessions ? [DATA, ALL & ~RW] : [ALL]
    const space = new ComponentSpace(graph.nodes)
    const cyclic = parts
      .map(mask => findComponents(graph, mask, budget, space))
      .filter(({ count }) => count < graph.nodes)
    if (cyclic.length === 0) return { cycles, cyclicTransactions, components, unfinished: undefined }
    const builder = new CyclicPart(graph, cyclic)
    if (options.linkAll === undefined) builder.linkAll(graph)
    else options.linkAll(builder)
    const part = builder.build()
    cyclicTransactions = part.transactions
    for (const { sizes, count } of cyclic) for (let i = 0; i < count; i++) if (sizes[i]! > 1) components++
    new Classifier(part, budget, options, cycles).run()
  } catch (error) {
    if (!(error instanceof Exhausted)) throw error
    const sought =
      cyclicTransactions === 0
        ? 'before it was known whether there are cycles'
        : `while cycles among ${cyclicTransactions} transactions were being classified`
    return { cycles, cyclicTransactions, components, unfinished: `${error.message}, ${sought}` }
  }
  return { cycles, cyclicTransactions, components, unfinished: undefined }
}

type EdgeTest = (from: number, to: number) => boolean

class Classifier {
  private readonly graph: SubGraph
  private readonly budget: Budget
  private readonly options: CycleOptions
  private readonly cycles: FoundCycle[]
  private readonly paths: PathSearch
  private readonly space: ComponentSpace

  constructor(graph: SubGraph, budget: Budget, options: CycleOptions, cycles: FoundCycle[]) {
    this.graph = graph
    this.budget = budget
    this.options = options
    this.cycles = cycles
    this.paths = new PathSearch(graph, budget)
    this.space = new ComponentSpace(graph.nodes)
  }

  run(): void {
    let before: Level | undefined
    for (const { suffix, also } of LEVELS) {
      if (also !== 0 && !SESSION_KINDS.some(kind => (kind & also) !== 0 && this.graph.kinds.includes(kind))) continue
      if (also !== 0 && before !== undefined) this.takeOutDirect(suffix, also, before)
      before = this.classify(suffix, also, before)
    }
  }

  /** Finds the cycles of one level, except those that the level before already has. */
  private classify(suffix: string, also: number, before: Level | undefined): Level {
    const { readsAlone, lagging } = this.options
    const flow = this.components(WW | WR | also)
    // If there is no cycle without rw edges, there is none with fewer kinds of edges.
    const isAcyclic = flow.count === this.graph.nodes
    const writes = isAcyclic ? flow : this.components(WW | also)
    const reads = readsAlone !== true ? undefined : isAcyclic ? flow : this.components(WR | also)
    const all = this.components(DATA | also)
    if (!isAcyclic) this.findWithoutRw(suffix, also, { writes, reads, flow }, before)
    // If readers may lag behind, rw edges count only on the first level. Later levels keep its `all` and `apart`.
    if (lagging === true && also !== 0) return { ...before!, writes, reads, flow }
    const level: Level = { writes, reads, flow, all, apart: this.split(also) }
    this.findWithRw(suffix, also, level, before)
    return level
  }

  /** Finds G0 and G1c. With `readsAlone` it first finds the G1c of wr edges alone, and marks them `readsOnly`. */
  private findWithoutRw(
    suffix: string,
    also: number,
    { writes, reads, flow }: FlowComponents,
    before: Level | undefined,
  ): void {
    this.shortest(
      `G0${suffix}`,
      this.backward(WW, (from, to) => inside(writes, from, to) && !inside(before?.writes, from, to)),
      { mask: WW | also, component: writes.of },
      ANY_PATH,
    )
    if (reads !== undefined) {
      this.shortest(
        `G1c${suffix}`,
        this.backward(WR, (from, to) => inside(reads, from, to) && !inside(before?.reads, from, to)),
        { mask: WR | also, component: reads.of },
        ANY_PATH,
        true,
      )
    }
    this.shortest(
      `G1c${suffix}`,
      this.backward(
        WW | WR,
        (from, to) =>
          inside(flow, from, to) &&
          !inside(writes, from, to) &&
          !inside(reads, from, to) &&
          !inside(before?.flow, from, to),
      ),
      { mask: WW | WR | also, component: flow.of },
      ANY_PATH,
    )
  }

  /** Finds G-single, G-nonadjacent, and G2-item or G2. */
  private findWithRw(suffix: string, also: number, { flow, all, apart }: Level, before: Level | undefined): void {
    const against = this.against(flow, (from, to) => inside(all, from, to))
    const single = against.filter(
      ({ from, to }) => nonadjacent(apart, from, to) && !nonadjacent(before?.apart, from, to),
    )
    const region: Region = { mask: WW | WR | also, component: all.of }
    const found = this.shortest(`G-single${suffix}`, single, { ...region, window: flow.of }, ANY_PATH)
    // One cycle describes a component well enough, so G-nonadjacent is searched only where no G-single was found.
    const reported = new Set(found.map(({ from }) => apart.of[2 * from]!))
    this.shortest(
      `G-nonadjacent${suffix}`,
      single.filter(({ from }) => !reported.has(apart.of[2 * from]!)),
      { ...region, mask: DATA | also },
      NONADJACENT,
    )
    this.shortest(
      `${this.options.ranges === true ? 'G2' : 'G2-item'}${suffix}`,
      against.filter(({ from, to }) => !nonadjacent(apart, from, to) && !inside(before?.all, from, to)),
      { ...region, mask: DATA | also },
      ADJACENT,
    )
  }

  /** Reports and removes data edges that lead back in process or realtime order: each forms a cycle of two. */
  private takeOutDirect(suffix: string, also: number, before: Level): void {
    const { offsets, targets, kinds, transactions, original } = this.graph
    const { order } = this.options
    if (order === undefined) return
    for (let from = 0; from < transactions; from++) {
      for (let at = offsets[from]!; at < offsets[from + 1]!; at++) {
        const to = targets[at]!
        const kind = kinds[at]!
        if (to >= from || (kind & DATA) === 0 || (kind === RW && this.options.lagging === true)) continue
        const isReported =
          kind === WW
            ? inside(before.writes, from, to)
            : kind === WR
              ? inside(before.flow, from, to)
              : nonadjacent(before.apart, from, to)
        if (isReported) continue
        const session = order(original[to]!, original[from]!)
        // The level of process edges has already reported the pairs in process order.
        if ((session & also) === 0 || (suffix === '-realtime' && session !== REALTIME)) continue
        const name = kind === WW ? 'G0' : kind === WR ? 'G1c' : 'G-single'
        this.cycles.push({
          anomaly: `${name}${suffix}`,
          readsOnly: kind === WR,
          nodes: [original[from]!, original[to]!],
          kinds: [kind, session],
        })
        // An edge without a kind is in no mask, so all later searches ignore it.
        kinds[at] = 0
      }
    }
  }

  private components(mask: number): Components {
    return findComponents(this.graph, mask, this.budget, this.space)
  }

  private split(also: number): Components {
    // Mask 1: all edges of the graph from `withoutAdjacentRw` have kind 1.
    return findComponents(withoutAdjacentRw(this.graph, DATA | also), 1, this.budget)
  }

  /**
   * Data edges to a transaction that was invoked earlier. Every cycle has one, because process and realtime edges point
   * forward.
   */
  private backward(mask: number, wanted: EdgeTest): GraphEdge[] {
    return this.edges(mask, (from, to) => to < from && wanted(from, to))
  }

  /**
   * Rw edges that lead against the order of all other edges, or lie within a cycle of the others. Every cycle with rw
   * edges has such an edge. Components are numbered against the edges, so an edge against the order leads to a larger
   * number. Edges into junctions (dependency-graph.ts) always count, because no other edges order the junctions.
   */
  private against({ of }: Components, wanted: EdgeTest): GraphEdge[] {
    const { transactions } = this.graph
    return this.edges(RW, (from, to) => (to >= transactions || of[to]! >= of[from]!) && wanted(from, to))
  }

  private edges(mask: number, wanted: EdgeTest): GraphEdge[] {
    const { offsets, targets, kinds, transactions } = this.graph
    const found: GraphEdge[] = []
    for (let from = 0; from < transactions; from++) {
      for (let at = offsets[from]!; at < offsets[from + 1]!; at++) {
        const kind = kinds[at]!
        const to = targets[at]!
        if ((kind & mask) !== 0 && wanted(from, to)) found.push({ from, to, kind })
      }
    }
    return found
  }

  /**
   * Reports, for each component of the region, the shortest cycle that begins with one of the edges in `starts`.
   * Returns the first edge of each reported cycle.
   */
  private shortest(
    anomaly: CycleAnomaly,
    starts: readonly GraphEdge[],
    region: Region,
    automaton: Automaton,
    readsOnly = false,
  ): GraphEdge[] {
    const through: GraphEdge[] = []
    const byComponent = new Map<number, GraphEdge[]>()
    for (const edge of starts) {
      const component = region.component[edge.from]!
      const edges = byComponent.get(component)
      if (edges === undefined) byComponent.set(component, [edge])
      else edges.push(edge)
    }
    for (const edges of byComponent.values()) {
      let best: Cycle | undefined
      let first = edges[0]!
      for (const most of TRIES) {
        for (const edge of edges) {
          const { from, to } = edge
          const limit = best === undefined ? most : Math.min(most, best.nodes.length - 1)
          if (limit < 2) break
          // If the other edges already join both ends in a cycle, or if `to` is a junction, no order of the nodes can
          // narrow the search.
          const ordered =
            region.window !== undefined && to < this.graph.transactions && region.window[from] !== region.window[to]
          const within: Region = ordered ? region : { mask: region.mask, component: region.component }
          const cycle = this.paths.cycle(edge, within, automaton, limit)
          if (cycle === undefined) continue
          best = cycle
          first = edge
        }
        if (best !== undefined) break
      }
      if (best === undefined) continue
      through.push(first)
      this.cycles.push({
        anomaly,
        readsOnly,
        nodes: best.nodes.map(node => this.graph.original[node]!),
        kinds: best.kinds,
      })
    }
    return through
  }
}

function inside(one: Components | undefined, from: number, to: number): boolean {
  return one !== undefined && one.of[from] === one.of[to]
}

/**
 * True if the rw edge is on a closed walk without two rw edges in a row. In the graph from `withoutAdjacentRw`, node 2x
 * is transaction x reached by an edge other than rw, and node 2x + 1 is x reached by an rw edge.
 */
function nonadjacent(one: Components | undefined, from: number, to: number): boolean {
  return one !== undefined && one.of[2 * from] === one.of[2 * to + 1]
}
