/**
 * gzip (GzipCompression): a single gzip member with zlib's default level, without name and time, as GZIPOutputStream
 * writes it.
 */
import { createRequire } from 'node:module'
import type * as Pako from 'pako'
import type { Codec } from './compress.ts'

/** The maximum expansion of deflate. */
const MAX_RATIO = 1_032
const CHUNK = 65_536
/** `windowBits` of zlib: 15 for a window of 2^15 bytes, plus 16 to accept only the gzip format. */
const GZIP_ONLY = 31
const load = createRequire(import.meta.url)
let loaded: typeof Pako | undefined

const pako = (): typeof Pako => (loaded ??= load('pako') as typeof Pako)

export const gzip: Codec = {
  compress: bytes => pako().gzip(bytes, { chunkSize: Math.min(CHUNK, bytes.length + 64) }),

  expand(bytes, limit) {
    const most = Math.min(limit, bytes.length * MAX_RATIO)
    const { Inflate } = pako()
    const inflate = new Inflate({ windowBits: GZIP_ONLY, chunkSize: Math.min(CHUNK, bytes.length * 4 + 64) })
    let size = 0
    inflate.onData = chunk => {
      size += chunk.length
      if (size > most) throw new RangeError(`more than ${most} bytes`)
      inflate.chunks.push(chunk)
    }
    if (!inflate.push(bytes, true)) throw new Error(inflate.msg)
    return inflate.result as Uint8Array
  },
}
