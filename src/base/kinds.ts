/**
 * Recognises built-in objects of any realm. Jest runs a test in a context with its own `Error`, `Date` and `Object`, so
 * `instanceof` is false for the values of a user's definition.
 */

const hasTag = (value: unknown, tag: string): boolean =>
  typeof value === 'object' && Object.prototype.toString.call(value) === `[object ${tag}]`

export const isError = (value: unknown): value is Error => value instanceof Error || hasTag(value, 'Error')
export const isDate = (value: unknown): value is Date => hasTag(value, 'Date')
export const isRegExp = (value: unknown): value is RegExp => hasTag(value, 'RegExp')
export const isPromise = (value: unknown): value is Promise<unknown> => hasTag(value, 'Promise')

export type Fields = Readonly<Record<string, unknown>>

export const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** True for an object literal or an object without a prototype, and false for an instance of a class. */
export function isPlainObject(value: unknown): value is Record<string, unknown> {
  if (typeof value !== 'object' || value === null) return false
  const prototype: unknown = Object.getPrototypeOf(value)
  return prototype === null || Object.getPrototypeOf(prototype) === null
}
