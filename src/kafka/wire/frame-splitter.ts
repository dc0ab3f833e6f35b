/** Cuts the bytes of a TCP connection into requests. Each begins with its length in four bytes. */

/** socket.request.max.bytes */
const MAX_BYTES = 104_857_600
const LENGTH_SIZE = 4

export class FrameSplitter {
  private chunks: Uint8Array[] = []
  private size = 0

  /**
   * Adds bytes, and returns the requests that are complete now, each with its length.
   * @throws RangeError for a length that Kafka does not accept, either
   */
  push(chunk: Uint8Array): Uint8Array[] {
    this.chunks.push(chunk)
    this.size += chunk.length
    const frames: Uint8Array[] = []
    while (this.size >= LENGTH_SIZE) {
      const length = this.nextLength()
      if (length < 0 || length > MAX_BYTES) throw new RangeError(`a request of ${length} bytes`)
      if (this.size < LENGTH_SIZE + length) break
      frames.push(this.take(LENGTH_SIZE + length))
    }
    return frames
  }

  private nextLength(): number {
    if (this.chunks[0]!.length < LENGTH_SIZE) this.join()
    const first = this.chunks[0]!
    return new DataView(first.buffer, first.byteOffset).getInt32(0)
  }

  private take(length: number): Uint8Array {
    if (this.chunks[0]!.length < length) this.join()
    const first = this.chunks[0]!
    if (first.length === length) this.chunks.shift()
    else this.chunks[0] = first.subarray(length)
    this.size -= length
    return first.subarray(0, length)
  }

  private join(): void {
    const joined = new Uint8Array(this.size)
    let at = 0
    for (const chunk of this.chunks) {
      joined.set(chunk, at)
      at += chunk.length
    }
    this.chunks = [joined]
  }
}
