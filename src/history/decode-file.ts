/** Turns what a history or a dump holds into UTF-8 without a byte order mark. The file may be packed with gzip. */
import { gunzipSync } from 'node:zlib'
import { decodeParts, encodingOf } from '../base/files/file-text.ts'
import { TrialError } from '../base/trial-error.ts'
import { type ByteSource, bytesOf, piecesOf, piecesSource, recognise, textSource } from './byte-source.ts'

/** Unpacked bytes of a gzip file that are held in memory at most. */
const MAX_UNPACKED = 2 ** 31
const UTF8_MARK = Buffer.from('\ufeff')

export function plainText(source: ByteSource): ByteSource {
  const [head = Buffer.alloc(0), all] = recognise(source, bytes =>
    bytes.length < UTF8_MARK.length ? undefined : bytes,
  )
  if (head[0] === 0x1f && head[1] === 0x8b) return plainText(textSource(unpacked(bytesOf(all))))
  if (encodingOf(head) === 'utf-8') {
    // The bytes are not decoded here: the parsers are faster on bytes, and the keys and values of a dump may be binary.
    if (UTF8_MARK.equals(head.subarray(0, UTF8_MARK.length))) all.read(Buffer.from(UTF8_MARK), 0, UTF8_MARK.length)
    return all
  }
  const parts = decodeParts(piecesOf(all))
  return piecesSource(() => {
    const { done, value } = parts.next()
    return done === true ? undefined : Buffer.from(value)
  })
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
