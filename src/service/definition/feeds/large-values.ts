/**
 * Enlarges the value of an input record for the condition `recordSize`, without changing what it means: its longest
 * free text grows, or else it gets a new field.
 */
import { types } from 'node:util'
import { isObject } from '../../../../workloads/user/input/record-parts.ts'
import { loadData, storeData } from '../../../../workloads/user/input/stored-data.ts'
import type { RecordData } from './definition.ts'
import { jsonIn } from './responses.ts'

/** Matches a JSON string, with its colon if it is the name of a field. */
export const STRINGS = /"(?:[^"\\]|\\.)*"(?:\s*:)?/g
/** Matches a string of at least three words, which ids, dates, names and the values of enums rarely have. */
const FREE_TEXT = /^"(?![[{<]).*\p{L} \p{L}+ \p{L}.*"$/u
/** The filler has no digit, so it cannot be mistaken for an id. */
const FILLER = ' lorem ipsum'

/**
 * @param encode only for a topic with a schema; it throws if the data does not fit
 * @returns undefined if the value has no place that can grow
 */
export function largeValue(
  value: RecordData,
  bytes: number,
  encode: ((data: RecordData) => unknown) | undefined,
): RecordData | undefined {
  const isText = typeof value === 'string'
  if (types.isUint8Array(value) || !isObject(isText ? jsonIn(value) : value)) return undefined
  const grown = grownJson(isText ? value.trim() : storeData(value as object), bytes, encode === undefined)
  if (grown === undefined) return undefined
  const large = isText ? grown : loadData<object>(grown)
  try {
    encode?.(large)
    return large
  } catch {
    // The schema limits the length of that text.
    return undefined
  }
}

function grownJson(json: string, bytes: number, allowsField: boolean): string | undefined {
  const fill = (before: string, after: string): string =>
    before + ''.padEnd(bytes - Buffer.byteLength(before + after), FILLER) + after
  const texts = [...json.matchAll(STRINGS)].filter(([text]) => FREE_TEXT.test(text))
  const [longest] = texts.sort(([a], [b]) => b.length - a.length)
  if (longest === undefined)
    return allowsField && json.includes(':') ? fill(`${json.slice(0, -1)},"padding":"`, '"}') : undefined
  const end = longest.index + longest[0].length - 1
  return fill(json.slice(0, end), json.slice(end))
}
