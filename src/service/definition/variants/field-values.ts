/**
 * Helpers with which input variants replace the numbers in the fields of records and seeded rows, such as an id by the
 * number of an entity that several records share.
 */
import { exactNumber } from '../../../base/files/exact-json.ts'
import type { FieldValue } from '../feeds/samples/sample-fields.ts'
import { FIRST_ID, idsIn } from '../../side-effects.ts'

/**
 * The first number of an entity. It has as many digits as an id, so that fields keep their format. The numbers for
 * `shared` of samples are higher.
 */
export const FIRST_ENTITY = 8_000_000

const patternOf = (number: number): RegExp => new RegExp(String.raw`(?<!\d)${number}(?!\d)`, 'g')

export const hasNumber = (field: unknown, number: number): boolean => patternOf(number).test(String(field))

const isPlainObject = (data: object): boolean => Object.getPrototypeOf(Object.getPrototypeOf(data) ?? data) === null

/** Whether the data has no bytes, arbitraries or other instances of classes. */
export const isPlain = (data: unknown): boolean =>
  typeof data !== 'object' ||
  data === null ||
  ((Array.isArray(data) || isPlainObject(data)) && Object.values(data).every(isPlain))

/** Replaces a number throughout the data. Names change too, since a seed has a Redis key in place of a table's name. */
export function renumbered<T>(data: T, from: number, to: number): T {
  if (typeof data === 'string') return data.replace(patternOf(from), String(to)) as T
  if (data === from) return to as T
  if (data === BigInt(from)) return BigInt(to) as T
  if (Array.isArray(data)) return data.map(item => renumbered(item, from, to)) as T
  if (typeof data !== 'object' || data === null || !isPlainObject(data)) return data
  return Object.fromEntries(renumbered(Object.entries(data), from, to)) as T
}

/** Moves a number out of the range of ids: the check would mistake seven digits that begin with 1 for a record's id. */
export const unlikeId = (number: number): number =>
  idsIn(String(Math.trunc(number))).size === 0 ? number : number + FIRST_ID

/** Formats a number with the type and at least the decimal places of a field, which may be a text such as `19.90`. */
export function inFormatOf(field: FieldValue, number: number): FieldValue {
  const places = (one: unknown): number => /\.(\d{1,6})$/.exec(String(one))?.[1]!.length ?? 0
  const text = unlikeId(number).toFixed(Math.max(places(field), places(number)))
  return typeof field === 'string' ? text : exactNumber(text)
}

/** `accountId`, `account_id` and `value.order.accountId` have the same plain name. */
export const plainName = (path: string): string =>
  path
    .split('.')
    .at(-1)!
    .replace(/[^a-z\d]/gi, '')
    .toLowerCase()
