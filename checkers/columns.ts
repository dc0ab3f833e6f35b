/**
 * Growing columns of numbers, for checks of a whole history in a new process. There the first write to each memory page
 * costs more than the computation. So columns use few bytes for each number, and grow in few large steps, which leaves
 * little garbage. Reserved memory costs nothing until it is written.
 */
import type { Json } from '../src/history/operation.ts'

export type NumberArray = Uint8Array | Uint16Array | Int32Array | Float64Array

/** All columns grow by the same factor, so columns that start with equal length keep equal length. */
const GROWTH = 16

export function grown<C extends NumberArray>(column: C, factor = GROWTH): C {
  const larger = new (column.constructor as new (length: number) => C)(factor * column.length)
  larger.set(column)
  return larger
}

/** Signed 32-bit integers, each in one, two or four bytes. The column widens when a number does not fit. */
export class NarrowColumn {
  data: Uint8Array | Uint16Array | Int32Array = new Uint8Array(32)
  /** The largest number that fits. Compared as unsigned, so that a negative number needs four bytes. */
  private most = 0xff

  set(place: number, value: number): void {
    if (value >>> 0 > this.most) this.widen(value)
    if (place >= this.data.length) this.data = grown(this.data)
    this.data[place] = value
  }

  private widen(value: number): void {
    const isShort = value >>> 0 <= 0xffff
    this.most = isShort ? 0xffff : 0xffffffff
    this.data = isShort ? Uint16Array.from(this.data) : Int32Array.from(this.data)
  }
}

/** Values in order of insertion: a column of integers as long as all of them are 32-bit integers. */
export class ValueColumn {
  private integers = new Int32Array(32)
  private all: Json[] | undefined = undefined
  length = 0

  /** Returns the place of the value. */
  push(value: Json): number {
    const place = this.length++
    if (this.all === undefined && typeof value === 'number' && (value | 0) === value) {
      if (place === this.integers.length) this.integers = grown(this.integers)
      this.integers[place] = value
      return place
    }
    this.all ??= Array.from(this.integers.subarray(0, place))
    this.all.push(value)
    return place
  }

  at(place: number): Json {
    return this.all === undefined ? this.integers[place]! : this.all[place]!
  }
}

/**
 * The `index` of each event. It is nearly always the event's place plus a constant, so only the places at which that
 * constant changes are stored.
 */
export class EventIndices {
  /** By run of events with the same constant: the first event, and the constant. */
  private readonly from: number[] = []
  private readonly shift: number[] = []
  /** The constant of the last run; NaN before the first event, which therefore always begins a run. */
  private last = Number.NaN
  /** The run of the last lookup, where the next lookup usually ends too. */
  private found = 0

  /** Events must be added in order. */
  add(event: number, index: number): void {
    if (index - event === this.last) return
    this.last = index - event
    this.from.push(event)
    this.shift.push(this.last)
  }

  at(event: number): number {
    const { from, shift } = this
    let run = this.found
    if (from[run]! > event || (run + 1 < from.length && from[run + 1]! <= event)) {
      let high = from.length - 1
      for (run = 0; run < high;) {
        const middle = (run + high + 1) >> 1
        if (from[middle]! <= event) run = middle
        else high = middle - 1
      }
      this.found = run
    }
    return event + shift[run]!
  }
}
