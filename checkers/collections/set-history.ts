/**
 * A history of a set as numbers: its elements, their additions, and the content of every read. It is filled operation
 * by operation and keeps none of them. Failed additions are kept separately: they did not happen, so no read may
 * contain them.
 *
 * A read is final if it is the last operation of its process, and no addition or fault lies between its beginning and
 * that of the latest read. Any other read may be stale, because the set need not have converged yet. So may a final read
 * after whose beginning the nemesis still acts, because a fault may have lasted until then.
 */
import type { Json, Operation, Process } from '../../src/history/operation.ts'
import { EventTable } from '../event-table.ts'
import { NumberColumn } from '../number-column.ts'
import { ReadSets } from './read-sets.ts'
import { ValueTable } from '../value-table.ts'
import { elementsOf, unknownFunction } from './recorded-values.ts'

/** Stands for a missing event: it has not happened. Later than every event. */
export const NEVER = 0x7fffffff
/** Stands for the element in an open operation that is a read. */
const READ = -1

export class SetHistory {
  readonly events = new EventTable()
  readonly values = new ValueTable()
  /**
   * By element: the events of the first invocation that did not fail, and of the first acknowledgement; NEVER: none.
   */
  readonly invoked = new NumberColumn(32)
  readonly acknowledged = new NumberColumn(32)
  /** By element: the event of the first completion that reports a failure; NEVER: none. */
  readonly failed = new NumberColumn(32)
  /** In the order of their completions. */
  readonly reads = new ReadSets()
  /** The first event after the latest operation of the nemesis. */
  calmFrom = 0
  private latestEvent = -1
  private readonly checker: string
  private readonly onlyFinalReads: boolean
  private readonly open = new Map<Process, { readonly at: number; readonly element: number; readonly phase: number }>()
  /** Each event of an addition or a fault begins a new phase. */
  private phase = 0
  /** The phase in which the latest successful read began, and by process the final reads, as indices of `reads`. */
  private finalPhase = -1
  private readonly final = new Map<Process, number>()
  private readonly nodes = new Map<Process, string>()
  private readonly numberOf = (value: Json): number => {
    const number = this.values.numberOf(value)
    if (number === this.invoked.length) {
      this.invoked.push(NEVER)
      this.acknowledged.push(NEVER)
      this.failed.push(NEVER)
    }
    return number
  }

  /** `reads`: which reads to keep. `checker` is named in errors. */
  constructor(checker: string, reads: 'all' | 'final') {
    this.checker = checker
    this.onlyFinalReads = reads === 'final'
  }

  /** The process of each final read, and its index in `reads`. */
  get finalReads(): ReadonlyMap<Process, number> {
    return this.final
  }

  /** @throws TrialError('input') */
  add(operation: Operation): void {
    const { process, type, f } = operation
    if (process === 'nemesis' || f === 'add') this.phase++
    if (process === 'nemesis') {
      this.calmFrom = this.latestEvent + 1
      return
    }
    if (f !== 'add' && f !== 'read') throw unknownFunction(operation, this.checker, ['add', 'read'])
    const at = this.events.add(operation)
    this.latestEvent = at
    if (type === 'invoke') {
      this.open.set(process, { at, element: f === 'add' ? this.numberOf(operation.value) : READ, phase: this.phase })
      this.final.delete(process)
      this.noteRestart(operation)
      return
    }
    const begun = this.open.get(process)!
    this.open.delete(process)
    if (f === 'add') this.completeAddition(begun.element, begun.at, type, at)
    else if (type === 'ok') {
      if (begun.phase > this.finalPhase) {
        this.finalPhase = begun.phase
        this.final.clear()
      }
      if (this.onlyFinalReads && this.final.size === 0) this.reads.clear()
      if (begun.phase === this.finalPhase) this.final.set(process, this.reads.length)
      this.reads.add(begun.at, at, elementsOf(operation), this.numberOf)
    }
  }

  /** Call this after the last operation: an addition without a completion may have happened. */
  close(): void {
    for (const { at, element } of this.open.values()) if (element !== READ) lower(this.invoked, element, at)
  }

  /** A client that was restarted goes on as a new process, so the last read before that is not its final one. */
  private noteRestart({ process, node }: Operation): void {
    if (node === undefined || this.nodes.has(process)) return
    this.nodes.set(process, node)
    for (const earlier of this.final.keys()) if (this.nodes.get(earlier) === node) this.final.delete(earlier)
  }

  private completeAddition(element: number, begun: number, type: Operation['type'], at: number): void {
    if (type === 'fail') {
      lower(this.failed, element, at)
      return
    }
    lower(this.invoked, element, begun)
    if (type === 'ok') lower(this.acknowledged, element, at)
  }
}

function lower(column: NumberColumn, place: number, event: number): void {
  if (event < column.at(place)) column.set(place, event)
}
