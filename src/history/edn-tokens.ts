/**
 * The tokens of EDN: numbers, symbols, keywords, characters and strings, as JSON values (see `scalar-text.ts`). Any
 * method throws `NEED_MORE` when the window ends within its token.
 */
import { TrialError } from '../base/trial-error.ts'
import { ByteWindow, NEED_MORE } from './byte-window.ts'
import type { Json } from './operation.ts'
import {
  decimalText,
  floatText,
  integerText,
  keywordText,
  MAX_DIGITS_READ,
  ratioText,
  tooManyDigits,
} from './scalar-text.ts'

const FRACTION = /^[+-]?(?:0|[1-9]\d*)(?:(\.\d*)?([eE][+-]?\d+)?)M?$/
const INTEGER = /^[+-]?(?:0|[1-9]\d*)N?$/
const RATIO = /^([+-]?\d+)\/(\d+)$/
const HEX = /^([+-]?)0[xX]([\da-fA-F]+)N?$/
const CHARACTER = /^(?:newline|return|space|tab|formfeed|backspace|u[\da-fA-F]{4}|o[0-7]{1,3}|[^])$/u
/** A JavaScript number holds every integer of up to this many digits exactly. */
const SAFE_DIGITS = 15
const HINT =
  'A history in EDN has one map an operation: {:index 0, :time 0, :process 0, :type :invoke, :f :read, :value nil}'

/** By byte; 1: the byte ends a token. */
const DELIMITER = new Uint8Array(256)
for (const character of ' \t\r\n,()[]{}";\f\v') DELIMITER[character.charCodeAt(0)] = 1

export abstract class EdnTokens extends ByteWindow {
  private readonly keywords = new Map<string, string>()

  /**
   * Parses an integer of usual size. Returns undefined for anything else, and leaves the position unchanged. `first`:
   * the byte at the position.
   */
  protected integer(first: number): number | undefined {
    const { bytes, end } = this
    let { at } = this
    if (first === 0x2d || first === 0x2b) at++
    const digits = at
    let value = 0
    for (; ; at++) {
      const digit = bytes[at]! - 48
      if (digit < 0 || digit > 9) break
      value = value * 10 + digit
    }
    if (at >= end) throw NEED_MORE
    const count = at - digits
    if (count === 0 || count > SAFE_DIGITS || DELIMITER[bytes[at]!] === 0 || (count > 1 && bytes[digits] === 48))
      return undefined
    this.at = at
    return first === 0x2d && value !== 0 ? -value : value
  }

  /** nil, true, false, every other number, or a symbol. */
  protected symbol(): Json {
    const start = this.at
    const line = this.line
    const token = this.token()
    switch (token) {
      case 'nil':
        return null
      case 'true':
        return true
      case 'false':
        return false
      default:
    }
    if (/^[+-]?\d/.test(token)) {
      if (token.length > MAX_DIGITS_READ) throw tooManyDigits(line)
      if (INTEGER.test(token)) return integerText(token.replace('N', ''))
      const ratio = RATIO.exec(token)
      const number = ratio === null ? this.otherNumber(token) : ratioText(ratio[1]!, ratio[2]!)
      if (number !== undefined) return number
      throw this.wrong(`'${token.slice(0, 60)}' is no number.`)
    }
    if (!/^[\p{L}*!_?$%&=<>|+\-.][\p{L}\p{N}*!_?$%&=<>|+\-.#:'/]*$|^\/$/u.test(token)) {
      this.line = line
      throw this.wrong(`not EDN: ${this.excerpt(start)}`)
    }
    return `~$${token}`
  }

  private otherNumber(token: string): Json | undefined {
    const hex = HEX.exec(token)
    if (hex !== null) return integerText(String(BigInt(`0x${hex[2]}`) * (hex[1] === '-' ? -1n : 1n)))
    if (!FRACTION.test(token)) return undefined
    return token.endsWith('M') ? `~f${decimalText(token.slice(0, -1))}M` : floatText(token)
  }

  /** The name of a keyword, without its colon. */
  protected name(): string {
    this.at++
    const name = this.token()
    if (name === '' || name === ':' || name.startsWith(':')) throw this.wrong(`not EDN: :${this.excerpt(this.at)}`)
    return name
  }

  protected keyword(): string {
    const name = this.name()
    let text = this.keywords.get(name)
    if (text === undefined) {
      text = keywordText(name)
      if (this.keywords.size < 10_000) this.keywords.set(name, text)
    }
    return text
  }

  protected character(): Json {
    this.at++
    if (this.at === this.end) throw NEED_MORE
    // The character may itself be a delimiter.
    const start = this.at
    if (DELIMITER[this.bytes[start]!] === 1) this.at++
    const rest = this.at > start ? String.fromCharCode(this.bytes[start]!) : this.token()
    if (!CHARACTER.test(rest)) throw this.wrong(`there is no character \\${rest.slice(0, 20)}.`)
    return `~c${rest}`
  }

  /**
   * Everything up to a delimiter. Below, `high` is the bitwise or of all bytes, which is under 0x80 for ASCII, and
   * `hash` is the hash that `ByteWindow#ascii` needs.
   */
  protected token(): string {
    const { bytes, end } = this
    const start = this.at
    let hash = 0
    let high = 0
    for (let at = start; at < end; at++) {
      const byte = bytes[at]!
      if (DELIMITER[byte] === 1) {
        this.at = at
        return high < 0x80 ? this.ascii(start, at, hash) : this.utf8(start, at)
      }
      high |= byte
      hash = (Math.imul(hash, 31) + byte) | 0
    }
    if (this.drained) {
      this.at = end
      return this.utf8(start, end)
    }
    throw NEED_MORE
  }

  protected string(): string {
    const { bytes, end } = this
    const start = ++this.at
    let hash = 0
    let high = 0
    let escaped = false
    for (let at = start; at < end; at++) {
      const byte = bytes[at]!
      if (byte === 0x22) {
        this.at = at + 1
        if (high < 0x80 && !escaped) return this.ascii(start, at, hash)
        const text = this.utf8(start, at)
        return escaped ? this.unescape(text) : text
      }
      if (byte === 0x5c) {
        escaped = true
        at++
      } else if (byte === 10) this.line++
      high |= byte
      hash = (Math.imul(hash, 31) + byte) | 0
    }
    throw NEED_MORE
  }

  private unescape(text: string): string {
    return text.replace(/\\(u[\da-fA-F]{4}|[0-7]{1,3}|[^])/g, (_, escape: string) => {
      const first = escape[0]!
      if (first === 'u' && escape.length === 5) return String.fromCharCode(Number.parseInt(escape.slice(1), 16))
      if (first >= '0' && first <= '7') return String.fromCharCode(Number.parseInt(escape, 8))
      const plain = { t: '\t', r: '\r', n: '\n', b: '\b', f: '\f', '"': '"', '\\': '\\' }[first]
      if (plain === undefined) throw this.wrong(`there is no escape \\${first}.`)
      return plain
    })
  }

  protected wrong(what: string): TrialError {
    return new TrialError('input', `line ${this.line}: ${what}`, HINT)
  }
}
