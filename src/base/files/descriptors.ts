/**
 * Reads and writes whole files and open descriptors. Works in parts where the content may exceed the longest string of
 * Node.
 */
import { closeSync, openSync, readSync, writeSync } from 'node:fs'
import { Socket } from 'node:net'

/** Text or bytes; an iterable of parts when the content may exceed the longest string of Node. */
export type Content = string | Uint8Array | Iterable<string | Uint8Array>

const JOINED_CHARACTERS = 65_536
const READ_BYTES = 1 << 20
/** Pause before the next attempt when the reader of a pipe is slow. */
const SLOW_READER_MS = 5
/** Never changes: `Atomics.wait` on it is a synchronous sleep. */
const clock = new Int32Array(new SharedArrayBuffer(4))

/** Creates a file; fails when it exists. @throws Error of the system */
export function writeNew(path: string, content: Content): void {
  fill(openSync(path, 'wx'), content)
}

/** Writes the content and closes the descriptor. @throws Error of the system */
export function fill(descriptor: number, content: Content): void {
  try {
    writeTo(descriptor, content)
  } finally {
    closeSync(descriptor)
  }
}

/**
 * Writes to an open descriptor of this process. For a terminal or pipe at standard output or error, writes through
 * Node's stream, which may still hold earlier text. For a file there, writes directly: Node's stream does not report
 * that a full disk took only a part.
 * @throws Error of the system
 */
export function writeTo(descriptor: number, content: Content): void {
  const stream = descriptor === 1 ? process.stdout : descriptor === 2 ? process.stderr : undefined
  for (const part of joined(content)) {
    if (stream instanceof Socket) writeToStream(stream, part)
    else writeAll(descriptor, typeof part === 'string' ? Buffer.from(part) : part)
  }
}

/** Joins short texts, because each part costs a system call. */
function* joined(content: Content): Generator<string | Uint8Array> {
  if (typeof content === 'string' || content instanceof Uint8Array) return yield content
  let text = ''
  for (const part of content) {
    if (typeof part === 'string') text += part
    if (typeof part === 'string' && text.length < JOINED_CHARACTERS) continue
    if (text !== '') yield text
    text = ''
    if (typeof part !== 'string') yield part
  }
  if (text !== '') yield text
}

/** The system may accept only a part of the bytes, or none while the reader of a pipe is slow. */
function writeAll(descriptor: number, bytes: Uint8Array): void {
  for (let done = 0; done < bytes.length;) {
    try {
      done += writeSync(descriptor, bytes, done)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') throw error
      Atomics.wait(clock, 0, 0, SLOW_READER_MS)
    }
  }
}

/** The bytes of a file. @throws Error of the system */
export function* partsOf(path: string): Generator<Uint8Array> {
  const descriptor = openSync(path, 'r')
  try {
    for (;;) {
      const part = Buffer.allocUnsafe(READ_BYTES)
      const length = readSync(descriptor, part)
      if (length === 0) return
      yield part.subarray(0, length)
    }
  } finally {
    closeSync(descriptor)
  }
}

/** The `write` of standard output, while that stream is reserved. */
let original: NodeJS.WriteStream['write'] | undefined

/**
 * Keeps standard output for the results of a command, which programs may parse. Whatever users' code prints there goes
 * to standard error instead. This includes worker threads, whose output passes through the stream of the main thread.
 * It holds for every reporter, because a config file may print before it has named its reporters.
 */
export function reserveStandardOutput(): void {
  original ??= process.stdout.write
  process.stdout.write = (...given: unknown[]): boolean => {
    Reflect.apply(process.stderr.write, process.stderr, given)
    // Otherwise the writer would wait for a `drain` of the wrong stream.
    return true
  }
}

export function releaseStandardOutput(): void {
  if (original !== undefined) process.stdout.write = original
  original = undefined
}

/** Reaches standard output also while it is reserved. */
function writeToStream(stream: NodeJS.WriteStream, content: string | Uint8Array, onWritten?: () => void): void {
  const write = (stream === process.stdout && original) || stream.write
  Reflect.apply(write, stream, onWritten === undefined ? [content] : [content, onWritten])
}

/** Waits until the readers of standard output and error have taken everything, however slow they are. */
export const flushOutput = (): Promise<unknown> =>
  Promise.all(
    [process.stdout, process.stderr].map(stream => new Promise<void>(done => writeToStream(stream, '', done))),
  )
