/**
 * Names records by their content, for histories of clients that send no ids: `hello`, `user-17: {"amount":5}`, `null`.
 * Different contents have different names, but records with equal key and value have the same name, which
 * `numberEqualRecords` completes.
 *
 * A text is written as it is, or in quotes where it would be mistaken for another content. Other bytes are hexadecimal.
 */
import { mixBytes } from '../base/random.ts'
import { decodeUtf8, isUtf8Of } from '../base/text/utf8.ts'

export interface RecordContent {
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
}

/** Longer keys and values are shortened: a name is for people, and a history keeps one for each record. */
const LONGEST = 64
const KEPT = 24

export function recordName({ key, value }: RecordContent): string {
  const text = textOf(value)
  if (key !== null) {
    const name = textOf(key)
    return `${BEGINS_JSON.test(name) || name.includes(SEPARATOR) ? quoted(name) : name}${SEPARATOR}${text}`
  }
  // Without quotes the text `a: b` means the key a and the value b. No key without quotes begins like a JSON object.
  return text.includes(SEPARATOR) && !BEGINS_JSON.test(text) ? quoted(text) : text
}

const SEPARATOR = ': '
const BEGINS_JSON = /^[[{]/
/** Texts that would be taken for something else, or that cannot be printed. */
const UNCLEAR = /^(?:$|null$|0x|")|\p{C}|\uFFFD|… \d+ bytes/u

function textOf(bytes: Uint8Array | null): string {
  if (bytes === null) return 'null'
  if (bytes.length > LONGEST) return shortened(bytes)
  const text = decodeUtf8(bytes)
  if (!UNCLEAR.test(text)) return text
  return isUtf8Of(bytes, text) ? JSON.stringify(text) : hexadecimal(bytes)
}

const quoted = (text: string): string => (text.startsWith('"') ? text : JSON.stringify(text))

const hexadecimal = (bytes: Uint8Array): string =>
  `0x${Array.from(bytes, byte => byte.toString(16).padStart(2, '0')).join('')}`

/** The beginning, the size, and a hash of all bytes. */
function shortened(bytes: Uint8Array): string {
  const hash = HASH_SEEDS.map(seed => (mixBytes(seed, bytes) >>> 0).toString(16).padStart(8, '0')).join('')
  // The last character may be cut in two.
  const text = decodeUtf8(bytes.subarray(0, KEPT)).replace(/\uFFFD$/, '')
  const begin = /[^\P{C}\n\r\t]|\uFFFD/u.test(text)
    ? hexadecimal(bytes.subarray(0, KEPT / 2))
    : JSON.stringify(text).slice(1, -1).replaceAll('\\"', '"')
  return `${begin}… ${bytes.length} bytes ${hash}`
}

/** Two hashes of 32 bits: one alone would be equal for some pair of a hundred thousand records. */
const HASH_SEEDS = [0x243f6a88, 0x13198a2e]
