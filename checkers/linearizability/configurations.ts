/**
 * The configurations that a search has visited. A configuration consists of the completed operations that are placed,
 * the state, and the operations of unknown outcome that are used.
 *
 * The placed operations are stored as a position in the order of returns, before which every operation is placed, and a
 * bitset of the placed operations that return later. So the size of an entry depends on the number of concurrent
 * operations. Operations of unknown outcome are counted by kind, because equal operations can replace each other. Of
 * two configurations that differ only in these counts, the first dominates the second if it used no more operations of
 * any kind: if the first fails, so does the second.
 *
 * When the memory limit is reached, no more configurations are stored. The search may then repeat work, but its result
 * stays correct.
 */

/** The memory limit: 256 MiB. */
const MAX_INTEGERS = 64 << 20

/** Larger tables are released before the next search, smaller tables are cleared. */
const KEPT_SLOTS = 1 << 12

/** A long list of vectors makes each step slow, so its comparisons must count towards the limit of steps. */
const VECTORS_PER_STEP = 64

export class Configurations {
  private words = 0
  private kinds = 0
  private stride = 0
  /** A hash table: the number of an entry plus one, or 0 for a free slot. */
  private slots = new Int32Array(64)
  /** `stride` integers for each entry: position, state, bitset, and the place of its first vector plus one. */
  private entries = new Int32Array(256)
  private used = 0
  /**
   * Vectors of used counts, in one linked list for each entry. A vector begins with the place of the next vector plus
   * one (0: there is none), followed by the counts.
   */
  private vectors = new Int32Array(64)
  private vectorsUsed = 0
  private extraSteps = 0
  size = 0

  constructor(words = 1, kinds = 0) {
    this.begin(words, kinds)
  }

  /**
   * Clears everything. From now on entries have `words` words of bitset and `kinds` kinds of operations of unknown
   * outcome.
   */
  begin(words: number, kinds: number): void {
    this.words = words
    this.kinds = kinds
    // position, state, words, first vector
    this.stride = 2 + words + (kinds > 0 ? 1 : 0)
    this.used = this.vectorsUsed = this.size = 0
    if (this.slots.length <= KEPT_SLOTS) this.slots.fill(0)
    else {
      this.slots = new Int32Array(64)
      this.entries = new Int32Array(256)
      this.vectors = new Int32Array(64)
    }
  }

  /** False if this configuration, or a dominating configuration, is already stored. */
  add(position: number, state: number, bits: Int32Array, counts: Int32Array): boolean {
    const { words, stride } = this
    const slot = this.slotOf(position, state, bits)
    const existing = this.slots[slot]!
    if (existing !== 0) {
      const head = (existing - 1) * stride + 2 + words
      return this.kinds > 0 && !this.dominated(head, counts) && this.addVector(head, counts)
    }
    if (this.full()) return true
    const at = this.used * stride
    if (at + stride > this.entries.length) this.entries = grown(this.entries, at + stride)
    this.entries[at] = position
    this.entries[at + 1] = state
    for (let w = 0; w < words; w++) this.entries[at + 2 + w] = bits[w]!
    this.slots[slot] = ++this.used
    if (this.kinds > 0) {
      this.entries[at + 2 + words] = 0
      this.addVector(at + 2 + words, counts)
    } else this.size++
    if (this.used * 2 > this.slots.length) this.rehash()
    return true
  }

  /** True if this configuration, or a dominating configuration, is stored. */
  has(position: number, state: number, bits: Int32Array, counts: Int32Array): boolean {
    const existing = this.slots[this.slotOf(position, state, bits)]!
    return existing !== 0 && (this.kinds === 0 || this.dominated((existing - 1) * this.stride + 2 + this.words, counts))
  }

  /** The work on long lists since the last call, in steps. */
  takeExtraSteps(): number {
    const steps = this.extraSteps
    this.extraSteps = 0
    return steps
  }

  /** The slot of the configuration's entry, or the free slot for a new entry. */
  private slotOf(position: number, state: number, bits: Int32Array): number {
    const { words, stride, entries } = this
    let hash = Math.imul(position, 0x9e3779b1) ^ Math.imul(state + 1, 0x85ebca6b)
    for (let w = 0; w < words; w++) hash = Math.imul(hash ^ bits[w]!, 0xc2b2ae35) ^ (hash >>> 15)
    hash = Math.imul(hash ^ (hash >>> 16), 0x7feb352d)
    hash ^= hash >>> 15
    const mask = this.slots.length - 1
    let slot = hash & mask
    for (let entry = this.slots[slot]!; entry !== 0; entry = this.slots[(slot = (slot + 1) & mask)]!) {
      const at = (entry - 1) * stride
      if (entries[at] !== position || entries[at + 1] !== state) continue
      let w = 0
      while (w < words && entries[at + 2 + w] === bits[w]) w++
      if (w === words) break
    }
    return slot
  }

  private dominated(head: number, counts: Int32Array): boolean {
    const { kinds, vectors } = this
    for (let at = this.entries[head]!, compared = 1; at !== 0; at = vectors[at - 1]!, compared++) {
      if (compared % VECTORS_PER_STEP === 0) this.extraSteps++
      let k = 0
      while (k < kinds && vectors[at + k]! <= counts[k]!) k++
      if (k === kinds) return true
    }
    return false
  }

  private addVector(head: number, counts: Int32Array): boolean {
    const { kinds } = this
    if (this.full()) return true
    const place = this.vectorsUsed
    this.vectorsUsed += kinds + 1
    if (this.vectorsUsed > this.vectors.length) this.vectors = grown(this.vectors, this.vectorsUsed)
    this.vectors[place] = this.entries[head]!
    for (let k = 0; k < kinds; k++) this.vectors[place + 1 + k] = counts[k]!
    this.entries[head] = place + 1
    this.size++
    return true
  }

  private full(): boolean {
    return this.used * this.stride + this.vectorsUsed > MAX_INTEGERS
  }

  private rehash(): void {
    const slots = new Int32Array(this.slots.length * 4)
    this.slots = slots
    const { words, stride, entries } = this
    const bits = new Int32Array(words)
    for (let entry = 0; entry < this.used; entry++) {
      const at = entry * stride
      for (let w = 0; w < words; w++) bits[w] = entries[at + 2 + w]!
      slots[this.slotOf(entries[at]!, entries[at + 1]!, bits)] = entry + 1
    }
  }
}

function grown(array: Int32Array, need: number): Int32Array<ArrayBuffer> {
  const next = new Int32Array(Math.max(need, array.length * 2))
  next.set(array)
  return next
}
