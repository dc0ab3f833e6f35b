/** Key and value of a record as text, for people. */
import { showInvisible } from '../../../base/text/plain-text.ts'
import { mixBytes } from '../../../base/random.ts'
import { decodeUtf8 } from '../../../base/text/utf8.ts'
import { isSecretName } from '../../../base/secrets/env-file.ts'
import { RECORD_IDS } from '../../../base/names/record-ids.ts'
import { shortened } from '../../../base/text/shortened.ts'

/** Longest text of a record in characters. */
const LONGEST = 200

/** The text of a key or value that is not its UTF-8, such as one in Avro. */
export type Decoded = (bytes: Uint8Array, part: 'key' | 'value') => string | undefined

/** Tells the keys and values of a trial apart, and shows no secret. */
export const fingerprintOf = (bytes: Uint8Array): string => `${mixBytes(1, bytes)}/${mixBytes(2, bytes)}`

/** The trial adds this header to each record, to recognize it. */
const TRIAL_HEADER = /^(?:trial-)?id: (?:\d+\/(?:\d+|-)|null)$/
const LONGEST_HEADER = 120
const MAX_HIDDEN_IDS = 100

interface Header {
  readonly key: string
  readonly value: Uint8Array | null
}

/**
 * `user-17: {"amount":5}`; without a key only the value. Its headers come after it, as in `[reason: timeout]`,
 * and so does an id that only the rest of a long text has.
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
  const shown = shortened(text, LONGEST)
  const seen = new Set<string>(shown.match(RECORD_IDS))
  const hiddenIn = (part: string): string[] =>
    (part.match(RECORD_IDS) ?? []).filter(id => !seen.has(id) && seen.add(id))
  const hidden = [
    ...(shown === text ? [] : hiddenIn(text)),
    ...headers.flatMap(header => {
      const content = header.value === null ? 'null' : decodeUtf8(header.value)
      // A trace does not know the credentials that records carry.
      const whole = showInvisible(
        `${header.key}: ${isSecretName(header.key) ? hiddenIn(content).join(' ') || '…' : content}`,
      )
      const cut = shortened(whole, LONGEST_HEADER)
      return TRIAL_HEADER.test(whole)
        ? []
        : [cut, ...(cut === whole ? [] : hiddenIn(whole).filter(id => !cut.includes(id)))]
    }),
  ]
  return hidden.length === 0 ? shown : `${shown} [${hidden.slice(0, MAX_HIDDEN_IDS).join(', ')}]`
}
