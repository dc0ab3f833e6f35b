/** Values as compressed JSON, and back. What comes from Redis may be anything, so reading checks it. */
import { gunzipSync, gzipSync } from 'node:zlib'
import { findMismatch, type Schema } from '../../base/schema.ts'

const MAX_BYTES = 256 << 20
/** Enough for most batches, so that their output is not made in pieces and joined. */
const CHUNK_BYTES = 256 << 10

/** Several of these, joined, unpack to all their values. */
export const pack = (values: readonly unknown[]): Buffer =>
  gzipSync(values.map(value => `${JSON.stringify(value)}\n`).join(''), { level: 1 })

/** @throws Error with the first problem */
export function unpack<T>(bytes: Buffer, expected: Schema): T[] {
  const text = gunzipSync(bytes, { maxOutputLength: MAX_BYTES, chunkSize: CHUNK_BYTES }).toString()
  const lines = text.split('\n').slice(0, -1)
  return lines.map(line => checked<T>(parsed(line), expected))
}

/** @returns undefined for a text that is not JSON */
export function parsed(text: string | Buffer | null | undefined): unknown {
  try {
    return JSON.parse(String(text ?? ''))
  } catch {
    return undefined
  }
}

/** @throws Error with the first problem */
export function checked<T>(value: unknown, expected: Schema): T {
  const wrong = findMismatch(expected, value)
  if (wrong !== undefined) throw new Error(`${wrong.path || 'it'} must be ${wrong.expected}`)
  return value as T
}
