/** Reads the object or list in a text. Undefined: the text is none, or is no JSON. */
import { parseExactly } from '../../../base/exact-json.ts'

const OPENING = /^\s*[{[]/

/** It rounds long numbers, but is several times as fast as `exactStructureOf`. */
export function structureOf(text: string): object | undefined {
  try {
    return OPENING.test(text) ? JSON.parse(text) : undefined
  } catch {
    return undefined
  }
}

/** @throws LimitError */
export const exactStructureOf = (text: string, path: string): object | undefined =>
  OPENING.test(text) ? (parseExactly(text, path) as object | undefined) : undefined
