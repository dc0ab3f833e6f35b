/**
 * Recognises built-in objects of any realm. Jest runs a test in a context with its own `Error`, `Date` and `Object`, so
 * `instanceof` is false for the values of a user's definition.
 */
import { types } from 'node:util'

export const isError = (value: unknown): value is Error => value instanceof Error || types.isNativeError(value)
export const { isDate, isPromise, isRegExp } = types

export type Fields = Readonly<Record<string, unknown>>

export const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** True for an object literal or an object without a prototype, and false for an instance of a class. */
export function isPlainObject(value: unknown): value is Record<string, unknown> {
  if (typeof value !== 'object' || value === null) return false
  const prototype: unknown = Object.getPrototypeOf(value)
  return prototype === null || Object.getPrototypeOf(prototype) === null
}
