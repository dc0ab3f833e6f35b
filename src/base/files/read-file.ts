/** Reads users' files up to a limit. A pipe has no size in advance, so the bytes are counted as they arrive. */
import { closeSync, openSync, readSync, statSync } from 'node:fs'
import { checkLimit, type LimitName, limitOf } from './input-limits.ts'

const CHUNK = 1 << 16

/** At most the first `length` bytes. @throws the errors of `node:fs` */
export function readStart(path: string, length: number): Buffer {
  const descriptor = openSync(path, 'r')
  try {
    const chunk = Buffer.allocUnsafe(CHUNK)
    const parts = [] as Buffer[]
    for (let left = length, got = 1; left > 0 && got > 0; left -= got) {
      got = readSync(descriptor, chunk, 0, Math.min(CHUNK, left), null)
      parts.push(Buffer.from(chunk.subarray(0, got)))
    }
    return Buffer.concat(parts)
  } finally {
    closeSync(descriptor)
  }
}

/** @throws LimitError, or the errors of `node:fs` */
export function readWithin(limit: LimitName, path: string): Buffer {
  checkLimit(limit, statSync(path, { throwIfNoEntry: false })?.size ?? 0, path)
  const bytes = readStart(path, limitOf(limit) + 1)
  checkLimit(limit, bytes.length, path)
  return bytes
}
