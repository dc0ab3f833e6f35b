/** Splits the texts of requests, responses and operations into values, by which a chain recognizes the same data. */
import type { Json } from '../../src/history/operation.ts'

/** The parts of a time would look like small numbers. */
const TIME = /\d{4}-\d\d-\d\d(?:[T ][\d:.]+(?:Z|[+-][\d:]+)?)?/g
/** The name of a field in JSON, which may be nested in a string. */
const FIELD = /\\*"[^"\\]*\\*":/g
const VALUE = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|[\p{L}\p{N}_]+(?:\.\d+)?/giu
const SHORTEST_ID = 7

export const valuesIn = (text: string): ReadonlySet<string> =>
  new Set(text.replace(TIME, ' ').replace(FIELD, ' ').match(VALUE))

export function valuesOf(value: Json | undefined): readonly string[] {
  if (value === null || value === undefined || typeof value === 'boolean') return []
  return typeof value === 'object' ? Object.values(value).flatMap(valuesOf) : [...valuesIn(String(value))]
}

export const hasValues = (text: string, value: Json | undefined): boolean =>
  valuesOf(value).every(one => valuesIn(text).has(one))

/** Whether the value looks like a generated id, which unrelated texts do not share. */
export const isIdentifier = (value: string): boolean => value.length >= SHORTEST_ID && /\d/.test(value)

/** Returns the rows of a response, without the count that precedes them. Any other response is one row. */
export function rowsIn(response: string): readonly string[] {
  const rows = response.replace(/^(?:SELECT|INSERT \d+|UPDATE|DELETE|MERGE) \d+ ?|^\d+ rows?(?: changed)?:? ?/, '')
  return rows.split(/(?<=\})[, ]+(?=\{)/)
}
