/** Splits the byte stream of a database connection into whole protocol messages. */

/** Returns the length of the first message, or 0 while it is incomplete. `bytes` is never empty. */
export type SizeOf = (bytes: Buffer) => number

export class Framer {
  private readonly sizeOf: SizeOf
  private bytes: Buffer = Buffer.alloc(0)

  constructor(sizeOf: SizeOf) {
    this.sizeOf = sizeOf
  }

  /** Copies the bytes, so the caller may reuse its buffer. */
  push(bytes: Uint8Array): void {
    this.bytes = Buffer.concat([this.bytes, bytes])
  }

  get isEmpty(): boolean {
    return this.bytes.length === 0
  }

  next(): Buffer | undefined {
    const size = this.isEmpty ? 0 : this.sizeOf(this.bytes)
    if (size === 0) return undefined
    const message = this.bytes.subarray(0, size)
    this.bytes = this.bytes.subarray(size)
    return message
  }
}
