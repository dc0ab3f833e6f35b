/** Checks the values of settings, and suggests a correction for each invalid value. */
import ms, { type StringValue } from 'ms'
import { closest } from './text/closest.ts'
import { TrialError } from './trial-error.ts'

/** Returns `name` if `known` contains it. @throws TrialError('usage') with a suggestion otherwise */
export function oneOf<T extends string>(what: string, name: string, known: readonly T[]): T {
  if ((known as readonly string[]).includes(name)) return name as T
  const near = closest(name, known)
  throw new TrialError(
    'usage',
    `there is no ${what} called '${name}'`,
    near === undefined ? `known: ${known.join(', ')}` : `did you mean '${near}'? All: ${known.join(', ')}`,
  )
}

/** Parses a whole number within a range. @throws TrialError('usage') */
export function wholeNumber(what: string, text: string, min: number, max: number): number {
  const value = Number(text)
  if (text.trim() === '' || !Number.isSafeInteger(value) || value < min || value > max) {
    throw new TrialError(
      'usage',
      `${what} takes a whole number from ${min} to ${max}, not '${text}'`,
      `for example ${what} ${Math.min(max, Math.max(min, 100))}`,
    )
  }
  return value
}

/** Parses `500ms`, `10s`, `5m`, `1h` or plain seconds into milliseconds. @throws TrialError('usage') */
export function duration(what: string, text: string): number {
  const withUnit = text.trim().replace(/\d$/, '$&s')
  // For a text that is no duration, `ms` returns undefined.
  const millis = /^\d/.test(withUnit) ? ms(withUnit as StringValue) : undefined
  if (millis === undefined) throw new TrialError('usage', `${what} takes a duration such as 30s or 10m, not '${text}'`)
  return Math.round(millis)
}
