/**
 * A file with a page cache. The cache holds the current content. A journal of the operations since the last fsync can
 * undo them, newest first. A machine crash can thus keep any prefix of the unsynced operations, and may tear the last
 * of them.
 *
 * For an append the journal needs only its start, because undoing it is a truncation. For overwrites and truncations it
 * keeps the destroyed bytes.
 */
import { invariant } from '../../base/assert.ts'
import { copyBytes } from '../../base/bytes.ts'
import { Future, type Task } from '../../base/task.ts'
import type { Millis } from '../../base/time.ts'
import { DiskError, type File } from '../api/disk.ts'
import type { SimDirectory } from './sim-directory.ts'
import type { SimDisk } from './disk.ts'

const EMPTY = new Uint8Array(0)

/** The bytes from `position` on that an overwrite or truncation destroyed, and the previous file size. */
interface Destroyed {
  readonly position: number
  readonly bytes: Uint8Array
  readonly size: number
  /** Number of bytes written; 0 for a truncation. */
  readonly written: number
}

export class SimFile implements File {
  /** The file's directory; the disk updates it and `name` on a rename. */
  parent: SimDirectory
  name: string
  /** The file has a bad sector, so reads fail. */
  isUnreadable = false
  modifiedAt: Millis
  private readonly disk: SimDisk
  private buffer = EMPTY
  private length = 0
  /** The result of `view`, until the content or its size changes. */
  private window: Uint8Array | undefined = undefined
  /** An append is stored as the previous file size; other operations as the data that they destroyed. */
  private journal: (number | Destroyed)[] = []
  /** Number of durable operations. The journal begins after them. */
  private synced = 0
  /**
   * Number of operations that `persist` has covered. They stay in the journal, so that an fsync takes its usual time.
   */
  private persisted = 0
  private syncs = 0
  /** The latest fsync in progress, and the number of operations that it covers. */
  private syncing: { readonly upTo: number; readonly done: Future<void> } | undefined = undefined

  constructor(disk: SimDisk, parent: SimDirectory, name: string) {
    this.disk = disk
    this.parent = parent
    this.name = name
    this.modifiedAt = disk.clock.wallClock()
  }

  get path(): string {
    return this.parent.pathOf(this.name)
  }

  get size(): number {
    return this.length
  }

  get unsyncedOperations(): number {
    return this.journal.length
  }

  append(bytes: Uint8Array): void {
    this.disk.requireRoom(this.name)
    this.journal.push(this.length)
    this.put(this.length, bytes)
  }

  write(position: number, bytes: Uint8Array): void {
    invariant(position >= 0 && position <= this.length, `write at ${position} of a file of ${this.length} bytes`)
    if (position + bytes.length > this.length) this.disk.requireRoom(this.name)
    else this.disk.requireWorking(this.name)
    const end = Math.min(this.length, position + bytes.length)
    this.journal.push(
      position === this.length
        ? this.length
        : { position, bytes: this.buffer.slice(position, end), size: this.length, written: bytes.length },
    )
    this.put(position, bytes)
  }

  read(position: number, length: number): Uint8Array {
    this.disk.requireWorking(this.name)
    if (this.isUnreadable) throw new DiskError('EIO', this.path)
    return copyBytes(this.buffer, position, Math.max(position, Math.min(this.length, position + length)))
  }

  view(): Uint8Array {
    this.disk.requireWorking(this.name)
    if (this.isUnreadable) throw new DiskError('EIO', this.path)
    return (this.window ??= this.buffer.subarray(0, this.length))
  }

  /** A copy of the stored bytes, even if the file is unreadable. */
  stored(): Uint8Array {
    return this.buffer.slice(0, this.length)
  }

  /** Changes the stored bytes without a write. */
  damage(position: number, bytes: Uint8Array): void {
    this.buffer.set(bytes.subarray(0, Math.max(0, this.length - position)), position)
  }

  truncate(size: number): void {
    invariant(size >= 0, 'negative file size')
    if (size >= this.length) return
    this.disk.requireWorking(this.name)
    this.journal.push({ position: size, bytes: this.buffer.slice(size, this.length), size: this.length, written: 0 })
    this.length = size
    this.window = undefined
    this.modifiedAt = this.disk.clock.wallClock()
    this.disk.noteTruncate(size)
  }

  /**
   * Makes all writes before the call durable. Without unsynced writes it takes no time. A running fsync that covers the
   * same writes is reused.
   */
  fsync(): Task<void> {
    this.disk.requireWorking(this.name)
    if (this.journal.length === 0) return Future.completed<void>(undefined).wait()
    const upTo = this.synced + this.journal.length
    if (this.syncing?.upTo !== upTo || this.syncing.done.isSettled) {
      this.syncing = { upTo, done: this.disk.sync(this.path, this.name, ++this.syncs, () => this.markSynced(upTo)) }
    }
    return this.syncing.done.wait()
  }

  persist(): void {
    this.persisted = this.synced + this.journal.length
    this.disk.persistNames(this.parent)
  }

  /** The units at the start of the journal that no crash can undo. */
  get persistedUnits(): number {
    let total = 0
    for (let i = 0; i < this.persisted - this.synced; i++) total += this.unitsOf(i)
    return total
  }

  /** After a crash, everything that is left is on the disk. */
  markAllSynced(): void {
    this.syncing = undefined
    this.markSynced(this.synced + this.journal.length)
  }

  /**
   * Size of the journal in units: each written byte and each truncation is one unit. A crash keeps some number of them.
   */
  get units(): number {
    let total = 0
    for (let i = 0; i < this.journal.length; i++) total += this.unitsOf(i)
    return total
  }

  /** The largest sum of whole operations that does not exceed `units`. */
  wholeOperations(units: number): number {
    let total = 0
    for (let i = 0; i < this.journal.length; i++) {
      const next = total + this.unitsOf(i)
      if (next > units) break
      total = next
    }
    return total
  }

  /**
   * Undoes all but the first `units` of the journal. Returns the number of operations that were lost completely or
   * partly.
   */
  rollBack(units: number): number {
    let left = this.units
    let dropped = 0
    while (left > units) {
      const last = this.journal.length - 1
      const size = this.unitsOf(last)
      const kept = Math.max(0, units - (left - size))
      this.undo(last, kept)
      this.journal.pop()
      left -= size
      dropped++
    }
    this.window = undefined
    return dropped
  }

  private unitsOf(index: number): number {
    const entry = this.journal[index]!
    if (typeof entry !== 'number') return Math.max(1, entry.written)
    const after = this.journal[index + 1]
    const end = after === undefined ? this.length : typeof after === 'number' ? after : after.size
    return Math.max(1, end - entry)
  }

  /** Undoes the newest operation except for its first `kept` bytes. */
  private undo(index: number, kept: number): void {
    const entry = this.journal[index]!
    if (typeof entry === 'number') {
      this.length = Math.min(this.length, entry + kept)
      return
    }
    const { position, bytes, size, written } = entry
    const restored = written === 0 ? bytes : bytes.subarray(Math.min(kept, bytes.length))
    this.buffer.set(restored, position + bytes.length - restored.length)
    this.length = written === 0 ? size : Math.max(size, Math.min(this.length, position + kept))
  }

  private put(position: number, bytes: Uint8Array): void {
    const end = position + bytes.length
    if (end > this.buffer.length) {
      const grown = new Uint8Array(Math.max(256, end, this.buffer.length * 2))
      grown.set(this.window ?? this.buffer.subarray(0, this.length))
      this.buffer = grown
      this.window = undefined
    }
    this.buffer.set(bytes, position)
    if (end > this.length) {
      this.length = end
      this.window = undefined
    }
    this.modifiedAt = this.disk.clock.wallClock()
    this.disk.noteWrite(this.buffer, position, end)
  }

  private markSynced(upTo: number): void {
    const count = upTo - this.synced
    if (count <= 0) return
    this.journal = count >= this.journal.length ? [] : this.journal.slice(count)
    this.synced = upTo
  }
}
