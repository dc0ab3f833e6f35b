/**
 * Replaces `node:zlib` for a simulated service. Node would compress in its thread pool, whose timing varies. Here the
 * work is done synchronously, and the result is delivered after a short virtual delay.
 */
import { Duplex, type Transform } from 'node:stream'
import * as realZlib from 'node:zlib'
import type { Incarnation } from '../incarnation.ts'
import { callable, oldStyle } from '../../../../simulator/api/node/callable.ts'
import { withCode } from '../../../../simulator/api/node/validate.ts'

const TAKES_US = 50
const KINDS = ['Deflate', 'Inflate', 'DeflateRaw', 'InflateRaw', 'Gzip', 'Gunzip', 'Unzip']
const OTHER_KINDS = ['BrotliCompress', 'BrotliDecompress', 'ZstdCompress', 'ZstdDecompress']

/** A gzip header names the operating system in this byte. */
const SYSTEM_AT = 9
const UNIX = 3

type Done = (error?: Error | null, result?: unknown) => void
type StreamClass = new (options?: object) => Transform

/** These private members of Node's zlib streams allow synchronous compression. */
interface Internals extends Transform {
  bytesWritten: number
  readonly _handle: { writeSync(flush: number, ...given: readonly (Uint8Array | number)[]): void } | null
  readonly _writeState: Uint32Array
  readonly _chunkSize: number
  readonly _defaultFlushFlag: number
  readonly _finishFlushFlag: number
}

/** Returns the flush mode for a chunk. Node's `flush` writes an empty chunk that carries the mode under a symbol. */
function flushOf(stream: Internals, piece: Uint8Array): number {
  const [symbol] = Object.getOwnPropertySymbols(piece)
  const asked: unknown = symbol === undefined ? undefined : Reflect.get(piece, symbol)
  const isLast = stream.writableEnded && stream.writableLength === piece.byteLength
  return isLast ? stream._finishFlushFlag : typeof asked === 'number' ? asked : stream._defaultFlushFlag
}

/** The gzip streams that have written their header. */
const begun = new WeakSet<Internals>()

function gzipSync(...given: Parameters<typeof realZlib.gzipSync>): unknown {
  const result: Buffer & { readonly buffer: unknown } = realZlib.gzipSync(...given)
  // With the option `info`, the bytes are a field of the result.
  const bytes = Buffer.isBuffer(result.buffer) ? result.buffer : result
  bytes[SYSTEM_AT] = UNIX
  return result
}

/** Processes a chunk as Node's `processChunkSync` and `processCallback` do. Returns false after an error. */
function compress(stream: Internals, piece: Uint8Array, isGzip: boolean): boolean {
  const { _chunkSize: size, _writeState: state } = stream
  const flush = flushOf(stream, piece)
  for (let from = 0; ;) {
    if (stream._handle === null) return true
    const target = Buffer.allocUnsafe(size)
    const left = piece.byteLength - from
    stream._handle.writeSync(flush, piece, from, left, target, 0, size)
    if (stream.destroyed) return false
    const free = state[0]!
    const unread = state[1]!
    stream.bytesWritten += left - unread
    from += left - unread
    if (free < size && isGzip && !begun.has(stream)) {
      begun.add(stream)
      target[SYSTEM_AT] = UNIX
    }
    if (free < size) stream.push(target.subarray(0, size - free))
    if (free === 0) continue
    // What follows the end of the compressed data is ignored.
    if (unread > 0) stream.push(null)
    return true
  }
}

export function zlibOf(incarnation: Incarnation): Readonly<Record<string, unknown>> {
  const exports: Record<string, unknown> = { ...realZlib, gzipSync }
  for (const name of [...KINDS, ...OTHER_KINDS]) {
    const Real = Reflect.get(realZlib, name) as StreamClass | undefined
    if (Real === undefined) continue
    const Stream = callable(
      class extends oldStyle(Real) {
        override _transform(piece: Uint8Array, _encoding: string, done: Done): void {
          if (compress(this as unknown as Internals, piece, name === 'Gzip')) incarnation.later(done, TAKES_US)
        }
      },
    )
    exports[name] = Stream
    exports[`create${name}`] = (options?: object) => new Stream(options)
  }
  for (const [name, code] of Object.entries(realZlib)) {
    const sync: unknown = exports[`${name}Sync`]
    if (typeof code === 'function' && typeof sync === 'function') exports[name] = withCallback(incarnation, sync)
  }
  return exports
}

function withCallback(incarnation: Incarnation, sync: Function) {
  return (input: unknown, ...given: readonly unknown[]): void => {
    const done = given.at(-1) as Done
    let outcome: readonly [Error | null, unknown?]
    try {
      outcome = [null, sync.call(realZlib, input, given.length > 1 ? given[0] : undefined)]
    } catch (error) {
      outcome = [error as Error]
    }
    incarnation.later(() => done(...outcome), TAKES_US)
  }
}

/** Builds the globals `CompressionStream` and `DecompressionStream`. */
export function compressionStreamsOf(zlib: () => Readonly<Record<string, unknown>>) {
  const streams = (names: Readonly<Record<string, string>>) =>
    class {
      readonly readable: unknown
      readonly writable: unknown

      constructor(format: string) {
        const name = names[format]
        if (name === undefined)
          throw withCode(
            'ERR_INVALID_ARG_VALUE',
            new TypeError(`The argument 'format' is invalid. Received '${format}'`),
          )
        const { readable, writable } = Duplex.toWeb(new (zlib()[name] as StreamClass)())
        this.readable = readable
        this.writable = writable
      }
    }
  return {
    CompressionStream: streams({
      deflate: 'Deflate',
      'deflate-raw': 'DeflateRaw',
      gzip: 'Gzip',
      brotli: 'BrotliCompress',
    }),
    DecompressionStream: streams({
      deflate: 'Inflate',
      'deflate-raw': 'InflateRaw',
      gzip: 'Gunzip',
      brotli: 'BrotliDecompress',
    }),
  }
}
