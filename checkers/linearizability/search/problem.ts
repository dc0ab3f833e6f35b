/**
 * The input of a search: some operations of one key, as arrays of integers.
 *
 * The *required* operations must all be placed. They are numbered in the order of their returns, and *position* p is
 * the moment just before operation p returns. An operation is *open* at the positions from its call to its return.
 *
 * The *optional* operations, such as those of unknown outcome, may be placed at any position after their call, or
 * never. They have the numbers after the required ones. Those of one class form a *kind*, and can replace each other,
 * so the earliest is always used first.
 */
import { countBelow } from '../count-below.ts'
import type { KeyHistory } from '../partition.ts'
import type { Transitions } from './transitions.ts'
import { MAX_BYTES } from './work.ts'

export interface ProblemRows {
  /** Rows in the order of their returns, and the places of these returns in the history. */
  readonly required: ArrayLike<number>
  readonly returns: Int32Array
  /** Rows of writes, in the order of their calls. */
  readonly optional: readonly number[]
}

/**
 * The operations of a key as they were known before the event `until`: a write that returns later is optional.
 * @param omitted rows of reads to leave out
 */
export function operationsBefore(
  { table, first, end, returned }: KeyHistory,
  transitions: Transitions,
  until: number,
  omitted?: ReadonlySet<number>,
): ProblemRows {
  const { calls, returns } = table
  let count = returned.length
  while (count > 0 && returns[returned[count - 1]!]! >= until) count--
  let required = returned.subarray(0, count)
  if (omitted !== undefined) required = required.filter(row => !omitted.has(row))
  const optional: number[] = []
  for (let row = first; row < end && calls[row]! < until; row++)
    if (returns[row]! >= until && transitions.isWrite[transitions.classOf(row)]) optional.push(row)
  const places = new Int32Array(required.length)
  for (let x = 0; x < places.length; x++) places[x] = returns[required[x]!]!
  return { required, returns: places, optional }
}

/** Undefined if so many operations are open at once that their lists would not fit into the memory of a search. */
export function problemOf(transitions: Transitions, operations: ProblemRows): Problem | undefined {
  const { required, returns } = operations
  const { calls } = transitions.table
  const firstPositions = new Int32Array(required.length + operations.optional.length)
  let listed = 0
  for (let x = 0; x < required.length; x++) {
    firstPositions[x] = countBelow(returns, calls[required[x]!]!)
    listed += x + 1 - firstPositions[x]!
  }
  return 4 * listed > MAX_BYTES / 2 ? undefined : new Problem(transitions, operations, firstPositions, listed)
}

class Problem {
  readonly transitions: Transitions
  /** The number of required operations, which is also the position at which all are explained. */
  readonly count: number
  readonly returns: Int32Array
  /** By operation: its row of the table, its class, 1 for a write, and the first position after its call. */
  readonly rows: Int32Array
  readonly classes: Int32Array
  readonly isWrite: Uint8Array
  readonly from: Int32Array
  /** The required operations that are open at p are in `open`, from `lists[p]` to before `lists[p + 1]`, ascending. */
  readonly open: Int32Array
  readonly lists: Int32Array
  /** The first operation of each kind, and then the end of the last kind. */
  readonly kinds: number[] = []
  /** No optional operation can be placed before this position. */
  readonly optionalFrom: number
  /**
   * By operation: its bit in a set of placed operations. Operations that are never open together share a bit, so the
   * size of a set depends on the number of clients, and not on the length of the history.
   */
  readonly bits: Int32Array
  /** A set has words for writes up to `writesEnd`, for reads up to `readsEnd`, and then for optional operations. */
  readonly writesEnd: number
  readonly readsEnd: number
  readonly words: number
  readonly bytes: number

  constructor(
    transitions: Transitions,
    { required, returns, optional }: ProblemRows,
    from: Int32Array,
    listed: number,
  ) {
    this.transitions = transitions
    this.count = required.length
    this.returns = returns
    this.from = from
    this.rows = new Int32Array(from.length)
    this.rows.set(required)
    this.classes = new Int32Array(from.length)
    this.isWrite = new Uint8Array(from.length)
    this.bits = new Int32Array(from.length)
    this.open = new Int32Array(listed)
    this.lists = new Int32Array(this.count + 2)
    this.addKinds(optional)
    this.optionalFrom = from[this.count] ?? this.count
    this.classify()
    const used = this.listOpen()
    this.writesEnd = (used[1]! + 31) >> 5
    this.readsEnd = this.writesEnd + ((used[0]! + 31) >> 5)
    for (let x = 0; x < this.count; x++) if (this.isWrite[x] === 0) this.bits[x]! += 32 * this.writesEnd
    for (let x = this.count; x < from.length; x++) this.bits[x] = 32 * this.readsEnd + x - this.count
    this.words = this.readsEnd + ((optional.length + 31) >> 5)
    this.bytes = 4 * listed + 32 * from.length
    transitions.work.bytes += this.bytes
    transitions.work.spent += 2 * from.length + (listed >> 2)
  }

  /** The first position that is not before this event of the history. */
  positionAt(event: number): number {
    return countBelow(this.returns, event)
  }

  /** Whether x is in the set that begins at `set` in `data`. */
  has(data: Int32Array, set: number, x: number): boolean {
    const bit = this.bits[x]!
    return (data[set + (bit >> 5)]! & (1 << bit)) !== 0
  }

  include(data: Int32Array, set: number, x: number): void {
    const bit = this.bits[x]!
    data[set + (bit >> 5)]! |= 1 << bit
  }

  exclude(data: Int32Array, set: number, x: number): void {
    const bit = this.bits[x]!
    data[set + (bit >> 5)]! &= ~(1 << bit)
  }

  /** The earliest operation of a kind that is not in the set and has been called by position p, or -1. */
  unusedOf(kind: number, p: number, data: Int32Array, set: number): number {
    const { kinds, from } = this
    for (let x = kinds[kind]!; x < kinds[kind + 1]! && from[x]! <= p; x++) if (!this.has(data, set, x)) return x
    return -1
  }

  private addKinds(optional: readonly number[]): void {
    const { transitions } = this
    const byClass = new Map<number, number[]>()
    for (const row of optional) {
      const cls = transitions.classOf(row)
      if (byClass.get(cls)?.push(row) === undefined) byClass.set(cls, [row])
    }
    let x = this.count
    for (const rows of byClass.values()) {
      this.kinds.push(x)
      for (const row of rows) {
        this.rows[x] = row
        this.from[x++] = this.positionAt(transitions.table.calls[row]!)
      }
    }
    this.kinds.push(x)
  }

  private classify(): void {
    const { rows, classes, isWrite, transitions } = this
    for (let x = 0; x < rows.length; x++) {
      // Not `classOf`: in a short history, compiling that function would take longer than all of its calls.
      classes[x] = transitions.classes[rows[x]! - transitions.firstRow]!
      isWrite[x] = transitions.isWrite[classes[x]!] ? 1 : 0
    }
  }

  /**
   * Fills `open`, `lists` and `bits`, from the last position backwards. The list at p has operation p, and those of the
   * next list that have been called by then. The others free their bits, so no more are used than are open at once.
   * @returns by `isWrite`: the number of bits. Reads and writes each count theirs from 0.
   */
  private listOpen(): readonly number[] {
    const { count, from, isWrite, lists, open, bits } = this
    const free: number[][] = [[], []]
    const used = [0, 0]
    let at = (lists[count] = lists[count + 1] = open.length)
    for (let p = count - 1; p >= 0; p--) {
      for (let i = lists[p + 2]! - 1, first = at; i >= first; i--) {
        const x = open[i]!
        if (from[x]! <= p) open[--at] = x
        else free[isWrite[x]!]!.push(bits[x]!)
      }
      open[--at] = p
      lists[p] = at
      bits[p] = free[isWrite[p]!]!.pop() ?? used[isWrite[p]!]!++
    }
    return used
  }
}

export type { Problem }
