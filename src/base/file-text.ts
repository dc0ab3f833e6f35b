/**
 * Decodes JSON and other text files. People and Windows also save them with a byte-order mark or as UTF-16. The first
 * two bytes show UTF-16: they are its byte-order mark, or one is 0, because JSON begins with an ASCII character.
 */
import { withinDepth } from './input-limits.ts'
import { TrialError } from './trial-error.ts'

function encodingOf([first, second]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if ((first === 0xff && second === 0xfe) || second === 0) return 'utf-16le'
  return (first === 0xfe && second === 0xff) || first === 0 ? 'utf-16be' : 'utf-8'
}

/** The text of a file that is read in parts. `name` is for the message. @throws TrialError('input') */
export function* decodeParts(parts: Iterable<Uint8Array>, name: string): Generator<string> {
  let decoder: InstanceType<typeof TextDecoder> | undefined
  try {
    for (const part of parts) {
      decoder ??= new TextDecoder(encodingOf(part), { fatal: true })
      yield decoder.decode(part, { stream: true })
    }
    if (decoder !== undefined) yield decoder.decode()
  } catch (error) {
    if (!(error instanceof TypeError)) throw error
    const what = `'${name}' is not ${decoder?.encoding === 'utf-8' ? 'UTF-8' : 'UTF-16'} text`
    throw new TrialError('input', what, 'save it as UTF-8')
  }
}

export const decodeFile = (bytes: Uint8Array, name: string): string => [...decodeParts([bytes], name)].join('')

/** For code, SQL and settings, in which Node and other tools also let a comment in another encoding pass. */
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
    const position = errorPosition(text, message)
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

/** For an unexpected token V8 names no position: it is the end of the shortest beginning with that error. */
function errorPosition(text: string, message: string): number {
  if (!message.startsWith('Unexpected token')) return Number(/at position (\d+)/.exec(message)?.[1] ?? text.length)
  let fine = 0
  let wrong = text.length
  while (wrong - fine > 1) {
    const middle = (fine + wrong) >>> 1
    if (hasUnexpectedToken(text.slice(0, middle))) wrong = middle
    else fine = middle
  }
  return fine
}

function hasUnexpectedToken(text: string): boolean {
  try {
    JSON.parse(text)
    return false
  } catch (error) {
    return (error as SyntaxError).message.startsWith('Unexpected token')
  }
}
