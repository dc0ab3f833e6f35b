/** Key and value of a record as text, for people. */
import { showInvisible } from '../../base/plain-text.ts'
import { mixBytes } from '../../base/random.ts'
import { decodeUtf8 } from '../../base/utf8.ts'

/** Longest text of a record in characters. */
const LONGEST = 200

/** The text of a key or value that is not its UTF-8, such as one in Avro. */
export type Decoded = (bytes: Uint8Array, part: 'key' | 'value') => string | undefined

/** Tells the keys and values of a trial apart, and shows no secret. */
export const fingerprintOf = (bytes: Uint8Array): string => `${mixBytes(1, bytes)}/${mixBytes(2, bytes)}`

/** `user-17: {"amount":5}`; without a key only the value. */
export function recordText(key: Uint8Array | null, value: Uint8Array | null, decoded?: Decoded): string {
  const held = value === null ? 'null' : (decoded?.(value, 'value') ?? decodeUtf8(value))
  // Keys and values may be binary.
  const text = showInvisible(key === null ? held : `${decoded?.(key, 'key') ?? decodeUtf8(key)}: ${held}`)
  return text.length > LONGEST ? `${text.slice(0, LONGEST)}…` : text
}
