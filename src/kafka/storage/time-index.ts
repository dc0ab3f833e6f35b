/**
 * The sparse time index of a segment (Kafka's TimeIndex): 12-byte entries (largest timestamp so far, and the offset of
 * its batch relative to the base offset). Written together with offset index entries, and when the segment is finished.
 *
 * Timestamps increase, and offsets never decrease. All records up to an entry's offset have at most its timestamp.
 */
import type { Task } from '../../base/task.ts'
import type { Env } from '../../simulator/api/env.ts'
import type { File } from '../../simulator/api/disk.ts'
import { int32, int64, putInt32, putInt64 } from '../protocol/big-endian.ts'
import { IndexFailure } from './index-failure.ts'

const ENTRY_SIZE = 12

export interface TimestampOffset {
  readonly timestamp: number
  readonly offset: number
}

export class TimeIndex {
  private readonly file: File
  /** Number of changes to the file, and how many of them are durable. Without new changes, `flush` skips the fsync. */
  private changes = 0
  private durableChanges = 0
  private readonly baseOffset: number
  private readonly maxEntries: number
  private readonly list: TimestampOffset[] = []

  constructor(env: Env, path: string, baseOffset: number, maxIndexSize: number) {
    this.file = env.disk.open(path)
    this.baseOffset = baseOffset
    this.maxEntries = Math.floor(maxIndexSize / ENTRY_SIZE)
    const bytes = this.file.view()
    for (let at = 0; at + ENTRY_SIZE <= bytes.length; at += ENTRY_SIZE) {
      this.list.push({ timestamp: int64(bytes, at), offset: baseOffset + (int32(bytes, at + 8) >>> 0) })
    }
  }

  get entries(): number {
    return this.list.length
  }

  /** True when there is room for at most one more entry, which is reserved for the end of the segment. */
  get isFull(): boolean {
    return this.list.length >= this.maxEntries - 1
  }

  get isCorrupt(): boolean {
    if (this.file.size % ENTRY_SIZE !== 0) return true
    return this.list.some((entry, i) => i > 0 && entry.timestamp <= this.list[i - 1]!.timestamp)
  }

  /** Without entries: timestamp -1 at the base offset. */
  get last(): TimestampOffset {
    return this.list.at(-1) ?? { timestamp: -1, offset: this.baseOffset }
  }

  /** The last entry with a timestamp that is not above `timestamp`. */
  lookup(timestamp: number): TimestampOffset {
    for (let i = this.list.length - 1; i >= 0; i--) {
      if (this.list[i]!.timestamp <= timestamp) return this.list[i]!
    }
    return { timestamp: -1, offset: this.baseOffset }
  }

  /**
   * Adds an entry if its timestamp is larger than that of the last entry.
   * @throws IndexFailure when the log repeats an offset (InvalidOffsetException)
   */
  maybeAppend(timestamp: number, offset: number): void {
    const { last } = this
    if (timestamp <= last.timestamp) return
    if (this.entries > 0 && offset < last.offset) throw new IndexFailure('time index offsets must not decrease')
    const entry = new Uint8Array(ENTRY_SIZE)
    putInt64(entry, 0, timestamp)
    putInt32(entry, 8, offset - this.baseOffset)
    this.file.append(entry)
    this.changes++
    this.list.push({ timestamp, offset })
  }

  /** Keeps the entries below `offset`. */
  truncateTo(offset: number): void {
    let length = this.entries
    while (length > 0 && this.list[length - 1]!.offset >= offset) length--
    this.list.length = length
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
