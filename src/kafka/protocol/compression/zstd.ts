/**
 * zstd at its default level (ZstdCompression), with the reference implementation as WebAssembly. A batch is written as
 * one frame. Like a zstd stream, reading accepts several frames in a row, and skippable frames.
 *
 * The package starts its WebAssembly asynchronously, but simulated nodes cannot wait for that. Emscripten has a hook
 * (`instantiateWasm`) with which this file creates the instance synchronously on first use.
 *
 * Before a frame is expanded, its headers are checked. The window and block sizes limit the allocated memory (RFC 8878,
 * 3.1.1).
 */
// eslint-disable-next-line no-restricted-imports -- a library's own file, the same on every machine
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import type * as ZstdWasm from '@bokuweb/zstd-wasm'
import type { Codec } from './compress.ts'
import { concatenate } from './concatenate.ts'

interface Instance {
  readonly exports: object
}
/**
 * Marks the package as started. A process has only one instance of the package, even if this file is loaded twice, and
 * a second start would break it.
 */
const STARTED = Symbol.for('kafka-trial.zstd-started')
interface EmscriptenModule {
  [STARTED]?: true
  instantiateWasm(imports: object, receive: (instance: Instance) => void): object
  init(): void
}
/** Declared here, because TypeScript declares `WebAssembly` only in its library for browsers. */
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object
  readonly Instance: new (module: object, imports: object) => Instance
}

const MAGIC = 0xfd2fb528
const LEVEL = 3
/** The magic number of a skippable frame, without its last four bits, which may have any value. */
const SKIPPABLE = 0x184d2a5
/** The default limit of zstd's streaming decoder, which Kafka does not change. The highest level needs it. */
const MAX_WINDOW = 128 << 20
const MAX_BLOCK = 128 << 10
const RLE = 1
const COMPRESSED = 2
const PACKAGE = '@bokuweb/zstd-wasm'
const load = createRequire(import.meta.url)
let loaded: typeof ZstdWasm | undefined

function zstdWasm(): typeof ZstdWasm {
  if (loaded !== undefined) return loaded
  const entry = load.resolve(PACKAGE)
  const { Module: module } = createRequire(entry)('./zstd.js') as { Module: EmscriptenModule }
  if (module[STARTED] === true) return (loaded = load(PACKAGE) as typeof ZstdWasm)
  module.instantiateWasm = (imports, receive) => {
    const instance = new WebAssembly.Instance(
      new WebAssembly.Module(readFileSync(join(dirname(entry), 'zstd.wasm'))),
      imports,
    )
    receive(instance)
    return instance.exports
  }
  module.init()
  module[STARTED] = true
  return (loaded = load(PACKAGE) as typeof ZstdWasm)
}

interface Frame {
  /** Compressed size according to the headers. */
  readonly length: number
  /** Maximum expanded size; undefined for a skippable frame. */
  readonly most: number | undefined
}

/**
 * Measures the frame at the start of `bytes`. Throws for a dictionary, for a window above `MAX_WINDOW`, and when the
 * headers show that the result would exceed `limit`.
 */
function firstFrame(bytes: Uint8Array, limit: number): Frame {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  if (bytes.length >= 8 && view.getUint32(0, true) >>> 4 === SKIPPABLE)
    return { length: 8 + view.getUint32(4, true), most: undefined }
  if (bytes.length < 6 || view.getUint32(0, true) !== MAGIC) throw new Error('no frame')
  const descriptor = bytes[4]!
  const isSingleSegment = (descriptor & 0x20) !== 0
  let at = 5
  if (!isSingleSegment) {
    const base = 1024 * 2 ** (bytes[at]! >>> 3)
    if (base + (base / 8) * (bytes[at]! & 7) > MAX_WINDOW) throw new Error('a window of more than 128 MiB')
    at++
  }
  if ((descriptor & 3) !== 0) throw new Error('a dictionary')
  const sizeCode = descriptor >>> 6
  const sizeBytes = sizeCode === 0 ? (isSingleSegment ? 1 : 0) : 1 << sizeCode
  if (at + sizeBytes > bytes.length) throw new Error('half a header')
  const size =
    sizeBytes === 0
      ? 0
      : sizeBytes === 1
        ? bytes[at]!
        : sizeBytes === 2
          ? view.getUint16(at, true) + 256
          : view.getUint32(at, true) + (sizeBytes === 4 ? 0 : view.getUint32(at + 4, true) * 2 ** 32)
  at += sizeBytes
  let least = 0
  let compressedBlocks = 0
  for (let isLast = false; !isLast;) {
    if (at + 3 > bytes.length) throw new Error('no last block')
    const header = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16)
    isLast = (header & 1) === 1
    const type = (header >>> 1) & 3
    const blockSize = header >>> 3
    if (type === COMPRESSED) compressedBlocks++
    else least += blockSize
    if (least > limit) throw new Error(`more than ${limit} bytes`)
    at += 3 + (type === RLE ? 1 : blockSize)
  }
  // A checksum of 4 bytes may end the frame.
  if ((descriptor & 4) !== 0) at += 4
  const most = Math.min(limit, least + compressedBlocks * MAX_BLOCK)
  if (size > most) throw new Error(`a size of ${size} that its blocks cannot have`)
  return { length: at, most }
}

export const zstd: Codec = {
  compress: bytes => zstdWasm().compress(bytes, LEVEL),

  expand(bytes, limit) {
    const parts: Uint8Array[] = []
    let left = limit
    let rest = bytes
    do {
      const { length, most } = firstFrame(rest, left)
      if (length > rest.length) throw new Error(`a frame of ${length} bytes in ${rest.length}`)
      if (most !== undefined) {
        const part = zstdWasm().decompress(rest.subarray(0, length), { defaultHeapSize: most })
        left -= part.length
        parts.push(part)
      }
      rest = rest.subarray(length)
    } while (rest.length > 0)
    return concatenate(parts)
  },
}
