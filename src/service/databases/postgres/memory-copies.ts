/** Copies of parts of a program's memory. */

import type { Memory } from './web-assembly.ts'

/** Address and length. */
export type Range = readonly [at: number, length: number]

export interface Copy {
  take(memory: Memory, ranges: readonly Range[]): this
  restore(memory: Memory): void
}

const PAGE_SIZE = 32_768

/** The different contents that pages have had, by their address. */
export type Pages = Map<number, Buffer[]>

/** A copy that is kept for long. It shares equal pages with others: most of a process is the same in all. */
export class LastingCopy implements Copy {
  private readonly known: Pages
  private readonly pages: (readonly [at: number, bytes: Buffer])[] = []

  constructor(known: Pages) {
    this.known = known
  }

  take(memory: Memory, ranges: readonly Range[]): this {
    for (const [start, length] of ranges)
      for (let at = start; at < start + length; at += PAGE_SIZE) {
        const present = Buffer.from(memory.buffer, at, Math.min(PAGE_SIZE, start + length - at))
        const others = this.known.get(at) ?? []
        let page = others.find(other => other.equals(present))
        if (page === undefined) this.known.set(at, [...others, (page = Buffer.from(present))])
        this.pages.push([at, page])
      }
    return this
  }

  restore(memory: Memory): void {
    const bytes = new Uint8Array(memory.buffer)
    for (const [at, page] of this.pages) bytes.set(page, at)
  }
}

/** A copy of some ranges, one after the other. Its buffer is used again, because new memory is slow at first. */
export class MemoryCopy implements Copy {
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
  if (from === to) return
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
