/** Reads the start of a file of samples as text, and tells binary records from text in another encoding. */
import { stripVTControlCharacters } from 'node:util'
import { decodeParts, ZERO_BYTES } from '../../base/files/file-text.ts'
import { limitOf } from '../../base/files/input-limits.ts'
import { readStart } from '../../base/files/read-file.ts'
import { TrialError } from '../../base/trial-error.ts'

export interface SampleText {
  readonly text: string
  /** The file goes on beyond its size limit. */
  readonly isCut: boolean
}

/** Without SOH, which separates fields in text formats such as FIX. */
// oxlint-disable-next-line no-control-regex
export const hasControlCharacter = (text: string): boolean => /[\u0000\u0002-\u0008\u000e-\u001a]/.test(text)
/** As kcat prints it. */
const ESCAPED_CONTROL_CHARACTER = /\\u00[01][\da-f]/i

export const binaryError = (file: string): TrialError =>
  new TrialError(
    'input',
    `'${file}' has a binary value or key, such as Avro or protobuf`,
    'unpack the file if it is packed, or decode the records to JSON, as with `kcat -C -J -e -s value=avro -r REGISTRY_URL` or ' +
      "`kafka-protobuf-console-consumer`; the feed's `schema` encodes them again",
  )

/** Zero bytes may also be those of binary records, so the error names both causes. */
function zeroBytesError(file: string): TrialError {
  const problem = `'${file}' ${ZERO_BYTES}, or a binary value or key, such as Avro or protobuf`
  return new TrialError('input', problem, `save it as UTF-8, ${binaryError(file).hint}`)
}

/** @param name of the file, for messages. @throws TrialError('input') */
export function readSampleText(path: string, name = path): SampleText {
  let bytes: Buffer
  try {
    bytes = readStart(path, limitOf('file-size') + 1)
  } catch (error) {
    const reason = (error as Error).message.split(', ')[0]
    throw new TrialError('input', `cannot read the samples in '${name}': ${reason}`, 'give the path of a file')
  }
  // The header of the schema registry is valid UTF-8.
  if (bytes[0] === 0 && bytes[1] === 0) throw binaryError(name)
  const isCut = bytes.length > limitOf('file-size')
  let text: string
  try {
    // The decoder is not run to its end after a cut, which may lie inside a character.
    const parts = decodeParts([bytes], name)
    text = isCut ? parts.next().value : [...parts].join('')
  } catch (error) {
    if (bytes.includes(0)) throw zeroBytesError(name)
    const raw = bytes.toString('latin1')
    throw hasControlCharacter(raw) || ESCAPED_CONTROL_CHARACTER.test(raw) ? binaryError(name) : error
  }
  if (text.includes('\0')) throw zeroBytesError(name)
  // jq prints colours.
  const plain = text.includes('\u001b') ? stripVTControlCharacters(text) : text
  return { text: plain.replace(/\r\n?/g, '\n'), isCut }
}
