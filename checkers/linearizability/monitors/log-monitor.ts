/**
 * Logs with dense offsets and distinct values: offsets give the order of the writes, so no search is needed.
 *
 * The sweep handles the events in the order of returns. `known` is the largest offset that a returned operation has
 * shown to exist, and `place` has its value at the call of each operation. An append at offset o, and a read that shows
 * the end o (an empty fetch at o, an `end` of o), must not be called after o was known. No other contradiction is
 * possible between operations with known offsets.
 *
 * Appends of unknown outcome: if the record of an append was read, its offset is known. If the record at an offset was
 * never read, it belongs to an append of unknown outcome that was called before this offset was known to exist. Offsets
 * become known in ascending order, so it is enough to count: at no time may there be more such offsets than appends
 * that have been called and whose records were never read. The remaining appends never happened.
 */
import { FETCH, APPEND, END, type LogEncoding } from '../log-encoding.ts'
import { NEVER, type OperationTable } from '../operation-table.ts'
import type { KeyHistory } from '../partition.ts'
import type { MonitorVerdict } from '../shipped-model.ts'
import { orderOfLog } from './log-order.ts'

// Each pass over the history is a separate function. A new process checks a history only once, so early compilation
// matters: the JavaScript engine compiles a small loop sooner, and keeps the compiled code if no new code follows in
// the same function.

/** Kept between partitions: a history of many keys must not allocate space for all values at each key. */
interface Scratch {
  /** By value: the row of its append. Entries of other partitions are outside the rows of this partition. */
  readonly writer: Int32Array
  /** By row: the largest offset known at its call. After the return of a read: how many records precede the read. */
  readonly place: Int32Array
  /** By offset, starting at the first row of the partition: the row of the append at this offset. */
  readonly at: Int32Array
  /** By row: the offset of its append if known, or -1. */
  offset: Int32Array | undefined
  /** Space for log-order.ts. */
  readonly ends: Int32Array
}

const kept = new WeakMap<OperationTable, Scratch>()

export function logMonitor(partition: KeyHistory, until: number): MonitorVerdict | undefined {
  const scratch = scratchOf(partition.table)
  const appends = new Appends()
  return appends.noteWriters(partition, until, scratch.writer)
    ? new Sweep(partition, until, scratch, appends).check()
    : undefined
}

class Appends {
  count = 0
  acknowledged = 0
  /** The first row that was called at or after `until`; the monitor ignores the rows from here on. */
  stop = 0

  /** Notes in `writer` which row appended each value. False if two appends have the same value. */
  noteWriters(
    { first, end, table: { f, input, output, calls, returns } }: KeyHistory,
    until: number,
    writer: Int32Array,
  ): boolean {
    this.stop = end
    for (let row = first; row < end; row++) {
      if (calls[row]! >= until) {
        this.stop = row
        return true
      }
      if (f[row] !== APPEND) continue
      const value = input[row]!
      if (writer[value]! >= first && writer[value]! < row) return false
      writer[value] = row
      this.count++
      if (returns[row]! < until && output[row]! >= 0) this.acknowledged++
    }
    return true
  }
}

class Sweep {
  private readonly partition: KeyHistory
  private readonly until: number
  private readonly scratch: Scratch
  private readonly stop: number
  private readonly f: Uint8Array
  private readonly output: Int32Array
  private readonly place: Int32Array
  private readonly lists: Int32Array
  /** By row: the offset of its append if known, or -1. */
  private readonly offset: Int32Array
  /** By offset: the row of its append; -1: no result shows which append has this offset. */
  private readonly at: Int32Array
  /**
   * By offset; 1: no completed operation shows that the record exists. Its append returns after `until`, and has this
   * offset if it takes effect.
   */
  private readonly unshown: Uint8Array
  /** The first row that is called after the current event. */
  private nextCall: number
  /** The largest offset that a returned operation has shown to exist, or -1. */
  private known = -1
  /** Appends called before the current event, and those among them with an unknown offset. */
  private called = 0
  private unseenCalled = 0
  /** Offsets up to `known` without a known append. */
  private holes = 0
  /**
   * True if offsets that became known only later influenced the decision. Then another return, earlier or later, may be
   * the first that cannot be explained.
   */
  private doubtful = false
  /** The row that made the largest offset known, for the explanation. */
  private knownBy = -1
  /** Why the return at which the sweep ended cannot be explained. */
  private why = ''

  constructor(partition: KeyHistory, until: number, scratch: Scratch, { count, acknowledged, stop }: Appends) {
    this.partition = partition
    this.until = until
    this.scratch = scratch
    this.stop = stop
    const { f, output, encoding } = partition.table
    this.f = f
    this.output = output
    this.nextCall = partition.first
    this.place = scratch.place
    this.lists = (encoding as LogEncoding).lists.data
    this.at = scratch.at.subarray(partition.first, partition.first + count).fill(-1)
    this.unshown = new Uint8Array(count)
    // If every append was acknowledged, the results give all offsets.
    this.offset = acknowledged === count ? output : this.readOffsets()
  }

  check(): MonitorVerdict {
    this.bindAll()
    const row = this.sweep()
    if (row === -1) return { valid: true, order: this.orderer(this.until) }
    const {
      doubtful,
      why,
      knownBy,
      partition: {
        table: { returns },
      },
    } = this
    return {
      valid: false,
      impossible: row,
      first: !doubtful,
      why,
      against: knownBy === -1 ? [] : [knownBy],
      ...(doubtful ? {} : { order: this.orderer(returns[row]!) }),
    }
  }

  /** The row with the first return that cannot be explained, or -1. */
  private sweep(): number {
    const {
      until,
      offset,
      place,
      f,
      partition: {
        end,
        returned,
        table: { calls, returns },
      },
    } = this
    for (let i = 0; i < returned.length; i++) {
      const row = returned[i]!
      const now = returns[row]!
      if (now >= until) return -1
      for (; this.nextCall < end && calls[this.nextCall]! < now; this.nextCall++) {
        place[this.nextCall] = this.known
        if (f[this.nextCall] !== APPEND) continue
        this.called++
        if (offset[this.nextCall] === -1) this.unseenCalled++
      }
      if (!this.take(row)) return row
    }
    return -1
  }

  /**
   * Finds the offset of each append: the offset that the first operation shows for it. If a later operation shows
   * another offset, the sweep reports the contradiction at the return of that operation.
   */
  private readOffsets(): Int32Array {
    const {
      stop,
      partition: { first, returned, table },
    } = this
    const { f, output, returns } = table
    const { writer } = this.scratch
    const offset = (this.scratch.offset ??= table.column())
    // An append that returns only after `until` has the offset that it returns then, if it takes effect before.
    for (let row = first; row < stop; row++)
      offset[row] = f[row] === APPEND && returns[row] !== NEVER && output[row]! >= 0 ? output[row]! : -1
    for (let i = 0; i < returned.length; i++) {
      const row = returned[i]!
      if (returns[row]! >= this.until) break
      if (f[row] === APPEND) this.bind(offset[row]!, row)
      else if (f[row] === FETCH && output[row]! >= 0) {
        const list = output[row]!
        const from = this.lists[list + 1]!
        for (let j = 2; j <= this.lists[list]!; j++) {
          const by = writer[this.lists[list + j]!]!
          if (by < first || by >= stop) continue
          const where = from + j - 2
          if (offset[by] === -1) {
            if (this.at[where] !== -1) continue
            offset[by] = where
          }
          if (offset[by] === where) this.bind(where, by)
        }
      }
    }
    return offset
  }

  private bind(offset: number, row: number): void {
    if (offset >= 0 && offset < this.at.length && this.at[offset] === -1) this.at[offset] = row
  }

  private bindAll(): void {
    const {
      stop,
      at,
      offset,
      partition: {
        first,
        table: { f, returns },
      },
    } = this
    for (let row = first; row < stop; row++) {
      if (f[row] !== APPEND) continue
      const where = offset[row]!
      if (where < 0 || where >= at.length) continue
      if (at[where] === -1) {
        at[where] = row
        if (returns[row]! >= this.until) this.unshown[where] = 1
      } else this.doubtful ||= at[where] !== row
    }
  }

  /** False when this return cannot be explained. */
  private take(row: number): boolean {
    const result = this.output[row]!
    if (result < 0) return this.wrong('This result is impossible for the operation.')
    const f = this.f[row]!
    if (f === FETCH) return this.takeFetch(row, result)
    const known = this.place[row]!
    if (f === END) {
      if (known >= result)
        return this.wrong(
          `It returned ${result} as the end of the log, but offset ${known} was known to exist before the call.`,
        )
      this.place[row] = result
      return this.advance(result - 1, row)
    }
    if (this.at[result] !== row)
      return this.wrong(`Offset ${result} holds another record, or it is larger than the number of appends.`)
    if (known >= result) return this.wrong(`Its offset ${result} was known to exist before the call.`)
    return this.advance(result, row)
  }

  private takeFetch(row: number, list: number): boolean {
    const {
      place,
      lists,
      at,
      nextCall,
      partition: { first },
      scratch: { writer },
    } = this
    const known = place[row]!
    const from = lists[list + 1]!
    const end = from + lists[list]! - 1
    place[row] = end === from ? known + 1 : Math.max(known + 1, end)
    if (end === from)
      return (
        known < from ||
        this.wrong(`It found no record at ${from}, but offset ${known} was known to exist before the call.`)
      )
    for (let offset = from; offset < end; offset++) {
      const by = writer[lists[list + 2 + offset - from]!]!
      if (by < first || by >= nextCall)
        return this.wrong(`It found a record at offset ${offset} that no client had begun to append.`)
      if (at[offset] !== by) return this.wrong(`It found a record at offset ${offset} that belongs to another offset.`)
    }
    return this.advance(end - 1, row)
  }

  /** Offset `end` exists now, and so do all offsets below it. */
  private advance(end: number, row: number): boolean {
    if (end >= this.called)
      return this.wrong(`It shows offset ${end}, but only ${this.called} appends have been called.`)
    if (end <= this.known) return true
    const { at, nextCall } = this
    for (let offset = this.known + 1; offset <= end; offset++) {
      const by = at[offset]!
      if (by === -1 || (this.unshown[offset] === 1 && by >= nextCall)) {
        at[offset] = -1
        this.holes++
        this.doubtful = true
        if (this.holes > this.unseenCalled)
          return this.wrong(
            `It shows offset ${end}, so there is a record at offset ${offset}; but every possible append is known ` +
              'to have another offset or was called later.',
          )
      } else if (by >= nextCall) {
        this.doubtful ||= this.unseenCalled > 0
        return this.wrong(
          `It shows offset ${end}, so there is a record at offset ${offset}; but the record there was appended ` +
            'later.',
        )
      }
    }
    this.known = end
    this.knownBy = row
    return true
  }

  private wrong(why: string): false {
    this.why = why
    return false
  }

  /** The order of what returned before `until`; computed only when the result is called. */
  private orderer(until: number): () => Int32Array {
    const { partition, scratch, f, place, stop, offset, at, known, holes } = this
    const { first, table } = partition
    /** The first appends without a known offset, one for each hole. */
    const fillers: number[] = []
    for (let row = first; fillers.length < holes; row++) if (f[row] === APPEND && offset[row] === -1) fillers.push(row)
    return () => {
      const ends = scratch.ends.subarray(0, known + 3).fill(0)
      return orderOfLog({ at, known, fillers }, { first, stop, until, place, table }, ends)
    }
  }
}

function scratchOf(table: OperationTable): Scratch {
  let scratch = kept.get(table)
  if (scratch === undefined) {
    const values = table.codes.size
    scratch = {
      writer: new Int32Array(values).fill(-1),
      place: table.column(),
      at: table.column(),
      offset: undefined,
      ends: new Int32Array(values + 2),
    }
    kept.set(table, scratch)
  }
  return scratch
}
