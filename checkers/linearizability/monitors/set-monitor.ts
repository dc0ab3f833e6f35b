/**
 * Sets that only grow and are read whole. The results of the reads must form a chain by inclusion, with numbered links.
 * An element is added at the first link that contains it; an element that no read shows is added after the last link.
 * Each operation gets a place: 2k + 1 for reads of link k, and 2k for additions that appear first in link k. The
 * history is linearizable exactly if no operation returned before an operation with a smaller place was called, because
 * additions with the same place commute, and reads with the same place agree.
 *
 * A repeated addition of an element changes nothing, so it may also be called after operations with a larger place have
 * returned. But once it has returned itself, later reads must show the element, as after the first addition.
 */
import { ADD, READ, type SetEncoding } from '../set-encoding.ts'
import { NEVER, type OperationTable } from '../operation-table.ts'
import type { KeyHistory } from '../partition.ts'
import type { MonitorVerdict } from '../shipped-model.ts'

/** See `Monitor` for `until`, the event up to which the history is checked. */
export function setMonitor(partition: KeyHistory, until: number): MonitorVerdict | undefined {
  const { table, rows } = partition
  // With `remove` or `contains` in the history, a search must decide.
  for (const row of rows) if (table.f[row]! > READ) return undefined
  return new SetMonitor(partition, rows, until).check()
}

class SetMonitor {
  private readonly table: OperationTable
  private readonly returned: Int32Array
  private readonly rows: Int32Array
  private readonly until: number
  private readonly lists: Int32Array
  /** By element: the row of the addition that was called first. */
  private readonly firstAdd = new Map<number, number>()
  /** By element: the first link that contains it; 1 is the smallest set that was read. */
  private readonly link = new Map<number, number>()
  private readonly linkOfRead = new Map<number, number>()
  private links = 0
  /** By row: the largest place of the operations that returned before its call. */
  private readonly passedAtCall: Int32Array

  constructor({ table, returned }: KeyHistory, rows: Int32Array, until: number) {
    this.table = table
    this.returned = returned
    this.rows = rows
    this.until = until
    this.lists = (table.encoding as SetEncoding).lists.data
    this.passedAtCall = new Int32Array(table.count)
  }

  check(): MonitorVerdict {
    this.findFirstAdds()
    return this.linkReads() ?? this.findLate() ?? this.findLateLostAdd() ?? { valid: true, order: () => this.order() }
  }

  private findFirstAdds(): void {
    const { f, input, calls } = this.table
    for (const row of this.rows) {
      if (calls[row]! >= this.until) break
      if (f[row] === ADD && !this.firstAdd.has(input[row]!)) this.firstAdd.set(input[row]!, row)
    }
  }

  /** Builds the chain of the sets that were read. Returns the first read that does not fit into it. */
  private linkReads(): MonitorVerdict | undefined {
    const { f, output, returns } = this.table
    const reads: number[] = []
    for (const row of this.returned) {
      if (returns[row]! >= this.until) break
      if (f[row] !== READ) continue
      if (output[row]! < 0) return wrong(row, 'The result is not a set.')
      reads.push(row)
    }
    reads.sort((a, b) => this.sizeOf(a) - this.sizeOf(b) || a - b)
    let last = -1
    for (const row of reads) {
      const contradiction = this.linkRead(row, last)
      if (contradiction !== undefined) return contradiction
      last = row
    }
    return undefined
  }

  /** `last`: the read before in the order of sizes, or -1. */
  private linkRead(row: number, last: number): MonitorVerdict | undefined {
    const { link, lists, firstAdd } = this
    const { output, calls, returns } = this.table
    const at = output[row]!
    const size = this.sizeOf(row)
    const grows = last === -1 || size > this.sizeOf(last)
    if (grows) this.links++
    /** The number of elements that are also in the set read before. */
    let old = 0
    for (let i = 1; i <= size; i++) {
      const element = lists[at + i]!
      const shown = link.get(element)
      if (shown === undefined) link.set(element, this.links)
      else if (shown < this.links || !grows) old++
      else return wrong(row, 'It shows an element twice.')
      const by = firstAdd.get(element)
      if (by === undefined || calls[by]! > returns[row]!)
        return wrong(row, 'It shows an element that no client had begun to add.', by === undefined ? [] : [by])
    }
    const mustBe = last === -1 ? 0 : this.sizeOf(last)
    if (old !== mustBe || (!grows && hasRepeats(lists, at, size)))
      return wrong(row, 'Two reads returned sets of which neither contains the other.', last === -1 ? [] : [last])
    this.linkOfRead.set(row, this.links)
    return undefined
  }

  /** The first return of an operation that was called after an operation with a larger place had returned. */
  private findLate(): MonitorVerdict | undefined {
    const { rows, passedAtCall, firstAdd } = this
    const { f, input, calls, returns } = this.table
    let passed = 0
    let passedBy = -1
    let nextCall = 0
    for (const row of this.returned) {
      const now = returns[row]!
      if (now >= this.until) break
      for (; nextCall < rows.length && calls[rows[nextCall]!]! < now; nextCall++) passedAtCall[rows[nextCall]!] = passed
      const place = this.placeOf(row)
      const isBounded = f[row] === READ || firstAdd.get(input[row]!) === row
      if (isBounded && passedAtCall[row]! > place) return wrong(row, TOO_LATE, passedBy === -1 ? [] : [passedBy])
      if (place > passed) {
        passed = place
        passedBy = row
      }
    }
    return undefined
  }

  /** Like `findLate`, for first additions that did not return, if their element was read. */
  private findLateLostAdd(): MonitorVerdict | undefined {
    const { calls, returns } = this.table
    for (const [element, row] of this.firstAdd) {
      if (returns[row]! < this.until || !this.link.has(element)) continue
      if (this.passedBefore(calls[row]!) > this.placeOf(row)) return wrong(row, TOO_LATE)
    }
    return undefined
  }

  /** The largest place of the operations that returned before this moment. */
  private passedBefore(moment: number): number {
    const { returns } = this.table
    let passed = 0
    for (const row of this.returned) {
      if (returns[row]! >= moment || returns[row]! >= this.until) break
      passed = Math.max(passed, this.placeOf(row))
    }
    return passed
  }

  private sizeOf(read: number): number {
    return this.lists[this.table.output[read]!]!
  }

  private placeOf(row: number): number {
    const { f, input } = this.table
    return f[row] === READ ? 2 * this.linkOfRead.get(row)! + 1 : 2 * (this.link.get(input[row]!) ?? this.links + 1)
  }

  private order(): Int32Array {
    const { until, firstAdd, link, passedAtCall } = this
    const { f, input, calls, returns } = this.table
    const included = this.rows.filter(
      row =>
        (returns[row]! < until && returns[row] !== NEVER) ||
        (calls[row]! < until && f[row] === ADD && firstAdd.get(input[row]!) === row && link.has(input[row]!)),
    )
    // A repeated addition changes nothing, so it is placed after the operations that returned before its call.
    const place = (row: number): number =>
      f[row] === ADD && firstAdd.get(input[row]!) !== row
        ? Math.max(this.placeOf(row), passedAtCall[row]!)
        : this.placeOf(row)
    return included.sort((a, b) => place(a) - place(b) || a - b)
  }
}

const TOO_LATE = 'Its effect must come earlier than an operation that had already returned.'

/** `first` is false: the reads are checked by size, so an earlier row may be impossible, too. */
function wrong(row: number, why: string, against: readonly number[] = []): MonitorVerdict {
  return { valid: false, impossible: row, first: false, why, against }
}

function hasRepeats(lists: Int32Array, at: number, size: number): boolean {
  return new Set(lists.subarray(at + 1, at + 1 + size)).size !== size
}
