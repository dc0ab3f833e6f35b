/** Replaces the free texts in the value of an input record, for the condition `awkwardTexts`. */
import { types } from 'node:util'
import { isObject } from '../../../../workloads/user/input/record-parts.ts'
import { loadData, storeData } from '../../../../workloads/user/input/stored-data.ts'
import { idsIn } from '../../side-effects.ts'
import type { RecordData } from './definition.ts'
import { STRINGS } from './large-values.ts'
import { jsonIn } from './responses.ts'

/** Matches a JSON string of several words, such as a name or a comment, unless it is itself a document. */
const WORDS = /^"(?![[{<]).*\p{L}\p{P}? \p{L}.*"$/u

/**
 * A text with an id stays, because the checks find the record by it.
 * @param encode throws if the data does not fit the schema of its topic
 * @returns undefined if the value has no free text that can be this one
 */
export function withFreeTexts(
  value: RecordData,
  text: string,
  encode: (data: RecordData) => unknown,
): RecordData | undefined {
  const isText = typeof value === 'string'
  if (types.isUint8Array(value) || !isObject(isText ? jsonIn(value) : value)) return undefined
  const json = isText ? value : storeData(value as object)
  const changed = json.replace(STRINGS, one => (WORDS.test(one) && idsIn(one).size === 0 ? JSON.stringify(text) : one))
  if (changed === json) return undefined
  const data = isText ? changed : loadData<object>(changed)
  try {
    encode(data)
    return data
  } catch {
    // No producer could send this text.
    return undefined
  }
}
