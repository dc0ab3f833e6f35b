/**
 * Dependencies between transactions over registers, and the reason for each:
 *
 *   wr  the writer of a version -> a transaction that read it
 *   ww  the writer of a version -> the writer of a version that is known to be later
 *   rw  a transaction that read a version -> the writer of a version that is known to be later. A transaction that read
 *       the initial version -> every writer of the key
 */
import type { Json } from '../../src/history/operation.ts'
import { show } from '../show.ts'
import { type DependencyGraph, edgeName, GraphBuilder, RW, WR, WW } from './dependency-graph.ts'
import type { Reason } from './explain-cycle.ts'
import type { RegisterHistory } from './register-history.ts'
import { FAILED, OK } from './transaction-table.ts'

const NONE = -1

export class RegisterGraph {
  readonly graph: DependencyGraph
  private readonly history: RegisterHistory
  private readonly versions: DependencyGraph
  /** By version: transactions that got it at their first read of the key. */
  private readonly readers: (number[] | undefined)[]

  constructor(history: RegisterHistory, versions: DependencyGraph) {
    this.history = history
    this.versions = versions
    this.readers = Array.from({ length: versions.nodes })
    const { transactions } = history
    const builder = new GraphBuilder(transactions.count)
    /** By key: the transactions with a write that others can see. */
    const writersOfKey: number[][] = history.keys.map(() => [])
    for (let transaction = 0; transaction < transactions.count; transaction++) {
      if (transactions.status(transaction) === FAILED) continue
      for (let micro = history.first(transaction); micro < history.end(transaction); micro++) {
        const version = history.version(micro)
        if (history.isOuterWrite(micro)) writersOfKey[history.key(micro)]!.push(transaction)
        else if (transactions.status(transaction) === OK && !history.isWrite(micro)) {
          const writer = this.writer(version)
          if (writer !== NONE) builder.link(writer, transaction, WR)
          if (!history.isOuterRead(transaction, micro)) continue
          const others = this.readers[version]
          if (others === undefined) this.readers[version] = [transaction]
          else others.push(transaction)
        }
      }
    }
    for (let key = 0; key < history.keys.length; key++) {
      const { initial } = history.keys[key]!
      // `linkAll` adds rw edges, here and below.
      if (initial !== NONE) builder.linkAll(this.readers[initial] ?? [], writersOfKey[key]!)
    }
    for (let version = 0; version < versions.nodes; version++) {
      const later = new Set<number>()
      for (let at = versions.offsets[version]!; at < versions.offsets[version + 1]!; at++) {
        const writer = this.outerWriter(versions.targets[at]!)
        if (writer !== NONE) later.add(writer)
      }
      if (later.size === 0) continue
      const writer = this.outerWriter(version)
      if (writer !== NONE) for (const one of later) builder.link(writer, one, WW)
      const readers = this.readers[version]
      if (readers !== undefined) builder.linkAll(readers, [...later])
    }
    transactions.linkSessions(builder)
    this.graph = builder.build()
  }

  explain(first: number, second: number, kind: number, firstName: string, secondName: string): Reason {
    const { history } = this
    for (let a = history.first(first); a < history.end(first); a++) {
      for (let b = history.first(second); b < history.end(second); b++) {
        if (history.key(a) !== history.key(b)) continue
        const key = history.keys[history.key(a)]!.name
        const before = history.version(a)
        const after = history.version(b)
        const value: Json = before === NONE ? null : history.values[before]!
        const next: Json = after === NONE ? null : history.values[after]!
        if (kind === WR && history.isWrite(a) && before === after && !history.isWrite(b)) {
          return {
            type: 'wr',
            key,
            value,
            because: `${firstName} wrote ${show(key)} = ${show(value)}, which was read by ${secondName}`,
          }
        }
        if (!history.isOuterWrite(b)) continue
        if (kind === WW && history.isOuterWrite(a) && this.isBefore(before, after)) {
          return {
            type: 'ww',
            key,
            value,
            next,
            because:
              `${firstName} set ${show(key)} to ${show(value)}, and ${secondName} set it to ${show(next)}, which ` +
              'came later in the version order',
          }
        }
        if (kind === RW && history.isOuterRead(first, a) && this.isBefore(before, after)) {
          const because = history.isInitial(before)
            ? `${firstName} read the initial state (${value === null ? 'nil' : show(value)}) of ${show(key)}, which ` +
              `${secondName} set to ${show(next)}`
            : `${firstName} read ${show(key)} = ${show(value)}, and ${secondName} set it to ${show(next)}, which ` +
              'came later in the version order'
          return { type: 'rw', key, value, next, because }
        }
      }
    }
    return { type: edgeName(kind), because: `${firstName} comes before ${secondName}` }
  }

  private isBefore(version: number, later: number): boolean {
    if (this.history.isInitial(version)) return true
    const { offsets, targets } = this.versions
    for (let at = offsets[version]!; at < offsets[version + 1]!; at++) if (targets[at] === later) return true
    return false
  }

  /** The writer of a version, or -1 if there is none or it failed. */
  private writer(version: number): number {
    const writer = this.history.writers.at(version)
    return writer === NONE || this.history.transactions.status(writer) === FAILED ? NONE : writer
  }

  /** Like `writer`, but also -1 for a version that its own transaction overwrote: no other should see it. */
  private outerWriter(version: number): number {
    return this.history.intermediate.at(version) === 1 ? NONE : this.writer(version)
  }
}
