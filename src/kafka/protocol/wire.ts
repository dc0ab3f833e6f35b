/**
 * Reads and writes Kafka's primitive types. The reader checks every length against the remaining bytes. Invalid input
 * therefore gives a DecodeError, and never an allocation larger than the input justifies.
 */
import { invariant } from '../../base/assert.ts'
import { allocateBytes, copyBytes } from '../../base/bytes.ts'
import { int16, int32, int64, putInt16, putInt32, putInt64 } from './big-endian.ts'
import { uuidFromBytes, uuidIntoBytes } from './uuid.ts'

export class DecodeError extends Error {
  override readonly name: string = 'DecodeError'
}

// Without ignoreBOM, the decoder would drop a leading U+FEFF.
const decoder = new TextDecoder('utf-8', { fatal: false, ignoreBOM: true })
const encoder = new TextEncoder()
const EMPTY = new Uint8Array(0)

/**
 * Length in UTF-8. Rejects a lone surrogate: encoding would turn it into U+FFFD. The receiver would then get another
 * string when a simulation transfers messages as bytes than when it transfers them as objects (`frame-codec.ts`).
 */
export function utf8Length(text: string): number {
  let length = text.length
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i)
    if (code < 0x80) continue
    if (code < 0x800) length += 1
    else if (code >= 0xd800 && code < 0xe000) {
      invariant(code < 0xdc00 && (text.charCodeAt(i + 1) & 0xfc00) === 0xdc00, `lone surrogate at ${i} of a string`)
      length += 2
      i++
    } else length += 2
  }
  return length
}

export function uvarintSize(value: number): number {
  let size = 1
  for (let rest = value >>> 0; rest >= 0x80; rest >>>= 7) size++
  return size
}

export class Writer {
  readonly bytes: Uint8Array
  position = 0

  constructor(size: number) {
    this.bytes = allocateBytes(size)
  }

  int8(value: number): void {
    this.bytes[this.position++] = value
  }

  bool(value: boolean): void {
    this.bytes[this.position++] = value ? 1 : 0
  }

  int16(value: number): void {
    putInt16(this.bytes, this.position, value)
    this.position += 2
  }

  uint16(value: number): void {
    this.int16(value)
  }

  int32(value: number): void {
    putInt32(this.bytes, this.position, value)
    this.position += 4
  }

  uint32(value: number): void {
    putInt32(this.bytes, this.position, value)
    this.position += 4
  }

  int64(value: number): void {
    putInt64(this.bytes, this.position, value)
    this.position += 8
  }

  float64(value: number): void {
    new DataView(this.bytes.buffer, this.bytes.byteOffset).setFloat64(this.position, value)
    this.position += 8
  }

  uvarint(value: number): void {
    let rest = value >>> 0
    while (rest >= 0x80) {
      this.bytes[this.position++] = (rest & 0x7f) | 0x80
      rest >>>= 7
    }
    this.bytes[this.position++] = rest
  }

  uuid(value: string): void {
    uuidIntoBytes(value, this.bytes, this.position)
    this.position += 16
  }

  raw(value: Uint8Array): void {
    this.bytes.set(value, this.position)
    this.position += value.length
  }

  text(value: string): void {
    const { bytes } = this
    let at = this.position
    for (let i = 0; i < value.length; i++) {
      const code = value.charCodeAt(i)
      if (code >= 0x80) {
        at = this.position + encoder.encodeInto(value, bytes.subarray(this.position)).written
        break
      }
      bytes[at++] = code
    }
    this.position = at
  }
}

export class Reader {
  readonly bytes: Uint8Array
  position: number
  readonly end: number

  constructor(bytes: Uint8Array, position = 0, end = bytes.length) {
    this.bytes = bytes
    this.position = position
    this.end = end
  }

  get left(): number {
    return this.end - this.position
  }

  private take(length: number): number {
    const at = this.position
    if (length < 0 || length > this.end - at)
      throw new DecodeError(`${length} bytes wanted at ${at}, ${this.end - at} left`)
    this.position = at + length
    return at
  }

  int8(): number {
    return (this.bytes[this.take(1)]! << 24) >> 24
  }

  bool(): boolean {
    return this.bytes[this.take(1)] !== 0
  }

  int16(): number {
    return int16(this.bytes, this.take(2))
  }

  uint16(): number {
    return int16(this.bytes, this.take(2)) & 0xffff
  }

  int32(): number {
    return int32(this.bytes, this.take(4))
  }

  uint32(): number {
    return int32(this.bytes, this.take(4)) >>> 0
  }

  int64(): number {
    const at = this.take(8)
    const value = int64(this.bytes, at)
    if (!Number.isSafeInteger(value)) throw new DecodeError(`int64 at ${at} is beyond the safe integers`)
    return value
  }

  float64(): number {
    const at = this.take(8)
    return new DataView(this.bytes.buffer, this.bytes.byteOffset + at, 8).getFloat64(0)
  }

  uvarint(): number {
    let value = 0
    for (let shift = 0; shift < 35; shift += 7) {
      const byte = this.bytes[this.take(1)]!
      value += (byte & 0x7f) * (shift < 28 ? 1 << shift : 0x10000000)
      if (byte < 0x80) {
        if (value > 0xffffffff) break
        return value
      }
    }
    throw new DecodeError(`varint at ${this.position} is too long`)
  }

  uuid(): string {
    return uuidFromBytes(this.bytes, this.take(16))
  }

  raw(length: number): Uint8Array {
    const at = this.take(length)
    return length === 0 ? EMPTY : copyBytes(this.bytes, at, at + length)
  }

  text(length: number): string {
    const at = this.take(length)
    return decoder.decode(this.bytes.subarray(at, at + length))
  }

  /** Checks an element count, assuming at least one byte per element. */
  count(value: number): number {
    if (value > this.left)
      throw new DecodeError(`${value} elements announced at ${this.position}, ${this.left} bytes left`)
    return value
  }
}
