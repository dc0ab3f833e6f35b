/** Reads the object or list in a text. Undefined: the text is none, or is no JSON. */
import { parseExactly } from '../../src/base/files/exact-json.ts'

const OPENING = /^\s*[{[]/
/** A schema registry's serializers write a zero byte and the four bytes of the schema's id before the data. */
const PREFIX_BYTES = 5
/** What `dumpLines` or a tool has put in place of one byte that is no UTF-8. */
const REPLACED_BYTE = /[\udc80-\udcff\ufffd]/u

export const mayHaveSchemaPrefix = (text: string): boolean => text.startsWith('\0') && text.length >= PREFIX_BYTES

function jsonIn(text: string): string | undefined {
  if (!mayHaveSchemaPrefix(text)) return OPENING.test(text) ? text : undefined
  let at = 0
  for (let bytes = 0; bytes < PREFIX_BYTES; at++)
    bytes += REPLACED_BYTE.test(text[at]!) ? 1 : Buffer.byteLength(text[at]!)
  const rest = text.slice(at)
  // The last bytes of a binary number may spell `[1]` or `{}`, but are too few for a field.
  return /^[[\s]*\{\s*"/.test(rest) ? rest : undefined
}

/** It rounds long numbers, but is several times as fast as `exactStructureOf`. */
export function structureOf(text: string): object | undefined {
  const json = jsonIn(text)
  try {
    return json === undefined ? undefined : JSON.parse(json)
  } catch {
    return undefined
  }
}

/** @throws LimitError */
export function exactStructureOf(text: string, path: string): object | undefined {
  const json = jsonIn(text)
  return json === undefined ? undefined : (parseExactly(json, path) as object | undefined)
}
