/**
 * Reads histories in JSON from bytes: one operation a line, or a list of operations, pretty-printed or not; unknown
 * keys are kept. Unlike `JSON.parse`, it keeps an integer that no double can represent as text (`~n…`, see
 * `scalar-text.ts`), and rejects duplicate fields and too deep nesting. lossless-json takes five times as long for a
 * million operations, which would more than double the time of `trial check`.
 *
 * Bytes are compared with ASCII codes: 0x22 `"`, 0x2c `,`, 0x2d `-`, 0x2e `.`, 0x3a `:`, 0x5b `[`, 0x5c `\`, 0x5d `]`,
 * 0x65 `e`, 0x7b `{`, 0x7d `}`.
 */
import { TrialError } from '../base/trial-error.ts'
import type { ByteSource } from './byte-source.ts'
import { ByteWindow, NEED_MORE } from './byte-window.ts'
import { ListStack } from './list-stack.ts'
import { OperationFields, type ReadOperation, setOwn } from './operation-fields.ts'
import type { Json } from './operation.ts'
import { floatText, integerText, MAX_DIGITS_READ, tooManyDigits } from './scalar-text.ts'
import { MAX_VALUE_DEPTH } from './validate.ts'

const NUMBER = /^-?(?:0|[1-9]\d*)(?:(\.\d+)?(?:[eE][+-]?\d+)?)$/
/** Any number with this many digits is a safe integer. */
const SAFE_DIGITS = 15
/** Bytes of the line that an error shows before the place that is wrong. */
const SHOWN_BEFORE = 40
const HINT = 'A history has one JSON object a line, or a list of them.'
/** By byte; 1: the byte may stand in a number. */
const IN_NUMBER = new Uint8Array(256)
for (const character of '0123456789+-.eE') IN_NUMBER[character.charCodeAt(0)] = 1

export class JsonLinesParser extends ByteWindow {
  private readonly fields = new OperationFields()
  private readonly lists = new ListStack()
  /** Start of the current line, or of the operation that begins on it. */
  private lineStart = 0
  /** Whether the operations are elements of a list, and whether it was closed. */
  private list: 'none' | 'open' | 'closed' = 'none'
  /**
   * The last line break in the window. In a file with one operation a line, each operation before it lies whole in the
   * window. The parser reads more of the file before it begins with what follows the break, because an operation that
   * is cut off there would have to be parsed twice.
   */
  private lastBreak = -1

  constructor(source: ByteSource, chunk?: number) {
    super(source, chunk)
    this.findBreak()
  }

  get isClosed(): boolean {
    return this.list === 'closed'
  }

  /** The next operation; undefined at the end. @throws TrialError('input') with the line */
  next(): ReadOperation | undefined {
    for (;;) {
      this.skipBetween()
      // After the last line break, read more of the file first (see `lastBreak`). In a list, parse up to the end of the
      // window instead, because a list may have no line breaks at all.
      if ((this.at > this.lastBreak && this.list === 'none') || this.at === this.end) {
        if (!this.drained) {
          this.more(this.at)
          this.findBreak()
          continue
        }
        if (this.at === this.end) return this.finish()
      }
      const start = this.at
      this.begun = this.line
      const last = this.drained
      try {
        const operation = this.operation()
        this.parsed++
        return operation
      } catch (error) {
        if (error !== NEED_MORE) throw error
        if (last) {
          // A file that is still being written may end within an operation.
          if (this.leaveOut(start, '"type"')) return undefined
          throw this.malformed(start)
        }
        this.line = this.begun
        this.more(start)
        this.findBreak()
      }
    }
  }

  private finish(): undefined {
    if (this.list === 'open' && this.missing === undefined && !this.leaveOpen(']'))
      throw new TrialError('input', `line ${this.line}: it ends before its closing ']'.`, HINT)
  }

  private findBreak(): void {
    this.lastBreak = this.end === 0 ? -1 : this.bytes.lastIndexOf(10, this.end - 1)
  }

  /** Skips blanks, commas, and the brackets around a list of operations. */
  private skipBetween(): void {
    const { bytes, end } = this
    let { at } = this
    for (; at < end; at++) {
      const byte = bytes[at]!
      if (byte === 10) this.line++
      else if (byte === 0x5b && this.list === 'none' && this.parsed === 0) this.list = 'open'
      else if (byte === 0x5d && this.list === 'open') this.list = 'closed'
      else if (byte !== 32 && byte !== 13 && byte !== 9 && byte !== 0x2c) break
    }
    this.at = at
  }

  private operation(): ReadOperation {
    const start = (this.lineStart = this.at)
    this.refuseByteOrderMark()
    if (this.list === 'closed')
      throw new TrialError('input', `line ${this.line}: '${this.excerpt(start)}' follows the end of the history.`, HINT)
    if (this.bytes[start] !== 0x7b) throw this.notAnOperation(start)
    this.at++
    const { fields } = this
    fields.clear()
    this.lists.clear()
    if (this.skipSpace() === 0x7d) this.at++
    else {
      for (;;) {
        const name = this.key()
        if (!fields.set(name, this.value(1)))
          throw new TrialError(
            'input',
            `line ${this.line}: '${name}' occurs twice.`,
            'Every field of an operation is written once.',
          )
        const byte = this.skipSpace()
        this.at++
        if (byte === 0x7d) break
        if (byte !== 0x2c) throw this.malformed(this.lineStart)
        this.skipSpace()
      }
    }
    return fields.build(this.begun)
  }

  /** The next byte that is not blank. */
  private skipSpace(): number {
    const byte = this.bytes[this.at]!
    return byte > 32 ? byte : this.skipSpaces()
  }

  private skipSpaces(): number {
    const { bytes, end } = this
    for (; this.at < end; this.at++) {
      const byte = bytes[this.at]!
      if (byte === 10) {
        this.line++
        this.lineStart = this.at + 1
      } else if (byte !== 32 && byte !== 9 && byte !== 13) return byte
    }
    throw NEED_MORE
  }

  private key(): string {
    if (this.bytes[this.at] !== 0x22) throw this.malformed(this.lineStart)
    this.at++
    const name = this.text()
    if (this.skipSpace() !== 0x3a) throw this.malformed(this.lineStart)
    this.at++
    return name
  }

  private value(depth: number): Json {
    const byte = this.skipSpace()
    switch (byte) {
      case 0x22:
        this.at++
        return this.text()
      case 0x5b:
        return this.array(depth)
      case 0x7b:
        return this.object(depth)
      case 0x74:
        return this.literal('true', true)
      case 0x66:
        return this.literal('false', false)
      case 0x6e:
        return this.literal('null', null)
      default:
        return this.number(byte)
    }
  }

  private array(depth: number): Json {
    this.checkDepth(depth)
    this.at++
    if (this.skipSpace() === 0x5d) {
      this.at++
      return []
    }
    const { lists } = this
    const base = lists.top
    for (;;) {
      this.smallIntegers()
      lists.push(this.value(depth + 1))
      const byte = this.skipSpace()
      this.at++
      if (byte === 0x5d) return lists.take(base)
      if (byte !== 0x2c) throw this.malformed(this.lineStart)
    }
  }

  /**
   * Fast loop for `12,34,`, the content of most long lists. Stops before any other value and before the last element.
   */
  private smallIntegers(): void {
    const { bytes, lists } = this
    for (let { at } = this; ; this.at = at) {
      let digit = bytes[at]! - 48
      if (digit < 1 || digit > 9) return
      let value = 0
      for (; digit >= 0 && digit <= 9; digit = bytes[at]! - 48) {
        value = value * 10 + digit
        at++
      }
      if (bytes[at] !== 0x2c || at - this.at > SAFE_DIGITS) return
      at++
      lists.push(value)
    }
  }

  private object(depth: number): Json {
    this.checkDepth(depth)
    this.at++
    const object: { [key: string]: Json } = {}
    if (this.skipSpace() === 0x7d) {
      this.at++
      return object
    }
    for (;;) {
      const name = this.key()
      const value = this.value(depth + 1)
      if (Object.hasOwn(object, name))
        throw new TrialError(
          'input',
          `line ${this.line}: '${name}' occurs twice in one object.`,
          'Which of the two is meant cannot be told.',
        )
      setOwn(object, name, value)
      const byte = this.skipSpace()
      this.at++
      if (byte === 0x7d) return object
      if (byte !== 0x2c) throw this.malformed(this.lineStart)
      this.skipSpace()
    }
  }

  private checkDepth(depth: number): void {
    if (depth >= MAX_VALUE_DEPTH)
      throw new TrialError('input', `line ${this.line}: nested more than ${MAX_VALUE_DEPTH} levels deep.`)
  }

  private literal<T extends Json>(text: string, value: T): T {
    if (this.at + text.length > this.end) throw NEED_MORE
    for (let i = 1; i < text.length; i++)
      if (this.bytes[this.at + i] !== text.charCodeAt(i)) throw this.malformed(this.lineStart)
    this.at += text.length
    return value
  }

  private number(first: number): Json {
    const { bytes, end } = this
    const start = this.at
    let at = start
    const negative = first === 0x2d
    if (negative) at++
    let value = 0
    const digits = at
    for (; ; at++) {
      const digit = bytes[at]! - 48
      if (digit < 0 || digit > 9) break
      value = value * 10 + digit
    }
    if (at - digits > MAX_DIGITS_READ) throw tooManyDigits(this.line)
    if (at >= end) throw NEED_MORE
    const next = bytes[at]!
    const count = at - digits
    if (count > 0 && count <= SAFE_DIGITS && next !== 0x2e && (next | 0x20) !== 0x65) {
      if (count > 1 && bytes[digits] === 48) throw this.malformed(this.lineStart)
      this.at = at
      return negative && value !== 0 ? -value : value
    }
    return this.unusualNumber(start)
  }

  private unusualNumber(start: number): Json {
    let at = start
    while (at < this.end && at - start <= MAX_DIGITS_READ && IN_NUMBER[this.bytes[at]!] === 1) at++
    if (at === this.end) throw NEED_MORE
    if (at - start > MAX_DIGITS_READ) throw tooManyDigits(this.line)
    const text = this.bytes.toString('latin1', start, at)
    if (!NUMBER.test(text)) throw this.malformed(this.lineStart)
    this.at = at
    return /^-?\d+$/.test(text) ? integerText(text) : floatText(text)
  }

  /** A string after its opening quote. By the hash, `ascii` finds an equal string that was read before. */
  private text(): string {
    const { bytes } = this
    const start = this.at
    let hash = 0
    for (let at = start; ; at++) {
      const byte = bytes[at]!
      if (byte === 0x22) {
        this.at = at + 1
        return this.ascii(start, at, hash)
      }
      if (byte === 0x5c || byte >= 0x80 || byte < 0x20) return this.unusualText(start)
      hash = (Math.imul(hash, 31) + byte) | 0
    }
  }

  /** A string with escapes or characters beyond ASCII. */
  private unusualText(start: number): string {
    const { bytes, end } = this
    for (let at = start; at < end; at++) {
      const byte = bytes[at]!
      if (byte === 0x5c) at++
      else if (byte === 10) throw this.malformed(this.lineStart)
      else if (byte === 0x22) {
        this.at = at + 1
        const quoted = this.utf8(start - 1, at + 1)
        try {
          return JSON.parse(quoted) as string
        } catch {
          throw this.malformed(this.lineStart)
        }
      }
    }
    throw NEED_MORE
  }

  private malformed(start: number): TrialError {
    // The cause may be far behind the start of a long line.
    const from = this.at - start > SHOWN_BEFORE ? this.at - SHOWN_BEFORE : start
    return new TrialError(
      'input',
      `line ${this.line}: not JSON: ${from === start ? '' : '...'}${this.excerpt(from)}`,
      HINT,
    )
  }

  private notAnOperation(start: number): TrialError {
    let to = this.bytes.indexOf(10, start)
    if (to === -1 || to > this.end) {
      if (!this.drained && this.end - start < 1_000_000) throw NEED_MORE
      to = this.end
    }
    try {
      if (this.list === 'none') JSON.parse(this.bytes.toString('utf8', start, to))
    } catch {
      return this.malformed(start)
    }
    return new TrialError(
      'input',
      `line ${this.line}: not an operation, an object is expected.`,
      'One JSON object a line: {"index":0,"time":0,"process":0,"type":"invoke","f":"send","value":[...]}',
    )
  }
}
