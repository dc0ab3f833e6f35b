/**
 * Big-endian numbers in byte arrays. No DataView: creating it for every small message costs more than reading the
 * message.
 */
export function int16(b: Uint8Array, p: number): number {
  return ((b[p]! << 24) >> 16) | b[p + 1]!
}

export function int32(b: Uint8Array, p: number): number {
  return (b[p]! << 24) | (b[p + 1]! << 16) | (b[p + 2]! << 8) | b[p + 3]!
}

export function int64(b: Uint8Array, p: number): number {
  return int32(b, p) * 0x100000000 + (int32(b, p + 4) >>> 0)
}

export function putInt16(b: Uint8Array, p: number, value: number): void {
  b[p] = value >> 8
  b[p + 1] = value
}

export function putInt32(b: Uint8Array, p: number, value: number): void {
  b[p] = value >> 24
  b[p + 1] = value >> 16
  b[p + 2] = value >> 8
  b[p + 3] = value
}

export function putInt64(b: Uint8Array, p: number, value: number): void {
  putInt32(b, p, Math.floor(value / 0x100000000))
  putInt32(b, p + 4, value | 0)
}
