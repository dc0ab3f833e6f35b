/** Turns the bytes of a file into text, and its text into JSON. */
import { syntaxErrorIn } from './exact-json.ts'
import { withinDepth } from './input-limits.ts'
import { TrialError } from '../trial-error.ts'

/** A file is UTF-8 unless it begins with the byte order mark of UTF-16, as PowerShell's do. Decoders drop the mark. */
export function encodingOf([first, second]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  return first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8'
}

const SAVE_AS_UTF8 = 'save it as UTF-8'

/** Such bytes are valid UTF-8, but text has none. */
export const ZERO_BYTES = 'has zero bytes, as UTF-16 without a byte order mark or a packed file does'

/** The text of a file that is read in parts. `name` is for the message. @throws TrialError('input') */
export function* decodeParts(parts: Iterable<Uint8Array>, name?: string, hint = SAVE_AS_UTF8): Generator<string> {
  let decoder: InstanceType<typeof TextDecoder> | undefined
  try {
    for (const part of parts) {
      decoder ??= new TextDecoder(encodingOf(part), { fatal: true })
      yield decoder.decode(part, { stream: true })
    }
    if (decoder !== undefined) yield decoder.decode()
  } catch (error) {
    if (!(error instanceof TypeError)) throw error
    const file = name === undefined ? 'this' : `'${name}'`
    const encoding = decoder?.encoding === 'utf-8' ? 'UTF-8' : 'UTF-16'
    throw new TrialError('input', `${file} is not ${encoding} text`, hint)
  }
}

/** For each file whose text a trial uses, and which a wrong character would change. @throws TrialError('input') */
export function decodeFile(bytes: Uint8Array, name: string, hint = SAVE_AS_UTF8): string {
  const text = [...decodeParts([bytes], name, hint)].join('')
  if (text.includes('\0')) throw new TrialError('input', `'${name}' is not UTF-8 text: it ${ZERO_BYTES}`, hint)
  return text
}

/** For code, which Node also reads in this way, and for files that are only searched, which must not stop a run. */
export const decodeLeniently = (bytes: Uint8Array): string => new TextDecoder(encodingOf(bytes)).decode(bytes)

/**
 * @param cutOffHint what to do about a file that ends too early
 * @throws TrialError('input') with the line
 */
export function parseJsonFile(text: string, name: string, cutOffHint = 'the file may be cut off'): unknown {
  try {
    return withinDepth(JSON.parse(text), name)
  } catch (error) {
    if (error instanceof TrialError) throw error
    const { message } = error as SyntaxError
    // For NaN or a comma at the end of a list, neither V8 nor parse-json names a position.
    const placed = message.startsWith('Unexpected token') ? syntaxErrorIn(text) : message
    const position = Number(/at position (\d+)/.exec(placed)?.[1] ?? text.length)
    // Node 20 names no line.
    const line = /\(line \d+/.test(message) ? '' : ` (line ${text.slice(0, position).split('\n').length})`
    throw new TrialError(
      'input',
      `'${name}' is not JSON: ${message.replace(/\s+/g, ' ')}${line}`,
      position >= text.trimEnd().length
        ? cutOffHint
        : 'JSON allows no comments, no comma after the last element, and no NaN',
    )
  }
}
