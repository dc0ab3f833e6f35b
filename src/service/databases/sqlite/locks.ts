/** Implements SQLite's file locks and the shared index of its write-ahead log, for the connections of one process. */
import { BUSY, OK } from './result-codes.ts'

const SHARED = 1
const RESERVED = 2
const PENDING = 3
const EXCLUSIVE = 4

/** Flags of `xShmLock`. */
const UNLOCKS = 1
const IS_EXCLUSIVE = 8

/** The locks of one database file. A holder is identified by the address of its `sqlite3_file`. */
export class FileLocks {
  /** The addresses of the memory regions of the index. */
  readonly regions: number[] = []
  /** The holders that have mapped the index. */
  readonly readers = new Set<number>()
  private readonly levels = new Map<number, number>()
  /** For each holder the slots of the index that it has locked, as bits. */
  private readonly slots = new Map<number, { shared: number; exclusive: number }>()

  get isReserved(): boolean {
    return [...this.levels.values()].some(level => level >= RESERVED)
  }

  lock(holder: number, level: number): number {
    if ((this.levels.get(holder) ?? 0) >= level) return OK
    const highest = Math.max(0, ...[...this.levels].map(([other, held]) => (other === holder ? 0 : held)))
    if (highest >= (level === SHARED ? PENDING : RESERVED)) return BUSY
    // A writer that waits for readers keeps new ones out.
    const waits = level === EXCLUSIVE && highest === SHARED
    this.levels.set(holder, waits ? PENDING : level)
    return waits ? BUSY : OK
  }

  unlock(holder: number, level: number): number {
    if (level === 0) this.levels.delete(holder)
    else this.levels.set(holder, Math.min(level, this.levels.get(holder) ?? 0))
    return OK
  }

  lockSlots(holder: number, first: number, count: number, flags: number): number {
    const bits = ((1 << count) - 1) << first
    const own = this.slots.get(holder) ?? { shared: 0, exclusive: 0 }
    this.slots.set(holder, own)
    if ((flags & UNLOCKS) !== 0) {
      own.shared &= ~bits
      own.exclusive &= ~bits
      return OK
    }
    const isExclusive = (flags & IS_EXCLUSIVE) !== 0
    for (const [other, { shared, exclusive }] of this.slots)
      if (other !== holder && ((exclusive | (isExclusive ? shared : 0)) & bits) !== 0) return BUSY
    own[isExclusive ? 'exclusive' : 'shared'] |= bits
    return OK
  }

  /** @returns the regions that no connection uses any more */
  leaveIndex(holder: number): readonly number[] {
    this.slots.delete(holder)
    this.readers.delete(holder)
    return this.readers.size === 0 ? this.regions.splice(0) : []
  }
}
