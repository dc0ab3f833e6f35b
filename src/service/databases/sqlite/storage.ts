/** Defines the file storage that SQLite runs on, such as a simulated disk, and implements it in memory. */

export interface StoredFile {
  readonly size: number
  /** Returns fewer bytes at the end of the file. */
  read(position: number, length: number): Uint8Array
  /** `position` must not lie beyond the end of the file. */
  write(position: number, bytes: Uint8Array): void
  truncate(size: number): void
}

export interface Storage {
  /** Resolves a file name to its full path. */
  pathOf(name: string): string
  /**
   * Opens a file, and creates it if `isCreated` is set. Returns undefined if the file is missing or cannot be created.
   */
  open(path: string, isCreated: boolean): StoredFile | undefined
  remove(path: string): void
  /** Makes the content and the name of a file durable. */
  sync(path: string): void
}

/** The suffixes of the journal files that belong to a database file. */
export const JOURNALS = ['-journal', '-wal']

export class MemoryFile implements StoredFile {
  size: number
  private bytes: Uint8Array

  constructor(content: Uint8Array = new Uint8Array()) {
    this.bytes = new Uint8Array(content)
    this.size = content.length
  }

  read(position: number, length: number): Uint8Array {
    return this.bytes.slice(position, Math.min(this.size, position + length))
  }

  write(position: number, bytes: Uint8Array): void {
    this.size = Math.max(this.size, position + bytes.length)
    if (this.size > this.bytes.length) {
      const larger = new Uint8Array(2 * this.size)
      larger.set(this.bytes)
      this.bytes = larger
    }
    this.bytes.set(bytes, position)
  }

  truncate(size: number): void {
    this.size = size
  }
}

export class MemoryStorage implements Storage {
  readonly files = new Map<string, MemoryFile>()

  pathOf(name: string): string {
    return name
  }

  open(path: string, isCreated: boolean): StoredFile | undefined {
    if (isCreated && !this.files.has(path)) this.files.set(path, new MemoryFile())
    return this.files.get(path)
  }

  remove(path: string): void {
    this.files.delete(path)
  }

  sync(): void {}
}
