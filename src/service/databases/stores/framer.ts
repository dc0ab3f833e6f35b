/** Cuts a stream of bytes into whole messages. */

/** The length of the first message; 0 while it is incomplete. Never called without bytes. */
export type SizeOf = (bytes: Buffer) => number

export class Framer {
  private readonly sizeOf: SizeOf
  private bytes: Buffer = Buffer.alloc(0)

  constructor(sizeOf: SizeOf) {
    this.sizeOf = sizeOf
  }

  /** Keeps a copy. */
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
