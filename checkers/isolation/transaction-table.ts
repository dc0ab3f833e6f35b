/**
 * The transactions of a history as columns: the process, invocation, completion and outcome of each, and the two orders
 * that clients could see.
 *
 * Process order takes one edge for each transaction. Realtime order is stored as a transitive reduction: completions
 * without an invocation between them share a junction, an additional node of the graph. It leads to the transactions
 * invoked before the next such group of completions, and to the next junction. This takes O(n) edges; edges between
 * transactions would take O(n * clients).
 *
 * Only `ok` transactions precede others in either order: a transaction without a completion may take effect at any
 * later time.
 */
import { TrialError } from '../../src/base/trial-error.ts'
import type { Operation } from '../../src/history/operation.ts'
import { EventIndices, grown } from '../columns.ts'
import { NumberColumn } from '../number-column.ts'
import { type GraphBuilder, PROCESS, REALTIME } from './dependency-graph.ts'
import { ProcessIndex } from './process-index.ts'

/** Status of a transaction. It is 0 without a completion, or with one of unknown outcome (`info`). */
export const OK = 1
export const FAILED = 2

const NONE = -1
const FIRST_CAPACITY = 1_024

export class TransactionTable {
  /** Columns with one number for each transaction, which grow together. */
  private statuses = new Uint8Array(FIRST_CAPACITY)
  private readonly processes = new NumberColumn()
  /** The places of invocation and completion (-1: none) among all events, and the time of the invocation. */
  private invocations = new Int32Array(FIRST_CAPACITY)
  private completions = new Int32Array(FIRST_CAPACITY)
  private readonly times = new NumberColumn()
  private used = 0
  /** The place of the last event plus one. */
  private events = 0
  private readonly indices = new EventIndices()
  /** By process: its open transaction. */
  private readonly running = new ProcessIndex()

  get count(): number {
    return this.used
  }

  /**
   * Returns the number of the new transaction. `at`: its place among all events, if the caller counts them. Throws
   * TrialError('input') if the process has an open transaction.
   */
  invoke({ process, index, time }: Operation, at = this.events): number {
    if (this.running.get(process) !== NONE) {
      throw new TrialError(
        'input',
        `operation ${index}: process ${process} begins a transaction while another is open.`,
        'A process runs one operation at a time.',
      )
    }
    const transaction = this.used++
    if (transaction === this.statuses.length) this.grow()
    this.processes.push(typeof process === 'number' ? process : NONE)
    this.invocations[transaction] = this.event(at, index)
    this.times.push(time)
    this.completions[transaction] = NONE
    this.running.set(process, transaction)
    return transaction
  }

  /** Ends the open transaction of the process and returns it; -1: the process has none. */
  complete({ process, index, type }: Operation, at = this.events): number {
    const transaction = this.running.get(process)
    if (transaction === NONE) return NONE
    this.running.set(process, NONE)
    this.completions[transaction] = this.event(at, index)
    if (type === 'ok') this.statuses[transaction] = OK
    else if (type === 'fail') this.statuses[transaction] = FAILED
    return transaction
  }

  status(transaction: number): number {
    return this.statuses[transaction]!
  }

  process(transaction: number): number {
    return this.processes.at(transaction)
  }

  invoked(transaction: number): { readonly index: number; readonly time: number } {
    return { index: this.indices.at(this.invocations[transaction]!), time: this.times.at(transaction) }
  }

  /** `index` of the completion; -1: none. */
  completed(transaction: number): { readonly index: number } {
    const completion = this.completions[transaction]!
    return { index: completion === NONE ? NONE : this.indices.at(completion) }
  }

  /** The place of its invocation among all events. */
  invocation(transaction: number): number {
    return this.invocations[transaction]!
  }

  /** The place of its completion; -1: none. */
  completion(transaction: number): number {
    return this.completions[transaction]!
  }

  /**
   * The place of its completion if it was `ok`. Otherwise the largest number, because it may take effect at any later
   * time.
   */
  committed(transaction: number): number {
    return this.statuses[transaction] === OK ? this.completions[transaction]! : Number.MAX_SAFE_INTEGER
  }

  /**
   * The order that clients saw between two transactions: PROCESS, REALTIME, or 0 if the first did not precede the
   * second.
   */
  order(first: number, second: number): number {
    if (first >= second || this.statuses[first] !== OK) return 0
    if (this.process(first) === this.process(second) && this.process(first) !== NONE) return PROCESS
    return this.completions[first]! < this.invocations[second]! ? REALTIME : 0
  }

  /** By event: the transaction that it completes with `ok`; -1 for other events. */
  committedByEvent(): Int32Array {
    const committedByEvent = new Int32Array(this.events).fill(NONE)
    for (let transaction = 0; transaction < this.count; transaction++)
      if (this.statuses[transaction] === OK) committedByEvent[this.completions[transaction]!] = transaction
    return committedByEvent
  }

  /** Adds process and realtime edges. */
  linkSessions(graph: GraphBuilder): void {
    const { count, statuses, processes, invocations } = this
    const committedByEvent = this.committedByEvent()
    /** The last `ok` transaction of each process, and by transaction its successor in the process. */
    const lastOk = new ProcessIndex()
    const successors = new Int32Array(count).fill(NONE)
    for (let transaction = 0; transaction < count; transaction++) {
      const process = processes.at(transaction)
      const before = lastOk.get(process)
      // `lastOk` changes only at an `ok` transaction. Until then, each further transaction of the process replaces the
      // successor, so that process order skips failed transactions.
      if (before !== NONE) successors[before] = transaction
      if (statuses[transaction] === OK) lastOk.set(process, transaction)
    }
    let junction = NONE
    /** True until the next invocation: completions without an invocation between them share the junction. */
    let isOpen = false
    for (let event = 0, next = 0; next < count; event++) {
      if (invocations[next] === event) {
        if (junction !== NONE && statuses[next] !== FAILED) graph.link(junction, next, REALTIME)
        isOpen = false
        next++
        continue
      }
      const transaction = committedByEvent[event]!
      if (transaction === NONE) continue
      if (!isOpen) {
        const before = junction
        junction = graph.junction()
        isOpen = true
        if (before !== NONE) graph.link(before, junction, REALTIME)
      }
      const successor = successors[transaction]!
      if (successor !== NONE && statuses[successor] !== FAILED) graph.link(transaction, successor, PROCESS)
      graph.link(transaction, junction, REALTIME)
    }
  }

  private event(at: number, index: number): number {
    this.indices.add(at, index)
    this.events = at + 1
    return at
  }

  private grow(): void {
    this.statuses = grown(this.statuses)
    this.invocations = grown(this.invocations)
    this.completions = grown(this.completions)
  }
}
