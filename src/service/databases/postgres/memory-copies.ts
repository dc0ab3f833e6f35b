/** Copies of parts of a program's memory. */

import type { Memory } from './web-assembly.ts'

/** Address and length. */
export type Range = readonly [at: number, length: number]

/** A copy of some ranges, one after the other. Its buffer is used again, because new memory is slow at first. */
export class MemoryCopy {
  private bytes = new Uint8Array()
  private ranges: readonly Range[] = []

  take(memory: Memory, ranges: readonly Range[]): this {
    this.ranges = ranges
    const size = ranges.reduce((sum, [, length]) => sum + length, 0)
    if (this.bytes.length < size) this.bytes = new Uint8Array(size)
    let to = 0
    for (const [at, length] of ranges) {
      this.bytes.set(new Uint8Array(memory.buffer, at, length), to)
      to += length
    }
    return this
  }

  restore(memory: Memory): void {
    let from = 0
    for (const [at, length] of this.ranges) {
      new Uint8Array(memory.buffer, at, length).set(this.bytes.subarray(from, from + length))
      from += length
    }
  }
}

export function carry(from: Memory, to: Memory, ranges: readonly Range[]): void {
  for (const [at, length] of ranges) new Uint8Array(to.buffer, at, length).set(new Uint8Array(from.buffer, at, length))
}

/** All memory below `end` that lies in none of the ranges, which must be in order. */
export function others(ranges: readonly Range[], end: number): Range[] {
  const result: Range[] = []
  let at = 0
  for (const [start, length] of ranges) {
    result.push([at, start - at])
    at = start + length
  }
  result.push([at, end - at])
  return result
}
