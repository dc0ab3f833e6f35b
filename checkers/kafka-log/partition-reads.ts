/**
 * The records that readers found at the offsets of one partition, as columns with one slot for each offset, in the
 * order in which offsets were first read. Memory grows with the number of records, not with the largest offset.
 */
import type { Json } from '../../src/history/operation.ts'
import { identityOf } from '../identity.ts'
import { grown } from '../columns.ts'
import { IntList } from '../isolation/int-list.ts'
import { NumberColumn } from '../number-column.ts'
import type { SendTable } from './send-table.ts'

const FIRST_CAPACITY = 64
const NONE = -1
/**
 * Flags of a slot: the drain, which reads everything at the end of a trial, found it first; a reader other than
 * read_uncommitted found it.
 */
const DRAIN = 1
const COMMITTED = 2

export interface FoundValue {
  readonly value: Json
  /** The position of the poll in the history. */
  readonly at: number
  /** True: the poll belongs to the drain. */
  readonly drain: boolean
}

export class PartitionReads {
  readonly key: string
  /** The number of the partition's name in the `NameTable`. */
  readonly number: number
  /** The highest offset that a reader got, and the poll that first returned it. */
  highest = NONE
  highestAt = NONE
  /** The last poll of the drain that returned records of this partition. */
  drainHighestAt = NONE
  /** Acknowledged sends, in order of completion. */
  readonly acknowledged = new IntList(FIRST_CAPACITY)
  count = 0
  private readonly sends: SendTable
  private readonly offsets = new NumberColumn(FIRST_CAPACITY)
  private firstAt = new Int32Array(FIRST_CAPACITY)
  private flags = new Uint8Array(FIRST_CAPACITY)
  /** By slot: the send of the value that was found first; -1: no known send. */
  private writers = new Int32Array(FIRST_CAPACITY)
  /** By slot: the value that was found first, if it had no known send then. */
  private readonly strangers = new Map<number, Json>()
  /** By slot: further values that were found at the same offset. */
  private readonly otherValues = new Map<number, FoundValue[]>()
  /**
   * By offset: its slot plus one; 0: none. `sparse` has the slots of offsets that lie far above the number of records.
   */
  private dense = new Int32Array(FIRST_CAPACITY)
  private readonly sparse = new Map<number, number>()
  private sorted: Float64Array | undefined = undefined

  constructor(key: string, number: number, sends: SendTable) {
    this.key = key
    this.number = number
    this.sends = sends
  }

  /** The slot of an offset, or -1. */
  find(offset: number): number {
    const { dense } = this
    if (offset >= 0 && offset < dense.length) {
      const slot = dense[offset]
      if (slot !== undefined && slot !== 0) return slot - 1
    }
    return this.sparse.size === 0 ? NONE : (this.sparse.get(offset) ?? NONE)
  }

  /** Adds a read of this value at the offset. Returns the send of the value; -1: no known send. */
  read(offset: number, value: Json, at: number, drain: boolean, isUncommitted: boolean): number {
    const slot = this.find(offset)
    if (slot === NONE) {
      const send = this.sends.find(value, this.number)
      this.add(offset, value, send, at, (drain ? DRAIN : 0) | (isUncommitted ? 0 : COMMITTED))
      return send
    }
    if (!isUncommitted) this.flags[slot]! |= COMMITTED
    const writer = this.writers[slot]!
    // Fast path: most records are read repeatedly at the same offset.
    if (writer !== NONE && this.sends.is(writer, value)) return writer
    const send = this.sends.find(value, this.number)
    if (writer === NONE && identityOf(this.strangers.get(slot)!) === identityOf(value)) {
      // The value had no known send when it was read first, but it may have been sent since.
      if (send !== NONE) this.writers[slot] = send
      return send
    }
    const others = this.otherValues.get(slot)
    if (others === undefined) this.otherValues.set(slot, [{ value, at, drain }])
    else if (!others.some(one => identityOf(one.value) === identityOf(value))) others.push({ value, at, drain })
    return send
  }

  offset(slot: number): number {
    return this.offsets.at(slot)
  }

  /** The position of the poll that first returned the slot's offset. It never falls from one slot to the next. */
  readAt(slot: number): number {
    return this.firstAt[slot]!
  }

  first(slot: number): FoundValue {
    return { value: this.value(slot), at: this.firstAt[slot]!, drain: (this.flags[slot]! & DRAIN) !== 0 }
  }

  value(slot: number): Json {
    const writer = this.writers[slot]!
    return writer === NONE ? this.strangers.get(slot)! : this.sends.values.at(writer)
  }

  others(slot: number): readonly FoundValue[] {
    return this.otherValues.get(slot) ?? []
  }

  /** Slots at which several values were found. */
  contested(): number[] {
    return [...this.otherValues.keys()].sort((a, b) => a - b)
  }

  /** True if any reader found the value of this send there. */
  holds(slot: number, send: number): boolean {
    if (this.writers[slot] === send) return true
    const identity = identityOf(this.sends.values.at(send))
    return (
      identityOf(this.value(slot)) === identity || this.others(slot).some(({ value }) => identityOf(value) === identity)
    )
  }

  /**
   * The lowest offset strictly between `low` and `high` with a record that every reader should get. Call only after the
   * last `read`, because the first call sorts the offsets for all later calls.
   */
  firstReadBetween(low: number, high: number): number | undefined {
    if (high - low < 2) return undefined
    if (high === low + 2) {
      const slot = this.find(low + 1)
      return slot !== NONE && (this.flags[slot]! & COMMITTED) !== 0 ? low + 1 : undefined
    }
    const sorted = (this.sorted ??= this.committedOffsets())
    let a = 0
    let b = sorted.length
    while (a < b) {
      const middle = (a + b) >>> 1
      if (sorted[middle]! <= low) a = middle + 1
      else b = middle
    }
    const found = sorted[a]
    return found !== undefined && found < high ? found : undefined
  }

  private committedOffsets(): Float64Array {
    const { count, offsets, flags } = this
    const kept = new Float64Array(count)
    let length = 0
    let rising = true
    for (let slot = 0; slot < count; slot++) {
      if ((flags[slot]! & COMMITTED) === 0) continue
      if (length > 0 && kept[length - 1]! > offsets.at(slot)) rising = false
      kept[length++] = offsets.at(slot)
    }
    const all = kept.subarray(0, length)
    return rising ? all : all.sort()
  }

  private add(offset: number, value: Json, send: number, at: number, flags: number): void {
    const slot = this.count++
    if (slot === this.writers.length) this.grow()
    this.offsets.push(offset)
    this.firstAt[slot] = at
    this.flags[slot] = flags
    this.writers[slot] = send
    if (send === NONE) this.strangers.set(slot, value)
    if (offset >= 0 && offset < 4 * slot + FIRST_CAPACITY && Number.isInteger(offset)) {
      while (offset >= this.dense.length) this.dense = grown(this.dense)
      this.dense[offset] = slot + 1
    } else this.sparse.set(offset, slot)
  }

  private grow(): void {
    this.firstAt = grown(this.firstAt)
    this.flags = grown(this.flags)
    this.writers = grown(this.writers)
  }
}
