/**
 * Finds the entries of PostgreSQL's lock tables that have never been used, so that they need not be copied between
 * processes. They take a third of the shared memory in use. PostgreSQL allocates them at its start, in arrays in which
 * each entry links to the one before it (`element_alloc` in dynahash.c). Each array is a stack of free entries, so the
 * entries that were never used are always at its beginning.
 */
import type { Range } from './memory-copies.ts'
import type { Memory } from './web-assembly.ts'

/** An entry begins with its link. The hash value and the key follow, and they stay there when the entry is freed. */
const HEADER_WORDS = 4
const MAX_ENTRY_WORDS = 64
/** A shorter array is not worth a separate copy. */
const MIN_ENTRIES = 16

/** Positions and sizes are in words of 32 bits. */
interface EntryArray {
  readonly start: number
  readonly entrySize: number
  readonly entries: number
}

export class UnusedEntries {
  private readonly arrays: EntryArray[] = []

  /** @param tables the ranges of the hash tables */
  constructor(memory: Memory, tables: readonly Range[]) {
    const words = new Uint32Array(memory.buffer)
    for (const [address, length] of tables)
      for (let start = address / 4; start < (address + length) / 4; start++) {
        const entrySize = start - words[start]! / 4
        if (!Number.isInteger(entrySize) || entrySize < HEADER_WORDS || entrySize > MAX_ENTRY_WORDS) continue
        const isUnused = (at: number): boolean =>
          words[at] === 4 * (at - entrySize) && words.subarray(at + 1, at + entrySize).every(word => word === 0)
        let entries = 0
        while (isUnused(start + entries * entrySize)) entries++
        if (entries >= MIN_ENTRIES) this.arrays.push({ start, entrySize, entries })
        start += entries * entrySize
      }
  }

  rangesIn(memory: Memory): readonly Range[] {
    const words = new Uint32Array(memory.buffer)
    return this.arrays.map(array => [4 * array.start, 4 * (endOfUnused(array, words) - array.start)])
  }

  /** Makes all entries unused again. A copy leaves out unused entries, so its destination needs this first. */
  reset(memory: Memory): void {
    const words = new Uint32Array(memory.buffer)
    for (const array of this.arrays) {
      const { start, entrySize, entries } = array
      const from = endOfUnused(array, words)
      const end = start + entries * entrySize
      words.fill(0, from, end)
      for (let at = from; at < end; at += entrySize) words[at] = 4 * (at - entrySize)
    }
  }
}

function endOfUnused({ start, entrySize, entries }: EntryArray, words: Uint32Array): number {
  let last = start + (entries - 1) * entrySize
  while (last >= start && (words[last + 1]! | words[last + 2]! | words[last + 3]!) !== 0) last -= entrySize
  return last + entrySize
}
