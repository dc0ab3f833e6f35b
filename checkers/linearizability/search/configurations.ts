/**
 * The configurations that a search has reached. A configuration is the beginning of an order, reduced to what matters
 * for its continuation: the position, the state, and the set of open and optional operations that it has placed.
 *
 * A configuration *dominates* another if it has the same position, state and open writes, has placed at least the same
 * reads, and has used at most the same optional operations. Whatever continues the other one also continues it, after
 * the reads that it has already placed are struck out. So a dominated configuration need not be searched.
 */
import { grown } from '../../columns.ts'
import type { Problem } from './problem.ts'

// A configuration is named by the index of its first field in `data`. These are its fields.
export const POSITION = 0
export const STATE = 1
/** The configuration that it continues, and the write that it has added to that. */
export const PARENT = 2
export const WRITE = 3
/** What the search will try next from here; FINISHED once it is dominated. */
export const STAGE = 4
/** These three belong to `Frontier`. */
export const COST = 5
export const LEFT = 6
export const RIGHT = 7
/** The next configuration with the same position, state and open writes. */
const RIVAL = 8
export const PLACED = 9

/** No configuration. Its fields are zero, so it also serves as the parent of the first one. */
export const NONE = 0
export const FINISHED = -1
export const DOMINATED = -1

export class Configurations {
  /** Replaced when it grows. */
  data: Int32Array<ArrayBuffer>
  bytes = 0
  private readonly problem: Problem
  private readonly size: number
  private end: number
  /** A hash table with linear probing, of the first configuration in each list of rivals. */
  private slots = new Int32Array(64)
  private usedSlots = 0

  constructor(problem: Problem) {
    this.problem = problem
    this.end = this.size = PLACED + problem.words
    this.data = new Int32Array(this.size * Math.min(problem.count + 8, 256))
  }

  /** Begins a configuration with the placed operations of `parent`. The next draft overwrites it, unless it is kept. */
  draft(parent: number): number {
    const { end, size } = this
    if (end + size > this.data.length) this.data = grown(this.data, 2)
    const { data } = this
    for (let field = PLACED; field < size; field++) data[end + field] = data[parent + field]!
    data[end + PARENT] = parent
    return end
  }

  /** Keeps the draft, and finishes those that it dominates. Returns the number of its other rivals, or DOMINATED. */
  keep(draft: number): number {
    const { data, slots } = this
    const { work } = this.problem.transitions
    const slot = this.slotOf(draft)
    for (let other = slots[slot]!; other !== NONE; other = data[other + RIVAL]!) {
      work.spent++
      if (this.dominates(other, draft)) return DOMINATED
    }
    let rivals = 0
    let last = draft
    for (let other = slots[slot]!; other !== NONE; other = data[other + RIVAL]!) {
      if (this.dominates(draft, other)) data[other + STAGE] = FINISHED
      else {
        last = data[last + RIVAL] = other
        rivals++
      }
    }
    data[last + RIVAL] = NONE
    if (slots[slot] === NONE) this.usedSlots++
    slots[slot] = draft
    if (2 * this.usedSlots > slots.length) this.growSlots()
    this.end += this.size
    // While `data` grows, it exists twice.
    const bytes = 8 * this.size + 24
    this.bytes += bytes
    work.bytes += bytes
    work.configurations++
    return rivals
  }

  /** For two rivals. */
  private dominates(one: number, other: number): boolean {
    const { data } = this
    const { writesEnd, readsEnd, words } = this.problem
    let field = PLACED + writesEnd
    for (; field < PLACED + readsEnd; field++) if ((data[other + field]! & ~data[one + field]!) !== 0) return false
    for (; field < PLACED + words; field++) if ((data[one + field]! & ~data[other + field]!) !== 0) return false
    return true
  }

  /** The slot of its rivals, or else a free one. */
  private slotOf(one: number): number {
    const { data, slots } = this
    const end = PLACED + this.problem.writesEnd
    let hash = Math.imul(data[one + POSITION]!, 0x85ebca6b) ^ Math.imul(data[one + STATE]!, 0xc2b2ae35)
    for (let field = PLACED; field < end; field++) hash = mixed(hash, data[one + field]!)
    const mask = slots.length - 1
    for (let slot = hash & mask; ; slot = (slot + 1) & mask) {
      const other = slots[slot]!
      if (other === NONE) return slot
      if (data[other + POSITION] !== data[one + POSITION] || data[other + STATE] !== data[one + STATE]) continue
      let field = PLACED
      while (field < end && data[other + field] === data[one + field]) field++
      if (field === end) return slot
    }
  }

  private growSlots(): void {
    const old = this.slots
    this.slots = new Int32Array(4 * old.length)
    for (let slot = 0; slot < old.length; slot++)
      if (old[slot] !== NONE) this.slots[this.slotOf(old[slot]!)] = old[slot]!
  }
}

function mixed(hash: number, word: number): number {
  const product = Math.imul(hash ^ word, 0x9e3779b1)
  return product ^ (product >>> 15)
}
