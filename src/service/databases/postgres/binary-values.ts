/**
 * Decodes the parameters that drivers send in PostgreSQL's binary format. A message need not name their types, so each
 * type is guessed from the bytes. That is enough to show a value and to find a record's id in it, but nothing else may
 * rely on the guess.
 */
import { isUtf8 } from 'node:buffer'

export interface BoundValue {
  /** Null for NULL. */
  readonly bytes: Buffer | null
  readonly isBinary: boolean
}

const JSONB_VERSION = 1
const NEGATIVE = 0x4000

/** The parameters of a Bind message. */
export function boundValues(message: Uint8Array): readonly BoundValue[] {
  const view = Buffer.from(message.buffer, message.byteOffset, message.length)
  let at = view.indexOf(0, view.indexOf(0, 5) + 1) + 1
  const formats = Array.from({ length: view.readUInt16BE(at) }, (_, index) => view.readInt16BE(at + 2 + 2 * index))
  at += 2 + 2 * formats.length
  return sizedValues(view, at + 2, view.readUInt16BE(at)).map((bytes, index) => ({
    bytes,
    isBinary: (formats.length === 1 ? formats[0] : formats[index]) === 1,
  }))
}

/** Reads `count` consecutive values, each prefixed with its length. */
export function sizedValues(view: Buffer, from: number, count: number): (Buffer | null)[] {
  let at = from
  return Array.from({ length: count }, () => {
    const length = view.readInt32BE(at)
    at += 4 + Math.max(0, length)
    return length < 0 ? null : view.subarray(at - length, at)
  })
}

export const textOfValue = ({ bytes, isBinary }: BoundValue): string | null =>
  bytes && (isBinary ? guessedText(bytes) : bytes.toString())

export function guessedText(bytes: Buffer): string {
  if (isPrintable(bytes)) return bytes.toString()
  if (bytes[0] === JSONB_VERSION && /^[[{"]/.test(bytes.toString('latin1', 1, 2)) && isPrintable(bytes.subarray(1)))
    return bytes.toString('utf8', 1)
  return asNumber(bytes) ?? asNumeric(bytes) ?? asArray(bytes) ?? asUuid(bytes) ?? `\\x${bytes.toString('hex')}`
}

const isPrintable = (bytes: Buffer): boolean =>
  isUtf8(bytes) && bytes.every(byte => byte >= 0x20 || byte === 0x09 || byte === 0x0a || byte === 0x0d)

function asNumber(bytes: Buffer): string | undefined {
  if (bytes.length === 1 && bytes[0]! <= 1) return bytes[0] === 1 ? 'true' : 'false'
  if (bytes.length === 2 || bytes.length === 4) return String(bytes.readIntBE(0, bytes.length))
  if (bytes.length !== 8) return undefined
  const whole = bytes.readBigInt64BE()
  const float = bytes.readDoubleBE()
  return String(Math.abs(float) > 1e-9 && Math.abs(float) < 1e15 ? float : whole)
}

/** A `numeric` has four header fields (digit count, weight, sign, scale), followed by digits of base 10000. */
function asNumeric(bytes: Buffer): string | undefined {
  if (bytes.length < 10 || bytes.length !== 8 + 2 * bytes.readUInt16BE(0)) return undefined
  const weight = bytes.readInt16BE(2)
  const sign = bytes.readUInt16BE(4)
  const scale = bytes.readUInt16BE(6)
  if ((sign !== 0 && sign !== NEGATIVE) || Math.abs(weight) > 20 || scale > 80) return undefined
  const digit = (index: number): string =>
    String(index < 0 || 8 + 2 * index >= bytes.length ? 0 : bytes.readUInt16BE(8 + 2 * index)).padStart(4, '0')
  const digits = (from: number, length: number): string => Array.from({ length }, (_, at) => digit(from + at)).join('')
  const whole = digits(0, Math.max(0, weight + 1)).replace(/^0*/, '') || '0'
  const fraction = digits(weight + 1, Math.ceil(scale / 4)).slice(0, scale)
  return `${sign === NEGATIVE ? '-' : ''}${whole}${scale === 0 ? '' : `.${fraction}`}`
}

/** Decodes a one-dimensional array, as drivers send for `= ANY($1)` and `unnest($1)`. */
function asArray(bytes: Buffer): string | undefined {
  if (bytes.length < 24 || bytes.readInt32BE(0) !== 1 || bytes.readUInt32BE(4) > 1) return undefined
  const count = bytes.readUInt32BE(12)
  try {
    if (count > bytes.length) return undefined
    return `{${sizedValues(bytes, 20, count)
      .map(one => (one === null ? 'NULL' : guessedText(one)))
      .join()}}`
  } catch {
    // The bytes only began like an array.
    return undefined
  }
}

const asUuid = (bytes: Buffer): string | undefined =>
  bytes.length === 16 ? bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-') : undefined
