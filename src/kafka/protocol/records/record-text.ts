/** Key and value of a record as text, for people. */
import { showInvisible } from '../../../base/plain-text.ts'
import { mixBytes } from '../../../base/random.ts'
import { decodeUtf8 } from '../../../base/utf8.ts'
import { RECORD_IDS } from '../../../base/record-ids.ts'

/** Longest text of a record in characters. */
const LONGEST = 200

/** The text of a key or value that is not its UTF-8, such as one in Avro. */
export type Decoded = (bytes: Uint8Array, part: 'key' | 'value') => string | undefined

/** Tells the keys and values of a trial apart, and shows no secret. */
export const fingerprintOf = (bytes: Uint8Array): string => `${mixBytes(1, bytes)}/${mixBytes(2, bytes)}`

const MAX_HIDDEN_IDS = 100

interface Header {
  readonly key: string
  readonly value: Uint8Array | null
}

/**
 * `user-17: {"amount":5}`; without a key only the value. An id that only a header or the rest of a long text has comes
 * after it: `[order-id: 1000017]`.
 */
export function recordText(
  key: Uint8Array | null,
  value: Uint8Array | null,
  decoded?: Decoded,
  headers: readonly Header[] = [],
): string {
  const held = value === null ? 'null' : (decoded?.(value, 'value') ?? decodeUtf8(value))
  // Keys and values may be binary.
  const text = showInvisible(key === null ? held : `${decoded?.(key, 'key') ?? decodeUtf8(key)}: ${held}`)
  const shown = text.length > LONGEST ? `${text.slice(0, LONGEST)}…` : text
  const seen = new Set<string>(shown.match(RECORD_IDS))
  const hiddenIn = (part: string): string[] =>
    (part.match(RECORD_IDS) ?? []).filter(id => !seen.has(id) && seen.add(id))
  const hidden = [
    ...(shown === text ? [] : hiddenIn(text)),
    ...headers.flatMap(header =>
      hiddenIn(header.value === null ? '' : decodeUtf8(header.value)).map(id => `${showInvisible(header.key)}: ${id}`),
    ),
  ]
  return hidden.length === 0 ? shown : `${shown} [${hidden.slice(0, MAX_HIDDEN_IDS).join(', ')}]`
}
