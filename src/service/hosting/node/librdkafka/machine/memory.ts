/** Reads and writes the memory of the module. Pointers and `size_t` have four bytes. */

export interface MemoryExports {
  readonly memory: { readonly buffer: ArrayBuffer }
  malloc(size: number): number
  free(at: number): void
}

export class Memory {
  private readonly exports: MemoryExports
  private view = Buffer.alloc(0)
  private readonly strings = new Map<string, number>()

  constructor(exports: MemoryExports) {
    this.exports = exports
  }

  /** A view becomes empty when the memory grows, so none may be kept across a call of C code. */
  get bytes(): Buffer {
    if (this.view.length === 0) this.view = Buffer.from(this.exports.memory.buffer)
    return this.view
  }

  int(at: number): number {
    return this.bytes.readInt32LE(at)
  }

  ints(at: number, count: number): number[] {
    return Array.from({ length: count }, (_, index) => this.int(at + 4 * index))
  }

  long(at: number): number {
    return Number(this.bytes.readBigInt64LE(at))
  }

  setInt(at: number, value: number): void {
    this.bytes.writeInt32LE(value, at)
  }

  setLong(at: number, value: number | bigint): void {
    this.bytes.writeBigInt64LE(BigInt(value), at)
  }

  /** NULL gives the empty string. */
  text(at: number): string {
    return at === 0 ? '' : this.bytes.toString('utf8', at, this.bytes.indexOf(0, at))
  }

  copy(at: number, size: number): Buffer | null {
    return at === 0 ? null : Buffer.from(this.bytes.subarray(at, at + size))
  }

  allocate(size: number): number {
    return this.exports.malloc(size)
  }

  /** Copies bytes into new memory, and adds a zero. The caller frees it. */
  put(data: Uint8Array): number {
    const at = this.allocate(data.length + 1)
    this.bytes.set(data, at)
    this.bytes[at + data.length] = 0
    return at
  }

  putInts(values: readonly number[]): number {
    return this.put(new Uint8Array(Int32Array.from(values).buffer))
  }

  free(at: number): void {
    this.exports.free(at)
  }

  /** Returns a C string that lives as long as the process. Names and settings are few, so each is stored once. */
  string(text: string): number {
    let at = this.strings.get(text)
    if (at === undefined) this.strings.set(text, (at = this.put(Buffer.from(text))))
    return at
  }
}
