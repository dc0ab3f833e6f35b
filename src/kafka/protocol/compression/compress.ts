/**
 * Compresses the records section of a batch, with the framing of the Java client (org.apache.kafka.common.compress).
 * The codecs are pinned libraries in JavaScript or WebAssembly, so equal records give equal bytes on every Node
 * version. Each codec is loaded on first use.
 *
 * Unlike Kafka, which reads compressed records as a stream, this expands a whole section at once. The limit is
 * `MAX_EXPANDED_BYTES`, or less if the format itself limits the expansion.
 */
import { COMPRESSION_TYPES, type CompressionType } from '../../../base/compression-type.ts'
import { DecodeError } from '../wire.ts'
import { gzip } from './gzip.ts'
import { lz4 } from './lz4.ts'
import { snappy } from './snappy.ts'
import { zstd } from './zstd.ts'

/** Records that cannot be decompressed. */
export class CompressionError extends DecodeError {
  override readonly name = 'CompressionError'
}

export const MAX_EXPANDED_BYTES = 64 << 20

export interface Codec {
  compress(bytes: Uint8Array): Uint8Array
  /** Throws an error of any class if the result exceeds `limit` bytes, or if `bytes` are invalid in this format. */
  expand(bytes: Uint8Array, limit: number): Uint8Array
}

const CODECS: { readonly [type in Exclude<CompressionType, 'none'>]: Codec } = { gzip, snappy, lz4, zstd }

export function compress(type: CompressionType, bytes: Uint8Array): Uint8Array {
  return type === 'none' ? bytes : CODECS[type].compress(bytes)
}

/**
 * Expands the records section. `codec` is the codec number from the batch's attributes.
 * @throws CompressionError for an unknown codec, for bytes that are invalid in its format, and for a result of more
 * than `MAX_EXPANDED_BYTES`
 */
export function expand(codec: number, bytes: Uint8Array): Uint8Array {
  const type = COMPRESSION_TYPES[codec]
  if (type === undefined) throw new CompressionError(`compression codec ${codec}`)
  if (type === 'none') return bytes
  try {
    return CODECS[type].expand(bytes, MAX_EXPANDED_BYTES)
  } catch (error) {
    throw new CompressionError(`records that are no ${type}: ${error instanceof Error ? error.message : String(error)}`)
  }
}
