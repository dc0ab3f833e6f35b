/**
 * Finds the ids of input records (numbers from 1 000 000 to 1 999 999) in binary data without a known schema, so that
 * the verdict can tell which record a side effect belongs to. It tries common encodings, and also shows bytes as text.
 */
import { isUtf8 } from 'node:buffer'
import { decodeUtf8 } from '../../../base/text/utf8.ts'
import { WHOLE_ID } from '../../../base/names/record-ids.ts'

/** An encoding counts for a sink if this share of the sink's binary side effects has an id in it. */
const MIN_SHARE = 0.2
// oxlint-disable-next-line no-control-regex
const CONTROL = /[\u0000-\u0008\u000e-\u001f\u007f-\u009f]/g

const isId = (number: number): boolean => Number.isInteger(number) && number >= 1_000_000 && number < 2_000_000

/** Reads a varint. An id needs three bytes, and up to four when zigzag encoding has doubled it. */
function varintAt(bytes: Buffer, at: number): number {
  let value = 0
  for (let index = 0; index < 4 && at + index < bytes.length; index++) {
    value += (bytes[at + index]! & 0x7f) * 128 ** index
    if (bytes[at + index]! < 0x80) return value
  }
  return NaN
}

const digits = (text: string): number => (WHOLE_ID.test(text) ? Number(text) : NaN)

/** The size of each encoding, and the number that it reads at a position. */
const ENCODINGS: readonly (readonly [number, (bytes: Buffer, at: number) => number])[] = [
  // ASCII digits. The bytes around them are ignored, because a length or a number may look like a further digit.
  [7, (bytes, at) => (bytes[at] === 0x31 ? digits(bytes.toString('latin1', at, at + 7)) : NaN)],
  // The bytes of `uuidOf`.
  [
    5,
    (bytes, at) =>
      bytes[at] === 0xa1 && bytes[at + 4] === 0xa0 ? digits(bytes.toString('hex', at, at + 4).slice(1)) : NaN,
  ],
  [3, varintAt],
  [3, (bytes, at) => varintAt(bytes, at) / 2],
  [4, (bytes, at) => bytes.readUInt32BE(at)],
  [4, (bytes, at) => bytes.readUInt32LE(at)],
  [8, (bytes, at) => bytes.readDoubleBE(at)],
  [8, (bytes, at) => bytes.readDoubleLE(at)],
]

export const isText = (bytes: Uint8Array): boolean => isUtf8(bytes) && decodeUtf8(bytes).search(CONTROL) < 0

/** Replaces control characters by U+FFFD, not by escapes, whose digits would join those of an id. */
export const textOfBytes = (bytes: Uint8Array): string => decodeUtf8(bytes).replace(CONTROL, '\uFFFD')

/** An id as a varint may happen to be valid UTF-8, but never ASCII. */
export const mayHideIds = (bytes: Uint8Array): boolean => bytes.some(byte => byte < 9 || byte >= 0x7f)

/** For each encoding the ids that it finds. */
function idsByEncoding(parts: readonly Uint8Array[], isKnown: (id: number) => boolean): readonly number[][] {
  const buffers = parts.map(part => Buffer.from(part.buffer, part.byteOffset, part.length))
  const binary = buffers.filter(part => !isText(part))
  return ENCODINGS.map(([size, read]) => {
    const ids = new Set<number>()
    // Only varints are sought in text, where the digits of a longer number must not count as an id.
    for (const bytes of size === 3 ? buffers : binary)
      for (let at = 0; at + size <= bytes.length; at++) {
        const id = read(bytes, at)
        if (isId(id) && isKnown(id)) ids.add(id)
      }
    return [...ids]
  })
}

/** Returns every number in the bytes that could be an id, even by coincidence. */
export const possibleIds = (bytes: Uint8Array, isKnown: (id: number) => boolean = () => true): readonly number[] =>
  mayHideIds(bytes) ? [...new Set(idsByEncoding([bytes], isKnown).flat())] : []

/**
 * Returns the ids of each side effect of one sink. Any few bytes may be an id by coincidence, so an encoding counts
 * only if it is usual in that sink. If a side effect has several ids, it drops those that are the only id of another.
 */
export function encodedIds(
  effects: readonly (readonly Uint8Array[])[],
  known: ReadonlySet<number>,
): readonly (readonly number[])[] {
  const found = effects.map(parts => idsByEncoding(parts, id => known.has(id)))
  const isUsual = ENCODINGS.map((_, at) => found.filter(ids => ids[at]!.length > 0).length >= MIN_SHARE * found.length)
  const candidates = found.map(ids => [...new Set(ids.filter((_, at) => isUsual[at]).flat())])
  const alone = new Set(candidates.filter(ids => ids.length === 1).flat())
  return candidates.map(ids => {
    const own = ids.filter(id => !alone.has(id))
    return own.length === 0 ? ids : own
  })
}

/** Formats bytes for reports, as in `1000001 in \xff\x00\x0fBA`. Text stays text, so that its secrets are masked. */
export function shownBytes(bytes: Uint8Array, isKnown: (id: number) => boolean): string {
  const ids = possibleIds(bytes, isKnown)
  if (ids.length === 0 && isText(bytes)) return decodeUtf8(bytes)
  const shown = Array.from(bytes, byte =>
    byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : `\\x${byte.toString(16).padStart(2, '0')}`,
  ).join('')
  return ids.length === 0 ? shown : `${ids.join(', ')} in ${shown}`
}
