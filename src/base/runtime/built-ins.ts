/**
 * Recognises built-in objects of any realm. Jest runs a test in a context with its own `Error`, `Date` and `Object`, so
 * `instanceof` is false for the values of a user's definition.
 */
import { types } from 'node:util'

export const isError = (value: unknown): value is Error => value instanceof Error || types.isNativeError(value)
export const { isDate, isPromise, isRegExp } = types
