/** Reads a dump as a stream of lines. Keys and values are bytes, so a line need not be UTF-8. */
import { isUtf8 } from 'node:buffer'
import type { Hash } from 'node:crypto'
import { closeSync, openSync } from 'node:fs'
import { checkLimit } from '../../base/files/input-limits.ts'
import { TrialError } from '../../base/trial-error.ts'
import { type ByteSource, fileSource } from '../../history/byte-source.ts'
import { plainText } from '../../history/decode-file.ts'

const CHUNK = 1 << 16
const LINE_FEED = 10
const UTF8_OR_BYTE = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[\x80-\xff]/g

/**
 * The last line is what follows the last line break, so it is empty in a complete dump.
 * @param hash is updated with the bytes of the text
 * @throws TrialError('input')
 */
export function* dumpLines(path: string, hash: Hash): Generator<string> {
  let descriptor: number | undefined
  try {
    descriptor = path === '-' ? 0 : openSync(path, 'r')
    yield* linesOf(plainText(fileSource(descriptor)), path, hash)
  } catch (error) {
    if (!(error instanceof TrialError) && (error as NodeJS.ErrnoException).syscall === undefined) throw error
    const reason = (error as Error).message.replace(/\.$/, '')
    throw new TrialError('input', `cannot read the dump '${path}': ${reason}`, 'give a file of text, or one in gzip')
  } finally {
    if (descriptor !== undefined && descriptor !== 0) closeSync(descriptor)
  }
}

function* linesOf(source: ByteSource, path: string, hash: Hash): Generator<string> {
  let buffer = Buffer.allocUnsafe(CHUNK)
  let length = 0
  let hasLineFeed = false
  for (;;) {
    if (length === buffer.length) {
      checkLimit('data-size', 2 * length + 1, path)
      buffer = Buffer.concat([buffer], 2 * length)
    }
    const added = buffer.subarray(length, length + source.read(buffer, length, buffer.length - length))
    if (added.length === 0) return yield* textOf(buffer.subarray(0, length)).split(hasLineFeed ? '\n' : '\r')
    hash.update(added)
    const lastBreak = added.lastIndexOf(LINE_FEED)
    const end = length + lastBreak
    length += added.length
    if (lastBreak < 0) continue
    hasLineFeed = true
    for (const line of textOf(buffer.subarray(0, end)).split('\n')) yield line.endsWith('\r') ? line.slice(0, -1) : line
    length = buffer.copy(buffer, 0, end + 1, length)
  }
}

/** A byte that is no UTF-8 becomes a lone surrogate, as in Python, so that different binary ids stay different. */
function textOf(bytes: Buffer): string {
  if (isUtf8(bytes)) return bytes.toString()
  return bytes.toString('latin1').replace(UTF8_OR_BYTE, found => {
    const part = Buffer.from(found, 'latin1')
    return isUtf8(part) ? part.toString() : String.fromCharCode(...Array.from(part, byte => 0xdc00 + byte))
  })
}
