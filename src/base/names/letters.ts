/** Writes bytes as letters and digits with a checksum, so that a double click selects them and a typo is noticed. */
import { mixString } from '../random.ts'

const LETTERS = '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz'
const BASE = BigInt(LETTERS.length)
export const CHECK_LETTERS = 4
const SHORT_CHECK_LETTERS = 2
/** Longer numbers are converted in halves, because converting letter by letter takes quadratic time. */
const LETTERS_AT_ONCE = 64

export const letterCountOf = ({ length }: Uint8Array): number => Math.ceil((8 * length + 1) / Math.log2(LETTERS.length))

/** @param prefix text that the checksum covers too */
export function encodeLetters(bytes: Uint8Array, prefix = ''): string {
  // The bytes become one number. A first byte 1 keeps their leading zeros.
  const number = BigInt(`0x01${Buffer.from(bytes).toString('hex')}`)
  const payload = lettersOf(number, letterCountOf(bytes)).replace(/^0+/, '')
  return payload + checkOf(prefix + payload)
}

export function hasValidChecksum(letters: string, prefix = ''): boolean {
  const payload = letters.slice(0, -CHECK_LETTERS)
  return /^\w+$/.test(payload) && checkOf(prefix + payload) === letters.slice(-CHECK_LETTERS)
}

/** Drops the checksum and the leading 1 that `encodeLetters` adds. */
export const decodeLetters = (letters: string): Uint8Array =>
  Uint8Array.from(Buffer.from(numberOf(letters.slice(0, -CHECK_LETTERS)).toString(16).slice(1), 'hex'))

/** For a word that has to be short. Its checksum has fewer letters. @param prefix as for `encodeLetters` */
export function encodeNumber(number: bigint, prefix: string): string {
  const payload = lettersOf(number, number.toString(2).length).replace(/^0+(?=.)/, '')
  return payload + checkOf(prefix + payload).slice(0, SHORT_CHECK_LETTERS)
}

/** @returns undefined if the checksum is wrong */
export function decodeNumber(letters: string, prefix: string): bigint | undefined {
  const payload = letters.slice(0, -SHORT_CHECK_LETTERS)
  const isIntact = /^[\da-zA-Z]+$/.test(payload) && checkOf(prefix + payload).startsWith(letters.slice(payload.length))
  return isIntact ? numberOf(payload) : undefined
}

function checkOf(payload: string): string {
  let rest = BigInt(mixString(5, payload) >>> 0)
  let letters = ''
  for (let i = 0; i < CHECK_LETTERS; i++, rest /= BASE) letters += LETTERS[Number(rest % BASE)]!
  return letters
}

/** Writes a number in base 62, with leading zeros up to `length`. */
function lettersOf(value: bigint, length: number): string {
  if (length > LETTERS_AT_ONCE) {
    const half = length >> 1
    const unit = BASE ** BigInt(half)
    return lettersOf(value / unit, length - half) + lettersOf(value % unit, half)
  }
  let letters = ''
  for (let rest = value; letters.length < length; rest /= BASE) letters = LETTERS[Number(rest % BASE)]! + letters
  return letters
}

function numberOf(letters: string): bigint {
  if (letters.length > LETTERS_AT_ONCE) {
    const half = letters.length >> 1
    return numberOf(letters.slice(0, -half)) * BASE ** BigInt(half) + numberOf(letters.slice(-half))
  }
  let value = 0n
  for (const letter of letters) value = value * BASE + BigInt(LETTERS.indexOf(letter))
  return value
}
