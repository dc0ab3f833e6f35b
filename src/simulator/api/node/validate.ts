/**
 * Validates arguments as Node's `lib/internal/validators.js` does. A replacement that accepted an invalid argument
 * would hide a crash of the program in production.
 */
import { inspect } from 'node:util'

export const withCode = <E extends Error>(code: string, error: E): E => Object.assign(error, { code })

export function invalidType(name: string, expected: string, value: unknown): TypeError {
  const received = value == null ? String(value) : `type ${typeof value} (${inspect(value)})`
  const message = `The "${name}" argument must be ${expected}. Received ${received}`
  return withCode('ERR_INVALID_ARG_TYPE', new TypeError(message))
}

export function outOfRange(name: string, range: string, value: unknown): RangeError {
  const message = `The value of "${name}" is out of range. It must be ${range}. Received ${inspect(value)}`
  return withCode('ERR_OUT_OF_RANGE', new RangeError(message))
}

export function validateFunction(value: unknown, name = 'callback'): void {
  if (typeof value !== 'function') throw invalidType(name, 'of type function', value)
}

export function validateNumber(value: unknown, name: string, min: number, max: number): void {
  if (typeof value !== 'number') throw invalidType(name, 'of type number', value)
  if (!(value >= min && value <= max)) throw outOfRange(name, `>= ${min} && <= ${max}`, value)
}
