/**
 * The sparse offset index of a segment (Kafka's OffsetIndex): 8-byte entries (last offset of a batch relative to the
 * base offset, position where the batch begins), about one per `index.interval.bytes`. The file is only read when the
 * segment is opened; lookups use a copy in memory.
 *
 * Unlike Kafka, the file is not preallocated, so its size determines the number of entries.
 */
import type { Task } from '../../base/task.ts'
import type { Env } from '../../simulator/api/env.ts'
import type { File } from '../../simulator/api/disk.ts'
import { int32, putInt32 } from '../protocol/big-endian.ts'
import { IndexFailure } from './index-failure.ts'

const ENTRY_SIZE = 8

export class OffsetIndex {
  private readonly file: File
  /** Number of changes, and how many of them are durable. */
  private changes = 0
  private durableChanges = 0
  private readonly baseOffset: number
  private readonly maxEntries: number
  private readonly offsets: number[] = []
  private readonly positions: number[] = []

  constructor(env: Env, path: string, baseOffset: number, maxIndexSize: number) {
    this.file = env.disk.open(path)
    this.baseOffset = baseOffset
    this.maxEntries = Math.floor(maxIndexSize / ENTRY_SIZE)
    const bytes = this.file.view()
    for (let at = 0; at + ENTRY_SIZE <= bytes.length; at += ENTRY_SIZE) {
      this.offsets.push(baseOffset + (int32(bytes, at) >>> 0))
      this.positions.push(int32(bytes, at + 4) >>> 0)
    }
  }

  get entries(): number {
    return this.offsets.length
  }

  get lastPosition(): number {
    return this.positions.at(-1) ?? 0
  }

  get isFull(): boolean {
    return this.offsets.length >= this.maxEntries
  }

  /** True for a torn file, or entries out of order. The index must then be rebuilt from the segment. */
  get isCorrupt(): boolean {
    if (this.file.size % ENTRY_SIZE !== 0) return true
    return this.offsets.some((offset, i) => i > 0 && offset <= this.offsets[i - 1]!)
  }

  /** Returns a position at or before the batch that contains `offset`. */
  positionBefore(offset: number): number {
    return this.positions[countUpTo(this.offsets, offset) - 1] ?? 0
  }

  /** Returns the largest indexed position that is not above `position`. */
  floorPosition(position: number): number {
    return this.positions[countUpTo(this.positions, position) - 1] ?? 0
  }

  /** The offset of the first entry at or after `position`; undefined when there is none. */
  ceilingOffset(position: number): number | undefined {
    return this.offsets[countUpTo(this.positions, position - 1)]
  }

  /** @throws IndexFailure when the log repeats an offset (InvalidOffsetException) */
  append(lastOffset: number, position: number): void {
    if (this.entries > 0 && lastOffset <= this.offsets.at(-1)!)
      throw new IndexFailure('offset index entries must increase')
    const entry = new Uint8Array(ENTRY_SIZE)
    putInt32(entry, 0, lastOffset - this.baseOffset)
    putInt32(entry, 4, position)
    this.file.append(entry)
    this.changes++
    this.offsets.push(lastOffset)
    this.positions.push(position)
  }

  /** Keeps the entries below `offset`. */
  truncateTo(offset: number): void {
    let length = this.entries
    while (length > 0 && this.offsets[length - 1]! >= offset) length--
    this.offsets.length = length
    this.positions.length = length
    this.file.truncate(length * ENTRY_SIZE)
    this.changes++
  }

  reset(): void {
    this.truncateTo(this.baseOffset)
  }

  *flush(): Task<void> {
    const { changes } = this
    if (changes === this.durableChanges) return
    yield* this.file.fsync()
    this.durableChanges = changes
  }
}

/** How many of the ascending values are not above `bound`. */
function countUpTo(values: readonly number[], bound: number): number {
  let low = 0
  let high = values.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (values[middle]! <= bound) low = middle + 1
    else high = middle
  }
  return low
}
