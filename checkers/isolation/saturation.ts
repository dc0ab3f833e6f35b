/**
 * Decides the models that need no search: monotonic atomic view, read atomic and causal consistency (Biswas and Enea,
 * "On the Complexity of Checking Transactional Consistency", OOPSLA 2019). Which transactions a reader has seen does
 * not depend on the order of versions. If it has seen a writer of a key and read another version, that version is the
 * later one. The model holds if these precedences form no cycle.
 *
 * Only precedences that the current order violates are added, until none is left.
 */
import { type Key, NOBODY, type Version } from './accesses.ts'
import { PROCESS, WR } from './dependency-graph.ts'
import type { Contradiction, Dependency, Polygraph, Precedence } from './polygraph.ts'
import { OK } from './transaction-table.ts'

const NONE = -1
/** Steps of the budget for one access of a transaction. */
const ACCESS_STEPS = 20

/** How a reader has seen a transaction: the first edge of the path to the reader, and the read at its end. */
interface Sight {
  readonly edge: Dependency
  readonly read: number
}

/** Returns why no order exists; undefined: the model holds. Throws Exhausted. */
export function saturate(polygraph: Polygraph): Contradiction | undefined {
  const { accesses, budget } = polygraph
  const previous = previousInSession(polygraph)
  for (let isSettled = false; !isSettled;) {
    isSettled = true
    const successors = new Map<Version, Version>()
    for (const { initial, versions } of accesses.keys) {
      budget.spend(ACCESS_STEPS * (versions.length + 1))
      versions.sort((a, b) => polygraph.position(a) - polygraph.position(b))
      versions.forEach((version, at) => successors.set(versions[at - 1] ?? initial, version))
    }
    for (let reader = 0; reader < accesses.reads.length; reader++) {
      // Only a transaction from this position on can have overwritten a version that the reader read.
      let first = Infinity
      for (const version of accesses.reads[reader]!) {
        const successor = successors.get(version)
        if (successor !== undefined) first = Math.min(first, polygraph.position(successor))
      }
      budget.spend(ACCESS_STEPS * (accesses.reads[reader]!.length + 1))
      if (first >= polygraph.graph.positions[reader]!) continue
      for (const precedence of violated(polygraph, reader, seenBy(polygraph, previous, reader, first))) {
        if (precedence.after.writer === NOBODY) return { beforeInitial: precedence }
        const cycle = polygraph.cycleWith(precedence)
        if (cycle !== undefined) return { cycle }
        polygraph.add(precedence)
        isSettled = false
      }
    }
  }
  return undefined
}

/** By transaction: the last committed one of its process, if the model has sessions. */
function previousInSession({ accesses: { transactions }, rules }: Polygraph): Int32Array {
  const previous = new Int32Array(transactions.count).fill(NONE)
  if (rules.sessions === 0) return previous
  const last = new Map<number, number>()
  for (let transaction = 0; transaction < transactions.count; transaction++) {
    previous[transaction] = last.get(transactions.process(transaction)) ?? NONE
    if (transactions.status(transaction) === OK) last.set(transactions.process(transaction), transaction)
  }
  return previous
}

/** The transactions from position `first` on that the reader has seen. */
function seenBy(polygraph: Polygraph, previous: Int32Array, reader: number, first: number): Map<number, Sight> {
  const { accesses, budget, graph, rules } = polygraph
  const seen = new Map<number, Sight>()
  const see = (from: number, to: number, kind: number, read: number): boolean => {
    budget.spend(ACCESS_STEPS)
    if (from === NONE || graph.positions[from]! < first) return false
    if (!seen.has(from)) seen.set(from, { edge: { from, to, kind, precedence: undefined }, read })
    return true
  }
  const seeSources = (to: number): void =>
    accesses.reads[to]!.forEach((version: Version | undefined, read) => {
      while (version !== undefined && see(version.writer, to, WR, read)) version = version.extended
    })
  seeSources(reader)
  for (let from = previous[reader]!; see(from, reader, PROCESS, NONE);) from = previous[from]!
  if (rules.reads !== 'causal') return seen
  for (const to of seen.keys()) {
    seeSources(to)
    see(previous[to]!, to, PROCESS, NONE)
  }
  return seen
}

/** The precedences that follow from what the reader has seen, as far as the order violates them at that moment. */
function* violated(polygraph: Polygraph, reader: number, seen: ReadonlyMap<number, Sight>): Iterable<Precedence> {
  const { accesses, budget, rules } = polygraph
  const reads = accesses.reads[reader]!
  const readsOfKey = new Map<Key, number[]>()
  reads.forEach(({ key }, read) => readsOfKey.set(key, [...(readsOfKey.get(key) ?? []), read]))
  for (const [writer, sight] of seen) {
    budget.spend(4 * accesses.writes[writer]!.length)
    for (const before of accesses.writes[writer]!) {
      for (const read of readsOfKey.get(before.key) ?? []) {
        const after = reads[read]!
        if (rules.reads === 'monotonic' && read <= sight.read) continue
        if (polygraph.position(before) <= polygraph.position(after)) continue
        const path = [sight.edge]
        while (path.at(-1)!.to !== reader) path.push(seen.get(path.at(-1)!.to)!.edge)
        yield { before, after, why: { type: 'seen', path } }
      }
    }
  }
}
