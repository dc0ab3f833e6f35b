/** Where SQLite keeps its files: on the disk of a simulated machine, or in memory. */

export interface StoredFile {
  readonly size: number
  /** Shorter at the end of the file. */
  read(position: number, length: number): Uint8Array
  /** Begins in the file, or at its end. */
  write(position: number, bytes: Uint8Array): void
  truncate(size: number): void
}

export interface Storage {
  /** The whole path. */
  pathOf(name: string): string
  /** Undefined: there is no such file, and it was not to be created or cannot be. */
  open(path: string, isCreated: boolean): StoredFile | undefined
  remove(path: string): void
  /** Makes the content and the name of a file durable. */
  sync(path: string): void
}

/** A database is its file, and these beside it. */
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
