/**
 * A machine's disk as its processes see it: files with a page cache. Writes are visible at once and survive a process
 * crash. After a machine crash, each file keeps what was synced, and possibly a prefix of the later writes. Changes of
 * names (create, rename, remove) belong to the directory and need `syncDirectory` to be durable.
 */
import type { Task } from '../../base/task.ts'
import type { Millis } from '../../base/time.ts'

/** The disk rejected an operation; the equivalent of Kafka's IOException. It ends a process that does not handle it. */
export class DiskError extends Error {
  readonly code: 'EIO' | 'ENOSPC'

  constructor(code: 'EIO' | 'ENOSPC', path: string) {
    super(`${code === 'EIO' ? 'input/output error' : 'no space left on the device'}: ${path}`)
    this.name = 'DiskError'
    this.code = code
  }
}

/** The indexes beside a segment of a log. */
export const INDEX_NAMES = ['offset', 'time', 'transaction'] as const
export type IndexName = (typeof INDEX_NAMES)[number]

export interface File {
  readonly path: string
  /** Length in bytes. */
  readonly size: number
  /**
   * The wall clock of the machine at the last write or truncation, or else at the creation. A program may set it. A
   * power failure does not undo it.
   */
  modifiedAt: Millis
  /** Appends a copy of the bytes. @throws DiskError ENOSPC */
  append(bytes: Uint8Array): void
  /** Overwrites in place (may extend the file). @throws DiskError ENOSPC */
  write(position: number, bytes: Uint8Array): void
  /** A copy of up to `length` bytes from `position`; shorter at the end of the file. @throws DiskError EIO */
  read(position: number, length: number): Uint8Array
  /**
   * The whole content as a view of the page cache, valid only until the next write to this file. It avoids a copy when
   * scanning. Never keep it and never write to it.
   */
  view(): Uint8Array
  /** Only for observers: a copy of the whole content. It never fails, so it cannot change what a process does. */
  stored(): Uint8Array
  truncate(size: number): void
  /** Makes all writes of this file so far durable; takes virtual time. @throws DiskError EIO */
  fsync(): Task<void>
  /**
   * Lets all writes so far, and the name of the file, survive a power failure. Takes no time, and shows in no digest.
   */
  persist(): void
}

export interface Disk {
  /** Identifies the disk (a Kafka Uuid string); a replacement disk has another id. */
  readonly id: string
  /**
   * Opens a file; creates an empty file and its directories if necessary. Paths are `/`-separated without a leading
   * slash.
   */
  open(path: string): File
  exists(path: string): boolean
  /** Names directly inside a directory (files and directories), sorted by code unit. */
  list(directory: string): string[]
  /** Atomically replaces `to`. Durable after syncDirectory of its directory. */
  rename(from: string, to: string): void
  /** Removes a file, or a directory with its content. No error when it does not exist. */
  remove(path: string): void
  /** Makes creations, renames and removals in this directory durable; takes virtual time. */
  syncDirectory(directory: string): Task<void>
  /** Does a fault fail the write to this file that is about to happen, while the disk itself goes on working? */
  failsWrite(path: string): boolean
}

/** What programs of users need of a disk besides. All disks of machines have it. */
export interface FileSystem extends Disk {
  kindOf(path: string): 'file' | 'directory' | undefined
  /** Creates a directory, and those above it. */
  makeDirectory(path: string): void
  /**
   * Makes a file, or the names in a directory, durable at once: for a thread that waits for the disk, and does nothing
   * meanwhile. @throws DiskError EIO
   */
  syncNow(path: string): void
}
