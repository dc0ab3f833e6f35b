/**
 * Turns what a file holds into UTF-8: unpacks gzip, and decodes UTF-16, which PowerShell's `>` writes. Other formats
 * that are no plain text are recognised by their first bytes and rejected.
 */
import { TextDecoder } from 'node:util'
import { gunzipSync } from 'node:zlib'
import { TrialError } from '../base/trial-error.ts'
import { type ByteSource, bytesOf, piecesSource, recognise, textSource } from './byte-source.ts'

/** Unpacked bytes of a gzip file that are held in memory at most. */
const MAX_UNPACKED = 2 ** 31
const CHUNK = 1 << 18

type Encoding = 'plain' | 'gzip' | 'utf-16le' | 'utf-16be'

/** What is refused: its first bytes in hexadecimal, its name, and how to get a history from it. */
const REFUSED: readonly (readonly [head: string, name: string, hint: string])[] = [
  ['504b0304', 'a zip archive', 'unzip -p FILE | trial check -'],
  ['28b52ffd', 'packed with zstd', 'zstd -dc FILE | trial check -'],
  ['fd377a585a', 'packed with xz', 'xz -dc FILE | trial check -'],
  ['425a68', 'packed with bzip2', 'bzip2 -dc FILE | trial check -'],
  ['4a455053454e', "a binary file of Jepsen's store", 'Give the history.edn beside it, or their folder.'],
  ['fffe0000', 'text in UTF-32', 'iconv -f UTF-32 -t UTF-8 FILE | trial check -'],
  ['0000feff', 'text in UTF-32', 'iconv -f UTF-32 -t UTF-8 FILE | trial check -'],
]
/** Bytes of the longest head above. */
const LONGEST = 6

export function plainText(source: ByteSource): ByteSource {
  const [encoding, again] = recognise(source, encodingOf)
  if (encoding === 'gzip') return plainText(textSource(unpacked(bytesOf(again))))
  return encoding === undefined || encoding === 'plain' ? again : decoded(again, encoding)
}

function encodingOf(head: Buffer, isAll: boolean): Encoding | undefined {
  if (head.length < LONGEST && !isAll) return undefined
  const first = head.toString('hex', 0, LONGEST)
  for (const [bytes, name, hint] of REFUSED)
    if (first.startsWith(bytes)) throw new TrialError('input', `this is ${name}, not a history.`, hint)
  if (first.startsWith('1f8b')) return 'gzip'
  if (first.startsWith('fffe')) return 'utf-16le'
  if (first.startsWith('feff')) return 'utf-16be'
  // Without a byte order mark: the first characters of a history are ASCII.
  if (/^(?!00)..00(?!00)..00/.test(first)) return 'utf-16le'
  return /^00(?!00)..00(?!00)../.test(first) ? 'utf-16be' : 'plain'
}

function unpacked(bytes: Buffer): Buffer {
  try {
    return gunzipSync(bytes, { maxOutputLength: MAX_UNPACKED })
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    if (code === 'ERR_BUFFER_TOO_LARGE')
      throw new TrialError('input', 'it holds more than 2 GiB when unpacked.', 'gzip -dc FILE | trial check -')
    throw new TrialError(
      'input',
      `the gzip file is incomplete or damaged: ${message}.`,
      'What can be read of it: gzip -dc FILE | trial check -',
    )
  }
}

function decoded(source: ByteSource, encoding: 'utf-16le' | 'utf-16be'): ByteSource {
  const decoder = new TextDecoder(encoding, { fatal: true })
  const chunk = Buffer.alloc(CHUNK)
  let ended = false
  return piecesSource(() => {
    if (ended) return undefined
    const got = source.read(chunk, 0, chunk.length)
    ended = got === 0
    try {
      return Buffer.from(decoder.decode(chunk.subarray(0, got), { stream: !ended }), 'utf8')
    } catch {
      throw new TrialError(
        'input',
        `this is not ${encoding.slice(0, 6).toUpperCase()}, although it begins like that.`,
        'Save the history as UTF-8.',
      )
    }
  })
}
