/**
 * Scalars without a JSON form, as strings that begin with `~`, in the manner of Transit (cognitect/transit-format):
 *
 *     ~:name   keyword     ~n123…  integer too exact for a double   ~f1.5M  decimal (EDN: 1.5M)
 *     ~$name   symbol      ~r1/3   ratio                            ~ca     character (or its EDN name)
 *     ~t…      instant     ~u…     UUID                             ~zNaN   NaN, Infinity, -Infinity
 *     ~~text   the text "~text"    ~=append  the text "append"
 *     ~f0.12…  without M: a fraction with too many digits for a double, or a number beyond its range
 *
 * The operators of micro-operations (`:append`, `:r`, ...) are an exception: these keywords become plain text, as in
 * JSON histories, and a string with the same text gets the prefix `~=`. So different EDN values always have different
 * JSON values, and no number is rounded.
 */
import { TrialError } from '../base/trial-error.ts'

const OPERATORS: ReadonlySet<string> = new Set([
  'append',
  'r',
  'w',
  'read',
  'write',
  'cas',
  'send',
  'poll',
  'add',
  'delete',
])

export function isOperator(name: string): boolean {
  return OPERATORS.has(name)
}

export function keywordText(name: string): string {
  return OPERATORS.has(name) ? name : `~:${name}`
}

/** JSON form of a string. */
export function stringText(text: string): string {
  if (text.charCodeAt(0) === 0x7e) return `~${text}`
  return OPERATORS.has(text) ? `~=${text}` : text
}

/** Marks the key of a map as text if it looks like an integer, so that it is written to EDN in quotes. */
export function textKey(key: string): string {
  return /^-?\d+$/.test(key) ? `~=${key}` : key
}

/**
 * A decimal integer of any length, with or without a sign. Beyond 2^53 it becomes a number only if that number prints
 * the same digits; otherwise it stays text.
 */
export function integerText(text: string): number | string {
  const value = Number(text)
  // `+ 0` turns -0 into 0.
  if (Number.isSafeInteger(value)) return value + 0
  const plain = text.startsWith('+') ? text.slice(1) : text
  return Number.isFinite(value) && decimalText(String(value)) === plain ? value : `~n${plain}`
}

/** A number of a history has at most this many characters: converting it takes quadratic time. */
export const MAX_DIGITS_READ = 10_000

export function tooManyDigits(line: number): TrialError {
  return new TrialError(
    'input',
    `line ${line}: a number of more than ${MAX_DIGITS_READ} digits.`,
    'A value that long is written as text, in quotes.',
  )
}

/**
 * The integer that a double prints. For 1e23 this is 10^23, as in the history, although the double itself is slightly
 * smaller.
 */
export function wholeOf(value: number): bigint {
  return BigInt(decimalText(String(value)))
}

/** This many digits distinguish any double from all others. */
const DIGITS_OF_DOUBLE = 17
/** Integers with more digits stay in exponent form. */
const MAX_DIGITS = 400

/**
 * A decimal fraction, perhaps with an exponent. Becomes a number, as in JSON, unless it has more digits than any
 * double needs, or is too large or too small for a double. Then it stays text, in the same form for equal numbers.
 */
export function floatText(text: string): number | string {
  const value = Number(text)
  // From 2^53 on, a double may have rounded an integer. Zero may be what is left of a tiny number, such as 1e-400. So
  // the digits of the text decide about both, further below.
  const isSmall = value !== 0 && Math.abs(value) < 2 ** 53
  // A text this short cannot have more digits.
  if (isSmall && text.length <= DIGITS_OF_DOUBLE) return value
  const { isNegative, digits, exponent } = decimalOf(text)
  if (exponent >= 0 && digits.length + exponent <= MAX_DIGITS)
    return integerText(`${isNegative ? '-' : ''}${digits}${'0'.repeat(exponent)}`)
  return isSmall && digits.length <= DIGITS_OF_DOUBLE ? value : `~f${decimalText(text)}`
}

interface Decimal {
  readonly isNegative: boolean
  /** Without zeros at either end; `0` for zero. */
  readonly digits: string
  readonly exponent: number
}

function decimalOf(text: string): Decimal {
  const [, sign, whole, fraction = '', exponent = '0'] = /^([+-]?)(\d+)\.?(\d*)(?:[eE]([+-]?\d+))?$/.exec(text)!
  const all = (whole! + fraction).replace(/^0+/, '')
  const digits = all.replace(/0+$/, '')
  if (digits === '') return { isNegative: false, digits: '0', exponent: 0 }
  return { isNegative: sign === '-', digits, exponent: Number(exponent) - fraction.length + all.length - digits.length }
}

/** The same text for equal numbers: `1.5` for `1.50` and for `15e-1`. */
export function decimalText(text: string): string {
  const { isNegative, digits, exponent } = decimalOf(text)
  const sign = isNegative ? '-' : ''
  if (Math.abs(exponent) > MAX_DIGITS) return `${sign}${digits}e${exponent}`
  if (exponent >= 0) return sign + digits + '0'.repeat(exponent)
  const padded = digits.padStart(1 - exponent, '0')
  return `${sign}${padded.slice(0, exponent)}.${padded.slice(exponent)}`
}

export function ratioText(numerator: string, denominator: string): number | string | undefined {
  let a = BigInt(numerator.startsWith('+') ? numerator.slice(1) : numerator)
  let b = BigInt(denominator)
  if (b === 0n) return undefined
  let x = a < 0n ? -a : a
  let y = b
  while (y !== 0n) [x, y] = [y, x % y]
  a /= x
  b /= x
  return b === 1n ? integerText(String(a)) : `~r${a}/${b}`
}

/** For display: `~:timeout` as `:timeout`, big numbers as numbers. */
export function showScalar(text: string): string {
  if (text.charCodeAt(0) !== 0x7e) return text
  const rest = text.slice(2)
  switch (text[1]) {
    case '~':
      return text.slice(1)
    case '=':
    case 'n':
    case 'f':
    case 'r':
    case 't':
    case 'u':
    case '$':
      return rest
    case ':':
      return `:${rest}`
    case 'c':
      return `\\${rest}`
    case 'z':
      return rest
    default:
      return text
  }
}
