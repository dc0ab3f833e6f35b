/**
 * A window over a stream of bytes, for parsers that read one form after another. A form is a value with all that it
 * contains, such as an operation. Chunks of fixed size are added at the end, parsed bytes are dropped at the start, and
 * the window grows only when one form does not fit. A parser that reaches the end of the window within a form throws
 * `NEED_MORE`, and parses that form again from its start when more bytes are there. This repeats at most one form for
 * each chunk and keeps parsers plain recursive functions. A zero follows the last byte, so that parsers need to check
 * for the end only when they meet a zero.
 *
 * Short ASCII strings are interned, because a history repeats a few names many times.
 */
import { TextDecoder } from 'node:util'
import { TrialError } from '../base/trial-error.ts'
import type { ByteSource } from './byte-source.ts'

/** Thrown when a form continues beyond the window; not an error. */
export const NEED_MORE: unique symbol = Symbol('need more')

const CHUNK = 1 << 18
/** The size limit of one operation. */
const MAX_BYTES = 1 << 28
const INTERNED = 1 << 13
const LONGEST_INTERNED = 40
const DECODER = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

export class ByteWindow {
  /** Line of the byte at `at`, from 1. Maintained by the parser. */
  protected line = 1
  /** Line on which the last operation begins. */
  begun = 1
  /** What is missing at the end of the file, in a sentence. Undefined: nothing. */
  missing: string | undefined = undefined
  /** Operations parsed so far. */
  protected parsed = 0
  protected bytes: Buffer
  protected at = 0
  protected end = 0
  /** The source has no bytes after `end`. */
  protected drained = false
  private readonly source: ByteSource
  private readonly chunk: number
  private readonly strings: (string | undefined)[] = Array.from({ length: INTERNED }, () => undefined)
  private readonly hashes = new Int32Array(INTERNED)

  /** `chunk`: bytes read at a time; tests make it small. */
  constructor(source: ByteSource, chunk = CHUNK) {
    this.source = source
    this.chunk = chunk
    this.bytes = Buffer.allocUnsafe(chunk + 1)
    this.more(0)
  }

  /** Drops the bytes before `from`, moves `at` there, and reads another chunk if there is one. */
  protected more(from: number): void {
    if (from > 0) this.bytes.copyWithin(0, from, this.end)
    this.end -= from
    this.at = 0
    this.bytes[this.end] = 0
    if (this.drained) return
    const room = this.bytes.length - 1
    if (this.end === room) {
      if (room >= MAX_BYTES)
        throw new TrialError(
          'input',
          `line ${this.line}: one operation of more than ${MAX_BYTES >> 20} MiB.`,
          'Is the file a history?',
        )
      const larger = Buffer.allocUnsafe(room * 2 + 1)
      this.bytes.copy(larger, 0, 0, this.end)
      this.bytes = larger
    }
    // A form that filled the old window is parsed again from its start after each call. Fill the whole larger window
    // now, so that this happens once for each doubling of the window, not for each chunk.
    const until = this.end === room ? this.bytes.length - 1 : Math.min(this.end + this.chunk, this.bytes.length - 1)
    do {
      const got = this.source.read(this.bytes, this.end, until - this.end)
      if (got === 0) this.drained = true
      this.end += got
    } while (this.end >= room && this.end < until && !this.drained)
    this.bytes[this.end] = 0
  }

  /**
   * Leaves out an operation that is cut off at the end of the file, as in a file that is still being written. Returns
   * false if something else is wrong: the file holds no whole operation, or another operation begins before this one
   * ends. `type`: how the format writes the name of the field `type`, which each operation has once.
   */
  protected leaveOut(start: number, type: string): boolean {
    if (this.parsed === 0) return false
    const rest = this.bytes.subarray(start, this.end)
    const first = rest.indexOf(type)
    if (first !== -1 && rest.includes(type, first + 1)) return false
    this.missing = `Line ${this.begun} holds only the beginning of an operation, as in a file that is still being written. It was left out.`
    this.at = this.end
    return true
  }

  /**
   * Accepts that the bracket is missing which closes the list of operations. False: the file holds no whole operation.
   */
  protected leaveOpen(bracket: string): boolean {
    if (this.parsed === 0) return false
    this.missing = `The closing '${bracket}' is missing, as in a file that is cut off or still being written.`
    return true
  }

  /**
   * Decodes ASCII bytes. Mostly returns the same object for the same short text. `hash`: of all bytes, where each byte
   * gives `hash * 31 + byte`.
   */
  protected ascii(from: number, to: number, hash: number): string {
    const length = to - from
    const { bytes } = this
    if (length > LONGEST_INTERNED) return bytes.toString('latin1', from, to)
    const slot = (hash ^ (hash >>> 13)) & (INTERNED - 1)
    const interned = this.strings[slot]
    if (interned !== undefined && this.hashes[slot] === hash && interned.length === length) {
      let i = 0
      while (i < length && interned.charCodeAt(i) === bytes[from + i]) i++
      if (i === length) return interned
    }
    const text = bytes.toString('latin1', from, to)
    this.strings[slot] = text
    this.hashes[slot] = hash
    return text
  }

  /** @throws TrialError('input') when the bytes are not UTF-8 */
  protected utf8(from: number, to: number): string {
    try {
      return DECODER.decode(this.bytes.subarray(from, to))
    } catch {
      throw new TrialError(
        'input',
        `line ${this.line}: not UTF-8.`,
        'Histories are text in UTF-8; binary values are written as text, for example in base64. From Windows: iconv -f WINDOWS-1252 -t UTF-8 FILE',
      )
    }
  }

  /** Call this where an operation must begin, because an excerpt would not show the mark. @throws TrialError('input') */
  protected refuseByteOrderMark(): void {
    const { bytes, at } = this
    if (bytes[at] !== 0xef) return
    if (this.end - at < 3 && !this.drained) throw NEED_MORE
    if (bytes[at + 1] === 0xbb && bytes[at + 2] === 0xbf)
      throw new TrialError(
        'input',
        `line ${this.line}: a byte order mark in the middle of the history, as in files that were joined.`,
        'Save each file as UTF-8 without that mark before you join them.',
      )
  }

  /** The rest of the line from `from`, shortened, for errors. */
  protected excerpt(from: number): string {
    let to = from
    while (to < this.end && this.bytes[to] !== 10 && to - from < 61) to++
    const text = this.bytes.toString('utf8', from, Math.min(to, from + 60)).replace(/\r$/, '')
    return to - from > 60 ? `${text}...` : text
  }
}
