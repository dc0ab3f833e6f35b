/** Decompresses the body of an HTTP call, so that the ids and the secrets in it are seen. */
import zlib from 'node:zlib'
import type { HttpRequest } from './runtime.ts'

const CODINGS = new Map([
  ['gzip', [zlib.gunzipSync, zlib.gzipSync]],
  ['deflate', [zlib.inflateSync, zlib.deflateSync]],
  ['br', [zlib.brotliDecompressSync, zlib.brotliCompressSync]],
])
const MAX_BYTES = 2 ** 26

/** An uploaded `.gz` file has no `Content-Encoding`, but begins with these bytes (RFC 1952). */
const isGzip = (bytes: Uint8Array): boolean => bytes[0] === 0x1f && bytes[1] === 0x8b

/** @returns the body without its compression, and the function that compresses it again. Undefined if it has none. */
export function unpacked({ headers, bytes }: Pick<HttpRequest, 'headers' | 'bytes'>) {
  if (bytes === undefined) return undefined
  const [unpack, pack] = CODINGS.get(isGzip(bytes) ? 'gzip' : String(headers['content-encoding']).toLowerCase()) ?? []
  try {
    return unpack && { plain: unpack(bytes, { maxOutputLength: MAX_BYTES }), pack: pack! }
  } catch {
    // The body is not compressed as its header says, so it is treated as plain.
    return undefined
  }
}
