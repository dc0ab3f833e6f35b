/** Saves and restores ranges of WebAssembly memory, for snapshots of PostgreSQL's processes and shared memory. */

import type { Memory } from './web-assembly.ts'

export type Range = readonly [at: number, length: number]

export interface Copy {
  take(memory: Memory, ranges: readonly Range[]): this
  restore(memory: Memory): void
}

const PAGE_SIZE = 32_768

/** The different contents that pages have had, by their address. */
export type Pages = Map<number, Buffer[]>

/** A long-lived copy. It shares equal pages with other copies, since processes differ in few pages. */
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

/** A short-lived copy in one buffer. The buffer is reused, because the first access to new memory is slow. */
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
  const source = from.buffer
  const target = new Uint8Array(to.buffer)
  for (const [at, length] of ranges) target.set(new Uint8Array(source, at, length), at)
}

/** Returns the gaps between the sorted `ranges`, from address `from` to `end`. */
export function others(ranges: readonly Range[], end: number, from = 0): Range[] {
  const result: Range[] = []
  let at = from
  for (const [start, length] of ranges) {
    if (start > at) result.push([at, start - at])
    at = start + length
  }
  result.push([at, end - at])
  return result
}
