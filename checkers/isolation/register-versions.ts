/**
 * The known order of a register's versions, as a graph of versions. Writes do not show the order, so it follows from
 * what may be assumed (Elle's options):
 *
 *   wfr-keys           within a transaction writes follow reads: the version that it read precedes the version that it
 *                      wrote
 *   sequential-keys    each key is sequentially consistent: the versions that a process saw are in order
 *   linearizable-keys  each key is linearizable: a version that a transaction saw precedes the versions of later
 *                      transactions
 *
 * The initial version of a key always precedes all others, and needs no edges here. If an assumption makes the versions
 * of a key form a cycle, this is a finding (cyclic-versions), and the assumption is dropped for that key.
 */
import type { Budget } from './budget.ts'
import { findComponents } from './components.ts'
import { type DependencyGraph, EdgeList, WW } from './dependency-graph.ts'
import { outerVersions, type RegisterHistory } from './register-history.ts'
import { FAILED, OK } from './transaction-table.ts'

export const VERSION_ORDERS = ['wfr-keys', 'sequential-keys', 'linearizable-keys'] as const
export type VersionOrder = (typeof VERSION_ORDERS)[number]

export interface CyclicVersions {
  /** Numbers of the key and of its versions in the cycle, as in RegisterHistory. */
  readonly key: number
  readonly versions: readonly number[]
  /** The assumptions in use when the cycle appeared. */
  readonly sources: readonly string[]
}

export interface Versions {
  /** Nodes are versions. */
  readonly graph: DependencyGraph
  readonly cyclic: readonly CyclicVersions[]
}

const NONE = -1

export function orderVersions(history: RegisterHistory, assumed: readonly VersionOrder[], budget: Budget): Versions {
  const count = history.values.length
  let edges = new EdgeList()
  const cyclic: CyclicVersions[] = []
  const sources = ['initial-state']
  for (const source of VERSION_ORDERS) {
    if (!assumed.includes(source)) continue
    const candidate = new EdgeList()
    for (let edge = 0; edge < edges.count; edge++) candidate.add(edges.from(edge), edges.to(edge), WW)
    const link = (before: number, after: number): void => {
      // The initial version precedes all others, so edges from it are left out. Any edge into it then shows a cycle.
      if (before !== after && !history.isInitial(before)) candidate.add(before, after, WW)
    }
    budget.spend(history.transactions.count)
    if (source === 'wfr-keys') linkWithin(history, link)
    else if (source === 'sequential-keys') linkProcesses(history, link)
    else linkRealtime(history, link, budget)
    sources.push(source)
    const components = findComponents(candidate.compress(count, count), WW, budget)
    const circles = new Map<number, number[]>()
    for (let version = 0; version < count; version++) {
      const component = components.of[version]!
      if (components.sizes[component]! > 1) circles.set(component, [...(circles.get(component) ?? []), version])
      else if (history.isInitial(version) && hasEdgeInto(candidate, version)) circles.set(component, [version])
    }
    const distrusted = new Set<number>()
    for (const versions of circles.values()) {
      const key = history.versionKeys.at(versions[0]!)
      distrusted.add(key)
      cyclic.push({ key, versions, sources: [...sources] })
    }
    // Edges of earlier assumptions stay. Edges of this assumption stay only for keys without a cycle.
    const believed = new EdgeList()
    for (let edge = 0; edge < candidate.count; edge++) {
      if (edge < edges.count || !distrusted.has(history.versionKeys.at(candidate.from(edge))))
        believed.add(candidate.from(edge), candidate.to(edge), WW)
    }
    edges = believed
  }
  return { graph: edges.compress(count, count), cyclic }
}

function hasEdgeInto(edges: EdgeList, version: number): boolean {
  for (let edge = 0; edge < edges.count; edge++) if (edges.to(edge) === version) return true
  return false
}

type Link = (before: number, after: number) => void

function linkWithin(history: RegisterHistory, link: Link): void {
  for (let transaction = 0; transaction < history.transactions.count; transaction++) {
    if (history.transactions.status(transaction) === OK)
      for (const { first, last } of outerVersions(history, transaction).values()) link(first, last)
  }
}

function linkProcesses(history: RegisterHistory, link: Link): void {
  const { transactions } = history
  /** By process and key: the last version that the process saw. */
  const last = new Map<number, Map<number, number>>()
  for (let transaction = 0; transaction < transactions.count; transaction++) {
    if (transactions.status(transaction) === FAILED) continue
    const process = transactions.process(transaction)
    let existing = last.get(process)
    if (existing === undefined) {
      existing = new Map()
      last.set(process, existing)
    }
    for (const [key, met] of outerVersions(history, transaction)) {
      const before = existing.get(key)
      if (before !== undefined) link(before, met.first)
      existing.set(key, met.last)
    }
  }
}

/** An access to one key: its first and last version, and the `index` of invocation and completion (-1: none). */
interface Touch {
  readonly first: number
  readonly last: number
  readonly invoked: number
  readonly completed: number
}

/** For each key, the transitive reduction of realtime order among the transactions that accessed it. */
function linkRealtime(history: RegisterHistory, link: Link, budget: Budget): void {
  const { transactions } = history
  const touches = new Map<number, Touch[]>()
  for (let transaction = 0; transaction < transactions.count; transaction++) {
    const status = transactions.status(transaction)
    if (status === FAILED) continue
    const completed = status === OK ? transactions.completed(transaction).index : NONE
    for (const [key, { first, last }] of outerVersions(history, transaction)) {
      const touch = { first, last, invoked: transactions.invoked(transaction).index, completed }
      const existing = touches.get(key)
      if (existing === undefined) touches.set(key, [touch])
      else existing.push(touch)
    }
  }
  for (const ofKey of touches.values()) {
    const completions = ofKey.filter(({ completed }) => completed !== NONE).sort((a, b) => a.completed - b.completed)
    /** The latest completed transactions: no other completed transaction was invoked after they completed. */
    let frontier: Touch[] = []
    let next = 0
    for (const touch of ofKey) {
      for (; next < completions.length && completions[next]!.completed < touch.invoked; next++) {
        const completion = completions[next]!
        frontier = frontier.filter(one => one.completed >= completion.invoked)
        frontier.push(completion)
      }
      budget.spend(frontier.length + 1)
      for (const one of frontier) link(one.last, touch.first)
    }
  }
}
